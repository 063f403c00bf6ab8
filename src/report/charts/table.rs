//! Draws a comparison as a table with a bar under each value.

use plotters::prelude::*;
use plotters::style::text_anchor::HPos;
use serde::{Deserialize, Serialize};

use super::canvas::{Canvas, Draw, DrawResult, at_most, rows};
use super::layout::{Point, Rect};
use super::style::{GREEN, INK, MUTED, PX, Tone};
use super::typography::{Font, LINE_HEIGHT, Label};

const MAX_ROWS: usize = 30;
const MAX_COLUMNS: usize = 20;

const NAME_WIDTH: i32 = 170 * PX;
const MIN_COLUMN_WIDTH: i32 = 130 * PX;
const GAP: i32 = 12 * PX;
const BAR_HEIGHT: i32 = 8 * PX;

/// A table with one row per case and one column per metric. Columns that don't fit wrap into
/// another block below.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct BarTable {
    pub(crate) headings: Vec<String>,
    pub(crate) rows: Vec<BarRow>,
}

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct BarRow {
    pub(crate) name: String,
    pub(crate) is_best: bool,
    pub(crate) cells: Vec<BarCell>,
}

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct BarCell {
    pub(crate) text: String,
    pub(crate) fails: bool,
    pub(crate) gauge: Option<Gauge>,
}

/// The bar length and threshold tick position for a cell, as fractions of the column width.
#[derive(Clone, Copy, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct Gauge {
    pub(crate) value: f64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) threshold: Option<f64>,
}

/// A row whose text is wrapped and ready to draw.
struct WrappedRow<'a> {
    name: Vec<Label>,
    texts: Vec<Vec<Label>>,
    /// Empty for a header row.
    cells: &'a [BarCell],
    is_best: bool,
}

impl Draw for BarTable {
    fn height(&self, width: i32) -> i32 {
        self.wrap(width).iter().map(WrappedRow::height).sum::<i32>() + PX
    }

    fn draw<B: DrawingBackend>(&self, canvas: &mut Canvas<B>) -> DrawResult<B> {
        let column_width = self.column_width(canvas.width);
        let mut top = 0;
        for row in self.wrap(canvas.width) {
            row.draw(canvas, top, column_width)?;
            top += row.height();
        }
        Ok(())
    }
}

impl BarTable {
    /// Returns the number of columns per block, spreading the columns evenly over as few blocks as
    /// `width` allows.
    fn columns_per_block(&self, width: i32) -> usize {
        let columns = self.headings.len().clamp(1, MAX_COLUMNS);
        let max_per_block = ((width - NAME_WIDTH) / MIN_COLUMN_WIDTH) as usize;
        columns.div_ceil(columns.div_ceil(max_per_block))
    }

    fn column_width(&self, width: i32) -> i32 {
        (width - NAME_WIDTH) / rows(self.columns_per_block(width), 1)
    }

    fn wrap(&self, width: i32) -> Vec<WrappedRow<'_>> {
        let per_block = self.columns_per_block(width);
        let text_width = self.column_width(width) - GAP;

        let mut wrapped = Vec::new();
        for (block, headings) in at_most(MAX_COLUMNS, &self.headings)
            .chunks(per_block)
            .enumerate()
        {
            wrapped.push(WrappedRow {
                name: Vec::new(),
                texts: headings
                    .iter()
                    .map(|heading| Font::bold(INK).wrap(heading, text_width, 6))
                    .collect(),
                cells: &[],
                is_best: false,
            });

            for row in at_most(MAX_ROWS, &self.rows) {
                let cells = row.cells.chunks(per_block).nth(block).unwrap_or_default();
                let font = if row.is_best {
                    Font::bold(INK)
                } else {
                    Font::regular(INK)
                };
                wrapped.push(WrappedRow {
                    name: font.wrap(&row.name, NAME_WIDTH - 2 * GAP, 4),
                    texts: cells
                        .iter()
                        .map(|cell| {
                            Font::regular(cell.tone().ink()).wrap(&cell.text, text_width, 3)
                        })
                        .collect(),
                    cells,
                    is_best: row.is_best,
                });
            }
        }
        wrapped
    }
}

impl WrappedRow<'_> {
    fn height(&self) -> i32 {
        let lines = self.texts.iter().map(Vec::len).max().unwrap_or(0);
        rows(self.name.len(), LINE_HEIGHT).max(rows(lines, LINE_HEIGHT) + BAR_HEIGHT + GAP / 2)
            + GAP
    }

    fn draw<B: DrawingBackend>(
        &self,
        canvas: &mut Canvas<B>,
        top: i32,
        column_width: i32,
    ) -> DrawResult<B> {
        let frame = Rect::between((0, top), (canvas.width, top + self.height()));
        if self.is_best {
            canvas.fill(frame, GREEN.mix(0.1))?;
        }
        let is_header = self.cells.is_empty();
        let rule = Rect {
            top: frame.bottom - PX,
            ..frame
        };
        canvas.fill(
            rule,
            if is_header {
                INK.mix(1.0)
            } else {
                MUTED.mix(0.2)
            },
        )?;

        let name_top = top + (frame.height() - rows(self.name.len(), LINE_HEIGHT)) / 2;
        canvas.write_lines((GAP / 2, name_top), HPos::Left, &self.name)?;

        let text_top = top + if is_header { GAP * 3 / 2 } else { GAP / 2 };
        for (column, lines) in self.texts.iter().enumerate() {
            let left = NAME_WIDTH + rows(column, column_width);
            canvas.write_lines((left, text_top), HPos::Left, lines)?;
            if let Some(cell) = self.cells.get(column) {
                cell.draw_gauge(
                    canvas,
                    (left, frame.bottom - 2 * BAR_HEIGHT),
                    column_width - GAP,
                )?;
            }
        }
        Ok(())
    }
}

impl BarCell {
    fn tone(&self) -> Tone {
        if self.fails {
            Tone::Failed
        } else {
            Tone::Neutral
        }
    }

    fn draw_gauge<B: DrawingBackend>(
        &self,
        canvas: &Canvas<B>,
        (left, top): Point,
        width: i32,
    ) -> DrawResult<B> {
        let Some(gauge) = self.gauge else {
            return Ok(());
        };
        let x = |fraction: f64| left + (fraction.clamp(0.0, 1.0) * f64::from(width)) as i32;

        let bar = Rect::between((left, top), (x(gauge.value), top + BAR_HEIGHT));
        canvas.fill(bar, self.tone().color().mix(0.65))?;
        if let Some(tick) = gauge.threshold.map(x) {
            canvas.fill(
                Rect::between((tick - PX, top - 3 * PX), (tick + PX, bar.bottom + 3 * PX)),
                INK,
            )?;
        }
        Ok(())
    }
}
