//! The names of curves and groups in charts.

use edgelag_experiment::Curves;
use itertools::Itertools;

use crate::contents::Report;
use crate::text::format::join_names;

/// The names of all namespaces, in the order of the cases.
pub(super) fn namespaces<'r>(report: &'r Report) -> Vec<&'r str> {
    report
        .curves
        .iter()
        .map(|curves| curves.namespace.as_str())
        .unique()
        .collect()
}

/// The curves of each case and namespace, each with its name: the case, the namespace or both,
/// whichever differs between them. The name of the only one is empty.
pub(super) fn named_curves<'r>(report: &'r Report) -> Vec<(String, &'r Curves)> {
    let has_cases = report.case_runs.len() > 1;
    let has_namespaces = namespaces(report).len() > 1;

    let mut named = Vec::new();
    for curves in &report.curves {
        let case = if has_cases { curves.case.as_str() } else { "" };
        let namespace = if has_namespaces {
            curves.namespace.as_str()
        } else {
            ""
        };
        named.push((join_names(case, namespace), curves));
    }
    named
}

/// A fallback for a chart's only curve, which has no distinguishing name.
pub(super) fn name_or_default(name: String, fallback: &str) -> String {
    if name.is_empty() {
        fallback.to_owned()
    } else {
        name
    }
}
