//! The share of broken flows over a time that the user can choose, with its present value, the
//! recommended one, and the limit of a goal.

use plotters::prelude::*;
use serde::{Deserialize, Serialize};

use super::axis::{Axis, TWO_DECADES};
use super::canvas::{Canvas, Draw, Drawn, Panel, TICK_ROW, TITLE_ROW, at_most, band};
use super::layout::Spot;
use super::style::{INK, PX, SOFT, Tone, WIDTH, stroke};
use super::typography::Font;
use super::values::{Limit, Quantity, Sample};
use crate::text::numbers::exact_time;

const MAX_SAMPLES: usize = 1_000;
/// Above the panel, there is a row for the labels of the two times.
const TOP: i32 = 28 * PX;
const BOTTOM: i32 = 250 * PX;

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct NeededTime {
    /// The title of the horizontal axis, such as `Wait before step 2`.
    pub(crate) name: String,
    /// The share by seconds, in ascending order. Beyond its end, it stays the same.
    pub(crate) curve: Vec<Sample>,
    pub(crate) limit: Option<Limit>,
    pub(crate) present: TimeMark,
    pub(crate) chosen: TimeMark,
}

/// A value of the time.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct TimeMark {
    /// In seconds.
    pub(crate) at: f64,
    /// Such as `now 10 min`.
    pub(crate) label: String,
}

impl Draw for NeededTime {
    fn height(&self) -> i32 {
        BOTTOM + TICK_ROW + TITLE_ROW
    }

    fn draw<B: DrawingBackend>(&self, canvas: &mut Canvas<B>) -> Drawn<B> {
        let x = self.time_axis();
        let y = self.share_axis();
        let frame = Canvas::<B>::frame_for(TOP..BOTTOM, &x, &y);
        let mut panel = canvas.panel(frame, &x, &y)?;
        let scale = if x.is_logarithmic() {
            ", logarithmic"
        } else {
            ""
        };
        canvas.x_title(frame, &format!("{}{scale}", self.name))?;

        if let Some(limit) = &self.limit {
            canvas.horizontal_limit(&mut panel, limit)?;
        }
        let mut curve = self.samples().to_vec();
        curve.extend(curve.last().map(|&last| Sample {
            x: x.high(),
            ..last
        }));
        let points: Vec<(f64, f64)> = curve.iter().map(|sample| (sample.x, sample.y)).collect();
        panel.draw_series([band(&curve, Tone::Failed)])?;
        canvas.curve(&mut panel, &points, stroke(Tone::Failed.colour(), 2.5))?;

        let upright = |mark: &TimeMark| [(mark.at, y.low()), (mark.at, y.high())];
        canvas.dashes(&mut panel, upright(&self.present))?;
        canvas.curve(&mut panel, &upright(&self.chosen), stroke(INK, 1.5))?;
        label_mark(canvas, &panel, &self.chosen, Font::bold(INK))?;
        label_mark(canvas, &panel, &self.present, Font::regular(SOFT))?;

        if let Some(limit) = &self.limit {
            let (_, level) = canvas.locate(&panel, (x.low(), limit.at));
            let label = Font::regular(INK).fit(&limit.label, frame.width() - 12 * PX);
            canvas.label_line((frame.left, level), (frame.right, level), &label)?;
        }
        canvas.tooltips_of_shares(&panel, frame, &curve, |seconds, share| {
            format!("With {}: {share} break", exact_time(seconds))
        });
        Ok(())
    }
}

impl NeededTime {
    fn samples(&self) -> &[Sample] {
        at_most(MAX_SAMPLES, &self.curve)
    }

    /// Logarithmic if the curve has done half of its fall in the first hundredth of the time.
    fn time_axis(&self) -> Axis {
        let samples = self.samples();
        let ends = samples.first().zip(samples.last());
        let (first, last) = ends.map_or((0.0, 0.0), |(first, last)| (first.y, last.y));
        let longest = samples.last().map_or(0.0, |sample| sample.x);
        let end = longest.max(self.present.at).max(self.chosen.at);

        let time_of = |share_of_fall: f64| {
            let level = first - share_of_fall * (first - last);
            let reached = samples.iter().find(|it| it.x > 0.0 && it.y <= level);
            reached.map_or(end, |sample| sample.x)
        };
        if end > TWO_DECADES * time_of(0.5) {
            return Axis::logarithmic(Quantity::Seconds, time_of(0.05), end);
        }
        Axis::linear(Quantity::Seconds, 1.1 * end, 7)
    }

    fn share_axis(&self) -> Axis {
        // A very wide interval must not flatten the curve.
        let shares = self
            .samples()
            .iter()
            .map(|sample| sample.high.min(2.0 * sample.y).max(sample.y));
        let limit = self.limit.as_ref().map_or(0.0, |limit| 1.2 * limit.at);
        Axis::linear(Quantity::Share, shares.fold(limit, f64::max).min(1.0), 5)
    }
}

/// Writes the label above the line of a mark or, if another one is there, beside it.
fn label_mark<B: DrawingBackend>(
    canvas: &mut Canvas<B>,
    panel: &Panel<B>,
    mark: &TimeMark,
    font: Font,
) -> Drawn<B> {
    const SPOTS: [Spot; 7] = [
        Spot::new(0, -14),
        Spot::new(1, -14),
        Spot::new(-1, -14),
        Spot::new(6, 14),
        Spot::new(-6, 14),
        Spot::new(6, 36),
        Spot::new(-6, 36),
    ];

    let top = canvas.locate(panel, (mark.at, panel.y_range().end));
    canvas.label(top, &SPOTS, &font.fit(&mark.label, WIDTH / 2))?;
    Ok(())
}
