//! The faults of one trial, and their current effects on locations.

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

/// The faults of a trial.
pub(crate) struct Faults<'a> {
    specs: &'a [Fault],
    /// All occurrences, sorted by fault, then by time.
    pub(crate) occurrences: Vec<Occurrence>,
    /// For each occurrence a random number, which follows from its fault and its start.
    occurrence_labels: Vec<u64>,
    /// The faults that are active now.
    pub(crate) active: Vec<ActiveFault<'a>>,
    /// Connections that have not yet resumed after a link failure.
    stalls: Vec<StalledConnections<'a>>,
    /// The state of each location.
    health: Vec<LocationHealth>,
}

/// A fault that is active now.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ActiveFault<'a> {
    /// Index in [`Faults::occurrences`].
    pub(crate) occurrence: u32,
    pub(crate) fault: &'a Fault,
    /// Whether other locations have detected the fault.
    pub(crate) is_detected: bool,
}

impl ActiveFault<'_> {
    /// Whether the fault drops all messages from one location to another.
    pub(crate) fn cuts(&self, from: LocationIx, to: LocationIx) -> bool {
        failed_links(self.fault).is_some_and(|ends| ends.affects(from, to))
    }
}

/// The links that a fault takes down, if any.
fn failed_links(fault: &Fault) -> Option<&LinkEnds> {
    match &fault.effect {
        FaultEffect::Link {
            ends,
            impairment: LinkImpairment::Down,
        } => Some(ends),
        _ => None,
    }
}

/// The effects of active faults on a location.
#[derive(Clone, Copy, Debug)]
struct LocationHealth {
    /// A random number, which follows from the name of the location.
    label: u64,
    /// Number of faults that take the whole location down.
    full_outages: u16,
    /// Number of faults that take only its caches down.
    cache_outages: u16,
    /// Number of the faults of both kinds that other locations have detected.
    detected_outages: u16,
    slowdown: Slowdown,
}

impl LocationHealth {
    fn healthy(label: u64) -> LocationHealth {
        LocationHealth {
            label,
            full_outages: 0,
            cache_outages: 0,
            detected_outages: 0,
            slowdown: Slowdown::NONE,
        }
    }

    /// Counts the beginning, the detection or the end of an outage.
    fn record_outage_phase(&mut self, phase: FaultPhase, caches_only: bool, was_detected: bool) {
        let outages = if caches_only {
            &mut self.cache_outages
        } else {
            &mut self.full_outages
        };
        match phase {
            FaultPhase::Starts => *outages += 1,
            FaultPhase::Detected => self.detected_outages += 1,
            FaultPhase::Ends => {
                *outages -= 1;
                self.detected_outages -= u16::from(was_detected);
            }
        }
    }
}

/// The slowdown of a location.
#[derive(Clone, Copy, Debug)]
struct Slowdown {
    /// Delay added to every message that leaves the location.
    extra_delay: Duration,
    /// Factor on the service times of its servers.
    factor: f64,
}

impl Slowdown {
    const NONE: Slowdown = Slowdown {
        extra_delay: Duration::ZERO,
        factor: 1.0,
    };
}

impl<'a> Faults<'a> {
    /// The faults at the start of a trial. `None` if the case has no faults.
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

    /// Updates the current effects when a fault begins, is detected, or ends.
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

    /// The slowdown of a location by all active faults: added delays add up, factors multiply.
    fn total_slowdown(&self, location: LocationIx) -> Slowdown {
        let mut total = Slowdown::NONE;
        for active in &self.active {
            if let FaultEffect::Slow { at, added, factor } = &active.fault.effect
                && at.contains(&location)
            {
                total.extra_delay += *added;
                total.factor *= factor;
            }
        }
        total
    }

    /// The periods of all faults, sorted by start.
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

    /// The next time, now or later, at which a whole location goes down.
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

    /// The next time, now or later, at which a fault with one of the effects begins.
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

    /// As [`Faults::next_start`], for the fault with this index.
    fn next_start_for(&self, fault: u16, now: Time) -> Option<Time> {
        let first = self
            .occurrences
            .partition_point(|occurrence| (occurrence.fault, occurrence.from) < (fault, now));
        let next = self.occurrences.get(first)?;
        (next.fault == fault).then_some(next.from)
    }

    /// When the stream of changes to a namespace can send a change that is due at `at`.
    pub(crate) fn change_send_time(&self, to: NamespaceIx, at: Time) -> Time {
        self.after_pauses(at, |effect| match effect {
            FaultEffect::ChangeStreams { namespaces } => namespaces.contains(&to),
            _ => false,
        })
    }

    /// When something can happen that is due at `at`, but not during faults with one of the
    /// effects.
    pub(crate) fn after_pauses(&self, at: Time, is_pause: impl Fn(&FaultEffect) -> bool) -> Time {
        let mut pauses: Vec<&Occurrence> = self
            .occurrences
            .iter()
            .filter(|occurrence| is_pause(&self.specs[usize::from(occurrence.fault)].effect))
            .collect();
        pauses.sort_by_key(|pause| pause.from);

        // One pause can end within the next.
        let mut resumes_at = at;
        for pause in pauses {
            if pause.from <= resumes_at {
                resumes_at = resumes_at.max(pause.until);
            }
        }
        resumes_at
    }

    /// Whether a whole location is down.
    pub(crate) fn is_down(&self, location: LocationIx) -> bool {
        self.health[location].full_outages > 0
    }

    pub(crate) fn are_caches_down(&self, location: LocationIx) -> bool {
        let health = &self.health[location];
        health.full_outages + health.cache_outages > 0
    }

    /// Whether a link fault drops all messages from one location to another.
    pub(crate) fn is_partitioned(&self, from: LocationIx, to: LocationIx) -> bool {
        self.active.iter().any(|active| active.cuts(from, to))
    }

    /// Whether two locations can exchange messages in both directions.
    pub(crate) fn are_connected(&self, a: LocationIx, b: LocationIx) -> bool {
        !self.is_partitioned(a, b) && !self.is_partitioned(b, a)
    }

    /// Whether a link failure between two locations has ended `since` some time, and less than its
    /// detection time ago.
    pub(crate) fn is_healing(&self, a: LocationIx, b: LocationIx, since: Time, now: Time) -> bool {
        self.occurrences.iter().any(|occurrence| {
            let fault = &self.specs[usize::from(occurrence.fault)];
            occurrence.until > since
                && (occurrence.until..occurrence.until + fault.detection_time).contains(&now)
                && failed_links(fault).is_some_and(|ends| ends.affects(a, b) || ends.affects(b, a))
        })
    }

    /// Whether a location is at the first end of links that are down: a `partition` names it, or
    /// the `from` of a `link-down`.
    pub(crate) fn is_cut_at(&self, location: LocationIx) -> bool {
        self.active
            .iter()
            .filter_map(|active| failed_links(active.fault))
            .any(|ends| ends.from[location])
    }

    /// Whether a detected link fault drops all messages between two locations in at least one
    /// direction.
    pub(crate) fn is_partition_detected(&self, a: LocationIx, b: LocationIx) -> bool {
        self.active
            .iter()
            .filter(|active| active.is_detected)
            .any(|active| active.cuts(a, b) || active.cuts(b, a))
    }

    /// Whether the location `from` avoids the caches at `location`, because it knows that they are
    /// down or unreachable.
    pub(crate) fn is_avoided(&self, from: LocationIx, location: LocationIx) -> bool {
        self.health[location].detected_outages > 0 || self.is_partition_detected(from, location)
    }

    /// Whether the location `from` knows that another one is down as a whole, or unreachable.
    pub(crate) fn is_known_unavailable(&self, from: LocationIx, location: LocationIx) -> bool {
        let is_known_down = self.is_down(location) && self.health[location].detected_outages > 0;
        is_known_down || self.is_partition_detected(from, location)
    }

    /// Whether a detected link fault drops all messages between any two locations.
    pub(crate) fn any_partition_detected(&self) -> bool {
        self.active
            .iter()
            .any(|active| active.is_detected && failed_links(active.fault).is_some())
    }

    /// Delay added to every message that leaves a location.
    pub(crate) fn added_delay(&self, location: LocationIx) -> Duration {
        self.health[location].slowdown.extra_delay
    }

    /// The service time at a location, if it is `normal` without faults.
    pub(crate) fn scale_service_time(&self, location: LocationIx, base: Duration) -> Duration {
        match self.health[location].slowdown.factor {
            1.0 => base,
            factor => base.mul_f64(factor),
        }
    }
}

/// The offsets and drifts of all clock faults of a case. Their locations and start times are
/// placeholders.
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
