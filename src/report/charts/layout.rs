//! Finds positions for labels, so that they cover neither marks nor one another.

use plotters::style::text_anchor::HPos;

use super::style::PX;
use super::typography::LINE_HEIGHT;

/// A position in the picture: the units from its left and from its top edge.
pub(super) type Point = (i32, i32);

/// The least distance between two texts in one line.
const TEXT_GAP: i32 = 2 * PX;

/// A rectangle in the picture.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Rect {
    pub(super) left: i32,
    pub(super) top: i32,
    pub(super) right: i32,
    pub(super) bottom: i32,
}

/// Where a label may stand, seen from what it names.
#[derive(Clone, Copy, Debug)]
pub(super) struct LabelPosition {
    /// Pixels to the right, up to the nearest edge of the label; to its center if 0.
    pub(super) right: i32,
    /// Pixels down, to the middle of the label.
    pub(super) down: i32,
}

/// What a picture already has.
#[derive(Clone, Debug)]
pub(super) struct Layout {
    bounds: Rect,
    texts: Vec<Rect>,
    marks: Vec<Rect>,
}

impl Rect {
    /// A square that reaches `radius` from a point.
    pub(super) fn around((x, y): Point, radius: i32) -> Rect {
        Rect {
            left: x - radius,
            top: y - radius,
            right: x + radius,
            bottom: y + radius,
        }
    }

    /// The rectangle with these opposite corners.
    pub(super) fn between((x, y): Point, (other_x, other_y): Point) -> Rect {
        Rect {
            left: x.min(other_x),
            top: y.min(other_y),
            right: x.max(other_x),
            bottom: y.max(other_y),
        }
    }

    /// The room of a line of text that is aligned at a point.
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

    /// The frame with a margin on all sides, which may be negative.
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
    /// Around a dot on a curve, the best first.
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

    /// A label extends away from what it names.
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

    /// Keeps later labels out of a frame.
    pub(super) fn add_mark(&mut self, frame: Rect) {
        self.marks.push(frame);
    }

    /// Keeps later labels off a line through these points.
    pub(super) fn add_line(&mut self, points: &[Point]) {
        for &[from, to] in points.array_windows() {
            self.marks.extend(rects_along(from, to));
        }
    }

    /// Reserves the first of the `spots` around a mark that has room for a label of this width.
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

    /// Whether a frame is within the picture, and clear of all texts and marks.
    pub(super) fn is_free(&self, frame: Rect) -> bool {
        self.bounds.contains(frame)
            && !self.has_text_in(frame)
            && !self.marks.iter().any(|mark| mark.overlaps(frame))
    }

    pub(super) fn has_text_in(&self, frame: Rect) -> bool {
        self.texts.iter().any(|text| text.overlaps(frame))
    }
}

/// Small squares that cover a straight line.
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
