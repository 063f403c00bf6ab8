//! The confidence interval of a pooled quantile, at any confidence.

use super::CONFIDENCE;
use super::pooled::PooledDistribution;
use super::sampling_distributions::student_t;

/// The margins for which ends are kept, as multiples of the margin at 95%.
const WIDENINGS: [f64; 10] = [1.0, 1.2, 1.35, 1.5, 1.7, 2.0, 2.5, 4.0, 8.0, f64::INFINITY];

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
    /// The lower and the upper end for each of [`WIDENINGS`].
    ends: [(f64, f64); WIDENINGS.len()],
}

impl QuantileInterval {
    /// The interval of the quantile at `share`, which `trials` know within `margin` at 95%.
    pub(crate) fn new(
        distribution: &PooledDistribution,
        share: f64,
        margin: f64,
        trials: usize,
    ) -> QuantileInterval {
        QuantileInterval {
            trials,
            ends: WIDENINGS.map(|widening| find_ends(distribution, share, widening * margin)),
        }
    }

    /// The ends at a confidence of 95% or more. Above 95%, they are rounded outwards to the next
    /// that are kept.
    pub(crate) fn ends_at(&self, confidence: f64) -> Option<(f64, f64)> {
        /// A confidence that was adjusted for a single analysis is 95% only up to rounding.
        const ROUNDING: f64 = 1e-9;

        let needed = student_t(self.trials, confidence)? / student_t(self.trials, CONFIDENCE)?;
        let index = WIDENINGS
            .iter()
            .position(|&widening| widening >= needed - ROUNDING)?;
        Some(self.ends[index])
    }

    /// Converts to a unit that is `size` times as large.
    pub(crate) fn convert_to_unit(&mut self, size: f64) {
        for (low, high) in &mut self.ends {
            *low /= size;
            *high /= size;
        }
    }
}

/// The quantiles at `share` − `margin` and `share` + `margin`.
///
/// If the bucket of an end holds more values than lie between the ends, interpolation would invent
/// the precision: all of them may be equal, anywhere in the bucket. The end is then the bucket's.
fn find_ends(distribution: &PooledDistribution, share: f64, margin: f64) -> (f64, f64) {
    let lower = distribution.locate(share - margin);
    let upper = distribution.locate(share + margin);

    let low = if lower.bucket.share > 2.0 * margin {
        lower.bucket.low
    } else {
        lower.value()
    };
    let high = if upper.bucket.share > 2.0 * margin {
        upper.bucket.high
    } else {
        upper.value()
    };
    (low, high)
}
