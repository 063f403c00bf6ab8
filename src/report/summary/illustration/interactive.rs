//! What a page adds to the pictures of a run if its reader can change the system.

use itertools::Itertools;

use edgelag_model::case::{Better, MetricKey};
use edgelag_model::topology::Location;

use super::Illustrations;
use super::single_run::{Tile, Trend, sheet_tiles};
use super::source::Source;
use crate::charts::Plot;
use crate::charts::lines::{Domain, LegendEntry, Line, Lines, MAX_SERIES};
use crate::charts::map::{Map, MapLocation};
use crate::charts::values::Value;
use crate::summary::DecidedRun;
use crate::summary::sheet::Sheet;
use crate::text::format::capitalized;
use crate::text::names::city;

/// Values whose intervals are closer than this factor count as unchanged. Maxima have no interval,
/// and differ a little by chance.
const MIN_CHANGE: f64 = 1.05;

const FIXED_TILES: [MetricKey; 10] = [
    MetricKey::STALE_RATE,
    MetricKey::MAX_STALENESS,
    MetricKey::READ_ERROR_RATE,
    MetricKey::WRITE_ERROR_RATE,
    MetricKey::READ_P50,
    MetricKey::READ_P99,
    MetricKey::WRITE_P99,
    MetricKey::ORIGIN_REQUESTS,
    MetricKey::UTILIZATION,
    MetricKey::MONTHLY_COST,
];

impl Illustrations {
    /// Illustrates a run with tiles that don't depend on its results. A report omits errors when
    /// there are none, which would hide that a change fixed them.
    pub(crate) fn with_fixed_tiles(run: &DecidedRun) -> Illustrations {
        let mut all = Illustrations::new(run);
        if run.is_single() {
            let mut metrics = FIXED_TILES.to_vec();
            if !run.candidate(0).case().flows.is_empty() {
                metrics.insert(0, MetricKey::FLOW_FAILURES);
            }

            let (source, sheet) = (Source::new(run), Sheet::fixed(run, &metrics));
            all.tiles = sheet_tiles(&source, &sheet);
            // Don't name the worst phase, because the "was" value may come from another one.
            for (tile, series) in all.tiles.iter_mut().zip(&sheet.series) {
                tile.label = source.title(&series.cells[0].selection);
            }
        }
        all
    }

    /// Notes the earlier value wherever a tile or a location has clearly changed, and draws the
    /// earlier distributions on the same axes as the new ones.
    pub fn mark_changes_since(&mut self, earlier: &Illustrations) {
        for tile in &mut self.tiles {
            if let Some(old) = counterpart(tile, &earlier.tiles) {
                tile.change = change(&old.value, &tile.value);
                tile.trend = trend(old, tile);
            }
        }

        for chart in &mut self.charts {
            // The subtitle names the metric and the time that a chart covers.
            let mut all = earlier.charts.iter();
            let old = all.find(|it| it.title == chart.title && it.subtitle == chart.subtitle);
            match (&mut chart.plot, old.map(|it| &it.plot)) {
                (Plot::Map(map), Some(Plot::Map(old))) => mark_locations(map, old),
                (Plot::Lines(lines), Some(Plot::Lines(old))) => overlay(lines, old),
                _ => {}
            }
        }
    }

    /// Adds these locations to the map as empty ones, unless it has them or is a diagram.
    pub fn add_to_map(&mut self, locations: &[Location]) {
        let Some(Plot::Map(map)) = self.charts.first_mut().map(|it| &mut it.plot) else {
            return;
        };

        for location in locations {
            let coordinates = location
                .coordinates
                .map(|it| (it.longitude_deg(), it.latitude_deg()));
            if map
                .locations
                .iter()
                .all(|it| it.coordinates.is_some() && it.coordinates != coordinates)
            {
                map.locations.push(MapLocation {
                    name: city(location),
                    coordinates,
                    ..MapLocation::default()
                });
            }
        }
    }
}

/// Finds the earlier tile for the same metric. Its label may name another location or phase.
fn counterpart<'a>(tile: &Tile, earlier: &'a [Tile]) -> Option<&'a Tile> {
    let name = capitalized(&tile.metric?.label());
    let similar = earlier.iter().filter(|old| old.label.starts_with(&name));
    let same = earlier.iter().find(|old| old.label == tile.label);
    same.or_else(|| similar.exactly_one().ok())
}

fn trend(old: &Tile, new: &Tile) -> Option<Trend> {
    let rise = new.value.number? - old.value.number?;
    let gain = match new.metric?.better() {
        Better::Higher => rise,
        Better::Lower => -rise,
        Better::Neither => return None,
    };
    (gain != 0.0).then_some(if gain > 0.0 {
        Trend::Better
    } else {
        Trend::Worse
    })
}

/// Such as `was 169 ms`; `None` unless the values clearly differ.
fn change(old: &Value, new: &Value) -> Option<String> {
    let range = |it: &Value| {
        let number = it.number.unwrap_or(f64::INFINITY);
        it.bounds.unwrap_or((
            number,
            if it.is_at_least {
                f64::INFINITY
            } else {
                number
            },
        ))
    };
    let ((old_low, old_high), (new_low, new_high)) = (range(old), range(new));

    let are_apart = old_high * MIN_CHANGE < new_low || new_high * MIN_CHANGE < old_low;
    // "Never" differs from any estimate, even if its interval reaches zero.
    let is_guarantee_involved = old_high == 0.0 || new_high == 0.0;
    (old.text != new.text && (are_apart || is_guarantee_involved))
        .then(|| format!("was {}", old.text))
}

fn mark_locations(map: &mut Map, earlier: &Map) {
    for location in &mut map.locations {
        let same = earlier
            .locations
            .iter()
            .filter(|it| it.name == location.name);
        let old = same.flat_map(|it| &it.value).next();
        location.change = old
            .zip(location.value.as_ref())
            .and_then(|(old, new)| change(old, new));
    }
}

fn overlay(lines: &mut Lines, earlier: &Lines) {
    let count = lines.series.len();
    let ([facet], [old]) = (&mut lines.facets[..], &earlier.facets[..]) else {
        return;
    };
    if lines.x == Domain::SecondsOfTrial || count + earlier.series.len() > MAX_SERIES {
        return;
    }

    // The new lines stay on top.
    let old_lines = old.lines.iter().map(|it| Line {
        series: it.series.saturating_add(count),
        samples: it.samples.clone(),
    });
    facet.lines.splice(..0, old_lines);
    lines
        .series
        .extend(earlier.series.iter().map(|it| LegendEntry {
            text: format!("before: {}", it.text),
            tone: None,
        }));
}
