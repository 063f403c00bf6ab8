//! The quantiles and the mean of a distribution with 95% intervals, to compare with a simulation.

use edgelag_base::dist::{Percentiles, interpolate};
use edgelag_stats::Estimate;

use super::{Bucket, Distribution, Source, percentile_name};

/// The normal score of a 95% interval.
const Z: f64 = 1.96;
/// What is compared if a file has all samples.
const USUAL_SHARES: [f64; 7] = [0.1, 0.25, 0.5, 0.9, 0.95, 0.99, 0.999];

/// A quantile or the mean, in the unit of the distribution.
pub(crate) struct Statistic {
    /// `p99` or `mean`.
    pub(crate) name: String,
    pub(crate) estimate: Estimate,
}

/// The value for any share, which intervals need.
enum Shape {
    Lines(Vec<(f64, f64)>),
    Fitted(Percentiles),
}

impl Shape {
    fn at(&self, share: f64) -> f64 {
        if share >= 1.0 {
            return f64::INFINITY;
        }
        match self {
            Shape::Lines(points) => interpolate(points, share.max(0.0)),
            Shape::Fitted(percentiles) => percentiles.at(share.max(1e-6)),
        }
    }

    /// Half of the interval of a mean of `count` samples.
    fn margin_of_mean(&self, mean: f64, count: f64) -> f64 {
        const PARTS: u32 = 1000;

        let mut sum_of_squares = 0.0;
        for part in 0..PARTS {
            let value = self.at((f64::from(part) + 0.5) / f64::from(PARTS));
            sum_of_squares += value * value;
        }
        let variance = sum_of_squares / f64::from(PARTS) - mean * mean;
        Z * (variance.max(0.0) / count).sqrt()
    }
}

impl Distribution {
    /// The quantiles that the file shows, and the mean. They have intervals if the number of
    /// samples is known.
    pub(crate) fn statistics(&self) -> Vec<Statistic> {
        let shares = match self.source {
            Source::Percentiles => self.curve.iter().map(|point| point.share).collect(),
            _ => USUAL_SHARES.to_vec(),
        };
        let sample = self.shape().zip(self.count);

        let mut statistics = Vec::new();
        for share in shares {
            let estimate = match (self.quantile(share), self.bucket(share)) {
                (Some(value), _) => {
                    let margin = sample
                        .as_ref()
                        .map(|(shape, count)| self.margin_of_quantile(shape, *count, share, value));
                    self.estimate(value, margin)
                }
                // The slowest requests must not vanish because the histogram ends too early.
                (None, Some(Bucket::Above(bound))) if self.has_samples_above(share) => Estimate {
                    interval: Some((bound, f64::INFINITY)),
                    ..self.estimate(bound, None)
                },
                (None, _) => continue,
            };
            let name = percentile_name(share);
            statistics.push(Statistic { name, estimate });
        }

        if let Some(mean) = self.mean {
            let margin = sample.map(|(shape, count)| shape.margin_of_mean(mean, count));
            statistics.push(Statistic {
                name: "mean".to_owned(),
                estimate: self.estimate(mean, margin),
            });
        }
        statistics
    }

    fn shape(&self) -> Option<Shape> {
        match self.source {
            Source::Samples | Source::Buckets => Some(Shape::Lines(self.points())),
            Source::Percentiles => Percentiles::new(self.curve.clone(), self.mean)
                .or_else(|_| Percentiles::new(self.curve.clone(), None))
                .ok()
                .map(Shape::Fitted),
            Source::Summary => None,
        }
    }

    /// The wider side of the interval of an order statistic, or of its bucket.
    fn margin_of_quantile(&self, shape: &Shape, count: f64, share: f64, value: f64) -> f64 {
        let margin_of_share = Z * (share * (1.0 - share) / count).sqrt();
        let mut lowest = shape.at(share - margin_of_share).min(value);
        let mut highest = shape.at(share + margin_of_share).max(value);

        if let Some(Bucket::Between { low, high }) = self.bucket(share) {
            lowest = lowest.min(low);
            highest = highest.max(high);
        }
        f64::max(value - lowest, highest - value)
    }

    fn estimate(&self, value: f64, margin: Option<f64>) -> Estimate {
        Estimate {
            value,
            interval: margin.map(|margin| ((value - margin).max(0.0), value + margin)),
            trials: 1,
            n: self.count.unwrap_or(0.0) as u64,
        }
    }
}
