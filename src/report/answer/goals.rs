//! The checks of the goals as lines for people.

use crate::Report;
use crate::text::format::{format_estimate, formatter};
use edgelag_experiment::{Assessment, Check};

/// One line for each goal and case.
pub(crate) fn goals(report: &Report) -> Vec<String> {
    let mut lines = Vec::new();
    for (assessment, check) in report.checks() {
        let status = assessment.status_of(check).name();
        let line = format!(
            "{} {status} `{}` ({})",
            assessment.case,
            check.goal.text,
            explain(assessment, check)
        );
        lines.push(line.trim_start().to_owned());
    }
    lines
}

/// The figure with its value, and the reason if the value does not decide.
pub(crate) fn explain(assessment: &Assessment, check: &Check) -> String {
    let figure = check.goal.selection.figure;
    let mut text = figure.label();

    if let Ok(value) = &check.value {
        let measure = figure.main_measure();
        let format_value = formatter(measure.unit(), measure.stat);
        text += &format!(": {}", format_estimate(&value.estimate, format_value));
    }
    if let Some(reason) = assessment.reason_of(check) {
        text += &format!("; {}", reason.replace('_', " "));
    }
    text
}
