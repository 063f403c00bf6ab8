//! Map geometry: the projection, the fallback diagram layout, and link and region shapes.

use std::f64::consts::TAU;
use std::sync::LazyLock;

use itertools::Itertools;

use edgelag_base::math::{cos, hypot, sin};

use crate::charts::LAND;
use crate::charts::canvas::rows;
use crate::charts::layout::{Point, Rect};
use crate::charts::style::PX;

/// Longitude and latitude in degrees.
pub(crate) type Degrees = (f64, f64);

/// An equirectangular projection, centered and scaled to fit a set of locations.
pub(super) struct Projection {
    pub(super) frame: Rect,
    center: Degrees,
    /// Layout units per degree, as (longitude, latitude).
    scale: (f64, f64),
}

impl Projection {
    pub(super) fn new(locations: &[Degrees], width: i32) -> Projection {
        /// The minimum longitude span, which limits the zoom. The coastline data is too coarse to
        /// recognize in a narrower view.
        const MIN_DEGREES: f64 = 24.0;
        const MIN_HEIGHT: i32 = 270 * PX;
        const MAX_HEIGHT: i32 = 390 * PX;
        /// Total vertical padding reserved for labels.
        const LABEL_PADDING: i32 = 120 * PX;

        let longitudes = locations
            .iter()
            .map(|degrees| degrees.0.clamp(-180.0, 180.0));
        let latitudes = locations.iter().map(|degrees| degrees.1.clamp(-90.0, 90.0));
        let (west, east) = longitudes.minmax().into_option().unwrap_or_default();
        let (south, north) = latitudes.minmax().into_option().unwrap_or_default();
        let center = (west.midpoint(east), south.midpoint(north));

        // The standard parallel (where shapes are undistorted) is the center latitude, clamped to
        // between 30° and 60° north or south, where much of the world's land lies.
        let aspect = cos(center.1.abs().clamp(30.0, 60.0).to_radians());
        let to_fit_width = 0.82 * f64::from(width) / ((east - west) * aspect).max(MIN_DEGREES);
        let scale = to_fit_width
            .min(f64::from(MAX_HEIGHT - LABEL_PADDING) / (north - south).max(MIN_DEGREES / 2.0));
        let height = ((north - south) * scale) as i32 + LABEL_PADDING;

        Projection {
            frame: Rect::between((0, 0), (width, height.max(MIN_HEIGHT) / PX * PX)),
            center,
            scale: (scale * aspect, scale),
        }
    }

    pub(super) fn project(&self, (longitude, latitude): Degrees) -> Point {
        let right = (longitude.clamp(-180.0, 180.0) - self.center.0) * self.scale.0;
        let up = (latitude.clamp(-90.0, 90.0) - self.center.1) * self.scale.1;
        (
            self.frame.right / 2 + right as i32,
            self.frame.bottom / 2 - up as i32,
        )
    }

    /// Splits a link into two segments that exit opposite sides of the map. Returns `None` unless
    /// the link's shorter route crosses the antimeridian.
    pub(super) fn split_at_antimeridian(&self, from: Point, to: Point) -> Option<[Vec<Point>; 2]> {
        let (west, east) = (from.min(to), from.max(to));
        let direct = f64::from(east.0 - west.0);
        let around = 360.0 * self.scale.0 - direct;
        if around >= direct {
            return None;
        }

        let to_edge = |start: Point, end: Point, edge: i32| {
            let progress = (f64::from((edge - start.0).abs()) / around.max(1.0)).min(1.0);
            vec![start, (edge, interpolate(start, end, progress).1)]
        };
        Some([
            to_edge(west, east, self.frame.left),
            to_edge(east, west, self.frame.right),
        ])
    }

    /// Returns the land polygons, clipped to the frame and simplified to drop detail too small to
    /// see.
    pub(super) fn land(&self) -> Vec<Vec<Point>> {
        static RINGS: LazyLock<Vec<Vec<Degrees>>> =
            LazyLock::new(|| serde_json::from_str(LAND).expect("the outline is valid"));

        let Rect { right, bottom, .. } = self.frame;
        let mut polygons = Vec::new();
        for ring in RINGS.iter() {
            let points = ring.iter().map(|(x, y)| self.project((x / 10.0, y / 10.0)));
            let mut polygon = points.collect_vec();
            polygon.dedup_by(|a, b| distance(*a, *b) < f64::from(2 * PX));

            polygon = clip(&polygon, |(x, _)| x.into());
            polygon = clip(&polygon, |(_, y)| y.into());
            polygon = clip(&polygon, |(x, _)| (right - x).into());
            polygon = clip(&polygon, |(_, y)| (bottom - y).into());
            polygons.extend((polygon.len() > 2).then_some(polygon));
        }
        polygons
    }
}

/// Lays out `count` points top to bottom in `frame`, adding columns as needed.
pub(super) fn stack(count: usize, frame: Rect) -> Vec<Point> {
    const MAX_ROWS: usize = 30;

    let columns = count.div_ceil(MAX_ROWS).max(1);
    let per_column = count.div_ceil(columns).max(1);
    let cell_center =
        |part: usize, parts: usize, length: i32| rows(2 * part + 1, length) / rows(parts, 2);

    let point = |index: usize| {
        (
            frame.left + cell_center(index / per_column, columns, frame.width()),
            frame.top + cell_center(index % per_column, per_column, frame.height()),
        )
    };
    (0..count).map(point).collect()
}

/// Lays out `count` points on the ellipse inscribed in `frame`. One or two points are stacked in
/// the center instead.
pub(super) fn ring(count: usize, frame: Rect) -> Vec<Point> {
    if count <= 2 {
        return stack(count, frame);
    }

    let point = |index: usize| {
        let angle = TAU * index as f64 / count as f64;
        (
            frame.left + (f64::from(frame.width()) * (1.0 - cos(angle)) / 2.0) as i32,
            frame.top + (f64::from(frame.height()) * (1.0 - sin(angle)) / 2.0) as i32,
        )
    };
    (0..count).map(point).collect()
}

/// Iteratively pushes overlapping markers apart, as in a Dorling cartogram.
pub(super) fn separate(points: &mut [&mut Point], radii: &[i32]) {
    const ITERATIONS: usize = 20;

    for _ in 0..ITERATIONS {
        for (a, b) in (0..points.len()).flat_map(|b| (0..b).map(move |a| (a, b))) {
            if *points[a] == *points[b] {
                *points[b] = (points[b].0 + PX, points[b].1 + rows(b % 3, PX) - PX);
            }

            let separation = distance(*points[a], *points[b]);
            let overlap = f64::from(radii[a] + radii[b] + PX) - separation;
            if overlap > 0.0 {
                let fraction = -overlap / separation / 2.0;
                (*points[a], *points[b]) = (
                    interpolate(*points[a], *points[b], fraction),
                    interpolate(*points[b], *points[a], fraction),
                );
            }
        }
    }
}

/// Returns points along a shallow quadratic Bézier curve. Links are curved so that they don't
/// overlap when three markers are collinear.
pub(super) fn arc(from: Point, to: Point) -> Vec<Point> {
    const STEPS: i32 = 12;

    let (left, right) = (from.min(to), from.max(to));
    let (x, y) = interpolate(left, right, 0.5);
    let control = (x - (right.1 - left.1) / 9, y + (right.0 - left.0) / 9);

    let point = |step: i32| {
        let fraction = f64::from(step) / f64::from(STEPS);
        interpolate(
            interpolate(left, control, fraction),
            interpolate(control, right, fraction),
            fraction,
        )
    };
    (0..=STEPS).map(point).collect()
}

/// Splits `frame` with a vertical line between the `inside` and `outside` points, and returns the
/// `inside` part. Returns `None` if no such line exists.
pub(super) fn partition_side(inside: &[Point], outside: &[Point], frame: Rect) -> Option<Rect> {
    let extent = |points: &[Point]| points.iter().map(|&(x, _)| x).minmax().into_option();
    let (first, last) = extent(inside)?;
    let (first_outside, last_outside) = extent(outside)?;

    if last < first_outside {
        return Some(Rect {
            right: last.midpoint(first_outside),
            ..frame
        });
    }
    (last_outside < first).then(|| Rect {
        left: last_outside.midpoint(first),
        ..frame
    })
}

/// Clips `polygon` to the half-plane where the linear function `signed_distance` is nonnegative
/// (Sutherland and Hodgman, 1974).
fn clip(polygon: &[Point], signed_distance: impl Fn(Point) -> f64) -> Vec<Point> {
    let mut vertices = Vec::new();
    for (&from, &to) in polygon.iter().circular_tuple_windows() {
        let (before, after) = (signed_distance(from), signed_distance(to));
        if (before < 0.0) != (after < 0.0) {
            vertices.push(interpolate(from, to, before / (before - after)));
        }
        if after >= 0.0 {
            vertices.push(to);
        }
    }
    vertices
}

fn interpolate(from: Point, to: Point, fraction: f64) -> Point {
    let between = |from: i32, to: i32| from + (fraction * f64::from(to - from)).round() as i32;
    (between(from.0, to.0), between(from.1, to.1))
}

fn distance(a: Point, b: Point) -> f64 {
    hypot((a.0 - b.0).into(), (a.1 - b.1).into())
}
