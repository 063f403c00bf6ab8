//! The reads that clients replay from a trace, by location, so that each location can be simulated
//! alone.

use std::sync::Arc;

use edgelag_base::{LocationIx, PopulationIx};
use edgelag_model::workload::{CompactRows, OpKind};

use crate::client::replay::{ChosenRows, location_of};
use crate::trial::Trial;

/// The reads of one population.
pub(crate) struct ReplayedReads {
    rows: Arc<CompactRows>,
    /// For each location, the numbers of the rows that are read there, in order; `None` if all
    /// locations are simulated together.
    by_location: Option<Vec<Arc<Vec<u32>>>>,
}

impl ReplayedReads {
    /// Sorts the reads of a population by location, unless all locations are simulated `together`.
    /// Returns `None` if it replays no reads, or if the trace has changed.
    pub(crate) fn new(
        trial: &Trial,
        population: PopulationIx,
        together: bool,
    ) -> Option<ReplayedReads> {
        let clients = &trial.case.populations[population];
        let trace = clients.trace.as_ref()?;
        if trace.read_error().is_some() || clients.mix.share(OpKind::Read) <= 0.0 {
            return None;
        }
        let rows = trace.rows.clone()?;
        if together {
            return Some(ReplayedReads {
                rows,
                by_location: None,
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
            by_location: Some(by_location.into_iter().map(Arc::new).collect()),
        })
    }

    /// The reads in a group of locations, possibly among other rows; `None` if there are none.
    pub(crate) fn of_group(&self, group: &[LocationIx]) -> Option<ChosenRows> {
        let rows = self.rows.clone();
        let Some(by_location) = &self.by_location else {
            return Some(ChosenRows {
                rows,
                numbers: None,
            });
        };

        let numbers = if let &[only] = group {
            by_location[only].clone()
        } else {
            let mut merged = Vec::new();
            for &location in group {
                merged.extend_from_slice(&by_location[location]);
            }
            merged.sort_unstable();
            Arc::new(merged)
        };
        if numbers.is_empty() {
            return None;
        }

        Some(ChosenRows {
            rows,
            numbers: Some(numbers),
        })
    }
}
