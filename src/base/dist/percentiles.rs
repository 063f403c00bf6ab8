//! Distributions through a few percentiles, as dashboards show them.

use std::f64::consts::SQRT_2;

use crate::InputError;
use crate::math::{erfc, exp, ln};

/// Beyond this normal score, 3 of 10 million samples remain.
const MAX_Z_SCORE: f64 = 5.0;
/// The logarithm of a value that no mean of a scenario needs in its tail.
const MAX_LOG_VALUE: f64 = 100.0;
/// Percentiles that dashboards usually offer, as shares.
const COMMON_LEVELS: [f64; 6] = [0.25, 0.75, 0.9, 0.95, 0.99, 0.999];

/// A key of a table of percentiles.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum PercentileKey {
    /// A percentile as a share of samples: 0.5 for `p50`, 0.999 for `p99.9` and `p999`.
    At(f64),
    /// The key `mean`.
    Mean,
}

impl PercentileKey {
    /// `None` if the name is neither `mean` nor a percentile from `p0.0001` to `p99.9999`.
    pub fn parse(name: &str) -> Option<PercentileKey> {
        if name == "mean" {
            return Some(PercentileKey::Mean);
        }

        let digits = name.strip_prefix('p')?;
        if !digits.starts_with(|c: char| c.is_ascii_digit()) {
            return None;
        }
        let percent: f64 = match digits.strip_prefix("99") {
            // Many dashboards write `p999` for 99.9%.
            Some(decimals) if !decimals.contains('.') => format!("99.{decimals}0").parse().ok()?,
            _ => digits.parse().ok()?,
        };

        // Beyond, the normal score would exceed `MAX_Z_SCORE`.
        if !(0.0001..=99.9999).contains(&percent) {
            return None;
        }
        Some(PercentileKey::At(percent / 100.0))
    }
}

/// A share of the samples, with the value that they do not exceed.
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

/// A distribution through given percentiles. In between, and beyond the outermost ones, the
/// logarithm of the value is linear in the normal score. So two percentiles define a log-normal
/// distribution.
#[derive(Clone, Debug)]
pub struct Percentiles {
    /// In ascending order.
    quantiles: Vec<Quantile>,
    /// Normal scores, each with the logarithm of its value: the given percentiles, and before and
    /// after them a point at the outermost score.
    curve: Vec<(f64, f64)>,
}

/// A percentile that the user has not given, and what the given ones say about it.
#[derive(Clone, Copy, Debug)]
pub struct MissingPercentile {
    /// The percentile as a share of samples, from 0 to 1.
    pub q: f64,
    /// Its value is at least that of the given percentile below.
    pub lower_bound: f64,
    /// Its value is at most that of the given percentile above.
    pub upper_bound: f64,
}

impl Percentiles {
    /// A distribution through the `given` quantiles. If its `mean` is known, the value in the
    /// middle of the widest gap follows from it, and otherwise the tail after the last percentile.
    ///
    /// # Errors
    /// There are fewer than two percentiles, a value is 0 or less than a lower one, or the mean is
    /// too low.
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

    /// Changes the curve where the percentiles say least, so that it has this mean.
    fn fit_mean(&mut self, mean: f64) -> Result<(), InputError> {
        // The curve has one point before the given ones.
        let below = self.widest_gap() + 1;
        let (low_score, low_value) = self.curve[below];
        let (high_score, high_value) = self.curve[below + 1];

        // A new point in the middle of the gap can have any value between those of its neighbors.
        let middle = below + 1;
        let middle_score = f64::midpoint(low_score, high_score);
        self.curve.insert(middle, (middle_score, low_value));
        if mean < self.mean() {
            return Err(InputError::new("the mean is too low for these percentiles"));
        }

        self.curve[middle] = (middle_score, high_value);
        if mean <= self.mean() {
            self.fit_knot(middle, low_value, high_value, mean);
            return Ok(());
        }

        // The gap cannot raise the mean enough, so the tail has to.
        let last = self.curve.len() - 1;
        let (_, tail_value) = self.curve[last];
        self.fit_knot(last, tail_value, MAX_LOG_VALUE, mean);
        Ok(())
    }

    /// Gives a point of the curve the value from `min` to `max` with which it has this mean.
    fn fit_knot(&mut self, knot: usize, min: f64, max: f64, mean: f64) {
        let (score, _) = self.curve[knot];
        let value = bisect(min, max, |value| {
            self.curve[knot] = (score, value);
            self.mean() < mean
        });
        self.curve[knot] = (score, value);
    }

    /// The value that this share of samples does not exceed.
    pub fn quantile(&self, q: f64) -> f64 {
        self.at_z_score(probit(q))
    }

    /// The value at a score of the standard normal distribution.
    pub(super) fn at_z_score(&self, score: f64) -> f64 {
        exp(interpolate(&self.curve, score))
    }

    /// The mean. Each piece of the curve belongs to a log-normal distribution, and adds that
    /// distribution's partial expectation between its ends.
    pub fn mean(&self) -> f64 {
        let segments = self.curve.len() - 1;
        let mut mean = 0.0;
        for segment in 0..segments {
            let (low_score, low_value) = self.curve[segment];
            let (high_score, high_value) = self.curve[segment + 1];
            let sigma = (high_value - low_value) / (high_score - low_score);
            let lognormal_mean = exp(low_value - sigma * low_score + sigma * sigma / 2.0);

            // The outermost pieces continue without end.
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

    /// The lowest mean that the percentiles allow. There is no highest one, because nothing limits
    /// the values beyond the last percentile.
    pub fn min_mean(&self) -> f64 {
        let mut mean = 0.0;
        for (index, &Quantile { q, value }) in self.quantiles.iter().enumerate() {
            let next_q = self.quantiles.get(index + 1).map_or(1.0, |next| next.q);
            mean += (next_q - q) * value;
        }
        mean
    }

    /// The percentile that would say most about the gap with the greatest influence on the mean.
    pub fn suggest_percentile(&self) -> MissingPercentile {
        /// A given `p99.9` is 99.9 / 100, which is not exactly 0.999.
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

    /// The index of the given percentile after which the mean is least certain.
    fn widest_gap(&self) -> usize {
        let area = |gap: usize| {
            let low = self.quantiles[gap];
            let high = self.quantiles[gap + 1];
            (high.q - low.q) * (high.value - low.value)
        };
        (0..self.quantiles.len() - 1)
            .max_by(|&a, &b| area(a).total_cmp(&area(b)))
            .expect("there are at least two percentiles")
    }
}

/// `given` must be sorted by share.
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

/// The y at `x` of the straight lines through at least two points (x, y), which ascend in x. The
/// first and the last line continue beyond their points.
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

/// The share of a standard normal distribution below `score`.
fn normal_cdf(score: f64) -> f64 {
    erfc(-score / SQRT_2) / 2.0
}

/// The inverse of [`normal_cdf`].
fn probit(q: f64) -> f64 {
    bisect(-40.0, 40.0, |score| normal_cdf(score) < q)
}

/// The number from `low` to `high` at which `is_below` changes from true to false.
fn bisect(mut low: f64, mut high: f64, mut is_below: impl FnMut(f64) -> bool) -> f64 {
    // More halvings than a float has bits.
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
