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

/// A curve's name: the case, the namespace or both, whichever differs between curves.
pub(super) fn curve_name(report: &Report, curves: &Curves) -> String {
    let mut all = report.curves.iter();
    let has_cases = report.case_runs.len() > 1;
    let has_namespaces = report.curves.len() > report.case_runs.len()
        || all.any(|other| other.namespace != curves.namespace);

    let case = if has_cases { curves.case.as_str() } else { "" };
    let namespace = if has_namespaces {
        curves.namespace.as_str()
    } else {
        ""
    };
    join_names(case, namespace)
}
