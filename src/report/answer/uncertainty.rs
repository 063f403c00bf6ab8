//! What the results owe to uncertain inputs.

use super::overview::{MAX_ROWS, short_label};
use crate::Report;
use crate::text::format::{formatter, percent};
use crate::text::grid::Grid;
use crate::text::key_metrics::{KEY_METRICS, KeyMetric, format_metric};
use edgelag_experiment::{Curves, Sensitivity, regrets};
use edgelag_scenario::text::escape;

/// The key metrics that depend on uncertain inputs: their range over the futures, how much of its
/// variance comes from the inputs, and the input that matters most. `None` if there are none.
pub(crate) fn sensitivity_table(report: &Report) -> Option<Grid> {
    let cells = |curves: &Curves,
                 Sensitivity {
                     row,
                     range: (low, high),
                     inputs,
                 }: &Sensitivity| {
        let (most, _) = inputs.first()?;
        let is_of_row = |metric: &&KeyMetric| metric.measure == row.measure();
        let metric = KEY_METRICS
            .iter()
            .filter(|metric| metric.in_single_runs)
            .find(is_of_row)?;
        let name = match report.curves[..] {
            [_] => metric.name.to_owned(),
            _ => format!("{}, {}", short_label(report, curves), metric.name),
        };
        let format_value = format_metric(metric);
        let range = format!("{} – {}", format_value(*low), format_value(*high));
        let share: f64 = inputs.iter().map(|(_, share)| share).sum();
        let share = (share * 1e3).round() / 1e3;
        Some([name, range, percent(share), escape(most)])
    };
    let rows = report.curves.iter().flat_map(|curves| {
        let case = report.summary.case(&curves.case).into_iter();
        case.flat_map(|case| &case.sensitivities)
            .filter(|sensitivity| sensitivity.row.namespace() == Some(&curves.namespace))
            .filter_map(move |it| cells(curves, it))
    });
    Grid::of(
        ["", "in 8 of 10 futures", "due to inputs", "most to"],
        rows.take(MAX_ROWS),
    )
}

/// How each case does if the forecast is wrong, the safest first; `None` if all inputs are certain.
pub(crate) fn regret_table(report: &Report) -> Option<Grid> {
    let measure = report
        .assessments
        .first()?
        .objective_definition
        .as_ref()?
        .selection
        .figure
        .main_measure();
    let format_value = formatter(measure.unit(), measure.stat);

    let mut cases = Vec::new();
    for (assessment, regret) in report.assessments.iter().zip(regrets(&report.assessments)) {
        if let Some(regret) = regret
            && regret.meets_goals > 0.0
        {
            cases.push((&assessment.case, regret));
        }
    }
    cases.sort_by(|(_, a), (_, b)| {
        b.meets_goals
            .total_cmp(&a.meets_goals)
            .then(a.mean.total_cmp(&b.mean))
    });

    let rows = cases.into_iter().take(MAX_ROWS).map(|(case, regret)| {
        // Without this, a choice that is only good where it meets the goals looks safe.
        let otherwise = if regret.meets_goals < 1.0 {
            ", else misses"
        } else {
            ""
        };
        [
            escape(case),
            percent(regret.meets_goals),
            percent(regret.is_best),
            format!("{}{otherwise}", format_value(regret.mean)),
        ]
    });
    Grid::of(["", "meets all goals", "is the best", "mean regret"], rows)
}
