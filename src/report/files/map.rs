//! The tables of locations, links, faults and recoveries.

use super::csv_table::csv;
use crate::contents::{Report, ResultFile};
use crate::text::format::{csv_estimate, csv_number, csv_text};
use edgelag_core::base::geography::Coordinates;
use edgelag_experiment::{Map, MapLocation};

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
    let row = |location: &MapLocation| {
        let degrees = |coordinate: fn(Coordinates) -> f64| {
            location
                .coordinates
                .map_or_else(String::new, |coordinates| {
                    csv_number(coordinate(coordinates))
                })
        };
        vec![
            csv_text(&location.name),
            degrees(Coordinates::latitude_deg),
            degrees(Coordinates::longitude_deg),
            if location.is_region { "region" } else { "edge" }.to_owned(),
            location.roles.join(" "),
            location.upper.as_deref().map_or_else(String::new, csv_text),
        ]
    };
    table(report, "locations.csv", |map| {
        map.locations.iter().map(row).collect()
    })
}

fn links(report: &Report) -> ResultFile {
    table(report, "links.csv", |map| {
        let links = map.links.iter().map(|link| {
            let usage = link.usage.name().to_owned();
            vec![
                csv_text(&link.from),
                csv_text(&link.to),
                usage,
                csv_number(link.round_trip),
            ]
        });
        links.collect()
    })
}

fn faults(report: &Report) -> ResultFile {
    table(report, "faults.csv", |map| {
        let rows = map.faults.iter().map(|fault| {
            let trial = fault
                .trial
                .map_or_else(|| "*".to_owned(), |trial| trial.to_string());
            let [from, to] = [fault.from, fault.to].map(csv_number);
            vec![
                trial,
                csv_text(&fault.location),
                fault.kind.to_owned(),
                from,
                to,
            ]
        });
        rows.collect()
    })
}

fn recoveries(report: &Report) -> ResultFile {
    table(report, "recovery.csv", |map| {
        let rows = map.recoveries.iter().map(|recovery| {
            let mut row = vec![csv_text(&recovery.fault)];
            row.extend(
                [recovery.kind, recovery.metric.name(), recovery.stat.name()].map(str::to_owned),
            );
            [
                row,
                csv_estimate(&recovery.estimate, Some(recovery.metric.unit()), csv_number),
            ]
            .concat()
        });
        rows.collect()
    })
}

/// The rows of all maps, each preceded by scenario, case and namespace.
fn table(report: &Report, name: &str, rows: impl Fn(&Map) -> Vec<Vec<String>>) -> ResultFile {
    let map_rows = |map: &Map| {
        let key = [report.scenario, &map.case, &map.namespace]
            .map(csv_text)
            .to_vec();
        rows(map)
            .into_iter()
            .map(move |row| [key.clone(), row].concat())
            .collect::<Vec<_>>()
    };
    csv(name, report.maps.iter().flat_map(map_rows))
}
