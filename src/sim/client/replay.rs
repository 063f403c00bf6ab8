//! Replays a trace: turns its rows into operations.

use std::iter::Enumerate;
use std::sync::Arc;

use rand::RngExt;

use edgelag_base::{ClientGroupIx, LocationIx, RngStream, Time};
use edgelag_model::case::{LocationFraction, Trace, TraceCounts};
use edgelag_model::workload::{CompactReader, CompactRows, ReplayedRow, TraceRows};

use crate::client::selection::OpFilter;
use crate::requests::RowTtls;
use crate::trial::Trial;
use crate::trial::arrival::{Arrival, sub_cache};
use crate::trial::streams::StreamLabel;

/// Why a trace is broken if its file differs from what the scenario has seen.
const TRACE_CHANGED_MESSAGE: &str = "it has changed since the scenario was loaded";

/// A trace that is being replayed.
pub(crate) struct Replay {
    client_group: ClientGroupIx,
    /// `None` after the end of the replay.
    rows: Option<RowSource>,
    rng_stream: RngStream,
}

/// The rows of a trace in memory that one group of locations replays.
pub(crate) struct RowSubset {
    pub(crate) rows: Arc<CompactRows>,
    /// Their numbers; `None` for all rows.
    pub(crate) indices: Option<Arc<Vec<u32>>>,
}

/// Where the rows of a replay come from.
enum RowSource {
    Memory(Enumerate<CompactReader>),
    /// Only some rows, by their numbers.
    Subset {
        rows: Arc<CompactRows>,
        indices: Arc<Vec<u32>>,
        next: usize,
    },
    File(Box<FileReplay>),
}

/// The replay of a trace that is too long for the memory.
struct FileReplay {
    rows: TraceRows,
    /// Counts of the rows replayed so far.
    counts: TraceCounts,
}

/// The fields of a trace row that an [`Arrival`] does not contain.
#[derive(Clone, Copy, Debug)]
pub(super) struct TraceFields {
    pub(super) location: LocationIx,
    pub(super) ttls: RowTtls,
}

/// A row with its position in the trace, from 0, which selects its random stream.
struct IndexedRow {
    index: u64,
    row: ReplayedRow,
}

impl Replay {
    /// Starts to replay the trace of a population; `None` if it has none.
    pub(crate) fn from_client_group(trial: &Trial, client_group: ClientGroupIx) -> Option<Replay> {
        let trace = trial.case.client_groups[client_group].trace.as_ref()?;
        Some(Replay::new(trial, client_group, RowSource::open(trace)))
    }

    /// Starts to replay some rows of a population's trace.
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

    /// Reads rows until `block` contains `count` selected operations or the replay ends.
    /// `trace_fields` receives the additional fields of each operation.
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
            let Some(IndexedRow { index, row }) = rows.next(trace, trial.case.duration) else {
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
    /// The rows of a trace. If its file has changed or cannot be read any more, returns `None` and
    /// marks the trace as broken.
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

    /// The next row before the end of the trial.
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
    /// The next row before the end of the trial. At the end, marks the trace as broken if its rows
    /// have changed since the scenario was loaded.
    fn next(&mut self, trace: &Trace, duration: Time) -> Option<ReplayedRow> {
        loop {
            let row = match self.rows.read() {
                Ok(Some(Ok(row))) => row,
                // Invalid rows were counted when the scenario was loaded.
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

/// The location of the operation with this random stream. If its row names none, it is drawn.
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
    // Rounding can leave the last cumulative share below 1.
    fractions[index.min(fractions.len() - 1)].location
}
