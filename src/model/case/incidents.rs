//! The incidents of a case, which are its faults and its peaks of traffic, and the phases into
//! which they divide a trial.

use std::fmt;
use std::ops::Range;

use indexmap::IndexSet;
use thiserror::Error;

use edgelag_base::{LocationIx, Time};

use super::phase_times::{ActiveTimes, PhaseTimes, Stage};
use super::{Case, LocationFilter, Population};
use crate::faults::{Fault, FaultEffect, FaultKind, Occurrence, Schedule};
use crate::workload::ArrivalProcess;

/// A fault or a peak of traffic.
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
    pub timing: Timing,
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
}

impl IncidentKind {
    /// Whether the incident adds traffic. Otherwise it is a fault.
    pub fn is_peak(self) -> bool {
        !matches!(self, IncidentKind::Fault(_))
    }
}

/// When an incident is active.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Timing {
    /// In these periods, in every trial. They are in order of time, and cut at the end of the
    /// trial.
    Fixed(Vec<Range<Time>>),
    /// At other times in each trial.
    Random,
}

/// A part of the measured time.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Phase {
    /// The name of the incident; `None` for all incidents together.
    pub incident: Option<String>,
    /// Before, during or after it.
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
            Some(name) => write!(f, "{}:{name}", self.stage),
            None => write!(f, "{}", self.stage),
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
    /// With more names than this, only all incidents together have phases. Each operation is
    /// counted once for each name, so the limit bounds time and memory.
    pub(crate) const MAX_NAMED_INCIDENTS: usize = 16;

    /// The faults, then the peaks of traffic. The list is computed on each call.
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
                timing: Timing::Fixed(periods),
            });
        }

        for population in &self.populations {
            // Later steps only repeat the bursts of the first one.
            if !population.is_triggered() {
                incidents.extend(self.peaks_of(population));
            }
        }
        incidents
    }

    /// The names of the incidents that happen at the same times in every trial.
    pub fn fixed_incidents(&self) -> Vec<String> {
        let mut incidents = self.incidents();
        incidents.retain(
            |incident| matches!(&incident.timing, Timing::Fixed(periods) if !periods.is_empty()),
        );
        distinct_names(&incidents).into_iter().collect()
    }

    /// The clients on the two sides of a partition, the side that the fault names first; `None`
    /// unless the case has exactly one partition, at a fixed time and with clients on both sides.
    pub fn sides(&self) -> Option<[LocationFilter; 2]> {
        let is_partition = |it: &Incident| it.kind == IncidentKind::Fault(FaultKind::Partition);
        let partitions: Vec<Incident> = self.incidents().into_iter().filter(is_partition).collect();
        let [
            Incident {
                locations,
                timing: Timing::Fixed(_),
                ..
            },
        ] = &partitions[..]
        else {
            return None;
        };

        let clients: IndexSet<_> = self.populations.iter().flat_map(|it| &it.at).collect();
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
            Schedule::Always => {
                let period = Time::ZERO..self.duration;
                Timing::Fixed(vec![period])
            }
            Schedule::At { from, .. } if from >= self.duration => Timing::Fixed(Vec::new()),
            Schedule::At { from, until } => {
                let period = from..until.min(self.duration);
                Timing::Fixed(vec![period])
            }
            Schedule::Drawn { .. } => Timing::Random,
        };

        Incident {
            name: fault.name.clone(),
            kind: IncidentKind::Fault(fault.kind),
            locations: parts
                .iter()
                .flat_map(|part| self.fault_locations(part))
                .collect(),
            timing,
        }
    }

    /// The locations that a fault strikes. For links, these are the locations of the first end that
    /// does not contain all locations. The list is empty if the fault strikes everywhere.
    pub fn fault_locations(&self, fault: &Fault) -> Vec<LocationIx> {
        match &fault.effect {
            FaultEffect::Link { ends, .. } => ends.named_end(),
            FaultEffect::Site { at, .. }
            | FaultEffect::Replicas { at, .. }
            | FaultEffect::Slow { at, .. }
            | FaultEffect::Clock { at, .. } => at.clone(),
            FaultEffect::StoreErrors { namespaces, .. }
            | FaultEffect::ChangeStreams { namespaces } => {
                let replicas = namespaces
                    .iter()
                    .flat_map(|&namespace| &self.namespaces[namespace].placement.at);
                let distinct: IndexSet<LocationIx> = replicas.copied().collect();
                distinct.into_iter().collect()
            }
        }
    }

    /// The bursts and flash crowds of a population.
    fn peaks_of(&self, population: &Population) -> Vec<Incident> {
        let mut peaks: Vec<Incident> = Vec::new();
        for stream in &population.streams {
            let ArrivalProcess::Pulses { pulses, .. } = &stream.process else {
                continue;
            };
            let (name, kind) = match &stream.crowd {
                Some(crowd) => (&crowd.name, IncidentKind::FlashCrowd),
                None => (&population.name, IncidentKind::Bursts),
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
                    timing: Timing::Fixed(pulses.periods(self.duration)),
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
        let names = distinct_names(&self.incidents());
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

    /// [`Phase::incident`] for each group of `IncidentTally::groups`; empty without incidents.
    pub fn phase_groups(&self) -> Vec<Option<String>> {
        let incidents = self.incidents();
        if incidents.is_empty() {
            return Vec::new();
        }

        let mut groups = vec![None];
        groups.extend(names_with_phases(&incidents).into_iter().map(Some));
        groups
    }

    /// The phases of a trial with these occurrences of faults; `None` if the case has no incidents.
    pub fn phase_times(&self, faults: &[Occurrence]) -> Option<PhaseTimes> {
        let incidents = self.incidents();
        if incidents.is_empty() {
            return None;
        }

        let names = names_with_phases(&incidents);
        let mut all = Vec::new();
        let mut by_name = vec![Vec::new(); names.len()];
        let mut add = |name: &str, period: Range<Time>| {
            if let Some(index) = names.get_index_of(name) {
                by_name[index].push(period.clone());
            }
            all.push(period);
        };

        for occurrence in faults {
            let fault = &self.faults[usize::from(occurrence.fault)];
            add(
                &fault.name,
                occurrence.from..occurrence.until.min(self.duration),
            );
        }
        for peak in incidents.iter().filter(|incident| incident.kind.is_peak()) {
            if let Timing::Fixed(periods) = &peak.timing {
                for period in periods {
                    add(&peak.name, period.clone());
                }
            }
        }

        let named = by_name.into_iter().map(ActiveTimes::new).collect();
        Some(PhaseTimes::new(all, named, self.warmup..self.duration))
    }
}

fn distinct_names(incidents: &[Incident]) -> IndexSet<String> {
    incidents
        .iter()
        .map(|incident| incident.name.clone())
        .collect()
}

/// The names that have phases of their own. A single name needs none, because they would be those
/// of all incidents together.
fn names_with_phases(incidents: &[Incident]) -> IndexSet<String> {
    let names = distinct_names(incidents);
    if (2..=Case::MAX_NAMED_INCIDENTS).contains(&names.len()) {
        names
    } else {
        IndexSet::new()
    }
}
