//! The distributions of estimates: beta, Student's t and normal.

use std::f64::consts::{PI, SQRT_2, TAU};
use std::sync::OnceLock;

use super::CONFIDENCE;
use crate::base::math::{erfc, exp, ln, ln_1p, ln_gamma};

/// P(X ≤ x) for a beta distribution with the parameters `a` and `b`, both above 0. Uses the
/// continued fraction 8.17.22 of the Digital Library of Mathematical Functions.
pub(super) fn beta_cdf(a: f64, b: f64, x: f64) -> f64 {
    if x <= 0.0 {
        return 0.0;
    }
    if x >= 1.0 {
        return 1.0;
    }
    // The fraction converges fast below the mean; above it, use the mirrored distribution.
    if x > (a + 1.0) / (a + b + 2.0) {
        return 1.0 - beta_cdf(b, a, 1.0 - x);
    }

    // The factor is x^a (1 − x)^b / B(a, b).
    let ln_inverse_beta = ln_gamma(a + b) - ln_gamma(a) - ln_gamma(b);
    let factor = exp(ln_inverse_beta + a * ln(x) + b * ln_1p(-x));
    factor / a / beta_fraction(a, b, x)
}

/// 1 + d₁ / (1 + d₂ / (1 + …)), by the algorithm of Lentz (Applied Optics 15(3), 1976).
fn beta_fraction(a: f64, b: f64, x: f64) -> f64 {
    /// The number of terms grows with the square root of the parameters.
    const MAX_PAIRS_OF_TERMS: u32 = 100_000;

    // The terms d(2m + 1) and d(2m): formula 8.17.23.
    let odd_term = |m: f64| -(a + m) * (a + b + m) * x / ((a + 2.0 * m) * (a + 2.0 * m + 1.0));
    let even_term = |m: f64| m * (b - m) * x / ((a + 2.0 * m - 1.0) * (a + 2.0 * m));

    // The numerators and denominators of the convergents would overflow. So only the ratio of each
    // to its predecessor is kept.
    let mut numerator_ratio = 1.0;
    let mut denominator_ratio = 0.0;
    let mut fraction = 1.0;
    for m in (0..MAX_PAIRS_OF_TERMS).map(f64::from) {
        let previous = fraction;
        for term in [odd_term(m), even_term(m + 1.0)] {
            denominator_ratio = 1.0 / (1.0 + term * denominator_ratio);
            numerator_ratio = 1.0 + term / numerator_ratio;
            fraction *= numerator_ratio * denominator_ratio;
        }

        if (fraction - previous).abs() <= f64::EPSILON * fraction {
            break;
        }
    }
    fraction
}

/// The two-sided quantile of Student's t for a mean over `trials`; `None` below two trials.
pub(super) fn student_t(trials: usize, confidence: f64) -> Option<f64> {
    /// The quantiles at 95 %, by number of trials. Computing one is slow, and a run has tens of
    /// thousands of estimates over the same number of trials.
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

/// The t with P(−t < T < t) = `confidence`, for Student's distribution.
fn student_t_quantile(degrees_of_freedom: f64, confidence: f64) -> f64 {
    let half_degrees = degrees_of_freedom / 2.0;
    let ln_density_at_zero =
        ln_gamma(half_degrees + 0.5) - ln_gamma(half_degrees) - ln(degrees_of_freedom * PI) / 2.0;

    solve_by_newton(confidence, |t| {
        let ratio = t * t / degrees_of_freedom;
        let density = exp(ln_density_at_zero - (half_degrees + 0.5) * ln_1p(ratio));
        Tangent {
            value: beta_cdf(0.5, half_degrees, ratio / (1.0 + ratio)),
            // The interval grows at both ends.
            slope: 2.0 * density,
        }
    })
}

/// The z with P(Z < z) = `share`, for the normal distribution with mean 0 and standard deviation 1.
pub(super) fn normal_quantile(share: f64) -> f64 {
    solve_by_newton(share, |z| Tangent {
        value: erfc(-z / SQRT_2) / 2.0,
        slope: exp(-z * z / 2.0) / TAU.sqrt(),
    })
}

/// A function and its derivative at one point.
struct Tangent {
    value: f64,
    slope: f64,
}

/// Finds the x at which a function has the value `target`, by Newton's method from 0 on. The slope
/// must decrease with the distance from 0, so that no step goes beyond the solution.
fn solve_by_newton(target: f64, tangent_at: impl Fn(f64) -> Tangent) -> f64 {
    const MAX_STEPS: u32 = 100;
    /// The error that remains is about the square of the last step.
    const LAST_RELATIVE_STEP: f64 = 1e-8;

    let mut x: f64 = 0.0;
    for _ in 0..MAX_STEPS {
        let tangent = tangent_at(x);
        let step = (target - tangent.value) / tangent.slope;
        x += step;

        if step.abs() <= LAST_RELATIVE_STEP * x.abs() {
            break;
        }
    }
    x
}

#[cfg(test)]
mod tests {
    use super::*;

    fn assert_close(actual: f64, expected: f64) {
        assert!(
            (actual / expected - 1.0).abs() < 1e-9,
            "{actual} for {expected}"
        );
    }

    /// P(X ≤ x) is x^a for b = 1 and 1 − (1 − x)^b for a = 1. For whole numbers it is a binomial
    /// tail: 11/16 of the results of four fair coins have at least two heads. The last value is the
    /// tail from 3,000 on of 10,000 trials with probability 0.3, summed with 40 digits.
    #[test]
    fn the_beta_distribution_matches_closed_forms() {
        assert_close(beta_cdf(2.5, 1.0, 0.3), 0.3f64.powf(2.5));
        assert_close(beta_cdf(1.0, 40.0, 0.01), 1.0 - 0.99f64.powi(40));
        assert_close(beta_cdf(2.0, 3.0, 0.5), 11.0 / 16.0);
        assert_close(beta_cdf(3000.0, 7001.0, 0.3), 0.503_772_377_545_769_1);

        assert_eq!(beta_cdf(2.0, 3.0, 0.0), 0.0);
        assert_eq!(beta_cdf(2.0, 3.0, 1.0), 1.0);
    }

    /// With one degree of freedom t = tan(π c / 2), with two t = c √(2 / (1 − c²)). The others are
    /// from numerical integration of the density with 40 digits.
    #[test]
    fn student_t_quantiles_match_closed_forms() {
        for confidence in [0.5, 0.95, 0.9999] {
            let by_angle = (PI * confidence / 2.0).tan();
            assert_close(student_t_quantile(1.0, confidence), by_angle);

            let by_root = confidence * (2.0 / (1.0 - confidence * confidence)).sqrt();
            assert_close(student_t_quantile(2.0, confidence), by_root);
        }

        assert_close(student_t_quantile(9.0, 0.95), 2.262_157_162_798_205);
        assert_close(student_t_quantile(99_999.0, 0.95), 1.959_987_707_771_844_4);
    }

    /// 1.959964 and 3.090232 of any table, here with the digits of mpmath 1.3,
    /// `sqrt(2) * erfinv(2 * p - 1)`.
    #[test]
    fn normal_quantiles_match_their_table() {
        assert_close(normal_quantile(0.975), 1.959_963_984_540_053_8);
        assert_close(normal_quantile(0.999), 3.090_232_306_167_813);
        assert_close(normal_quantile(0.025), -1.959_963_984_540_053_8);
        assert_eq!(normal_quantile(0.5), 0.0);
    }
}
