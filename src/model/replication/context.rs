//! Gives policies access to replica state, plus shared primitives such as send, apply, and commit.

use edgelag_base::{Duration, KeyId, LocationIx, ReplicaIx, RngStream, Time, Version};

use super::access::ReplicaAccess;
use super::effect::{Effect, Effects, Message, Participant, Timer};
use super::gossip_schedule::GossipSchedule;
use super::log::{Log, LogTarget};
use super::placement::Placement;
use super::replica_op::ReplicaOp;
use crate::hedge_delay::LatencyQuantiles;

/// A policy's view of one namespace while it handles an event, plus the buffer for its effects.
pub struct PolicyContext<'a> {
    /// Replica locations, the current leader, and known failures.
    pub placement: &'a Placement,
    /// Access to the replicas' stored versions.
    pub replicas: ReplicaAccess<'a>,
    /// The current simulated time.
    pub now: Time,
    /// True if no other pending message or timer could still deliver this op's version. Pull
    /// requests carry no version, so they don't count.
    pub no_other_delivery: bool,
    /// Returns true if this op's write is queued or in service at a replica.
    pub is_storing: &'a dyn Fn(ReplicaIx) -> bool,
    /// The schedule of peer-to-peer syncs, for policies that use gossip or anti-entropy.
    pub contacts: &'a mut GossipSchedule,
    /// Past read latencies per coordinator, tracked only if the policy needs them.
    pub read_latencies: &'a LatencyQuantiles<LocationIx>,
    /// The namespace's RNG stream, used for schedules shared across operations.
    pub rng_stream: RngStream,
    /// The effects that the simulator runs once the policy returns.
    pub effects: &'a mut Effects,
}

impl PolicyContext<'_> {
    /// Reads the current version of `key` at `replica`.
    pub(super) fn read(&self, replica: ReplicaIx, key: KeyId) -> Version {
        self.replicas.read(replica, key, self.now)
    }

    /// Returns the leader's log.
    ///
    /// # Panics
    /// Panics if the namespace keeps no log. See
    /// [`Policy::uses_log`](super::Policy::uses_log).
    pub(super) fn log(&self) -> &Log {
        self.replicas.log().expect("the policy has asked for a log")
    }

    /// Returns whether `replica` stores the op's version or one that supersedes it.
    pub(super) fn holds(&self, replica: ReplicaIx, replica_op: &ReplicaOp) -> bool {
        self.replicas
            .holds(replica, replica_op.key, replica_op.version, self.now)
    }

    /// Sends `message` immediately, with no ordering guarantee.
    pub(super) fn send(&mut self, from: Participant, to: Participant, message: Message) {
        self.effects.push(Effect::send(from, to, message));
    }

    /// Sends `message` from the coordinator to `replica` immediately, with no ordering guarantee.
    pub(super) fn send_to(&mut self, replica: ReplicaIx, message: Message) {
        self.send(
            Participant::Coordinator,
            Participant::Replica(replica),
            message,
        );
    }

    /// Starts a timer at the coordinator.
    pub(super) fn start_timer(&mut self, timer: Timer, after: Duration) {
        self.effects.push(Effect::StartTimer {
            at: Participant::Coordinator,
            after,
            timer,
        });
    }

    /// Suspends the op until `replica` reaches `target`, which triggers [`Message::CaughtUp`].
    pub(super) fn await_log(&mut self, replica: ReplicaIx, target: LogTarget) {
        self.effects.push(Effect::AwaitLog { replica, target });
    }

    /// Suspends a write until `replica` replays it, which triggers [`Timer::Replayed`].
    pub(super) fn await_replay(&mut self, replica: ReplicaIx) {
        self.effects.push(Effect::AwaitReplay { replica });
    }

    /// Applies the op's version at `replica`, unless the replica already has a newer one.
    pub(super) fn apply(&mut self, replica: ReplicaIx, replica_op: &ReplicaOp) {
        self.store(replica, replica_op.key, replica_op.version);
    }

    fn store(&mut self, replica: ReplicaIx, key: KeyId, version: Version) {
        let held = self.replicas.store(replica, key, version, self.now);
        self.effects.push(Effect::Applied { replica, key, held });
    }

    /// Runs the default replica-side request handler: applies and acks a write or repair, or
    /// replies to a read with the stored version.
    pub(super) fn serve(&mut self, replica: ReplicaIx, request: Message, replica_op: &ReplicaOp) {
        let response = if let Some(version) = replica_op.version_to_store(request) {
            self.store(replica, replica_op.key, version);
            Message::Stored { by: replica }
        } else {
            Message::ReadReply {
                by: replica,
                version: self.read(replica, replica_op.key),
                read_at: self.now,
            }
        };

        self.send(
            Participant::Replica(replica),
            Participant::Coordinator,
            response,
        );
    }

    /// Performs read repair by sending the newest version seen to each replica that returned a
    /// stale one.
    pub(super) fn repair_outdated(&mut self, replica_op: &ReplicaOp) {
        for replica in replica_op.outdated_replicas().iter() {
            self.send_to(replica, Message::Repair(replica_op.version));
        }
    }

    /// Replies to the client with `version`, stamped with the current time.
    pub(super) fn reply(&mut self, version: Version) {
        self.effects.push(Effect::Reply {
            version,
            read_at: self.now,
        });
    }

    /// Reads `key` at `replica` and sends the result to the client.
    pub(super) fn reply_stored(&mut self, replica: ReplicaIx, key: KeyId) {
        let version = self.read(replica, key);
        self.reply(version);
    }

    /// Replies to the client with the newest (or merged) version from the read responses so far.
    pub(super) fn reply_collected(&mut self, replica_op: &ReplicaOp) {
        self.effects.push(Effect::Reply {
            version: replica_op.version,
            read_at: replica_op.read_at,
        });
    }

    /// Applies a write at `replica`, then commits and replies without waiting for other replicas.
    pub(super) fn write_locally(&mut self, replica: ReplicaIx, replica_op: &ReplicaOp) {
        self.apply(replica, replica_op);
        self.commit(replica_op);
    }

    /// Counts one ack and commits the write once `quorum` acks have arrived.
    pub(super) fn count_acknowledgment(&mut self, replica_op: &mut ReplicaOp, quorum: u16) {
        replica_op.responses += 1;
        if replica_op.responses >= quorum {
            self.commit_once(replica_op);
        }
    }

    /// Commits a write that has reached its quorum. Repeat calls are no-ops, so late acks can't
    /// cause duplicate replies.
    pub(super) fn commit_once(&mut self, replica_op: &mut ReplicaOp) {
        if !replica_op.has_quorum {
            replica_op.has_quorum = true;
            self.commit(replica_op);
        }
    }

    /// Commits a write and replies to the client.
    pub(super) fn commit(&mut self, replica_op: &ReplicaOp) {
        self.effects.push(Effect::Commit);
        self.reply(replica_op.version);
    }
}
