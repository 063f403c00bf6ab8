//! The layout of a legend: entries from left to right, in as many rows as they need.

use plotters::prelude::DrawingBackend;
use plotters::style::text_anchor::HPos;

use super::canvas::{Canvas, DrawResult};
use super::layout::Point;
use super::style::{INK, PX};
use super::typography::{Font, Label};

/// How far a symbol may reach to either side of its center.
pub(super) const HALF_SYMBOL: i32 = 11 * PX;

const ROW: i32 = 24 * PX;
const INDENT: i32 = 2 * HALF_SYMBOL + 5 * PX;
const GAP: i32 = 18 * PX;

pub(super) struct Legend {
    /// Each label with the upper left corner of its entry.
    entries: Vec<(Point, Label)>,
}

impl Legend {
    pub(super) fn new<'a>(texts: impl Iterator<Item = &'a str>, width: i32) -> Legend {
        let mut entries = Vec::new();
        let (mut x, mut y) = (0, 0);
        for text in texts {
            let label = Font::regular(INK).fit(text, width - INDENT);
            let length = INDENT + label.width();
            if x + length > width {
                x = 0;
                y += ROW;
            }

            entries.push(((x, y), label));
            x += length + GAP;
        }
        Legend { entries }
    }

    pub(super) fn height(&self) -> i32 {
        self.entries.last().map_or(0, |((_, y), _)| y + ROW)
    }

    /// Writes the labels, and returns where the caller should draw their symbols.
    pub(super) fn draw<B: DrawingBackend>(
        &self,
        canvas: &mut Canvas<B>,
        top: i32,
    ) -> DrawResult<B, Vec<Point>> {
        let mut centers = Vec::new();
        for ((x, y), label) in &self.entries {
            let middle = top + y + ROW / 2;
            canvas.write((x + INDENT, middle), HPos::Left, label)?;
            centers.push((x + HALF_SYMBOL, middle));
        }
        Ok(centers)
    }
}
