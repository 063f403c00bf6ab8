//! Searches among more placements of replicas than can be run as cases.
//!
//! It is a best-first local search: each step moves one replica of the best placement that still
//! has an untried move to every other location. It does not stop at a local optimum, because an
//! objective such as the latency of the worst location often improves only after two moves.

use std::cmp::Ordering;

use indexmap::IndexMap;
use itertools::Itertools;

use edgelag_scenario::{Placements, Scenario, Shortlist};

use super::assessment::Assessment;

/// The best placements that become the cases of the run.
const FINALISTS: usize = 8;
/// Those may all have passed their one trial by luck. So the run also gets the best ones that used
/// at most these shares of their limits; for 0, the one that used the least.
const FALLBACK_USAGE_CAPS: [f64; 4] = [0.97, 0.9, 0.75, 0.0];

/// A search for the best placement, between its steps.
#[derive(Debug)]
pub struct PlacementSearch {
    placements: Placements,
    scores: IndexMap<Vec<usize>, Score>,
}

/// How a placement has fared in one trial. Lower is better.
#[derive(Clone, Copy, Debug)]
struct Score {
    /// How much of its tightest limit it uses.
    limit_usage: f64,
    cost: f64,
}

impl Score {
    fn new(assessment: &Assessment) -> Score {
        let limit_usage = match assessment.tightest() {
            _ if assessment.is_ruled_out() => f64::INFINITY,
            Some(check) => check.limit_usage,
            None => 0.0,
        };
        let objective = assessment.objective_definition.as_ref();
        let cost = objective.zip(assessment.objective_value());
        Score {
            limit_usage,
            cost: cost.map_or(f64::INFINITY, |(objective, value)| {
                objective.cost(value.value())
            }),
        }
    }

    /// Up to the `allowed` share of the limits, only the cost counts.
    fn compare(&self, other: &Score, usage_cap: f64) -> Ordering {
        let by_excess = self
            .limit_usage
            .max(usage_cap)
            .total_cmp(&other.limit_usage.max(usage_cap));
        by_excess.then(self.cost.total_cmp(&other.cost))
    }
}

impl PlacementSearch {
    /// It tries at most this many placements.
    pub const BUDGET: usize = 400;

    /// A search that has tried nothing yet.
    pub fn new(placements: &Placements) -> PlacementSearch {
        PlacementSearch {
            placements: placements.clone(),
            scores: IndexMap::new(),
        }
    }

    /// The placements to try next; `None` if the search is over.
    pub fn next_step(&self) -> Option<Shortlist> {
        let remaining_budget = Self::BUDGET
            .checked_sub(self.scores.len())
            .filter(|&count| count > 0)?;

        let mut placements = vec![self.placements.first()];
        if !self.scores.is_empty() {
            let moves = self
                .ranked(1.0)
                .cartesian_product(0..self.placements.choose);
            let mut steps = moves.map(|(from, replica)| self.untried_moves(from, replica));
            placements = steps.find(|step| !step.is_empty())?;
        }
        placements.truncate(remaining_budget);
        Some(Shortlist {
            placements,
            tried: self.scores.len(),
        })
    }

    /// Adds the results of a step, with one assessment for each case of its scenario.
    pub fn record_step(
        &mut self,
        step: Shortlist,
        scenario: &Scenario,
        assessments: &[Assessment],
    ) {
        for (position, placement) in step.placements.into_iter().enumerate() {
            // With `any_of` in a fault, a placement has several cases, and the worst one counts.
            let cases = scenario
                .axes
                .iter()
                .flat_map(|axis| axis.indices.iter().zip(assessments));
            let placement_cases = cases.filter(|&(&index, _)| index == position);
            let worst = placement_cases
                .map(|(_, assessment)| Score::new(assessment))
                .reduce(|a, b| Score {
                    limit_usage: a.limit_usage.max(b.limit_usage),
                    cost: a.cost.max(b.cost),
                });

            let unknown_score = Score {
                limit_usage: f64::INFINITY,
                cost: f64::INFINITY,
            };
            self.scores
                .insert(placement, worst.unwrap_or(unknown_score));
        }
    }

    /// The best placements so far.
    pub fn finalists(&self) -> Shortlist {
        let best = self.ranked(1.0).take(FINALISTS);
        let fallbacks = FALLBACK_USAGE_CAPS
            .iter()
            .filter_map(|&cap| self.ranked(cap).next());
        Shortlist {
            placements: best.chain(fallbacks).unique().cloned().collect(),
            tried: self.scores.len(),
        }
    }

    fn ranked(&self, usage_cap: f64) -> impl Iterator<Item = &Vec<usize>> {
        let sorted = self
            .scores
            .iter()
            .sorted_by(|(_, a), (_, b)| a.compare(b, usage_cap));
        sorted.map(|(placement, _)| placement)
    }

    /// The new placements that differ from another only in the replica at this position.
    fn untried_moves(&self, from: &[usize], replica: usize) -> Vec<Vec<usize>> {
        let free_locations =
            (0..self.placements.locations).filter(|location| !from.contains(location));
        let neighbors = free_locations.map(|location| {
            let mut placement = from.to_vec();
            placement[replica] = location;
            placement.sort_unstable();
            placement
        });
        neighbors
            .filter(|placement| !self.scores.contains_key(placement))
            .collect()
    }
}
