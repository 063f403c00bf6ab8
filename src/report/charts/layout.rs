//! Collision detection that keeps labels off plotted marks and each other.

use plotters::style::text_anchor::HPos;

use super::style::PX;
use super::typography::LINE_HEIGHT;

/// An `(x, y)` position in canvas units, measured from the top-left corner.
pub(super) type Point = (i32, i32);

/// The minimum horizontal spacing between labels.
const TEXT_GAP: i32 = 2 * PX;

/// An axis-aligned rectangle in canvas units.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Rect {
    pub(super) left: i32,
    pub(super) top: i32,
    pub(super) right: i32,
    pub(super) bottom: i32,
}

/// A candidate label position, as an offset from the mark being labeled.
#[derive(Clone, Copy, Debug)]
pub(super) struct LabelPosition {
    /// The rightward offset to the label's near edge, in pixels. Zero centers the label.
    pub(super) right: i32,
    /// The downward offset to the label's vertical center, in pixels.
    pub(super) down: i32,
}

/// The canvas regions already occupied by text and marks.
#[derive(Clone, Debug)]
pub(super) struct Layout {
    bounds: Rect,
    texts: Vec<Rect>,
    marks: Vec<Rect>,
}

impl Rect {
    /// Creates a square centered on a point, with sides of `2 * radius`.
    pub(super) fn around((x, y): Point, radius: i32) -> Rect {
        Rect {
            left: x - radius,
            top: y - radius,
            right: x + radius,
            bottom: y + radius,
        }
    }

    /// Creates a rectangle from two opposite corners, in either order.
    pub(super) fn between((x, y): Point, (other_x, other_y): Point) -> Rect {
        Rect {
            left: x.min(other_x),
            top: y.min(other_y),
            right: x.max(other_x),
            bottom: y.max(other_y),
        }
    }

    /// Returns the bounding box for one line of text anchored at a point.
    pub(super) fn for_text((x, y): Point, align: HPos, width: i32) -> Rect {
        let left = match align {
            HPos::Left => x,
            HPos::Center => x - width / 2,
            HPos::Right => x - width,
        };
        Rect::between(
            (left, y - LINE_HEIGHT / 2),
            (left + width, y + LINE_HEIGHT / 2),
        )
    }

    pub(super) fn width(self) -> i32 {
        self.right - self.left
    }

    pub(super) fn height(self) -> i32 {
        self.bottom - self.top
    }

    /// Expands the rectangle by `margin` on every side. A negative margin shrinks it.
    pub(super) fn inflate(self, margin: i32) -> Rect {
        Rect {
            left: self.left - margin,
            top: self.top - margin,
            right: self.right + margin,
            bottom: self.bottom + margin,
        }
    }

    pub(super) fn overlaps(self, other: Rect) -> bool {
        self.left < other.right
            && other.left < self.right
            && self.top < other.bottom
            && other.top < self.bottom
    }

    pub(super) fn contains(self, other: Rect) -> bool {
        self.left <= other.left
            && other.right <= self.right
            && self.top <= other.top
            && other.bottom <= self.bottom
    }
}

impl LabelPosition {
    /// Candidate positions around a point on a curve, in order of preference.
    pub(super) const AROUND: [LabelPosition; 13] = [
        LabelPosition::new(0, -17),
        LabelPosition::new(-6, -16),
        LabelPosition::new(6, -16),
        LabelPosition::new(0, 18),
        LabelPosition::new(6, 16),
        LabelPosition::new(-6, 16),
        LabelPosition::new(10, 0),
        LabelPosition::new(-10, 0),
        LabelPosition::new(-14, -12),
        LabelPosition::new(14, -12),
        LabelPosition::new(-19, -11),
        LabelPosition::new(0, -32),
        LabelPosition::new(6, -32),
    ];

    pub(super) const fn new(right: i32, down: i32) -> LabelPosition {
        LabelPosition { right, down }
    }

    pub(super) fn offset_from(self, (x, y): Point) -> Point {
        (x + self.right * PX, y + self.down * PX)
    }

    /// Returns the text alignment that makes the label extend away from its mark.
    pub(super) fn align(self) -> HPos {
        match self.right {
            1.. => HPos::Left,
            0 => HPos::Center,
            _ => HPos::Right,
        }
    }

    fn frame(self, mark: Point, width: i32) -> Rect {
        Rect::for_text(self.offset_from(mark), self.align(), width)
    }
}

impl Layout {
    pub(super) fn new(bounds: Rect) -> Layout {
        Layout {
            bounds,
            texts: Vec::new(),
            marks: Vec::new(),
        }
    }

    pub(super) fn add_text(&mut self, frame: Rect) {
        self.texts.push(Rect {
            left: frame.left - TEXT_GAP,
            right: frame.right + TEXT_GAP,
            ..frame
        });
    }

    /// Registers `frame` as an obstacle for later labels.
    pub(super) fn add_mark(&mut self, frame: Rect) {
        self.marks.push(frame);
    }

    /// Registers the polyline through `points` as an obstacle for later labels.
    pub(super) fn add_line(&mut self, points: &[Point]) {
        for &[from, to] in points.array_windows() {
            self.marks.extend(rects_along(from, to));
        }
    }

    /// Reserves and returns the first candidate position around `mark` that fits a label of the
    /// given `width`.
    pub(super) fn reserve(
        &mut self,
        mark: Point,
        candidates: &[LabelPosition],
        width: i32,
    ) -> Option<LabelPosition> {
        let position = *candidates
            .iter()
            .find(|position| self.is_free(position.frame(mark, width)))?;

        self.add_text(position.frame(mark, width));
        Some(position)
    }

    /// Returns whether `frame` is in bounds and overlaps no text or mark.
    pub(super) fn is_free(&self, frame: Rect) -> bool {
        self.bounds.contains(frame)
            && !self.has_text_in(frame)
            && !self.marks.iter().any(|mark| mark.overlaps(frame))
    }

    pub(super) fn has_text_in(&self, frame: Rect) -> bool {
        self.texts.iter().any(|text| text.overlaps(frame))
    }
}

/// Approximates a line segment with small squares for collision tests.
pub(super) fn rects_along((x, y): Point, (end_x, end_y): Point) -> impl Iterator<Item = Rect> {
    const STEP: i32 = 4 * PX;
    const RADIUS: i32 = 3 * PX / 2;

    let steps = (end_x - x).abs().max((end_y - y).abs()) / STEP + 1;
    (0..=steps).map(move |step| {
        let center = (
            x + (end_x - x) * step / steps,
            y + (end_y - y) * step / steps,
        );
        Rect::around(center, RADIUS)
    })
}
