//! Distributions through a few percentiles, as dashboards show them.

use std::f64::consts::SQRT_2;

use crate::Problem;
use crate::math::{erfc, exp, ln};

/// Beyond this normal score, 3 of 10 million samples remain.
const OUTERMOST_SCORE: f64 = 5.0;
/// The logarithm of a value that no mean of a scenario needs in its tail.
const MAX_LOG_VALUE: f64 = 100.0;
/// Percentiles that dashboards usually offer, as shares.
const USUAL_SHARES: [f64; 6] = [0.25, 0.75, 0.9, 0.95, 0.99, 0.999];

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

        // Beyond, the normal score would exceed `OUTERMOST_SCORE`.
        if !(0.0001..=99.9999).contains(&percent) {
            return None;
        }
        Some(PercentileKey::At(percent / 100.0))
    }
}

/// A share of the samples, with the value that they do not exceed.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Quantile {
    pub share: f64,
    pub value: f64,
}

impl Quantile {
    pub fn new(share: f64, value: f64) -> Quantile {
        Quantile { share, value }
    }
}

/// A distribution through given percentiles. In between, and beyond the outermost ones, the
/// logarithm of the value is linear in the normal score. So two percentiles define a log-normal
/// distribution.
#[derive(Clone, Debug)]
pub struct Percentiles {
    /// In ascending order.
    given: Vec<Quantile>,
    /// Normal scores, each with the logarithm of its value: the given percentiles, and before and
    /// after them a point at the outermost score.
    curve: Vec<(f64, f64)>,
}

/// A percentile that the user has not given, and what the given ones say about it.
#[derive(Clone, Copy, Debug)]
pub struct MissingPercentile {
    /// The percentile as a share of samples, from 0 to 1.
    pub share: f64,
    /// Its value is at least that of the given percentile below.
    pub at_least: f64,
    /// Its value is at most that of the given percentile above.
    pub at_most: f64,
}

impl Percentiles {
    /// A distribution through the `given` quantiles. If its `mean` is known, the value in the
    /// middle of the widest gap follows from it, and otherwise the tail after the last percentile.
    ///
    /// # Errors
    /// There are fewer than two percentiles, a value is 0 or less than a lower one, or the mean is
    /// too low.
    pub fn new(mut given: Vec<Quantile>, mean: Option<f64>) -> Result<Percentiles, Problem> {
        given.sort_by(|a, b| a.share.total_cmp(&b.share));
        check(&given)?;

        let mut curve: Vec<(f64, f64)> = given
            .iter()
            .map(|&Quantile { share, value }| (normal_score(share), ln(value)))
            .collect();
        let lowest = interpolate(&curve, -OUTERMOST_SCORE);
        let highest = interpolate(&curve, OUTERMOST_SCORE);
        curve.insert(0, (-OUTERMOST_SCORE, lowest));
        curve.push((OUTERMOST_SCORE, highest));

        let mut percentiles = Percentiles { given, curve };
        if let Some(mean) = mean {
            percentiles.fit_mean(mean)?;
        }
        Ok(percentiles)
    }

    /// Changes the curve where the percentiles say least, so that it has this mean.
    fn fit_mean(&mut self, mean: f64) -> Result<(), Problem> {
        // The curve has one point before the given ones.
        let below = self.widest_gap() + 1;
        let (low_score, low_value) = self.curve[below];
        let (high_score, high_value) = self.curve[below + 1];

        // A new point in the middle of the gap can have any value between those of its neighbors.
        let middle = below + 1;
        let middle_score = f64::midpoint(low_score, high_score);
        self.curve.insert(middle, (middle_score, low_value));
        if mean < self.mean() {
            return Err(Problem::new("the mean is too low for these percentiles"));
        }

        self.curve[middle] = (middle_score, high_value);
        if mean <= self.mean() {
            self.move_point(middle, low_value, high_value, mean);
            return Ok(());
        }

        // The gap cannot raise the mean enough, so the tail has to.
        let last = self.curve.len() - 1;
        let (_, tail_value) = self.curve[last];
        self.move_point(last, tail_value, MAX_LOG_VALUE, mean);
        Ok(())
    }

    /// Gives a point of the curve the value from `min` to `max` with which it has this mean.
    fn move_point(&mut self, point: usize, min: f64, max: f64, mean: f64) {
        let (score, _) = self.curve[point];
        let value = bisect(min, max, |value| {
            self.curve[point] = (score, value);
            self.mean() < mean
        });
        self.curve[point] = (score, value);
    }

    /// The value that this share of samples does not exceed.
    pub fn at(&self, share: f64) -> f64 {
        self.at_score(normal_score(share))
    }

    /// The value at a score of the standard normal distribution.
    pub(super) fn at_score(&self, score: f64) -> f64 {
        exp(interpolate(&self.curve, score))
    }

    /// The mean. Each piece of the curve belongs to a log-normal distribution, and adds that
    /// distribution's partial expectation between its ends.
    pub fn mean(&self) -> f64 {
        let pieces = self.curve.len() - 1;
        let mut mean = 0.0;
        for piece in 0..pieces {
            let (low_score, low_value) = self.curve[piece];
            let (high_score, high_value) = self.curve[piece + 1];
            let sigma = (high_value - low_value) / (high_score - low_score);
            let lognormal_mean = exp(low_value - sigma * low_score + sigma * sigma / 2.0);

            // The outermost pieces continue without end.
            let from = if piece == 0 {
                0.0
            } else {
                normal_share(low_score - sigma)
            };
            let to = if piece + 1 == pieces {
                1.0
            } else {
                normal_share(high_score - sigma)
            };
            mean += lognormal_mean * (to - from);
        }
        mean
    }

    /// The lowest mean that the percentiles allow. There is no highest one, because nothing limits
    /// the values beyond the last percentile.
    pub fn least_mean(&self) -> f64 {
        let mut mean = 0.0;
        for (index, &Quantile { share, value }) in self.given.iter().enumerate() {
            let next_share = self.given.get(index + 1).map_or(1.0, |next| next.share);
            mean += (next_share - share) * value;
        }
        mean
    }

    /// The percentile that would say most about the gap with the greatest influence on the mean.
    pub fn most_useful(&self) -> MissingPercentile {
        /// A given `p99.9` is 99.9 / 100, which is not exactly 0.999.
        const ROUNDING: f64 = 1e-12;

        let gap = self.widest_gap();
        let low = self.given[gap];
        let high = self.given[gap + 1];

        let middle = f64::midpoint(normal_score(low.share), normal_score(high.share));
        let distance = |share: f64| (normal_score(share) - middle).abs();
        let nearest_usual = USUAL_SHARES
            .into_iter()
            .filter(|&share| low.share + ROUNDING < share && share + ROUNDING < high.share)
            .min_by(|&a, &b| distance(a).total_cmp(&distance(b)));

        MissingPercentile {
            share: nearest_usual.unwrap_or(f64::midpoint(low.share, high.share)),
            at_least: low.value,
            at_most: high.value,
        }
    }

    /// The index of the given percentile after which the mean is least certain.
    fn widest_gap(&self) -> usize {
        let area = |gap: usize| {
            let low = self.given[gap];
            let high = self.given[gap + 1];
            (high.share - low.share) * (high.value - low.value)
        };
        (0..self.given.len() - 1)
            .max_by(|&a, &b| area(a).total_cmp(&area(b)))
            .expect("there are at least two percentiles")
    }
}

/// `given` must be sorted by share.
fn check(given: &[Quantile]) -> Result<(), Problem> {
    let [lowest, _, ..] = *given else {
        let has_tail = given.iter().any(|quantile| quantile.share > 0.5);
        let missing = if has_tail { "p50" } else { "p99" };
        return Err(Problem::new("one percentile is not enough")
            .help(format!("add another, such as `{missing}`")));
    };

    let is_increasing = given.is_sorted_by(|a, b| a.share < b.share && a.value <= b.value);
    if lowest.value <= 0.0 || !is_increasing {
        return Err(Problem::new(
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
fn normal_share(score: f64) -> f64 {
    erfc(-score / SQRT_2) / 2.0
}

/// The inverse of [`normal_share`].
fn normal_score(share: f64) -> f64 {
    bisect(-40.0, 40.0, |score| normal_share(score) < share)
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
