//! Axes with round ticks in the reader's units.
//!
//! plotters' own ranges put ticks at 2,000 s, have none between 0.002 and 0.009, and never return
//! from an infinite range. [`Axis`] takes their place, and is valid whatever numbers it is given.

use std::ops::Range;

use plotters::coord::ranged1d::{KeyPointHint, NoDefaultFormatting, Ranged, ValueFormatter};

use edgelag_base::math::{log10, pow};
use edgelag_experiment::Rounded;
use edgelag_model::case::Unit;

use super::style::{MUTED, PX};
use super::typography::Font;
use super::values::AxisQuantity;
use crate::text::numbers::with_separators;

/// An axis is logarithmic only if its values are further apart than this factor.
pub(super) const TWO_DECADES: f64 = 100.0;

pub(super) const LOG_SCALE: &str = "log scale";

/// Numbers beyond these are taken as these. Nothing that edgelag simulates comes near them.
const SMALLEST: f64 = 1e-9;
const LARGEST: f64 = 1e15;
/// Longer labels of ticks are cut.
const MAX_LABEL_WIDTH: i32 = 110 * PX;
/// The least distance between the labels of a horizontal axis.
const LABEL_GAP: i32 = 5 * PX;

/// A scale from values to positions, with its ticks.
#[derive(Clone, Debug)]
pub(super) struct Axis {
    low: f64,
    high: f64,
    is_logarithmic: bool,
    ticks: Vec<Tick>,
}

/// A value with its label.
#[derive(Clone, Debug)]
pub(super) struct Tick {
    at: f64,
    label: String,
    width: i32,
}

/// The unit in which the ticks of an axis are round numbers.
struct TickUnit {
    /// In the unit of the values.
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
    /// From zero to the first round number at or above `top`, in at most `max_steps` steps.
    pub(super) fn linear(quantity: AxisQuantity, top: f64, max_steps: u32) -> Axis {
        let top = if top > 0.0 { clamp_positive(top) } else { 1.0 };
        let unit = TickUnit::for_value(quantity, top);
        let step = round_step(top / unit.size / f64::from(max_steps));

        // The division may exceed a whole number by a rounding error.
        let steps = (top / unit.size / step - 1e-9).ceil().max(1.0) as u32;
        let ticks = (0..=steps).map(|index| unit.tick(f64::from(index) * step));
        Axis {
            low: 0.0,
            high: f64::from(steps) * step * unit.size,
            is_logarithmic: false,
            ticks: ticks.collect(),
        }
    }

    /// Whole decades from at most `low` to at least `high`. Lower values lie at its start.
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

    /// Linear from zero, unless the values span more than two decades. Shares are always linear:
    /// what matters about them is how far they are from 100%.
    pub(super) fn for_values(quantity: AxisQuantity, values: &[f64], max_steps: u32) -> Axis {
        let low = values.iter().copied().fold(f64::INFINITY, f64::min);
        let high = values.iter().copied().fold(0.0, f64::max);

        if quantity != AxisQuantity::Share && low > 0.0 && high > TWO_DECADES * low {
            return Axis::logarithmic(quantity, low, high);
        }
        Axis::linear(quantity, high, max_steps)
    }

    /// A linear axis with the ticks of the caller, the most important first.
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

    /// The same axis, but ending at `high` instead of at a tick.
    pub(super) fn ending_at(mut self, high: f64) -> Axis {
        if high > self.low && high < self.high {
            self.high = high;
            self.ticks.retain(|tick| tick.at <= high);
        }
        self
    }

    /// The same axis with room before its start, as a share of its length, for dots that lie there.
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

    /// The name of what it measures, and its scale if that is not linear.
    pub(super) fn title(&self, name: &str) -> String {
        if self.is_logarithmic {
            format!("{name} ({LOG_SCALE})")
        } else {
            name.to_owned()
        }
    }

    /// The width of its longest label; 0 without ticks.
    pub(super) fn label_width(&self) -> i32 {
        self.ticks.iter().map(|tick| tick.width).max().unwrap_or(0)
    }

    /// Drops each tick whose label would touch an earlier one, or leave `room`, if the axis runs
    /// horizontally over `positions`.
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

    /// How far along the axis a value lies, from 0 to 1.
    fn fraction(&self, value: f64) -> f64 {
        let fraction = if self.is_logarithmic {
            log10(clamp_positive(value) / self.low) / log10(self.high / self.low)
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
    /// The unit in which the summary would write `top`.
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

    /// Powers of ten are round only in seconds and milliseconds.
    fn for_decade(quantity: AxisQuantity, value: f64) -> TickUnit {
        TickUnit::for_value(quantity, value.min(1.0))
    }

    fn tick(&self, count: f64) -> Tick {
        if count == 0.0 {
            return Tick::new(0.0, "0");
        }

        // Three times 0.1 is not 0.3.
        let rounded: f64 = format!("{count:.6e}").parse().unwrap_or(count);
        let label = match self.suffix.as_str() {
            " days" if rounded == 1.0 => "1 day".to_owned(),
            suffix => format!("{}{suffix}", with_separators(rounded)),
        };
        Tick::new(rounded * self.size, &label)
    }
}

/// The least of 1, 2, 5, 10, 20, … that is at least `least`.
fn round_step(min_step: f64) -> f64 {
    let decade = pow(10.0, log10(min_step).floor());
    let steps = [decade, 2.0 * decade, 5.0 * decade];
    let step = steps
        .into_iter()
        .find(|&step| step >= min_step * (1.0 - 1e-9));
    step.unwrap_or(10.0 * decade)
}

/// A positive number that is safe to compute with.
fn clamp_positive(value: f64) -> f64 {
    if value > SMALLEST {
        value.min(LARGEST)
    } else {
        SMALLEST
    }
}
