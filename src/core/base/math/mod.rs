//! Mathematical functions with the same results on every platform. Those of the standard library
//! call the platform's, which differ in the last digits.
//!
//! [`exp`], [`ln`] and [`cos_of_turns`] are for frequent use. The others, from the crate `libm`,
//! are slower.

mod functions;
mod tables;

pub use functions::{cos_of_turns, exp, ln};
pub use libm::{
    asin, cos, erfc, exp2, expm1 as exp_m1, hypot, lgamma as ln_gamma, log1p as ln_1p, log2, log10,
    pow, sin,
};

/// 10^k; exactly the nearest number for k from −22 to 22.
pub fn power_of_ten(k: i32) -> f64 {
    let power = pow(10.0, f64::from(k.abs()));
    if k < 0 { 1.0 / power } else { power }
}
