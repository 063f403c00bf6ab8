//! Heatmaps that show how a metric varies across two settings.

use std::ops::Range;

use itertools::Itertools;
use plotters::prelude::*;
use plotters::style::text_anchor::HPos;
use serde::{Deserialize, Serialize};

use super::canvas::{Canvas, Draw, DrawResult, at_most, rows};
use super::layout::Rect;
use super::style::{INK, PAPER, PX, Tone, WIDTH};
use super::typography::{Font, LINE_HEIGHT, Label};
use super::values::LabeledValue;

/// The maximum number of rows or columns.
pub(crate) const MAX_SIDE: usize = 10;

const GAP: i32 = 2 * PX;
const PADDING: i32 = 2 * PX;
const MIN_ROW: i32 = 46 * PX;
/// The target grid height. A grid with only a few rows gets taller rows to approach this height.
const MIN_BODY: i32 = 200 * PX;

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Heatmap {
    pub(crate) tone: Tone,
    /// Row labels, one per value of the first setting, such as `R=1`.
    pub(crate) rows: Vec<String>,
    pub(crate) columns: Vec<String>,
    /// The cells, indexed as `[row][column]`.
    pub(crate) cells: Vec<Vec<HeatmapCell>>,
}

#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub(crate) struct HeatmapCell {
    pub(crate) value: Option<LabeledValue>,
    /// An annotation below the value, such as `fails`.
    pub(crate) remark: String,
    /// Whether the configuration guarantees that the measured event never happens.
    pub(crate) is_never: bool,
    pub(crate) is_chosen: bool,
}

/// The grid geometry. Columns that overflow the chart width wrap into another block below.
struct GridLayout {
    columns: Vec<Range<usize>>,
    left: i32,
    cell_width: i32,
    header_height: i32,
    row_height: i32,
}

impl Draw for Heatmap {
    fn height(&self, width: i32) -> i32 {
        let layout = self.layout(width);
        let block_height = layout.header_height + rows(self.rows().len(), layout.row_height);
        rows(layout.columns.len().max(1), block_height)
    }

    fn draw<B: DrawingBackend>(&self, canvas: &mut Canvas<B>) -> DrawResult<B> {
        let layout = self.layout(canvas.width);
        let numbers = self.cells().filter_map(|cell| cell.value.as_ref()?.number);
        let (lowest, highest) = numbers.minmax().into_option().unwrap_or_default();
        let frame = |column: usize, top: i32, height: i32| {
            let left = layout.left + rows(column, layout.cell_width);
            Rect::between(
                (left + GAP, top + GAP),
                (left + layout.cell_width, top + height),
            )
        };

        let mut top = 0;
        for columns in &layout.columns {
            for (column, name) in self.columns[columns.clone()].iter().enumerate() {
                let lines = wrap(Font::regular(INK), name, layout.cell_width);
                write_centered(canvas, frame(column, top, layout.header_height), &lines)?;
            }
            top += layout.header_height;

            for (name, cells) in self.rows().iter().zip(&self.cells) {
                let lines = row_name(name);
                let first_line =
                    top + (layout.row_height + GAP - rows(lines.len(), LINE_HEIGHT)) / 2;
                canvas.write_lines((0, first_line), HPos::Left, &lines)?;

                let cells = cells.iter().take(columns.end).skip(columns.start);
                for (column, cell) in cells.enumerate() {
                    let color = cell.color(self.tone, lowest..highest);
                    cell.draw(canvas, frame(column, top, layout.row_height), color)?;
                }
                top += layout.row_height;
            }
        }
        Ok(())
    }
}

impl Heatmap {
    fn rows(&self) -> &[String] {
        at_most(MAX_SIDE, &self.rows)
    }

    fn cells(&self) -> impl Iterator<Item = &HeatmapCell> {
        at_most(MAX_SIDE, &self.cells)
            .iter()
            .flat_map(|row| at_most(MAX_SIDE, row))
    }

    fn layout(&self, width: i32) -> GridLayout {
        let names = self.rows().iter().flat_map(|name| row_name(name));
        let left = names.map(|label| label.width()).max().unwrap_or(0);
        let columns = at_most(MAX_SIDE, &self.columns);

        let names = self.cells().map(|cell| &cell.remark).chain(columns);
        let values = self.cells().map(|cell| (Font::bold(INK), cell.text()));
        let texts = values.chain(names.map(|name| (Font::regular(INK), name.as_str())));
        let widths = texts.flat_map(|(font, text)| {
            text.split(' ')
                .map(move |word| font.fit(word, WIDTH / 3).width())
        });
        let max_columns = (width - left) / (widths.max().unwrap_or(0) + GAP + 2 * PADDING);

        let block_count = columns.len().div_ceil(max_columns as usize).max(1);
        let per_block = columns.len().div_ceil(block_count).max(1);
        let cell_width = (width - left) / rows(per_block, 1);

        let header_lines = columns
            .iter()
            .map(|name| wrap(Font::regular(INK), name, cell_width).len());
        let lines = self.cells().map(|cell| cell.lines(cell_width).len());
        let height =
            |lines: Option<usize>| rows(lines.unwrap_or(1), LINE_HEIGHT) + GAP + 2 * PADDING;
        let starts = (0..columns.len()).step_by(per_block);

        GridLayout {
            columns: starts
                .map(|start| start..(start + per_block).min(columns.len()))
                .collect(),
            left,
            cell_width,
            header_height: height(header_lines.max()),
            row_height: height(lines.max())
                .max(MIN_ROW)
                .max(MIN_BODY / rows(self.rows().len().max(3), 1)),
        }
    }
}

impl HeatmapCell {
    fn text(&self) -> &str {
        self.value.as_ref().map_or("", |value| &value.text)
    }

    fn lines(&self, cell_width: i32) -> Vec<Label> {
        let ink = if self.is_never { PAPER } else { INK };
        let mut lines = wrap(Font::bold(ink), self.text(), cell_width);
        lines.extend(wrap(Font::regular(ink), &self.remark, cell_width));
        lines
    }

    /// Picks the fill color, with opacity increasing across the range `values`. Only cells with
    /// `is_never` set are fully opaque.
    fn color(&self, tone: Tone, values: Range<f64>) -> RGBAColor {
        let intensity = match self.value.as_ref().map(|value| value.number) {
            _ if self.is_never => return Tone::New.color().into(),
            None | Some(Some(0.0)) => return Tone::Neutral.color().mix(0.06),
            Some(None) => 1.0,
            // Make the scale span at least a factor of two so that noise doesn't look like a trend.
            Some(Some(number)) => {
                (number - values.start) / (values.end - values.start).max(values.start)
            }
        };

        let percent = 14 + (38.0 * intensity.clamp(0.0, 1.0)) as u8;
        tone.color().mix(f64::from(percent) / 100.0)
    }

    fn draw<B: DrawingBackend>(
        &self,
        canvas: &mut Canvas<B>,
        frame: Rect,
        color: RGBAColor,
    ) -> DrawResult<B> {
        if self.is_chosen {
            let inside = frame.inflate(-2 * PX);
            canvas.fill(frame, INK)?;
            canvas.fill(inside, PAPER)?;
            canvas.fill(inside, color)?;
        } else {
            canvas.fill(frame, color)?;
        }

        if let Some(value) = &self.value {
            canvas.tooltip(frame, value.with_interval());
        }
        write_centered(canvas, frame, &self.lines(frame.width() + GAP))
    }
}

fn row_name(name: &str) -> Vec<Label> {
    Font::regular(INK).wrap(name, WIDTH / 4, 2)
}

fn wrap(font: Font, text: &str, cell_width: i32) -> Vec<Label> {
    font.wrap(text, cell_width - GAP - 2 * PADDING, 4)
}

fn write_centered<B: DrawingBackend>(
    canvas: &mut Canvas<B>,
    frame: Rect,
    lines: &[Label],
) -> DrawResult<B> {
    let top = frame.top.midpoint(frame.bottom) - rows(lines.len(), LINE_HEIGHT) / 2;
    canvas.write_lines((frame.left.midpoint(frame.right), top), HPos::Center, lines)
}
