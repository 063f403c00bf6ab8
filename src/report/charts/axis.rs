//! Chart axes with ticks at round numbers in human-friendly units.
//!
//! The built-in plotters ranges pick awkward ticks such as 2,000 s, produce no ticks between 0.002
//! and 0.009, and hang on an infinite range. [`Axis`] replaces them and is valid for any input.

use std::ops::Range;

use plotters::coord::ranged1d::{KeyPointHint, NoDefaultFormatting, Ranged, ValueFormatter};

use edgelag_base::math::{log10, pow};
use edgelag_experiment::Rounded;
use edgelag_model::case::Unit;

use super::style::{MUTED, PX};
use super::typography::Font;
use super::values::AxisQuantity;
use crate::text::numbers::with_separators;

/// The max-to-min ratio above which an axis may switch to a log scale.
pub(super) const TWO_DECADES: f64 = 100.0;

pub(super) const LOG_SCALE: &str = "log scale";

/// Axis limits are clamped to `SMALLEST..=LARGEST`, a range far wider than any simulation needs.
const SMALLEST: f64 = 1e-9;
const LARGEST: f64 = 1e15;
/// Tick labels are truncated to this width.
const MAX_LABEL_WIDTH: i32 = 110 * PX;
/// The minimum spacing between x-axis labels.
const LABEL_GAP: i32 = 5 * PX;

/// A mapping from data values to canvas positions, plus the ticks to draw.
#[derive(Clone, Debug)]
pub(super) struct Axis {
    low: f64,
    high: f64,
    is_logarithmic: bool,
    ticks: Vec<Tick>,
}

/// A labeled value on an axis.
#[derive(Clone, Debug)]
pub(super) struct Tick {
    at: f64,
    label: String,
    width: i32,
}

/// A display unit, such as minutes. Ticks fall on round multiples of it.
struct TickUnit {
    /// This unit's length in data units: 60 for minutes if the data is in seconds.
    size: f64,
    suffix: String,
}

impl Tick {
    pub(super) fn new(at: f64, label: &str) -> Tick {
        let label = Font::regular(MUTED).fit(label, MAX_LABEL_WIDTH);
        Tick {
            at,
            width: label.width(),
            label: label.text,
        }
    }
}

impl Axis {
    /// Creates a linear axis from zero to the first tick at or above `top`, with at most
    /// `max_steps` intervals.
    pub(super) fn linear(quantity: AxisQuantity, top: f64, max_steps: u32) -> Axis {
        let top = if top > 0.0 { clamp_positive(top) } else { 1.0 };
        let unit = TickUnit::for_value(quantity, top);
        let step = round_step(top / unit.size / f64::from(max_steps));

        // The epsilon keeps floating-point error from adding an extra step.
        let steps = (top / unit.size / step - 1e-9).ceil().max(1.0) as u32;
        let ticks = (0..=steps).map(|index| unit.tick(f64::from(index) * step));
        Axis {
            low: 0.0,
            high: f64::from(steps) * step * unit.size,
            is_logarithmic: false,
            ticks: ticks.collect(),
        }
    }

    /// Creates a log axis that covers `low..=high`, rounded outward to powers of ten. Values below
    /// the axis range are plotted at its start.
    pub(super) fn logarithmic(quantity: AxisQuantity, low: f64, high: f64) -> Axis {
        const MAX_TICKS: i32 = 7;

        let first = log10(clamp_positive(low)).floor() as i32;
        let last = (log10(clamp_positive(high)).ceil() as i32).max(first + 1);
        let decades = (first..=last).step_by(((last - first) / MAX_TICKS + 1) as usize);

        let mut ticks = Vec::new();
        for exponent in decades {
            let value = pow(10.0, f64::from(exponent));
            let unit = TickUnit::for_decade(quantity, value);
            ticks.push(unit.tick(value / unit.size));
        }
        Axis {
            low: pow(10.0, f64::from(first)),
            high: pow(10.0, f64::from(last)),
            is_logarithmic: true,
            ticks,
        }
    }

    /// Creates a log axis if `values` are positive and span more than two decades, or a zero-based
    /// linear axis otherwise.
    ///
    /// Percentages always get a linear axis, because readers care about the distance from 100%.
    pub(super) fn for_values(quantity: AxisQuantity, values: &[f64], max_steps: u32) -> Axis {
        let low = values.iter().copied().fold(f64::INFINITY, f64::min);
        let high = values.iter().copied().fold(0.0, f64::max);

        if quantity != AxisQuantity::Share && low > 0.0 && high > TWO_DECADES * low {
            return Axis::logarithmic(quantity, low, high);
        }
        Axis::linear(quantity, high, max_steps)
    }

    /// Creates a linear axis with custom ticks, listed from highest to lowest priority.
    pub(super) fn with_ticks(range: Range<f64>, ticks: Vec<Tick>) -> Axis {
        let low = range.start.clamp(-LARGEST, LARGEST);
        let high = range.end.clamp(-LARGEST, LARGEST);
        let is_valid = high > low;

        Axis {
            low: if is_valid { low } else { 0.0 },
            high: if is_valid { high } else { 1.0 },
            is_logarithmic: false,
            ticks,
        }
    }

    /// Truncates the axis at `high`, which need not fall on a tick.
    pub(super) fn ending_at(mut self, high: f64) -> Axis {
        if high > self.low && high < self.high {
            self.high = high;
            self.ticks.retain(|tick| tick.at <= high);
        }
        self
    }

    /// Pads the start of a linear axis by `fraction` of its length, to make room for markers there.
    pub(super) fn with_start_padding(mut self, fraction: f64) -> Axis {
        if !self.is_logarithmic {
            self.low -= fraction * (self.high - self.low);
        }
        self
    }

    pub(super) fn low(&self) -> f64 {
        self.low
    }

    pub(super) fn high(&self) -> f64 {
        self.high
    }

    pub(super) fn is_logarithmic(&self) -> bool {
        self.is_logarithmic
    }

    /// Formats the axis title, appending "(log scale)" to `name` for a log axis.
    pub(super) fn title(&self, name: &str) -> String {
        if self.is_logarithmic {
            format!("{name} ({LOG_SCALE})")
        } else {
            name.to_owned()
        }
    }

    /// Returns the widest tick label's width, or 0 if there are no ticks.
    pub(super) fn label_width(&self) -> i32 {
        self.ticks.iter().map(|tick| tick.width).max().unwrap_or(0)
    }

    /// Drops ticks whose labels would collide with an earlier label or overflow `bounds`.
    /// `positions` is the axis's horizontal extent on the canvas.
    pub(super) fn prune_ticks(&mut self, positions: Range<i32>, bounds: Range<i32>) {
        let mut occupied: Vec<Range<i32>> = Vec::new();
        for tick in std::mem::take(&mut self.ticks) {
            let center = self.map(&tick.at, (positions.start, positions.end));
            let left = center - tick.width / 2;
            let right = center + tick.width / 2;

            let touches = |other: &Range<i32>| left < other.end && other.start < right;
            if bounds.start <= left && right <= bounds.end && !occupied.iter().any(touches) {
                occupied.push(left - LABEL_GAP..right + LABEL_GAP);
                self.ticks.push(tick);
            }
        }
    }

    /// Returns the relative position of `value` along the axis, clamped to `0..=1`.
    fn fraction(&self, value: f64) -> f64 {
        let fraction = if self.is_logarithmic {
            log10(value.max(SMALLEST) / self.low) / log10(self.high / self.low)
        } else {
            (value - self.low) / (self.high - self.low)
        };

        if fraction > 0.0 {
            fraction.min(1.0)
        } else {
            0.0
        }
    }
}

impl Ranged for Axis {
    type FormatOption = NoDefaultFormatting;
    type ValueType = f64;

    fn map(&self, value: &f64, (start, end): (i32, i32)) -> i32 {
        start + (self.fraction(*value) * f64::from(end - start)).round() as i32
    }

    fn key_points<Hint: KeyPointHint>(&self, hint: Hint) -> Vec<f64> {
        if hint.weight().allow_light_points() {
            return Vec::new();
        }
        self.ticks.iter().map(|tick| tick.at).collect()
    }

    fn range(&self) -> Range<f64> {
        self.low..self.high
    }
}

impl ValueFormatter<f64> for Axis {
    fn format_ext(&self, value: &f64) -> String {
        let tick = self.ticks.iter().find(|tick| tick.at == *value);
        tick.map_or_else(String::new, |tick| tick.label.clone())
    }
}

impl TickUnit {
    /// Picks the unit that the text summary uses for a value the size of `top`.
    fn for_value(quantity: AxisQuantity, top: f64) -> TickUnit {
        let unit = match quantity {
            AxisQuantity::Seconds => Unit::Seconds,
            AxisQuantity::Share => Unit::Fraction,
            AxisQuantity::Number => Unit::Count,
        };
        let scale = Rounded::new(unit, top, 1).scale;
        TickUnit {
            size: scale.size,
            suffix: scale.suffix.to_owned(),
        }
    }

    /// Picks the unit for a log-axis tick. Time units stop at seconds, since powers of ten aren't
    /// round in minutes or hours.
    fn for_decade(quantity: AxisQuantity, value: f64) -> TickUnit {
        TickUnit::for_value(quantity, value.min(1.0))
    }

    fn tick(&self, count: f64) -> Tick {
        if count == 0.0 {
            return Tick::new(0.0, "0");
        }

        // Round away floating-point noise, as in `3.0 * 0.1 != 0.3`.
        let rounded: f64 = format!("{count:.6e}").parse().unwrap_or(count);
        let label = match self.suffix.as_str() {
            " days" if rounded == 1.0 => "1 day".to_owned(),
            suffix => format!("{}{suffix}", with_separators(rounded)),
        };
        Tick::new(rounded * self.size, &label)
    }
}

/// Rounds `min_step` up to 1, 2, or 5 times a power of ten.
fn round_step(min_step: f64) -> f64 {
    let decade = pow(10.0, log10(min_step).floor());
    let steps = [decade, 2.0 * decade, 5.0 * decade];
    let step = steps
        .into_iter()
        .find(|&step| step >= min_step * (1.0 - 1e-9));
    step.unwrap_or(10.0 * decade)
}

/// Clamps `value` to a finite, positive range. NaN maps to the lower bound.
fn clamp_positive(value: f64) -> f64 {
    if value > SMALLEST {
        value.min(LARGEST)
    } else {
        SMALLEST
    }
}

#[cfg(test)]
mod tests {
    use super::{Axis, AxisQuantity, LARGEST};

    #[test]
    fn log_axis_spans_the_canvas_beyond_the_largest_value() {
        let axis = Axis::logarithmic(AxisQuantity::Number, LARGEST, LARGEST);
        assert_eq!(axis.fraction(axis.low()), 0.0);
        assert_eq!(axis.fraction(axis.high()), 1.0);
    }
}
