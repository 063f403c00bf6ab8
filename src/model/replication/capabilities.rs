//! Properties of replication policies that other parts of the program need.

use edgelag_base::{ReplicaIx, Span};

use super::replica_set::ReplicaSet;

/// What the rest of the program may assume about a replication policy, without knowing which one it
/// is.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "the properties are independent, not the states of a machine"
)]
pub struct Capabilities {
    /// Whether a write eventually goes to all replicas, or to the only one that has its key.
    pub reaches_all: bool,
    /// Which steps a read takes. The direct execution computes simple reads without events.
    pub reads: ReadPath,
    /// Whether replicas answer each read with every write that had committed when it began, as long
    /// as nothing fails.
    pub reads_are_fresh: bool,
    /// Why reads and writes must be simulated together in order of time; `None` if they can be
    /// separated.
    pub coupled: Option<Coupling>,
    /// Whether the policy refers to positions in the [`Log`](super::Log) of its leader, so that the
    /// replicas must keep one.
    pub uses_log: bool,
    /// The age from which on no read misses a write in the log, if bounds promise one.
    pub max_age: Option<Span>,
    /// Whether writes of different keys wait for one another, because their messages arrive in the
    /// order of sending, or are applied in the order of their arrival.
    pub keeps_message_order: bool,
    /// Whether one replica orders all writes and therefore knows the newest version.
    pub orders_writes: bool,
    /// Whether a replica coordinates each write, and so can merge it into its value and propagate
    /// the result.
    pub merges: bool,
    /// The initial leader, through which all writes pass, if any.
    pub leader: Option<ReplicaIx>,
    /// Whether a replica that was down receives its missed writes when it returns: from the leader,
    /// if there is one.
    pub resends_missed: bool,
    /// Whether replicas forward writes to other replicas. If one replica misses a write, all
    /// replicas that depend on it miss the write too.
    pub relays: bool,
    /// How a failed leader is replaced, if the policy elects leaders.
    pub election: Option<Election>,
    /// How long a leader that is cut off keeps accepting writes; `None` if it never stops.
    pub fence_after: Option<Span>,
    /// Whether a leader that has lost its disk returns empty, instead of copying other replicas.
    pub wipes_backups: bool,
    /// Whether writes are also stored outside the replicas, so that a lost disk is only an outage.
    pub survives_lost_disks: bool,
}

impl Capabilities {
    /// Whether an external service promotes a replica if the leader fails.
    pub fn promotes(&self) -> bool {
        self.election.is_some_and(Election::is_promotion)
    }

    /// The properties of a policy that sends each write to all replicas and answers reads from
    /// their stored versions.
    pub(super) const DEFAULT: Capabilities = Capabilities {
        reaches_all: true,
        reads: ReadPath::Collected,
        reads_are_fresh: false,
        coupled: None,
        uses_log: false,
        max_age: None,
        keeps_message_order: false,
        orders_writes: false,
        merges: false,
        leader: None,
        resends_missed: false,
        relays: false,
        election: None,
        fence_after: None,
        wipes_backups: false,
        survives_lost_disks: false,
    };
}

/// How reads are answered.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ReadPath {
    /// Replicas send their versions to the coordinator, which returns the newest of the first
    /// responses.
    Collected,
    /// The coordinating replica returns its stored version immediately.
    Local,
    /// A replica returns its stored version after another step.
    AfterStep,
    /// A replica returns an earlier version, or waits for a later one.
    OtherVersion,
}

/// Why reads and writes must be simulated together.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Coupling {
    /// Reads cause writes.
    Repairs,
    /// Reads wait for writes.
    Waits,
    /// Reads pass through the log.
    Ordered,
    /// Reads return earlier states.
    Past,
    /// Reads wait for earlier reads, because members request one confirmation of the leadership at
    /// a time.
    SharedConfirmations,
}

/// How a failed leader is replaced.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Election {
    /// Election timeout: a replica starts an election after one to two times this time without
    /// contact to the leader. A promotion takes exactly this time.
    pub timeout: Span,
    /// The replicas that vote; empty if an external service promotes a replica, without votes.
    pub voters: ReplicaSet,
    /// The replicas that can become the leader.
    pub electable: ReplicaSet,
    /// How long a leader without contact to a majority continues to answer reads alone; `None` if
    /// it never does.
    pub lease: Option<Span>,
}

impl Election {
    /// Whether an external service promotes a replica, which need not have all committed writes.
    pub const fn is_promotion(self) -> bool {
        self.voters.is_empty()
    }

    /// The number of votes that win an election.
    pub fn majority(self) -> usize {
        usize::from(self.voters.count()) / 2 + 1
    }
}
