//! Attributes the variation between trials to inputs that differ from trial to trial, such as the
//! uncertain numbers of a scenario.

use super::CONFIDENCE;
use super::sampling_distributions::student_t;

/// How much of the variance one input explains.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct ExplainedShare {
    /// The position of the input in the list of inputs.
    pub input: usize,
    /// Its share of the variance, above 0 and at most 1.
    pub share: f64,
}

/// The share of the variance of `deviations` that each input explains, the largest first. Each
/// input has one value for each trial. Inputs without a significant share are left out.
///
/// The method is forward selection (Draper and Smith, Applied Regression Analysis, 3rd ed., §15.2).
/// The candidate terms are the inputs and their squares, so effects may be curved. Each added term
/// must be significant at 95 %, with Bonferroni's correction for the number of candidates. Joint
/// effects of several inputs are not included.
pub fn explained_shares(deviations: &[f64], inputs: &[Vec<f64>]) -> Vec<ExplainedShare> {
    let mut candidates = candidate_terms(inputs);
    let confidence = 1.0 - (1.0 - CONFIDENCE) / candidates.len().max(1) as f64;

    let mut residuals = subtract_mean(deviations);
    let total_squares = dot(&residuals, &residuals);
    let mut shares: Vec<ExplainedShare> = (0..inputs.len())
        .map(|input| ExplainedShare { input, share: 0.0 })
        .collect();

    // The first model has two parameters: the mean and one term.
    for parameters in 2..deviations.len() {
        let Some(term) = take_best(&mut candidates, &residuals) else {
            break;
        };
        let explained = term.explained_squares(&residuals);
        let unexplained = dot(&residuals, &residuals) - explained;
        let degrees_of_freedom = deviations.len() - parameters;
        if !is_significant(explained, unexplained, degrees_of_freedom, confidence) {
            break;
        }

        shares[term.input].share += explained / total_squares;

        // Later terms get credit only for what this one does not explain.
        term.remove_from(&mut residuals);
        for candidate in &mut candidates {
            term.remove_from(&mut candidate.values);
        }
    }

    shares.retain(|explained| explained.share > 0.0);
    shares.sort_by(|a, b| b.share.total_cmp(&a.share));
    shares
}

/// A regressor: an input or its square.
struct Term {
    input: usize,
    /// One value for each trial, with a mean of 0.
    values: Vec<f64>,
}

impl Term {
    /// By how much a fit of this term would reduce the sum of the squares of `residuals`.
    fn explained_squares(&self, residuals: &[f64]) -> f64 {
        let squares = dot(&self.values, &self.values);
        if squares > 0.0 {
            let product = dot(&self.values, residuals);
            product * product / squares
        } else {
            0.0
        }
    }

    /// Removes the part of `values` that is proportional to this term (Gram and Schmidt).
    fn remove_from(&self, values: &mut [f64]) {
        let slope = dot(values, &self.values) / dot(&self.values, &self.values);
        for (value, of_term) in values.iter_mut().zip(&self.values) {
            *value -= slope * of_term;
        }
    }
}

/// A linear and a quadratic term for each input.
fn candidate_terms(inputs: &[Vec<f64>]) -> Vec<Term> {
    let mut terms = Vec::with_capacity(2 * inputs.len());
    for (input, values) in inputs.iter().enumerate() {
        let linear = subtract_mean(values);
        let squares: Vec<f64> = linear.iter().map(|value| value * value).collect();

        terms.push(Term {
            input,
            values: linear,
        });
        terms.push(Term {
            input,
            values: subtract_mean(&squares),
        });
    }
    terms
}

/// Removes and returns the term that explains most of the residuals.
fn take_best(candidates: &mut Vec<Term>, residuals: &[f64]) -> Option<Term> {
    let (best, _) = candidates
        .iter()
        .map(|term| term.explained_squares(residuals))
        .enumerate()
        .max_by(|(_, a), (_, b)| a.total_cmp(b))?;

    Some(candidates.swap_remove(best))
}

/// The partial F-test of one more term, from sums of squares. For one term, F is the square of
/// Student's t.
fn is_significant(
    explained: f64,
    unexplained: f64,
    degrees_of_freedom: usize,
    confidence: f64,
) -> bool {
    // A mean over n + 1 trials has n degrees of freedom.
    let Some(t) = student_t(degrees_of_freedom + 1, confidence) else {
        return false;
    };
    explained > 0.0 && explained * degrees_of_freedom as f64 > t * t * unexplained
}

fn subtract_mean(values: &[f64]) -> Vec<f64> {
    let mean = values.iter().sum::<f64>() / values.len() as f64;
    values.iter().map(|value| value - mean).collect()
}

fn dot(a: &[f64], b: &[f64]) -> f64 {
    a.iter().zip(b).map(|(a, b)| a * b).sum()
}
