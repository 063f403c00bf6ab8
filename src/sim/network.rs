//! Decides whether a message arrives and how long it takes, from network delays and active faults.
//! Senders are not notified of lost messages.

use edgelag_base::{Duration, LocationIx, NamespaceIx, RngStream, Time};
use edgelag_model::faults::{FaultEffect, LinkImpairment, Occurrence};
use edgelag_model::network::Leg;

use crate::context::Context;
use crate::event::{Event, FaultPhase};
use crate::faults::connections::retransmit_limit;
use crate::faults::{Dropped, Faults, Transmission};
use crate::message::Endpoints;
use crate::priority;
use crate::trial::streams::StreamLabel;

/// The locations that a read passes if its coordinator sends it back to the requester, who asks
/// another one.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Redirection {
    /// The coordinator that sends the read back.
    pub(crate) old: LocationIx,
    pub(crate) requester: LocationIx,
    /// The coordinator that is asked next.
    pub(crate) new: LocationIx,
}

impl Context<'_> {
    /// The delay of a request or its response; `None` within one location, where no message is
    /// needed.
    #[inline]
    pub(crate) fn message_delay(
        &self,
        namespace: NamespaceIx,
        leg: Leg,
        ends: Endpoints,
        rng_stream: RngStream,
    ) -> Result<Option<Duration>, Dropped> {
        let delay = self.trial.hop(leg, ends.from, ends.to, rng_stream);
        match self.active_faults() {
            None => Ok(delay),
            Some(faults) => self.delay_with_faults(faults, namespace, ends, delay, rng_stream),
        }
    }

    /// As [`Context::message_delay`], for the response of a coordinator. If its replica goes down,
    /// it no longer resends the response.
    #[inline]
    pub(crate) fn reply_delay(
        &self,
        namespace: NamespaceIx,
        ends: Endpoints,
        rng_stream: RngStream,
    ) -> Result<Option<Duration>, Dropped> {
        if let Some(faults) = self.active_faults() {
            let transmission = self.transmission(namespace, ends, Duration::ZERO, rng_stream);
            let departs_at = self.now() + faults.retransmission_delay(&transmission)?;
            if self
                .first_outage(namespace, ends.from, departs_at)
                .is_some()
            {
                return Err(Dropped);
            }
        }
        self.message_delay(namespace, Leg::Response, ends, rng_stream)
    }

    /// When the node of a namespace at a location goes down, if that happens while it keeps a
    /// message from now until `leaves`.
    pub(crate) fn first_outage(
        &self,
        namespace: NamespaceIx,
        location: LocationIx,
        departs_at: Time,
    ) -> Option<Time> {
        if departs_at <= self.now() {
            return None;
        }

        let faults = self.faults.as_ref()?;
        let replicas = &self.trial.case.namespaces[namespace].placement.at;
        faults
            .next_start(self.now(), |effect| {
                effect.takes_down(location, namespace, replicas).is_some()
            })
            .filter(|&outage| outage <= departs_at)
    }

    /// Adds the effect of faults to `delay`. They can also delay a request within one location.
    #[cold]
    fn delay_with_faults(
        &self,
        faults: &Faults,
        namespace: NamespaceIx,
        ends: Endpoints,
        delay: Option<Duration>,
        rng_stream: RngStream,
    ) -> Result<Option<Duration>, Dropped> {
        let base = delay.unwrap_or_default();
        let transmission = self.transmission(namespace, ends, base, rng_stream);
        match faults.extra_delay(transmission)? {
            Duration::ZERO => Ok(delay),
            extra => Ok(Some(base + extra)),
        }
    }

    /// As [`Context::message_delay`], for messages between clients and a location that is not their
    /// own. Only faults of links affect them, not faults of the sites.
    pub(crate) fn client_message_delay(
        &self,
        namespace: NamespaceIx,
        leg: Leg,
        ends: Endpoints,
        rng_stream: RngStream,
    ) -> Result<Option<Duration>, Dropped> {
        let Some(mut delay) = self.trial.hop(leg, ends.from, ends.to, rng_stream) else {
            return Ok(None);
        };

        if let Some(faults) = &self.faults {
            delay += faults.link_delay(self.transmission(namespace, ends, delay, rng_stream))?;
        }
        Ok(Some(delay))
    }

    /// The delay of a redirected read, from the old coordinator to the new one.
    pub(crate) fn redirection_delay(
        &self,
        namespace: NamespaceIx,
        redirection: Redirection,
        rng_stream: RngStream,
    ) -> Result<Duration, Dropped> {
        let to_requester = self.message_delay(
            namespace,
            Leg::Response,
            Endpoints::new(redirection.old, redirection.requester),
            StreamLabel::CoordinatorDown.stream(rng_stream),
        )?;
        let to_coordinator = self.message_delay(
            namespace,
            Leg::Request,
            Endpoints::new(redirection.requester, redirection.new),
            StreamLabel::CoordinatorUp.stream(rng_stream),
        )?;
        Ok(to_requester.unwrap_or_default() + to_coordinator.unwrap_or_default())
    }

    /// Describes to the faults a message that is sent now, and would take `delay` without them.
    /// `rng_stream` decides whether it is lost.
    pub(crate) fn transmission(
        &self,
        namespace: NamespaceIx,
        ends: Endpoints,
        delay: Duration,
        rng_stream: RngStream,
    ) -> Transmission {
        Transmission {
            from: ends.from,
            to: ends.to,
            at: self.now(),
            delay,
            rng_stream,
            retransmit_limit: retransmit_limit(&self.trial.case.namespaces[namespace]),
        }
    }

    /// Whether a location cannot serve clients of a namespace: the site or its edge caches are
    /// down.
    #[inline]
    pub(crate) fn is_unavailable(&self, namespace: NamespaceIx, location: LocationIx) -> bool {
        let Some(faults) = self.active_faults() else {
            return false;
        };
        let has_edge = self.trial.case.namespaces[namespace].edge.is_some();
        faults.is_down(location) || (has_edge && faults.are_caches_down(location))
    }

    /// Whether a fault delays or prevents cache hits at a location.
    #[inline]
    pub(crate) fn is_impaired(&self, namespace: NamespaceIx, location: LocationIx) -> bool {
        let Some(faults) = self.active_faults() else {
            return false;
        };
        faults.added_delay(location) > Duration::ZERO || self.is_unavailable(namespace, location)
    }

    /// The upper cache that a location asks; `None` if there is none, or if it is known to be down
    /// or unreachable.
    pub(crate) fn available_upper(
        &self,
        namespace: NamespaceIx,
        location: LocationIx,
    ) -> Option<LocationIx> {
        let upper = self.upper_location(namespace, location)?;
        if let Some(faults) = &self.faults
            && faults.is_avoided(location, upper)
        {
            return None;
        }
        Some(upper)
    }

    /// The location of the upper cache that serves a location.
    pub(crate) fn upper_location(
        &self,
        namespace: NamespaceIx,
        location: LocationIx,
    ) -> Option<LocationIx> {
        let upper = self.trial.case.namespaces[namespace].upper.as_ref()?;
        Some(upper.location_for(location))
    }

    /// If a fault that ends now took a link down, its connections stay silent for a while.
    pub(crate) fn schedule_reconnection(&mut self, occurrence: Occurrence) {
        let case = self.trial.case;
        let fault = occurrence.fault;
        if let FaultEffect::Link {
            ends,
            impairment: LinkImpairment::Down,
        } = &case.faults[usize::from(fault)].effect
            && let Some(faults) = &mut self.faults
        {
            let resumes_at = faults.stall_connections(
                ends,
                occurrence,
                case.traffic_end().max(occurrence.until),
            );
            self.schedule_at(
                resumes_at,
                priority::WRITE,
                Event::ConnectionsResume { fault },
            );
        }
    }

    /// Schedules the beginning, detection and end of each fault.
    pub(crate) fn schedule_faults(&mut self) {
        let Some(faults) = &self.faults else {
            return;
        };

        // A fault that ends just as another one begins must end first, in any order of their
        // tables.
        let mut occurrences: Vec<_> = (0..).zip(faults.occurrences.clone()).collect();
        occurrences.sort_by_key(|(_, occurrence)| occurrence.from);

        for (index, occurrence) in occurrences {
            let phases = [
                (FaultPhase::Starts, occurrence.from),
                (FaultPhase::Detected, occurrence.detected_at),
                (FaultPhase::Ends, occurrence.until),
            ];
            for (phase, at) in phases {
                // A short fault is over before anybody notices it.
                if phase == FaultPhase::Detected && at >= occurrence.until {
                    continue;
                }
                let event = Event::Fault {
                    occurrence: index,
                    phase,
                };
                self.schedule_at(at, priority::WRITE, event);
            }
        }
    }
}
