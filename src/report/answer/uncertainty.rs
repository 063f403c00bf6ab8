//! What the results owe to uncertain inputs.

use super::overview::{MAX_ROWS, short_label};
use crate::Report;
use crate::text::format::{percent, row_formatter};
use crate::text::grid::Grid;
use crate::text::key_metrics::{KEY_METRICS, KeyMetric, format_metric};
use edgelag_experiment::{Curves, Point, Regret, Row, SearchResult, Sensitivity};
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

/// How each point of `solve` does if the forecast is wrong, the safest first; `None` if all inputs
/// are certain.
pub(crate) fn regret_table(solved: &SearchResult) -> Option<Grid> {
    let row = |(point, row, regret): (&Point, &Row, Regret)| {
        // Without this, a choice that is only good where it meets the gates looks safe.
        let otherwise = if regret.meets_gates < 1.0 {
            ", else fails"
        } else {
            ""
        };
        let mean = format!("{}{otherwise}", row_formatter(row)(regret.mean));
        [
            escape(&point.case),
            percent(regret.meets_gates),
            percent(regret.is_best),
            mean,
        ]
    };
    Grid::of(
        ["", "meets all gates", "is the best", "mean regret"],
        by_safety(solved).into_iter().map(row).take(MAX_ROWS),
    )
}

/// The point that is good in most futures, with its regret in words; `None` if all inputs are
/// certain.
pub(crate) fn safest(solved: &SearchResult) -> Option<String> {
    let (point, row, regret) = *by_safety(solved).first()?;
    Some(format!(
        "Safest if the forecast is wrong: {} meets all gates in {} of the futures, with a mean \
         regret of {} there.",
        escape(&point.case),
        percent(regret.meets_gates),
        row_formatter(row)(regret.mean)
    ))
}

/// The points that meet all gates in any future: first those that do so in most, then those with
/// less regret.
fn by_safety(solved: &SearchResult) -> Vec<(&Point, &Row, Regret)> {
    let regret = |point: &Point| point.regret.filter(|regret| regret.meets_gates > 0.0);
    let points = solved.points.iter();
    let mut points: Vec<(&Point, &Row, Regret)> = points
        .filter_map(|point| Some((point, point.objective.as_ref()?, regret(point)?)))
        .collect();
    points.sort_by(|(.., a), (.., b)| {
        b.meets_gates
            .total_cmp(&a.meets_gates)
            .then_with(|| a.mean.total_cmp(&b.mean))
    });
    points
}
