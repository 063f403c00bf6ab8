//! Draws a narrative, such as the events behind a stale read, as a to-scale swimlane timeline. Each
//! user or component gets a lane, and each event gets a label.

use std::cmp::Reverse;

use itertools::Itertools;
use plotters::prelude::*;
use plotters::style::text_anchor::HPos;
use serde::{Deserialize, Serialize};

use super::axis::Axis;
use super::canvas::{Canvas, Draw, DrawResult, TICK_ROW, at_most, rows};
use super::layout::{LabelPosition, Rect};
use super::style::{INK, MUTED, PAPER, PX, Tone, WIDTH, stroke};
use super::typography::{Font, LINE_HEIGHT, Label};

/// The maximum number of steps, lanes, or spans per lane to draw.
const MAX_ITEMS: usize = 30;
const MAX_LINES: usize = 4;

/// Width of the lane name column in the wide layout. The narrow layout puts each name above its
/// lane.
const NAME_COLUMN: i32 = 200 * PX;
const BAR_HEIGHT: i32 = 28 * PX;
const LANE_GAP: i32 = 22 * PX;
const GAP: i32 = 5 * PX;
const ARROWHEAD: i32 = 9 * PX;
const RADIUS: i32 = 5 * PX;
/// Very short spans are widened to this so they remain visible.
const MIN_SPAN_WIDTH: i32 = 3 * PX;
/// Padding at each end of the time axis, as a fraction of the narrative's duration.
const MARGIN: f64 = 0.06;

/// A swimlane timeline. All times are in seconds from the start of the narrative.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct NarrativeChart {
    pub length: f64,
    /// Lanes in top-to-bottom order.
    pub lanes: Vec<Lane>,
    pub steps: Vec<LaneStep>,
}

/// A timeline row for one user or component, such as a cache.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Lane {
    pub name: String,
    pub periods: Vec<LaneSpan>,
}

/// A time interval drawn as a bar in a lane. It may start before the narrative or end after it.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct LaneSpan {
    pub from: f64,
    pub to: f64,
    pub tone: Tone,
    /// Text to draw inside the bar, if it fits.
    pub label: String,
    /// Whether to underline the bar to flag a stale value.
    pub is_stale: bool,
}

/// An event, drawn as a labeled dot.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct LaneStep {
    pub at: f64,
    /// The formatted time for the axis tick, such as `10 s`.
    pub time: String,
    /// An index into [`NarrativeChart::lanes`].
    pub lane: usize,
    pub tone: Tone,
    pub text: String,
    pub arrow: Option<Arrow>,
}

/// An arrow showing a value moving between a step and another lane. Each variant holds the other
/// lane's index.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Arrow {
    From(usize),
    To(usize),
}

/// The chart's computed layout for a given width.
struct Placement<'a> {
    chart: &'a NarrativeChart,
    /// The left and right x-coordinates of the time axis.
    x_range: (i32, i32),
    lanes: Vec<PlacedLane>,
    steps: Vec<PlacedStep<'a>>,
    axis_y: i32,
}

struct PlacedLane {
    name: Caption,
    /// The bar's top edge. Equals `bottom` if the lane has no spans.
    top: i32,
    bottom: i32,
}

struct PlacedStep<'a> {
    step: &'a LaneStep,
    x: i32,
    caption: Caption,
}

/// Wrapped text with its bounding box.
struct Caption {
    lines: Vec<Label>,
    frame: Rect,
    is_right_aligned: bool,
}

impl Draw for NarrativeChart {
    fn height(&self, width: i32) -> i32 {
        Placement::new(self, width).axis_y + TICK_ROW
    }

    fn draw<B: DrawingBackend>(&self, canvas: &mut Canvas<B>) -> DrawResult<B> {
        let placement = Placement::new(self, canvas.width);

        // Draw lines first so that labels can avoid them or paint over them.
        for step in &placement.steps {
            placement.draw_lines(canvas, step)?;
        }
        for (lane, placed) in self.lanes.iter().zip(&placement.lanes) {
            placed.name.draw(canvas)?;
            for span in at_most(MAX_ITEMS, &lane.periods) {
                placement.draw_span(canvas, placed, span)?;
            }
        }
        for placed in &placement.steps {
            placed.caption.draw(canvas)?;
            let color = placed.step.tone.color().filled();
            canvas
                .area
                .draw(&Circle::new((placed.x, placed.y()), RADIUS, color))?;
        }
        placement.draw_axis(canvas)
    }
}

impl<'a> Placement<'a> {
    fn new(chart: &'a NarrativeChart, width: i32) -> Placement<'a> {
        let is_wide = width > WIDTH;
        let mut placement = Placement {
            chart,
            x_range: (if is_wide { NAME_COLUMN } else { 0 }, width),
            lanes: Vec::new(),
            steps: Vec::new(),
            axis_y: GAP,
        };

        for (index, lane) in at_most(MAX_ITEMS, &chart.lanes).iter().enumerate() {
            let bar_height = if lane.periods.is_empty() {
                0
            } else {
                BAR_HEIGHT
            };
            let mut top = placement.axis_y;
            let name = if is_wide {
                let lines = Font::regular(INK).wrap(&lane.name, NAME_COLUMN - 2 * GAP, 2);
                Caption::new(lines, 0, top + GAP, false)
            } else {
                let name = Caption::new(Font::bold(INK).wrap(&lane.name, width, 1), 0, top, false);
                top += LINE_HEIGHT + ARROWHEAD;
                name
            };

            let mut bottom = name.frame.bottom.max(top + bar_height);
            for step in at_most(MAX_ITEMS, &chart.steps)
                .iter()
                .filter(|step| step.lane == index)
            {
                let placed = placement.place(step, top + bar_height + GAP);
                bottom = bottom.max(placed.caption.frame.bottom);
                placement.steps.push(placed);
            }
            placement.lanes.push(PlacedLane {
                name,
                top,
                bottom: top + bar_height,
            });
            placement.axis_y = bottom + LANE_GAP;
        }
        placement
    }

    /// Positions a step's dot and caption, moving them down from `top` until they overlap no other
    /// step.
    fn place(&self, step: &'a LaneStep, mut top: i32) -> PlacedStep<'a> {
        let (start, end) = self.x_range;
        let x = self.time_to_x(step.at).clamp(start + RADIUS, end - RADIUS);
        let font = match step.tone {
            Tone::Failed => Font::bold(Tone::Failed.ink()),
            _ => Font::regular(INK),
        };

        let (left, right) = (x - RADIUS - GAP, x + RADIUS + GAP);
        let fits_on_right = font.fit(&step.text, 2 * end).width() <= end - right;
        let is_on_left = !fits_on_right && left - start > end - right;
        let (anchor, max_width) = if is_on_left {
            (left, left - start)
        } else {
            (right, end - right)
        };

        loop {
            let caption = Caption::new(
                font.wrap(&step.text, max_width, MAX_LINES),
                anchor,
                top,
                is_on_left,
            );
            let placed = PlacedStep { step, x, caption };
            match self
                .steps
                .iter()
                .find(|other| other.extent().overlaps(placed.extent()))
            {
                Some(other) => top = other.extent().bottom + GAP,
                None => return placed,
            }
        }
    }

    fn time_to_x(&self, time: f64) -> i32 {
        let length = if self.chart.length > 0.0 {
            self.chart.length
        } else {
            1.0
        };
        Axis::with_ticks(-MARGIN * length..(1.0 + MARGIN) * length, Vec::new())
            .map(&time, self.x_range)
    }

    /// Draws a line connecting a step's dot to its lane, plus the step's arrow, if any.
    fn draw_lines<B: DrawingBackend>(
        &self,
        canvas: &mut Canvas<B>,
        placed: &PlacedStep,
    ) -> DrawResult<B> {
        let (x, color) = (placed.x, placed.step.tone.color());
        let lane = &self.lanes[placed.step.lane];
        let mut anchor = (placed.y() - RADIUS, placed.y() + RADIUS);
        if lane.top < lane.bottom {
            anchor = (lane.top, lane.bottom);
            canvas.area.draw(&PathElement::new(
                [(x, lane.bottom), (x, placed.y())],
                stroke(color, 1.0),
            ))?;
        }

        let Some(arrow @ (Arrow::From(other) | Arrow::To(other))) = placed.step.arrow else {
            return Ok(());
        };
        let Some(other) = self.lanes.get(other) else {
            return Ok(());
        };
        let (anchor_top, anchor_bottom) = anchor;
        let (near_y, far_y) = if other.top > anchor_top {
            (anchor_bottom, other.top)
        } else {
            (anchor_top, other.bottom)
        };
        let (tail, tip) = match arrow {
            Arrow::From(_) => (far_y, near_y),
            Arrow::To(_) => (near_y, far_y),
        };

        let neck = tip - ARROWHEAD * (tip - tail).signum();
        canvas.layout.add_line(&[(x, tail), (x, neck)]);
        canvas.area.draw(&PathElement::new(
            [(x, tail), (x, neck)],
            stroke(color, 1.5),
        ))?;
        canvas.area.draw(&Polygon::new(
            [(x - RADIUS, neck), (x + RADIUS, neck), (x, tip)],
            color,
        ))
    }

    fn draw_span<B: DrawingBackend>(
        &self,
        canvas: &mut Canvas<B>,
        lane: &PlacedLane,
        span: &LaneSpan,
    ) -> DrawResult<B> {
        const UNDERLINE: i32 = 3 * PX;
        const INSET: LabelPosition = LabelPosition::new(7, 0);

        let left = self.time_to_x(span.from).min(canvas.width - MIN_SPAN_WIDTH);
        let right = self.time_to_x(span.to).max(left + MIN_SPAN_WIDTH);
        let bar = Rect::between((left, lane.top), (right, lane.bottom));
        canvas.fill(bar, span.tone.tint().color)?;
        canvas.tooltip(bar, span.label.clone());

        let mut font = Font::regular(span.tone.ink());
        if span.is_stale {
            font = Font::bold(Tone::Failed.ink());
            canvas.fill(
                Rect {
                    top: bar.bottom - UNDERLINE,
                    ..bar
                },
                Tone::Failed.color(),
            )?;
        }

        // Try placing the label at the bar's left edge. If an arrow is in the way, try just to the
        // right of each step.
        let label = font.fit(&span.label, WIDTH / 2);
        let valid_starts = left..right - label.width() - INSET.right * PX;
        let starts = [left]
            .into_iter()
            .chain(self.steps.iter().map(|placed| placed.x));
        for x in starts.filter(|x| valid_starts.contains(x)) {
            if canvas.label((x, lane.top + BAR_HEIGHT / 2), &[INSET], &label)? {
                break;
            }
        }
        Ok(())
    }

    /// Draws the time axis, with a tick for each step whose time label fits. Failed steps take
    /// priority.
    fn draw_axis<B: DrawingBackend>(&self, canvas: &mut Canvas<B>) -> DrawResult<B> {
        let ((start, end), y) = (self.x_range, self.axis_y);
        let style = stroke(MUTED, 1.0);
        canvas
            .area
            .draw(&PathElement::new([(start, y), (end, y)], style))?;

        for placed in self
            .steps
            .iter()
            .sorted_by_key(|placed| (Reverse(placed.step.tone == Tone::Failed), placed.x))
        {
            let label = Font::regular(MUTED).fit(&placed.step.time, WIDTH / 4);
            let x = placed
                .x
                .clamp(label.width() / 2 + PX, end - label.width() / 2 - PX);
            if canvas.label((x, y), &[LabelPosition::new(0, 17)], &label)? {
                canvas.area.draw(&PathElement::new(
                    [(placed.x, y), (placed.x, y + GAP)],
                    style,
                ))?;
            }
        }
        Ok(())
    }
}

impl PlacedStep<'_> {
    fn y(&self) -> i32 {
        self.caption.frame.top + LINE_HEIGHT / 2
    }

    /// Returns the bounding box around the dot and its caption, with horizontal padding.
    fn extent(&self) -> Rect {
        let text = self.caption.frame;
        Rect {
            left: text.left.min(self.x - RADIUS) - GAP,
            right: text.right.max(self.x + RADIUS) + GAP,
            ..text
        }
    }
}

impl Caption {
    fn new(lines: Vec<Label>, x: i32, top: i32, is_right_aligned: bool) -> Caption {
        let width = lines.iter().map(Label::width).max().unwrap_or(0);
        let far_x = if is_right_aligned {
            x - width
        } else {
            x + width
        };
        let frame = Rect::between(
            (x, top),
            (far_x, top + rows(lines.len().max(1), LINE_HEIGHT)),
        );
        Caption {
            lines,
            frame,
            is_right_aligned,
        }
    }

    /// Draws the text on an opaque background to mask any lines behind it.
    fn draw<B: DrawingBackend>(&self, canvas: &mut Canvas<B>) -> DrawResult<B> {
        let Rect {
            left, top, right, ..
        } = self.frame;
        let (x, align) = if self.is_right_aligned {
            (right, HPos::Right)
        } else {
            (left, HPos::Left)
        };
        canvas.fill(self.frame, PAPER)?;
        canvas.write_lines((x, top), align, &self.lines)
    }
}
