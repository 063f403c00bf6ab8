//! Math functions backed by `libm`, including ones missing from `std`, such as [`erfc`] and
//! [`ln_gamma`].

pub use libm::{
    asin, cos, erfc, exp, exp2, expm1 as exp_m1, hypot, lgamma as ln_gamma, log as ln,
    log1p as ln_1p, log2, log10, pow, sin,
};

/// Returns 10^k, correctly rounded for `k` in `-22..=22`.
pub fn pow10(k: i32) -> f64 {
    let power = pow(10.0, f64::from(k.abs()));
    if k < 0 { 1.0 / power } else { power }
}

/// Converts -0.0 to 0.0 and returns any other value unchanged.
///
/// Apply this to user input: -0.0 passes a `>= 0.0` check, but dividing by it yields negative
/// infinity.
pub fn normalize_zero(number: f64) -> f64 {
    if number == 0.0 { 0.0 } else { number }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks `pow10` against `std`'s correctly rounded float parser.
    #[test]
    fn pow10_is_correctly_rounded() {
        for k in -22..=22 {
            assert_eq!(pow10(k), format!("1e{k}").parse::<f64>().unwrap());
        }
    }
}
