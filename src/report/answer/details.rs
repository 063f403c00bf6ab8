//! The tables of `--verbose`. They have all columns: those that do not fit a terminal follow below.

use std::collections::BTreeMap;

use indexmap::{IndexMap, IndexSet};

use super::comparison::insignificance;
use super::overview::{find_row, short_label};
use crate::Report;
use crate::text::format::{format_estimate, percent, percentage_points, row_formatter, seconds};
use crate::text::grid::{Cell, Grid};
use crate::text::names::row_label;
use edgelag_core::case::{Measure, MetricName};
use edgelag_core::model::workload::OpKind;
use edgelag_core::stats::Estimate;
use edgelag_experiment::{Compared, Comparison, Row};

/// The times after a write that the table shows, in seconds.
const DELAYS: [f64; 8] = [0.0, 0.1, 1.0, 5.0, 10.0, 30.0, 60.0, 120.0];

/// The share of reads that return a write, by time since the write, at the same and at other
/// locations; `None` without probes.
pub(crate) fn write_visibility(report: &Report) -> Option<Grid> {
    let probes = || {
        report
            .curves
            .iter()
            .flat_map(|c| &c.visibility)
            .filter(|point| point.source == "probe")
    };
    let delays: Vec<f64> = DELAYS
        .into_iter()
        .filter(|&at| probes().any(|point| point.at == at))
        .collect();
    if delays.is_empty() {
        return None;
    }
    let header = std::iter::once("after".into()).chain(delays.iter().map(|&at| seconds(at).into()));
    let mut rows: Vec<Vec<Cell>> = vec![header.collect()];
    for curves in &report.curves {
        for (from, place) in [("own", "same location"), ("elsewhere", "other locations")] {
            let fresh = |at: f64| {
                let mut points = curves
                    .visibility
                    .iter()
                    .filter(|point| point.source == "probe");
                points
                    .find(|point| point.from == from && point.at == at)
                    .map(|point| point.fresh.value)
            };
            if delays.iter().all(|&at| fresh(at).is_none()) {
                continue;
            }
            let name = match report.curves.len() {
                1 => place.to_owned(),
                _ => format!("{}, {place}", short_label(report, curves)),
            };
            let cells = delays
                .iter()
                .map(|&at| fresh(at).map_or_else(|| "–".to_owned(), percent).into());
            rows.push(std::iter::once(name.into()).chain(cells).collect());
        }
    }
    Some(Grid::new(rows))
}

const GUARANTEES: [(&str, MetricName); 4] = [
    ("read your writes", MetricName::RywViolations),
    ("monotonic reads", MetricName::MonotonicReadsViolations),
    ("monotonic writes", MetricName::MonotonicWritesViolations),
    (
        "writes follow reads",
        MetricName::WritesFollowReadsViolations,
    ),
];

/// The shares of reads and writes that violate each session guarantee; `None` without sessions.
pub(crate) fn sessions(report: &Report) -> Option<Grid> {
    let header = [""]
        .into_iter()
        .chain(GUARANTEES.map(|(heading, _)| heading));
    let mut rows: Vec<Vec<Cell>> = vec![header.map(Cell::from).collect()];
    for curves in &report.curves {
        for (op, ops) in [(OpKind::Read, "reads"), (OpKind::Write, "writes")] {
            let rates = GUARANTEES.map(|(_, metric)| {
                find_row(report, curves, Measure::rate(op, metric)).map(|row| row.estimate)
            });
            if rates.iter().any(Option::is_some) {
                let name = format!("{}, {ops}", short_label(report, curves));
                let format_rate = |rate: Option<Estimate>| {
                    rate.map_or_else(|| "–".to_owned(), |rate| format_estimate(&rate, percent))
                };
                rows.push(
                    std::iter::once(name)
                        .chain(rates.map(format_rate))
                        .map(Cell::from)
                        .collect(),
                );
            }
        }
    }
    (rows.len() > 1).then(|| Grid::new(rows))
}

/// All estimates over all locations: a row for each metric, a column for each case and namespace.
pub fn every_estimate(report: &Report, width: usize) -> String {
    let mut table = MetricTable::default();
    for row in report.summary.rows().filter(|row| row.is_overall()) {
        table.add(row, format_estimate(&row.estimate, row_formatter(row)));
    }
    table.to_text("all metrics", width)
}

/// All differences from the first variant over all locations, in the same arrangement.
pub fn every_difference(Comparison { rows }: &Comparison, width: usize) -> String {
    let mut table = MetricTable::default();
    for compared in rows.iter().filter(|row| row.a.is_overall()) {
        table.add(&compared.b, describe_difference(compared));
    }
    let first = rows.first().map_or("", |row| &row.a.case);
    table.to_text(&format!("minus {first}"), width)
}

/// The difference with its sign and interval, unless it is not significant.
fn describe_difference(compared: &Compared) -> String {
    let Compared { b, difference, .. } = compared;
    let format_value = if b.measure().is_share() {
        percentage_points
    } else {
        row_formatter(b)
    };
    let estimate = Estimate {
        value: difference.value,
        interval: difference.interval,
        trials: 0,
        n: 0,
    };
    insignificance(compared).map_or_else(|| format_estimate(&estimate, format_value), str::to_owned)
}

/// Texts by metric and by case with namespace, in the order in which they were added.
#[derive(Default)]
struct MetricTable {
    metrics: IndexSet<Measure>,
    columns: IndexMap<String, BTreeMap<Measure, String>>,
}

impl MetricTable {
    fn add(&mut self, row: &Row, text: String) {
        let key = row.measure();
        self.metrics.insert(key);
        self.columns
            .entry(row_label(row))
            .or_default()
            .insert(key, text);
    }

    fn to_text(&self, title: &str, width: usize) -> String {
        let header = std::iter::once(title)
            .chain(self.columns.keys().map(String::as_str))
            .map(Cell::from);
        let metric_row = |key: &Measure| {
            let cells = self
                .columns
                .values()
                .map(|column| column.get(key).map_or("–", String::as_str));
            std::iter::once(Cell::from(key.name_in_tables()))
                .chain(cells.map(Cell::from))
                .collect()
        };
        let rows = std::iter::once(header.collect()).chain(self.metrics.iter().map(metric_row));
        Grid::new(rows.collect()).into_blocks(width)
    }
}
