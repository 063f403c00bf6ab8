//! Adapts visuals for interactive pages, where the user edits the system and wants to see what
//! changed since the previous run.

use itertools::Itertools;
use serde::{Deserialize, Serialize};

use edgelag_model::case::{MetricKey, Polarity};
use edgelag_model::topology::Location;

use super::Visuals;
use super::chart_data::ChartData;
use crate::charts::Plot;
use crate::charts::lines::{Domain, LegendEntry, Line, Lines, MAX_SERIES};
use crate::charts::map::{Map, MapLocation};
use crate::charts::values::LabeledValue;
use crate::summary::matrix::MetricMatrix;
use crate::summary::rows::MetricRole;
use crate::summary::{DecidedRun, VerdictMark};
use crate::text::format::capitalized;
use crate::text::names::city;
use crate::text::numbers::limit;

/// A value counts as changed if its old and new confidence intervals are more than this factor
/// apart. The margin absorbs noise in maxima, which have no interval.
const MIN_CHANGE_FACTOR: f64 = 1.05;

const FIXED_TILES: [MetricKey; 11] = [
    MetricKey::FLOW_FAILURES,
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

/// A card that displays one headline metric.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct Tile {
    pub(crate) label: String,
    pub(crate) value: LabeledValue,
    pub(crate) mark: Option<VerdictMark>,
    /// The previous run's value, such as `was 169 ms`, if the metric clearly changed.
    #[serde(skip)]
    pub(crate) change: Option<String>,
    #[serde(skip)]
    pub(crate) trend: Option<Trend>,
    #[serde(skip)]
    metric: Option<MetricKey>,
    /// The formatted threshold, such as `< 5 s`.
    pub(crate) threshold: Option<String>,
}

/// Whether a metric improved or regressed since the previous run.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Trend {
    Better,
    Worse,
}

impl Visuals {
    /// Builds visuals with tiles for a single case. They include error rates of zero, so that the user
    /// sees when an edit fixes the errors.
    pub(crate) fn with_tiles(run: &DecidedRun) -> Visuals {
        let mut visuals = Visuals::new(run);
        if !run.is_single_case() {
            return visuals;
        }

        let data = ChartData::new(run);
        for series in &MetricMatrix::fixed(run, &FIXED_TILES).series {
            let cell = &series.cells[0];
            let Ok(value) = &cell.value else {
                continue;
            };
            visuals.tiles.push(Tile {
                // The tile also shows the previous run's value, so the label must fit any phase.
                label: data.title(&cell.selector),
                value: LabeledValue {
                    text: run.cell_text(cell),
                    ..data.labeled_value(series.metric(), value)
                },
                mark: cell.status.map(VerdictMark::from),
                change: None,
                trend: None,
                metric: Some(series.metric()),
                threshold: match series.role {
                    MetricRole::Threshold(threshold) => Some(limit(threshold)),
                    _ => None,
                },
            });
        }
        visuals
    }

    /// Shows the value from `earlier` on each tile and map location that clearly changed, and adds
    /// the earlier distributions to the new charts.
    pub fn mark_changes_since(&mut self, earlier: &Visuals) {
        for tile in &mut self.tiles {
            if let Some(old) = matching_tile(tile, &earlier.tiles) {
                tile.change = describe_change(&old.value, &tile.value);
                tile.trend = trend(old, tile);
            }
        }

        for chart in &mut self.charts {
            // Match the subtitle too, because it identifies the chart's metric and period.
            let mut old_charts = earlier.charts.iter();
            let old =
                old_charts.find(|old| old.title == chart.title && old.subtitle == chart.subtitle);
            match (&mut chart.plot, old.map(|old| &old.plot)) {
                (Plot::Map(map), Some(Plot::Map(old))) => mark_locations(map, old),
                (Plot::Lines(lines), Some(Plot::Lines(old))) => overlay(lines, old),
                _ => {}
            }
        }
    }

    /// Adds an empty map marker for each location that has none. Does nothing if the map is a
    /// schematic diagram.
    pub fn add_to_map(&mut self, locations: &[Location]) {
        let Some(Plot::Map(map)) = self.charts.first_mut().map(|chart| &mut chart.plot) else {
            return;
        };

        for location in locations {
            let coordinates = location
                .coordinates
                .map(|point| (point.longitude_deg(), point.latitude_deg()));
            if map
                .locations
                .iter()
                .all(|marker| marker.coordinates.is_some() && marker.coordinates != coordinates)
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

/// Finds the tile in `earlier` with `tile`'s label. Falls back to the same metric at another
/// location or phase, if exactly one tile matches.
fn matching_tile<'a>(tile: &Tile, earlier: &'a [Tile]) -> Option<&'a Tile> {
    let name = capitalized(&tile.metric?.label());
    let prefix_matches = earlier.iter().filter(|old| old.label.starts_with(&name));
    let exact_match = earlier.iter().find(|old| old.label == tile.label);
    exact_match.or_else(|| prefix_matches.exactly_one().ok())
}

fn trend(old: &Tile, new: &Tile) -> Option<Trend> {
    let delta = new.value.number? - old.value.number?;
    let gain = match new.metric?.polarity() {
        Polarity::Higher => delta,
        Polarity::Lower => -delta,
        Polarity::Neither => return None,
    };
    (gain != 0.0).then_some(if gain > 0.0 {
        Trend::Better
    } else {
        Trend::Worse
    })
}

/// Formats the old value, such as `was 169 ms`. Returns `None` unless the values clearly differ.
fn describe_change(old: &LabeledValue, new: &LabeledValue) -> Option<String> {
    let range = |value: &LabeledValue| {
        let number = value.number.unwrap_or(f64::INFINITY);
        value.bounds.unwrap_or((
            number,
            if value.is_at_least {
                f64::INFINITY
            } else {
                number
            },
        ))
    };
    let ((old_low, old_high), (new_low, new_high)) = (range(old), range(new));

    let are_apart =
        old_high * MIN_CHANGE_FACTOR < new_low || new_high * MIN_CHANGE_FACTOR < old_low;
    // A guaranteed zero ("never") differs from any estimate, even one whose interval includes zero.
    let is_guarantee_involved = old_high == 0.0 || new_high == 0.0;
    (old.text != new.text && (are_apart || is_guarantee_involved))
        .then(|| format!("was {}", old.text))
}

fn mark_locations(map: &mut Map, earlier: &Map) {
    for location in &mut map.locations {
        let matches = earlier
            .locations
            .iter()
            .filter(|old| old.name == location.name);
        let old = matches.flat_map(|old| &old.value).next();
        location.change = old
            .zip(location.value.as_ref())
            .and_then(|(old, new)| describe_change(old, new));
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

    // Insert the old lines first, so the new ones are drawn on top.
    let old_lines = old.lines.iter().map(|line| Line {
        series: line.series.saturating_add(count),
        samples: line.samples.clone(),
    });
    facet.lines.splice(..0, old_lines);
    lines
        .series
        .extend(earlier.series.iter().map(|entry| LegendEntry {
            text: format!("before: {}", entry.text),
            tone: None,
        }));
}
