//! Random counts.

use rand::RngExt;

use crate::base::Rng;
use crate::base::math::exp;

/// Draws a Poisson count by the product of uniform numbers. The time grows with the mean, which
/// must be below 700.
pub fn poisson(mean: f64, rng: &mut Rng) -> u64 {
    let end = exp(-mean);
    let mut product = rng.random::<f64>();
    let mut count = 0;
    while product > end {
        product *= rng.random::<f64>();
        count += 1;
    }
    count
}
