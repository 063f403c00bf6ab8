//! Named values as horizontal bars.

use plotters::prelude::*;
use plotters::style::text_anchor::HPos;
use serde::{Deserialize, Serialize};

use super::axis::Axis;
use super::canvas::{Canvas, Draw, Drawn, at_most, rows};
use super::layout::{Frame, Spot};
use super::style::{INK, PX, SOFT, Tone, WIDTH};
use super::typography::{Font, Label};
use super::values::Value;

const MAX_BARS: usize = 24;
const ROW: i32 = 30 * PX;
const GAP: i32 = 8 * PX;

/// Bars from zero, in the order of their list.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Bars {
    pub(crate) tone: Tone,
    pub(crate) bars: Vec<Bar>,
}

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct Bar {
    pub(crate) name: String,
    /// An infinite one is as long as there is room.
    pub(crate) value: Value,
    /// Follows the value if there is room, such as `has a replica`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(crate) remark: String,
}

impl Draw for Bars {
    fn height(&self) -> i32 {
        rows(self.shown().len().max(1), ROW)
    }

    fn draw<B: DrawingBackend>(&self, canvas: &mut Canvas<B>) -> Drawn<B> {
        let bars = self.shown();
        let widest =
            |label: fn(&Bar) -> Label| bars.iter().map(|bar| label(bar).width()).max().unwrap_or(0);
        let numbers = bars.iter().filter_map(|bar| bar.value.number);
        let x = Axis::with_ticks(0.0..numbers.fold(0.0, f64::max), Vec::new());
        let y = Axis::with_ticks(0.0..bars.len() as f64, Vec::new());

        let mut panel = ChartBuilder::on(&canvas.area)
            .margin_left(widest(Bar::name_label) + GAP)
            .margin_right(widest(Bar::value_label) + GAP)
            .build_cartesian_2d(x.clone(), y)?;

        for (position, bar) in bars.iter().enumerate() {
            let middle = (bars.len() - position) as f64 - 0.5;
            let length = bar.value.number.unwrap_or(x.high());
            let corners = [(0.0, middle - 0.25), (length, middle + 0.25)];
            panel.draw_series([Rectangle::new(corners, self.tone.colour().filled())])?;

            let (end, y) = canvas.locate(&panel, (length, middle));
            let value = bar.value_label();
            let remark = Font::regular(SOFT).fit(&bar.remark, WIDTH);
            canvas.write((0, y), HPos::Left, &bar.name_label())?;
            canvas.write((end + GAP - PX, y), HPos::Left, &value)?;
            canvas.label((end + GAP + value.width(), y), &[Spot::new(6, 0)], &remark)?;

            let row = Frame::between((0, y - ROW / 2), (WIDTH, y + ROW / 2));
            canvas.tooltip(row, format!("{}: {}", bar.name, bar.value.with_interval()));
        }
        Ok(())
    }
}

impl Bars {
    fn shown(&self) -> &[Bar] {
        at_most(MAX_BARS, &self.bars)
    }
}

impl Bar {
    fn name_label(&self) -> Label {
        Font::regular(INK).fit(&self.name, WIDTH * 2 / 5)
    }

    fn value_label(&self) -> Label {
        Font::regular(INK).fit(&self.value.text, WIDTH / 3)
    }
}
