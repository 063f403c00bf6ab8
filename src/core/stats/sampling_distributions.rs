//! The distributions of estimates: beta, Student's t and normal.

use std::f64::consts::{PI, SQRT_2, TAU};

use crate::base::math::{erfc, exp, ln, ln_1p, ln_gamma};

/// P(X ≤ x) for a beta distribution with these parameters, both above 0. Uses the continued
/// fraction 8.17.22 of the Digital Library of Mathematical Functions.
pub(super) fn beta_cdf(a: f64, b: f64, x: f64) -> f64 {
    if x <= 0.0 || x >= 1.0 {
        return if x <= 0.0 { 0.0 } else { 1.0 };
    }
    // The fraction converges fast below the mean.
    if x > (a + 1.0) / (a + b + 2.0) {
        return 1.0 - beta_cdf(b, a, 1.0 - x);
    }
    let ln_factor = ln_gamma(a + b) - ln_gamma(a) - ln_gamma(b) + a * ln(x) + b * ln_1p(-x);
    exp(ln_factor) / a / beta_fraction(a, b, x)
}

/// 1 + d₁ / (1 + d₂ / (1 + …)), by the algorithm of Lentz (Applied Optics 15(3), 1976).
fn beta_fraction(a: f64, b: f64, x: f64) -> f64 {
    /// The number of terms grows with the square root of the parameters.
    const MAX_TERMS: u32 = 100_000;
    let (mut fraction, mut numerator, mut denominator) = (1.0, 1.0, 0.0);
    for pair in 0..MAX_TERMS {
        let m = f64::from(pair);
        let odd = -(a + m) * (a + b + m) * x / ((a + 2.0 * m) * (a + 2.0 * m + 1.0));
        let m = m + 1.0;
        let even = m * (b - m) * x / ((a + 2.0 * m - 1.0) * (a + 2.0 * m));
        let before = fraction;
        for term in [odd, even] {
            denominator = 1.0 / (1.0 + term * denominator);
            numerator = 1.0 + term / numerator;
            fraction *= numerator * denominator;
        }
        if (fraction - before).abs() <= f64::EPSILON * fraction {
            break;
        }
    }
    fraction
}

/// The t with P(−t < T < t) = `confidence`, for Student's distribution with this many degrees of
/// freedom.
pub(super) fn student_t_quantile(degrees: f64, confidence: f64) -> f64 {
    let half = degrees / 2.0;
    let ln_factor = ln_gamma(half + 0.5) - ln_gamma(half) - ln(degrees * PI) / 2.0;
    newton(confidence, |t| {
        let ratio = t * t / degrees;
        let density = exp(ln_factor - (half + 0.5) * ln_1p(ratio));
        (beta_cdf(0.5, half, ratio / (1.0 + ratio)), 2.0 * density)
    })
}

/// The z with P(Z < z) = `share`, for the normal distribution with mean 0 and standard deviation 1.
pub(super) fn normal_quantile(share: f64) -> f64 {
    newton(share, |z| {
        (erfc(-z / SQRT_2) / 2.0, exp(-z * z / 2.0) / TAU.sqrt())
    })
}

/// Solves value(x) = `target` by Newton's method from 0 on. `function` returns value and slope. The
/// slope decreases with the distance from 0, so no step goes beyond the solution.
fn newton(target: f64, function: impl Fn(f64) -> (f64, f64)) -> f64 {
    const MAX_STEPS: u32 = 100;
    let mut x = 0.0;
    for _ in 0..MAX_STEPS {
        let (value, slope) = function(x);
        let step = (target - value) / slope;
        x += step;
        // The error that remains is about the square of the last step.
        if step.abs() <= 1e-8 * f64::abs(x) {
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
        assert_eq!([0.0, 1.0].map(|x| beta_cdf(2.0, 3.0, x)), [0.0, 1.0]);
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
