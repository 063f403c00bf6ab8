//! The distribution of latency: the share of the operations in each class of times.

use plotters::prelude::*;
use plotters::style::text_anchor::HPos;
use serde::{Deserialize, Serialize};

use super::axis::{Axis, Tick};
use super::canvas::{Canvas, Draw, Drawn, TICK_ROW, at_most, rows};
use super::layout::{Frame, Spot};
use super::style::{INK, PX, SOFT, Tone, WIDTH};
use super::typography::{Font, LINE};
use super::values::Value;

const MAX_HISTOGRAMS: usize = 6;
const MAX_CLASSES: usize = 12;
const HISTOGRAM_HEIGHT: i32 = 150 * PX;
/// The room above the bars, for the name of the histogram and the value of the highest bar.
const HEAD: i32 = 46 * PX;

/// Histograms below one another, all on one scale.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Latency {
    pub(crate) histograms: Vec<Histogram>,
}

/// The latency of one kind of operation.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct Histogram {
    /// Such as `Reads`.
    pub(crate) name: String,
    /// Such as `p50 4.8 ms, p99 145 ms`.
    pub(crate) percentiles: String,
    /// The first begins at zero, each other where the one before it ends.
    pub(crate) classes: Vec<Class>,
}

/// The operations whose latency lies between two times.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct Class {
    /// Such as `5 ms`; `None` if the class has no end.
    pub(crate) up_to: Option<String>,
    pub(crate) share: Value,
}

impl Draw for Latency {
    fn height(&self) -> i32 {
        rows(self.shown().len().max(1), HISTOGRAM_HEIGHT)
    }

    fn draw<B: DrawingBackend>(&self, canvas: &mut Canvas<B>) -> Drawn<B> {
        let classes = self.shown().iter().flat_map(Histogram::shown);
        let shares = classes.filter_map(|class| class.share.number);
        let y = Axis::with_ticks(0.0..shares.fold(0.0, f64::max), Vec::new());

        let mut top = 0;
        for histogram in self.shown() {
            histogram.draw_name(canvas, top)?;
            histogram.draw_bars(canvas, top, &y)?;
            top += HISTOGRAM_HEIGHT;
        }
        Ok(())
    }
}

impl Latency {
    fn shown(&self) -> &[Histogram] {
        at_most(MAX_HISTOGRAMS, &self.histograms)
    }
}

impl Histogram {
    fn shown(&self) -> &[Class] {
        at_most(MAX_CLASSES, &self.classes)
    }

    fn draw_name<B: DrawingBackend>(&self, canvas: &mut Canvas<B>, top: i32) -> Drawn<B> {
        let y = top + LINE / 2 + PX;
        let name = Font::bold(INK).fit(&self.name, WIDTH * 11 / 20);
        let indent = name.width() + 8 * PX;
        let percentiles = Font::regular(SOFT).fit(&self.percentiles, WIDTH - indent);

        canvas.write((0, y), HPos::Left, &name)?;
        canvas.write((indent, y), HPos::Left, &percentiles)
    }

    fn draw_bars<B: DrawingBackend>(&self, canvas: &mut Canvas<B>, top: i32, y: &Axis) -> Drawn<B> {
        let x = self.class_axis();
        let bottom = top + HISTOGRAM_HEIGHT - TICK_ROW - 10 * PX;
        let frame = Canvas::<B>::frame_for(top + HEAD..bottom, &x, y);
        let mut panel = canvas.panel(frame, &x, y)?;

        let mut from = "0";
        for (position, class) in self.shown().iter().enumerate() {
            let times = match &class.up_to {
                Some(up_to) => format!("{from} to {up_to}"),
                None => format!("More than {from}"),
            };
            from = class.up_to.as_deref().unwrap_or_default();
            let Some(share) = class.share.number.filter(|&share| share > 0.0) else {
                continue;
            };

            let start = position as f64;
            let corners = [(start + 0.03, 0.0), (start + 0.97, share)];
            panel.draw_series([Rectangle::new(corners, Tone::Neutral.colour().filled())])?;

            let label = Font::regular(INK).fit(&class.share.text, WIDTH / 4);
            let end = canvas.locate(&panel, (start + 0.5, share));
            canvas.label(end, &[Spot::new(0, -11), Spot::new(0, -30)], &label)?;

            let column = Frame::between(
                canvas.locate(&panel, (start, 0.0)),
                canvas.locate(&panel, (start + 1.0, y.high())),
            );
            canvas.tooltip(column, format!("{times}: {}", class.share.with_interval()));
        }
        Ok(())
    }

    /// All classes are equally wide, and ticks stand at their ends.
    fn class_axis(&self) -> Axis {
        let mut ticks = vec![Tick::new(0.0, "0")];
        for (position, class) in self.shown().iter().enumerate() {
            let label = class.up_to.as_deref().unwrap_or("more");
            ticks.push(Tick::new(position as f64 + 1.0, label));
        }
        Axis::with_ticks(0.0..self.shown().len() as f64, ticks)
    }
}
