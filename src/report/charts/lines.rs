//! Line charts: latency by percentile, staleness after a write, and timelines.

use itertools::Itertools;
use plotters::prelude::*;
use plotters::style::text_anchor::HPos;
use serde::{Deserialize, Serialize};

use edgelag_base::math::log10;

use super::axis::{Axis, TWO_DECADES, Tick};
use super::canvas::{Canvas, Draw, Drawn, TICK_ROW, TITLE_ROW, at_most, band, rows};
use super::layout::{Frame, Point};
use super::legend::{HALF_SYMBOL, Legend};
use super::shape::Shape;
use super::style::{INK, PX, SERIES, SOFT, Tone, stroke};
use super::typography::{Font, LINE};
use super::values::{Quantity, Sample};

/// As many as have a shape and a color of their own.
pub(crate) const MAX_SERIES: usize = Shape::ALL.len();
pub(crate) const MAX_FACETS: usize = 8;
/// The highest quantile on the axis of percentiles.
pub(crate) const LAST_QUANTILE: f64 = 0.999;

const MAX_LINES: usize = 200;
const MAX_SAMPLES: usize = 1_000;
const MAX_INCIDENTS: usize = 200;

/// Summaries show shorter latencies as `<0.1 ms`.
const MIN_LATENCY: f64 = 1e-4;

const MIN_FACET_WIDTH: i32 = 210 * PX;
const FACET_GAP: i32 = 10 * PX;
const MARKER_RADIUS: i32 = 4 * PX;

/// One or more panels with the same axes and one legend.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Lines {
    pub(crate) x: Domain,
    pub(crate) y: Quantity,
    pub(crate) series: Vec<LegendEntry>,
    pub(crate) facets: Vec<Facet>,
}

/// What the horizontal axis measures.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Domain {
    /// From 0 to [`LAST_QUANTILE`]. Each nine gets the same width, as in HdrHistogram.
    Quantile,
    SecondsSinceWrite,
    SecondsOfTrial,
}

/// An entry of the legend.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct LegendEntry {
    pub(crate) text: String,
    /// Without one, the color only tells the series apart.
    pub(crate) tone: Option<Tone>,
}

/// A panel, such as that of one case.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Facet {
    /// Shown if there are several facets.
    pub(crate) name: String,
    /// The start and the end of each fault or peak, which are shaded.
    pub(crate) incidents: Vec<(f64, f64)>,
    pub(crate) lines: Vec<Line>,
}

/// Connected points. A series with gaps has several lines.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct Line {
    /// A position in [`Lines::series`].
    pub(crate) series: usize,
    /// From left to right.
    pub(crate) samples: Vec<Sample>,
}

impl Draw for Lines {
    fn height(&self, width: i32) -> i32 {
        let facet_rows = self.facets().len().div_ceil(self.columns(width));
        self.legend(width).height() + rows(facet_rows, self.facet_height()) + TITLE_ROW
    }

    fn draw<B: DrawingBackend>(&self, canvas: &mut Canvas<B>) -> Drawn<B> {
        let legend = self.legend(canvas.width);
        for (series, (x, y)) in legend.draw(canvas, 0)?.into_iter().enumerate() {
            let ends = [(x - HALF_SYMBOL, y), (x + HALF_SYMBOL, y)];
            canvas
                .area
                .draw(&PathElement::new(ends, stroke(self.color(series), 2.0)))?;
            canvas.area.draw(&self.marker(series, (x, y)))?;
        }

        let (x, y) = (self.x_axis(), self.y_axis());
        let columns = self.columns(canvas.width);
        let pitch = (canvas.width + FACET_GAP) / rows(columns, 1);

        let mut top = legend.height();
        for row in self.facets().chunks(columns) {
            let bottom = top + self.facet_height();
            for (column, facet) in (0..).zip(row) {
                let left = column * pitch;
                let frame = Frame::between((left, top), (left + pitch - FACET_GAP, bottom));
                self.draw_facet(&mut canvas.part(frame), facet, [&x, &y])?;
            }
            top = bottom;
        }

        let title = x.title(match self.x {
            Domain::Quantile => "Percentile",
            Domain::SecondsSinceWrite => "Time since the write",
            Domain::SecondsOfTrial => "Simulated time",
        });
        let title = Font::regular(SOFT).fit(&title, canvas.width);
        canvas.write(
            (canvas.width / 2, top + TITLE_ROW / 2),
            HPos::Center,
            &title,
        )
    }
}

impl Lines {
    pub(super) fn has_several_facets(&self) -> bool {
        self.facets.len() > 1
    }

    fn facets(&self) -> &[Facet] {
        at_most(MAX_FACETS, &self.facets)
    }

    fn lines(&self) -> impl Iterator<Item = &Line> {
        self.facets().iter().flat_map(Facet::lines)
    }

    fn columns(&self, width: i32) -> usize {
        self.facets
            .len()
            .min((width / MIN_FACET_WIDTH) as usize)
            .max(1)
    }

    fn facet_height(&self) -> i32 {
        if self.has_several_facets() {
            175 * PX
        } else {
            260 * PX
        }
    }

    fn legend(&self, width: i32) -> Legend {
        let series = at_most(MAX_SERIES, &self.series).iter();
        Legend::new(series.map(|it| it.text.as_str()), width)
    }

    fn color(&self, series: usize) -> RGBColor {
        let tone = self.series.get(series).and_then(|it| it.tone);
        match tone {
            // Gray would fade into the shading of a fault.
            Some(Tone::Neutral) => INK,
            Some(tone) => tone.color(),
            None => SERIES[series % MAX_SERIES],
        }
    }

    fn marker(&self, series: usize, at: Point) -> Polygon<Point> {
        Shape::ALL[series % MAX_SERIES].at(at, MARKER_RADIUS, self.color(series))
    }

    fn x_axis(&self) -> Axis {
        let times = self.lines().flat_map(Line::samples).map(|it| it.x);
        let end = times.fold(0.0, f64::max);

        match self.x {
            Domain::Quantile => {
                let ticks = [
                    (0.5, "p50"),
                    (0.9, "p90"),
                    (0.99, "p99"),
                    (LAST_QUANTILE, "p99.9"),
                ];
                let ticks = ticks.map(|(quantile, label)| Tick::new(nines(quantile), label));
                Axis::with_ticks(0.0..nines(LAST_QUANTILE), ticks.to_vec())
            }
            Domain::SecondsSinceWrite => {
                // On a linear axis, a line that falls much sooner than another would be invisible.
                let soonest = self.lines().filter_map(Line::half_life).fold(end, f64::min);
                if end > TWO_DECADES * soonest {
                    return Axis::logarithmic(Quantity::Seconds, soonest / 2.0, end);
                }
                Axis::linear(Quantity::Seconds, 1.05 * end, 7)
            }
            Domain::SecondsOfTrial => {
                let steps = if self.has_several_facets() { 3 } else { 6 };
                Axis::linear(Quantity::Seconds, end, steps).ending_at(1.15 * end)
            }
        }
    }

    fn y_axis(&self) -> Axis {
        let values = self.lines().flat_map(Line::samples).map(|it| it.y);
        let (lowest, highest) = values.minmax().into_option().unwrap_or_default();
        if self.x == Domain::Quantile {
            return Axis::logarithmic(self.y, lowest.max(MIN_LATENCY), highest);
        }
        Axis::linear(
            self.y,
            highest,
            if self.has_several_facets() { 4 } else { 5 },
        )
    }

    fn draw_facet<B: DrawingBackend>(
        &self,
        canvas: &mut Canvas<B>,
        facet: &Facet,
        [x, y]: [&Axis; 2],
    ) -> Drawn<B> {
        let mut top = 16 * PX;
        if self.has_several_facets() {
            let name = Font::bold(INK).fit(&facet.name, canvas.width);
            canvas.write((0, top), HPos::Left, &name)?;
            top += LINE + 6 * PX;
        }
        let frame = canvas.frame_for(top..self.facet_height() - TICK_ROW, x, y);
        let mut panel = canvas.panel(frame, x, y)?;

        for &(from, to) in at_most(MAX_INCIDENTS, &facet.incidents) {
            let [left, right] = [from, to].map(|time| canvas.locate(&panel, (time, 0.0)).0);
            // Even the shortest one stays visible.
            let shaded = Frame {
                left,
                right: right.max(left + 2 * PX),
                ..frame
            };
            canvas.fill(shaded, Tone::Neutral.color().mix(0.15))?;
        }

        for line in facet.lines() {
            let mut samples = line.samples().to_vec();
            if self.x == Domain::Quantile {
                for sample in &mut samples {
                    sample.x = nines(sample.x);
                }
            }

            let color = self.color(line.series);
            if samples.iter().any(|it| it.interval.is_some()) {
                panel.draw_series([band(&samples, color)])?;
            }
            let points = samples.iter().map(|it| canvas.locate(&panel, (it.x, it.y)));
            let points = points.dedup().collect_vec();
            canvas
                .area
                .draw(&PathElement::new(points.clone(), stroke(color, 2.0)))?;
            for at in self.marked_points(line.series, &points, frame) {
                canvas.area.draw(&self.marker(line.series, at))?;
            }
        }
        Ok(())
    }

    /// A few of the points, unless the line needs none. The series take turns, so that each has visible
    /// markers even where their lines coincide.
    fn marked_points(&self, series: usize, points: &[Point], frame: Frame) -> Vec<Point> {
        const MARKERS: i32 = 4;

        if self.series.len() == 1 && points.len() > 1 {
            return Vec::new();
        }

        let spacing = frame.width() / MARKERS;
        let turn = spacing / rows(self.series.len().clamp(1, MAX_SERIES), 1);
        let first = frame.left + rows(series % MAX_SERIES, turn) + turn / 2;

        let nearest = |target: i32| points.iter().min_by_key(|(x, _)| (x - target).abs());
        let marked = (0..MARKERS).filter_map(|marker| nearest(first + marker * spacing));
        marked.copied().dedup().collect()
    }
}

impl Facet {
    fn lines(&self) -> &[Line] {
        at_most(MAX_LINES, &self.lines)
    }
}

impl Line {
    fn samples(&self) -> &[Sample] {
        at_most(MAX_SAMPLES, &self.samples)
    }

    /// Where it has fallen below half of its first value.
    fn half_life(&self) -> Option<f64> {
        let half = self.samples.first()?.y / 2.0;
        let reached = self.samples().iter().find(|it| it.x > 0.0 && it.y < half)?;
        Some(reached.x)
    }
}

/// 1 for 90%, 2 for 99%, and so on.
fn nines(quantile: f64) -> f64 {
    -log10(1.0 - quantile.min(LAST_QUANTILE))
}
