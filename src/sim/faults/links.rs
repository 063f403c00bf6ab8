//! Applies fault-induced loss and latency to messages at send time.
//!
//! Connections retransmit lost messages. If a connection gives up, it drops the message without
//! notifying either end.

use edgelag_base::{Duration, LocationIx, RngStream, Time};
use edgelag_model::faults::{FaultEffect, LinkImpairment};
use edgelag_model::retransmission::retransmission_timeout;

use super::{ActiveFault, Faults};
use crate::trial::streams::StreamLabel;

/// The error returned when a message is permanently lost.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Dropped;

/// An outgoing message, before faults are applied.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Transmission {
    pub(crate) from: LocationIx,
    pub(crate) to: LocationIx,
    pub(crate) at: Time,
    /// The fault-free network delay.
    pub(crate) delay: Duration,
    /// The RNG stream used to sample packet loss.
    pub(crate) rng_stream: RngStream,
    /// How long the connection keeps retransmitting before it drops the message.
    pub(crate) retransmit_limit: Duration,
}

impl Faults<'_> {
    /// Returns the total delay that faults add to `message`, or `Dropped` if it never arrives.
    pub(crate) fn extra_delay(&self, message: Transmission) -> Result<Duration, Dropped> {
        if self.is_down(message.from) {
            return Err(Dropped);
        }

        let backoff = self.retransmission_delay(&message)?;
        if backoff > Duration::ZERO
            && let Some(outage) = self.next_outage(message.from, message.at)
            && outage <= message.at + backoff
        {
            return Err(Dropped);
        }

        // A slow location adds no delay to local messages.
        let sender_delay = if message.from == message.to {
            Duration::ZERO
        } else {
            self.added_delay(message.from)
        };
        Ok(sender_delay + backoff + self.slow_link_delay(&message))
    }

    /// Returns whether any active fault could delay a round trip between `a` and `b`.
    pub(crate) fn may_delay(&self, a: LocationIx, b: LocationIx) -> bool {
        self.active.iter().any(|active| match &active.fault.effect {
            FaultEffect::Link { ends, .. } => ends.affects(a, b) || ends.affects(b, a),
            FaultEffect::Slow { at, factor, .. } => {
                (at.contains(&a) || at.contains(&b)) && (a != b || *factor > 1.0)
            }
            FaultEffect::Site { .. }
            | FaultEffect::Clock { .. }
            | FaultEffect::StoreErrors { .. }
            | FaultEffect::ChangeStreams { .. }
            | FaultEffect::Replicas { .. } => false,
        })
    }

    /// Returns the delay that link faults add to `message`, ignoring faults at the sender's
    /// location.
    pub(crate) fn link_delay(&self, message: Transmission) -> Result<Duration, Dropped> {
        Ok(self.retransmission_delay(&message)? + self.slow_link_delay(&message))
    }

    fn slow_link_delay(&self, message: &Transmission) -> Duration {
        let mut delay = Duration::ZERO;
        for active in &self.active {
            if let FaultEffect::Link { ends, impairment } = &active.fault.effect
                && let LinkImpairment::Slow { added, factor } = *impairment
                && ends.affects(message.from, message.to)
            {
                let stretch =
                    Duration::from_nanos_f64(message.delay.as_nanos() as f64 * (factor - 1.0));
                delay += added + stretch;
            }
        }
        delay
    }

    /// Returns the total backoff before a copy of `message` gets through, or `Dropped` if the
    /// connection gives up first.
    pub(crate) fn retransmission_delay(&self, message: &Transmission) -> Result<Duration, Dropped> {
        let mut elapsed = Duration::ZERO;
        let mut losses = 0;
        while self
            .active
            .iter()
            .any(|active| self.drops_attempt(active, message, losses, elapsed))
        {
            elapsed += retransmission_timeout(losses);
            losses += 1;
            if elapsed > message.retransmit_limit {
                return Err(Dropped);
            }
        }
        Ok(elapsed)
    }

    /// Returns whether the fault `active` drops one attempt to send `message`. The attempt follows
    /// `losses` failed attempts and happens `elapsed` after the first send, by which time the fault
    /// may have ended.
    fn drops_attempt(
        &self,
        active: &ActiveFault,
        message: &Transmission,
        losses: u32,
        elapsed: Duration,
    ) -> bool {
        let FaultEffect::Link { ends, impairment } = &active.fault.effect else {
            return false;
        };
        let occurrence = active.occurrence as usize;
        let has_ended = self.occurrences[occurrence].until <= message.at + elapsed;
        if has_ended || !ends.affects(message.from, message.to) {
            return false;
        }

        match *impairment {
            LinkImpairment::Slow { .. } => false,
            LinkImpairment::Down => true,
            LinkImpairment::Lossy(loss_rate) => {
                let rng_stream = StreamLabel::Loss
                    .stream(message.rng_stream)
                    .substream(message.at.label())
                    .substream(self.occurrence_labels[occurrence])
                    .substream(self.health[message.from].label)
                    .substream(self.health[message.to].label)
                    .substream(losses.into());
                loss_rate.occurs(rng_stream.bits())
            }
        }
    }
}
