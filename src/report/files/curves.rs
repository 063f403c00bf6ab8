//! CSV tables for distributions and timelines, with one row per point.

use edgelag_experiment::{Curves, TimelinePoint};

use super::csv_table::CsvTable;
use super::line::CsvRow;
use crate::contents::Report;
use crate::text::format::{NumberFormat, csv_instant, csv_number, csv_number_short};

pub(super) fn latency(report: &Report) -> CsvTable {
    let mut table = CsvTable::new("latency.csv");
    for curves in all_curves(report) {
        for (op, points) in &curves.latency {
            for point in points {
                let line = key_columns(report, curves)
                    .plain(op.name())
                    .number(point.at)
                    .estimate(&point.estimate, number_format(curves));
                table.push_row(line);
            }
        }
    }
    table
}

pub(super) fn staleness(report: &Report) -> CsvTable {
    let mut table = CsvTable::new("staleness.csv");
    for curves in all_curves(report) {
        for (measure, points) in [
            ("stale_by_s", &curves.stale_by),
            ("behind", &curves.versions_behind),
        ] {
            for point in points {
                let line = key_columns(report, curves)
                    .plain(measure)
                    .plain(csv_instant(point.at))
                    .estimate(&point.estimate, number_format(curves));
                table.push_row(line);
            }
        }
    }
    table
}

pub(super) fn visibility(report: &Report) -> CsvTable {
    let mut table = CsvTable::new("visibility.csv");
    for curves in all_curves(report) {
        for point in &curves.propagation {
            let line = key_columns(report, curves)
                .plain("locations")
                .plain("*")
                .plain(csv_instant(point.at))
                .estimate(&point.estimate, number_format(curves));
            table.push_row(line);
        }

        for point in &curves.visibility {
            let line = key_columns(report, curves)
                .plain(point.source)
                .plain(point.from)
                .plain(csv_instant(point.at))
                .estimate(&point.fresh, number_format(curves));
            table.push_row(line);
        }
    }
    table
}

pub(super) fn causes(report: &Report) -> CsvTable {
    let mut table = CsvTable::new("causes.csv");
    for curves in all_curves(report) {
        let phases = curves.causes_by_phase.iter();
        let by_phase =
            phases.map(|(phase, points)| (curves.scope().in_phase(phase.clone()), points));

        for (scope, points) in [(
            curves.scope().with_phase(curves.phase.clone()),
            &curves.causes,
        )]
        .into_iter()
        .chain(by_phase)
        {
            for point in points {
                let line = key_columns(report, curves)
                    .plain(point.cause.name())
                    .plain(point.count)
                    .optional_number(point.stale_read_fraction.map(|fraction| fraction.value))
                    .estimate(&point.read_fraction, number_format(curves))
                    .name(&scope.phase_or_star());
                table.push_row(line);
            }
        }
    }
    table
}

/// Builds `timeline.csv`, with namespace rows first and server rows after.
pub(super) fn timeline(report: &Report) -> CsvTable {
    let mut table = CsvTable::new("timeline.csv");
    for curves in all_curves(report) {
        for point in &curves.timeline {
            table.push_row(timeline_line(
                key_columns(report, curves),
                point,
                number_format(curves),
            ));
        }
    }

    for case in report.summary.cases() {
        for servers in &case.server_timelines {
            let key = CsvRow::for_case(report.scenario, &case.label).scope(&servers.scope);
            for point in &servers.points {
                table.push_row(timeline_line(key.clone(), point, csv_number_short));
            }
        }
    }
    table
}

fn timeline_line(key: CsvRow, point: &TimelinePoint, format: NumberFormat) -> CsvRow {
    key.number(point.from)
        .number(point.to)
        .plain(point.metric.name())
        .estimate_with_unit(&point.estimate, point.metric.unit(), format)
}

/// Iterates over the curves for each case and namespace, yielding the aggregate before the
/// per-location curves.
fn all_curves<'a>(report: &'a Report) -> impl Iterator<Item = &'a Curves> {
    report
        .curves
        .iter()
        .flat_map(|curves| std::iter::once(curves).chain(&curves.locations))
}

/// Starts a row with the scenario, case, namespace, and location columns.
fn key_columns(report: &Report, curves: &Curves) -> CsvRow {
    CsvRow::for_case(report.scenario, &curves.case).scope(&curves.scope())
}

/// Picks the output precision. Per-location curves are numerous and noisier, so they get fewer
/// digits.
fn number_format(curves: &Curves) -> NumberFormat {
    match curves.location {
        Some(_) => csv_number_short,
        None => csv_number,
    }
}
