//! Validates, samples, and summarizes a scenario's distributions. The sampling algorithms come from
//! `rand_distr`.

use std::f64::consts::{SQRT_2, TAU};
use std::marker::PhantomData;

use rand::RngExt;
use rand_distr::weighted::WeightedIndex;
use rand_distr::{
    Distribution, Exp1, Gamma, LogNormal, Normal, Pareto, StandardNormal, Uniform, Weibull,
};

use super::percentiles::{Percentiles, interpolate};
use super::spec::{DistSpec, QuantileSpec, WeightedSpec};
use crate::math::{erfc, exp, ln, ln_gamma};
use crate::{InputError, Quantity, Rng, RngStream};

/// Sample size for Monte Carlo estimates of means and medians, which only need to be rough.
const ESTIMATE_DRAWS: usize = 1_000;
/// The `expect` message for `rand_distr` constructors. They can't fail, because our validation is
/// stricter than theirs.
const VALIDATED: &str = "the parameters were checked";

/// Draws from the exponential distribution with mean 1.
#[inline]
pub fn standard_exponential(rng: &mut Rng) -> f64 {
    Exp1.sample(rng)
}

/// Draws from the normal distribution with mean 0 and standard deviation 1.
#[inline]
pub fn standard_normal(rng: &mut Rng) -> f64 {
    StandardNormal.sample(rng)
}

/// One outcome of a discrete distribution, with its probability.
#[derive(Clone, Copy, Debug)]
pub struct PointMass {
    /// The outcome in base units, such as nanoseconds.
    pub value: f64,
    pub probability: f64,
}

/// A validated distribution over a quantity such as a duration or size. Samples are never negative.
#[derive(Clone, Debug)]
pub struct Dist<Q> {
    sampler: Sampler,
    /// The exact mean in base units. Very heavy tails make it infinite.
    mean: f64,
    quantity: PhantomData<Q>,
}

impl<Q: Quantity> Dist<Q> {
    /// Validates `spec` and builds the distribution.
    ///
    /// # Errors
    /// Fails if a parameter is out of range. The message states the valid range.
    pub fn new(spec: DistSpec<Q>) -> Result<Dist<Q>, InputError> {
        let mean = exact_mean(&spec);
        let family = match spec {
            DistSpec::Constant(value) => Family::Constant(value.to_base()),
            DistSpec::Uniform { min, max } => Family::uniform(min.to_base(), max.to_base())?,
            DistSpec::Exponential { mean } => Family::Exponential {
                mean: mean.to_base(),
            },
            DistSpec::Normal { mean, sd } => Family::normal(mean.to_base(), sd.to_base()),
            DistSpec::Lognormal { median, sigma } => Family::lognormal(median.to_base(), sigma)?,
            DistSpec::Gamma { shape, mean } => Family::gamma(mean.to_base(), shape)?,
            DistSpec::Weibull { shape, scale } => Family::weibull(scale.to_base(), shape)?,
            DistSpec::Pareto { min, shape } => Family::pareto(min.to_base(), shape)?,
            DistSpec::Mixture(parts) => Family::mixture(parts)?,
            DistSpec::Quantiles(points) => Family::quantiles(&points)?,
            DistSpec::Shifted { by, mut rest } => {
                rest.sampler.shift += by.to_base();
                rest.mean = mean;
                return Ok(*rest);
            }
        };
        Ok(Dist::from_family(family, mean))
    }

    /// Creates a distribution from fitted percentiles, whose values must be in base units.
    pub fn from_percentiles(percentiles: Percentiles) -> Dist<Q> {
        let mean = percentiles.mean();
        Dist::from_family(Family::Percentiles(percentiles), mean)
    }

    /// Creates a distribution that always yields `value`.
    pub fn constant(value: Q) -> Dist<Q> {
        Dist::from_family(Family::Constant(value.to_base()), value.to_base())
    }

    /// Scales the distribution by 1/2, for example to turn a round-trip time into a one-way delay.
    #[must_use]
    pub fn halved(&self) -> Dist<Q> {
        Dist::from_family(
            Family::Half(Box::new(self.sampler.clone())),
            self.mean / 2.0,
        )
    }

    fn from_family(family: Family, mean: f64) -> Dist<Q> {
        Dist {
            sampler: Sampler { shift: 0.0, family },
            mean,
            quantity: PhantomData,
        }
    }

    /// Returns `true` if this distribution came from [`Dist::halved`].
    pub fn is_halved(&self) -> bool {
        matches!(self.sampler.family, Family::Half(_))
    }

    /// Draws one value.
    #[inline]
    pub fn sample(&self, rng: &mut Rng) -> Q {
        Q::from_base(self.sampler.sample(rng))
    }

    /// Draws one value from a fresh RNG on `rng_stream`. The same stream always yields the same
    /// value.
    #[inline]
    pub fn sample_once(&self, rng_stream: RngStream) -> Q {
        self.sample(&mut rng_stream.rng())
    }

    /// Fills `values` with unrounded samples in base units.
    pub fn sample_into(&self, rng: &mut Rng, values: &mut [f64]) {
        values.fill_with(|| self.sampler.sample(rng));
    }

    /// Returns the exact mean in base units, falling back to a sample mean if the exact one is
    /// infinite.
    pub fn mean(&self) -> f64 {
        if self.mean.is_finite() {
            self.mean
        } else {
            self.clamped_mean(Q::from_base(f64::MAX))
        }
    }

    /// Estimates the mean in base units, clamping each sample to `max`.
    pub fn clamped_mean(&self, max: Q) -> f64 {
        let sample = self.fixed_sample();
        let sum: f64 = sample.iter().map(|value| value.min(max.to_base())).sum();
        sum / sample.len() as f64
    }

    /// Estimates the length-biased mean `E[X²] / E[X]` in base units, clamping each sample to
    /// `max`.
    ///
    /// This is the expected length of the interval that covers a random instant (the inspection
    /// paradox).
    pub fn length_biased_mean(&self, max: Q) -> f64 {
        let mut sum = 0.0;
        let mut sum_of_squares = 0.0;
        for value in self.fixed_sample() {
            let clamped = value.min(max.to_base());
            sum += clamped;
            sum_of_squares += clamped * clamped;
        }

        if sum > 0.0 { sum_of_squares / sum } else { 0.0 }
    }

    /// Estimates the median.
    pub fn median(&self) -> Q {
        self.quantile(0.5)
    }

    /// Estimates the `q`-quantile, for `q` from 0 to 1. The sample size is capped, so the estimate
    /// is biased low for `q` above 0.99999.
    pub fn quantile(&self, q: f64) -> Q {
        /// Target number of draws above the quantile. Fewer would make the estimate too noisy.
        const TAIL_DRAWS: f64 = 10.0;
        const MAX_DRAWS: usize = 100_000;

        if let Some(value) = self.as_constant() {
            return value;
        }
        let draws = ((TAIL_DRAWS / (1.0 - q)) as usize).clamp(ESTIMATE_DRAWS, MAX_DRAWS);
        let rank = ((q * draws as f64) as usize).min(draws - 1);

        let mut sample = self.fixed_draws(draws);
        let (_, &mut value, _) = sample.select_nth_unstable_by(rank, f64::total_cmp);
        Q::from_base(value)
    }

    /// Estimates `P(X < limit)`.
    pub fn fraction_below(&self, limit: Q) -> f64 {
        let sample = self.fixed_sample();
        let below = sample.iter().filter(|&&value| value < limit.to_base());
        below.count() as f64 / sample.len() as f64
    }

    fn fixed_sample(&self) -> Vec<f64> {
        self.fixed_draws(ESTIMATE_DRAWS)
    }

    /// Draws a deterministic sample for estimates. It uses a separate, fixed RNG stream, so
    /// estimates neither depend on the seed nor perturb a trial's draws.
    fn fixed_draws(&self, draws: usize) -> Vec<f64> {
        let mut sample = vec![0.0; draws];
        self.sample_into(&mut RngStream::for_trial(0, 0).rng(), &mut sample);
        sample
    }

    /// Returns a lower bound on all samples. The bound may not be tight.
    pub fn min(&self) -> Q {
        Q::from_base(self.sampler.support().min)
    }

    /// Returns an upper bound on all samples, saturating at `Q`'s maximum if the tail is unbounded.
    pub fn max(&self) -> Q {
        Q::from_base(self.sampler.support().max)
    }

    /// Returns a value that a sample exceeds with probability at most `1 / draws`. Unlike
    /// [`Dist::quantile`], this bound is conservative and holds far into the tail.
    pub fn tail_bound(&self, draws: f64) -> Q {
        Q::from_base(self.sampler.tail_bound(ln(draws.max(2.0))))
    }

    /// Approximates the distribution with point masses, largest value first. Each continuous
    /// component becomes a few dozen points, which cover one-in-a-billion outcomes that a random
    /// sample would miss.
    pub fn discretized(&self) -> Vec<PointMass> {
        let mut points = self.sampler.discretized();
        points.sort_by(|a, b| b.value.total_cmp(&a.value));
        points
    }

    /// Returns the value if the distribution is a constant.
    pub fn as_constant(&self) -> Option<Q> {
        match self.sampler.family {
            Family::Constant(value) => Some(Q::from_base(self.sampler.shift + value)),
            _ => None,
        }
    }

    /// Returns the mean in base units if the distribution is an unshifted exponential.
    pub fn exponential_mean(&self) -> Option<f64> {
        match self.sampler.family {
            Family::Exponential { mean } if self.sampler.shift == 0.0 => Some(mean),
            _ => None,
        }
    }
}

/// Computes the closed-form mean in base units. The result is meaningless if a parameter is out of
/// range.
fn exact_mean<Q: Quantity>(spec: &DistSpec<Q>) -> f64 {
    match spec {
        DistSpec::Constant(mean)
        | DistSpec::Exponential { mean }
        | DistSpec::Gamma { mean, .. } => mean.to_base(),
        DistSpec::Uniform { min, max } => f64::midpoint(min.to_base(), max.to_base()),
        DistSpec::Normal { mean, sd } => {
            // Correct for the truncation at 0.
            let score = mean.to_base() / sd.to_base().max(f64::MIN_POSITIVE);
            let density = exp(-score * score / 2.0) / TAU.sqrt();
            mean.to_base() + sd.to_base() * density / (erfc(-score / SQRT_2) / 2.0)
        }
        DistSpec::Lognormal { median, sigma } => median.to_base() * exp(sigma * sigma / 2.0),
        DistSpec::Weibull { shape, scale } => scale.to_base() * exp(ln_gamma(1.0 + 1.0 / shape)),
        DistSpec::Pareto { min, shape } => min.to_base() * shape / (shape - 1.0).max(0.0),
        DistSpec::Mixture(parts) => {
            let sum: f64 = parts.iter().map(|part| part.weight * part.of.mean).sum();
            sum / parts.iter().map(|part| part.weight).sum::<f64>()
        }
        DistSpec::Quantiles(points) => points
            .array_windows()
            .map(|[low, high]| {
                let middle = f64::midpoint(low.value.to_base(), high.value.to_base());
                (high.at.as_f64() - low.at.as_f64()) * middle
            })
            .sum(),
        DistSpec::Shifted { by, rest } => by.to_base() + rest.mean,
    }
}

/// An untyped distribution in base units (nanoseconds or bytes). Each sample is `shift` plus a draw
/// from `family`.
#[derive(Clone, Debug)]
struct Sampler {
    shift: f64,
    family: Family,
}

impl Sampler {
    fn sample(&self, rng: &mut Rng) -> f64 {
        let random = match &self.family {
            Family::Constant(value) => *value,
            Family::Uniform { uniform, .. } => uniform.sample(rng),
            Family::Exponential { mean } => mean * standard_exponential(rng),
            Family::TruncatedNormal(normal) => loop {
                let value = normal.sample(rng);
                if value >= 0.0 {
                    break value;
                }
            },
            Family::Lognormal(lognormal) => lognormal.sample(rng),
            Family::Gamma { gamma, .. } => gamma.sample(rng),
            Family::Weibull { weibull, .. } => weibull.sample(rng),
            Family::Pareto { pareto, .. } => pareto.sample(rng),
            Family::Mixture { choice, parts } => parts[choice.sample(rng)].sample(rng),
            Family::Quantiles(points) => interpolate(points, rng.random()),
            Family::Percentiles(percentiles) => percentiles.at_z_score(standard_normal(rng)),
            Family::Half(inner) => inner.sample(rng) / 2.0,
        };
        self.shift + random
    }

    /// Returns an `x` such that P(X > x) ≤ exp(−`surprisal`).
    fn tail_bound(&self, surprisal: f64) -> f64 {
        // Invert the two-sided Gaussian tail bound, P(|Z| > z) ≤ exp(−z² / 2).
        let score = (2.0 * surprisal).sqrt();

        let random = match &self.family {
            Family::Constant(_) | Family::Uniform { .. } | Family::Quantiles(_) => {
                return self.support().max;
            }
            Family::Exponential { mean } => mean * surprisal,
            Family::TruncatedNormal(normal) => normal.from_zscore(score),
            Family::Lognormal(lognormal) => lognormal.from_zscore(score),
            // Sub-gamma tail bound (Boucheron, Lugosi, and Massart, Concentration Inequalities,
            // 2013, section 2.4).
            Family::Gamma { scale, shape, .. } => {
                scale * (shape + shape.sqrt() * score + surprisal)
            }
            Family::Weibull { scale, shape, .. } => scale * exp(ln(surprisal) / shape),
            Family::Pareto { min, shape, .. } => min * exp(surprisal / shape),
            Family::Mixture { parts, .. } => {
                let bounds = parts.iter().map(|part| part.tail_bound(surprisal));
                bounds.fold(0.0, f64::max)
            }
            Family::Percentiles(percentiles) => percentiles.at_z_score(score),
            Family::Half(inner) => inner.tail_bound(surprisal) / 2.0,
        };
        self.shift + random
    }

    fn discretized(&self) -> Vec<PointMass> {
        let mut points = match &self.family {
            &Family::Constant(value) => vec![PointMass {
                value,
                probability: 1.0,
            }],
            Family::Uniform { support, .. } => {
                discretize(|score| support.max - normal_tail(score) * (support.max - support.min))
            }
            Family::Quantiles(points) => {
                discretize(|score| interpolate(points, normal_tail(-score)))
            }
            Family::TruncatedNormal(normal) => {
                discretize(|score| normal.from_zscore(score).max(0.0))
            }
            Family::Lognormal(lognormal) => discretize(|score| lognormal.from_zscore(score)),
            Family::Percentiles(percentiles) => discretize(|score| percentiles.at_z_score(score)),
            Family::Exponential { .. }
            | Family::Gamma { .. }
            | Family::Weibull { .. }
            | Family::Pareto { .. } => {
                discretize(|score| self.tail_bound(-ln(normal_tail(score))) - self.shift)
            }
            Family::Mixture { choice, parts } => {
                let mut points = Vec::new();
                for (part, weight) in parts.iter().zip(choice.weights()) {
                    for mut point in part.discretized() {
                        point.probability *= weight / choice.total_weight();
                        points.push(point);
                    }
                }
                points
            }
            Family::Half(inner) => {
                let halve = |point: PointMass| PointMass {
                    value: point.value / 2.0,
                    ..point
                };
                inner.discretized().into_iter().map(halve).collect()
            }
        };

        for point in &mut points {
            point.value += self.shift;
        }
        points
    }

    fn support(&self) -> Support {
        let support = match &self.family {
            &Family::Constant(value) => Some(Support::point(value)),
            &Family::Uniform { support, .. } => Some(support),
            Family::Mixture { parts, .. } => {
                parts.iter().map(Sampler::support).reduce(Support::hull)
            }
            Family::Quantiles(points) => points
                .iter()
                .map(|&(_, value)| Support::point(value))
                .reduce(Support::hull),
            Family::Half(inner) => {
                let Support { min, max } = inner.support();
                Some(Support {
                    min: min / 2.0,
                    max: max / 2.0,
                })
            }
            _ => None,
        };

        let Support { min, max } = support.unwrap_or(Support::UNBOUNDED);
        Support {
            min: self.shift + min,
            max: self.shift + max,
        }
    }
}

/// Discretizes a distribution on a grid of z-scores from −4 to 6. `quantile` maps a z-score to the
/// distribution's value at the same percentile.
fn discretize(quantile: impl Fn(f64) -> f64) -> Vec<PointMass> {
    const STEP: f64 = 0.25;

    (-16..=24)
        .map(|step| f64::from(step) * STEP)
        .map(|score| PointMass {
            value: quantile(score),
            probability: normal_tail(score - STEP / 2.0) - normal_tail(score + STEP / 2.0),
        })
        .collect()
}

/// Returns the probability that a standard normal variable exceeds `score`.
fn normal_tail(score: f64) -> f64 {
    erfc(score / SQRT_2) / 2.0
}

/// An interval that contains every possible sample.
#[derive(Clone, Copy, Debug)]
struct Support {
    min: f64,
    /// The upper bound, or infinity for an unbounded tail.
    max: f64,
}

impl Support {
    const UNBOUNDED: Support = Support {
        min: 0.0,
        max: f64::INFINITY,
    };

    fn point(value: f64) -> Support {
        Support {
            min: value,
            max: value,
        }
    }

    fn hull(self, other: Support) -> Support {
        Support {
            min: self.min.min(other.min),
            max: self.max.max(other.max),
        }
    }
}

/// A distribution family and its parameters, before any shift.
///
/// Scenarios may set a log-normal median, gamma mean, Weibull scale, or Pareto minimum to 0, which
/// isn't a valid parameter for those families. The constructors map these cases to `Constant(0.0)`.
#[derive(Clone, Debug)]
enum Family {
    Constant(f64),
    Uniform {
        uniform: Uniform<f64>,
        support: Support,
    },
    Exponential {
        mean: f64,
    },
    /// A normal truncated at 0 by rejection sampling. The mean is nonnegative, so the acceptance
    /// rate is at least 50%.
    TruncatedNormal(Normal<f64>),
    Lognormal(LogNormal<f64>),
    Gamma {
        gamma: Gamma<f64>,
        scale: f64,
        shape: f64,
    },
    Weibull {
        weibull: Weibull<f64>,
        scale: f64,
        shape: f64,
    },
    Pareto {
        pareto: Pareto<f64>,
        min: f64,
        shape: f64,
    },
    Mixture {
        choice: WeightedIndex<f64>,
        parts: Vec<Sampler>,
    },
    /// A piecewise linear inverse CDF, as `(q, value)` pairs with `q` running from 0 to 1.
    Quantiles(Vec<(f64, f64)>),
    Percentiles(Percentiles),
    Half(Box<Sampler>),
}

impl Family {
    fn uniform(min: f64, max: f64) -> Result<Family, InputError> {
        if max < min {
            return Err(InputError::new("`max` is less than `min`"));
        }
        Ok(Family::Uniform {
            uniform: Uniform::new_inclusive(min, max).expect(VALIDATED),
            support: Support { min, max },
        })
    }

    fn normal(mean: f64, sd: f64) -> Family {
        Family::TruncatedNormal(Normal::new(mean, sd).expect(VALIDATED))
    }

    fn lognormal(median: f64, sigma: f64) -> Result<Family, InputError> {
        if !(0.0..=10.0).contains(&sigma) {
            return Err(InputError::new(format!(
                "`sigma` is {sigma}; it must be between 0 and 10"
            )));
        }
        if median == 0.0 {
            return Ok(Family::Constant(0.0));
        }
        Ok(Family::Lognormal(
            LogNormal::new(ln(median), sigma).expect(VALIDATED),
        ))
    }

    fn gamma(mean: f64, shape: f64) -> Result<Family, InputError> {
        check_positive("shape", shape)?;
        if mean == 0.0 {
            return Ok(Family::Constant(0.0));
        }
        let scale = mean / shape;
        let gamma = Gamma::new(shape, scale).expect(VALIDATED);
        Ok(Family::Gamma {
            gamma,
            scale,
            shape,
        })
    }

    fn weibull(scale: f64, shape: f64) -> Result<Family, InputError> {
        check_positive("shape", shape)?;
        if scale == 0.0 {
            return Ok(Family::Constant(0.0));
        }
        let weibull = Weibull::new(scale, shape).expect(VALIDATED);
        Ok(Family::Weibull {
            weibull,
            scale,
            shape,
        })
    }

    fn pareto(min: f64, shape: f64) -> Result<Family, InputError> {
        check_positive("shape", shape)?;
        if min == 0.0 {
            return Ok(Family::Constant(0.0));
        }
        let pareto = Pareto::new(min, shape).expect(VALIDATED);
        Ok(Family::Pareto { pareto, min, shape })
    }

    fn mixture<Q>(parts: Vec<WeightedSpec<Q>>) -> Result<Family, InputError> {
        if parts.is_empty() {
            return Err(InputError::new("a mixture needs at least one part"));
        }
        for part in &parts {
            check_positive("weight", part.weight)?;
        }

        let weights = parts.iter().map(|part| part.weight);
        Ok(Family::Mixture {
            choice: WeightedIndex::new(weights).expect(VALIDATED),
            parts: parts.into_iter().map(|part| part.of.sampler).collect(),
        })
    }

    fn quantiles<Q: Quantity>(quantiles: &[QuantileSpec<Q>]) -> Result<Family, InputError> {
        let points: Vec<(f64, f64)> = quantiles
            .iter()
            .map(|quantile| (quantile.at.as_f64(), quantile.value.to_base()))
            .collect();

        let is_increasing = points
            .is_sorted_by(|(q, value), (next_q, next_value)| q < next_q && value <= next_value);
        let is_complete = matches!(points[..], [(0.0, _), .., (1.0, _)]);
        if !is_increasing || !is_complete {
            return Err(InputError::new(
                "quantiles must increase from `at = 0` to `at = 1`, and `value` must not decrease",
            ));
        }
        Ok(Family::Quantiles(points))
    }
}

/// Rejects a shape or weight outside `1e-6..=1e6`.
fn check_positive(name: &str, value: f64) -> Result<(), InputError> {
    if !(1e-6..=1e6).contains(&value) {
        return Err(InputError::new(format!(
            "`{name}` is {value}; it must be between 0.000001 and 1,000,000"
        )));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Duration;

    fn millis(ms: f64) -> Duration {
        Duration::from_millis_f64(ms)
    }

    #[test]
    fn rejects_out_of_range_parameters() {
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

    /// Checks that extreme but valid parameters yield nonnegative samples. `Dist::new` would panic
    /// if our validation accepted a parameter that `rand_distr` rejects.
    #[test]
    fn samples_at_parameter_limits() {
        let mut specs = Vec::new();
        for size in [Duration::ZERO, Duration::from_nanos(1), Duration::MAX] {
            for min in [Duration::ZERO, size] {
                specs.push(DistSpec::Uniform { min, max: size });
                specs.push(DistSpec::Normal {
                    mean: min,
                    sd: size,
                });
            }
            for sigma in [0.0, 10.0] {
                specs.push(DistSpec::Lognormal {
                    median: size,
                    sigma,
                });
            }
            for shape in [1e-6, 1.0, 1e6] {
                specs.push(DistSpec::Gamma { shape, mean: size });
                specs.push(DistSpec::Weibull { shape, scale: size });
                specs.push(DistSpec::Pareto { min: size, shape });
            }
        }

        for spec in specs {
            let sample = Dist::new(spec.clone()).unwrap().fixed_sample();
            assert!(sample.iter().all(|&value| value >= 0.0), "{spec:?}");
        }
    }
}
