//! Exponential and normal random numbers by the ziggurat method (Marsaglia and Tsang: The ziggurat
//! method for generating random variables, Journal of Statistical Software 5(8), 2000).
//!
//! Horizontal layers of equal area cover the density. Most points of a layer are certainly below
//! the density, so most samples need no function.

use rand::distr::Open01;
use rand::{Rng as _, RngExt};

use crate::base::Rng;
use crate::base::math::{exp, ln};

const LAYERS: usize = 256;

/// The layers, the lowest first, for the density e^−x or e^(−x²/2).
struct Layers {
    /// The width of each layer. The lowest layer includes the tail, and its width is its area
    /// divided by its height.
    widths: [f64; LAYERS + 1],
    /// The density at each width.
    densities: [f64; LAYERS + 1],
}

/// Where the tails begin, and the areas of a layer, from the paper. With them, the last layer ends
/// at the maximum of the density.
const EXPONENTIAL_TAIL: f64 = 7.697_117_470_131_05;
const NORMAL_TAIL: f64 = 3.654_152_885_361_009;

static EXPONENTIAL: Layers = Layers::new(EXPONENTIAL_TAIL, 0.003_949_659_822_581_557, false);
static NORMAL: Layers = Layers::new(NORMAL_TAIL, 0.004_928_673_233_99, true);

impl Layers {
    const fn new(tail: f64, area: f64, is_normal: bool) -> Layers {
        let (mut widths, mut densities) = ([0.0; LAYERS + 1], [1.0; LAYERS + 1]);
        widths[1] = tail;
        densities[1] = exp(if is_normal { -tail * tail / 2.0 } else { -tail });
        widths[0] = area / densities[1];
        let mut layer = 2;
        while layer < LAYERS {
            densities[layer] = densities[layer - 1] + area / widths[layer - 1];
            let exponent = -ln(densities[layer]);
            // √(2 t) as a power, because the square root is not available at compile time.
            widths[layer] = if is_normal {
                exp(ln(2.0 * exponent) / 2.0)
            } else {
                exponent
            };
            layer += 1;
        }
        Layers { widths, densities }
    }

    /// Whether a point at a random height in this layer is below the density, which is `density`
    /// there.
    #[inline]
    fn accepts(&self, layer: usize, density: f64, rng: &mut Rng) -> bool {
        let [lower, upper] = [self.densities[layer], self.densities[layer + 1]];
        upper + (lower - upper) * rng.random::<f64>() < density
    }
}

/// Draws from the exponential distribution with mean 1.
#[inline]
pub fn standard_exponential(rng: &mut Rng) -> f64 {
    loop {
        let bits = rng.next_u64();
        let layer = bits as usize % LAYERS;
        // From 0 to 1, both excluded.
        let uniform = f64::from_bits(bits >> 12 | 1f64.to_bits()) - (1.0 - f64::EPSILON / 2.0);
        let x = uniform * EXPONENTIAL.widths[layer];
        if x < EXPONENTIAL.widths[layer + 1] {
            return x;
        }
        if let Some(x) = exponential_edge(layer, x, rng) {
            return x;
        }
    }
}

/// Decides about a point at x that may be above the density, or in the tail. (Separate functions
/// for rare cases keep the frequent one fast.)
#[cold]
fn exponential_edge(layer: usize, x: f64, rng: &mut Rng) -> Option<f64> {
    if layer == 0 {
        return Some(EXPONENTIAL_TAIL - ln(rng.sample(Open01)));
    }
    EXPONENTIAL.accepts(layer, exp(-x), rng).then_some(x)
}

/// Draws from the normal distribution with mean 0 and standard deviation 1.
#[inline]
pub fn standard_normal(rng: &mut Rng) -> f64 {
    loop {
        if let Some(x) =
            normal_point(rng).map_or_else(|(layer, x)| normal_edge(layer, x, rng), Some)
        {
            return x;
        }
    }
}

/// Draws a point. In 99 % of the cases it is certainly below the normal density; otherwise the
/// error has its layer.
#[inline]
pub(super) fn normal_point(rng: &mut Rng) -> Result<f64, (usize, f64)> {
    let bits = rng.next_u64();
    let layer = bits as usize % LAYERS;
    // From −1 to 1.
    let uniform = f64::from_bits(bits >> 12 | 2f64.to_bits()) - 3.0;
    let x = uniform * NORMAL.widths[layer];
    if x.abs() < NORMAL.widths[layer + 1] {
        Ok(x)
    } else {
        Err((layer, x))
    }
}

#[cold]
fn normal_edge(layer: usize, x: f64, rng: &mut Rng) -> Option<f64> {
    if layer == 0 {
        return Some(normal_tail(rng).copysign(x));
    }
    NORMAL.accepts(layer, exp(-x * x / 2.0), rng).then_some(x)
}

/// Draws from the right tail of the normal distribution (Marsaglia: Generating a variable from the
/// tail of the normal distribution, Technometrics 6(1), 1964).
fn normal_tail(rng: &mut Rng) -> f64 {
    loop {
        let beyond = -ln(rng.sample(Open01)) / NORMAL_TAIL;
        let exponential = -ln(rng.sample(Open01));
        if 2.0 * exponential >= beyond * beyond {
            return NORMAL_TAIL + beyond;
        }
    }
}
