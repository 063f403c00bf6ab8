//! Paired bar charts that compare measurements with predictions.

use plotters::prelude::*;
use plotters::style::text_anchor::HPos;
use serde::{Deserialize, Serialize};

use super::axis::Axis;
use super::canvas::{Canvas, Draw, DrawResult, at_most, rows};
use super::layout::Rect;
use super::legend::{HALF_SYMBOL, Legend};
use super::style::{INK, MUTED, PX, Tone, WIDTH};
use super::typography::{Font, LINE_HEIGHT, Label};
use super::values::LabeledValue;

/// The maximum number of pairs drawn. A caller with more pairs should pick a subset and note the
/// omission in [`Fit::footnote`].
pub const MAX_PAIRS: usize = 24;

const LEGEND_ROW: i32 = 30 * PX;
const PAIR_ROW: i32 = 2 * LINE_HEIGHT + GAP;
const GAP: i32 = 8 * PX;
const HALF_BAR: i32 = 6 * PX;
const MAX_FOOTNOTE_LINES: usize = 3;

/// A chart of measured versus predicted values. Pairs are drawn in list order.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Fit {
    pub pairs: Vec<Pair>,
    /// A note describing any omitted pairs. Empty if all are shown.
    pub footnote: String,
}

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Pair {
    pub name: String,
    /// The block ID. Consecutive pairs with the same ID share a scale, and horizontal rules
    /// separate the blocks.
    pub block: usize,
    pub measured: LabeledValue,
    pub predicted: LabeledValue,
    /// An annotation below the name, such as `differs`.
    pub remark: String,
    pub tone: Tone,
}

/// The horizontal extent available for bars.
#[derive(Clone, Copy)]
struct BarColumn {
    left: i32,
    right: i32,
}

impl Draw for Fit {
    fn height(&self, _width: i32) -> i32 {
        LEGEND_ROW
            + rows(self.visible_pairs().len(), PAIR_ROW)
            + rows(self.footnote_lines().len(), LINE_HEIGHT)
    }

    fn draw<B: DrawingBackend>(&self, canvas: &mut Canvas<B>) -> DrawResult<B> {
        draw_legend(canvas)?;

        let column = self.bar_column(canvas.width);
        let mut top = LEGEND_ROW;
        for block in self.visible_pairs().chunk_by(|a, b| a.block == b.block) {
            let rule = [(0, top), (canvas.width, top + PX)];
            canvas
                .area
                .draw(&Rectangle::new(rule, MUTED.mix(0.2).filled()))?;

            let values = block.iter().flat_map(Pair::values);
            let longest = values.filter_map(|value| value.number).fold(0.0, f64::max);
            let scale = Axis::with_ticks(0.0..longest, Vec::new());
            for pair in block {
                pair.draw(canvas, top, &scale, column)?;
                top += PAIR_ROW;
            }
        }

        for line in self.footnote_lines() {
            canvas.write((0, top + LINE_HEIGHT / 2), HPos::Left, &line)?;
            top += LINE_HEIGHT;
        }
        Ok(())
    }
}

impl Fit {
    fn visible_pairs(&self) -> &[Pair] {
        at_most(MAX_PAIRS, &self.pairs)
    }

    fn footnote_lines(&self) -> Vec<Label> {
        Font::regular(MUTED).wrap(&self.footnote, WIDTH, MAX_FOOTNOTE_LINES)
    }

    fn bar_column(&self, width: i32) -> BarColumn {
        let names = self.visible_pairs().iter().flat_map(Pair::name_labels);
        let values = self
            .visible_pairs()
            .iter()
            .flat_map(Pair::values)
            .map(value_label);

        BarColumn {
            left: names.map(|label| label.width()).max().unwrap_or(0) + GAP,
            right: width - values.map(|label| label.width()).max().unwrap_or(0) - GAP,
        }
    }
}

impl Pair {
    fn values(&self) -> [&LabeledValue; 2] {
        [&self.measured, &self.predicted]
    }

    /// Lays out up to two text lines to the left of the bars. The second holds the remark, if any,
    /// or else the rest of a long name.
    fn name_labels(&self) -> Vec<Label> {
        const MAX_WIDTH: i32 = WIDTH / 2;

        let font = Font::regular(INK);
        if self.remark.is_empty() {
            return font.wrap(&self.name, MAX_WIDTH, 2);
        }
        let remark = Font::bold(self.tone.ink()).fit(&self.remark, MAX_WIDTH);
        vec![font.fit(&self.name, MAX_WIDTH), remark]
    }

    fn draw<B: DrawingBackend>(
        &self,
        canvas: &mut Canvas<B>,
        top: i32,
        scale: &Axis,
        column: BarColumn,
    ) -> DrawResult<B> {
        let first_line = top + GAP / 2 + LINE_HEIGHT / 2;
        let lines = [first_line, first_line + LINE_HEIGHT];
        for (label, y) in self.name_labels().iter().zip(lines) {
            canvas.write((0, y), HPos::Left, label)?;
        }

        for ((value, (_, style)), y) in self
            .values()
            .into_iter()
            .zip(bar_styles(self.tone))
            .zip(lines)
        {
            let length = value.number.unwrap_or(scale.high());
            let end = scale.map(&length, (column.left, column.right));
            let corners = [(column.left, y - HALF_BAR), (end, y + HALF_BAR)];
            canvas.area.draw(&Rectangle::new(corners, style))?;
            canvas.write((end + GAP - PX, y), HPos::Left, &value_label(value))?;
        }

        let text = format!(
            "{}: measured {}, predicted {}",
            self.name,
            self.measured.with_interval(),
            self.predicted.with_interval()
        );
        canvas.tooltip(
            Rect::between((0, top), (canvas.width, top + PAIR_ROW)),
            text,
        );
        Ok(())
    }
}

fn draw_legend<B: DrawingBackend>(canvas: &mut Canvas<B>) -> DrawResult<B> {
    let (names, styles): (Vec<_>, Vec<_>) = bar_styles(Tone::Neutral).into_iter().unzip();
    let centers = Legend::new(names.into_iter(), WIDTH).draw(canvas, 0)?;
    for ((x, y), style) in centers.into_iter().zip(styles) {
        let corners = [
            (x - HALF_SYMBOL, y - HALF_BAR),
            (x + HALF_SYMBOL, y + HALF_BAR),
        ];
        canvas.area.draw(&Rectangle::new(corners, style))?;
    }
    Ok(())
}

/// Returns the legend names and styles for the measured and predicted bars.
fn bar_styles(tone: Tone) -> [(&'static str, ShapeStyle); 2] {
    [
        ("measured", tone.color().filled()),
        ("predicted", tone.color().mix(0.4).filled()),
    ]
}

fn value_label(value: &LabeledValue) -> Label {
    Font::regular(INK).fit(&value.text, WIDTH * 3 / 10)
}
