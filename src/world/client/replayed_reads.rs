//! The reads that clients replay from a trace, by location, so that each location can be simulated
//! alone.

use std::sync::Arc;

use crate::client::replay::{ChosenRows, location_of};
use crate::trial::Trial;
use edgelag_core::base::{LocationIx, PopulationIx};
use edgelag_core::model::workload::{CompactRows, OpKind};

/// The reads of one population.
pub(crate) struct ReplayedReads {
    rows: Arc<CompactRows>,
    /// For each location, the numbers of the rows that are read there, in order; empty if all
    /// locations are simulated together.
    by_location: Vec<Arc<Vec<u32>>>,
}

impl ReplayedReads {
    /// Sorts the reads of a population by location, unless all locations are simulated `together`.
    /// Returns `None` if it replays no reads, or if the trace has changed.
    pub(crate) fn of(
        trial: &Trial,
        population: PopulationIx,
        together: bool,
    ) -> Option<ReplayedReads> {
        let clients = &trial.case.populations[population];
        let trace = clients
            .trace
            .as_ref()
            .filter(|trace| trace.broken_reason().is_none())?;
        let rows = trace
            .rows
            .clone()
            .filter(|_| clients.mix.share(OpKind::Read) > 0.0)?;
        if together {
            return Some(ReplayedReads {
                rows,
                by_location: Vec::new(),
            });
        }
        let rng_stream = trial.streams.replayed(population.index());
        let mut by_location = vec![Vec::new(); trial.case.locations.len()];
        for number in 0..rows.count() as u32 {
            let row = rows.without_ttls(number);
            if row.kind == OpKind::Read {
                let location = location_of(&row, trace, rng_stream.substream(number.into()));
                by_location[location].push(number);
            }
        }
        Some(ReplayedReads {
            rows,
            by_location: by_location.into_iter().map(Arc::new).collect(),
        })
    }

    /// The reads in a group of locations, possibly among other rows; `None` if there are none.
    pub(crate) fn of_group(&self, group: &[LocationIx]) -> Option<ChosenRows> {
        let at = |location: &LocationIx| &self.by_location[*location];
        if self.by_location.is_empty() {
            return Some(ChosenRows {
                rows: self.rows.clone(),
                numbers: None,
            });
        }
        let numbers = match group {
            [only] => at(only).clone(),
            several => {
                let merged = several
                    .iter()
                    .flat_map(|location| at(location).iter().copied());
                let mut merged: Vec<u32> = merged.collect();
                merged.sort_unstable();
                Arc::new(merged)
            }
        };
        (!numbers.is_empty()).then(|| ChosenRows {
            rows: self.rows.clone(),
            numbers: Some(numbers),
        })
    }
}
