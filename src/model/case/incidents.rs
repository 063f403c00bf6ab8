//! Lists the faults, peaks, and cold start of a case, and names the phases around them.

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
    /// The name of the fault, the peak or the flash crowd; for bursts, that of their clients.
    /// Incidents with the same name share their phases.
    pub name: String,
    /// What happens.
    pub kind: IncidentKind,
    /// Where it happens; empty if everywhere. See [`Case::fault_locations`] for faults.
    pub locations: Vec<LocationIx>,
    /// When it happens.
    pub timing: IncidentTiming,
    /// Whether it's a fault with a start but no end.
    pub is_permanent: bool,
}

impl Incident {
    /// Returns the scheduled periods, of which constant and random faults have none.
    pub fn periods(&self) -> &[Range<Time>] {
        match &self.timing {
            IncidentTiming::Fixed(periods) => periods,
            IncidentTiming::Constant | IncidentTiming::Random => &[],
        }
    }
}

/// What happens in an incident.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum IncidentKind {
    /// A fault.
    Fault(FaultKind),
    /// The traffic of all clients rises: a table `[peak.NAME]`.
    Peak,
    /// Clients arrive in bursts.
    Bursts,
    /// Many clients read one key.
    FlashCrowd,
    /// All caches start empty.
    ColdStart,
}

impl IncidentKind {
    /// Whether the incident adds traffic.
    pub fn is_peak(self) -> bool {
        !matches!(self, IncidentKind::Fault(_) | IncidentKind::ColdStart)
    }
}

/// When an incident is active.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum IncidentTiming {
    /// In these periods, in every trial. They are in order of time, and cut at the end of the
    /// trial.
    Fixed(Vec<Range<Time>>),
    /// All the time, as part of the steady state.
    Constant,
    /// At other times in each trial.
    Random,
}

edgelag_base::named! {
    /// The kind of a phase.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
    pub enum Stage {
        /// The steady state before the first fault or peak.
        Before = "before",
        /// While an incident is active. A cold start or a permanent fault counts as active until
        /// the system settles.
        During = "during",
        /// From the end of an incident until errors, stale reads, backlog, and origin load are
        /// back at their baseline.
        Recovery = "recovery",
        /// The steady state after recovery.
        After = "after",
        /// The hour in which a daily curve has the most traffic.
        BusiestHour = "busiest_hour",
    }
}

/// A part of the measured time.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Phase {
    /// The name of the incident; `None` for all incidents together.
    pub incident: Option<String>,
    pub stage: Stage,
}

impl Phase {
    /// A stage of all incidents together.
    pub const fn for_all(stage: Stage) -> Phase {
        Phase {
            incident: None,
            stage,
        }
    }
}

/// Writes `during` for all incidents together, and `during:outage` for one.
impl fmt::Display for Phase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.incident {
            Some(name) => write!(f, "{}:{name}", self.stage.name()),
            None => write!(f, "{}", self.stage.name()),
        }
    }
}

/// Why a case has no phases for an incident.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
pub enum UnknownPhase {
    /// No incident has this name.
    #[error("there is no fault or peak named `{name}`")]
    NoSuchIncident {
        /// The name that was asked for.
        name: String,
        /// The names of the incidents of the case.
        known: Vec<String>,
    },
    /// The case has more than `Case::MAX_NAMED_INCIDENTS` names.
    #[error(
        "with more than {} faults and peaks, only combined results are available",
        Case::MAX_NAMED_INCIDENTS
    )]
    TooManyIncidents,
}

impl Case {
    /// With more names than this, incidents share their phases. The limit bounds time and memory.
    pub const MAX_NAMED_INCIDENTS: usize = 16;

    /// Lists the faults, then the peaks, then the cold start. The list is computed on each call.
    pub fn incidents(&self) -> Vec<Incident> {
        let mut incidents = Vec::new();

        // A fault that strikes locations independently has one entry for each location.
        let is_same_fault = |a: &Fault, b: &Fault| a.location.is_some() && a.name == b.name;
        for parts in self.faults.chunk_by(is_same_fault) {
            incidents.push(self.fault_incident(parts));
        }

        for peak in &self.peaks {
            let mut periods = Vec::new();
            if peak.from < self.duration {
                periods.push(peak.from..peak.until.min(self.duration));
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
            // Later steps only repeat the bursts of the first one.
            if !client_group.is_triggered() {
                incidents.extend(self.burst_incidents(client_group));
            }
        }

        // A warm-up excludes the cold start from the results.
        if self.starts_cold
            && self.warmup == Time::ZERO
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

    /// Lists the incidents that divide the measured time into phases.
    ///
    /// Constant and random faults are part of the steady state, as is anything that spans all of
    /// the measured time.
    pub fn timed_incidents(&self) -> Vec<Incident> {
        let is_inside = |time: Time| self.warmup < time && time < self.duration;
        let mut incidents = self.incidents();
        incidents.retain(|incident| {
            incident.periods().iter().any(|period| {
                let starts_immediately = period.start == self.warmup && !incident.kind.is_peak();
                starts_immediately || is_inside(period.start) || is_inside(period.end)
            })
        });
        incidents
    }

    pub fn has_incidents(&self) -> bool {
        !self.timed_incidents().is_empty()
    }

    /// The clients on the two sides of a partition, the side that the fault names first; `None`
    /// unless the case has exactly one partition, at a fixed time and with clients on both sides.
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
            FaultSchedule::At { from, .. } if from >= self.duration => {
                IncidentTiming::Fixed(Vec::new())
            }
            FaultSchedule::At { from, until } => {
                let period = from..until.min(self.duration);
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

    /// The locations that a fault strikes. For links, these are the locations of the first end that
    /// does not contain all locations. The list is empty if the fault strikes everywhere.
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

    /// The bursts and flash crowds of a population.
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

            // The streams of one peak follow one another, one for each location.
            match peaks.last_mut() {
                Some(peak) if peak.name == *name && peak.kind == kind => {
                    peak.locations.push(stream.location);
                }
                _ => peaks.push(Incident {
                    name: name.clone(),
                    kind,
                    locations: vec![stream.location],
                    timing: IncidentTiming::Fixed(pulses.periods(self.duration)),
                    is_permanent: false,
                }),
            }
        }
        peaks
    }

    /// The phase with the results for the incidents of this name. If the case has no others, this
    /// is the phase of all incidents together.
    ///
    /// # Errors
    /// No incident has this name, or the case has too many to report each.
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

    /// Returns the names of the incidents that get their own phases. A lone incident needs none.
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
