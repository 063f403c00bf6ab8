//! Beta, Student's t, and normal distribution functions for computing confidence intervals.

use std::sync::OnceLock;

use statrs::distribution::{ContinuousCDF, Normal, StudentsT};
use statrs::function::beta::beta_reg;

use super::CONFIDENCE;

/// Returns P(X ≤ `x`) for X ~ Beta(`a`, `b`). Both parameters must be positive.
pub(crate) fn beta_cdf(a: f64, b: f64, x: f64) -> f64 {
    /// Cutoff for the normal approximation. Once both parameters exceed it, statrs fails to
    /// converge near the mean, while the approximation is accurate to 0.001.
    const MAX_EXACT: f64 = 1e5;

    if a.min(b) <= MAX_EXACT {
        return beta_reg(a, b, x.clamp(0.0, 1.0));
    }
    let mean = a / (a + b);
    let variance = mean * (1.0 - mean) / (a + b + 1.0);
    Normal::standard().cdf((x - mean) / variance.sqrt())
}

/// Returns the two-sided critical t-value for a mean over `trials`, or `None` with fewer than two
/// trials.
pub(crate) fn student_t(trials: usize, confidence: f64) -> Option<f64> {
    /// Memoized 95% critical values, indexed by trial count. They are slow to compute, and a run
    /// needs the same one for tens of thousands of estimates.
    static CACHE: [OnceLock<f64>; 256] = [const { OnceLock::new() }; 256];

    if trials < 2 {
        return None;
    }
    let degrees_of_freedom = (trials - 1) as f64;

    if confidence == CONFIDENCE
        && let Some(cached) = CACHE.get(trials)
    {
        return Some(*cached.get_or_init(|| student_t_quantile(degrees_of_freedom, confidence)));
    }
    Some(student_t_quantile(degrees_of_freedom, confidence))
}

/// Solves P(−t < T < t) = `confidence` for t, where T follows Student's t-distribution.
fn student_t_quantile(degrees_of_freedom: f64, confidence: f64) -> f64 {
    /// Above this many degrees of freedom, use a series expansion, because statrs loses accuracy
    /// (0.3% error at a million).
    const MAX_EXACT: f64 = 1_000.0;

    let q = f64::midpoint(confidence, 1.0);
    if degrees_of_freedom <= MAX_EXACT {
        return StudentsT::new(0.0, 1.0, degrees_of_freedom)
            .expect("the degrees of freedom are positive")
            .inverse_cdf(q);
    }

    // Abramowitz and Stegun, formula 26.7.5, is accurate to nine digits here.
    let z = normal_quantile(q);
    let g1 = (z.powi(3) + z) / 4.0;
    let g2 = (5.0 * z.powi(5) + 16.0 * z.powi(3) + 3.0 * z) / 96.0;
    let g3 = (3.0 * z.powi(7) + 19.0 * z.powi(5) + 17.0 * z.powi(3) - 15.0 * z) / 384.0;
    z + g1 / degrees_of_freedom + g2 / degrees_of_freedom.powi(2) + g3 / degrees_of_freedom.powi(3)
}

/// Returns the `q`-quantile of the standard normal distribution.
pub(crate) fn normal_quantile(q: f64) -> f64 {
    Normal::standard().inverse_cdf(q)
}

#[cfg(test)]
mod tests {
    use std::f64::consts::PI;

    use super::*;

    fn assert_close(actual: f64, expected: f64) {
        assert!(
            (actual / expected - 1.0).abs() < 1e-9,
            "{actual} for {expected}"
        );
    }

    /// The CDF is x^a when b = 1, and 1 − (1 − x)^b when a = 1. Integer parameters give a binomial
    /// tail: four fair coins show at least two heads with probability 11/16. The large case is P(X
    /// ≥ 3,000) for Binomial(10,000, 0.3), summed at 40-digit precision.
    #[test]
    fn beta_cdf_matches_closed_forms() {
        assert_close(beta_cdf(2.5, 1.0, 0.3), 0.3f64.powf(2.5));
        assert_close(beta_cdf(1.0, 40.0, 0.01), 1.0 - 0.99f64.powi(40));
        assert_close(beta_cdf(2.0, 3.0, 0.5), 11.0 / 16.0);
        assert_close(beta_cdf(3000.0, 7001.0, 0.3), 0.503_772_377_545_769_1);

        assert_eq!(beta_cdf(2.0, 3.0, 0.0), 0.0);
        assert_eq!(beta_cdf(2.0, 3.0, 1.0), 1.0);
    }

    #[test]
    fn symmetric_beta_has_median_one_half() {
        for parameter in [1e3, 1e5, 1e7, 1e9, 1e15] {
            let probability = beta_cdf(parameter, parameter, 0.5);
            assert!(
                (probability - 0.5).abs() < 1e-5,
                "{probability} for {parameter}"
            );
        }
    }

    /// At confidence level c, the closed forms are t = tan(π c / 2) for one degree of freedom and t
    /// = c √(2 / (1 − c²)) for two. The other values come from integrating the density at 40-digit
    /// precision.
    #[test]
    fn student_t_quantiles_match_closed_forms() {
        for confidence in [0.5, 0.95, 0.9999] {
            let expected_one_df = (PI * confidence / 2.0).tan();
            assert_close(student_t_quantile(1.0, confidence), expected_one_df);

            let expected_two_df = confidence * (2.0 / (1.0 - confidence * confidence)).sqrt();
            assert_close(student_t_quantile(2.0, confidence), expected_two_df);
        }

        assert_close(student_t_quantile(9.0, 0.95), 2.262_157_162_798_205);
        assert_close(student_t_quantile(99_999.0, 0.95), 1.959_987_707_771_844_4);
    }

    /// Checks normal quantiles against the standard table values 1.959964 and 3.090232. The extra
    /// digits come from `sqrt(2) * erfinv(2 * p - 1)` in mpmath 1.3.
    #[test]
    fn normal_quantiles_match_tables() {
        assert_close(normal_quantile(0.975), 1.959_963_984_540_053_8);
        assert_close(normal_quantile(0.999), 3.090_232_306_167_813);
        assert_close(normal_quantile(0.025), -1.959_963_984_540_053_8);
        assert_eq!(normal_quantile(0.5), 0.0);
    }
}
