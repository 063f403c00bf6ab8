//! Fault injection: tracks which faults are active during a trial and how they affect each
//! location.

pub(crate) mod connections;
pub(crate) mod failover;
pub(crate) mod links;
mod store_errors;

use edgelag_base::{Duration, LocationIx, NamespaceIx, Time};
use edgelag_model::case::Case;
use edgelag_model::conflicts::ClockFault;
use edgelag_model::faults::{Fault, FaultEffect, LinkEnds, LinkImpairment, Occurrence};

use crate::counters::FaultPeriod;
use crate::event::FaultPhase;
use crate::trial::{Trial, fault_stream};
use connections::StalledConnections;
pub(crate) use links::{Dropped, Transmission};

/// A trial's fault schedule and current fault state.
pub(crate) struct Faults<'a> {
    specs: &'a [Fault],
    /// The full schedule, sorted by fault index and then start time.
    pub(crate) occurrences: Vec<Occurrence>,
    /// One RNG substream label per occurrence, derived from its fault and start time.
    occurrence_labels: Vec<u64>,
    pub(crate) active: Vec<ActiveFault<'a>>,
    /// Connections that may still be in retransmission backoff after a link failure.
    stalls: Vec<StalledConnections<'a>>,
    /// Indexed by location.
    health: Vec<LocationHealth>,
}

/// A fault occurrence that has started but not yet ended.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ActiveFault<'a> {
    /// Index into [`Faults::occurrences`].
    pub(crate) occurrence: u32,
    pub(crate) fault: &'a Fault,
    /// Whether other locations have detected the fault.
    pub(crate) is_detected: bool,
}

impl ActiveFault<'_> {
    /// Returns whether this fault drops every message on the directed link `from` → `to`.
    pub(crate) fn cuts(&self, from: LocationIx, to: LocationIx) -> bool {
        failed_links(&self.fault.effect).is_some_and(|ends| ends.affects(from, to))
    }
}

/// Returns the links that `effect` takes down, if any.
fn failed_links(effect: &FaultEffect) -> Option<&LinkEnds> {
    match effect {
        FaultEffect::Link {
            ends,
            impairment: LinkImpairment::Down,
        } => Some(ends),
        _ => None,
    }
}

/// The combined effect of all active faults on one location.
#[derive(Clone, Copy, Debug)]
struct LocationHealth {
    /// An RNG substream label derived from the location's name.
    label: u64,
    full_outages: OutageCount,
    cache_outages: OutageCount,
    slowdown: Slowdown,
}

/// Counts one kind of outage at a location. Random outages can overlap.
#[derive(Clone, Copy, Debug, Default)]
struct OutageCount {
    active: u16,
    /// How many of the active outages other locations have detected.
    detected: u16,
}

impl LocationHealth {
    fn healthy(label: u64) -> LocationHealth {
        LocationHealth {
            label,
            full_outages: OutageCount::default(),
            cache_outages: OutageCount::default(),
            slowdown: Slowdown::NONE,
        }
    }

    fn is_known_down(&self) -> bool {
        self.full_outages.detected > 0
    }

    /// Updates the counters when an outage starts, is detected, or ends.
    fn record_outage_phase(&mut self, phase: FaultPhase, caches_only: bool, was_detected: bool) {
        let outages = if caches_only {
            &mut self.cache_outages
        } else {
            &mut self.full_outages
        };
        match phase {
            FaultPhase::Starts => outages.active += 1,
            FaultPhase::Detected => outages.detected += 1,
            FaultPhase::Ends => {
                outages.active -= 1;
                outages.detected -= u16::from(was_detected);
            }
        }
    }
}

#[derive(Clone, Copy, Debug)]
struct Slowdown {
    /// Extra latency on every outbound message.
    extra_delay: Duration,
    /// Service time multiplier for the location's servers.
    factor: f64,
}

impl Slowdown {
    const NONE: Slowdown = Slowdown {
        extra_delay: Duration::ZERO,
        factor: 1.0,
    };
}

impl<'a> Faults<'a> {
    /// Creates a trial's initial fault state, or returns `None` if the case has no faults.
    pub(crate) fn new(trial: &Trial<'a>) -> Option<Box<Faults<'a>>> {
        let case = trial.case;
        if case.faults.is_empty() {
            return None;
        }

        let mut occurrence_labels = Vec::new();
        for occurrence in &trial.faults {
            let fault = &case.faults[usize::from(occurrence.fault)];
            let stream = fault_stream(case, trial.rng_stream, fault);
            occurrence_labels.push(stream.substream(occurrence.from.label()).bits());
        }

        let stream = trial.rng_stream.named("fault");
        let health = case
            .locations
            .iter()
            .map(|location| LocationHealth::healthy(stream.named(&location.name).bits()))
            .collect();

        Some(Box::new(Faults {
            specs: &case.faults,
            occurrences: trial.faults.clone(),
            occurrence_labels,
            active: Vec::new(),
            stalls: Vec::new(),
            health,
        }))
    }

    /// Updates the fault state when an occurrence starts, is detected, or ends.
    pub(crate) fn transition(&mut self, occurrence: u32, fault: &'a Fault, phase: FaultPhase) {
        let position = self
            .active
            .iter()
            .position(|active| active.occurrence == occurrence);
        let was_detected = position.is_some_and(|position| self.active[position].is_detected);
        match (phase, position) {
            (FaultPhase::Starts, _) => self.active.push(ActiveFault {
                occurrence,
                fault,
                is_detected: false,
            }),
            (FaultPhase::Detected, Some(position)) => self.active[position].is_detected = true,
            (FaultPhase::Ends, Some(position)) => {
                self.active.remove(position);
            }
            (_, None) => {}
        }

        match &fault.effect {
            FaultEffect::Site {
                at, caches_only, ..
            } => {
                for &location in at {
                    self.health[location].record_outage_phase(phase, *caches_only, was_detected);
                }
            }
            FaultEffect::Slow { at, .. } if phase != FaultPhase::Detected => {
                for &location in at {
                    self.health[location].slowdown = self.total_slowdown(location);
                }
            }
            _ => {}
        }
    }

    /// Combines the active slowdowns at `location` by summing their delays and multiplying their
    /// factors.
    fn total_slowdown(&self, location: LocationIx) -> Slowdown {
        let mut total = Slowdown::NONE;
        for active in &self.active {
            if let FaultEffect::Slow {
                at,
                added,
                factor,
                machines: None,
            } = &active.fault.effect
                && at.contains(&location)
            {
                total.extra_delay += *added;
                total.factor *= factor;
            }
        }
        total
    }

    /// Returns every occurrence's time span, sorted by start time.
    pub(crate) fn periods(&self) -> Vec<FaultPeriod> {
        let mut periods = Vec::new();
        for occurrence in &self.occurrences {
            periods.push(FaultPeriod {
                fault: occurrence.fault,
                from: occurrence.from.as_nanos(),
                until: occurrence.until.as_nanos(),
            });
        }
        periods.sort_by_key(|period| (period.from, period.fault));
        periods
    }

    /// Returns when the next full outage at `location` starts, at or after `now`.
    pub(crate) fn next_outage(&self, location: LocationIx, now: Time) -> Option<Time> {
        self.next_start(now, |effect| match effect {
            FaultEffect::Site {
                at,
                caches_only: false,
                ..
            } => at.contains(&location),
            _ => false,
        })
    }

    /// Returns the earliest start time, at or after `now`, among faults whose effect matches
    /// `predicate`.
    pub(crate) fn next_start(
        &self,
        now: Time,
        predicate: impl Fn(&FaultEffect) -> bool,
    ) -> Option<Time> {
        (0..)
            .zip(self.specs)
            .filter(|(_, fault)| predicate(&fault.effect))
            .filter_map(|(index, _)| self.next_start_for(index, now))
            .min()
    }

    /// Returns when the link between two locations next fails in either direction, at or after `now`.
    pub(crate) fn next_cut(&self, now: Time, [a, b]: [LocationIx; 2]) -> Option<Time> {
        self.next_start(now, |effect| {
            failed_links(effect).is_some_and(|ends| ends.affects(a, b) || ends.affects(b, a))
        })
    }

    /// Returns the first start time at or after `now` for the fault at index `fault`.
    fn next_start_for(&self, fault: u16, now: Time) -> Option<Time> {
        let first = self
            .occurrences
            .partition_point(|occurrence| (occurrence.fault, occurrence.from) < (fault, now));
        let next = self.occurrences.get(first)?;
        (next.fault == fault).then_some(next.from)
    }

    /// Returns the send time for a change due at `at`, after any pauses in the change stream that
    /// feeds namespace `to`.
    pub(crate) fn change_send_time(&self, to: NamespaceIx, at: Time) -> Time {
        self.after_pauses(at, |effect| match effect {
            FaultEffect::ChangeStreams { namespaces } => namespaces.contains(&to),
            _ => false,
        })
    }

    /// Returns the earliest time, at or after `at`, when no fault matching `is_pause` is active.
    pub(crate) fn after_pauses(&self, at: Time, is_pause: impl Fn(&FaultEffect) -> bool) -> Time {
        let mut pauses: Vec<&Occurrence> = self
            .occurrences
            .iter()
            .filter(|occurrence| is_pause(&self.specs[usize::from(occurrence.fault)].effect))
            .collect();
        pauses.sort_by_key(|pause| pause.from);

        // Pauses can overlap, so waiting out one may land inside the next.
        let mut resumes_at = at;
        for pause in pauses {
            if pause.from <= resumes_at {
                resumes_at = resumes_at.max(pause.until);
            }
        }
        resumes_at
    }

    /// Returns whether `location` is fully down. Cache-only outages don't count.
    pub(crate) fn is_down(&self, location: LocationIx) -> bool {
        self.health[location].full_outages.active > 0
    }

    pub(crate) fn are_caches_down(&self, location: LocationIx) -> bool {
        let health = &self.health[location];
        health.full_outages.active + health.cache_outages.active > 0
    }

    /// Returns whether any active fault cuts the directed link `from` → `to`.
    pub(crate) fn is_partitioned(&self, from: LocationIx, to: LocationIx) -> bool {
        self.active.iter().any(|active| active.cuts(from, to))
    }

    /// Returns whether the link between `a` and `b` is up in both directions.
    pub(crate) fn are_connected(&self, a: LocationIx, b: LocationIx) -> bool {
        !self.is_partitioned(a, b) && !self.is_partitioned(b, a)
    }

    /// Returns whether the link between `a` and `b` recovered too recently for the recovery to be
    /// detected, meaning within the fault's `detection_time`. Ignores failures that ended at or
    /// before `since`.
    pub(crate) fn is_healing(&self, a: LocationIx, b: LocationIx, since: Time, now: Time) -> bool {
        self.occurrences.iter().any(|occurrence| {
            let fault = &self.specs[usize::from(occurrence.fault)];
            occurrence.until > since
                && (occurrence.until..occurrence.until + fault.detection_time).contains(&now)
                && failed_links(&fault.effect)
                    .is_some_and(|ends| ends.affects(a, b) || ends.affects(b, a))
        })
    }

    /// Returns whether `location` is listed in an active `partition` fault, or in the `from` list
    /// of an active `link-down` fault.
    pub(crate) fn is_cut_at(&self, location: LocationIx) -> bool {
        self.active
            .iter()
            .filter_map(|active| failed_links(&active.fault.effect))
            .any(|ends| ends.from[location])
    }

    /// Returns whether a detected fault cuts the link between `a` and `b` in either direction.
    pub(crate) fn is_partition_detected(&self, a: LocationIx, b: LocationIx) -> bool {
        self.active
            .iter()
            .filter(|active| active.is_detected)
            .any(|active| active.cuts(a, b) || active.cuts(b, a))
    }

    /// Returns whether `from` routes around the caches at `location` because it has detected an
    /// outage or a partition.
    pub(crate) fn is_avoided(&self, from: LocationIx, location: LocationIx) -> bool {
        let health = &self.health[location];
        health.full_outages.detected > 0
            || health.cache_outages.detected > 0
            || self.is_partition_detected(from, location)
    }

    /// Returns whether `from` knows that `location` is fully down or unreachable.
    pub(crate) fn is_known_unavailable(&self, from: LocationIx, location: LocationIx) -> bool {
        self.health[location].is_known_down() || self.is_partition_detected(from, location)
    }

    /// Returns whether any active link failure has been detected.
    pub(crate) fn any_partition_detected(&self) -> bool {
        self.active
            .iter()
            .any(|active| active.is_detected && failed_links(&active.fault.effect).is_some())
    }

    /// Returns the latency that slowdown faults add to each outbound message from `location`.
    pub(crate) fn added_delay(&self, location: LocationIx) -> Duration {
        self.health[location].slowdown.extra_delay
    }

    /// Returns the factor by which the faults that hit only some machines slow `machine` of a replica
    /// at `location`.
    pub(crate) fn machine_slowdown(&self, location: LocationIx, machine: u32) -> f64 {
        let factors = self
            .active
            .iter()
            .filter_map(|active| match &active.fault.effect {
                FaultEffect::Slow {
                    at,
                    factor,
                    machines: Some(slow),
                    ..
                } if machine < *slow && at.contains(&location) => Some(factor),
                _ => None,
            });
        factors.product()
    }

    /// Scales the fault-free service time `base` by the current slowdown at `location`.
    pub(crate) fn scale_service_time(&self, location: LocationIx, base: Duration) -> Duration {
        match self.health[location].slowdown.factor {
            1.0 => base,
            factor => base.mul_f64(factor),
        }
    }
}

/// Returns the offset and drift of each clock fault in `case`. The `location` and `starts_at`
/// fields are placeholders.
pub(crate) fn clock_faults(case: &Case) -> impl Iterator<Item = ClockFault> + '_ {
    case.faults.iter().filter_map(|fault| match fault.effect {
        FaultEffect::Clock { ahead, drift, .. } => Some(ClockFault {
            location: LocationIx::from_position(0),
            starts_at: Time::ZERO,
            offset_nanos: ahead,
            drift,
        }),
        _ => None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn detecting_a_cache_outage_does_not_reveal_a_full_outage() {
        let mut health = LocationHealth::healthy(0);
        health.record_outage_phase(FaultPhase::Starts, true, false);
        health.record_outage_phase(FaultPhase::Detected, true, false);
        health.record_outage_phase(FaultPhase::Starts, false, false);
        assert!(!health.is_known_down());

        health.record_outage_phase(FaultPhase::Detected, false, false);
        health.record_outage_phase(FaultPhase::Ends, true, true);
        assert!(health.is_known_down());
    }
}
