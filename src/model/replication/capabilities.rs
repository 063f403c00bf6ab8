//! Lets the simulator reason about a replication policy without special-casing each one.
//!
//! Each policy declares its capabilities, and `properties.rs` derives all other properties from
//! them. There are deliberately no defaults, because validation, sampling, and the fast paths trust
//! these declarations.

use edgelag_base::{Duration, ReplicaIx};

use super::fan_out::Propagator;
use super::gossip_schedule::GossipScheduleSpec;
use super::key_homes::KeyHomes;
use super::read_plan::ReadPlan;
use super::replica_set::ReplicaSet;
use super::store_repair::Repair;

/// The behavior and guarantees that a policy declares to the rest of the simulator.
#[derive(Clone, Debug)]
pub(super) struct Capabilities {
    pub(super) copies: ReplicationScope,
    pub(super) writer: Writer,
    pub(super) propagation: Propagation,
    pub(super) recovery: Recovery,
    pub(super) reads: ReadPlan,
    /// Whether the policy guarantees that, absent faults, a read sees every write that committed
    /// before the read started.
    pub(super) reads_are_fresh: bool,
}

/// Which replicas may store a key.
#[derive(Clone, Debug)]
pub(super) enum ReplicationScope {
    /// Every replica.
    Everywhere,
    /// Every replica outside the given set.
    Except(ReplicaSet),
    /// A sloppy quorum: the first N replicas store the key. The rest start empty and stand in for
    /// unavailable replicas.
    Sloppy(u16),
    /// N consecutive replicas on a ring.
    Ring(u16),
    /// Only the key's home replica, which serves every request for that key.
    AtHome(KeyHomes),
}

/// The node that accepts writes.
///
/// `merges` is true if that node holds the key's current value and can therefore merge in a write
/// and replicate the result.
#[derive(Clone, Copy, Debug)]
pub(super) enum Writer {
    /// A single leader orders writes across all keys.
    Leader(Leadership),
    /// The only replica that stores the key.
    Owner,
    /// Whichever replica receives the request.
    AnyReplica { merges: bool },
    /// A coordinator that sends writes to replicas as messages, even if a replica is colocated with
    /// it.
    Coordinator { merges: bool },
}

/// A policy's initial leader and failover behavior.
#[derive(Clone, Copy, Debug)]
pub(super) struct Leadership {
    pub(super) initial: ReplicaIx,
    /// The replicas that each start as the leader of some keys. Empty if `initial` leads them all.
    pub(super) balanced: ReplicaSet,
    /// Failover settings, or `None` if a failed leader is never replaced.
    pub(super) election: Option<Election>,
    /// How long a partitioned leader keeps accepting writes, or `None` if it's never fenced.
    pub(super) fence_after: Option<Duration>,
    /// How long writes wait for a backup that is down, or `None` if they never stop.
    pub(super) drop_backup_after: Option<Duration>,
    /// Whether a leader restarts empty after disk loss instead of restoring from other replicas.
    pub(super) wipes_backups: bool,
    /// How many replicas can crash, even with their disks, without losing an acknowledged write.
    pub(super) tolerated_crashes: u16,
    /// Delay before the leader notifies followers of a commit, or `None` if followers expose writes
    /// without waiting for the notice.
    pub(super) commit_notice: Option<Duration>,
}

/// How writes reach the replicas in fault-free operation.
#[derive(Clone, Debug)]
pub(super) enum Propagation {
    /// Each key has a single copy, so nothing propagates.
    None,
    /// The writer sends each write immediately, so the only lag is network delay.
    Direct {
        /// Whether each write eventually reaches every replica in the namespace.
        reaches_all: bool,
        /// Whether the writer sends to only a subset of the key's replicas.
        skips_replicas: bool,
    },
    /// The writer broadcasts each write immediately, but a replica may miss it and need repair.
    Lossy(Repair),
    /// Writes fan out from the writer to all other replicas, subject to replication lag.
    Followers(Propagator),
    /// Replicas periodically gossip writes to random peers.
    Gossip { every: Duration },
    /// Writes reach every replica, but the policy doesn't declare its lag.
    Opaque,
}

/// How a replica recovers the writes it missed during a fault.
#[derive(Clone, Debug)]
pub(super) enum Recovery {
    /// The simulator replays missed writes when the replica rejoins, sending them from the leader
    /// if there is one.
    CatchUp,
    /// The policy handles recovery itself, using only read repair, hinted handoff, and
    /// anti-entropy.
    Repair {
        /// Maximum delay before a recovered replica gets its hints, or `None` if hinted handoff is
        /// off.
        hint_delay: Option<Duration>,
        anti_entropy: Option<GossipScheduleSpec>,
    },
}

/// Settings for leader failover, either by vote or by external promotion.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Election {
    /// Election timeout. A replica calls an election once the leader has been silent for one to two
    /// timeouts. External promotion takes exactly one timeout.
    pub timeout: Duration,
    /// Voting replicas. Empty if an external service promotes the new leader.
    pub voters: ReplicaSet,
    /// Voters that hold no data.
    pub arbiters: ReplicaSet,
    /// Replicas eligible to become leader.
    pub electable: ReplicaSet,
    /// How long a leader keeps serving local reads after losing contact with a majority, or `None`
    /// if it holds no read lease.
    pub lease: Option<Duration>,
    /// How long the initial leader's location must stay healthy before it reclaims leadership.
    /// `None` disables failback.
    pub failback: Option<Duration>,
    /// Number of acknowledgments required to commit a write, or `None` for a majority.
    pub(super) write_concern: Option<u16>,
}

impl Election {
    /// Returns whether an external service picks the new leader. A promoted replica may be missing
    /// committed writes.
    pub const fn is_promotion(self) -> bool {
        self.voters.is_empty()
    }

    /// Returns the number of acknowledgments required to commit a write.
    pub fn write_quorum(self) -> u16 {
        self.write_concern
            .unwrap_or_else(|| self.data_bearing_majority())
    }

    /// Returns whether a failover can pick a new leader that lacks acknowledged writes.
    pub fn can_lose_writes(self) -> bool {
        self.is_promotion() || self.write_quorum() < self.data_bearing_majority()
    }

    /// Returns the majority size, capped at the number of data-bearing voters.
    pub(super) fn data_bearing_majority(self) -> u16 {
        let data_voters = self.voters.difference(self.arbiters);
        (self.majority() as u16).min(data_voters.count())
    }

    /// Returns the number of votes required to win an election.
    pub fn majority(self) -> usize {
        usize::from(self.voters.count()) / 2 + 1
    }
}
