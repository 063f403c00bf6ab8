//! Collects warnings about scenarios that are valid but may produce misleading results.

use indexmap::IndexMap;
use itertools::Itertools;

use edgelag_model::case::Case;
use edgelag_model::faults::FaultSchedule;

use super::Scenario;
use crate::check::missing_results::missing_result_warnings;
use crate::check::system_limits::system_limit_warnings;
use crate::check::warnings::caches::{limiting_upper_ttls, unshared_fetches};
use crate::check::warnings::faults::{harmless_faults, impatient_clients, missing_repairs};
use crate::check::warnings::overload::{billed_without_capacity, overloads};
use crate::check::warnings::samples::sample_warnings;
use crate::check::warnings::traces::trace_warnings;
use crate::check::warnings::workload::{hot_writes, partial_day_cost_warnings, peak_warnings};
use crate::check::warnings::{Warning, WarningMode, key_in};
use crate::text::{Notice, Severity, quoted};

impl Scenario {
    /// Returns all warning messages. A warning shared by several cases appears once, with a case
    /// count.
    pub fn warnings(&self) -> Vec<String> {
        self.warnings_for(WarningMode::Check)
    }

    /// Returns the warning messages for a scenario that is about to run ([`WarningMode::Run`]).
    pub fn run_warnings(&self) -> Vec<String> {
        self.warnings_for(WarningMode::Run)
    }

    fn warnings_for(&self, mode: WarningMode) -> Vec<String> {
        self.notices(mode)
            .iter()
            .filter(|notice| notice.severity == Severity::Warning)
            .map(|notice| notice.message().to_owned())
            .collect()
    }

    /// Returns the warnings with their source lines, followed by any informational notes.
    pub fn notices(&self, mode: WarningMode) -> Vec<Notice> {
        let mut groups: IndexMap<String, WarningGroup> = IndexMap::new();
        for (position, case) in self.cases.iter().enumerate() {
            for warning in case_warnings(self, case, mode) {
                let subject = warning.subject.clone();
                let new_group = WarningGroup {
                    warning,
                    first_case: position,
                    count: 0,
                };
                groups.entry(subject).or_insert(new_group).count += 1;
            }
        }

        let mut notices = self.setting_warnings.clone();
        notices.extend(groups.into_values().map(|group| group.into_notice(self)));

        let mut cross_case_warnings = missing_result_warnings(&self.cases, mode);
        cross_case_warnings.extend(limiting_upper_ttls(&self.cases, |case, namespace| {
            self.changes_only_edge_ttl(case, namespace)
        }));
        notices.extend(
            cross_case_warnings
                .into_iter()
                .map(|warning| warning.locate(&self.inputs[0].document)),
        );

        notices.extend(
            self.notes
                .iter()
                .map(|note| Notice::without_source(Severity::Note, note.clone())),
        );
        notices
    }

    /// Returns true if the user set the namespace's edge TTL but left the upper TTL at its preset
    /// value.
    fn changes_only_edge_ttl(&self, case: usize, namespace: &str) -> bool {
        let is_from_preset = |tier: &str| {
            let path = format!("namespace.{}.cache.{tier}.ttl", quoted(namespace));
            let mut values = self.inputs[case].system_values.iter();
            values.any(|value| value.path == path && value.provenance.is_some())
        };
        is_from_preset("upper") && !is_from_preset("edge")
    }
}

/// Warnings with the same subject, deduplicated across cases. Only the first one is kept.
struct WarningGroup {
    warning: Warning,
    first_case: usize,
    count: usize,
}

impl WarningGroup {
    /// Builds a notice that identifies the affected cases and points to the source line.
    fn into_notice(self, scenario: &Scenario) -> Notice {
        let WarningGroup {
            mut warning,
            first_case,
            count,
        } = self;
        let label = &scenario.cases[first_case].label;
        warning.text += &match (scenario.cases.len(), count) {
            (1, _) => String::new(),
            (_, 1) => format!(" ({label})"),
            (total, _) => format!(" ({count} of {total} points, first: {label})"),
        };
        warning.locate(&scenario.inputs[first_case].document)
    }
}

fn case_warnings(scenario: &Scenario, case: &Case, mode: WarningMode) -> Vec<Warning> {
    let mut warnings = Vec::new();
    if mode == WarningMode::Check {
        // Skip overload warnings for a search, whose starting point (such as a single machine) may
        // be deliberately undersized.
        if scenario.search.is_none() {
            warnings.extend(overloads(case));
        }
        warnings.extend(system_limit_warnings(case));
    }

    warnings.extend(fault_warnings(case));
    warnings.extend(hot_writes(case));
    warnings.extend(harmless_faults(case));
    warnings.extend(impatient_clients(case));
    warnings.extend(partial_day_cost_warnings(case));
    warnings.extend(billed_without_capacity(case));
    warnings.extend(peak_warnings(case));
    warnings.extend(unshared_fetches(case));
    warnings.extend(sample_warnings(case));

    if case.plan.rounds.last() == 1 {
        let text = "one trial gives no confidence intervals; set `trials` to 2 or more";
        warnings.push(Warning::new("trials", text.to_owned()));
    }
    for group in &case.client_groups {
        if let Some(trace) = &group.trace {
            let key = key_in("client", &group.name, "trace");
            let texts = trace_warnings(&group.name, trace, case.plan.duration);
            warnings.extend(texts.into_iter().map(|text| Warning::new(&key, text)));
        }
    }
    warnings.extend(missing_repairs(case));

    // Each flow step is a separate client group with the flow's name, so drop the duplicate
    // warnings.
    warnings
        .into_iter()
        .unique_by(|warning| warning.subject.clone())
        .collect()
}

/// Warns about faults that start during warm-up, which leaves no baseline to compare against.
fn fault_warnings(case: &Case) -> Vec<Warning> {
    let mut warnings = Vec::new();
    for fault in &case.faults {
        if let FaultSchedule::At { from, .. } = fault.schedule
            && from < case.plan.warmup
        {
            let text = format!(
                "fault `{}` starts at {} s, but the warm-up ends at {} s; its start is not \
                 measured, and there is no baseline before it",
                fault.name,
                from.as_secs_f64(),
                case.plan.warmup.as_secs_f64()
            );
            let subject = format!("begin of {}", fault.name);
            let key = key_in("fault", &fault.name, "start");
            warnings.push(Warning { subject, key, text });
        }
    }
    warnings
}
