//! Gamma random numbers (Marsaglia and Tsang: A simple method for generating gamma variables, ACM
//! TOMS 26(3), 2000).

use rand::RngExt;
use rand::distr::Open01;

use super::ziggurat::{standard_exponential, standard_normal};
use crate::base::Rng;
use crate::base::math::{exp, ln};

/// A gamma distribution with mean 1.
#[derive(Clone, Copy, Debug)]
pub(super) struct Gamma {
    shape: f64,
    /// The shape from which values are drawn: one more if `shape` is below 1.
    drawn_shape: f64,
}

impl Gamma {
    /// `shape` is above 0.
    pub(super) fn new(shape: f64) -> Gamma {
        Gamma {
            shape,
            drawn_shape: if shape < 1.0 { shape + 1.0 } else { shape },
        }
    }

    pub(super) fn sample(&self, rng: &mut Rng) -> f64 {
        if self.shape == 1.0 {
            return standard_exponential(rng);
        }
        // A uniform number to the power 1 / shape converts a value of shape + 1 to one of shape.
        let factor = if self.shape < 1.0 {
            exp(-standard_exponential(rng) / self.shape)
        } else {
            1.0
        };
        let d = self.drawn_shape - 1.0 / 3.0;
        let c = 1.0 / (9.0 * d).sqrt();
        loop {
            let x = standard_normal(rng);
            let root = 1.0 + c * x;
            if root <= 0.0 {
                continue;
            }
            let v = root * root * root;
            let uniform = rng.sample(Open01);
            let square = x * x;
            if uniform < 1.0 - 0.0331 * square * square
                || ln(uniform) < 0.5 * square + d * (1.0 - v + ln(v))
            {
                return factor * v * d / self.shape;
            }
        }
    }
}
