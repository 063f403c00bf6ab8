//! An axis fitted to its data: maps values to positions.

use super::figure::{Axis, Scale, Unit};
use edgelag_core::base::math::{ln_1p, log10, power_of_ten};

/// The distance between the last regular value and the separate tick for zero (or 100 %), in
/// decades.
pub(super) const GAP: f64 = 0.4;
/// The number of divisions of a linear axis with round ends.
pub(super) const DIVISIONS: f64 = 5.0;
/// Logarithmic axes with fewer decades are not extended to round ends.
pub(super) const NARROW: f64 = 0.5;

#[derive(Clone, Debug, PartialEq)]
pub(super) struct FittedAxis {
    pub scale: Scale,
    pub unit: Unit,
    /// The lower end after the scale's transformation: the value itself, log10 v or −log10(1 − p).
    pub low: f64,
    pub high: f64,
    /// Whether a logarithmic axis has a separate tick for zero at its lower end.
    pub has_zero_tick: bool,
    /// Whether an axis in nines has a separate tick for 100 % at its upper end.
    pub has_one_tick: bool,
}

/// How a linear axis is fitted to its data.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Ends {
    /// Ends at the data.
    Tight,
    /// Ends at the next tick.
    Round,
}

/// Whether a value can be drawn. Differences of larger values may overflow.
pub(super) fn is_drawable(value: f64) -> bool {
    value.is_finite() && value.abs() < 1e100
}

impl FittedAxis {
    pub(super) fn fit(axis: &Axis, ends: Ends, values: impl Iterator<Item = f64>) -> FittedAxis {
        let values: Vec<f64> = values.filter(|&v| is_drawable(v)).collect();
        let range = axis
            .range
            .filter(|&(a, b)| is_drawable(a) && is_drawable(b) && a < b);
        let (low, high, has_zero_tick, has_one_tick) = match axis.scale {
            Scale::Linear => {
                let (low, high) = range.unwrap_or_else(|| linear(axis.unit, ends, &values));
                (low, high, false, false)
            }
            Scale::Log => logarithmic(range, &values),
            Scale::Nines => nines(range, &values),
        };
        FittedAxis {
            scale: axis.scale,
            unit: axis.unit,
            low,
            high,
            has_zero_tick,
            has_one_tick,
        }
    }

    /// The position of a value: 0 at the lower end, 1 at the upper end; outside this range for
    /// values beyond the axis.
    pub(super) fn fraction(&self, value: f64) -> f64 {
        (self.transformed(value) - self.low) / (self.high - self.low)
    }

    fn transformed(&self, value: f64) -> f64 {
        match self.scale {
            Scale::Linear => value,
            Scale::Log if value <= 0.0 => self.low,
            Scale::Log => log10(value),
            Scale::Nines if value >= 1.0 => self.high,
            Scale::Nines => nines_of(value),
        }
    }

    /// The range of the regular values after the scale's transformation, without the separate
    /// ticks.
    pub(super) fn regular_range(&self) -> (f64, f64) {
        let low = if self.has_zero_tick {
            self.low + GAP
        } else {
            self.low
        };
        let high = if self.has_one_tick {
            self.high - GAP
        } else {
            self.high
        };
        (low, high)
    }
}

/// −log10(1 − p).
pub(super) fn nines_of(share: f64) -> f64 {
    -ln_1p(-share.clamp(0.0, 1.0 - 1e-15)) / std::f64::consts::LN_10
}

fn min_max(values: impl Iterator<Item = f64>) -> Option<(f64, f64)> {
    values
        .map(|v| (v, v))
        .reduce(|(low, high), (v, _)| (v.min(low), v.max(high)))
}

fn linear(unit: Unit, ends: Ends, values: &[f64]) -> (f64, f64) {
    let Some((mut low, mut high)) = min_max(values.iter().copied()) else {
        return (0.0, 1.0);
    };
    if high - low <= 1e-9 * high.abs().max(low.abs()) {
        (low, high) = match high {
            v if v > 0.0 => (0.0, 1.25 * v),
            v if v < 0.0 => (1.25 * v, 0.0),
            _ => (0.0, 1.0),
        };
    } else if low > 0.0 && low < 0.7 * high {
        low = 0.0;
    }
    let step = linear_step(unit, (high - low) / DIVISIONS);
    if ends == Ends::Tight {
        let tick = (high / step).ceil() * step;
        let is_near_tick = tick - high < 0.03 * (high - low);
        return (low, if is_near_tick { tick } else { high });
    }
    let floor = (low / step + 1e-9).floor() * step;
    let ceiling = (high / step - 1e-9).ceil() * step;
    match unit {
        Unit::Share if high <= 1.0 => (floor, ceiling.min(1.0)),
        _ => (floor, ceiling),
    }
}

fn logarithmic(range: Option<(f64, f64)>, values: &[f64]) -> (f64, f64, bool, bool) {
    let range = range.filter(|&(low, _)| low > 0.0);
    if let Some((low, high)) = range {
        return (log10(low), log10(high), false, false);
    }
    let has_zero_tick = values.iter().any(|&v| v <= 0.0);
    let Some((low, high)) = min_max(values.iter().copied().filter(|&v| v > 0.0)) else {
        return (-3.0 - GAP, 0.0, has_zero_tick, false);
    };
    let (low, high) = (log10(low), log10(high));
    let (low, high) = if high - low < NARROW {
        (low - 0.05, high + 0.05)
    } else {
        (mantissa_below(low), -mantissa_below(-high))
    };
    (
        if has_zero_tick { low - GAP } else { low },
        high,
        has_zero_tick,
        false,
    )
}

/// Rounds down to …, 1, 2, 5, 10, …, with argument and result in log10. Because 1/2 = 5/10,
/// negating both rounds up.
fn mantissa_below(log: f64) -> f64 {
    let decade = (log + 1e-9).floor();
    let rest = log + 1e-9 - decade;
    let mantissas = [log10(5.0), log10(2.0), 0.0];
    decade + mantissas.into_iter().find(|&m| m <= rest).unwrap_or(0.0)
}

fn nines(range: Option<(f64, f64)>, values: &[f64]) -> (f64, f64, bool, bool) {
    if let Some((low, high)) = range.filter(|&(low, high)| low < 1.0 && high > 0.0) {
        let low = nines_of(low);
        let has_one_tick = high >= 1.0;
        let most =
            min_max(values.iter().copied().filter(|&v| v < 1.0)).map_or(0.0, |(_, v)| nines_of(v));
        let high = if has_one_tick {
            most.max(low + 1.0) + GAP
        } else {
            nines_of(high)
        };
        return (low, high, false, has_one_tick);
    }
    let has_one_tick = values.iter().any(|&v| v >= 1.0);
    let Some((least, most)) = min_max(values.iter().copied().filter(|&v| v < 1.0)) else {
        return (0.0, 3.0 + GAP, false, has_one_tick);
    };
    let low = if least >= 0.9 {
        (nines_of(least) + 1e-9).floor()
    } else {
        0.0
    };
    let high = nines_of(most).max(low + 1.0);
    let high = if has_one_tick { high + GAP } else { high };
    (low, high, false, has_one_tick)
}

/// The smallest round step of at least `least`.
pub(super) fn linear_step(unit: Unit, least: f64) -> f64 {
    const ROUND: [f64; 18] = [
        1.0, 2.0, 5.0, 10.0, 15.0, 30.0, 60.0, 120.0, 300.0, 600.0, 900.0, 1_800.0, 3_600.0,
        7_200.0, 10_800.0, 21_600.0, 43_200.0, 86_400.0,
    ];
    let is_large_enough = |step: &f64| *step >= least * (1.0 - 1e-9);
    if unit == Unit::Seconds && least > 0.5 {
        if let Some(step) = ROUND.into_iter().find(is_large_enough) {
            return step;
        }
        return 86_400.0 * round_step(least / 86_400.0);
    }
    match unit {
        Unit::Count => round_step(least).max(1.0),
        Unit::Seconds | Unit::Share | Unit::Number => round_step(least),
    }
}

fn round_step(least: f64) -> f64 {
    let is_large_enough = |step: &f64| *step >= least * (1.0 - 1e-9);
    let decade = power_of_ten(log10(least.max(1e-300)).floor() as i32);
    let steps = [1.0, 2.0, 5.0, 10.0].map(|m| m * decade);
    steps
        .into_iter()
        .find(is_large_enough)
        .unwrap_or(10.0 * decade)
}
