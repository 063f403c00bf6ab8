//! Models message latency and loss under the active faults. Loss is silent: the sender is never
//! notified.

use edgelag_base::{Duration, LocationIx, NamespaceIx, RngStream, Time};
use edgelag_model::faults::{DiskState, FaultEffect, LinkImpairment, Occurrence};
use edgelag_model::network::Leg;

use crate::context::Context;
use crate::event::GroupId;
use crate::event::priority;
use crate::event::{Event, FaultPhase};
use crate::faults::connections::retransmit_limit;
use crate::faults::{Dropped, Faults, Transmission};
use crate::request::message::Endpoints;
use crate::trial::streams::StreamLabel;

/// The path of a redirected read: from one coordinator back to the requester, then on to another
/// coordinator.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Redirection {
    /// The coordinator that issues the redirect.
    pub(crate) old: LocationIx,
    pub(crate) requester: LocationIx,
    /// The coordinator that the requester tries next.
    pub(crate) new: LocationIx,
}

impl Context<'_> {
    /// Samples the one-way delay for a request or response. Returns `None` if both endpoints are
    /// the same location and no fault adds latency.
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

    /// Samples the delay for a coordinator's response, like [`Context::message_delay`]. Also drops
    /// the response if the sending replica goes down before it can retransmit.
    #[inline]
    pub(crate) fn reply_delay(
        &self,
        group: GroupId,
        ends: Endpoints,
        rng_stream: RngStream,
    ) -> Result<Option<Duration>, Dropped> {
        let namespace = group.namespace;
        if let Some(faults) = self.active_faults() {
            let transmission = self.transmission(namespace, ends, Duration::ZERO, rng_stream);
            let departs_at = self.now() + faults.retransmission_delay(&transmission)?;
            if self.first_outage(group, ends.from, departs_at).is_some() {
                return Err(Dropped);
            }
        }
        self.message_delay(namespace, Leg::Response, ends, rng_stream)
    }

    /// Returns when the group's node at `location` next goes down, or `None` if the node stays
    /// up long enough to send a buffered message at `departs_at`.
    pub(crate) fn first_outage(
        &self,
        group: GroupId,
        location: LocationIx,
        departs_at: Time,
    ) -> Option<Time> {
        if departs_at <= self.now() {
            return None;
        }

        let faults = self.faults.as_ref()?;
        faults
            .next_start(self.now(), |effect| {
                self.takes_down(effect, group, location).is_some()
            })
            .filter(|&outage| outage <= departs_at)
    }

    /// Returns the state of its disk if `effect` takes down the group's node at `location`.
    pub(crate) fn takes_down(
        &self,
        effect: &FaultEffect,
        group: GroupId,
        location: LocationIx,
    ) -> Option<DiskState> {
        let namespace = &self.trial.case.namespaces[group.namespace];
        effect
            .takes_down(location, group.namespace, &namespace.placement.at)
            .filter(|_| namespace.groups.is_hit(group.group, effect, location))
    }

    /// Adds fault-induced latency to `delay`. Faults can slow down even a same-location request.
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

    /// Samples the delay between a client and a remote location. Unlike [`Context::message_delay`],
    /// this applies only link faults and ignores location faults.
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

    /// Samples a redirect's total delay, from the old coordinator through the requester to the new
    /// one.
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

    /// Builds the fault model's input for a message sent now. `delay` is the fault-free latency,
    /// and `rng_stream` drives packet loss.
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

    /// Returns whether `location` can't serve the namespace's clients because it or its edge caches
    /// are down.
    #[inline]
    pub(crate) fn is_unavailable(&self, namespace: NamespaceIx, location: LocationIx) -> bool {
        let Some(faults) = self.active_faults() else {
            return false;
        };
        let has_edge = self.trial.case.namespaces[namespace].edge.is_some();
        faults.is_down(location) || (has_edge && faults.are_caches_down(location))
    }

    /// Returns whether a fault is slowing down or blocking cache hits at `location`.
    #[inline]
    pub(crate) fn is_impaired(&self, namespace: NamespaceIx, location: LocationIx) -> bool {
        let Some(faults) = self.active_faults() else {
            return false;
        };
        faults.added_delay(location) > Duration::ZERO || self.is_unavailable(namespace, location)
    }

    /// Returns the upper cache that `location` should query, or `None` if it has none or the cache
    /// is known to be down or unreachable.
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

    /// Returns where the upper cache for `location` is hosted, regardless of faults.
    pub(crate) fn upper_location(
        &self,
        namespace: NamespaceIx,
        location: LocationIx,
    ) -> Option<LocationIx> {
        let upper = self.trial.case.namespaces[namespace].upper.as_ref()?;
        Some(upper.location_for(location))
    }

    /// Schedules reconnection if the fault that just ended was a link outage. Connections stay
    /// stalled for a while after the link recovers.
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

    /// Schedules each fault's start, detection, and end events.
    pub(crate) fn schedule_faults(&mut self) {
        let Some(faults) = &self.faults else {
            return;
        };

        // Sort so that a fault ends before a back-to-back fault starts, regardless of their order
        // in the scenario.
        let mut occurrences: Vec<_> = (0..).zip(faults.occurrences.clone()).collect();
        occurrences.sort_by_key(|(_, occurrence)| occurrence.from);

        for (index, occurrence) in occurrences {
            let phases = [
                (FaultPhase::Starts, occurrence.from),
                (FaultPhase::Detected, occurrence.detected_at),
                (FaultPhase::Ends, occurrence.until),
            ];
            for (phase, at) in phases {
                // Skip detection if the fault ends first.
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
