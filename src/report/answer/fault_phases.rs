//! Operations before, during and after faults as a table.

use super::overview::{by_location, short_label};
use super::verdict::list;
use crate::Report;
use crate::text::format::{percent, seconds, short};
use crate::text::grid::Grid;
use crate::text::names::city;
use edgelag_core::case::Measure;
use edgelag_core::stats::Estimate;
use edgelag_experiment::{Curves, FaultPhase, Map, Row};

/// With more cases and namespaces than this, there is no table.
const MAX_GROUPS: usize = 4;

/// The locations at which reads fail, the worst first; one line for each case and namespace.
/// Locations have no figures by time, so the shares cover the whole run.
pub(crate) fn failing_locations(report: &Report) -> Vec<String> {
    let line = |curves: &Curves| {
        let mut rows = by_location(report, curves, Measure::READ_AVAILABILITY)?;
        rows.retain(|row| row.estimate.value < 1.0);
        rows.sort_by(|a, b| a.estimate.value.total_cmp(&b.estimate.value));
        let describe = |row: &&Row| {
            format!(
                "{} ({})",
                city(row.scope().location_or_star()),
                percent(1.0 - row.estimate.value)
            )
        };
        let locations = list(&rows.iter().map(describe).collect::<Vec<_>>());
        let label = short_label(report, curves);
        (!rows.is_empty())
            .then(|| format!("{label}: over the whole run, reads fail in {locations}"))
    };
    report.curves.iter().filter_map(line).collect()
}

/// The table; `None` without faults, and with many cases.
pub(crate) fn fault_phases_table(report: &Report) -> Option<Grid> {
    let name = |curves: &Curves, phase: &str| match report.curves[..] {
        [_] => format!("{phase} faults"),
        _ => format!("{}, {phase} faults", short_label(report, curves)),
    };
    let row = |(curves, map): (&Curves, &Map)| -> Vec<[String; 6]> {
        let cells = |phase: &FaultPhase| {
            let format = |estimate: Option<Estimate>, write: fn(f64) -> String| {
                estimate.map_or_else(|| "–".to_owned(), |estimate| write(estimate.value))
            };
            [
                name(curves, phase.name),
                format(phase.reads_answered, percent),
                format(phase.writes_answered, percent),
                format(phase.stale, percent),
                format(phase.read_latency, seconds),
                format(phase.throughput, short),
            ]
        };
        map.phases.iter().map(cells).collect()
    };
    let header = [
        "",
        "reads answered",
        "writes answered",
        "stale reads",
        "mean read",
        "answers/s",
    ];
    Grid::of(header, report.curves.iter().zip(&report.maps).flat_map(row))
        .filter(|_| report.curves.len() <= MAX_GROUPS)
}
