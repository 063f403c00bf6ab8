//! Message loss and extra delay because of faults. Both are decided when a message is sent.
//! Connections resend lost messages. If one is lost for good, neither its sender nor its receiver
//! is notified.

use edgelag_base::{Duration, LocationIx, RngStream, Time};
use edgelag_model::faults::{FaultEffect, LinkImpairment};
use edgelag_model::retransmission::retransmission_timeout;

use super::{ActiveFault, Faults};
use crate::trial::streams::Purpose;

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
    pub(crate) patience: Duration,
}

impl Faults<'_> {
    /// The delay that faults add to a message.
    pub(crate) fn extra_delay(&self, sent: Transmission) -> Result<Duration, Dropped> {
        if self.is_down(sent.from) {
            return Err(Dropped);
        }

        let resent_after = self.retransmission_delay(&sent)?;
        if resent_after > Duration::ZERO
            && let Some(outage) = self.goes_down(sent.from, sent.at)
            && outage <= sent.at + resent_after
        {
            return Err(Dropped);
        }

        // A slow site delays only messages to other locations.
        let site_delay = if sent.from == sent.to {
            Duration::ZERO
        } else {
            self.added_delay(sent.from)
        };
        Ok(site_delay + resent_after + self.slow_link_delay(&sent))
    }

    /// Whether an active fault can delay a request from one location to another, or its response.
    pub(crate) fn may_delay(&self, one: LocationIx, other: LocationIx) -> bool {
        self.active.iter().any(|active| match &active.fault.effect {
            FaultEffect::Link { ends, .. } => ends.affects(one, other) || ends.affects(other, one),
            FaultEffect::Slow { at, factor, .. } => {
                (at.contains(&one) || at.contains(&other)) && (one != other || *factor > 1.0)
            }
            FaultEffect::Site { .. }
            | FaultEffect::Clock { .. }
            | FaultEffect::StoreErrors { .. }
            | FaultEffect::ChangeStreams { .. }
            | FaultEffect::Replicas { .. } => false,
        })
    }

    /// The delay that link faults add to a message. Ignores faults of the sending site.
    pub(crate) fn link_delay(&self, sent: Transmission) -> Result<Duration, Dropped> {
        Ok(self.retransmission_delay(&sent)? + self.slow_link_delay(&sent))
    }

    fn slow_link_delay(&self, sent: &Transmission) -> Duration {
        let mut delay = Duration::ZERO;
        for active in &self.active {
            if let FaultEffect::Link { ends, impairment } = &active.fault.effect
                && let LinkImpairment::Slow { added, factor } = *impairment
                && ends.affects(sent.from, sent.to)
            {
                let stretch =
                    Duration::from_nanos_f64(sent.delay.as_nanos() as f64 * (factor - 1.0));
                delay += added + stretch;
            }
        }
        delay
    }

    /// The time until the connection sends a copy of the message that no link loses.
    pub(crate) fn retransmission_delay(&self, sent: &Transmission) -> Result<Duration, Dropped> {
        let mut waited = Duration::ZERO;
        let mut losses = 0;
        while self
            .active
            .iter()
            .any(|active| self.loses(active, sent, losses, waited))
        {
            waited += retransmission_timeout(losses);
            losses += 1;
            if waited > sent.patience {
                return Err(Dropped);
            }
        }
        Ok(waited)
    }

    /// Whether an active fault loses a message that was lost `losses` times before and is sent
    /// again after `waited`. The fault may have ended by then.
    fn loses(
        &self,
        active: &ActiveFault,
        sent: &Transmission,
        losses: u32,
        waited: Duration,
    ) -> bool {
        let FaultEffect::Link { ends, impairment } = &active.fault.effect else {
            return false;
        };
        let occurrence = active.occurrence as usize;
        let has_ended = self.occurrences[occurrence].until <= sent.at + waited;
        if has_ended || !ends.affects(sent.from, sent.to) {
            return false;
        }

        match *impairment {
            LinkImpairment::Slow { .. } => false,
            LinkImpairment::Down => true,
            LinkImpairment::Lossy(share) => {
                let rng_stream = Purpose::Loss
                    .of(sent.rng_stream)
                    .substream(sent.at.label())
                    .substream(self.occurrence_labels[occurrence])
                    .substream(self.sites[sent.from].label)
                    .substream(self.sites[sent.to].label)
                    .substream(losses.into());
                share.occurs(rng_stream.bits())
            }
        }
    }
}
