//! Settings of a replicated log.

use schemars::JsonSchema;
use serde::Deserialize;

use crate::base::{Span, defaults};
use crate::model::replication::bounds::Bounds;

/// A replicated log with a leader and majority consensus, as in Raft.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ConsensusSpec {
    /// Location of the initial leader; one of the namespace's replicas.
    pub leader: String,
    /// How reads are served; default `lease`.
    #[serde(default)]
    pub reads: ConsensusRead,
    /// Locations of replicas that vote but serve no reads and never lead.
    #[serde(default)]
    pub witnesses: Vec<String>,
    /// Locations of replicas that follow the log but do not vote. Writes do not wait for them.
    #[serde(default)]
    pub learners: Vec<String>,
    /// Election timeout; default 1s. A replica starts an election after one to two times this time
    /// without contact to the leader.
    #[serde(default = "defaults::seconds::<1>")]
    pub election_timeout: Span,
    /// Leader lease: how long the leader may answer reads alone after its last contact with a
    /// majority. At most, and by default, `election_timeout`, so that two leaders never serve reads
    /// at once. Relevant only if faults isolate the leader.
    pub lease: Option<Span>,
    /// Delay before the leader sends the commit notice to the followers; default 0s. Use the
    /// heartbeat interval if notices travel with the next heartbeat.
    #[serde(default)]
    pub commit_notice: Span,
    /// Time a write waits after its majority acknowledgement, as the commit wait of Spanner;
    /// default 0s.
    #[serde(default)]
    pub commit_wait: Span,
    /// Maximum staleness of reads at followers; needs `reads = "local"`. Default unlimited.
    pub bounds: Option<Bounds>,
}

/// How reads are served.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum ConsensusRead {
    /// By the leader alone while its lease is valid. Linearizable.
    #[default]
    Lease,
    /// By the leader, after a majority has confirmed its leadership. Each member requests one
    /// confirmation at a time; reads that arrive meanwhile share the next one. As in etcd,
    /// whichever member a client asks. Linearizable.
    ReadIndex,
    /// By the leader, after a majority has the read in its log. Linearizable.
    Log,
    /// By the nearest replica, after it has applied everything that the leader had committed when
    /// asked; the leader needs its lease. As `sync` in ZooKeeper. Linearizable.
    Follower,
    /// By the nearest replica, from its applied state. Reads can be stale.
    Local,
    /// By the nearest replica, from the state committed this long ago: reads at a closed timestamp.
    Past(Span),
}
