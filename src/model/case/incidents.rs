//! Collects a case's incidents and defines the phases around them, so that results can be reported
//! per phase.

use std::fmt;
use std::ops::Range;

use indexmap::IndexSet;
use thiserror::Error;

use edgelag_base::{LocationIx, Time};

use super::{Case, ClientGroup, LocationFilter, Namespace};
use crate::faults::{Fault, FaultEffect, FaultKind, FaultSchedule};
use crate::workload::ArrivalProcess;

/// A fault, a traffic peak, or a cold start.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Incident {
    /// The name of the fault, peak, or flash crowd, or `cold-start`. Bursts use their client
    /// group's name. Incidents with the same name share phases.
    pub name: String,
    /// The incident type.
    pub kind: IncidentKind,
    /// The affected locations, or empty for a global incident. For faults, see
    /// [`Case::fault_locations`].
    pub locations: Vec<LocationIx>,
    /// When the incident is active.
    pub timing: IncidentTiming,
    /// Whether this is a scheduled fault that never ends.
    pub is_permanent: bool,
}

impl Incident {
    /// Returns the scheduled periods, or an empty slice for a constant or random fault.
    pub fn periods(&self) -> &[Range<Time>] {
        match &self.timing {
            IncidentTiming::Fixed(periods) => periods,
            IncidentTiming::Constant | IncidentTiming::Random => &[],
        }
    }
}

/// The type of an incident.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum IncidentKind {
    /// An injected fault.
    Fault(FaultKind),
    /// A traffic increase across all clients, defined by a `[peak.NAME]` table.
    Peak,
    /// Clients arrive in bursts.
    Bursts,
    /// Many clients read one key.
    FlashCrowd,
    /// All caches start empty.
    ColdStart,
}

impl IncidentKind {
    /// Returns true if the incident adds traffic.
    pub fn is_peak(self) -> bool {
        !matches!(self, IncidentKind::Fault(_) | IncidentKind::ColdStart)
    }
}

/// When an incident is active.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum IncidentTiming {
    /// Active during the same periods in every trial. The periods are sorted and clipped to the
    /// trial's end.
    Fixed(Vec<Range<Time>>),
    /// Always active, and therefore part of the steady state.
    Constant,
    /// Active at random times that differ between trials.
    Random,
}

edgelag_base::named! {
    /// A phase's position relative to an incident or the daily traffic cycle.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
    pub enum Stage {
        /// The steady state before the first fault or peak.
        Before = "before",
        /// The incident is active. A cold start or permanent fault stays in this stage until the
        /// system settles.
        During = "during",
        /// The incident has ended, but errors, stale reads, backlog, or origin load have yet to
        /// return to baseline.
        Recovery = "recovery",
        /// The steady state after recovery.
        After = "after",
        /// The peak hour of the daily traffic curve.
        BusiestHour = "busiest_hour",
    }
}

/// A portion of the measurement window that gets its own results.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Phase {
    /// The incident name, or `None` for all incidents combined.
    pub incident: Option<String>,
    pub stage: Stage,
}

impl Phase {
    /// Creates the phase that covers `stage` for all incidents combined.
    pub const fn for_all(stage: Stage) -> Phase {
        Phase {
            incident: None,
            stage,
        }
    }
}

/// Formats a combined phase as `during` and a per-incident phase as `during:outage`.
impl fmt::Display for Phase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.incident {
            Some(name) => write!(f, "{}:{name}", self.stage.name()),
            None => write!(f, "{}", self.stage.name()),
        }
    }
}

/// The error returned when a phase lookup by incident name fails.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
pub enum UnknownPhase {
    /// No incident has this name.
    #[error("there is no fault or peak named `{name}`")]
    NoSuchIncident {
        /// The requested name.
        name: String,
        /// The valid incident names.
        known: Vec<String>,
    },
    /// The case has more than `Case::MAX_NAMED_INCIDENTS` distinct incident names.
    #[error(
        "with more than {} faults and peaks, only combined results are available",
        Case::MAX_NAMED_INCIDENTS
    )]
    TooManyIncidents,
}

impl Case {
    /// The maximum number of incident names that get separate phases. Larger cases report only
    /// combined phases, to bound run time and memory.
    pub const MAX_NAMED_INCIDENTS: usize = 16;

    /// Lists all incidents: faults first, then peaks, then the cold start. The result isn't cached.
    pub fn incidents(&self) -> Vec<Incident> {
        let mut incidents = Vec::new();

        // A fault that hits locations independently is stored once per location, so merge its
        // entries.
        let is_same_fault = |a: &Fault, b: &Fault| a.location.is_some() && a.name == b.name;
        for parts in self.faults.chunk_by(is_same_fault) {
            incidents.push(self.fault_incident(parts));
        }

        for peak in &self.peaks {
            let mut periods = Vec::new();
            if peak.from < self.plan.duration {
                periods.push(peak.from..peak.until.min(self.plan.duration));
            }
            incidents.push(Incident {
                name: peak.name.clone(),
                kind: IncidentKind::Peak,
                locations: Vec::new(),
                timing: IncidentTiming::Fixed(periods),
                is_permanent: false,
            });
        }

        for client_group in &self.client_groups {
            // Skip groups triggered by a flow step or a read miss, since their bursts duplicate the
            // triggering group's.
            if !client_group.is_triggered() {
                incidents.extend(self.burst_incidents(client_group));
            }
        }

        // With a warm-up, the cold start falls outside the measurement window.
        if self.starts_cold
            && self.plan.warmup == Time::ZERO
            && self.namespaces.iter().any(Namespace::has_caches)
        {
            let instant = Time::ZERO..Time::ZERO;
            incidents.push(Incident {
                name: "cold-start".to_owned(),
                kind: IncidentKind::ColdStart,
                locations: Vec::new(),
                timing: IncidentTiming::Fixed(vec![instant]),
                is_permanent: false,
            });
        }
        incidents
    }

    /// Lists the incidents that split the measurement window into phases.
    ///
    /// Constant and random faults count as steady state and are excluded. So are incidents that
    /// span the whole window, except for a fault that starts exactly when the window does.
    pub fn timed_incidents(&self) -> Vec<Incident> {
        let is_inside = |time: Time| self.plan.warmup < time && time < self.plan.duration;
        let mut incidents = self.incidents();
        incidents.retain(|incident| {
            incident.periods().iter().any(|period| {
                let starts_immediately =
                    period.start == self.plan.warmup && !incident.kind.is_peak();
                starts_immediately || is_inside(period.start) || is_inside(period.end)
            })
        });
        incidents
    }

    pub fn has_incidents(&self) -> bool {
        !self.timed_incidents().is_empty()
    }

    pub fn has_random_faults(&self) -> bool {
        let mut schedules = self.faults.iter().map(|fault| &fault.schedule);
        schedules.any(|schedule| matches!(schedule, FaultSchedule::Random { .. }))
    }

    /// Returns a client filter for each side of a network partition. The side listed in the fault's
    /// config comes first.
    ///
    /// Returns `None` unless the case has exactly one partition, which must be non-random and have
    /// clients on both sides.
    pub fn partition_sides(&self) -> Option<[LocationFilter; 2]> {
        let is_partition =
            |incident: &Incident| incident.kind == IncidentKind::Fault(FaultKind::Partition);
        let partitions: Vec<Incident> = self.incidents().into_iter().filter(is_partition).collect();
        let [
            Incident {
                locations,
                timing: IncidentTiming::Fixed(_) | IncidentTiming::Constant,
                ..
            },
        ] = &partitions[..]
        else {
            return None;
        };

        let clients: IndexSet<_> = self
            .client_groups
            .iter()
            .flat_map(|group| &group.at)
            .collect();
        let (inside, outside): (Vec<_>, Vec<_>) =
            clients.into_iter().partition(|at| locations.contains(at));
        if inside.is_empty() || outside.is_empty() {
            return None;
        }

        let name = |&at: &LocationIx| self.locations[at].name.clone();
        Some(
            [inside, outside]
                .map(|side| LocationFilter::Side(side.into_iter().map(name).collect())),
        )
    }

    fn fault_incident(&self, parts: &[Fault]) -> Incident {
        let fault = &parts[0];
        let timing = match fault.schedule {
            FaultSchedule::Always => IncidentTiming::Constant,
            FaultSchedule::At { from, .. } if from >= self.plan.duration => {
                IncidentTiming::Fixed(Vec::new())
            }
            FaultSchedule::At { from, until } => {
                let period = from..until.min(self.plan.duration);
                IncidentTiming::Fixed(vec![period])
            }
            FaultSchedule::Random { .. } => IncidentTiming::Random,
        };

        Incident {
            name: fault.name.clone(),
            kind: IncidentKind::Fault(fault.kind),
            locations: parts
                .iter()
                .flat_map(|part| self.fault_locations(part))
                .collect(),
            timing,
            is_permanent: matches!(
                fault.schedule,
                FaultSchedule::At {
                    until: Time::NEVER,
                    ..
                }
            ),
        }
    }

    /// Returns the locations affected by `fault`, or an empty list if it's global. For a link
    /// fault, returns the first endpoint set that doesn't cover every location.
    pub fn fault_locations(&self, fault: &Fault) -> Vec<LocationIx> {
        match &fault.effect {
            FaultEffect::Link { ends, .. } => ends.targeted_locations(),
            FaultEffect::Site { at, .. }
            | FaultEffect::Replicas { at, .. }
            | FaultEffect::Slow { at, .. }
            | FaultEffect::Clock { at, .. } => at.clone(),
            FaultEffect::StoreErrors { namespaces, .. }
            | FaultEffect::ChangeStreams { namespaces } => {
                let replicas = namespaces
                    .iter()
                    .flat_map(|&namespace| &self.namespaces[namespace].placement.at);
                let locations: IndexSet<LocationIx> = replicas.copied().collect();
                locations.into_iter().collect()
            }
        }
    }

    /// Returns a client group's bursts and flash crowds.
    fn burst_incidents(&self, client_group: &ClientGroup) -> Vec<Incident> {
        let mut peaks: Vec<Incident> = Vec::new();
        for stream in &client_group.streams {
            let ArrivalProcess::Pulses { pulses, .. } = &stream.process else {
                continue;
            };
            let (name, kind) = match &stream.crowd {
                Some(crowd) => (&crowd.name, IncidentKind::FlashCrowd),
                None => (&client_group.name, IncidentKind::Bursts),
            };

            // A burst or flash crowd has one stream per location, and those streams are adjacent.
            match peaks.last_mut() {
                Some(peak) if peak.name == *name && peak.kind == kind => {
                    peak.locations.push(stream.location);
                }
                _ => peaks.push(Incident {
                    name: name.clone(),
                    kind,
                    locations: vec![stream.location],
                    timing: IncidentTiming::Fixed(pulses.periods(self.plan.duration)),
                    is_permanent: false,
                }),
            }
        }
        peaks
    }

    /// Looks up the phase for `stage` of the incident called `name`. If all incidents share that
    /// name, returns the combined phase.
    ///
    /// # Errors
    /// Fails if `name` is unknown or the case has too many incidents to report separately.
    pub fn phase(&self, stage: Stage, name: &str) -> Result<Phase, UnknownPhase> {
        let names = distinct_names(&self.timed_incidents());
        if !names.contains(name) {
            return Err(UnknownPhase::NoSuchIncident {
                name: name.to_owned(),
                known: names.into_iter().collect(),
            });
        }

        match names.len() {
            1 => Ok(Phase::for_all(stage)),
            2..=Case::MAX_NAMED_INCIDENTS => Ok(Phase {
                incident: Some(name.to_owned()),
                stage,
            }),
            _ => Err(UnknownPhase::TooManyIncidents),
        }
    }

    /// Returns the names of incidents that get their own phases. The set is empty if the case has
    /// just one incident name, or more than `MAX_NAMED_INCIDENTS`.
    pub fn separate_incidents(&self) -> IndexSet<String> {
        let names = distinct_names(&self.timed_incidents());
        if (2..=Case::MAX_NAMED_INCIDENTS).contains(&names.len()) {
            names
        } else {
            IndexSet::new()
        }
    }
}

fn distinct_names(incidents: &[Incident]) -> IndexSet<String> {
    incidents
        .iter()
        .map(|incident| incident.name.clone())
        .collect()
}
