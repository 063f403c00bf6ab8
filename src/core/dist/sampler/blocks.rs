//! Draws many values at once. Short loops over one distribution are faster than choosing the
//! distribution for each value.

use rand::RngExt;

use super::{Dist, Mixture, Shape, Shifted};
use crate::base::math::exp;
use crate::base::{Quantity, Rng};
use crate::dist::ziggurat::{standard_exponential, standard_normal};

/// Number of values for which the parts of a mixture are chosen at once.
const CHUNK: usize = 64;

impl<Q: Quantity> Dist<Q> {
    /// Draws a value for each place, in the base unit and not rounded.
    pub fn sample_each(&self, rng: &mut Rng, places: &mut [f64]) {
        self.values.draw_each(rng, places);
    }
}

impl Shifted {
    fn draw_each(&self, rng: &mut Rng, places: &mut [f64]) {
        // In a local variable, so that it stays in a register.
        let mut own = rng.clone();
        match &self.shape {
            Shape::Exponential { mean } => {
                places.fill_with(|| mean * standard_exponential(&mut own));
            }
            Shape::Lognormal { log_median, sigma } => {
                places.fill_with(|| standard_normal(&mut own));
                places
                    .iter_mut()
                    .for_each(|value| *value = exp(log_median + sigma * *value));
            }
            Shape::Pareto { min, shape } => {
                places.fill_with(|| standard_exponential(&mut own));
                places
                    .iter_mut()
                    .for_each(|value| *value = min * exp(*value / shape));
            }
            Shape::Mixture(parts) => {
                places
                    .chunks_mut(CHUNK)
                    .for_each(|places| parts.draw_each(&mut own, places));
            }
            other => places.fill_with(|| other.draw_other(&mut own)),
        }
        *rng = own;
        places.iter_mut().for_each(|value| *value += self.by);
    }
}

impl Mixture {
    /// Chooses the part of each place first, and then draws all values of one part after the other.
    /// At most [`CHUNK`] places.
    fn draw_each(&self, rng: &mut Rng, places: &mut [f64]) {
        let mut chosen = [0; CHUNK];
        let chosen = &mut chosen[..places.len()];
        chosen.fill_with(|| {
            let point = rng.random::<f64>();
            let passed = self
                .0
                .iter()
                .filter(|&&(up_to_here, _)| point >= up_to_here)
                .count();
            passed.min(self.0.len() - 1)
        });
        for (part, (_, values)) in self.0.iter().enumerate() {
            let (mut own_places, mut count) = ([0; CHUNK], 0);
            for (place, &chosen) in chosen.iter().enumerate() {
                own_places[count] = place;
                count += usize::from(chosen == part);
            }
            let mut drawn = [0.0; CHUNK];
            values.draw_each(rng, &mut drawn[..count]);
            own_places[..count]
                .iter()
                .zip(drawn)
                .for_each(|(&place, value)| places[place] = value);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::{RngStream, Span};
    use crate::dist::{DistSpec, WeightedSpec};

    /// Over 200,000 values, means and medians differ by less than 1 %.
    #[test]
    fn blocks_have_the_distribution_of_single_values() {
        let of = |ms| Span::from_millis_f64(ms);
        let pareto = Dist::new(DistSpec::Pareto {
            min: of(4.0),
            shape: 5.0,
        })
        .unwrap();
        let exponential = Dist::new(DistSpec::Exponential { mean: of(3.0) }).unwrap();
        let shifted = DistSpec::Shifted {
            by: of(2.0),
            rest: Box::new(exponential.clone()),
        };
        let parts =
            [(1.0, pareto), (2.0, exponential)].map(|(weight, of)| WeightedSpec { weight, of });
        for spec in [
            shifted,
            DistSpec::Lognormal {
                median: of(5.0),
                sigma: 0.5,
            },
            DistSpec::Uniform {
                min: of(1.0),
                max: of(2.0),
            },
            DistSpec::Mixture(parts.to_vec()),
        ] {
            let dist = Dist::new(spec).unwrap();
            let [mut one, mut other] = [1, 2].map(|trial| RngStream::of_trial(trial, 0).rng());
            let mut each = vec![0.0; 200_000];
            dist.sample_each(&mut one, &mut each);
            let mut single: Vec<f64> = each
                .iter()
                .map(|_| dist.sample(&mut other).to_base())
                .collect();
            let [a, b] = [&mut each, &mut single].map(|values| {
                values.sort_by(f64::total_cmp);
                (values.iter().sum::<f64>() / 200_000.0, values[100_000])
            });
            assert!(
                (a.0 / b.0 - 1.0).abs() < 0.01 && (a.1 / b.1 - 1.0).abs() < 0.01,
                "{dist:?}: {a:?}, {b:?}"
            );
        }
    }
}
