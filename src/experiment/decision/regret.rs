//! How each case does if the forecast is wrong: in each realisation of the uncertain inputs.

use super::assessment::Assessment;

/// How a case does over the realisations.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Regret {
    /// The share of the realisations in which it meets all goals.
    pub meets_goals: f64,
    /// The share of the realisations in which it is the best case that meets all goals.
    pub is_best: f64,
    /// How much worse it is than that case, in the unit of the objective: the mean over the
    /// realisations in which it meets all goals; 0 if there are none.
    pub mean: f64,
}

/// The regret of each case; `None` for a case without uncertain inputs or without an objective.
pub fn regrets(assessments: &[Assessment]) -> Vec<Option<Regret>> {
    let lowest_costs = lowest_costs(assessments);
    assessments
        .iter()
        .map(|assessment| regret(&assessment.realised_costs, &lowest_costs))
        .collect()
}

/// The lowest cost of any case in each realisation; infinite if no case meets its goals there.
fn lowest_costs(assessments: &[Assessment]) -> Vec<f64> {
    let mut lowest_costs = Vec::new();
    for assessment in assessments {
        let costs = &assessment.realised_costs;
        if lowest_costs.len() < costs.len() {
            lowest_costs.resize(costs.len(), f64::INFINITY);
        }

        for (lowest, cost) in lowest_costs.iter_mut().zip(costs) {
            if let Some(cost) = cost {
                *lowest = cost.min(*lowest);
            }
        }
    }
    lowest_costs
}

fn regret(costs: &[Option<f64>], lowest_costs: &[f64]) -> Option<Regret> {
    if costs.is_empty() {
        return None;
    }

    let excesses: Vec<f64> = costs
        .iter()
        .zip(lowest_costs)
        .filter_map(|(cost, lowest)| Some((*cost)? - lowest))
        .collect();
    let times_best = excesses.iter().filter(|excess| **excess == 0.0).count();
    let realisations = costs.len() as f64;

    Some(Regret {
        meets_goals: excesses.len() as f64 / realisations,
        is_best: times_best as f64 / realisations,
        mean: excesses.iter().sum::<f64>() / excesses.len().max(1) as f64,
    })
}
