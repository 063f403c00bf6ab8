//! Warnings about a scenario, to read before trusting the results.

use indexmap::IndexMap;
use itertools::Itertools;

use edgelag_model::case::Case;
use edgelag_model::faults::Schedule;

use super::Scenario;
use crate::check::missing_results::thresholds_without_results;
use crate::check::system_limits::beyond_limits;
use crate::check::warnings::Warning;
use crate::check::warnings::caches::{limiting_upper_ttls, unshared_fetches};
use crate::check::warnings::faults::{harmless_faults, impatient_clients, missing_repairs};
use crate::check::warnings::overload::{billed_without_capacity, overloads};
use crate::check::warnings::samples::sample_warnings;
use crate::check::warnings::traces::trace_warnings;
use crate::check::warnings::workload::{costs_of_partial_days, hot_writes, peak_warnings};
use crate::text::quoted;

/// Whether a summary will follow the warnings.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Occasion {
    Check,
    Run,
}

impl Scenario {
    /// The warnings about the scenario. A warning that applies to several cases appears only once,
    /// with the number of those cases.
    pub fn warnings(&self) -> Vec<String> {
        self.warnings_for(Occasion::Check)
    }

    /// The warnings without what the run summary or an error says better: overloaded servers,
    /// exceeded limits of systems, and thresholds for which the only case has no value.
    pub fn warnings_besides_summary(&self) -> Vec<String> {
        self.warnings_for(Occasion::Run)
    }

    fn warnings_for(&self, occasion: Occasion) -> Vec<String> {
        let mut groups = WarningGroups::default();
        for case in &self.cases {
            if occasion == Occasion::Check {
                for warning in overload_warnings(case)
                    .into_iter()
                    .chain(beyond_limits(case))
                {
                    groups.add(warning, case);
                }
            }
            for warning in other_warnings(case) {
                groups.add(warning, case);
            }
        }

        let mut warnings = self.setting_warnings.clone();
        for group in groups.by_subject.into_values() {
            warnings.push(group.into_text(self.cases.len()));
        }
        if occasion == Occasion::Check || self.cases.len() > 1 {
            warnings.extend(thresholds_without_results(&self.cases));
        }
        warnings.extend(limiting_upper_ttls(&self.cases, |case, namespace| {
            self.changes_only_edge_ttl(case, namespace)
        }));
        warnings
    }

    /// Whether the user has set the edge TTL of a namespace, while a preset sets the upper one.
    fn changes_only_edge_ttl(&self, case: usize, namespace: &str) -> bool {
        let is_from_preset = |tier: &str| {
            let path = format!("namespace.{}.cache.{tier}.ttl", quoted(namespace));
            let mut values = self.system_values.get(case).into_iter().flatten();
            values.any(|value| value.path == path && value.evidence.is_some())
        };
        is_from_preset("upper") && !is_from_preset("edge")
    }
}

/// The warnings of all cases, in the order in which their subjects first appear.
#[derive(Default)]
struct WarningGroups<'a> {
    by_subject: IndexMap<String, WarningGroup<'a>>,
}

/// The warnings of one or more cases about the same subject.
struct WarningGroup<'a> {
    /// The text of the first case.
    text: String,
    /// The label of the case from which `text` comes.
    label: &'a str,
    /// The number of warnings in the group.
    count: usize,
}

impl<'a> WarningGroups<'a> {
    fn add(&mut self, warning: Warning, case: &'a Case) {
        let group = self
            .by_subject
            .entry(warning.subject)
            .or_insert(WarningGroup {
                text: warning.text,
                label: &case.label,
                count: 0,
            });
        group.count += 1;
    }
}

impl WarningGroup<'_> {
    /// The text, followed by a remark on the cases that it applies to. `case_count` is the number
    /// of all cases of the scenario.
    fn into_text(self, case_count: usize) -> String {
        let WarningGroup { text, label, count } = self;

        if case_count == 1 {
            text
        } else if count == 1 {
            format!("{text} ({label})")
        } else {
            format!("{text} ({count} of {case_count} points, first: {label})")
        }
    }
}

fn overload_warnings(case: &Case) -> Vec<Warning> {
    let mut warnings = Vec::new();
    for text in overloads(case) {
        // The text ends with "is" and the load. The load differs between cases, so only the part
        // before it serves as the subject.
        let subject = match text.rsplit_once(" is ") {
            Some((subject, _)) => subject.to_owned(),
            None => text.clone(),
        };
        warnings.push(Warning { subject, text });
    }
    warnings
}

fn other_warnings(case: &Case) -> Vec<Warning> {
    let mut warnings = fault_warnings(case);
    warnings.extend(hot_writes(case));
    warnings.extend(harmless_faults(case));
    warnings.extend(impatient_clients(case));
    warnings.extend(costs_of_partial_days(case));
    warnings.extend(billed_without_capacity(case));
    warnings.extend(peak_warnings(case));
    warnings.extend(unshared_fetches(case));
    warnings.extend(sample_warnings(case));

    for text in warnings_without_subject(case) {
        let subject = text.clone();
        warnings.push(Warning { subject, text });
    }

    // The steps of a flow are populations with one name, and would repeat its warnings.
    warnings
        .into_iter()
        .unique_by(|warning| warning.subject.clone())
        .collect()
}

/// Warnings that are grouped only if their whole texts are equal.
fn warnings_without_subject(case: &Case) -> Vec<String> {
    let mut texts = Vec::new();
    if case.rounds.last() == 1 {
        texts.push("one trial gives no confidence intervals; set `trials` to 2 or more".to_owned());
    }

    for population in &case.populations {
        if let Some(trace) = &population.trace {
            texts.extend(trace_warnings(&population.name, trace, case.duration));
        }
    }

    texts.extend(missing_repairs(case));
    texts
}

/// Warns of faults that start before the measurement, and so have no baseline.
fn fault_warnings(case: &Case) -> Vec<Warning> {
    let mut warnings = Vec::new();
    for fault in &case.faults {
        if let Schedule::At { from, .. } = fault.schedule
            && from < case.warmup
        {
            let text = format!(
                "fault `{}` starts at {} s, but the warm-up ends at {} s; its start is not \
                 measured, and there is no baseline before it",
                fault.name,
                from.as_secs_f64(),
                case.warmup.as_secs_f64()
            );
            let subject = format!("begin of {}", fault.name);
            warnings.push(Warning { subject, text });
        }
    }
    warnings
}
