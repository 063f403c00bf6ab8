//! Spreads a write by push or pull gossip (epidemic dissemination) to the replicas that store its
//! key, called the home replicas.
//!
//! Each write's `ReplicaOp` drives its own gossip, so the op outlives the client reply. A timer
//! wakes the op at every contact (a scheduled sync between two peers) until all home replicas have
//! the version.

use edgelag_base::{ReplicaIx, Time, Version};

use super::context::PolicyContext;
use super::effect::{Effect, Message, Participant, Timer};
use super::gossip_schedule::GossipScheduleSpec;
use super::homes::HomeReplicas;
use super::replica_op::ReplicaOp;

/// Gossips one write among its key's home replicas.
pub(super) struct Epidemic<'a> {
    pub(super) spec: &'a GossipScheduleSpec,
    pub(super) homes: HomeReplicas,
}

impl Epidemic<'_> {
    /// Schedules the next gossip exchange, unless every home replica has the write or simulated
    /// time has run out.
    pub(super) fn keep_spreading(&self, write: &ReplicaOp, context: &mut PolicyContext) {
        if context.now >= Time::END {
            return;
        }

        let has_reached_all = self.homes.iter().all(|home| context.holds(home, write));
        if !has_reached_all {
            self.await_next_contact(context);
        }
    }

    /// Handles gossip messages and the contact timer, ignoring everything else.
    pub(super) fn receive(
        &self,
        at: Participant,
        message: Message,
        write: &ReplicaOp,
        context: &mut PolicyContext,
    ) {
        if message == Message::Timer(Timer::Contact) {
            if self.spec.tombstone_has_expired(write, context.now) {
                self.spread_old_values(write, context);
            } else {
                self.spread_write(write, context);
            }
            return;
        }

        let Participant::Replica(replica) = at else {
            return;
        };
        match message {
            Message::Spread if !context.holds(replica, write) => context.apply(replica, write),
            Message::Pull { by } if context.holds(replica, write) => {
                context.send(at, Participant::Replica(by), Message::Spread);
            }
            Message::Revive(old) => revive(replica, old, write, context),
            _ => {}
        }
    }

    /// Pushes or pulls the write in every gossip exchange that is due now.
    fn spread_write(&self, write: &ReplicaOp, context: &mut PolicyContext) {
        // Stop if the write is permanently lost, e.g., because the only disk holding it failed.
        let is_lost =
            context.no_other_delivery && !self.homes.iter().any(|home| context.holds(home, write));
        if is_lost {
            return;
        }

        if let Some(replica) = self.awaited_home(write, context) {
            context.effects.push(Effect::AwaitStore {
                replica,
                at: Participant::Coordinator,
                timer: Timer::Contact,
            });
            return;
        }

        let now = context.now;
        let contacts = context
            .contacts
            .contacts_at(self.spec, self.homes, now, context.rng_stream);
        for contact in contacts {
            let initiator = contact.initiator;
            let has_version = context
                .replicas
                .holds(initiator, write.key, write.version, now);

            let message = if has_version && self.spec.direction.pushes() {
                Message::Spread
            } else if !has_version && self.spec.direction.pulls() {
                Message::Pull { by: initiator }
            } else {
                continue;
            };
            context.effects.push(Effect::send(
                Participant::Replica(initiator),
                Participant::Replica(contact.partner),
                message,
            ));
        }

        self.keep_spreading(write, context);
    }

    /// Returns a replica that is storing the write, if every home replica that lacks it is doing so.
    /// No contact can help until one of them has finished.
    fn awaited_home(&self, write: &ReplicaOp, context: &PolicyContext) -> Option<ReplicaIx> {
        // A tombstone can expire during the wait, and contacts then spread the old value.
        if self.spec.tombstone_has_expired(write, Time::END) {
            return None;
        }

        let lacking = || {
            self.homes
                .iter()
                .filter(|&home| !context.holds(home, write))
        };
        lacking()
            .next()
            .filter(|_| lacking().all(context.is_storing))
    }

    /// Gossips deleted values after their tombstone has expired (data resurrection).
    ///
    /// A replica that missed the delete still has the old value, and passes it to peers that have
    /// purged the tombstone. Gossip stops once no replica has an old value or no peer is left to
    /// pass it to.
    fn spread_old_values(&self, delete: &ReplicaOp, context: &mut PolicyContext) {
        let now = context.now;
        let held_by = |replica| context.replicas.read(replica, delete.key, now);

        let any_old_value = self
            .homes
            .iter()
            .any(|home| is_old_value(held_by(home), delete));
        let any_purged = self
            .homes
            .iter()
            .any(|home| held_by(home) == delete.version);
        if now >= Time::END || !any_old_value || !any_purged {
            return;
        }

        let contacts = context
            .contacts
            .contacts_at(self.spec, self.homes, now, context.rng_stream);
        for contact in contacts {
            let initiator_version = held_by(contact.initiator);
            let partner_version = held_by(contact.partner);
            let initiator = Participant::Replica(contact.initiator);
            let partner = Participant::Replica(contact.partner);

            if self.spec.direction.pushes()
                && can_revive(initiator_version, partner_version, delete)
            {
                let push = Effect::send(initiator, partner, Message::Revive(initiator_version));
                context.effects.push(push);
            }
            if self.spec.direction.pulls() && can_revive(partner_version, initiator_version, delete)
            {
                let pull = Effect::send(partner, initiator, Message::Revive(partner_version));
                context.effects.push(pull);
            }
        }

        self.await_next_contact(context);
    }

    fn await_next_contact(&self, context: &mut PolicyContext) {
        let now = context.now;
        let next = context
            .contacts
            .next_after(self.spec, self.homes, now, context.rng_stream);

        context.start_timer(Timer::Contact, next.since(now));
    }
}

/// Returns whether `stored` is a live value that predates `delete`.
fn is_old_value(stored: Version, delete: &ReplicaOp) -> bool {
    stored < delete.version && !stored.is_absent()
}

/// Returns whether the sender still has a deleted value and the receiver has only the expired
/// tombstone.
fn can_revive(sender_version: Version, receiver_version: Version, delete: &ReplicaOp) -> bool {
    is_old_value(sender_version, delete) && receiver_version == delete.version
}

/// Resurrects `old` at a replica that has purged the tombstone.
fn revive(replica: ReplicaIx, old: Version, delete: &ReplicaOp, context: &mut PolicyContext) {
    let key = delete.key;

    // The replica may have received another version while `old` was in flight.
    if context.read(replica, key) != delete.version {
        return;
    }

    context.replicas.revert(replica, key, old);
    let held = context.read(replica, key);
    context.effects.push(Effect::Applied { replica, key, held });
}
