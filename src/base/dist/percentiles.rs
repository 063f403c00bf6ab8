//! Fits a distribution to the handful of percentiles that a dashboard reports.
//!
//! Users rarely know the shape of their latency distribution, but they can look up p50 and p99. We
//! interpolate those points linearly on a log-normal Q-Q plot. For example, p50 = 10 ms and p99 =
//! 100 ms give a log-normal with σ = ln(10) / 2.33 ≈ 0.99 and a mean of about 16 ms.

use std::f64::consts::SQRT_2;

use crate::InputError;
use crate::math::{erfc, exp, ln};

/// The z-score magnitude at the curve's endpoints. Each tail beyond it has probability 3e-7.
const MAX_Z_SCORE: f64 = 5.0;
/// The largest `ln(value)` to try for the curve's last knot when fitting a mean. This is far above
/// any realistic value.
const MAX_LOG_VALUE: f64 = 100.0;
/// The steepest slope to try below the lowest percentile, as a log-normal σ. At this slope, the values
/// down there add almost nothing to the mean.
const MAX_SIGMA: f64 = 10.0;
/// Quantile levels that most dashboards report.
const COMMON_LEVELS: [f64; 6] = [0.25, 0.75, 0.9, 0.95, 0.99, 0.999];

/// A key in a percentile table such as `{ p50 = "12ms", p99 = "80ms", mean = "17ms" }`.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum PercentileKey {
    /// A quantile level: 0.5 for `p50`, or 0.999 for `p99.9` and `p999`.
    At(f64),
    /// The `mean` key.
    Mean,
}

impl PercentileKey {
    /// Parses `mean` or a percentile from `p0.0001` to `p99.9999`. Returns `None` for anything
    /// else.
    pub fn parse(name: &str) -> Option<PercentileKey> {
        if name == "mean" {
            return Some(PercentileKey::Mean);
        }

        let digits = name.strip_prefix('p')?;
        if !digits.starts_with(|c: char| c.is_ascii_digit()) {
            return None;
        }
        let percent: f64 = match digits.strip_prefix("99") {
            // `p999` is common dashboard shorthand for p99.9.
            Some(decimals) if !decimals.contains('.') => format!("99.{decimals}0").parse().ok()?,
            _ => digits.parse().ok()?,
        };

        // This range keeps the z-score within ±`MAX_Z_SCORE`.
        if !(0.0001..=99.9999).contains(&percent) {
            return None;
        }
        Some(PercentileKey::At(percent / 100.0))
    }
}

/// A point on a CDF: a fraction `q` of the samples are at or below `value`.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Quantile {
    pub q: f64,
    pub value: f64,
}

impl Quantile {
    pub fn new(q: f64, value: f64) -> Quantile {
        Quantile { q, value }
    }
}

/// A piecewise log-normal distribution fitted to known percentiles.
///
/// The log value is interpolated linearly in the z-score and extrapolated into both tails, so two
/// percentiles give a plain log-normal.
#[derive(Clone, Debug)]
pub struct Percentiles {
    /// The input quantiles, sorted by level.
    quantiles: Vec<Quantile>,
    /// Interpolation knots as `(z-score, ln(value))`: one per input quantile, two endpoints at
    /// ±`MAX_Z_SCORE`, and one between each two quantiles if a mean was fitted.
    curve: Vec<(f64, f64)>,
}

/// A percentile that the user didn't supply, bounded by its known neighbors.
#[derive(Clone, Copy, Debug)]
pub struct MissingPercentile {
    /// The quantile level, from 0 to 1.
    pub q: f64,
    /// The value of the nearest known percentile below this one.
    pub lower_bound: f64,
    /// The value of the nearest known percentile above this one.
    pub upper_bound: f64,
}

impl Percentiles {
    /// Fits a distribution to `quantiles` and, optionally, a known `mean`.
    ///
    /// To match the mean, the fit adjusts the gaps below and between the quantiles, widest first. It
    /// stretches the upper tail only if that isn't enough.
    ///
    /// # Errors
    /// Fails if there are fewer than two quantiles, a level repeats, the values aren't positive and
    /// nondecreasing, or `mean` is too low to fit.
    pub fn new(mut quantiles: Vec<Quantile>, mean: Option<f64>) -> Result<Percentiles, InputError> {
        quantiles.sort_by(|a, b| a.q.total_cmp(&b.q));
        validate(&quantiles)?;

        let mut curve: Vec<(f64, f64)> = quantiles
            .iter()
            .map(|&Quantile { q, value }| (probit(q), ln(value)))
            .collect();
        let lowest = interpolate(&curve, -MAX_Z_SCORE);
        let highest = interpolate(&curve, MAX_Z_SCORE);
        curve.insert(0, (-MAX_Z_SCORE, lowest));
        curve.push((MAX_Z_SCORE, highest));

        let mut percentiles = Percentiles { quantiles, curve };
        if let Some(mean) = mean {
            percentiles.fit_mean(mean)?;
        }
        Ok(percentiles)
    }

    /// Adjusts the curve to match `mean`. The percentiles say nothing about a longer tail, so that is the
    /// last resort.
    fn fit_mean(&mut self, mean: f64) -> Result<(), InputError> {
        const TOLERANCE: f64 = 1e-9;

        // Give each gap between quantiles a knot of its own. The lower endpoint serves the gap below them.
        for gap in (1..self.quantiles.len()).rev() {
            let score = f64::midpoint(self.curve[gap].0, self.curve[gap + 1].0);
            self.curve
                .insert(gap + 1, (score, interpolate(&self.curve, score)));
        }

        let mut gaps: Vec<usize> = (0..self.quantiles.len()).collect();
        gaps.sort_by(|&a, &b| self.area_below(b).total_cmp(&self.area_below(a)));
        for gap in gaps {
            let knot = 2 * gap;
            let (high_score, highest) = self.curve[knot + 1];
            let lowest = match knot {
                0 => highest - MAX_SIGMA * (high_score + MAX_Z_SCORE),
                _ => self.curve[knot - 1].1,
            };

            self.fit_knot(knot, lowest, highest, mean);
            if (self.mean() / mean - 1.0).abs() < TOLERANCE {
                return Ok(());
            }
        }
        if mean < self.mean() {
            return Err(InputError::new("the mean is too low for these percentiles"));
        }

        let last = self.curve.len() - 1;
        let (_, tail_value) = self.curve[last];
        self.fit_knot(last, tail_value, MAX_LOG_VALUE, mean);
        Ok(())
    }

    /// Binary-searches `min..=max` for the log value at `knot` that gives the distribution the
    /// requested `mean`.
    fn fit_knot(&mut self, knot: usize, min: f64, max: f64, mean: f64) {
        let (score, _) = self.curve[knot];
        let value = bisect(min, max, |value| {
            self.curve[knot] = (score, value);
            self.mean() < mean
        });
        self.curve[knot] = (score, value);
    }

    /// Returns the `q`-quantile, for `q` between 0 and 1.
    pub fn quantile(&self, q: f64) -> f64 {
        self.at_z_score(probit(q))
    }

    /// Maps a standard normal z-score to the corresponding quantile of this distribution.
    pub(super) fn at_z_score(&self, score: f64) -> f64 {
        exp(interpolate(&self.curve, score))
    }

    /// Computes the exact mean by summing the partial expectations of the log-normal segments.
    pub fn mean(&self) -> f64 {
        let segments = self.curve.len() - 1;
        let mut mean = 0.0;
        for segment in 0..segments {
            let (low_score, low_value) = self.curve[segment];
            let (high_score, high_value) = self.curve[segment + 1];
            let sigma = (high_value - low_value) / (high_score - low_score);
            let lognormal_mean = exp(low_value - sigma * low_score + sigma * sigma / 2.0);

            // The first and last segments extend to infinity.
            let from = if segment == 0 {
                0.0
            } else {
                normal_cdf(low_score - sigma)
            };
            let to = if segment + 1 == segments {
                1.0
            } else {
                normal_cdf(high_score - sigma)
            };
            mean += lognormal_mean * (to - from);
        }
        mean
    }

    /// Returns a lower bound on the mean of any distribution with these percentiles. No upper bound
    /// exists, since the tail past the last percentile is unconstrained.
    pub fn min_mean(&self) -> f64 {
        let mut mean = 0.0;
        for (index, &Quantile { q, value }) in self.quantiles.iter().enumerate() {
            let next_q = self.quantiles.get(index + 1).map_or(1.0, |next| next.q);
            mean += (next_q - q) * value;
        }
        mean
    }

    /// Suggests the percentile to measure next, from the gap between known percentiles that
    /// contributes the most uncertainty to the mean.
    pub fn suggest_percentile(&self) -> MissingPercentile {
        /// Absorbs rounding error: `p99.9` parses as 99.9 / 100, which isn't exactly 0.999.
        const EPSILON: f64 = 1e-12;

        let gap = self.widest_gap();
        let low = self.quantiles[gap];
        let high = self.quantiles[gap + 1];

        let middle = f64::midpoint(probit(low.q), probit(high.q));
        let distance = |q: f64| (probit(q) - middle).abs();
        let nearest_common = COMMON_LEVELS
            .into_iter()
            .filter(|&q| low.q + EPSILON < q && q + EPSILON < high.q)
            .min_by(|&a, &b| distance(a).total_cmp(&distance(b)));

        MissingPercentile {
            q: nearest_common.unwrap_or(f64::midpoint(low.q, high.q)),
            lower_bound: low.value,
            upper_bound: high.value,
        }
    }

    /// Finds the gap between adjacent quantiles that contributes the most uncertainty to the mean.
    /// Returns the lower quantile's index.
    fn widest_gap(&self) -> usize {
        (0..self.quantiles.len() - 1)
            .max_by(|&a, &b| self.area_below(a + 1).total_cmp(&self.area_below(b + 1)))
            .expect("there are at least two percentiles")
    }

    /// Returns how much the gap below the quantile at `index` can move the mean: its probability mass
    /// times its range of values.
    fn area_below(&self, index: usize) -> f64 {
        let high = self.quantiles[index];
        let low = index
            .checked_sub(1)
            .map_or(Quantile::new(0.0, 0.0), |below| self.quantiles[below]);
        (high.q - low.q) * (high.value - low.value)
    }
}

/// Checks that there are at least two quantiles, with distinct levels and positive, nondecreasing
/// values. `quantiles` must be sorted by level.
fn validate(quantiles: &[Quantile]) -> Result<(), InputError> {
    let [lowest, _, ..] = *quantiles else {
        let has_tail = quantiles.iter().any(|quantile| quantile.q > 0.5);
        let missing = if has_tail { "p50" } else { "p99" };
        return Err(InputError::new("one percentile is not enough")
            .help(format!("add another, such as `{missing}`")));
    };

    let is_increasing = quantiles.is_sorted_by(|a, b| a.q < b.q && a.value <= b.value);
    if lowest.value <= 0.0 || !is_increasing {
        return Err(InputError::new(
            "percentiles must be greater than 0 and must not decrease",
        ));
    }
    Ok(())
}

/// Evaluates the piecewise linear function through `points` at `x`, extrapolating past either end.
/// Requires at least two `(x, y)` points, sorted by x.
pub fn interpolate(points: &[(f64, f64)], x: f64) -> f64 {
    let upper = points
        .partition_point(|&(point_x, _)| point_x <= x)
        .clamp(1, points.len() - 1);
    let (x0, y0) = points[upper - 1];
    let (x1, y1) = points[upper];

    if x1 == x0 {
        return y1;
    }
    y0 + (y1 - y0) * (x - x0) / (x1 - x0)
}

fn normal_cdf(score: f64) -> f64 {
    erfc(-score / SQRT_2) / 2.0
}

/// Returns the z-score for quantile level `q` by inverting the standard normal CDF.
fn probit(q: f64) -> f64 {
    bisect(-40.0, 40.0, |score| normal_cdf(score) < q)
}

/// Finds the point in `low..=high` where `is_below` flips from true to false.
fn bisect(mut low: f64, mut high: f64, mut is_below: impl FnMut(f64) -> bool) -> f64 {
    // 60 iterations are enough for an `f64`'s 53-bit significand.
    for _ in 0..60 {
        let middle = f64::midpoint(low, high);
        if is_below(middle) {
            low = middle;
        } else {
            high = middle;
        }
    }
    low
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The exact percentiles of `shift` plus an exponential with a mean of 1 must give back its mean and,
    /// roughly, its tail.
    #[test]
    fn mean_of_a_light_tail_invents_no_heavy_one() {
        let levels: [&[f64]; 4] = [&[0.95, 0.99], &[0.5, 0.99], &[0.9, 0.99], &[0.5, 0.9, 0.99]];
        for shift in [0.0, 0.5, 4.0, 50.0] {
            for levels in levels {
                let exact = |q: f64| shift - ln(1.0 - q);
                let quantiles = levels.iter().map(|&q| Quantile::new(q, exact(q)));
                let fit = Percentiles::new(quantiles.collect(), Some(shift + 1.0)).unwrap();

                let ratio = fit.quantile(0.999) / exact(0.999);
                assert!((fit.mean() / (shift + 1.0) - 1.0).abs() < 1e-6);
                assert!((0.9..1.5).contains(&ratio), "{shift} {levels:?}: {ratio}");
            }
        }
    }
}
