//! Messages that wait at their sender: for a lag, a retransmission or earlier messages. A node that
//! is down sends nothing, so its outage delays or destroys them. So does a link that fails
//! before they leave.

use edgelag_base::{Duration, LocationIx, Time};
use edgelag_model::faults::{Disk, FaultEffect};
use edgelag_model::replication::{Delivery, Message, Participant};

use crate::context::Context;
use crate::group::ReplicaGroup;
use crate::group::channels::Channel;
use crate::group::transit::OutgoingMessage;

impl ReplicaGroup<'_> {
    /// The lag of the receiver of a message, if that is a replica and the message enters its log.
    #[inline]
    pub(super) fn lag_of_message(
        &mut self,
        context: &Context,
        outgoing: OutgoingMessage,
    ) -> Duration {
        let OutgoingMessage { trip, delivery, .. } = outgoing;
        if !matches!(delivery, Delivery::InOrder) {
            return Duration::ZERO;
        }
        let Participant::Replica(follower) = trip.to else {
            return Duration::ZERO;
        };

        let source = self.location_of(trip.from, outgoing.coordinator);
        self.lag_of_log(context, source, follower)
    }

    /// How long a message waits at its sender if the policy lets it wait for `wait`, and its
    /// connection then keeps it for `held`, which the result does not include. `None` if it never
    /// leaves.
    #[inline]
    pub(super) fn wait_at_sender(
        &mut self,
        context: &Context,
        outgoing: OutgoingMessage,
        wait: Duration,
        held: Duration,
    ) -> Option<Duration> {
        let Some(faults) = &context.faults else {
            return Some(wait);
        };

        let now = context.now();
        let OutgoingMessage { trip, delivery, .. } = outgoing;
        let ends = self.endpoints_of(trip, outgoing.coordinator);
        let sender = ends.from;
        let channel = Channel::for_message(trip, outgoing.coordinator);
        let ready = (now + (wait + held)).max(self.channels.busy_until(channel, delivery));

        let mut due = ready;
        if ready > now && self.is_on_disk(outgoing, wait) {
            due = faults.after_coming_failures(ends, now, ready, self.keeps_connections());
        }

        let outage = context.first_outage(self.index, sender, due);
        let leaves = match outage {
            None => Some(due),
            Some(_) if self.is_on_disk(outgoing, wait) => self.leaves_disk(context, sender, due),
            Some(_) => None,
        };

        // Later messages must not overtake this one, even if it is destroyed. Nothing waits for a
        // commit notice.
        if delivery == Delivery::InOrder && trip.message != Message::Apply && due > now {
            let until = leaves.or(outage).unwrap_or(due);
            self.channels.hold_until(channel, until);
        }

        let leaves = leaves?;
        if leaves == ready {
            return Some(wait);
        }
        Some(leaves.since(now + held))
    }

    /// Whether the sender of a message still has it after a restart. A write that a coordinator
    /// sends only once is in its memory.
    fn is_on_disk(&self, outgoing: OutgoingMessage, wait: Duration) -> bool {
        let is_write = matches!(
            outgoing.trip.message,
            Message::Store | Message::Relay | Message::Spread | Message::Apply
        );
        let is_queued = wait > Duration::ZERO;
        is_write && (is_queued || self.spec.policy.resends_writes())
    }

    /// When a write that is due at `due` leaves the disk of a location: as soon as its node is up.
    /// `None` if the disk is lost before.
    pub(crate) fn leaves_disk(&self, context: &Context, at: LocationIx, due: Time) -> Option<Time> {
        let Some(faults) = &context.faults else {
            return Some(due);
        };
        let disk = |effect: &FaultEffect| effect.takes_down(at, self.index, &self.placement.at);

        let leaves = faults.after_pauses(due, |effect| disk(effect).is_some());
        let loss = faults.next_start(context.now(), |effect| disk(effect) == Some(Disk::Lost));
        loss.is_none_or(|loss| loss > leaves).then_some(leaves)
    }
}
