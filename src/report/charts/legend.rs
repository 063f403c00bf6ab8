//! Lays out legend entries left to right, wrapping as needed.

use plotters::prelude::DrawingBackend;
use plotters::style::text_anchor::HPos;

use super::canvas::{Canvas, DrawResult};
use super::layout::Point;
use super::style::{INK, PX};
use super::typography::{Font, Label};

/// Half the maximum width of a legend symbol.
pub(super) const HALF_SYMBOL: i32 = 11 * PX;

const ROW: i32 = 24 * PX;
const INDENT: i32 = 2 * HALF_SYMBOL + 5 * PX;
const GAP: i32 = 18 * PX;

pub(super) struct Legend {
    /// Each entry's top-left corner and label.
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

    /// Draws the labels and returns the center points where the caller should draw the matching
    /// symbols.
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
