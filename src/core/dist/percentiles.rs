//! Distributions through a few percentiles, as dashboards show them.

use std::f64::consts::SQRT_2;

use crate::base::math::{erfc, exp, ln};

/// A distribution through given percentiles. In between, and beyond the outermost ones, the
/// logarithm of the value is linear in the normal score. So two percentiles define a log-normal
/// distribution.
#[derive(Clone, Debug)]
pub struct Percentiles {
    /// Shares of samples, with the values that they do not exceed.
    given: Vec<(f64, f64)>,
    /// Normal scores, with logarithms of values.
    pub(super) curve: Vec<(f64, f64)>,
}

/// A key of a table of percentiles.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum PercentileKey {
    /// A percentile as a share of samples: 0.5 for `p50`, 0.999 for `p99.9` and `p999`.
    At(f64),
    /// The mean.
    Mean,
}

/// Beyond this normal score, 3 of 10 million samples remain.
const OUTERMOST: f64 = 5.0;
/// Percentiles that dashboards usually offer.
const USUAL: [f64; 6] = [0.25, 0.75, 0.9, 0.95, 0.99, 0.999];

impl PercentileKey {
    /// `None` if the name is no percentile.
    pub fn parse(name: &str) -> Option<PercentileKey> {
        if name == "mean" {
            return Some(PercentileKey::Mean);
        }
        let digits = name
            .strip_prefix('p')
            .filter(|digits| digits.starts_with(|c: char| c.is_ascii_digit()))?;
        let percent = match digits.strip_prefix("99") {
            // Many dashboards write `p999` for 99.9 %.
            Some(decimals) if !decimals.contains('.') => format!("99.{decimals}0").parse(),
            _ => digits.parse::<f64>(),
        };
        let percent = percent.ok()?;
        // Beyond, the normal score would exceed `OUTERMOST`.
        (0.0001..=99.9999)
            .contains(&percent)
            .then_some(PercentileKey::At(percent / 100.0))
    }
}

impl Percentiles {
    /// A distribution through `given` shares of samples and their values. If its `mean` is known,
    /// the value in the middle of the widest gap follows from it, and otherwise the tail after the
    /// last percentile.
    ///
    /// # Errors
    /// There are fewer than two percentiles, a value is 0 or less than a lower one, or the mean is
    /// too low.
    pub fn new(mut given: Vec<(f64, f64)>, mean: Option<f64>) -> Result<Percentiles, String> {
        given.sort_by(|a, b| a.0.total_cmp(&b.0));
        if given.len() < 2 {
            let other = if given.iter().any(|percentile| percentile.0 > 0.5) {
                "p50"
            } else {
                "p99"
            };
            return Err(format!(
                "one percentile is not enough\nhelp: add another, such as `{other}`"
            ));
        }
        if given[0].1 <= 0.0 || !given.is_sorted_by(|a, b| a.0 < b.0 && a.1 <= b.1) {
            return Err(
                "percentiles must be greater than 0, and a higher one cannot be less".to_owned(),
            );
        }
        let mut curve: Vec<(f64, f64)> = given
            .iter()
            .map(|&(at, value)| (normal_score(at), ln(value)))
            .collect();
        let last = curve.len() - 1;
        let ends = [
            line(curve[0], curve[1], -OUTERMOST),
            line(curve[last - 1], curve[last], OUTERMOST),
        ];
        curve.insert(0, (-OUTERMOST, ends[0]));
        curve.push((OUTERMOST, ends[1]));
        let mut percentiles = Percentiles { given, curve };
        if let Some(mean) = mean {
            percentiles.fit(mean)?;
        }
        Ok(percentiles)
    }

    /// Changes the curve where the percentiles say least, so that it has this mean.
    fn fit(&mut self, mean: f64) -> Result<(), String> {
        let gap = self.widest_gap();
        let [(low, from), (high, to)] = [self.curve[gap + 1], self.curve[gap + 2]];
        self.curve.insert(gap + 2, (f64::midpoint(low, high), from));
        let least = self.mean();
        if mean < least {
            return Err("the mean is less than these percentiles allow".to_owned());
        }
        let last = self.curve.len() - 1;
        self.curve[gap + 2].1 = to;
        let (free, from, to) = if mean <= self.mean() {
            (gap + 2, from, to)
        } else {
            (last, self.curve[last].1, 100.0)
        };
        self.curve[free].1 = solve(from, to, |value| {
            self.curve[free].1 = value;
            self.mean() < mean
        });
        Ok(())
    }

    /// The value that this share of samples does not exceed.
    pub fn at(&self, share: f64) -> f64 {
        exp(interpolate(&self.curve, normal_score(share)))
    }

    /// The mean.
    pub fn mean(&self) -> f64 {
        let pieces = self.curve.windows(2).enumerate().map(|(index, ends)| {
            let slope = (ends[1].1 - ends[0].1) / (ends[1].0 - ends[0].0);
            let from = if index == 0 {
                0.0
            } else {
                normal_share(ends[0].0 - slope)
            };
            let to = if index + 2 == self.curve.len() {
                1.0
            } else {
                normal_share(ends[1].0 - slope)
            };
            exp(ends[0].1 - slope * ends[0].0 + slope * slope / 2.0) * (to - from)
        });
        pieces.sum()
    }

    /// The lowest mean that the percentiles allow. There is no highest one, because nothing limits
    /// the values beyond the last percentile.
    pub fn least_mean(&self) -> f64 {
        let next = self.given.iter().skip(1).map(|next| next.0).chain([1.0]);
        self.given
            .iter()
            .zip(next)
            .map(|((at, value), next)| (next - at) * value)
            .sum()
    }

    /// The percentile that would say most about the gap with the greatest influence on the mean,
    /// and the values between which it lies.
    pub fn most_useful(&self) -> (f64, (f64, f64)) {
        let gap = self.widest_gap();
        let [(low, from), (high, to)] = [self.given[gap], self.given[gap + 1]];
        let middle = f64::midpoint(normal_score(low), normal_score(high));
        let distance = |at: &f64| (normal_score(*at) - middle).abs();
        let inside = USUAL.into_iter().filter(|at| *at > low && *at < high);
        let nearest = inside.min_by(|a, b| distance(a).total_cmp(&distance(b)));
        (nearest.unwrap_or(f64::midpoint(low, high)), (from, to))
    }

    fn widest_gap(&self) -> usize {
        let width = |gap: usize| {
            (self.given[gap + 1].0 - self.given[gap].0)
                * (self.given[gap + 1].1 - self.given[gap].1)
        };
        (0..self.given.len() - 1)
            .max_by(|&a, &b| width(a).total_cmp(&width(b)))
            .unwrap_or(0)
    }
}

/// The value at `x` of the straight lines through at least two points, in ascending order.
pub fn interpolate(points: &[(f64, f64)], x: f64) -> f64 {
    let upper = points
        .partition_point(|point| point.0 <= x)
        .clamp(1, points.len() - 1);
    let (from, to) = (points[upper - 1], points[upper]);
    if to.0 == from.0 {
        to.1
    } else {
        line(from, to, x)
    }
}

/// The value at `x` of the straight line through two points.
fn line(a: (f64, f64), b: (f64, f64), x: f64) -> f64 {
    a.1 + (b.1 - a.1) * (x - a.0) / (b.0 - a.0)
}

/// The share of a standard normal distribution below `score`.
fn normal_share(score: f64) -> f64 {
    erfc(-score / SQRT_2) / 2.0
}

fn normal_score(share: f64) -> f64 {
    solve(-40.0, 40.0, |score| normal_share(score) < share)
}

/// The greatest number between `low` and `high` for which `is_below` holds, which is true up to
/// there.
fn solve(mut low: f64, mut high: f64, mut is_below: impl FnMut(f64) -> bool) -> f64 {
    for _ in 0..60 {
        let middle = f64::midpoint(low, high);
        *(if is_below(middle) {
            &mut low
        } else {
            &mut high
        }) = middle;
    }
    low
}
