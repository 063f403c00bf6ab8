//! Paints scenes with plotters, whose coordinates are whole units.

use super::palette::Colour;
use super::scene::{Anchor, Mark, Point, Scene, point};
use super::text::Face;
use plotters_backend::{BackendColor, DrawingBackend};

pub(super) const NO_IO: &str = "a picture in memory has no IO to fail";

/// A picture in memory. Strokes and texts depend on its format.
pub(super) trait Canvas: DrawingBackend {
    /// Units in a logical pixel.
    const SCALE: f64;

    fn stroke(&mut self, points: &[Point], colour: BackendColor, width: f64);

    /// `at` is on the baseline.
    fn write(&mut self, text: &str, at: Point, anchor: Anchor, face: Face, colour: BackendColor);

    fn disc(&mut self, centre: Point, radius: f64, colour: BackendColor) {
        self.draw_circle(
            Self::place(centre),
            Self::units(radius) as u32,
            &colour,
            true,
        )
        .expect(NO_IO);
    }

    fn units(length: f64) -> i32 {
        (length * Self::SCALE).round() as i32
    }

    fn place(p: Point) -> (i32, i32) {
        (Self::units(p.x), Self::units(p.y))
    }

    fn path(points: &[Point]) -> Vec<(i32, i32)> {
        let mut places: Vec<(i32, i32)> = points.iter().map(|&p| Self::place(p)).collect();
        places.dedup();
        places
    }
}

pub(super) fn paint<C: Canvas>(canvas: &mut C, scene: &Scene) {
    let ink = |&Colour(red, green, blue): &Colour| BackendColor {
        alpha: 1.0,
        rgb: (red, green, blue),
    };
    for mark in &scene.marks {
        match mark {
            Mark::Stroke {
                points,
                dash,
                colour,
                width,
            } => {
                for piece in &dashes(points, dash) {
                    canvas.stroke(piece, ink(colour), *width);
                }
            }
            Mark::Area {
                points,
                colour,
                opacity,
            } => {
                canvas
                    .fill_polygon(C::path(points), &ink(colour).mix(*opacity))
                    .expect(NO_IO);
            }
            Mark::Disc {
                centre,
                radius,
                colour,
            } => canvas.disc(*centre, *radius, ink(colour)),
            Mark::Text {
                at,
                anchor,
                face,
                colour,
                text,
            } => {
                canvas.write(text, *at, *anchor, *face, ink(colour));
            }
            Mark::Hint { .. } => {}
        }
    }
}

/// The dashes of a line; the whole line without any.
fn dashes(points: &[Point], dash: &[f64]) -> Vec<Vec<Point>> {
    let mut pieces = Vec::new();
    let mut piece = Vec::new();
    let mut lengths = dash.iter().copied().cycle();
    let mut next = || lengths.next().unwrap_or(f64::INFINITY);
    let (mut drawing, mut remaining) = (true, next());
    for pair in points.windows(2) {
        let (from, to) = (pair[0], pair[1]);
        let length = from.squared_distance(to).sqrt();
        let along = |d: f64| {
            let share = d / length;
            point(
                from.x + (to.x - from.x) * share,
                from.y + (to.y - from.y) * share,
            )
        };
        if drawing && piece.is_empty() {
            piece.push(from);
        }
        let mut done = 0.0;
        while length - done > remaining {
            done += remaining;
            piece.push(along(done));
            if drawing {
                pieces.push(std::mem::take(&mut piece));
            }
            drawing = !drawing;
            remaining = next();
        }
        remaining -= length - done;
        if drawing {
            piece.push(to);
        }
    }
    if piece.len() > 1 {
        pieces.push(piece);
    }
    pieces
}
