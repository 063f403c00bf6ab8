//! Shows running estimates and confidence intervals in the terminal while a run is in progress.

use comfy_table::presets::NOTHING;
use comfy_table::{CellAlignment, Table};
use itertools::Itertools;

use edgelag_base::words::pluralize;
use edgelag_experiment::{CaseMetrics, CaseSummary, CaseTrials, summarize_overall};
use edgelag_scenario::text::escape;

use super::rows::{DEFAULT_METRICS, applies};
use crate::text::numbers::{format_metric_value, interval};

/// Renders a metrics table from the trials finished so far, using at most `max_lines` lines.
pub fn live_metrics(cases: &[CaseTrials], max_lines: usize) -> String {
    let summary = summarize_overall(cases);
    let started_cases = cases.iter().filter(|case| !case.trials.is_empty());
    let count = summary.cases().len();
    let lines_per_case = (max_lines / count.max(1)).max(1);
    let visible_count = if count > max_lines {
        max_lines.saturating_sub(1)
    } else {
        count
    };

    let mut table = Table::new();
    table.load_style(NOTHING);
    for (case, summary) in started_cases.zip(summary.cases()).take(visible_count) {
        table.add_rows(rows(case, summary).into_iter().take(lines_per_case));
    }
    if let Some(names) = table.column_mut(0) {
        names.set_padding((0, 1));
    }
    if let Some(values) = table.column_mut(2) {
        values.set_cell_alignment(CellAlignment::Right);
    }

    match count - visible_count {
        0 => table.trim_fmt(),
        hidden_count => format!("{}\nand {hidden_count} more", table.trim_fmt()),
    }
}

/// Builds the rows that the summary's table will have, starting with those that the scenario asks
/// about. Only the first row carries the case title.
fn rows(case: &CaseTrials, summary: &CaseSummary) -> Vec<[String; 4]> {
    let metrics = CaseMetrics::new(case.case, summary);
    let mut title = title(case);

    let thresholds = case.case.thresholds.iter().map(|it| &it.selector);
    let requested = thresholds.chain(&case.case.featured_metrics).cloned();
    let defaults = DEFAULT_METRICS.into_iter().filter(|&metric| {
        let value = metrics.get(metric);
        value.is_ok_and(|value| applies(&[case.case], metric, &[&value]))
    });

    let mut rows = Vec::new();
    for selector in requested.chain(defaults.map(Into::into)).unique() {
        let metric = selector.metric;
        // The labels name no namespace, location, or phase, so only unfiltered values fit them.
        if selector == metric.into()
            && let Ok(value) = metrics.get(metric)
        {
            rows.push([
                std::mem::take(&mut title),
                metric.label(),
                format_metric_value(metric, &value, 0),
                interval(metric, &value),
            ]);
        }
    }
    rows
}

/// Formats the case label and its finished trial count.
fn title(case: &CaseTrials) -> String {
    let trials = pluralize(case.trials.len(), "trial");
    match case.case.label.as_str() {
        "" => trials,
        label => format!("{} · {trials}", escape(label)),
    }
}
