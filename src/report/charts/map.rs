//! The map: where reads are stale, or slow if none is stale.

use super::colours::Colours;
use super::engine::{Figure, Panel, Place, WorldMap};
use super::figure;
use crate::contents::Report;
use crate::text::format::{NumberFormat, percent, seconds};
use crate::text::names::city;
use edgelag_core::case::Measure;
use edgelag_experiment::{Map, Scope};

/// What colours the locations.
struct Subject {
    measure: Measure,
    title: &'static str,
    format: NumberFormat,
}

const STALENESS: Subject = Subject {
    measure: Measure::STALE_READS,
    title: "Share of stale reads by location",
    format: percent,
};
const LATENCY: Subject = Subject {
    measure: Measure::READ_P99,
    title: "Read latency, p99, by location",
    format: seconds,
};

/// The map of a single case. `None` if fewer than two locations have known coordinates.
pub(super) fn map(report: &Report, _: &Colours) -> Option<Figure> {
    let [map] = &report.maps[..] else {
        return None;
    };

    let has_stale_reads = report
        .summary
        .of_measure(Measure::STALE_READS)
        .any(|row| row.namespace() == Some(&map.namespace) && row.estimate.value > 0.0);
    let subject = if has_stale_reads { STALENESS } else { LATENCY };

    let places = places(report, map, &subject);
    if places.len() < 2 {
        return None;
    }

    let panels = vec![Panel::World(WorldMap { places })];
    figure(
        report,
        subject.title,
        "Strongest colour: the highest value",
        panels,
    )
}

fn places(report: &Report, map: &Map, subject: &Subject) -> Vec<Place> {
    let mut values = Vec::new();
    for location in &map.locations {
        let scope = Scope::of_namespace(&map.namespace).at(&location.name);
        let row = report.summary.get(&map.case, &scope, subject.measure);
        values.push(row.map(|row| row.estimate.value));
    }
    let highest = values
        .iter()
        .flatten()
        .copied()
        .fold(f64::MIN_POSITIVE, f64::max);

    let mut places = Vec::new();
    for (location, value) in map.locations.iter().zip(values) {
        let Some(coordinates) = location.coordinates else {
            continue;
        };

        let mut name = city(&location.name);
        if let Some(value) = value {
            name += &format!(" {}", (subject.format)(value));
        }
        places.push(Place {
            name,
            at: (coordinates.longitude_deg(), coordinates.latitude_deg()),
            shade: value.map_or(0.0, |value| value / highest),
            is_replica: location.roles.iter().any(|&role| role != "upper"),
        });
    }
    places
}
