//! Figures over the time of a trial, around faults and peaks.

use plotters::prelude::*;
use plotters::style::text_anchor::HPos;
use serde::{Deserialize, Serialize};

use super::axis::Axis;
use super::canvas::{Canvas, Draw, Drawn, Panel, TICK_ROW, TITLE_ROW, at_most, rows};
use super::layout::{Frame, Point};
use super::style::{INK, PX, Tone, WIDTH, stroke};
use super::typography::{Font, Label};
use super::values::{Quantity, Value};

const MAX_CASES: usize = 8;
const MAX_LINES: usize = 3;
const MAX_POINTS: usize = 1_000;
const MAX_INCIDENTS: usize = 500;
/// Shorter incidents are drawn as this share of the time, so that they remain visible.
const LEAST_INCIDENT: f64 = 0.006;

const TEXT_ROW: i32 = 21 * PX;
/// The length of the piece of a line before its name.
const SWATCH: i32 = 16 * PX;
/// The room above and below a panel, for the labels of its first and last tick.
const PADDING: i32 = 11 * PX;

/// One panel for each case, all on one scale.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Timeline {
    pub(crate) quantity: Quantity,
    pub(crate) cases: Vec<Course>,
}

/// What happens in one case.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct Course {
    /// Empty if the run has only this case.
    pub(crate) name: String,
    /// The start and the end of each fault or peak, in seconds.
    pub(crate) incidents: Vec<(f64, f64)>,
    /// Later ones cover earlier ones.
    pub(crate) lines: Vec<Line>,
}

/// A figure over time.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct Line {
    /// Such as `failed reads`.
    pub(crate) name: String,
    /// Its value in the table of the answer.
    pub(crate) value: Option<Value>,
    pub(crate) tone: Tone,
    /// A wide, pale line stays visible below a narrow one of the same tone.
    pub(crate) is_wide: bool,
    /// Seconds and values, at even distances. Where nothing was measured, they are missing.
    pub(crate) points: Vec<(f64, f64)>,
}

/// The name of a line in the rows above its panel.
struct Entry<'a> {
    line: &'a Line,
    label: Label,
    /// Relative to the first of these rows.
    at: Point,
}

impl Draw for Timeline {
    fn height(&self) -> i32 {
        let heads: i32 = self.shown().iter().map(Course::head_height).sum();
        let panels = rows(self.shown().len(), self.panel_height() + 2 * PADDING);
        heads + panels + TICK_ROW + TITLE_ROW
    }

    fn draw<B: DrawingBackend>(&self, canvas: &mut Canvas<B>) -> Drawn<B> {
        let lines = self.shown().iter().flat_map(Course::shown);
        let points = lines.flat_map(Line::shown);
        let end = points.clone().map(|&(time, _)| time).fold(0.0, f64::max);
        let highest = points.map(|&(_, value)| value).fold(0.0, f64::max);
        let x = Axis::linear(Quantity::Seconds, end, 6).ending_at(1.01 * end);
        let y = Axis::linear(self.quantity, highest, self.steps()).ending_at(self.top(highest));

        let mut top = 0;
        for (position, course) in self.shown().iter().enumerate() {
            course.draw_head(canvas, top)?;
            top += course.head_height() + PADDING;
            let frame = Canvas::<B>::frame_for(top..top + self.panel_height(), &x, &y);
            top = frame.bottom + PADDING;

            let is_last = position + 1 == self.shown().len();
            let mut panel = if is_last {
                canvas.x_title(frame, "Time in the trial")?;
                canvas.panel(frame, &x, &y)?
            } else {
                canvas.panel(frame, &x.hidden(), &y)?
            };
            course.draw_lines(&mut panel)?;
        }
        Ok(())
    }
}

impl Timeline {
    fn shown(&self) -> &[Course] {
        at_most(MAX_CASES, &self.cases)
    }

    fn panel_height(&self) -> i32 {
        match self.cases.len() {
            ..=1 => 190 * PX,
            2 => 100 * PX,
            _ => 64 * PX,
        }
    }

    /// As many as leave a line of text for each tick, even if the axis ends before the last one.
    fn steps(&self) -> u32 {
        (self.panel_height() / (30 * PX)).min(5) as u32
    }

    /// A little above the highest value, but no share exceeds 100 %.
    fn top(&self, highest: f64) -> f64 {
        match self.quantity {
            Quantity::Share if highest <= 1.0 => (1.15 * highest).min(1.0),
            _ => 1.15 * highest,
        }
    }
}

impl Course {
    fn shown(&self) -> &[Line] {
        at_most(MAX_LINES, &self.lines)
    }

    fn name_height(&self) -> i32 {
        if self.name.is_empty() { 0 } else { TEXT_ROW }
    }

    fn head_height(&self) -> i32 {
        let entries = self.entries();
        let last_row = entries
            .last()
            .map(|Entry { at: (_, y), .. }| y + TEXT_ROW / 2);
        self.name_height() + last_row.unwrap_or(0)
    }

    /// The names of the lines with their values, the uppermost first, in as many rows as they need.
    fn entries(&self) -> Vec<Entry<'_>> {
        let mut entries = Vec::new();
        let mut x = 0;
        let mut y = TEXT_ROW / 2;
        for line in self.shown().iter().rev() {
            let text = match &line.value {
                Some(value) => format!("{} {}", line.name, value.text),
                None => line.name.clone(),
            };
            let label = Font::regular(line.tone.ink()).fit(&text, WIDTH - 2 * SWATCH);
            let width = SWATCH + 4 * PX + label.width();
            if x + width > WIDTH {
                x = 0;
                y += TEXT_ROW;
            }

            entries.push(Entry {
                line,
                label,
                at: (x, y),
            });
            x += width + 6 * PX;
        }
        entries
    }

    fn draw_head<B: DrawingBackend>(&self, canvas: &mut Canvas<B>, top: i32) -> Drawn<B> {
        let name = Font::bold(INK).fit(&self.name, WIDTH);
        if !self.name.is_empty() {
            canvas.write((0, top + TEXT_ROW / 2), HPos::Left, &name)?;
        }

        for Entry {
            line,
            label,
            at: (x, y),
        } in self.entries()
        {
            let y = top + self.name_height() + y;
            let swatch = PathElement::new([(x, y), (x + SWATCH, y)], line.style());
            canvas.area.draw(&swatch)?;

            let start = (x + SWATCH + 4 * PX, y);
            canvas.write(start, HPos::Left, &label)?;
            if let Some(value) = &line.value {
                let frame = Frame::of_text(start, HPos::Left, label.width());
                canvas.tooltip(frame, format!("{}: {}", line.name, value.with_interval()));
            }
        }
        Ok(())
    }

    fn draw_lines<B: DrawingBackend>(&self, panel: &mut Panel<B>) -> Drawn<B> {
        let top = panel.y_range().end;
        let times = panel.x_range();
        let least_length = (times.end - times.start) * LEAST_INCIDENT;
        for &(from, to) in at_most(MAX_INCIDENTS, &self.incidents) {
            let to = to.max(from + least_length);
            let shade = Tone::Neutral.colour().mix(0.15).filled();
            panel.draw_series([Rectangle::new([(from, 0.0), (to, top)], shade)])?;
        }

        for line in self.shown() {
            // A line on the axis would only hide the others.
            if line.shown().iter().all(|&(_, value)| value == 0.0) {
                continue;
            }
            for stretch in line.stretches() {
                let series = LineSeries::new(stretch.iter().copied(), line.style());
                let dot_size = if stretch.len() == 1 { PX as u32 } else { 0 };
                panel.draw_series(series.point_size(dot_size))?;
            }
        }
        Ok(())
    }
}

impl Line {
    fn shown(&self) -> &[(f64, f64)] {
        at_most(MAX_POINTS, &self.points)
    }

    fn style(&self) -> ShapeStyle {
        if self.is_wide {
            stroke(self.tone.colour().mix(0.4), 6.0)
        } else {
            stroke(self.tone.colour(), 2.0)
        }
    }

    /// The runs of points without a gap. A line across a gap would show what was never measured.
    fn stretches(&self) -> impl Iterator<Item = &[(f64, f64)]> {
        let distances = self
            .shown()
            .array_windows()
            .map(|[(from, _), (to, _)]| to - from);
        let step = distances.fold(f64::INFINITY, f64::min);
        self.shown()
            .chunk_by(move |(from, _), (to, _)| to - from < 1.9 * step)
    }
}
