//! The tables of locations, links, faults and recoveries.

use super::csv_table::CsvTable;
use super::line::Line;
use crate::contents::{Report, ResultFile};
use crate::text::format::csv_number;
use edgelag_core::base::geography::Coordinates;
use edgelag_experiment::Map;

/// The tables of locations and links; with faults also those of faults and recoveries.
pub(crate) fn tables(report: &Report) -> Vec<ResultFile> {
    let mut files = vec![locations(report), links(report)];
    if report.maps.iter().any(|map| !map.faults.is_empty()) {
        files.push(faults(report));
    }
    if report.maps.iter().any(|map| !map.recoveries.is_empty()) {
        files.push(recoveries(report));
    }
    files
}

fn locations(report: &Report) -> ResultFile {
    let mut table = CsvTable::new("locations.csv");
    for map in &report.maps {
        for location in &map.locations {
            let line = key_of(report, map)
                .name(&location.name)
                .optional_number(location.coordinates.map(Coordinates::latitude_deg))
                .optional_number(location.coordinates.map(Coordinates::longitude_deg))
                .plain(if location.is_region { "region" } else { "edge" })
                .plain(location.roles.join(" "))
                .name(location.upper.as_deref().unwrap_or_default());
            table.add(line);
        }
    }
    table.finish()
}

fn links(report: &Report) -> ResultFile {
    let mut table = CsvTable::new("links.csv");
    for map in &report.maps {
        for link in &map.links {
            let line = key_of(report, map)
                .name(&link.from)
                .name(&link.to)
                .plain(link.usage.name())
                .number(link.round_trip);
            table.add(line);
        }
    }
    table.finish()
}

fn faults(report: &Report) -> ResultFile {
    let mut table = CsvTable::new("faults.csv");
    for map in &report.maps {
        for fault in &map.faults {
            let trial = match fault.trial {
                Some(number) => number.to_string(),
                None => "*".to_owned(),
            };
            let line = key_of(report, map)
                .plain(trial)
                .name(&fault.location)
                .plain(fault.kind)
                .number(fault.from)
                .number(fault.to);
            table.add(line);
        }
    }
    table.finish()
}

fn recoveries(report: &Report) -> ResultFile {
    let mut table = CsvTable::new("recovery.csv");
    for map in &report.maps {
        for recovery in &map.recoveries {
            let line = key_of(report, map)
                .name(&recovery.fault)
                .plain(recovery.kind)
                .plain(recovery.metric.name())
                .plain(recovery.stat.name())
                .estimate_with_unit(&recovery.estimate, recovery.metric.unit(), csv_number);
            table.add(line);
        }
    }
    table.finish()
}

/// The columns that say whose map this is.
fn key_of(report: &Report, map: &Map) -> Line {
    Line::of_case(report.scenario, &map.case).name(&map.namespace)
}
