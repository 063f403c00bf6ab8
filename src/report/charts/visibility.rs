//! Old and new value, over the time since a write.

use plotters::prelude::*;
use serde::{Deserialize, Serialize};

use super::axis::{Axis, TWO_DECADES};
use super::canvas::{Canvas, Draw, Drawn, Panel, TICK_ROW, TITLE_ROW, at_most, band};
use super::layout::{Frame, Spot};
use super::style::{INK, PX, SOFT, Tone, WIDTH, stroke};
use super::typography::Font;
use super::values::{Quantity, Sample, Value};
use crate::text::numbers::{exact_time, percent};

const MAX_SAMPLES: usize = 1_000;
/// An area that is nowhere higher than this needs no name.
const VISIBLE_SHARE: f64 = 0.03;
/// Above the panel, there is a row for the name of an area that is too small for it.
const TOP: i32 = 24 * PX;
const BOTTOM: i32 = 250 * PX;

/// The share of the cities that return the new value.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Visibility {
    /// By seconds since the commit, in ascending order.
    pub(crate) curve: Vec<Sample>,
    /// The longest time for which an old value was seen.
    pub(crate) longest: Option<Value>,
}

impl Draw for Visibility {
    fn height(&self) -> i32 {
        BOTTOM + TICK_ROW + TITLE_ROW
    }

    fn draw<B: DrawingBackend>(&self, canvas: &mut Canvas<B>) -> Drawn<B> {
        let x = self.time_axis();
        let y = Axis::linear(Quantity::Share, 1.0, 2);
        let frame = Canvas::<B>::frame_for(TOP..BOTTOM, &x, &y);
        let mut panel = canvas.panel(frame, &x, &y)?;
        let scale = if x.is_logarithmic() {
            ", logarithmic"
        } else {
            ""
        };
        canvas.x_title(frame, &format!("Time since the write{scale}"))?;

        let curve = self.curve_until(x.high());
        let points: Vec<(f64, f64)> = curve.iter().map(|sample| (sample.x, sample.y)).collect();
        panel.draw_series(AreaSeries::new(points.clone(), 1.0, Tone::Old.tint()))?;
        panel.draw_series(AreaSeries::new(points.clone(), 0.0, Tone::New.tint()))?;
        panel.draw_series([band(&curve, Tone::New)])?;
        canvas.curve(&mut panel, &points, stroke(Tone::New.colour(), 2.5))?;

        self.draw_longest(canvas, &mut panel)?;
        draw_unobserved(canvas, &mut panel, &curve)?;
        draw_start(canvas, &panel, &curve)?;
        name_area(canvas, &panel, &curve, frame, Tone::Old)?;
        if curve.iter().any(|sample| sample.y > VISIBLE_SHARE) {
            name_area(canvas, &panel, &curve, frame, Tone::New)?;
        }
        canvas.tooltips_of_shares(&panel, frame, &curve, |seconds, share| {
            format!("After {}: {share} new", exact_time(seconds))
        });
        Ok(())
    }
}

impl Visibility {
    fn samples(&self) -> &[Sample] {
        at_most(MAX_SAMPLES, &self.curve)
    }

    /// Logarithmic if most of the change is over in the first hundredth of the time.
    fn time_axis(&self) -> Axis {
        let samples = self.samples();
        let longest = self.longest.as_ref().and_then(|value| value.number);
        let last = samples.last().map_or(0.0, |sample| sample.x);
        let end = last.max(longest.unwrap_or(0.0));

        let start = samples.first().map_or(0.0, |sample| sample.y);
        let time_of = |share_of_change: f64| {
            let level = start + share_of_change * (1.0 - start);
            let reached = samples
                .iter()
                .find(|sample| sample.x > 0.0 && sample.y >= level);
            reached.map_or(end, |sample| sample.x)
        };
        if end > TWO_DECADES * time_of(0.5) {
            return Axis::logarithmic(Quantity::Seconds, time_of(0.05), end);
        }

        // A little of the time afterwards shows that the change is over.
        Axis::linear(Quantity::Seconds, 1.1 * end, 7)
    }

    /// Once every city has the new value, that stays so.
    fn curve_until(&self, end: f64) -> Vec<Sample> {
        let mut curve = self.samples().to_vec();
        if let Some(&last) = curve.last()
            && last.y >= 1.0
        {
            curve.push(Sample { x: end, ..last });
        }
        curve
    }

    fn draw_longest<B: DrawingBackend>(
        &self,
        canvas: &mut Canvas<B>,
        panel: &mut Panel<B>,
    ) -> Drawn<B> {
        let Some(longest) = &self.longest else {
            return Ok(());
        };
        let Some(time) = longest.number else {
            return Ok(());
        };

        canvas.dashes(panel, [(time, 0.0), (time, 1.0)])?;
        let label = Font::regular(INK).fit(&format!("max {}", longest.text), WIDTH / 2);
        let spots = [Spot::new(-7, -14), Spot::new(-7, -40), Spot::new(7, -14)];
        canvas.label(canvas.locate(panel, (time, 0.0)), &spots, &label)?;
        Ok(())
    }
}

/// Greys the time after a curve that ends before all cities have the new value.
fn draw_unobserved<B: DrawingBackend>(
    canvas: &mut Canvas<B>,
    panel: &mut Panel<B>,
    curve: &[Sample],
) -> Drawn<B> {
    /// Above this share, the rest is too little to see.
    const NEARLY_ALL: f64 = 0.99;

    let Some(last) = curve.last().filter(|last| last.y < NEARLY_ALL) else {
        return Ok(());
    };
    let end = panel.x_range().end;
    panel.draw_series([Rectangle::new(
        [(last.x, 0.0), (end, 1.0)],
        Tone::Neutral.tint(),
    )])?;

    let (left, y) = canvas.locate(panel, (last.x, 0.7));
    let (right, _) = canvas.locate(panel, (end, 0.7));
    let label = Font::regular(SOFT).fit("not known", WIDTH);
    if label.width() < right - left {
        let spots = [Spot::HERE, Spot::new(-14, 0), Spot::new(14, 0)];
        canvas.label((left.midpoint(right), y), &spots, &label)?;
    }
    Ok(())
}

/// Says how many cities have the new value from the start.
fn draw_start<B: DrawingBackend>(
    canvas: &mut Canvas<B>,
    panel: &Panel<B>,
    curve: &[Sample],
) -> Drawn<B> {
    let Some(first) = curve
        .first()
        .filter(|first| first.x == 0.0 && first.y > 0.0)
    else {
        return Ok(());
    };

    let text = format!("{} new at once", percent(first.y.min(1.0)));
    let label = Font::regular(Tone::New.ink()).fit(&text, WIDTH / 2);
    let at = canvas.locate(panel, (0.0, first.y));
    canvas.label(at, &[Spot::new(8, 16), Spot::new(8, 30)], &label)?;
    Ok(())
}

/// Writes the name of the area above or below the curve where that is high, or else above the panel.
fn name_area<B: DrawingBackend>(
    canvas: &mut Canvas<B>,
    panel: &Panel<B>,
    curve: &[Sample],
    frame: Frame,
    tone: Tone,
) -> Drawn<B> {
    /// Percent of the panel's width, from the side where the area is highest.
    const PLACES: [i32; 6] = [20, 30, 40, 14, 50, 60];

    let is_old = tone == Tone::Old;
    let text = if is_old { "old value" } else { "new value" };
    let label = Font::bold(tone.ink()).fit(text, WIDTH);

    let points: Vec<_> = curve
        .iter()
        .map(|sample| canvas.locate(panel, (sample.x, sample.y)))
        .collect();
    for percent in PLACES {
        let percent = if is_old { percent } else { 85 - percent };
        let x = frame.left + frame.width() * percent / 100;
        let Some(&(_, border)) = points.iter().find(|(curve_x, _)| *curve_x >= x) else {
            continue;
        };

        let y = border.midpoint(if is_old { frame.top } else { frame.bottom });
        let has_room = (y - border).abs() > 11 * PX;
        if has_room && canvas.label((x, y), &[Spot::HERE], &label)? {
            return Ok(());
        }
    }

    let (corner, spot) = if is_old {
        (frame.left, Spot::new(1, -13))
    } else {
        (frame.right, Spot::new(-1, -13))
    };
    canvas.label((corner, frame.top), &[spot], &label)?;
    Ok(())
}
