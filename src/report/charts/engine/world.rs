//! A map of the world with a dot for each location, in the Equal Earth projection.

use super::figure::{Place, PointName, WorldMap};
use super::palette::{self, Colour, GREY, INK, WHITE};
use super::scene::{Point, Rect, Scene, point};
use super::{legend, point_names};
use edgelag_core::base::math::{asin, cos, sin};

/// West, south, east and north of the map, in degrees.
const EDGES: [f64; 4] = [-168.0, -56.0, 178.0, 78.0];
const LAND: Colour = Colour(0xe6, 0xea, 0xed);
const RADIUS: f64 = 6.0;
/// With more locations, the dots are smaller and have no names.
const MAX_NAMED: usize = 60;

/// Draws the map and returns its lower edge.
pub(super) fn draw(scene: &mut Scene, map: &WorldMap, area: &Rect) -> f64 {
    let legend =
        [("replicas", INK), ("other locations", GREY)].map(|(name, colour)| legend::LegendEntry {
            name: name.to_owned(),
            colour,
            swatch: legend::Swatch::Dot {
                hollow: false,
                corners: &[],
            },
        });
    let top = area.top + legend::draw(scene, &legend, area.left, area.right, area.top);
    let [west, south, east, north] = EDGES;
    let (left, right) = (equal_earth(west, 0.0).x, equal_earth(east, 0.0).x);
    let (low, high) = (equal_earth(0.0, south).y, equal_earth(0.0, north).y);
    let scale = area.width() / (right - left);
    let frame = Rect {
        top,
        bottom: top + scale * (high - low),
        ..*area
    };
    let project = |(longitude, latitude): (f64, f64)| {
        let Point { x, y } = equal_earth(longitude.clamp(west, east), latitude.clamp(south, north));
        point(
            frame.left + scale * (x - left),
            frame.bottom - scale * (y - low),
        )
    };
    for ring in land() {
        let ring = ring.into_iter().map(project);
        scene.area(ring.collect(), LAND, 1.0);
    }
    let is_named = map.places.len() <= MAX_NAMED;
    let radius = if is_named { RADIUS } else { RADIUS / 2.0 };
    for Place {
        name,
        at,
        shade,
        is_replica,
    } in &map.places
    {
        let colour = WHITE.mix(palette::system(1), 0.15 + 0.85 * shade);
        scene.disc(project(*at), radius, if *is_replica { INK } else { GREY });
        scene.disc(project(*at), radius - 1.6, colour);
        scene.hint(project(*at), name.clone());
    }
    let names = map.places.iter().filter(|_| is_named);
    let names: Vec<PointName> = names
        .map(|place| PointName {
            at: place.at,
            name: place.name.clone(),
            is_written: true,
        })
        .collect();
    point_names::draw(scene, &names, |at| Some(project(at)), &frame);
    frame.bottom
}

/// Equal Earth: B. Šavrič, T. Patterson and B. Jenny, The Equal Earth map projection, International
/// Journal of Geographical Information Science 33(3), 2019, equations 9 to 11. Degrees in, x and y
/// (upwards) out.
fn equal_earth(longitude: f64, latitude: f64) -> Point {
    let [a1, a2, a3, a4] = [1.340_264, -0.081_106, 0.000_893, 0.003_796];
    let m = f64::sqrt(3.0) / 2.0;
    let t = asin(m * sin(latitude.to_radians()));
    let (t2, t6) = (t * t, t * t * t * t * t * t);
    let x = longitude.to_radians() * cos(t)
        / (m * (a1 + 3.0 * a2 * t2 + t6 * (7.0 * a3 + 9.0 * a4 * t2)));
    point(x, t * (a1 + a2 * t2 + t6 * (a3 + a4 * t2)))
}

/// The rings of the continents, as (longitude, latitude) in degrees, from the encoded polylines of
/// the script for maps.
fn land() -> Vec<Vec<(f64, f64)>> {
    let script = include_str!("../../page/land.js");
    let lines = script
        .lines()
        .filter_map(|line| line.trim().strip_prefix('"')?.strip_suffix("\","));
    lines
        .map(|line| decoded(&line.replace("\\\\", "\\")))
        .collect()
}

/// Decodes a polyline: differences with five bits in each character, the lowest bits first.
fn decoded(text: &str) -> Vec<(f64, f64)> {
    let (mut numbers, mut value, mut shift) = (Vec::new(), 0_i64, 0);
    for digit in text.bytes().map(|byte| i64::from(byte) - 63) {
        value |= (digit & 31) << shift;
        shift += 5;
        if digit < 32 {
            numbers.push(if value & 1 == 1 {
                !(value >> 1)
            } else {
                value >> 1
            });
            (value, shift) = (0, 0);
        }
    }
    let (mut x, mut y) = (0, 0);
    let step = |pair: &[i64]| {
        (x, y) = (x + pair[0], y + pair[1]);
        (x as f64 / 10.0, y as f64 / 10.0)
    };
    numbers.chunks_exact(2).map(step).collect()
}
