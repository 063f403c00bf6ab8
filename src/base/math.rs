//! Mathematical functions, from the crate `libm`. It has those that the standard library lacks,
//! such as [`erfc`] and [`ln_gamma`].

pub use libm::{
    asin, cos, erfc, exp, exp2, expm1 as exp_m1, hypot, lgamma as ln_gamma, log as ln,
    log1p as ln_1p, log2, log10, pow, sin,
};

/// 10^k; exactly the nearest number for k from −22 to 22.
pub fn pow10(k: i32) -> f64 {
    let power = pow(10.0, f64::from(k.abs()));
    if k < 0 { 1.0 / power } else { power }
}

/// Turns -0.0 into 0.0, and leaves all other numbers unchanged.
///
/// Use it on user input: -0.0 passes every check for "not negative", but dividing by it gives
/// negative infinity.
pub fn normalize_zero(number: f64) -> f64 {
    if number == 0.0 { 0.0 } else { number }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The parser of the standard library rounds correctly.
    #[test]
    fn pow10_is_correctly_rounded() {
        for k in -22..=22 {
            assert_eq!(pow10(k), format!("1e{k}").parse::<f64>().unwrap());
        }
    }
}
