//! The reads that clients replay from a trace, by location, so that each location can be simulated
//! alone.

use std::sync::Arc;

use edgelag_base::{ClientGroupIx, LocationIx};
use edgelag_model::workload::{CompactRows, OpKind};

use crate::client::replay::{RowSubset, row_location};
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
        client_group: ClientGroupIx,
        single_partition: bool,
    ) -> Option<ReplayedReads> {
        let clients = &trial.case.client_groups[client_group];
        let trace = clients.trace.as_ref()?;
        if trace.read_error().is_some() || clients.mix.fraction(OpKind::Read) <= 0.0 {
            return None;
        }
        let rows = trace.rows.clone()?;
        if single_partition {
            return Some(ReplayedReads {
                rows,
                by_location: None,
            });
        }

        let rng_stream = trial.streams.trace_replay(client_group.index());
        let mut by_location = vec![Vec::new(); trial.case.locations.len()];
        for index in 0..rows.count() as u32 {
            let row = rows.without_ttls(index);
            if row.kind == OpKind::Read {
                let location = row_location(&row, trace, rng_stream.substream(index.into()));
                by_location[location].push(index);
            }
        }

        Some(ReplayedReads {
            rows,
            by_location: Some(by_location.into_iter().map(Arc::new).collect()),
        })
    }

    /// The reads in a group of locations, possibly among other rows; `None` if there are none.
    pub(crate) fn rows_for(&self, group: &[LocationIx]) -> Option<RowSubset> {
        let rows = self.rows.clone();
        let Some(by_location) = &self.by_location else {
            return Some(RowSubset {
                rows,
                indices: None,
            });
        };

        let indices = if let &[only] = group {
            by_location[only].clone()
        } else {
            let mut merged = Vec::new();
            for &location in group {
                merged.extend_from_slice(&by_location[location]);
            }
            merged.sort_unstable();
            Arc::new(merged)
        };
        if indices.is_empty() {
            return None;
        }

        Some(RowSubset {
            rows,
            indices: Some(indices),
        })
    }
}
