//! Applies faults to messages that haven't left their sender yet.
//!
//! Replication lag, retransmission, and head-of-line blocking all keep a message queued at its
//! sender. A node outage or link failure during that time delays or drops the message.

use edgelag_base::{Duration, LocationIx, Time};
use edgelag_model::faults::{DiskState, FaultEffect};
use edgelag_model::replication::{Delivery, Message, Participant};

use crate::context::Context;
use crate::group::ReplicaGroup;
use crate::group::channels::Channel;
use crate::group::transit::OutgoingMessage;

impl ReplicaGroup<'_> {
    /// Returns the receiver's replication lag for a log message (one sent in order to a replica),
    /// or zero for any other message.
    #[inline]
    pub(super) fn replication_lag(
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

        let source = self.participant_location(trip.from, outgoing.coordinator);
        self.receive_lag(context, source, follower)
    }

    /// Returns a message's wait at the sender after accounting for faults, or `None` if it never
    /// leaves.
    ///
    /// `wait` is the policy's delay plus any replication lag. `hold_time` is the additional time
    /// the connection buffers the message, and is excluded from the result.
    #[inline]
    pub(super) fn wait_at_sender(
        &mut self,
        context: &Context,
        outgoing: OutgoingMessage,
        wait: Duration,
        hold_time: Duration,
    ) -> Option<Duration> {
        let Some(faults) = &context.faults else {
            return Some(wait);
        };

        let now = context.now();
        let OutgoingMessage { trip, delivery, .. } = outgoing;
        let endpoints = self.endpoints(trip, outgoing.coordinator);
        let sender = endpoints.from;
        let channel = Channel::for_message(trip, outgoing.coordinator);
        let ready_at = (now + (wait + hold_time)).max(self.channels.busy_until(channel, delivery));

        let mut due_at = ready_at;
        if ready_at > now && self.is_durable(outgoing, wait) {
            due_at =
                faults.departure_after_failures(endpoints, now, ready_at, self.keeps_connections());
        }

        let outage = context.first_outage(self.id, sender, due_at);
        let departs_at = match outage {
            None => Some(due_at),
            Some(_) if self.is_durable(outgoing, wait) => {
                self.durable_departure_time(context, sender, due_at)
            }
            Some(_) => None,
        };

        // Block the channel to preserve FIFO order, even if this message is dropped. Commit notices
        // never block other messages.
        if delivery == Delivery::InOrder && trip.message != Message::Apply && due_at > now {
            let until = departs_at.or(outage).unwrap_or(due_at);
            self.channels.hold_until(channel, until);
        }

        let departs_at = departs_at?;
        if departs_at == ready_at {
            return Some(wait);
        }
        Some(departs_at.since(now + hold_time))
    }

    /// Returns whether a message survives a sender restart. Only queued or retransmittable writes
    /// do; fire-and-forget writes live in the coordinator's memory.
    fn is_durable(&self, outgoing: OutgoingMessage, wait: Duration) -> bool {
        let is_write = matches!(
            outgoing.trip.message,
            Message::Store | Message::Relay | Message::Hint | Message::Spread | Message::Apply
        );
        let is_queued = wait > Duration::ZERO;
        is_write && (is_queued || self.spec.policy.resends_writes())
    }

    /// Returns the first time at or after `due_at` when the node at `location` is up to send a
    /// write from disk, or `None` if it loses the disk first.
    pub(crate) fn durable_departure_time(
        &self,
        context: &Context,
        location: LocationIx,
        due_at: Time,
    ) -> Option<Time> {
        let Some(faults) = &context.faults else {
            return Some(due_at);
        };
        let disk_state = |effect: &FaultEffect| context.takes_down(effect, self.id, location);

        let departs_at = faults.after_pauses(due_at, |effect| disk_state(effect).is_some());
        let disk_loss = faults.next_start(context.now(), |effect| {
            disk_state(effect) == Some(DiskState::Lost)
        });
        disk_loss
            .is_none_or(|loss| loss > departs_at)
            .then_some(departs_at)
    }
}
