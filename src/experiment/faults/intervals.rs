//! The times of faults, and their labels.

use edgelag_base::{Duration, LocationIx, NamespaceIx};
use edgelag_model::case::{Case, Namespace};
use edgelag_model::faults::{Fault, FaultEffect, FaultKind};
use edgelag_model::topology::without_covered_nodes;
use edgelag_sim::counters::{FaultPeriod, Observations};

use crate::trials::{CaseTrials, per_trial};

/// One occurrence of a fault.
#[derive(Clone, PartialEq, Debug)]
pub struct FaultInterval {
    /// The trial; `None` if it occurs in all trials.
    pub trial: Option<u32>,
    /// A location, several locations, or the ends of a link.
    pub location: String,
    /// The kind: `outage`, `site-down`, …
    pub kind: &'static str,
    /// The start, in simulated seconds since the start of the trial.
    pub from: f64,
    /// The end, in simulated seconds since the start of the trial.
    pub to: f64,
}

/// The maximum number of locations in a label.
const MAX_NAMED: usize = 3;

/// Stands in labels for all locations.
const ANY_LOCATION: &str = "any";

/// What a fault does, with its locations, such as `FRA down`.
pub fn fault_label(case: &Case, fault: &Fault, namespace: &Namespace) -> String {
    let location = location_text(case, fault, namespace);
    match fault.kind {
        FaultKind::ReplicaDown if takes_all_down(case, fault, namespace) => {
            "all replicas down".to_owned()
        }
        FaultKind::ReplicaDown | FaultKind::SiteDown | FaultKind::LinkDown => {
            format!("{location} down")
        }
        FaultKind::LinkSlow | FaultKind::SiteSlow => format!("{location} slow"),
        FaultKind::LinkLossy => format!("{location} lossy"),
        FaultKind::Partition => format!("{location} cut off"),
        FaultKind::Clock => format!("clock skew in {location}"),
        FaultKind::StoreErrors => "store returns errors".to_owned(),
        FaultKind::ChangesPaused => "changes paused".to_owned(),
    }
}

/// Whether a namespace has several replicas, and the fault strikes all of them.
fn takes_all_down(case: &Case, fault: &Fault, namespace: &Namespace) -> bool {
    let struck = fault_locations(case, fault, namespace);
    struck.len() > 1 && struck == namespace.placement.at
}

/// The occurrences of the faults that affect a namespace.
pub(crate) fn fault_intervals(outcome: &CaseTrials, namespace: NamespaceIx) -> Vec<FaultInterval> {
    let case = outcome.case;

    let mut intervals = Vec::new();
    for (position, fault) in case.faults_affecting(namespace) {
        let location = location_text(case, fault, &case.namespaces[namespace]);
        let mut by_trial = per_trial(&outcome.trials, |trial| periods_of(trial, position));

        let is_in_all_trials = fault.schedule.fixed_period().is_some();
        if is_in_all_trials {
            by_trial.truncate(1);
        }

        for (&number, periods) in outcome.numbers.iter().zip(by_trial) {
            let trial = if is_in_all_trials { None } else { Some(number) };
            let is_visible =
                |period: &FaultPeriod| period.until > 0 && period.from < case.duration.as_nanos();
            for period in periods.into_iter().filter(is_visible) {
                intervals.push(FaultInterval {
                    trial,
                    location: location.clone(),
                    kind: fault.kind.name(),
                    from: Duration::from_nanos(period.from).as_secs_f64(),
                    to: Duration::from_nanos(period.until.min(case.duration.as_nanos()))
                        .as_secs_f64(),
                });
            }
        }
    }
    intervals
}

/// The periods of the fault at this position in a trial.
fn periods_of(trial: &Observations, fault: usize) -> Vec<FaultPeriod> {
    trial
        .faults
        .iter()
        .copied()
        .filter(|period| usize::from(period.fault) == fault)
        .collect()
}

/// The location of a fault in words.
fn location_text(case: &Case, fault: &Fault, namespace: &Namespace) -> String {
    match &fault.effect {
        FaultEffect::Link { ends, .. } if fault.kind == FaultKind::Partition => {
            link_end(case, &ends.from)
        }
        FaultEffect::Link { ends, .. } => {
            let arrow = if ends.one_way { "→" } else { "–" };
            let from = link_end(case, &ends.from);
            let to = link_end(case, &ends.to);
            format!("{from} {arrow} {to}")
        }
        _ => name_list(case, &fault_locations(case, fault, namespace)),
    }
}

/// One end of links in words. `is_at_end` has an element for each location.
fn link_end(case: &Case, is_at_end: &[bool]) -> String {
    if !is_at_end.contains(&false) {
        return ANY_LOCATION.to_owned();
    }

    let all = (0..is_at_end.len()).map(LocationIx::from_position);
    let locations: Vec<LocationIx> = all.filter(|&location| is_at_end[location]).collect();
    name_list(case, &locations)
}

fn name_list(case: &Case, locations: &[LocationIx]) -> String {
    let locations = without_covered_nodes(&case.locations, locations);
    let names: Vec<&str> = locations
        .iter()
        .take(MAX_NAMED)
        .map(|&location| case.locations[location].name.as_str())
        .collect();

    match locations.len() - names.len() {
        0 => names.join(", "),
        more => format!("{} and {more} more", names.join(", ")),
    }
}

/// The locations that a fault strikes, as one namespace sees it: a fault of several stores
/// strikes only the replicas of this one.
pub fn fault_locations(case: &Case, fault: &Fault, namespace: &Namespace) -> Vec<LocationIx> {
    match &fault.effect {
        FaultEffect::Replicas { at, .. } => {
            let replicas = namespace.placement.at.iter().copied();
            replicas.filter(|replica| at.contains(replica)).collect()
        }
        FaultEffect::StoreErrors { .. } | FaultEffect::ChangeStreams { .. } => {
            namespace.placement.at.clone()
        }
        _ => case.fault_locations(fault),
    }
}
