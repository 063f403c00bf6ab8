//! Plots a metric against a swept setting, marking the threshold and the recommended value.

use plotters::prelude::*;
use plotters::style::text_anchor::HPos;
use serde::{Deserialize, Serialize};

use edgelag_base::math::log10;

use super::axis::{Axis, LOG_SCALE, TWO_DECADES, Tick};
use super::canvas::{
    Canvas, Draw, DrawResult, Panel, TICK_ROW, TITLE_ROW, at_most, confidence_band,
};
use super::layout::{LabelPosition, Point, Rect};
use super::style::{INK, MUTED, PX, Tone, WIDTH, stroke};
use super::typography::{Font, LINE_HEIGHT};
use super::values::{AxisQuantity, LabeledValue, Limit, SeriesPoint};

const MAX_POINTS: usize = 1_000;
/// Above this many points, only the recommended and off-scale points get markers. This also caps
/// the number of value labels.
const MAX_DOTS: usize = 30;
const TOP: i32 = 28 * PX;
const BOTTOM: i32 = 250 * PX;
/// The y-axis normally extends to at least `HEADROOM` times the threshold. Outliers far above an
/// upper limit may go off scale, so that they don't flatten the values near the limit.
const HEADROOM: f64 = 1.5;

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct SettingChart {
    /// The x-axis title, such as `TTL`.
    pub(crate) name: String,
    pub(crate) quantity: AxisQuantity,
    pub(crate) tone: Tone,
    pub(crate) limit: Option<Limit>,
    /// Sorted by ascending setting value.
    pub(crate) points: Vec<SettingPoint>,
}

/// One setting value and the metric measured there.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct SettingPoint {
    pub(crate) at: f64,
    /// The formatted setting value, such as `60 s`.
    pub(crate) name: String,
    pub(crate) value: LabeledValue,
    /// Whether the metric fails its threshold.
    pub(crate) misses: bool,
    /// Whether this is the setting that the summary recommends.
    pub(crate) is_chosen: bool,
}

/// A `SettingPoint` in axis coordinates.
struct Dot<'a> {
    point: &'a SettingPoint,
    x: f64,
    /// `None` if the value is above the top of the y-axis.
    y: Option<f64>,
}

impl Draw for SettingChart {
    fn height(&self, _width: i32) -> i32 {
        BOTTOM + TICK_ROW + TITLE_ROW
    }

    fn draw<B: DrawingBackend>(&self, canvas: &mut Canvas<B>) -> DrawResult<B> {
        let y = self.metric_axis();
        let dots = self.dots(&y);
        let x = setting_axis(&dots);
        let frame = canvas.frame_for(TOP..BOTTOM, &x, &y);
        let mut panel = canvas.panel(frame, &x, &y)?;
        let mut title = self.name.clone();
        if self.is_logarithmic() {
            title += &format!(" ({LOG_SCALE})");
        }
        canvas.draw_x_title(frame, &title)?;

        if y.is_logarithmic() {
            let scale_label = Font::regular(MUTED).fit(LOG_SCALE, WIDTH);
            canvas.write((0, LINE_HEIGHT / 2), HPos::Left, &scale_label)?;
        }
        if let Some(limit) = &self.limit {
            canvas.horizontal_limit(&mut panel, limit)?;
        }
        self.draw_line(canvas, &mut panel, &dots)?;
        let mut order = by_priority(&dots);
        for dot in order.iter().rev() {
            self.draw_dot(canvas, &mut panel, dot)?;
        }

        // A search for the best setting produces tightly clustered dots as it converges, so keep
        // only one label per cluster.
        let mut labeled_areas: Vec<Rect> = Vec::new();
        order.retain(|dot| {
            let area = Rect::around(dot.locate(canvas, &panel), 8 * PX);
            let is_clear = !labeled_areas.iter().any(|other| other.overlaps(area));
            labeled_areas.extend(is_clear.then_some(area));
            is_clear
        });

        // Label placement is greedy, so go in priority order: the recommended value, the threshold,
        // then the rest.
        let chosen_count = order.iter().filter(|dot| dot.point.is_chosen).count();
        for dot in &order[..chosen_count] {
            label_dot(canvas, &panel, dot)?;
        }
        if let Some(limit) = &self.limit {
            let (_, level) = canvas.locate(&panel, (x.low(), limit.at));
            let label = Font::regular(INK).fit(&limit.label, frame.width() - 12 * PX);
            canvas.label_line((frame.left, level), (frame.right, level), &label)?;
        }
        for dot in at_most(MAX_DOTS, &order[chosen_count..]) {
            label_dot(canvas, &panel, dot)?;
        }
        Ok(())
    }
}

impl SettingChart {
    fn visible_points(&self) -> &[SettingPoint] {
        at_most(MAX_POINTS, &self.points)
    }

    fn is_logarithmic(&self) -> bool {
        let positive: Vec<f64> = self.settings().filter(|&at| at > 0.0).collect();
        let [first, _, .., last] = positive[..] else {
            return false;
        };

        // The median check keeps evenly spaced values on a linear axis, even if the first is tiny.
        last > TWO_DECADES * first && positive[positive.len() / 2] < last / 4.0
    }

    fn settings(&self) -> impl Iterator<Item = f64> {
        self.visible_points().iter().map(|point| point.at)
    }

    fn metric_axis(&self) -> Axis {
        let mut values: Vec<f64> = self
            .visible_points()
            .iter()
            .filter_map(|point| point.value.number)
            .collect();
        let Some(limit) = &self.limit else {
            return Axis::for_values(self.quantity, &values, 5);
        };

        let axis_max = HEADROOM * limit.at;
        let any_within_limit = values.iter().any(|&value| value <= limit.at);
        if !limit.is_minimum && limit.at > 0.0 && any_within_limit {
            values.retain(|&value| value <= 2.0 * axis_max);
        }

        let is_fraction = self.quantity == AxisQuantity::Share;
        values.push(if is_fraction {
            axis_max.min(limit.at.max(1.0))
        } else {
            axis_max
        });
        Axis::for_values(self.quantity, &values, 5)
    }

    fn dots(&self, y: &Axis) -> Vec<Dot<'_>> {
        let is_logarithmic = self.is_logarithmic();

        // A log axis can't show zero, so plot it one decade below the smallest positive value.
        let min_positive = self
            .settings()
            .filter(|&at| at > 0.0)
            .fold(f64::MAX, f64::min);
        let position = |at: f64| {
            if is_logarithmic {
                log10(at.max(min_positive / 10.0))
            } else {
                at
            }
        };

        self.visible_points()
            .iter()
            .map(|point| Dot {
                point,
                x: position(point.at),
                y: point.value.number.filter(|&number| number <= y.high()),
            })
            .collect()
    }

    /// Draws the line and its confidence band. The line breaks at off-scale or unbounded values,
    /// where its slope would be misleading.
    fn draw_line<B: DrawingBackend>(
        &self,
        canvas: &mut Canvas<B>,
        panel: &mut Panel<B>,
        dots: &[Dot],
    ) -> DrawResult<B> {
        for segment in dots.split(Dot::is_off_scale) {
            let samples: Vec<SeriesPoint> = segment.iter().filter_map(Dot::series_point).collect();
            let points: Vec<(f64, f64)> =
                samples.iter().map(|sample| (sample.x, sample.y)).collect();
            if points.len() > 1 {
                panel.draw_series([confidence_band(&samples, self.tone.color())])?;
                canvas.draw_curve(panel, &points, stroke(self.tone.color(), 2.5))?;
            }
        }
        Ok(())
    }

    fn draw_dot<B: DrawingBackend>(
        &self,
        canvas: &mut Canvas<B>,
        panel: &mut Panel<B>,
        dot: &Dot,
    ) -> DrawResult<B> {
        let at = dot.locate(canvas, panel);
        let tone = if dot.point.misses {
            Tone::Failed
        } else {
            self.tone
        };

        if dot.is_off_scale() {
            let (x, y) = at;
            let arrow = [
                (x, y - 6 * PX),
                (x + 6 * PX, y + 5 * PX),
                (x - 6 * PX, y + 5 * PX),
            ];
            canvas.area.draw(&Polygon::new(arrow, tone.color()))?;
        } else if dot.point.is_chosen {
            let foot = (dot.x, panel.y_range().start);
            let top = (dot.x, dot.y.unwrap_or_default());
            canvas.draw_curve(panel, &[top, foot], stroke(INK, 1.0))?;
            canvas.area.draw(&Circle::new(at, 6 * PX, INK.filled()))?;
        } else if self.visible_points().len() <= MAX_DOTS {
            canvas
                .area
                .draw(&Circle::new(at, 4 * PX, tone.color().filled()))?;
        }

        let text = format!("{}: {}", dot.point.name, dot.point.value.with_interval());
        canvas.layout.add_mark(Rect::around(at, 6 * PX));
        canvas.tooltip(Rect::around(at, 12 * PX), text);
        Ok(())
    }
}

impl Dot<'_> {
    /// Returns true if the value is above the y-axis range, or is only a lower bound ("at least")
    /// with no confidence interval.
    fn is_off_scale(&self) -> bool {
        self.y.is_none() || (self.point.value.is_at_least && self.point.value.bounds.is_none())
    }

    fn series_point(&self) -> Option<SeriesPoint> {
        Some(SeriesPoint {
            x: self.x,
            y: self.y?,
            interval: self.point.value.bounds,
        })
    }

    fn locate<B: DrawingBackend>(&self, canvas: &Canvas<B>, panel: &Panel<B>) -> Point {
        canvas.locate(panel, (self.x, self.y.unwrap_or(panel.y_range().end)))
    }
}

/// Sorts dots by label priority: the recommended value, values above the y-axis range, the
/// endpoints, then the rest.
fn by_priority<'a, 'p>(dots: &'a [Dot<'p>]) -> Vec<&'a Dot<'p>> {
    let mut order: Vec<(usize, &Dot)> = dots.iter().enumerate().collect();
    order.sort_by_key(|&(index, dot)| {
        let is_end = index == 0 || index + 1 == dots.len();
        (!dot.point.is_chosen, dot.y.is_some(), !is_end)
    });
    order.into_iter().map(|(_, dot)| dot).collect()
}

/// Builds the x-axis, with a tick at each simulated value.
fn setting_axis(dots: &[Dot]) -> Axis {
    let first = dots.first().map_or(0.0, |dot| dot.x);
    let last = dots.last().map_or(0.0, |dot| dot.x);
    let padding = if last > first {
        (last - first) / 11.0
    } else {
        first.abs().max(1.0)
    };

    let ticks = by_priority(dots)
        .into_iter()
        .map(|dot| Tick::new(dot.x, &dot.point.name));
    Axis::with_ticks(first - padding..last + padding, ticks.collect())
}

fn label_dot<B: DrawingBackend>(
    canvas: &mut Canvas<B>,
    panel: &Panel<B>,
    dot: &Dot,
) -> DrawResult<B> {
    let font = if dot.point.is_chosen {
        Font::bold(INK)
    } else if dot.point.misses {
        Font::regular(Tone::Failed.ink())
    } else {
        Font::regular(INK)
    };

    let SettingPoint {
        name,
        value,
        is_chosen,
        ..
    } = dot.point;
    let text = if *is_chosen {
        format!("{} at {name}", value.text)
    } else {
        value.text.clone()
    };
    let label = font.fit(&text, WIDTH / 2);
    canvas.label(dot.locate(canvas, panel), &LabelPosition::AROUND, &label)?;
    Ok(())
}
