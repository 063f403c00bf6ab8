//! Line charts: latency by percentile, staleness after a write, and timelines.

use itertools::Itertools;
use plotters::prelude::*;
use plotters::style::text_anchor::HPos;
use serde::{Deserialize, Serialize};

use edgelag_base::math::log10;

use super::axis::{Axis, TWO_DECADES, Tick};
use super::callouts::{Callout, Callouts};
use super::canvas::{
    Canvas, Draw, DrawResult, TICK_ROW, TITLE_ROW, at_most, confidence_band, rows,
};
use super::layout::{Point, Rect, rects_along};
use super::style::{INK, MUTED, PAPER, PX, SERIES, Tone, stroke};
use super::typography::{Font, LINE_HEIGHT};
use super::values::{AxisQuantity, Limit, SeriesPoint};

/// The maximum number of series. Each one needs its own palette color.
pub(crate) const MAX_SERIES: usize = SERIES.len();
pub(crate) const MAX_FACETS: usize = 8;
/// The quantile at the right end of the percentile axis.
pub(crate) const LAST_QUANTILE: f64 = 0.999;

const MAX_LINES: usize = 200;
const MAX_SAMPLES: usize = 1_000;
const MAX_BANDS: usize = 200;
/// The most rows of band names above a panel.
const MAX_NAME_ROWS: usize = 3;

/// The latency axis floor, in seconds. Summaries show anything lower as `<0.1 ms`.
const MIN_LATENCY: f64 = 1e-4;

const MIN_FACET_WIDTH: i32 = 400 * PX;
const MIN_LABEL_WIDTH: i32 = 110 * PX;
const LEADER_WIDTH: i32 = 14 * PX;
const FACET_GAP: i32 = 10 * PX;
const DOT_RADIUS: i32 = 3 * PX;

/// A line chart with one or more facets that share the same axes.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Lines {
    pub(crate) x: Domain,
    pub(crate) y: AxisQuantity,
    pub(crate) series: Vec<LegendEntry>,
    pub(crate) facets: Vec<Facet>,
    /// A horizontal reference line, such as the capacity.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) limit: Option<Limit>,
}

/// The quantity on the x-axis.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Domain {
    /// Quantiles from 0 to [`LAST_QUANTILE`], with p90, p99, and p99.9 evenly spaced as in
    /// HdrHistogram.
    Quantile,
    SecondsSinceWrite,
    SecondsOfTrial,
}

/// The label and color of a series.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct LegendEntry {
    pub(crate) text: String,
    /// The semantic color. `None` picks a color from the categorical palette.
    pub(crate) tone: Option<Tone>,
}

/// One panel in a small-multiples chart, such as a single case.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Facet {
    /// The panel title, shown only if the chart has multiple facets.
    pub(crate) name: String,
    pub(crate) bands: Vec<Band>,
    pub(crate) lines: Vec<Line>,
}

/// A shaded period, such as a fault or a peak.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct Band {
    pub(crate) name: String,
    /// The start, in seconds.
    pub(crate) from: f64,
    /// The end, in seconds.
    pub(crate) to: f64,
}

/// An unbroken polyline. A series with gaps is split into several of these.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct Line {
    /// An index into [`Lines::series`].
    pub(crate) series: usize,
    /// The points, in ascending x order.
    pub(crate) samples: Vec<SeriesPoint>,
}

impl Draw for Lines {
    fn height(&self, width: i32) -> i32 {
        let facet_rows = self.facets().len().div_ceil(self.columns(width));
        rows(facet_rows, self.facet_height()) + TITLE_ROW
    }

    fn draw<B: DrawingBackend>(&self, canvas: &mut Canvas<B>) -> DrawResult<B> {
        let (x, y) = (self.x_axis(), self.y_axis());
        let columns = self.columns(canvas.width);
        let pitch = (canvas.width + FACET_GAP) / rows(columns, 1);

        let mut top = 0;
        for row in self.facets().chunks(columns) {
            let bottom = top + self.facet_height();
            for (column, facet) in (0..).zip(row) {
                let left = column * pitch;
                let frame = Rect::between((left, top), (left + pitch - FACET_GAP, bottom));
                self.draw_facet(&mut canvas.subcanvas(frame), facet, [&x, &y])?;
            }
            top = bottom;
        }

        let title = x.title(match self.x {
            Domain::Quantile => "Percentile",
            Domain::SecondsSinceWrite => "Time since the write",
            Domain::SecondsOfTrial => "Simulated time",
        });
        let title = Font::regular(MUTED).fit(&title, canvas.width);
        canvas.write(
            (canvas.width / 2, top + TITLE_ROW / 2),
            HPos::Center,
            &title,
        )
    }
}

impl Lines {
    fn has_multiple_facets(&self) -> bool {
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
        let panel = if self.has_multiple_facets() {
            175 * PX
        } else {
            260 * PX
        };
        panel + rows(self.name_rows(), LINE_HEIGHT)
    }

    /// Returns the rows to reserve for band names. Each name may need its own.
    fn name_rows(&self) -> usize {
        let counts = self
            .facets()
            .iter()
            .map(|facet| facet.first_bands().count());
        counts.max().unwrap_or(0).min(MAX_NAME_ROWS)
    }

    fn color(&self, series: usize) -> RGBColor {
        let tone = self.series.get(series).and_then(|entry| entry.tone);
        match tone {
            // A gray line would be hard to see against the incident shading.
            Some(Tone::Neutral) => INK,
            Some(tone) => tone.color(),
            None => SERIES[series % MAX_SERIES],
        }
    }

    fn x_axis(&self) -> Axis {
        let times = self.lines().flat_map(Line::samples).map(|point| point.x);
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
                // Use a log axis if a curve decays so early that a linear axis would hide it.
                let min_half_life = self.lines().filter_map(Line::half_life).fold(end, f64::min);
                if end > TWO_DECADES * min_half_life {
                    return Axis::logarithmic(AxisQuantity::Seconds, min_half_life / 2.0, end);
                }
                Axis::linear(AxisQuantity::Seconds, 1.05 * end, 7)
            }
            Domain::SecondsOfTrial => {
                let steps = if self.has_multiple_facets() { 3 } else { 6 };
                Axis::linear(AxisQuantity::Seconds, end, steps).ending_at(1.15 * end)
            }
        }
    }

    fn y_axis(&self) -> Axis {
        let values = self.lines().flat_map(Line::samples).map(|point| point.y);
        let values = values.chain(self.limit.as_ref().map(|limit| limit.at));
        let (lowest, highest) = values.minmax().into_option().unwrap_or_default();
        if self.x == Domain::Quantile {
            return Axis::logarithmic(self.y, lowest.max(MIN_LATENCY), highest);
        }
        Axis::linear(
            self.y,
            highest,
            if self.has_multiple_facets() { 4 } else { 5 },
        )
    }

    fn draw_facet<B: DrawingBackend>(
        &self,
        canvas: &mut Canvas<B>,
        facet: &Facet,
        [x, y]: [&Axis; 2],
    ) -> DrawResult<B> {
        let mut top = 16 * PX;
        if self.has_multiple_facets() {
            let name = Font::bold(INK).fit(&facet.name, canvas.width);
            canvas.write((0, top), HPos::Left, &name)?;
            top += LINE_HEIGHT + 6 * PX;
        }
        top += rows(self.name_rows(), LINE_HEIGHT);
        let mut frame = canvas.frame_for(top..self.facet_height() - TICK_ROW, x, y);
        if self.x == Domain::Quantile {
            frame.right = canvas.width - MIN_LABEL_WIDTH - LEADER_WIDTH;
        }
        let mut panel = canvas.panel(frame, x, y)?;

        let region = |canvas: &Canvas<B>, band: &Band| {
            let [left, right] =
                [band.from, band.to].map(|time| canvas.locate(&panel, (time, 0.0)).0);
            // Enforce a minimum width so that brief incidents stay visible.
            Rect {
                left,
                right: right.max(left + 2 * PX),
                ..frame
            }
        };
        for band in at_most(MAX_BANDS, &facet.bands) {
            canvas.fill(region(canvas, band), Tone::Neutral.color().mix(0.15))?;
        }
        // Only a timeline has incidents, and other charts need the room for their own labels.
        let names = facet
            .first_bands()
            .filter(|_| self.x == Domain::SecondsOfTrial)
            .map(|band| (band.name.as_str(), region(canvas, band)));
        let names = names.collect_vec();
        let name_boxes = self.name_bands(canvas, &names)?;

        if let Some(limit) = &self.limit {
            canvas.horizontal_limit(&mut panel, limit)?;
            let [left, right] = [x.low(), x.high()].map(|x| canvas.locate(&panel, (x, limit.at)));
            canvas.label_line(
                left,
                right,
                &Font::regular(INK).fit(&limit.label, frame.width()),
            )?;
        }

        let mut paths = Vec::new();
        for line in facet.lines() {
            let mut samples = line.samples().to_vec();
            if self.x == Domain::Quantile {
                for sample in &mut samples {
                    sample.x = nines(sample.x);
                }
            }

            let color = self.color(line.series);
            if samples.iter().any(|point| point.interval.is_some()) {
                panel.draw_series([confidence_band(&samples, color)])?;
            }
            let points = samples
                .iter()
                .map(|point| canvas.locate(&panel, (point.x, point.y)));
            let points = points.dedup().collect_vec();
            if let [point] = points[..] {
                canvas
                    .area
                    .draw(&Circle::new(point, DOT_RADIUS, color.filled()))?;
            }
            canvas.area.draw(&PathElement::new(
                points.clone(),
                stroke(color, self.thickness(line.series)),
            ))?;
            paths.push(Path {
                series: line.series,
                points,
            });
        }
        match self.x {
            Domain::Quantile => self.label_ends(canvas, frame, &paths),
            Domain::SecondsSinceWrite | Domain::SecondsOfTrial => {
                self.label_paths(canvas, frame, &paths, name_boxes)
            }
        }
    }

    /// Writes each band's name above its left edge, in the lowest row with room, and joins the two.
    /// Returns the space that the names take.
    fn name_bands<B: DrawingBackend>(
        &self,
        canvas: &mut Canvas<B>,
        bands: &[(&str, Rect)],
    ) -> DrawResult<B, Vec<Rect>> {
        const GAP: i32 = 4 * PX;

        // Going from right to left keeps a name's stem clear of the names in the rows below it.
        let mut boxes = Vec::new();
        let mut free_until = vec![canvas.width; self.name_rows()];
        for &(name, region) in bands.iter().sorted_by_key(|(_, region)| -region.left) {
            let label = Font::regular(MUTED).fit(name, canvas.width / 2);
            let left = (region.left + GAP).min(canvas.width - label.width());
            let Some(row) = free_until
                .iter()
                .position(|&end| left + label.width() <= end)
            else {
                continue;
            };
            for end in &mut free_until[..=row] {
                *end = (*end).min(left - 2 * GAP);
            }

            let top = region.top - rows(row + 1, LINE_HEIGHT);
            let stem_top = if left > region.left {
                top
            } else {
                top + LINE_HEIGHT
            };
            let stem = [(region.left, stem_top), (region.left, region.top)];
            canvas
                .area
                .draw(&PathElement::new(stem, stroke(MUTED.mix(0.5), 1.0)))?;
            canvas.write((left, top + LINE_HEIGHT / 2), HPos::Left, &label)?;
            boxes.push(Rect::between(
                (left, top),
                (left + label.width(), top + LINE_HEIGHT),
            ));
        }
        Ok(boxes)
    }

    /// Stacks the series labels to the right of the panel, each as close to its line's endpoint as
    /// space allows.
    fn label_ends<B: DrawingBackend>(
        &self,
        canvas: &mut Canvas<B>,
        frame: Rect,
        paths: &[Path],
    ) -> DrawResult<B> {
        let series = at_most(MAX_SERIES, &self.series);
        let max_lines = ((frame.bottom / LINE_HEIGHT) as usize / series.len().max(1)).max(1);

        let mut labels = Vec::new();
        for (index, entry) in series.iter().enumerate() {
            let series_paths = paths.iter().filter(|path| path.series == index);
            if let Some(&end) = series_paths.filter_map(|path| path.points.last()).max() {
                // Prefer to wrap at punctuation, which keeps phrases like `p99 145 ms` on one line.
                let font = Font::regular(self.color(index));
                let phrases = entry.text.split_inclusive([':', ',']);
                let mut lines = phrases
                    .flat_map(|phrase| font.wrap(phrase, MIN_LABEL_WIDTH, max_lines))
                    .collect_vec();
                if lines.len() > max_lines {
                    lines = font.wrap(&entry.text, MIN_LABEL_WIDTH, max_lines);
                }
                labels.push((end, index, lines));
            }
        }
        labels.sort_by_key(|&((_, y), ..)| y);

        let mut remaining: i32 = labels
            .iter()
            .map(|(.., lines)| rows(lines.len(), LINE_HEIGHT))
            .sum();
        let mut top = 0;
        for (end, index, lines) in labels {
            top = (end.1 - LINE_HEIGHT / 2)
                .min(frame.bottom - remaining)
                .max(top);
            let left = frame.right + LEADER_WIDTH;
            let leader = [end, (left - 2 * PX, top + LINE_HEIGHT / 2)];
            canvas.area.draw(&PathElement::new(
                leader,
                stroke(self.color(index).mix(0.4), 1.0),
            ))?;
            canvas.write_lines((left, top), HPos::Left, &lines)?;

            top += rows(lines.len(), LINE_HEIGHT);
            remaining -= rows(lines.len(), LINE_HEIGHT);
        }
        Ok(())
    }

    /// Returns the stroke width in pixels. Read and write error curves often overlap, so the one
    /// underneath is drawn thicker to stay visible.
    fn thickness(&self, series: usize) -> f64 {
        let is_under_errors = self.x == Domain::SecondsOfTrial
            && self.color(series) == INK
            && series < self.series.len().saturating_sub(1);
        if is_under_errors { 4.0 } else { 2.0 }
    }

    /// Labels each series next to its line, in a matching color.
    fn label_paths<B: DrawingBackend>(
        &self,
        canvas: &mut Canvas<B>,
        frame: Rect,
        paths: &[Path],
        obstacles: Vec<Rect>,
    ) -> DrawResult<B> {
        let mut items = Vec::new();
        for (series, entry) in at_most(MAX_SERIES, &self.series).iter().enumerate() {
            let Some(marker) = label_anchor(series, paths, frame, &items) else {
                continue;
            };
            let color = entry.tone.map_or(self.color(series), Tone::ink);
            let max_width = (frame.width() / 2).max(MIN_LABEL_WIDTH);
            items.push(Callout {
                marker,
                radius: 2 * PX,
                lines: Font::regular(color).wrap(&entry.text, max_width, 3),
            });
        }

        let segments = paths.iter().flat_map(|path| path.points.array_windows());
        let callouts = Callouts {
            items,
            bounds: Rect {
                top: frame.top - LINE_HEIGHT * 3 / 4,
                right: canvas.width,
                ..frame
            },
            soft_obstacles: segments
                .flat_map(|&[from, to]| rects_along(from, to))
                .chain(obstacles)
                .collect(),
            background: PAPER,
        };
        callouts.draw(canvas).map(drop)
    }
}

impl Facet {
    /// Yields the first band with each name.
    fn first_bands(&self) -> impl Iterator<Item = &Band> {
        at_most(MAX_BANDS, &self.bands)
            .iter()
            .unique_by(|band| &band.name)
    }

    fn lines(&self) -> &[Line] {
        at_most(MAX_LINES, &self.lines)
    }
}

impl Line {
    fn samples(&self) -> &[SeriesPoint] {
        at_most(MAX_SAMPLES, &self.samples)
    }

    /// Returns the first positive x at which the line is below half its initial value.
    fn half_life(&self) -> Option<f64> {
        let half = self.samples.first()?.y / 2.0;
        let crossing = self
            .samples()
            .iter()
            .find(|point| point.x > 0.0 && point.y < half)?;
        Some(crossing.x)
    }
}

/// A line in canvas coordinates.
struct Path {
    series: usize,
    points: Vec<Point>,
}

/// Picks the point on `series` with the most clearance from other lines, the axes, and earlier
/// labels.
fn label_anchor(series: usize, paths: &[Path], frame: Rect, earlier: &[Callout]) -> Option<Point> {
    const MAX_CANDIDATES: usize = 60;
    /// More space than this around a label doesn't improve legibility.
    const MAX_CLEARANCE: i32 = 50 * PX;

    let (series_paths, other_paths): (Vec<&Path>, Vec<&Path>) =
        paths.iter().partition(|path| path.series == series);
    let candidates = series_paths
        .iter()
        .flat_map(|path| &path.points)
        .copied()
        .collect_vec();

    let clearance = |&(x, y): &Point| {
        let distance = |(other_x, other_y): Point| (x - other_x).abs() / 3 + (y - other_y).abs();
        let to_lines = other_paths
            .iter()
            .flat_map(|path| &path.points)
            .map(|&point| distance(point));
        let to_labels = earlier.iter().map(|callout| distance(callout.marker));
        let to_axes = [frame.bottom - y, x - frame.left, frame.right - x];
        3 * to_lines.fold(MAX_CLEARANCE, i32::min)
            + to_labels.fold(MAX_CLEARANCE, i32::min)
            + to_axes.into_iter().fold(MAX_CLEARANCE, i32::min)
    };
    let step = candidates.len() / MAX_CANDIDATES + 1;
    candidates.into_iter().step_by(step).max_by_key(clearance)
}

/// Converts a quantile to its number of nines: 1 for 0.9, 2 for 0.99, and so on. The input is
/// capped at `LAST_QUANTILE`.
fn nines(quantile: f64) -> f64 {
    -log10(1.0 - quantile.min(LAST_QUANTILE))
}
