//! How much of the variation between trials follows from what each trial was given.

use super::estimate::{CONFIDENCE, student_t};

/// How much of the variance one input explains.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct ExplainedShare {
    /// The position of the input in the list of inputs.
    pub input: usize,
    /// Its share of the variance, above 0 and at most 1.
    pub share: f64,
}

/// The share of the variance of `deviations` that each input explains, the largest first. Inputs
/// without a significant share are left out.
///
/// By forward selection (Draper and Smith, Applied Regression Analysis, 3rd ed., §15.2) among the
/// inputs and their squares, so effects may be curved. Each addition must be significant at 95 %,
/// with Bonferroni's correction for the choice. Joint effects of several inputs are not included.
pub fn explained_shares(deviations: &[f64], inputs: &[Vec<f64>]) -> Vec<ExplainedShare> {
    let mut residual = centred(deviations.iter().copied());
    let total = dot(&residual, &residual);
    let terms = inputs.iter().enumerate().flat_map(|(at, input)| {
        let linear = centred(input.iter().copied());
        let square = centred(linear.iter().map(|value| value * value));
        [(at, linear), (at, square)]
    });
    let mut terms: Vec<(usize, Vec<f64>)> = terms.collect();
    let confidence = 1.0 - (1.0 - CONFIDENCE) / terms.len().max(1) as f64;
    let mut shares = vec![0.0; inputs.len()];
    for used in 2..deviations.len() {
        let left = dot(&residual, &residual);
        let explained = |term: &[f64]| {
            let size = dot(term, term);
            if size > 0.0 {
                dot(term, &residual) * dot(term, &residual) / size
            } else {
                0.0
            }
        };
        let best = (0..terms.len())
            .max_by(|&a, &b| explained(&terms[a].1).total_cmp(&explained(&terms[b].1)));
        let Some((input, term)) = best.map(|best| terms.swap_remove(best)) else {
            break;
        };
        let (gain, free) = (explained(&term), deviations.len() - used);
        let is_significant = student_t(free + 1, confidence)
            .is_some_and(|t| gain > 0.0 && gain * free as f64 > t * t * (left - gain));
        if !is_significant {
            break;
        }
        shares[input] += gain / total;
        subtract(&mut residual, &term);
        terms
            .iter_mut()
            .for_each(|(_, other)| subtract(other, &term));
    }
    let mut shares: Vec<(usize, f64)> = shares
        .into_iter()
        .enumerate()
        .filter(|(_, share)| *share > 0.0)
        .collect();
    shares.sort_by(|a, b| b.1.total_cmp(&a.1));
    shares
        .into_iter()
        .map(|(input, share)| ExplainedShare { input, share })
        .collect()
}

fn centred(values: impl Iterator<Item = f64> + Clone) -> Vec<f64> {
    let mean = values.clone().sum::<f64>() / values.clone().count() as f64;
    values.map(|value| value - mean).collect()
}

fn dot(a: &[f64], b: &[f64]) -> f64 {
    a.iter().zip(b).map(|(a, b)| a * b).sum()
}

/// Removes the part of `values` that is proportional to `term`.
fn subtract(values: &mut [f64], term: &[f64]) {
    let factor = dot(values, term) / dot(term, term);
    values
        .iter_mut()
        .zip(term)
        .for_each(|(value, term)| *value -= factor * term);
}
