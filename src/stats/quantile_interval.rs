//! The confidence interval of a pooled quantile, at any confidence.

use super::CONFIDENCE;
use super::pooled::PooledDistribution;
use super::sampling_distributions::student_t;

/// The margins for which ends are kept, as multiples of the margin at 95%.
const MARGIN_FACTORS: [f64; 10] = [1.0, 1.2, 1.35, 1.5, 1.7, 2.0, 2.5, 4.0, 8.0, f64::INFINITY];

/// Woodruff's interval of a quantile (Confidence intervals for medians and other position measures,
/// JASA 47, 1952): the share of the values up to the quantile is known within a margin, and the
/// quantiles at both ends of that margin enclose the true value.
///
/// Interim analyses need a higher confidence. The distribution is too large to keep for each
/// estimate, so the ends for a few wider margins are kept instead.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct QuantileInterval {
    /// The effective number of trials, for Student's t.
    trials: usize,
    /// The lower and the upper end for each of [`MARGIN_FACTORS`].
    limits: [(f64, f64); MARGIN_FACTORS.len()],
}

impl QuantileInterval {
    /// The interval of the quantile at `share`, which `trials` know within `margin` at 95%.
    pub(crate) fn new(
        distribution: &PooledDistribution,
        q: f64,
        margin: f64,
        trials: usize,
    ) -> QuantileInterval {
        QuantileInterval {
            trials,
            limits: MARGIN_FACTORS.map(|factor| find_limits(distribution, q, factor * margin)),
        }
    }

    /// The ends at a confidence of 95% or more. Above 95%, they are rounded outwards to the next
    /// that are kept.
    pub(crate) fn limits_at(&self, confidence: f64) -> Option<(f64, f64)> {
        /// A confidence that was adjusted for a single analysis is 95% only up to rounding.
        const TOLERANCE: f64 = 1e-9;

        let min_factor = student_t(self.trials, confidence)? / student_t(self.trials, CONFIDENCE)?;
        let index = MARGIN_FACTORS
            .iter()
            .position(|&factor| factor >= min_factor - TOLERANCE)?;
        Some(self.limits[index])
    }

    /// Converts to a unit that is `size` times as large.
    pub(crate) fn convert_to_unit(&mut self, divisor: f64) {
        for (low, high) in &mut self.limits {
            *low /= divisor;
            *high /= divisor;
        }
    }
}

/// The quantiles at `share` − `margin` and `share` + `margin`.
///
/// If the bucket of an end holds more values than lie between the ends, interpolation would invent
/// the precision: all of them may be equal, anywhere in the bucket. The end is then the bucket's.
fn find_limits(distribution: &PooledDistribution, q: f64, margin: f64) -> (f64, f64) {
    let lower = distribution.locate(q - margin);
    let upper = distribution.locate(q + margin);

    let low = if lower.bucket.mass > 2.0 * margin {
        lower.bucket.low
    } else {
        lower.value()
    };
    let high = if upper.bucket.mass > 2.0 * margin {
        upper.bucket.high
    } else {
        upper.value()
    };
    (low, high)
}
