//! Estimates beside the values that formulas give, where a formula is known.

use super::cost::namespace_label;
use super::csv_table::csv;
use super::format::{csv_number, csv_text, format_estimate, formatter, join_names};
use super::grid::Grid;
use super::key_metrics::name_of;
use super::{Report, ResultFile};
use edgelag_core::case::name_in_tables;
use edgelag_experiment::{EVERYWHERE, Formula, Row};

/// How to read the deviations.
const NOTE: &str = "Deviation: simulation minus formula, in standard errors. By chance, one in twenty is beyond ±2; \
     with few trials, more are.";

/// The table as CSV.
pub(super) fn table(report: &Report) -> ResultFile {
    let rows = report.theory.iter().map(|row| {
        let simulated = &row.simulated;
        let names = [
            report.scenario,
            &simulated.case,
            &simulated.namespace,
            &simulated.location,
        ];
        let mut line = names.map(csv_text).to_vec();
        line.extend([simulated.op, simulated.metric, simulated.stat].map(str::to_owned));
        line.push(csv_number(simulated.estimate.value));
        line.push(simulated.unit.to_owned());
        line.push(csv_number(row.theory));
        line.push(
            row.deviation
                .map_or_else(String::new, |deviation| format!("{deviation:.2}")),
        );
        line.extend(
            [
                row.formula.expression,
                row.formula.symbols,
                row.formula.source,
            ]
            .map(str::to_owned),
        );
        line
    });
    csv("theory.csv", rows)
}

/// The estimates beside the values of their formulas; `None` if no formula is known.
pub(super) fn grid(report: &Report) -> Option<Grid> {
    let rows = report.theory.iter().map(|row| {
        let format_value = formatter(row.simulated.unit, row.simulated.stat);
        [
            label(&row.simulated),
            format_estimate(&row.simulated.estimate, format_value),
            format_value(row.theory),
            deviation(row.deviation),
        ]
    });
    Grid::of(["", "simulated", "formula", "deviation"], rows)
}

/// The formulas with their symbols and sources. Says so if none is known.
pub(super) fn lines(report: &Report) -> Vec<String> {
    if report.theory.is_empty() {
        return vec!["No formula is known for this scenario.".to_owned()];
    }
    let mut explained = Vec::new();
    let mut lines = vec![NOTE.to_owned()];
    for row in &report.theory {
        if !explained.contains(&row.formula) {
            explained.push(row.formula);
            let Formula {
                expression,
                symbols,
                source,
            } = row.formula;
            lines.push(format!(
                "{}: {expression}. {symbols}. Source: {source}.",
                metric(&row.simulated)
            ));
        }
    }
    lines
}

/// The deviation with its sign; a dash if it is unknown.
pub(super) fn deviation(deviation: Option<f64>) -> String {
    deviation.map_or_else(|| "–".to_owned(), |deviation| format!("{deviation:+.1}"))
}

/// The metric, with the name that other tables give it.
fn metric(row: &Row) -> String {
    name_of(row).map_or_else(
        || name_in_tables(&[row.op, row.metric, row.stat]),
        str::to_owned,
    )
}

/// The metric with its case, namespace and location, as far as there are several.
fn label(row: &Row) -> String {
    let place = if row.location == EVERYWHERE {
        namespace_label(&row.namespace)
    } else {
        row.location.as_str()
    };
    join_names(&join_names(&row.case, place), &metric(row))
}
