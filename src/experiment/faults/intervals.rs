//! Extracts fault intervals from trial results and labels them for display.

use edgelag_base::words::pluralize;
use edgelag_base::{Duration, LocationIx, NamespaceIx};
use edgelag_model::case::{Case, Namespace};
use edgelag_model::faults::{Fault, FaultEffect, FaultKind};
use edgelag_model::topology::without_covered_nodes;
use edgelag_sim::counters::{FaultPeriod, TrialResult};

use crate::trials::{CaseTrials, per_trial};

/// One occurrence of a fault.
#[derive(Clone, PartialEq, Debug)]
pub struct FaultInterval {
    /// The trial number, or `None` if the interval is the same in every trial.
    pub trial: Option<u32>,
    /// A label for the affected locations or link endpoints.
    pub location: String,
    /// The fault kind, such as `outage` or `site-down`.
    pub kind: &'static str,
    /// The start time, in simulated seconds into the trial.
    pub from: f64,
    /// The end time, in simulated seconds into the trial.
    pub to: f64,
}

/// A label lists this many locations before truncating to "and N more".
const MAX_LABEL_LOCATIONS: usize = 3;

/// The label for a link endpoint that matches every location.
const ANY_LOCATION: &str = "any";

/// Describes a fault's location and effect in a short label, such as `FRA down`.
pub fn fault_label(case: &Case, fault: &Fault, namespace: &Namespace) -> String {
    let location = format_fault_location(case, fault, namespace);
    let location = match fault.effect.machines() {
        Some(count) => format!("{} in {location}", pluralize(count, "machine")),
        None => location,
    };
    match fault.kind {
        FaultKind::ReplicaDown
            if fault.effect.machines().is_none()
                && affects_all_replicas(case, fault, namespace) =>
        {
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

/// Returns true if `namespace` has multiple replicas and `fault` affects all of them.
fn affects_all_replicas(case: &Case, fault: &Fault, namespace: &Namespace) -> bool {
    let affected_locations = fault_locations(case, fault, namespace);
    affected_locations.len() > 1 && affected_locations == namespace.placement.at
}

/// Lists every fault occurrence that affects `namespace`. A fault with fixed start and end times
/// appears once rather than per trial.
pub(crate) fn fault_intervals(trials: &CaseTrials, namespace: NamespaceIx) -> Vec<FaultInterval> {
    let case = trials.case;

    let mut intervals = Vec::new();
    for (position, fault) in case.faults_affecting(namespace) {
        let location = format_fault_location(case, fault, &case.namespaces[namespace]);
        let mut by_trial = per_trial(&trials.trials, |trial| fault_periods(trial, position));

        let is_in_all_trials = fault.schedule.fixed_period().is_some();
        if is_in_all_trials {
            by_trial.truncate(1);
        }

        for (&number, periods) in trials.numbers.iter().zip(by_trial) {
            let trial = if is_in_all_trials { None } else { Some(number) };
            let is_visible = |period: &FaultPeriod| {
                period.until > 0 && period.from < case.plan.duration.as_nanos()
            };
            for period in periods.into_iter().filter(is_visible) {
                intervals.push(FaultInterval {
                    trial,
                    location: location.clone(),
                    kind: fault.kind.name(),
                    from: Duration::from_nanos(period.from).as_secs_f64(),
                    to: Duration::from_nanos(period.until.min(case.plan.duration.as_nanos()))
                        .as_secs_f64(),
                });
            }
        }
    }
    intervals
}

/// Returns the periods in `trial` during which the given fault was active.
fn fault_periods(trial: &TrialResult, fault_index: usize) -> Vec<FaultPeriod> {
    trial
        .faults
        .iter()
        .copied()
        .filter(|period| usize::from(period.fault) == fault_index)
        .collect()
}

/// Formats the locations or link that a fault affects, such as `FRA → IAD`.
fn format_fault_location(case: &Case, fault: &Fault, namespace: &Namespace) -> String {
    match &fault.effect {
        FaultEffect::Link { ends, .. } if fault.kind == FaultKind::Partition => {
            format_endpoint(case, &ends.from)
        }
        FaultEffect::Link { ends, .. } => {
            let arrow = if ends.one_way { "→" } else { "–" };
            let from = format_endpoint(case, &ends.from);
            let to = format_endpoint(case, &ends.to);
            format!("{from} {arrow} {to}")
        }
        _ => format_locations(case, &fault_locations(case, fault, namespace)),
    }
}

/// Formats one endpoint of a link fault. `mask` is indexed by location.
fn format_endpoint(case: &Case, mask: &[bool]) -> String {
    if !mask.contains(&false) {
        return ANY_LOCATION.to_owned();
    }

    let all = (0..mask.len()).map(LocationIx::from_position);
    let locations: Vec<LocationIx> = all.filter(|&location| mask[location]).collect();
    format_locations(case, &locations)
}

fn format_locations(case: &Case, locations: &[LocationIx]) -> String {
    let locations = without_covered_nodes(&case.locations, locations);
    let names: Vec<&str> = locations
        .iter()
        .take(MAX_LABEL_LOCATIONS)
        .map(|&location| case.locations[location].name.as_str())
        .collect();

    match locations.len() - names.len() {
        0 => names.join(", "),
        more => format!("{} and {more} more", names.join(", ")),
    }
}

/// Returns the locations that `fault` affects. For faults on replicas, stores, or change streams,
/// only `namespace`'s replica locations are included.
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
