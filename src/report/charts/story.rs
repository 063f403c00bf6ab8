//! A few events in numbered steps, pinned to lanes that show to scale what each component held or
//! did.

use std::iter::once;

use plotters::prelude::*;
use plotters::style::text_anchor::HPos;
use serde::{Deserialize, Serialize};

use super::axis::Axis;
use super::canvas::{Canvas, Draw, Drawn, at_most, rows};
use super::layout::{Frame, Point, Spot};
use super::style::{INK, PAPER, PX, SOFT, Tone, WIDTH, stroke};
use super::typography::{Font, LINE, Label};

/// The most steps, lanes, and periods of a lane.
const MAX_STEPS: usize = 30;
/// The most pins that fit below a lane.
const MAX_PINS: usize = 16;
const MAX_LINES: usize = 5;

const NAME_ROW: i32 = 22 * PX;
const BAR: i32 = 26 * PX;
const PIN_ROW: i32 = 32 * PX;
const SCALE_ROW: i32 = 32 * PX;
const GAP: i32 = 7 * PX;
const RADIUS: i32 = 11 * PX;
/// The room for the number before the text of a step.
const INDENT: i32 = 2 * RADIUS + 9 * PX;
/// Shorter periods are drawn this long, so that they can be seen.
const MIN_PERIOD: i32 = 3 * PX;
/// How much of the time before and after the story is shown, as a share of its length.
const SURROUNDINGS: f64 = 0.07;

const AFTER: Spot = Spot::new(7, 0);
const BEFORE: Spot = Spot::new(-7, 0);

/// Times are seconds since the story began.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Story {
    /// When it ends.
    pub length: f64,
    /// The length in words, such as `10 s`.
    pub length_text: String,
    pub lanes: Vec<Lane>,
    /// In the order of their numbers.
    pub steps: Vec<Step>,
}

/// A component, such as a cache or a client.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Lane {
    pub name: String,
    pub periods: Vec<Period>,
}

/// It may begin before the story and end after it.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Period {
    pub from: f64,
    pub to: f64,
    pub tone: Tone,
    /// Stands at the period if there is room, such as `old value`.
    pub label: String,
}

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Step {
    pub at: f64,
    /// The position of the lane in which it happens.
    pub lane: usize,
    /// A step that is not neutral stands out.
    pub tone: Tone,
    pub text: String,
}

/// The number of a step at its lane.
struct Pin {
    number: usize,
    tone: Tone,
    /// Where the step happens.
    x: i32,
    /// Where its number stands: further to the side, if other pins are near.
    head_x: i32,
}

impl Draw for Story {
    fn height(&self, _width: i32) -> i32 {
        let lanes = (0..self.lanes().len()).map(|lane| self.lane_height(lane));
        let steps = self.steps().iter().map(Step::height);
        lanes.sum::<i32>() + SCALE_ROW + GAP + steps.sum::<i32>()
    }

    fn draw<B: DrawingBackend>(&self, canvas: &mut Canvas<B>) -> Drawn<B> {
        let mut top = 0;
        for (position, lane) in self.lanes().iter().enumerate() {
            let name = Font::regular(SOFT).fit(&lane.name, WIDTH);
            canvas.write((0, top + LINE / 2), HPos::Left, &name)?;
            self.draw_lane(canvas, position, top + NAME_ROW)?;
            top += self.lane_height(position);
        }

        self.draw_scale(canvas, top + SCALE_ROW / 2 - GAP / 2)?;
        top += SCALE_ROW + GAP;

        for (number, step) in (1..).zip(self.steps()) {
            let mut y = top + RADIUS;
            draw_number(canvas, (RADIUS, y), number, step.tone)?;
            for line in step.lines() {
                canvas.write((INDENT, y), HPos::Left, &line)?;
                y += LINE + PX;
            }
            top += step.height();
        }
        Ok(())
    }
}

impl Story {
    fn lanes(&self) -> &[Lane] {
        at_most(MAX_STEPS, &self.lanes)
    }

    fn steps(&self) -> &[Step] {
        at_most(MAX_STEPS, &self.steps)
    }

    fn lane_height(&self, lane: usize) -> i32 {
        let has_pins = self.steps().iter().any(|step| step.lane == lane);
        NAME_ROW + BAR + GAP + if has_pins { PIN_ROW } else { GAP }
    }

    fn x_of(&self, time: f64) -> i32 {
        let length = if self.length > 0.0 { self.length } else { 1.0 };
        let shown = -SURROUNDINGS * length..(1.0 + SURROUNDINGS) * length;
        Axis::with_ticks(shown, Vec::new()).map(&time, (0, WIDTH))
    }

    /// The pins of a lane from left to right, with heads that do not touch.
    fn pins(&self, lane: usize) -> Vec<Pin> {
        const DISTANCE: i32 = 2 * RADIUS + 3 * PX;

        let mut pins = Vec::new();
        for (number, step) in (1..).zip(self.steps()) {
            if step.lane == lane && pins.len() < MAX_PINS {
                let x = self.x_of(step.at);
                pins.push(Pin {
                    number,
                    tone: step.tone,
                    x,
                    head_x: x,
                });
            }
        }
        pins.sort_by_key(|pin| pin.x);

        let mut leftmost = RADIUS;
        for pin in &mut pins {
            pin.head_x = pin.head_x.max(leftmost);
            leftmost = pin.head_x + DISTANCE;
        }
        let mut rightmost = WIDTH - RADIUS;
        for pin in pins.iter_mut().rev() {
            pin.head_x = pin.head_x.min(rightmost);
            rightmost = pin.head_x - DISTANCE;
        }
        pins
    }

    /// Draws the periods and the pins of a lane whose bar begins at `top`.
    fn draw_lane<B: DrawingBackend>(
        &self,
        canvas: &mut Canvas<B>,
        position: usize,
        top: i32,
    ) -> Drawn<B> {
        let bottom = top + BAR;
        let base = PathElement::new([(0, bottom), (WIDTH, bottom)], stroke(SOFT.mix(0.3), 1.0));
        canvas.area.draw(&base)?;

        let mut bars = Vec::new();
        for period in at_most(MAX_STEPS, &self.lanes[position].periods) {
            let left = self.x_of(period.from).min(WIDTH - MIN_PERIOD);
            // The gap separates periods of one color.
            let right = (self.x_of(period.to) - PX).max(left + MIN_PERIOD);
            let frame = Frame::between((left, top), (right, bottom));
            draw_period(canvas, frame, period.tone)?;
            bars.push((frame, period));
        }

        let pins = self.pins(position);
        for pin in &pins {
            let head_y = bottom + PIN_ROW - RADIUS;
            let head = (pin.head_x, head_y);
            let needle = [
                (pin.x, top),
                (pin.x, bottom + 2 * PX),
                (pin.head_x, head_y - RADIUS),
            ];
            canvas.layout.add_line(&needle);
            let needle = PathElement::new(needle, stroke(pin.tone.ink(), 1.5));
            canvas.area.draw(&needle)?;
            draw_number(canvas, head, pin.number, pin.tone)?;
        }

        label_periods(canvas, &bars, &pins)
    }

    /// Draws a line as long as the story, with its length in the middle.
    fn draw_scale<B: DrawingBackend>(&self, canvas: &mut Canvas<B>, y: i32) -> Drawn<B> {
        const SERIF: i32 = 4 * PX;

        if self.length <= 0.0 {
            return Ok(());
        }

        let label = Font::regular(SOFT).fit(&self.length_text, WIDTH / 2);
        let middle = WIDTH / 2;
        let clearance = label.width() / 2 + GAP;
        let halves = [
            (self.x_of(0.0), middle - clearance),
            (self.x_of(self.length), middle + clearance),
        ];
        for (end, inner) in halves {
            let half = [(end, y - SERIF), (end, y + SERIF), (end, y), (inner, y)];
            let half = PathElement::new(half, stroke(SOFT, 1.0));
            canvas.area.draw(&half)?;
        }
        canvas.write((middle, y), HPos::Center, &label)
    }
}

impl Step {
    fn lines(&self) -> Vec<Label> {
        let font = match self.tone {
            Tone::Neutral => Font::regular(INK),
            tone => Font::bold(tone.ink()),
        };
        font.wrap(&self.text, WIDTH - INDENT, MAX_LINES)
    }

    fn height(&self) -> i32 {
        rows(self.lines().len().max(1), LINE + PX) + 9 * PX
    }
}

/// A tint would hide a short period.
fn draw_period<B: DrawingBackend>(canvas: &Canvas<B>, frame: Frame, tone: Tone) -> Drawn<B> {
    let style = if frame.width() <= 2 * MIN_PERIOD {
        tone.color().filled()
    } else {
        tone.tint()
    };
    let corners = [(frame.left, frame.top), (frame.right, frame.bottom)];
    canvas.area.draw(&Rectangle::new(corners, style))
}

/// Writes the label of each period into it, or else beside it, if that space is empty.
fn label_periods<B: DrawingBackend>(
    canvas: &mut Canvas<B>,
    bars: &[(Frame, &Period)],
    pins: &[Pin],
) -> Drawn<B> {
    let mut too_short = Vec::new();
    for &(frame, period) in bars {
        let label = Font::regular(period.tone.ink()).fit(&period.label, WIDTH / 2);
        if !label_inside(canvas, frame, &label, pins)? {
            too_short.push((frame, label));
        }
        canvas.layout.add_mark(frame);
        canvas.tooltip(frame, period.label.clone());
    }

    for (frame, label) in too_short {
        let y = frame.top + BAR / 2;
        if !canvas.label((frame.right, y), &[AFTER], &label)? {
            canvas.label((frame.left, y), &[BEFORE], &label)?;
        }
    }
    Ok(())
}

/// Writes a label at the start of a frame, or after the first pin that leaves room for it. Returns
/// whether there was room.
fn label_inside<B: DrawingBackend>(
    canvas: &mut Canvas<B>,
    frame: Frame,
    label: &Label,
    pins: &[Pin],
) -> Drawn<B, bool> {
    let room = frame.left..frame.right - label.width() - AFTER.right * PX;
    let starts = once(frame.left).chain(pins.iter().map(|pin| pin.x));

    for x in starts.filter(|x| room.contains(x)) {
        if canvas.label((x, frame.top + BAR / 2), &[AFTER], label)? {
            return Ok(true);
        }
    }
    Ok(false)
}

fn draw_number<B: DrawingBackend>(
    canvas: &mut Canvas<B>,
    center: Point,
    number: usize,
    tone: Tone,
) -> Drawn<B> {
    let disc = Circle::new(center, RADIUS, tone.ink().filled());
    canvas.area.draw(&disc)?;

    let label = Font::bold(PAPER).fit(&number.to_string(), 2 * RADIUS);
    canvas.write(center, HPos::Center, &label)
}
