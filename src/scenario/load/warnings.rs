//! Warnings about a scenario, to read before trusting the results.

use indexmap::IndexMap;

use crate::check::missing_results::gates_without_results;
use crate::check::system_limits::beyond_limits;
use crate::check::warnings::caches::{limiting_upper_ttls, unshared_fetches};
use crate::check::warnings::faults::{harmless_faults, impatient_clients, missing_repairs};
use crate::check::warnings::overload::overloads;
use crate::check::warnings::workload::{costs_of_partial_days, hot_writes};
use crate::load::Scenario;
use crate::resolve::traces;
use crate::start::{fault_warnings, steady_state_warnings};
use edgelag_core::base::{Probability, Span};
use edgelag_core::case::{Case, Population};

impl Scenario {
    /// Warnings about the scenario. Each one appears once, with the cases that it applies to. If
    /// cases need different times to reach their long-run state, the warning is that of the longest
    /// time, so its advice suffices for all.
    pub fn warnings(&self) -> Vec<String> {
        // Grouped by subject, which is the same in all cases even if the numbers in the text
        // differ.
        let mut grouped: IndexMap<String, GroupedWarning> = IndexMap::new();
        for case in &self.cases {
            for (subject, text, needed) in case_warnings(case) {
                let warning = GroupedWarning {
                    text,
                    case: &case.label,
                    needed,
                    points: 0,
                };
                let known = grouped.entry(subject).or_insert_with(|| warning.clone());
                if needed > known.needed {
                    *known = GroupedWarning {
                        points: known.points,
                        ..warning
                    };
                }
                known.points += 1;
            }
        }
        let case_count = self.cases.len();
        let sentence = |GroupedWarning {
                            text,
                            case,
                            needed,
                            points,
                        }| match points {
            _ if case_count == 1 => text,
            1 => format!("{text} ({case})"),
            _ if needed > Span::ZERO => {
                format!("{text} ({points} of {case_count} points, longest: {case})")
            }
            _ => format!("{text} ({points} of {case_count} points, first: {case})"),
        };
        let of_cases = grouped
            .into_values()
            .map(sentence)
            .chain(gates_without_results(&self.cases));
        let of_cases = of_cases.chain(limiting_upper_ttls(&self.cases));
        self.setting_warnings
            .iter()
            .cloned()
            .chain(of_cases)
            .collect()
    }
}

/// A warning of one or more cases.
#[derive(Clone)]
struct GroupedWarning<'s> {
    /// Its text in the case with the longest `needed`, or else in the first case.
    text: String,
    /// The label of that case.
    case: &'s str,
    /// Time until the long-run state; zero for other warnings.
    needed: Span,
    points: usize,
}

/// The warnings of a case: the subject and the text of each, and the time until the long-run state,
/// if the warning is about that.
fn case_warnings(case: &Case) -> Vec<(String, String, Span)> {
    let mut texts = Vec::new();
    if case.trials == 1 {
        texts.push("one trial gives no confidence intervals; set `trials` to 2 or more".to_owned());
    }
    for (clients, trace) in case
        .populations
        .iter()
        .filter_map(|c| Some((c, c.trace.as_ref()?)))
    {
        texts.extend(traces::warnings(&clients.name, trace, case.horizon));
    }
    for (at, namespace) in case.namespaces.iter().enumerate() {
        let is_written = |clients: &Population| {
            clients.namespace.index() == at && clients.writes_per_second() > 0.0
        };
        if !case.populations.iter().any(is_written) {
            continue;
        }
        let visibility = &namespace.visibility;
        if visibility.followed_share > Probability::ZERO && visibility.follow_until <= case.warmup {
            texts.push(format!(
                "the horizon is too short to follow writes of `{}` until they have spread",
                namespace.name
            ));
        }
    }
    texts.extend(missing_repairs(case));
    let overload_warnings = overloads(case).into_iter().map(|text| {
        let subject = text
            .rsplit_once(" is ")
            .map_or_else(|| text.clone(), |(subject, _)| subject.to_owned());
        (subject, text)
    });
    let before = overload_warnings
        .into_iter()
        .map(|(subject, text)| (subject, text, Span::ZERO));
    let others = hot_writes(case).into_iter().chain(beyond_limits(case));
    let others = others
        .chain(harmless_faults(case))
        .chain(impatient_clients(case))
        .chain(costs_of_partial_days(case));
    let others = others.chain(unshared_fetches(case));
    let others = fault_warnings(case).chain(others.map(|warning| (warning.subject, warning.text)));
    let others = others.chain(texts.into_iter().map(|text| (text.clone(), text)));
    before
        .chain(steady_state_warnings(case))
        .chain(others.map(|(subject, text)| (subject, text, Span::ZERO)))
        .collect()
}
