//! Finds good replica placements when there are too many to run each one as a case.
//!
//! The algorithm is a best-first local search. Each step takes the best placement that still has
//! untried moves and tries one of its replicas at every free location. The search continues past
//! local optima, because objectives such as worst-location latency often take two moves to improve.

use std::cmp::Ordering;

use indexmap::IndexMap;
use itertools::Itertools;

use edgelag_scenario::{Placements, Scenario, Shortlist};

use super::assessment::Assessment;

/// The number of top-ranked placements to promote to full cases.
const FINALISTS: usize = 8;
/// Tighter limits for picking fallback placements, as fractions of a threshold's limit.
///
/// The top placements may all have passed their single trial by luck, so the shortlist also
/// includes the best placement under each cap. A cap of 0 picks the one with the most headroom.
const FALLBACK_USAGE_CAPS: [f64; 4] = [0.97, 0.9, 0.75, 0.0];

/// The state of an incremental search for the best replica placement.
#[derive(Debug)]
pub struct PlacementSearch {
    placements: Placements,
    scores: IndexMap<Vec<usize>, Score>,
}

/// A placement's result from a single trial. Lower is better.
#[derive(Clone, Copy, Debug)]
struct Score {
    /// How close the placement comes to failing its tightest threshold. Values above 1 are past the
    /// limit.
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

    /// Orders scores by how far `limit_usage` exceeds `usage_cap`, then by cost.
    fn compare(&self, other: &Score, usage_cap: f64) -> Ordering {
        let by_excess = self
            .limit_usage
            .max(usage_cap)
            .total_cmp(&other.limit_usage.max(usage_cap));
        by_excess.then(self.cost.total_cmp(&other.cost))
    }
}

impl PlacementSearch {
    /// The maximum number of placements to evaluate.
    pub const BUDGET: usize = 400;

    /// Starts a search over `placements`.
    pub fn new(placements: &Placements) -> PlacementSearch {
        PlacementSearch {
            placements: placements.clone(),
            scores: IndexMap::new(),
        }
    }

    /// Returns the next batch of placements to evaluate, or `None` once the budget or the untried
    /// moves run out.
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

    /// Records a step's results. `assessments` must hold one entry per case in `scenario`.
    pub fn record_step(
        &mut self,
        step: Shortlist,
        scenario: &Scenario,
        assessments: &[Assessment],
    ) {
        for (position, placement) in step.placements.into_iter().enumerate() {
            // A fault with `any_of` expands a placement into several cases, so take the worst
            // score.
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

    /// Returns the best placements so far, plus fallbacks with more headroom.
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

    /// Returns the untried placements reachable by moving `from[replica]` to a free location.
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
