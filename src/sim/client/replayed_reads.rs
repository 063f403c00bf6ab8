//! Partitions a trace's reads by location so that locations can be simulated independently.

use std::sync::Arc;

use edgelag_base::{ClientGroupIx, LocationIx};
use edgelag_model::workload::{CompactRows, OpKind};

use crate::client::replay::{RowSubset, row_location};
use crate::trial::Trial;

/// One client group's trace reads, indexed by location.
pub(crate) struct ReplayedReads {
    rows: Arc<CompactRows>,
    /// The row indices of each location's reads, in ascending order. `None` if all locations are
    /// simulated together.
    by_location: Option<Vec<Arc<Vec<u32>>>>,
}

impl ReplayedReads {
    /// Indexes a client group's trace reads by location, unless `single_partition` is set. Returns
    /// `None` if the group has no in-memory reads to replay or the trace has changed or is
    /// unreadable.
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

    /// Returns the rows that the locations in `group` must replay, or `None` if they have no reads.
    /// An unpartitioned trace is returned whole, including its writes.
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
