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
const SAFER_SHARES: [f64; 4] = [0.97, 0.9, 0.75, 0.0];

/// A search for the best placement, between its steps.
#[derive(Debug)]
pub struct PlacementSearch {
    placements: Placements,
    tried: IndexMap<Vec<usize>, Score>,
}

/// How a placement has fared in one trial. Lower is better.
#[derive(Clone, Copy, Debug)]
struct Score {
    /// How much of its tightest limit it uses.
    used: f64,
    cost: f64,
}

impl Score {
    fn new(assessment: &Assessment) -> Score {
        let used = match assessment.tightest() {
            _ if assessment.is_ruled_out() => f64::INFINITY,
            Some(check) => check.used,
            None => 0.0,
        };
        let objective = assessment.objective_definition.as_ref();
        let cost = objective.zip(assessment.objective_value());
        Score {
            used,
            cost: cost.map_or(f64::INFINITY, |(it, value)| it.cost(value.value())),
        }
    }

    /// Up to the `allowed` share of the limits, only the cost counts.
    fn compare(&self, other: &Score, allowed: f64) -> Ordering {
        let by_excess = self.used.max(allowed).total_cmp(&other.used.max(allowed));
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
            tried: IndexMap::new(),
        }
    }

    /// The placements to try next; `None` if the search is over.
    pub fn next_step(&self) -> Option<Shortlist> {
        let room = Self::BUDGET
            .checked_sub(self.tried.len())
            .filter(|&it| it > 0)?;

        let mut placements = vec![self.placements.first()];
        if !self.tried.is_empty() {
            let moves = self
                .ranked(1.0)
                .cartesian_product(0..self.placements.choose);
            let mut steps = moves.map(|(from, replica)| self.untried_moves(from, replica));
            placements = steps.find(|step| !step.is_empty())?;
        }
        placements.truncate(room);
        Some(Shortlist {
            placements,
            tried: self.tried.len(),
        })
    }

    /// Adds the results of a step, with one assessment for each case of its scenario.
    pub fn add(&mut self, step: Shortlist, scenario: &Scenario, assessments: &[Assessment]) {
        for (position, placement) in step.placements.into_iter().enumerate() {
            // With `any_of` in a fault, a placement has several cases, and the worst one counts.
            let cases = scenario
                .axes
                .iter()
                .flat_map(|axis| axis.indices.iter().zip(assessments));
            let own = cases.filter(|&(&index, _)| index == position);
            let worst = own.map(|(_, it)| Score::new(it)).reduce(|a, b| Score {
                used: a.used.max(b.used),
                cost: a.cost.max(b.cost),
            });

            let unknown = Score {
                used: f64::INFINITY,
                cost: f64::INFINITY,
            };
            self.tried.insert(placement, worst.unwrap_or(unknown));
        }
    }

    /// The best placements so far.
    pub fn finalists(&self) -> Shortlist {
        let best = self.ranked(1.0).take(FINALISTS);
        let safer = SAFER_SHARES.iter().filter_map(|&it| self.ranked(it).next());
        Shortlist {
            placements: best.chain(safer).unique().cloned().collect(),
            tried: self.tried.len(),
        }
    }

    fn ranked(&self, allowed: f64) -> impl Iterator<Item = &Vec<usize>> {
        let sorted = self
            .tried
            .iter()
            .sorted_by(|(_, a), (_, b)| a.compare(b, allowed));
        sorted.map(|(placement, _)| placement)
    }

    /// The new placements that differ from another only in the replica at this position.
    fn untried_moves(&self, from: &[usize], replica: usize) -> Vec<Vec<usize>> {
        let free = (0..self.placements.locations).filter(|it| !from.contains(it));
        let moved = free.map(|location| {
            let mut placement = from.to_vec();
            placement[replica] = location;
            placement.sort_unstable();
            placement
        });
        moved.filter(|it| !self.tried.contains_key(it)).collect()
    }
}
