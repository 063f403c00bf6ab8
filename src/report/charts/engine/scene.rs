//! The marks of a figure, in logical pixels.

use super::palette::{self, Colour, Corners};
use super::text::Face;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Point {
    pub x: f64,
    pub y: f64,
}

impl Point {
    /// Compares distances without the time for a square root.
    pub(super) fn squared_distance(self, other: Point) -> f64 {
        let (dx, dy) = (other.x - self.x, other.y - self.y);
        dx * dx + dy * dy
    }
}

pub(super) fn point(x: f64, y: f64) -> Point {
    Point { x, y }
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Rect {
    pub left: f64,
    pub top: f64,
    pub right: f64,
    pub bottom: f64,
}

impl Rect {
    pub(super) fn width(&self) -> f64 {
        self.right - self.left
    }

    pub(super) fn height(&self) -> f64 {
        self.bottom - self.top
    }

    /// The corners, clockwise from the top left.
    pub(super) fn corners(&self) -> Vec<Point> {
        let Rect {
            left,
            top,
            right,
            bottom,
        } = *self;
        vec![
            point(left, top),
            point(right, top),
            point(right, bottom),
            point(left, bottom),
        ]
    }

    pub(super) fn overlaps(&self, other: &Rect) -> bool {
        self.left < other.right
            && other.left < self.right
            && self.top < other.bottom
            && other.top < self.bottom
    }

    pub(super) fn contains(&self, p: Point) -> bool {
        (self.left..=self.right).contains(&p.x) && (self.top..=self.bottom).contains(&p.y)
    }

    pub(super) fn encloses(&self, other: &Rect) -> bool {
        self.left <= other.left
            && other.right <= self.right
            && self.top <= other.top
            && other.bottom <= self.bottom
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Anchor {
    Start,
    Middle,
    End,
}

impl Anchor {
    /// The left end of a text of this width that is anchored at `x`.
    pub(super) fn left(self, x: f64, width: f64) -> f64 {
        match self {
            Anchor::Start => x,
            Anchor::Middle => x - width / 2.0,
            Anchor::End => x - width,
        }
    }
}

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Mark {
    Stroke {
        points: Vec<Point>,
        /// The lengths of dashes and gaps; solid without any.
        dash: Vec<f64>,
        colour: Colour,
        width: f64,
    },
    Area {
        points: Vec<Point>,
        colour: Colour,
        opacity: f64,
    },
    Disc {
        centre: Point,
        radius: f64,
        colour: Colour,
    },
    /// `at` is on the baseline.
    Text {
        at: Point,
        anchor: Anchor,
        face: Face,
        colour: Colour,
        text: String,
    },
    /// Invisible; shows a text at the pointer.
    Hint { at: Point, text: String },
}

/// A list of marks. Later marks are painted over earlier ones.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Scene {
    pub width: f64,
    pub height: f64,
    pub marks: Vec<Mark>,
}

impl Scene {
    pub(super) fn new(width: f64, height: f64) -> Scene {
        Scene {
            width,
            height,
            marks: Vec::new(),
        }
    }

    pub(super) fn line(&mut self, from: Point, to: Point, colour: Colour, width: f64) {
        self.stroke(vec![from, to], colour, width);
    }

    pub(super) fn stroke(&mut self, points: Vec<Point>, colour: Colour, width: f64) {
        self.dashed(points, &[], colour, width);
    }

    /// A line with the given lengths of dashes and gaps; solid without any.
    pub(super) fn dashed(&mut self, points: Vec<Point>, dash: &[f64], colour: Colour, width: f64) {
        self.marks.push(Mark::Stroke {
            points,
            dash: dash.to_vec(),
            colour,
            width,
        });
    }

    pub(super) fn area(&mut self, points: Vec<Point>, colour: Colour, opacity: f64) {
        self.marks.push(Mark::Area {
            points,
            colour,
            opacity,
        });
    }

    pub(super) fn disc(&mut self, centre: Point, radius: f64, colour: Colour) {
        self.marks.push(Mark::Disc {
            centre,
            radius,
            colour,
        });
    }

    /// A disc, or a ring if `hollow`.
    pub(super) fn dot(&mut self, centre: Point, radius: f64, colour: Colour, hollow: bool) {
        self.disc(centre, radius, colour);
        if hollow {
            self.disc(centre, radius - 1.6, palette::WHITE);
        }
    }

    /// A dot with the given corners; only its outline if `hollow`.
    pub(super) fn symbol(
        &mut self,
        at: Point,
        radius: f64,
        colour: Colour,
        hollow: bool,
        corners: Corners,
    ) {
        if corners.is_empty() {
            return self.dot(at, radius, colour, hollow);
        }
        let scaled = |radius: f64| {
            corners
                .iter()
                .map(|(x, y)| point(at.x + radius * x, at.y + radius * y))
                .collect()
        };
        self.area(scaled(radius), colour, 1.0);
        if hollow {
            self.area(scaled(radius - 2.0), palette::WHITE, 1.0);
        }
    }

    pub(super) fn hint(&mut self, at: Point, text: String) {
        self.marks.push(Mark::Hint { at, text });
    }

    pub(super) fn text(
        &mut self,
        at: Point,
        anchor: Anchor,
        face: Face,
        colour: Colour,
        text: &str,
    ) {
        if !text.is_empty() {
            let text = text.to_owned();
            self.marks.push(Mark::Text {
                at,
                anchor,
                face,
                colour,
                text,
            });
        }
    }
}
