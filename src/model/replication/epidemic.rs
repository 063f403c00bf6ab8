//! Epidemic spread of one version through contacts between replicas.
//!
//! The exchange that wrote the version also spreads it, so the exchange lives on after its client
//! has the response. A timer wakes the exchange at each contact, until all home replicas have the
//! version.

use edgelag_base::{ReplicaIx, Time, Version};

use super::context::PolicyContext;
use super::effect::{Effect, Message, Participant, Timer};
use super::gossip_schedule::GossipScheduleSpec;
use super::homes::HomeReplicas;
use super::replica_op::ReplicaOp;

/// The spread of a write among the home replicas of its key.
pub(super) struct Epidemic<'a> {
    pub(super) spec: &'a GossipScheduleSpec,
    pub(super) homes: HomeReplicas,
}

impl Epidemic<'_> {
    /// Waits for the next contact, unless all home replicas have the version or the simulated time
    /// has ended.
    pub(super) fn keep_spreading(&self, write: &ReplicaOp, context: &mut PolicyContext) {
        if context.now >= Time::END {
            return;
        }

        let has_reached_all = self.homes.iter().all(|home| context.holds(home, write));
        if !has_reached_all {
            self.await_next_contact(context);
        }
    }

    /// Handles the messages and the timer that belong to contacts. Ignores every other message.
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

    /// Carries out the contacts of this instant.
    fn spread_write(&self, write: &ReplicaOp, context: &mut PolicyContext) {
        // The version can be gone for good, for example with the only disk that stored it.
        let is_lost =
            context.no_other_delivery && !self.homes.iter().any(|home| context.holds(home, write));
        if is_lost {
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

    /// Carries out the contacts of this instant for a delete whose tombstone has expired.
    ///
    /// A replica that has missed the delete still has the old value. It gives this value back to
    /// replicas that have dropped the tombstone. The contacts end when no replica has the old
    /// value, or no replica is left to take it back.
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

/// Whether a replica that holds `held` has missed a delete, and still has a value.
fn is_old_value(stored: Version, delete: &ReplicaOp) -> bool {
    stored < delete.version && !stored.is_absent()
}

/// Whether the sender has an old value, and the receiver nothing but the expired tombstone.
fn can_revive(sender_version: Version, receiver_version: Version, delete: &ReplicaOp) -> bool {
    is_old_value(sender_version, delete) && receiver_version == delete.version
}

/// Stores an old value again at a replica that has forgotten the delete.
fn revive(replica: ReplicaIx, old: Version, delete: &ReplicaOp, context: &mut PolicyContext) {
    let key = delete.key;

    // Another version may have arrived while the old value was on its way.
    if context.read(replica, key) != delete.version {
        return;
    }

    context.replicas.revert(replica, key, old);
    let held = context.read(replica, key);
    context.effects.push(Effect::Applied { replica, key, held });
}
