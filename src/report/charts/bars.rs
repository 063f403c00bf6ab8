//! Horizontal bar charts with confidence interval whiskers.

use plotters::prelude::*;
use plotters::style::text_anchor::HPos;
use serde::{Deserialize, Serialize};

use super::axis::Axis;
use super::canvas::{Canvas, Draw, DrawResult, at_most, rows};
use super::layout::Rect;
use super::style::{INK, PX, Tone, WIDTH, stroke};
use super::typography::{Font, LINE_HEIGHT, Label};
use super::values::LabeledValue;

const MAX_BARS: usize = 30;

const GAP: i32 = 8 * PX;
const HALF_BAR: i32 = 7 * PX;

/// A bar chart with a zero baseline. Bars are drawn top to bottom in list order.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Bars {
    pub(crate) tone: Tone,
    pub(crate) bars: Vec<Bar>,
}

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct Bar {
    pub(crate) name: String,
    /// The value to plot. If it's infinite, the bar fills the available width.
    pub(crate) value: LabeledValue,
}

impl Draw for Bars {
    fn height(&self, _width: i32) -> i32 {
        self.visible_bars()
            .iter()
            .map(Bar::height)
            .sum::<i32>()
            .max(LINE_HEIGHT)
    }

    fn draw<B: DrawingBackend>(&self, canvas: &mut Canvas<B>) -> DrawResult<B> {
        let bars = self.visible_bars();
        let names = bars.iter().flat_map(Bar::name_lines);
        let left = names.map(|label| label.width()).max().unwrap_or(0) + GAP;
        let values = bars.iter().flat_map(Bar::value_lines);
        let right = canvas.width - values.map(|label| label.width()).max().unwrap_or(0) - GAP;

        let scale = self.scale();
        let x = |number: f64| scale.map(&number, (left, right));

        let mut top = 0;
        for bar in bars {
            bar.draw(canvas, top, self.tone, x)?;
            top += bar.height();
        }
        Ok(())
    }
}

impl Bars {
    fn visible_bars(&self) -> &[Bar] {
        at_most(MAX_BARS, &self.bars)
    }

    /// Builds an axis that covers the confidence intervals, capped at 1.5 times the longest bar so
    /// that whiskers can't dwarf the bars.
    fn scale(&self) -> Axis {
        let values = self.visible_bars().iter().map(|bar| &bar.value);
        let longest = values
            .clone()
            .filter_map(|value| value.number)
            .fold(0.0, f64::max);
        let upper_bounds = values.filter_map(|value| Some(value.bounds?.1));
        Axis::with_ticks(
            0.0..upper_bounds.fold(longest, f64::max).min(1.5 * longest),
            Vec::new(),
        )
    }
}

impl Bar {
    fn name_lines(&self) -> Vec<Label> {
        Font::regular(INK).wrap(&self.name, WIDTH * 2 / 5, 4)
    }

    fn value_lines(&self) -> Vec<Label> {
        Font::regular(INK).wrap(&self.value.text, WIDTH * 3 / 10, 2)
    }

    fn height(&self) -> i32 {
        let lines = self.name_lines().len().max(self.value_lines().len());
        rows(lines.max(1), LINE_HEIGHT) + GAP
    }

    /// Draws the bar with its whisker and labels. `x` maps a value to a horizontal position.
    fn draw<B: DrawingBackend>(
        &self,
        canvas: &mut Canvas<B>,
        top: i32,
        tone: Tone,
        x: impl Fn(f64) -> i32,
    ) -> DrawResult<B> {
        let y = top + self.height() / 2;

        let value = &self.value;
        let mut end = x(value.number.unwrap_or(f64::INFINITY));
        let bar = Rect::between((x(0.0), y - HALF_BAR), (end.max(x(0.0) + PX), y + HALF_BAR));
        canvas.fill(bar, tone.color().mix(0.7))?;

        if let Some((low, high)) = value.bounds {
            let whisker = [(x(low), y), (x(high), y)];
            canvas
                .area
                .draw(&PathElement::new(whisker, stroke(INK, 1.5)))?;
            end = end.max(x(high));
        }
        let row = Rect::between((0, top), (canvas.width, top + self.height()));
        canvas.tooltip(row, format!("{}: {}", self.name, value.with_interval()));

        for (left, lines) in [(0, self.name_lines()), (end + GAP - PX, self.value_lines())] {
            canvas.write_lines(
                (left, y - rows(lines.len(), LINE_HEIGHT) / 2),
                HPos::Left,
                &lines,
            )?;
        }
        Ok(())
    }
}
