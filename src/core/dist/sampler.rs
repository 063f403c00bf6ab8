//! Checked distributions and their sampling.

mod blocks;

use std::marker::PhantomData;

use rand::RngExt;

use super::gamma::Gamma;
use super::percentiles::{Percentiles, interpolate};
use super::spec::{DistSpec, QuantileSpec, WeightedSpec};
use super::ziggurat::{normal_point, standard_exponential, standard_normal};
use crate::base::math::{exp, ln};
use crate::base::{Quantity, Rng, RngStream};

/// A checked distribution of a quantity. Samples are never negative.
#[derive(Clone, Debug)]
pub struct Dist<Q> {
    values: Shifted,
    quantity: PhantomData<Q>,
}

/// A distribution in the base unit, moved by a constant.
#[derive(Clone, Debug)]
struct Shifted {
    by: f64,
    shape: Shape,
}

/// Parameters in the base unit (nanoseconds, bytes).
#[derive(Clone, Debug)]
enum Shape {
    Constant(f64),
    Uniform { min: f64, width: f64 },
    Exponential { mean: f64 },
    Normal { mean: f64, sd: f64 },
    Lognormal { log_median: f64, sigma: f64 },
    Gamma { mean: f64, unit: Gamma },
    Weibull { scale: f64, shape: f64 },
    Pareto { min: f64, shape: f64 },
    Mixture(Mixture),
    Quantiles(Vec<(f64, f64)>),
    Percentiles(Percentiles),
    Half(Box<Shifted>),
}

/// Parts, each with the total share of itself and all previous ones.
#[derive(Clone, Debug)]
struct Mixture(Vec<(f64, Shifted)>);

impl Mixture {
    /// Draws a value from a part that is chosen by weight. Mixtures have few parts, and the first
    /// one is usually the most frequent, so a search from there is fastest.
    #[inline]
    fn draw(&self, rng: &mut Rng) -> f64 {
        let point = rng.random::<f64>();
        let index = self
            .0
            .iter()
            .position(|&(up_to_here, _)| point < up_to_here);
        self.0[index.unwrap_or(self.0.len() - 1)].1.draw(rng)
    }
}

/// Sample size for estimated means and medians; estimates need no more precision.
const DRAWS: u32 = 1_000;

impl<Q: Quantity> Dist<Q> {
    /// Checks the parameters of a distribution.
    ///
    /// # Errors
    /// A parameter is out of range; the message gives the valid range.
    pub fn new(spec: DistSpec<Q>) -> Result<Dist<Q>, String> {
        Ok(Dist {
            values: values(spec)?,
            quantity: PhantomData,
        })
    }

    /// The distribution through the given percentiles, in the base unit.
    pub fn through(percentiles: Percentiles) -> Dist<Q> {
        Dist {
            values: Shape::Percentiles(percentiles).into(),
            quantity: PhantomData,
        }
    }

    /// The distribution that always returns `value`.
    pub fn constant(value: Q) -> Dist<Q> {
        Dist {
            values: Shape::Constant(value.to_base()).into(),
            quantity: PhantomData,
        }
    }

    /// Half of each value, such as the time that one of two equal messages takes.
    pub fn halved(&self) -> Dist<Q> {
        Dist {
            values: Shape::Half(Box::new(self.values.clone())).into(),
            quantity: PhantomData,
        }
    }

    /// Whether this is the result of [`Dist::halved`].
    pub fn is_half(&self) -> bool {
        matches!(self.values.shape, Shape::Half(_))
    }

    /// Draws one value.
    #[inline]
    pub fn sample(&self, rng: &mut Rng) -> Q {
        Q::from_base(self.values.draw(rng))
    }

    /// Draws the first value of a stream, as [`Dist::sample`] does. Most delays are log-normal and
    /// need one random number; this case takes half the time without the code for the others.
    #[inline(never)]
    pub fn first_of(&self, rng_stream: RngStream) -> Q {
        if let Shifted {
            by,
            shape: Shape::Lognormal { log_median, sigma },
        } = &self.values
            && let Ok(normal) = normal_point(&mut rng_stream.rng())
        {
            return Q::from_base(by + exp(log_median + sigma * normal));
        }
        self.first_of_any(rng_stream)
    }

    #[inline(never)]
    fn first_of_any(&self, rng_stream: RngStream) -> Q {
        self.sample(&mut rng_stream.rng())
    }

    /// Estimates the mean in the base unit, with values clamped to `max`. Uses its own random
    /// stream.
    pub fn clamped_mean(&self, max: Q) -> f64 {
        let mut rng = RngStream::of_trial(0, 0).rng();
        let draws = (0..DRAWS).map(|_| self.values.draw(&mut rng).min(max.to_base()));
        draws.sum::<f64>() / f64::from(DRAWS)
    }

    /// Estimates the length-biased mean, `E[X²] / E[X]`, in the base unit, with values clamped to
    /// `max`: the mean length of the interval that contains a random instant.
    pub fn length_biased_mean(&self, max: Q) -> f64 {
        let mut rng = RngStream::of_trial(0, 0).rng();
        let draws = (0..DRAWS).map(|_| self.values.draw(&mut rng).min(max.to_base()));
        let (sum, squares) = draws.fold((0.0, 0.0), |(sum, squares), x| (sum + x, squares + x * x));
        if sum > 0.0 { squares / sum } else { 0.0 }
    }

    /// Estimates the median. Uses its own random stream.
    pub fn median(&self) -> Q {
        let mut rng = RngStream::of_trial(0, 0).rng();
        let mut draws: Vec<f64> = (0..DRAWS).map(|_| self.values.draw(&mut rng)).collect();
        draws.sort_unstable_by(f64::total_cmp);
        Q::from_base(draws[draws.len() / 2])
    }

    /// The value of a constant distribution, otherwise `None`.
    pub fn as_constant(&self) -> Option<Q> {
        match self.values {
            Shifted {
                by,
                shape: Shape::Constant(value),
            } => Some(Q::from_base(by + value)),
            _ => None,
        }
    }

    /// The mean of an exponential distribution in the base unit, otherwise `None`.
    pub fn exponential_mean(&self) -> Option<f64> {
        match self.values {
            Shifted {
                by: 0.0,
                shape: Shape::Exponential { mean },
            } => Some(mean),
            _ => None,
        }
    }
}

impl From<Shape> for Shifted {
    fn from(shape: Shape) -> Shifted {
        Shifted { by: 0.0, shape }
    }
}

impl Shifted {
    #[inline]
    fn draw(&self, rng: &mut Rng) -> f64 {
        self.by + self.shape.draw(rng)
    }
}

impl Shape {
    /// Draws one value. The most frequent distributions are inlined.
    #[inline]
    fn draw(&self, rng: &mut Rng) -> f64 {
        match self {
            Shape::Constant(value) => *value,
            Shape::Exponential { mean } => mean * standard_exponential(rng),
            Shape::Lognormal { log_median, sigma } => {
                exp(log_median + sigma * standard_normal(rng))
            }
            // The logarithm of X / min is exponential with mean 1 / shape.
            Shape::Pareto { min, shape } => min * exp(standard_exponential(rng) / shape),
            _ => self.draw_other(rng),
        }
    }

    fn draw_other(&self, rng: &mut Rng) -> f64 {
        match self {
            Shape::Uniform { min, width } => min + width * rng.random::<f64>(),
            Shape::Normal { mean, sd } => loop {
                let value = mean + sd * standard_normal(rng);
                if value >= 0.0 {
                    break value;
                }
            },
            Shape::Gamma { mean, unit } => mean * unit.sample(rng),
            // (X / scale)^shape is exponential with mean 1.
            Shape::Weibull { scale, shape } => scale * exp(ln(standard_exponential(rng)) / shape),
            Shape::Mixture(parts) => parts.draw(rng),
            Shape::Quantiles(points) => interpolate(points, rng.random()),
            Shape::Percentiles(percentiles) => percentiles.at_score(standard_normal(rng)),
            Shape::Half(whole) => whole.draw(rng) / 2.0,
            Shape::Constant(_)
            | Shape::Exponential { .. }
            | Shape::Lognormal { .. }
            | Shape::Pareto { .. } => self.draw(rng),
        }
    }
}

fn values<Q: Quantity>(spec: DistSpec<Q>) -> Result<Shifted, String> {
    let shape = match spec {
        DistSpec::Constant(value) => Shape::Constant(value.to_base()),
        DistSpec::Uniform { min, max } => {
            let (min, max) = (min.to_base(), max.to_base());
            if max < min {
                return Err("`max` is less than `min`".to_owned());
            }
            Shape::Uniform {
                min,
                width: max - min,
            }
        }
        DistSpec::Exponential { mean } => Shape::Exponential {
            mean: mean.to_base(),
        },
        DistSpec::Normal { mean, sd } => Shape::Normal {
            mean: mean.to_base(),
            sd: sd.to_base(),
        },
        DistSpec::Lognormal { median, sigma } => lognormal(median.to_base(), sigma)?,
        DistSpec::Gamma { shape, mean } => {
            let unit = Gamma::new(positive("shape", shape)?);
            match mean.to_base() {
                0.0 => Shape::Constant(0.0),
                mean => Shape::Gamma { mean, unit },
            }
        }
        DistSpec::Weibull { shape, scale } => match scale.to_base() {
            0.0 => Shape::Constant(0.0),
            scale => Shape::Weibull {
                scale,
                shape: positive("shape", shape)?,
            },
        },
        DistSpec::Pareto { min, shape } => Shape::Pareto {
            min: min.to_base(),
            shape: positive("shape", shape)?,
        },
        DistSpec::Shifted { by, rest } => {
            let Shifted { by: more, shape } = rest.values;
            return Ok(Shifted {
                by: by.to_base() + more,
                shape,
            });
        }
        DistSpec::Mixture(parts) => mixture(parts)?,
        DistSpec::Quantiles(points) => quantiles(&points)?,
    };
    Ok(shape.into())
}

fn lognormal(median: f64, sigma: f64) -> Result<Shape, String> {
    if !(0.0..=10.0).contains(&sigma) {
        return Err(format!("`sigma` is {sigma}; it must lie between 0 and 10"));
    }
    Ok(match median {
        0.0 => Shape::Constant(0.0),
        median => Shape::Lognormal {
            log_median: ln(median),
            sigma,
        },
    })
}

fn mixture<Q: Quantity>(parts: Vec<WeightedSpec<Q>>) -> Result<Shape, String> {
    if parts.is_empty() {
        return Err("a mixture needs at least one part".to_owned());
    }
    let weights: Vec<f64> = parts
        .iter()
        .map(|part| positive("weight", part.weight))
        .collect::<Result<_, _>>()?;
    let total: f64 = weights.iter().sum();
    let mut sum = 0.0;
    let parts = parts.into_iter().zip(weights).map(|(part, weight)| {
        sum += weight;
        (sum / total, part.of.values)
    });
    Ok(Shape::Mixture(Mixture(parts.collect())))
}

fn quantiles<Q: Quantity>(points: &[QuantileSpec<Q>]) -> Result<Shape, String> {
    let points: Vec<(f64, f64)> = points
        .iter()
        .map(|p| (p.at.as_f64(), p.value.to_base()))
        .collect();
    let is_increasing = points
        .windows(2)
        .all(|w| w[0].0 < w[1].0 && w[0].1 <= w[1].1);
    let is_complete = points.len() >= 2 && points[0].0 == 0.0 && points[points.len() - 1].0 == 1.0;
    if !is_increasing || !is_complete {
        return Err(
            "quantiles must increase from `at = 0` to `at = 1`, and `value` must not decrease"
                .to_owned(),
        );
    }
    Ok(Shape::Quantiles(points))
}

fn positive(name: &str, value: f64) -> Result<f64, String> {
    if (1e-6..=1e6).contains(&value) {
        Ok(value)
    } else {
        Err(format!(
            "`{name}` is {value}; it must lie between 0.000001 and 1,000,000"
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::Span;

    fn millis(ms: f64) -> Span {
        Span::from_millis_f64(ms)
    }

    #[test]
    fn parameters_out_of_range_are_rejected() {
        let one_ms = millis(1.0);
        for spec in [
            DistSpec::Uniform {
                min: millis(2.0),
                max: one_ms,
            },
            DistSpec::Lognormal {
                median: one_ms,
                sigma: f64::NAN,
            },
            DistSpec::Gamma {
                shape: 0.0,
                mean: one_ms,
            },
            DistSpec::Weibull {
                shape: -1.0,
                scale: one_ms,
            },
            DistSpec::Pareto {
                min: one_ms,
                shape: f64::INFINITY,
            },
            DistSpec::Mixture(Vec::new()),
            DistSpec::Quantiles(Vec::new()),
        ] {
            assert!(Dist::new(spec.clone()).is_err(), "{spec:?}");
        }
    }
}
