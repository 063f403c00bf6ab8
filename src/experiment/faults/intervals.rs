//! The times of faults, for tables and charts.

use crate::trials::CaseTrials;
use edgelag_core::base::{LocationIx, NamespaceIx};
use edgelag_core::case::{Case, Namespace};
use edgelag_core::model::faults::{Fault, FaultEffect, LinkImpairment, Schedule};
use edgelag_core::observe::Observations;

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

/// The labels of faults in charts and on the report page, by kind. `*` stands for the location.
pub const FAULT_LABELS: [(&str, &str); 11] = [
    ("outage", "* down"),
    ("site-down", "* down"),
    ("link-down", "* down"),
    ("link-slow", "* slow"),
    ("site-slow", "* slow"),
    ("link-lossy", "* lossy"),
    ("cut-off", "* cut off"),
    ("clock", "clock skew in *"),
    ("purge-loss", "purges dropped"),
    ("store-down", "all replicas down"),
    ("changes-paused", "changes paused"),
];

impl FaultInterval {
    /// The label in charts.
    pub fn label(&self) -> String {
        label(self.kind, &self.location)
    }
}

/// What a fault does, with its locations, such as `FRA down`.
pub fn fault_label(case: &Case, fault: &Fault, namespace: &Namespace) -> String {
    label(fault.kind, &location_text(case, fault, namespace))
}

fn label(kind: &str, location: &str) -> String {
    let known = FAULT_LABELS.iter().find(|(known, _)| *known == kind);
    known.map_or("*", |(_, label)| label).replace('*', location)
}

/// The faults that affect a namespace.
pub(crate) fn fault_intervals<'t>(
    outcome: &'t CaseTrials,
    index: NamespaceIx,
) -> Vec<FaultInterval> {
    let case = outcome.case;
    let namespace = &case.namespaces[index];
    let mut fault_intervals = Vec::new();
    for (at, fault) in case.faults_affecting(index) {
        let location = location_text(case, fault, namespace);
        let periods =
            |trial: &'t Observations| trial.faults.iter().filter(|it| usize::from(it.fault) == at);
        // The time of a scheduled fault may be uncertain.
        let is_in_all_trials = matches!(fault.schedule, Schedule::At { .. })
            && outcome
                .trials
                .windows(2)
                .all(|pair| periods(&pair[0]).eq(periods(&pair[1])));
        let trials = outcome
            .numbers
            .iter()
            .zip(&outcome.trials)
            .take(if is_in_all_trials { 1 } else { usize::MAX });
        for (&number, trial) in trials {
            fault_intervals.extend(periods(trial).map(|period| FaultInterval {
                trial: (!is_in_all_trials).then_some(number),
                location: location.clone(),
                kind: fault.kind,
                from: period.from as f64 / 1e9,
                to: period.until as f64 / 1e9,
            }));
        }
    }
    fault_intervals
}

/// The location of a fault in words.
fn location_text(case: &Case, fault: &Fault, namespace: &Namespace) -> String {
    let name_list = |at: &[LocationIx]| {
        let name = |location: &LocationIx| case.locations[*location].name.clone();
        let names: Vec<String> = at.iter().take(MAX_NAMED).map(name).collect();
        match at.len().saturating_sub(MAX_NAMED) {
            0 => names.join(", "),
            more => format!("{} and {more} more", names.join(", ")),
        }
    };
    let link_end = |set: &[bool]| {
        let at = set.iter().enumerate().filter(|(_, is_in)| **is_in);
        let at: Vec<LocationIx> = at.map(|(at, _)| LocationIx::from_position(at)).collect();
        if at.len() == set.len() {
            "any".to_owned()
        } else {
            name_list(&at)
        }
    };
    match &fault.effect {
        FaultEffect::Link {
            ends,
            impairment: LinkImpairment::Down,
        } if fault.kind == "cut-off" => link_end(&ends.from),
        FaultEffect::Link { ends, .. } => {
            let arrow = if ends.one_way { "→" } else { "–" };
            format!("{} {arrow} {}", link_end(&ends.from), link_end(&ends.to))
        }
        FaultEffect::Purges { to: None, .. } => "any".to_owned(),
        effect => name_list(&fault_locations(effect, namespace)),
    }
}

pub(crate) fn fault_locations(effect: &FaultEffect, namespace: &Namespace) -> Vec<LocationIx> {
    match effect {
        FaultEffect::Link { ends, .. } => {
            let end = [&ends.from, &ends.to]
                .into_iter()
                .find(|end| end.contains(&false));
            let at = end
                .into_iter()
                .flatten()
                .enumerate()
                .filter(|(_, is_in)| **is_in);
            at.map(|(at, _)| LocationIx::from_position(at)).collect()
        }
        FaultEffect::Site { at, .. }
        | FaultEffect::Slow { at, .. }
        | FaultEffect::Clock { at, .. } => at.clone(),
        FaultEffect::Purges { to, .. } => to.clone().unwrap_or_default(),
        FaultEffect::Store(_) | FaultEffect::ChangeStreams { .. } => namespace.placement.at.clone(),
        FaultEffect::Replicas { replicas, .. } => replicas
            .iter()
            .map(|&replica| namespace.placement.at[replica])
            .collect(),
    }
}
