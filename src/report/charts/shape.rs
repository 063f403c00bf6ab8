//! Marker shapes, so that readers don't have to rely on color alone.

use std::f64::consts::TAU;

use plotters::prelude::{Polygon, ShapeStyle};

use edgelag_base::math::{cos, sin};

use super::layout::Point;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Shape {
    Square,
    Diamond,
    Star,
}

impl Shape {
    /// Returns a polygon centered on `(x, y)` that looks about as large as a circle of the given
    /// `radius`.
    pub(super) fn at(
        self,
        (x, y): Point,
        radius: i32,
        style: impl Into<ShapeStyle>,
    ) -> Polygon<Point> {
        // `rotation` is the first vertex's angle, in turns clockwise from the top.
        let (corners, rotation, scale) = match self {
            Shape::Square => (4, 0.125, 1.3),
            Shape::Diamond => (4, 0.0, 1.3),
            Shape::Star => (10, 0.0, 1.5),
        };

        let mut outline = Vec::new();
        for corner in 0..corners {
            let is_notch = self == Shape::Star && corner % 2 == 1;
            let length = f64::from(radius) * scale * if is_notch { 0.5 } else { 1.0 };
            let angle = TAU * (rotation + f64::from(corner) / f64::from(corners));
            outline.push((
                x + (length * sin(angle)) as i32,
                y - (length * cos(angle)) as i32,
            ));
        }
        Polygon::new(outline, style)
    }
}
