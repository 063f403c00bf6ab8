//! Replays trace rows as client operations.

use std::iter::Enumerate;
use std::sync::Arc;

use rand::RngExt;

use edgelag_base::{ClientGroupIx, LocationIx, RngStream, Time};
use edgelag_model::case::{LocationFraction, Trace, TraceCounts};
use edgelag_model::workload::{CompactReader, CompactRows, ReplayedRow, TraceRows};

use crate::client::selection::OpFilter;
use crate::request::RowTtls;
use crate::trial::Trial;
use crate::trial::arrival::{Arrival, sub_cache};
use crate::trial::streams::StreamLabel;

const TRACE_CHANGED_MESSAGE: &str = "it has changed since the scenario was loaded";

/// A cursor over one client group's trace.
pub(crate) struct Replay {
    client_group: ClientGroupIx,
    /// The remaining trace rows, or `None` once the replay has finished.
    rows: Option<RowSource>,
    rng_stream: RngStream,
}

/// The subset of an in-memory trace that one location group replays.
pub(crate) struct RowSubset {
    pub(crate) rows: Arc<CompactRows>,
    /// The row indices to replay, or `None` for every row.
    pub(crate) indices: Option<Arc<Vec<u32>>>,
}

/// The storage that backs a replay.
enum RowSource {
    Memory(Enumerate<CompactReader>),
    /// In-memory rows, restricted to `indices`.
    Subset {
        rows: Arc<CompactRows>,
        indices: Arc<Vec<u32>>,
        next: usize,
    },
    File(Box<FileReplay>),
}

/// Streams a trace that is too large to keep in memory.
struct FileReplay {
    rows: TraceRows,
    /// Running totals, compared with the load-time totals to detect a modified file.
    counts: TraceCounts,
}

/// The trace row fields that [`Arrival`] doesn't carry.
#[derive(Clone, Copy, Debug)]
pub(super) struct TraceFields {
    pub(super) location: LocationIx,
    pub(super) ttls: RowTtls,
}

/// A row and its zero-based index in the trace. The index selects the row's RNG substream.
struct IndexedRow {
    index: u64,
    row: ReplayedRow,
}

impl Replay {
    /// Opens a client group's trace for replay. Returns `None` if the group has no trace.
    pub(crate) fn from_client_group(trial: &Trial, client_group: ClientGroupIx) -> Option<Replay> {
        let trace = trial.case.client_groups[client_group].trace.as_ref()?;
        Some(Replay::new(trial, client_group, RowSource::open(trace)))
    }

    /// Creates a replay over a subset of a client group's trace.
    pub(crate) fn from_rows(
        trial: &Trial,
        client_group: ClientGroupIx,
        subset: RowSubset,
    ) -> Replay {
        let rows = match subset.indices {
            Some(indices) => RowSource::Subset {
                rows: subset.rows,
                indices,
                next: 0,
            },
            None => RowSource::in_memory(subset.rows),
        };
        Replay::new(trial, client_group, Some(rows))
    }

    fn new(trial: &Trial, client_group: ClientGroupIx, rows: Option<RowSource>) -> Replay {
        Replay {
            client_group,
            rows,
            rng_stream: trial.streams.trace_replay(client_group.index()),
        }
    }

    /// Appends operations that match `filter` to `block` until its length reaches `count` or the
    /// replay ends. Pushes one entry onto `trace_fields` per operation.
    pub(super) fn read(
        &mut self,
        trial: &Trial,
        count: usize,
        filter: OpFilter,
        block: &mut Vec<Arrival>,
        trace_fields: &mut Vec<TraceFields>,
    ) {
        let client_group = &trial.case.client_groups[self.client_group];
        let (Some(trace), Some(rows)) = (&client_group.trace, &mut self.rows) else {
            return;
        };
        let namespace = &trial.case.namespaces[client_group.namespace];

        while block.len() < count {
            let Some(IndexedRow { index, row }) = rows.next(trace, trial.case.plan.duration) else {
                self.rows = None;
                return;
            };
            if !filter.includes(client_group.namespace, row.kind, row.key) {
                continue;
            }

            let rng_stream = self.rng_stream.substream(index);
            block.push(Arrival {
                at: row.at,
                rng_stream,
                key: row.key,
                sub_cache: sub_cache(namespace, rng_stream),
                kind: row.kind,
            });
            trace_fields.push(TraceFields {
                location: row_location(&row, trace, rng_stream),
                ttls: RowTtls {
                    cache: row.ttl,
                    value: row.expires,
                },
            });
        }
    }
}

impl RowSource {
    /// Opens `trace`. If the file has changed or can't be read, marks the trace unreadable and
    /// returns `None`.
    fn open(trace: &Trace) -> Option<RowSource> {
        let Some(rows) = &trace.rows else {
            let replay = FileReplay {
                rows: trace.open()?,
                counts: TraceCounts::default(),
            };
            return Some(RowSource::File(Box::new(replay)));
        };

        let reason = match trace.source.sha256() {
            Ok(sha256) if sha256 == rows.sha256() => {
                return Some(RowSource::in_memory(rows.clone()));
            }
            Ok(_) => TRACE_CHANGED_MESSAGE.to_owned(),
            Err(error) => error.to_string(),
        };
        trace.mark_unreadable(reason);
        None
    }

    fn in_memory(rows: Arc<CompactRows>) -> RowSource {
        RowSource::Memory(CompactReader::new(rows).enumerate())
    }

    /// Returns the next row, or `None` once the trace or the trial ends.
    #[inline]
    fn next(&mut self, trace: &Trace, duration: Time) -> Option<IndexedRow> {
        match self {
            RowSource::Memory(rows) => {
                let (index, row) = rows.next()?;
                Some(IndexedRow {
                    index: index as u64,
                    row,
                })
            }
            RowSource::Subset {
                rows,
                indices,
                next,
            } => {
                let index = *indices.get(*next)?;
                *next += 1;
                Some(IndexedRow {
                    index: index.into(),
                    row: rows.without_ttls(index),
                })
            }
            RowSource::File(replay) => {
                let index = replay.counts.rows;
                let row = replay.next(trace, duration)?;
                Some(IndexedRow { index, row })
            }
        }
    }
}

impl FileReplay {
    /// Reads the next valid row with a timestamp before `duration`. Marks the trace unreadable if
    /// reading fails or the rows have changed since the scenario was loaded.
    fn next(&mut self, trace: &Trace, duration: Time) -> Option<ReplayedRow> {
        loop {
            let row = match self.rows.read() {
                Ok(Some(Ok(row))) => row,
                // The scenario loader has already counted invalid rows.
                Ok(Some(Err(_))) => continue,
                Ok(None) => break,
                Err(error) => {
                    trace.mark_unreadable(error.to_string());
                    return None;
                }
            };

            let Some(at) = row.at else { continue };
            if at >= duration {
                break;
            }
            let Some(key) = trace.keys.find(row.key) else {
                trace.mark_unreadable(TRACE_CHANGED_MESSAGE.to_owned());
                return None;
            };

            self.counts
                .record_replayed_row(at, row.location, key.0, &row);
            return Some(ReplayedRow {
                at,
                location: row.location,
                kind: row.kind,
                key,
                ttl: row.ttl,
                expires: row.expires,
            });
        }

        let expected = &trace.counts;
        if self.counts.rows != expected.rows || self.counts.fingerprint != expected.fingerprint {
            trace.mark_unreadable(TRACE_CHANGED_MESSAGE.to_owned());
        }
        None
    }
}

/// Returns the row's location, or draws one from `rng_stream` if the row doesn't specify it.
#[inline]
pub(super) fn row_location(row: &ReplayedRow, trace: &Trace, rng_stream: RngStream) -> LocationIx {
    if let Some(location) = row.location {
        return location;
    }
    match &trace.location_fractions[..] {
        [only] => only.location,
        fractions => draw_location(fractions, rng_stream),
    }
}

fn draw_location(fractions: &[LocationFraction], rng_stream: RngStream) -> LocationIx {
    let point: f64 = StreamLabel::Location.stream(rng_stream).rng().random();
    let index = fractions.partition_point(|fraction| fraction.cumulative <= point);
    // The last cumulative fraction may fall short of 1 due to rounding.
    fractions[index.min(fractions.len() - 1)].location
}
