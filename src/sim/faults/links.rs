//! Message loss and extra delay because of faults. Both are decided when a message is sent.
//! Connections resend lost messages. If one is lost for good, neither its sender nor its receiver
//! is notified.

use edgelag_base::{Duration, LocationIx, RngStream, Time};
use edgelag_model::faults::{FaultEffect, LinkImpairment};
use edgelag_model::retransmission::retransmission_timeout;

use super::{ActiveFault, Faults};
use crate::trial::streams::StreamLabel;

/// The error for a lost message.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Dropped;

/// A message that is about to be sent.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Transmission {
    pub(crate) from: LocationIx,
    pub(crate) to: LocationIx,
    pub(crate) at: Time,
    /// The network delay without faults.
    pub(crate) delay: Duration,
    /// The random stream that decides whether the message is lost.
    pub(crate) rng_stream: RngStream,
    /// For how long its connection resends the message if links lose it.
    pub(crate) retransmit_limit: Duration,
}

impl Faults<'_> {
    /// The delay that faults add to a message.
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

        // A slow site delays only messages to other locations.
        let sender_delay = if message.from == message.to {
            Duration::ZERO
        } else {
            self.added_delay(message.from)
        };
        Ok(sender_delay + backoff + self.slow_link_delay(&message))
    }

    /// Whether an active fault can delay a request from one location to another, or its response.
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

    /// The delay that link faults add to a message. Ignores faults of the sending site.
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

    /// The time until the connection sends a copy of the message that no link loses.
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

    /// Whether an active fault loses a message that was lost `losses` times before and is sent
    /// again after `waited`. The fault may have ended by then.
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
