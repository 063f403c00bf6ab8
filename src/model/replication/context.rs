//! The context in which a policy handles a message, and the steps that all policies are made of.

use edgelag_base::{Duration, KeyId, LocationIx, ReplicaIx, RngStream, Time, Version};

use super::access::ReplicaAccess;
use super::effect::{Effect, Effects, Message, Participant, Timer};
use super::gossip_schedule::GossipSchedule;
use super::log::{Log, LogTarget};
use super::placement::Placement;
use super::replica_op::ReplicaOp;
use crate::hedge_delay::LatencyQuantiles;

/// The state of a namespace's replicas at an instant, and the buffer for the effects of the policy.
#[derive(Debug)]
pub struct PolicyContext<'a> {
    /// Where the replicas are, which one leads, and which are known to be down.
    pub placement: &'a Placement,
    /// What the replicas store.
    pub replicas: ReplicaAccess<'a>,
    /// The simulated time at which the exchange begins or the message arrives.
    pub now: Time,
    /// Whether the exchange has no other message or timer pending that could still deliver its
    /// version. Pull requests do not count, because they carry no version.
    pub no_other_delivery: bool,
    /// The periodic contacts between replicas, if the policy has any.
    pub contacts: &'a mut GossipSchedule,
    /// The latencies of earlier reads at their coordinators, if the policy needs them.
    pub read_latencies: &'a LatencyQuantiles<LocationIx>,
    /// The random stream of the namespace, for schedules that all operations share.
    pub rng_stream: RngStream,
    /// What the simulation carries out after the policy has returned.
    pub effects: &'a mut Effects,
}

impl PolicyContext<'_> {
    /// The version that a replica returns to a read now.
    pub(super) fn read(&self, replica: ReplicaIx, key: KeyId) -> Version {
        self.replicas.read(replica, key, self.now)
    }

    /// The log of the leader.
    ///
    /// # Panics
    /// The policy's read plan needs no log; see [`Policy::uses_log`](super::Policy::uses_log).
    pub(super) fn log(&self) -> &Log {
        self.replicas.log().expect("the policy has asked for a log")
    }

    /// Whether a replica has the version of an exchange, or one that covers it.
    pub(super) fn holds(&self, replica: ReplicaIx, replica_op: &ReplicaOp) -> bool {
        self.replicas
            .holds(replica, replica_op.key, replica_op.version, self.now)
    }

    /// Sends a message immediately and independently of others.
    pub(super) fn send(&mut self, from: Participant, to: Participant, message: Message) {
        self.effects.push(Effect::send(from, to, message));
    }

    /// Sends a message from the coordinator to a replica, immediately and independently of others.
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

    /// Pauses the exchange until a replica has reached a target in the log; it resumes with
    /// [`Message::CaughtUp`].
    pub(super) fn await_log(&mut self, replica: ReplicaIx, target: LogTarget) {
        self.effects.push(Effect::AwaitLog { replica, target });
    }

    /// Pauses a write until a follower has replayed it; it resumes with [`Timer::Replayed`].
    pub(super) fn await_replay(&mut self, replica: ReplicaIx) {
        self.effects.push(Effect::AwaitReplay { replica });
    }

    /// Stores the version of an exchange at a replica, unless that has a newer one.
    pub(super) fn apply(&mut self, replica: ReplicaIx, replica_op: &ReplicaOp) {
        self.store(replica, replica_op.key, replica_op.version);
    }

    fn store(&mut self, replica: ReplicaIx, key: KeyId, version: Version) {
        let held = self.replicas.store(replica, key, version, self.now);
        self.effects.push(Effect::Applied { replica, key, held });
    }

    /// Handles a request of the coordinator in the usual way: the replica acknowledges
    /// a write or repair after applying it, and answers a read with its version.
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

    /// Read repair: sends the newest version that a read has found to the replicas that returned an
    /// older version.
    pub(super) fn repair_outdated(&mut self, replica_op: &ReplicaOp) {
        for replica in replica_op.outdated_replicas().iter() {
            self.send_to(replica, Message::Repair(replica_op.version));
        }
    }

    /// Responds to the client with a version that was read or written now.
    pub(super) fn reply(&mut self, version: Version) {
        self.effects.push(Effect::Reply {
            version,
            read_at: self.now,
        });
    }

    /// Responds to the client with the current version of a replica.
    pub(super) fn reply_stored(&mut self, replica: ReplicaIx, key: KeyId) {
        let version = self.read(replica, key);
        self.reply(version);
    }

    /// Responds to the client with the join of the responses that a read has collected.
    pub(super) fn reply_collected(&mut self, replica_op: &ReplicaOp) {
        self.effects.push(Effect::Reply {
            version: replica_op.version,
            read_at: replica_op.read_at,
        });
    }

    /// Carries out a write at one replica alone: applies it, commits it and responds to the client.
    pub(super) fn write_locally(&mut self, replica: ReplicaIx, replica_op: &ReplicaOp) {
        self.apply(replica, replica_op);
        self.commit(replica_op);
    }

    /// Counts an acknowledgment of a write, and commits it with the `needed`-th one.
    pub(super) fn count_acknowledgment(&mut self, replica_op: &mut ReplicaOp, quorum: u16) {
        replica_op.responses += 1;
        if replica_op.responses >= quorum {
            self.commit_once(replica_op);
        }
    }

    /// Commits a write that has enough acknowledgments. Only the first call has an effect, so
    /// later acknowledgments do not answer the client again.
    pub(super) fn commit_once(&mut self, replica_op: &mut ReplicaOp) {
        if !replica_op.has_quorum {
            replica_op.has_quorum = true;
            self.commit(replica_op);
        }
    }

    /// Commits a write, and responds to its client.
    pub(super) fn commit(&mut self, replica_op: &ReplicaOp) {
        self.effects.push(Effect::Commit);
        self.reply(replica_op.version);
    }
}
