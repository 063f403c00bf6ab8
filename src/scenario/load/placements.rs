//! Supports placement search when `replicas = { choose = 3, from = "aws" }` has too many
//! combinations to simulate exhaustively.
//!
//! `experiment` drives the search and reloads the scenario at each step. The loader just expands
//! that step's [`Shortlist`] into cases.

use serde::{Deserialize, Serialize};

use super::sweep::combinations::Combinations;
use super::sweep::{AxisSource, named_value_table};
use crate::text::Diagnostics;

/// Maximum number of combinations to simulate exhaustively.
const MAX_EXHAUSTIVE_CASES: u64 = 100;

/// The search space for replica placement.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Placements {
    /// The number of candidate locations.
    pub locations: usize,
    /// The number of locations per placement. Always at least 1.
    pub choose: usize,
    /// The number of possible placements, saturating at [`u64::MAX`].
    pub count: u64,
    /// The number of placements tried so far, or 0 before the search starts.
    pub tried: usize,
}

/// The replica placements selected to run as cases.
#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Shortlist {
    /// Each placement is a sorted list of indices into the candidate locations.
    pub placements: Vec<Vec<usize>>,
    /// See [`Placements::tried`].
    pub tried: usize,
}

impl Placements {
    /// Restricts `axis` to the shortlisted placements, or to the initial placement if the shortlist
    /// is empty. Returns `None` and leaves the axis unchanged if it's small enough to run
    /// exhaustively.
    pub(super) fn apply_shortlist(
        axis: &mut AxisSource,
        shortlist: &Shortlist,
    ) -> Result<Option<Placements>, Diagnostics> {
        let combinations = Combinations::read(&axis.values)?;
        let placements = Placements {
            locations: combinations.from.len(),
            choose: combinations.choose,
            count: combinations.count().unwrap_or(u64::MAX),
            tried: shortlist.tried,
        };
        if placements.count <= MAX_EXHAUSTIVE_CASES {
            return Ok(None);
        }

        let mut chosen = shortlist.placements.clone();
        if chosen.is_empty() {
            chosen.push(placements.first());
        }
        let lists = chosen.iter().map(|positions| combinations.list(positions));
        axis.values = named_value_table(lists, &axis.values.span);
        Ok(Some(placements))
    }

    /// Returns the search's initial placement: the first `choose` candidates.
    pub fn first(&self) -> Vec<usize> {
        (0..self.choose).collect()
    }
}
