//! The table on the terminal during a run: key metrics with their confidence intervals.

use comfy_table::presets::NOTHING;
use comfy_table::{CellAlignment, Table};

use crate::text::format::{format_estimate, join_names};
use crate::text::key_metrics::{KEY_METRICS, format_quantity};
use edgelag_experiment::{CaseTrials, Scope, Summary, summarise_overall};
use edgelag_scenario::text::escape;

/// The table of all finished trials, in at most `lines` lines.
pub fn live_metrics(cases: &[CaseTrials], lines: usize) -> String {
    let summary = summarise_overall(cases);
    let started = cases
        .iter()
        .filter(|case_trials| !case_trials.trials.is_empty());
    let namespaces: Vec<(&CaseTrials, &str)> = started
        .flat_map(|case_trials| {
            case_trials
                .case
                .namespaces
                .iter()
                .map(move |n| (case_trials, n.name.as_str()))
        })
        .collect();
    let lines_per_namespace = (lines / namespaces.len().max(1)).max(1);
    let shown_count = if namespaces.len() > lines {
        lines - 1
    } else {
        namespaces.len()
    };
    let mut table = Table::new();
    table.load_style(NOTHING);
    for (case_trials, namespace) in &namespaces[..shown_count] {
        table.add_rows(rows(&summary, case_trials, namespace).take(lines_per_namespace));
    }
    if let Some(names) = table.column_mut(0) {
        names.set_padding((0, 1));
    }
    if let Some(values) = table.column_mut(2) {
        values.set_cell_alignment(CellAlignment::Right);
    }
    match namespaces.len() - shown_count {
        0 => table.trim_fmt(),
        more => format!("{}\nand {more} more", table.trim_fmt()),
    }
}

/// The name of the namespace in the first row, then each metric with its estimate.
fn rows<'a>(
    summary: &'a Summary,
    case_trials: &'a CaseTrials,
    namespace: &'a str,
) -> impl Iterator<Item = [String; 3]> + 'a {
    let estimates = KEY_METRICS
        .iter()
        .filter(|key_metric| key_metric.in_single_runs)
        .filter_map(|key_metric| {
            let scope = Scope::of_namespace(namespace);
            let row = summary.get(&case_trials.case.label, &scope, key_metric.measure)?;
            Some((key_metric, row.estimate))
        });
    estimates
        .enumerate()
        .map(move |(at, (key_metric, estimate))| {
            let label = if at == 0 {
                group_label(case_trials, namespace)
            } else {
                String::new()
            };
            let estimate = format_estimate(&estimate, format_quantity(key_metric.quantity));
            [label, key_metric.name.to_owned(), estimate]
        })
}

/// The case, the namespace and the number of finished trials.
fn group_label(case_trials: &CaseTrials, namespace: &str) -> String {
    let name = escape(&join_names(&case_trials.case.label, namespace));
    match (case_trials.trials.len(), case_trials.case.trials as usize) {
        (done, planned) if done <= planned => format!("{name} · {done} of {planned} trials"),
        // `--until` adds trials.
        (done, _) => format!("{name} · {done} trials"),
    }
}
