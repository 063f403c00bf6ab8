//! Estimates measured quantiles and means with 95% confidence intervals, for comparison with
//! simulation results.

use edgelag_base::dist::{Percentiles, interpolate};
use edgelag_stats::IntervalEstimate;

use super::{Bucket, Distribution, Source, percentile_name};

/// The z-score for a two-sided 95% confidence interval.
const Z: f64 = 1.96;
/// Quantile levels to compare, unless the file reports its own percentiles.
const DEFAULT_LEVELS: [f64; 7] = [0.1, 0.25, 0.5, 0.9, 0.95, 0.99, 0.999];

/// An estimated quantile or mean, in the distribution's unit.
pub(crate) struct Statistic {
    /// A label such as `p99` or `mean`.
    pub(crate) name: String,
    pub(crate) estimate: IntervalEstimate,
}

/// A quantile function that interpolates between the measured points, as confidence intervals
/// require.
enum InverseCdf {
    PiecewiseLinear(Vec<(f64, f64)>),
    Fitted(Percentiles),
}

impl InverseCdf {
    fn at(&self, q: f64) -> f64 {
        if q >= 1.0 {
            return f64::INFINITY;
        }
        match self {
            InverseCdf::PiecewiseLinear(points) => interpolate(points, q.max(0.0)),
            InverseCdf::Fitted(percentiles) => percentiles.quantile(q.max(1e-6)),
        }
    }

    /// Returns the 95% margin of error for the mean of `count` samples, integrating the variance
    /// with the midpoint rule.
    fn mean_margin(&self, mean: f64, count: f64) -> f64 {
        const STEPS: u32 = 1000;

        let mut sum_of_squares = 0.0;
        for step in 0..STEPS {
            let value = self.at((f64::from(step) + 0.5) / f64::from(STEPS));
            sum_of_squares += value * value;
        }
        let variance = sum_of_squares / f64::from(STEPS) - mean * mean;
        Z * (variance.max(0.0) / count).sqrt()
    }
}

impl Distribution {
    /// Estimates the quantiles and mean that the data supports. Confidence intervals require a
    /// known sample count.
    pub(crate) fn statistics(&self) -> Vec<Statistic> {
        let levels = match self.source {
            Source::Percentiles => self.curve.iter().map(|point| point.q).collect(),
            _ => DEFAULT_LEVELS.to_vec(),
        };
        let sample = self.inverse_cdf().zip(self.count);

        let mut statistics = Vec::new();
        for q in levels {
            let estimate = match (self.quantile(q), self.bucket(q)) {
                (Some(value), _) => {
                    let margin = sample.as_ref().map(|(inverse_cdf, count)| {
                        self.quantile_margin(inverse_cdf, *count, q, value)
                    });
                    self.estimate(value, margin)
                }
                // The quantile is right-censored by the histogram's range. Report a lower bound so
                // the slowest requests aren't silently dropped.
                (None, Some(Bucket::Overflow(bound))) if self.has_enough_tail_samples(q) => {
                    IntervalEstimate {
                        interval: Some((bound, f64::INFINITY)),
                        ..self.estimate(bound, None)
                    }
                }
                (None, _) => continue,
            };
            let name = percentile_name(q);
            statistics.push(Statistic { name, estimate });
        }

        if let Some(mean) = self.mean {
            let margin = sample.map(|(inverse_cdf, count)| inverse_cdf.mean_margin(mean, count));
            statistics.push(Statistic {
                name: "mean".to_owned(),
                estimate: self.estimate(mean, margin),
            });
        }
        statistics
    }

    fn inverse_cdf(&self) -> Option<InverseCdf> {
        match self.source {
            Source::Samples | Source::Buckets => Some(InverseCdf::PiecewiseLinear(self.points())),
            Source::Percentiles => Percentiles::new(self.curve.clone(), self.mean)
                .or_else(|_| Percentiles::new(self.curve.clone(), None))
                .ok()
                .map(InverseCdf::Fitted),
            Source::Summary => None,
        }
    }

    /// Returns the 95% margin of error for the `q`-quantile.
    ///
    /// The order statistic's confidence interval can be asymmetric, so the margin is the distance
    /// from `value` to the farther endpoint. For a histogram, the interval is first widened to
    /// cover the quantile's bucket.
    fn quantile_margin(&self, inverse_cdf: &InverseCdf, count: f64, q: f64, value: f64) -> f64 {
        let level_margin = Z * (q * (1.0 - q) / count).sqrt();
        let mut lowest = inverse_cdf.at(q - level_margin).min(value);
        let mut highest = inverse_cdf.at(q + level_margin).max(value);

        if let Some(Bucket::Between { low, high }) = self.bucket(q) {
            lowest = lowest.min(low);
            highest = highest.max(high);
        }
        f64::max(value - lowest, highest - value)
    }

    fn estimate(&self, value: f64, margin: Option<f64>) -> IntervalEstimate {
        IntervalEstimate {
            value,
            interval: margin.map(|margin| ((value - margin).max(0.0), value + margin)),
            trials: 1,
            n: self.count.unwrap_or(0.0) as u64,
        }
    }
}
