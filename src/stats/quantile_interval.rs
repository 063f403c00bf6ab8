//! Confidence intervals for pooled quantiles. The confidence level can be raised later without
//! keeping the histograms.

use super::CONFIDENCE;
use super::pooled::PooledDistribution;
use super::sampling_distributions::student_t;

/// Multiples of the 95% margin at which confidence limits are precomputed.
const MARGIN_FACTORS: [f64; 10] = [1.0, 1.2, 1.35, 1.5, 1.7, 2.0, 2.5, 4.0, 8.0, f64::INFINITY];

/// A Woodruff confidence interval for a quantile (Confidence intervals for medians and other
/// position measures, JASA 47, 1952).
///
/// The method maps the CDF's margin of error back to values. If the CDF at the p90 is known to
/// ±0.02, the interval runs from the p88 to the p92.
///
/// Interim analyses need higher confidence levels. The distribution is too large to store per
/// estimate, so this type precomputes limits for a few wider margins.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct QuantileInterval {
    /// Effective trial count, which sets the degrees of freedom for Student's t.
    trials: usize,
    /// The `(low, high)` limits for each entry in `MARGIN_FACTORS`.
    limits: [(f64, f64); MARGIN_FACTORS.len()],
}

impl QuantileInterval {
    /// Builds the interval for the `q`-quantile. `margin` is the CDF's 95% margin of error, and
    /// `trials` is the effective trial count.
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

    /// Returns the narrowest precomputed interval that reaches `confidence`, which must be at least
    /// 95%.
    pub(crate) fn limits_at(&self, confidence: f64) -> Option<(f64, f64)> {
        /// Absorbs rounding error, since the sequential testing correction may not return exactly
        /// 95% for a single analysis.
        const TOLERANCE: f64 = 1e-9;

        let min_factor = student_t(self.trials, confidence)? / student_t(self.trials, CONFIDENCE)?;
        let index = MARGIN_FACTORS
            .iter()
            .position(|&factor| factor >= min_factor - TOLERANCE)?;
        Some(self.limits[index])
    }

    /// Converts units by dividing every limit by `divisor`.
    pub(crate) fn convert_to_unit(&mut self, divisor: f64) {
        for (low, high) in &mut self.limits {
            *low /= divisor;
            *high /= divisor;
        }
    }
}

/// Returns the quantiles at `q` − `margin` and `q` + `margin`.
///
/// An endpoint snaps outward to its bucket's edge if that bucket holds more mass than the whole
/// interval. Interpolating would give false precision, since the bucket could hold one repeated
/// value anywhere in its range.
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
