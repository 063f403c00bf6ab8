//! `replicas = { choose = 3, from = "aws" }` with too many combinations to run each as a case.
//!
//! The loader only turns a [`Shortlist`] into cases. Which placements to try is decided by
//! `experiment`, so the scenario is loaded again for each step of that search.

use serde::{Deserialize, Serialize};

use super::sweep::combinations::Combinations;
use super::sweep::{AxisSource, named_value_table};
use crate::text::Diagnostics;

/// Up to this many combinations are all run as cases.
const MAX_EXHAUSTIVE_CASES: u64 = 100;

/// The placements among which a search chooses.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Placements {
    /// The number of candidate locations.
    pub locations: usize,
    /// How many of them a placement has; at least 1.
    pub choose: usize,
    /// The number of all placements, up to [`u64::MAX`].
    pub count: u64,
    /// How many of them the search has tried; 0 before it.
    pub tried: usize,
}

/// The placements that are the cases of a scenario.
#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Shortlist {
    /// Each has the ascending positions of its locations among the candidates.
    pub placements: Vec<Vec<usize>>,
    /// See [`Placements::tried`].
    pub tried: usize,
}

impl Placements {
    /// Replaces the combinations of an axis by the shortlist or, if that is empty, by the first one.
    /// `None` if they are few enough to stay.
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

    /// The placement from which the search starts.
    pub fn first(&self) -> Vec<usize> {
        (0..self.choose).collect()
    }
}
