//! What a replication policy declares about itself.
//!
//! Validation, sampling and the fast paths rely on these declarations, so none has a default.
//! `properties.rs` derives everything else from them.

use edgelag_base::{Duration, ReplicaIx};

use super::fan_out::Propagator;
use super::gossip_schedule::GossipScheduleSpec;
use super::key_homes::KeyHomes;
use super::read_plan::ReadPlan;
use super::replica_set::ReplicaSet;
use super::store_repair::Repair;

/// What the rest of the program may assume about a policy without knowing which one it is.
#[derive(Clone, Debug)]
pub(super) struct Capabilities {
    pub(super) copies: ReplicationScope,
    pub(super) writer: Writer,
    pub(super) propagation: Propagation,
    pub(super) recovery: Recovery,
    pub(super) reads: ReadPlan,
    /// Whether a read sees every write that committed before it began, as long as nothing fails.
    pub(super) reads_are_fresh: bool,
}

/// Which replicas may store a key.
#[derive(Clone, Debug)]
pub(super) enum ReplicationScope {
    /// All of them.
    Everywhere,
    /// All but these.
    Except(ReplicaSet),
    /// This many first ones. The others are stand-ins, which start empty.
    Sloppy(u16),
    /// This many consecutive replicas on a ring.
    Ring(u16),
    /// Only the key's home, which serves all requests for it.
    AtHome(KeyHomes),
}

/// Who accepts a write. `merges` says whether the writer has the key's current value, so that it
/// can merge the write into it and propagate the result.
#[derive(Clone, Copy, Debug)]
pub(super) enum Writer {
    /// One replica orders the writes of all keys.
    Leader(Leadership),
    /// The only replica that stores the key.
    Owner,
    /// Whichever replica receives the request.
    AnyReplica { merges: bool },
    /// A coordinator that reaches every replica by message, even one at its own location.
    Coordinator { merges: bool },
}

/// Which replica leads, and what happens when it fails.
#[derive(Clone, Copy, Debug)]
pub(super) struct Leadership {
    pub(super) initial: ReplicaIx,
    /// `None` if a failed leader is never replaced.
    pub(super) election: Option<Election>,
    /// How long a partitioned leader keeps accepting writes; `None` if it never stops.
    pub(super) fence_after: Option<Duration>,
    /// Whether a leader that lost its disk comes back empty instead of copying other replicas.
    pub(super) wipes_backups: bool,
    /// The time from a commit until the leader notifies its followers; `None` if they serve writes
    /// without waiting for that.
    pub(super) commit_notice: Option<Duration>,
}

/// How a write reaches the replicas while nothing fails.
#[derive(Clone, Debug)]
pub(super) enum Propagation {
    /// There is no other copy to update.
    None,
    /// The writer sends it immediately, so only the network delays it.
    Direct {
        /// Whether every replica in the namespace eventually receives it.
        reaches_all: bool,
        /// Whether the writer leaves out some of the key's replicas.
        skips_replicas: bool,
    },
    /// The writer sends it to all replicas immediately, but some miss it until it is repaired.
    Lossy(Repair),
    /// All other replicas follow the writer, with a fan-out and replication lag.
    Followers(Propagator),
    /// Replicas pass it on to random peers at this interval.
    Gossip { every: Duration },
    /// It reaches all replicas, with lags that only the policy's author knows.
    Opaque,
}

/// How a replica gets the writes that it missed during a fault.
#[derive(Clone, Debug)]
pub(super) enum Recovery {
    /// The simulation resends them when the replica returns: from the leader, if there is one.
    CatchUp,
    /// Only through read repair and these mechanisms, which the policy runs itself.
    Repair {
        /// The longest time from a replica's return until it gets its hints; `None` without hints.
        hint_delay: Option<Duration>,
        anti_entropy: Option<GossipScheduleSpec>,
    },
}

/// How a failed leader is replaced.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Election {
    /// Election timeout: a replica starts an election after one to two timeouts without hearing
    /// from the leader. A promotion takes exactly this time.
    pub timeout: Duration,
    /// The replicas that vote; empty if an external service promotes a replica, without votes.
    pub voters: ReplicaSet,
    /// The voters that store nothing.
    pub arbiters: ReplicaSet,
    /// The replicas that can become the leader.
    pub electable: ReplicaSet,
    /// How long a leader without contact to a majority continues to answer reads alone; `None` if
    /// it never does.
    pub lease: Option<Duration>,
    /// How long the initial leader's location must be healthy to take the lead back, if it does.
    pub failback: Option<Duration>,
    /// The number of acknowledgments that commit a write, or `None` for a majority.
    pub(super) write_concern: Option<u16>,
}

impl Election {
    /// Whether an external service promotes a replica, which need not have all committed writes.
    pub const fn is_promotion(self) -> bool {
        self.voters.is_empty()
    }

    /// The number of acknowledgments that commit a write.
    pub fn write_quorum(self) -> u16 {
        self.write_concern
            .unwrap_or_else(|| self.data_bearing_majority())
    }

    /// Returns true if a new leader can lack writes that its predecessor acknowledged.
    pub fn can_lose_writes(self) -> bool {
        self.is_promotion() || self.write_quorum() < self.data_bearing_majority()
    }

    /// Returns the size of a majority, capped at the number of voters that store the log.
    pub(super) fn data_bearing_majority(self) -> u16 {
        let data_voters = self.voters.difference(self.arbiters);
        (self.majority() as u16).min(data_voters.count())
    }

    /// The number of votes that win an election.
    pub fn majority(self) -> usize {
        usize::from(self.voters.count()) / 2 + 1
    }
}
