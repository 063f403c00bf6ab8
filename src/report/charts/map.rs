//! The map: where reads are stale, or slow if none is stale.

use super::colours::Colours;
use super::engine::{Figure, Panel, Place, WorldMap};
use super::figure;
use crate::contents::Report;
use crate::text::format::{percent, seconds};
use crate::text::names::city;
use edgelag_core::case::Measure;
use edgelag_experiment::Row;

/// The map of a single case. `None` if fewer than two locations with reads have known coordinates.
pub(super) fn map(report: &Report, _: &Colours) -> Option<Figure> {
    let [map] = &report.maps[..] else { return None };
    let rows_of = |measure| -> Vec<&Row> {
        report
            .summary
            .of_measure(measure)
            .filter(|row| row.namespace() == Some(&map.namespace))
            .collect()
    };
    let stale = rows_of(Measure::STALE_READS);
    let is_stale = stale.iter().any(|row| row.estimate.value > 0.0);
    let (rows, format_value): (_, fn(f64) -> String) = if is_stale {
        (stale, percent)
    } else {
        (rows_of(Measure::READ_P99), seconds)
    };
    let value_at = |name: &str| {
        rows.iter()
            .find(|row| row.location() == Some(name))
            .map(|row| row.estimate.value)
    };
    let most = map
        .locations
        .iter()
        .filter_map(|location| value_at(&location.name))
        .fold(0.0, f64::max);
    let place = |location: &edgelag_experiment::MapLocation| {
        let coordinates = location.coordinates?;
        let value = value_at(&location.name);
        let text = value.map_or_else(String::new, |value| format!(" {}", format_value(value)));
        Some(Place {
            name: city(&location.name) + &text,
            at: (coordinates.longitude_deg(), coordinates.latitude_deg()),
            shade: value.map_or(0.0, |value| value / most.max(f64::MIN_POSITIVE)),
            is_replica: location.roles.iter().any(|role| *role != "upper"),
        })
    };
    let places: Vec<Place> = map.locations.iter().filter_map(place).collect();
    let has_places = places.len() > 1;
    let title = if is_stale {
        "Share of stale reads by location"
    } else {
        "Read latency, p99, by location"
    };
    figure(
        report,
        title,
        "Strongest colour: the highest value",
        vec![Panel::World(WorldMap { places })],
    )
    .filter(|_| has_places)
}
