//! Replays a trace: turns its rows into operations.

use std::iter::Enumerate;
use std::sync::Arc;

use rand::RngExt;

use edgelag_base::{LocationIx, PopulationIx, RngStream, Time};
use edgelag_model::case::{LocationShare, Trace, TraceCounts};
use edgelag_model::workload::{CompactReader, CompactRows, ReplayedRow, TraceRows};

use crate::client::selection::Selection;
use crate::requests::RowTtls;
use crate::trial::Trial;
use crate::trial::arrival::{Arrival, sub_cache};
use crate::trial::streams::Purpose;

/// Why a trace is broken if its file differs from what the scenario has seen.
const CHANGED: &str = "it has changed since the scenario was loaded";

/// A trace that is being replayed.
pub(crate) struct Replay {
    population: PopulationIx,
    /// `None` after the end of the replay.
    rows: Option<RowSource>,
    rng_stream: RngStream,
}

/// The rows of a trace in memory that one group of locations replays.
pub(crate) struct ChosenRows {
    pub(crate) rows: Arc<CompactRows>,
    /// Their numbers; `None` for all rows.
    pub(crate) numbers: Option<Arc<Vec<u32>>>,
}

/// Where the rows of a replay come from.
enum RowSource {
    Memory(Enumerate<CompactReader>),
    /// Only some rows, by their numbers.
    Chosen {
        rows: Arc<CompactRows>,
        numbers: Arc<Vec<u32>>,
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
struct NumberedRow {
    number: u64,
    row: ReplayedRow,
}

impl Replay {
    /// Starts to replay the trace of a population; `None` if it has none.
    pub(crate) fn from_population(trial: &Trial, population: PopulationIx) -> Option<Replay> {
        let trace = trial.case.populations[population].trace.as_ref()?;
        Some(Replay::new(trial, population, RowSource::open(trace)))
    }

    /// Starts to replay some rows of a population's trace.
    pub(crate) fn from_rows(trial: &Trial, population: PopulationIx, chosen: ChosenRows) -> Replay {
        let rows = match chosen.numbers {
            Some(numbers) => RowSource::Chosen {
                rows: chosen.rows,
                numbers,
                next: 0,
            },
            None => RowSource::in_memory(chosen.rows),
        };
        Replay::new(trial, population, Some(rows))
    }

    fn new(trial: &Trial, population: PopulationIx, rows: Option<RowSource>) -> Replay {
        Replay {
            population,
            rows,
            rng_stream: trial.streams.replayed(population.index()),
        }
    }

    /// Reads rows until `block` contains `count` selected operations or the replay ends.
    /// `trace_fields` receives the additional fields of each operation.
    pub(super) fn read(
        &mut self,
        trial: &Trial,
        count: usize,
        selection: Selection,
        block: &mut Vec<Arrival>,
        trace_fields: &mut Vec<TraceFields>,
    ) {
        let population = &trial.case.populations[self.population];
        let (Some(trace), Some(rows)) = (&population.trace, &mut self.rows) else {
            return;
        };
        let namespace = &trial.case.namespaces[population.namespace];

        while block.len() < count {
            let Some(NumberedRow { number, row }) = rows.next(trace, trial.case.duration) else {
                self.rows = None;
                return;
            };
            if !selection.includes(population.namespace, row.kind, row.key) {
                continue;
            }

            let rng_stream = self.rng_stream.substream(number);
            block.push(Arrival {
                at: row.at,
                rng_stream,
                key: row.key,
                sub_cache: sub_cache(namespace, rng_stream),
                kind: row.kind,
            });
            trace_fields.push(TraceFields {
                location: location_of(&row, trace, rng_stream),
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

        let problem = match trace.source.sha256() {
            Ok(sha256) if sha256 == rows.sha256() => {
                return Some(RowSource::in_memory(rows.clone()));
            }
            Ok(_) => CHANGED.to_owned(),
            Err(error) => error.to_string(),
        };
        trace.mark_unreadable(problem);
        None
    }

    fn in_memory(rows: Arc<CompactRows>) -> RowSource {
        RowSource::Memory(CompactReader::new(rows).enumerate())
    }

    /// The next row before the end of the trial.
    #[inline]
    fn next(&mut self, trace: &Trace, duration: Time) -> Option<NumberedRow> {
        match self {
            RowSource::Memory(rows) => {
                let (number, row) = rows.next()?;
                Some(NumberedRow {
                    number: number as u64,
                    row,
                })
            }
            RowSource::Chosen {
                rows,
                numbers,
                next,
            } => {
                let number = *numbers.get(*next)?;
                *next += 1;
                Some(NumberedRow {
                    number: number.into(),
                    row: rows.without_ttls(number),
                })
            }
            RowSource::File(replay) => {
                let number = replay.counts.rows;
                let row = replay.next(trace, duration)?;
                Some(NumberedRow { number, row })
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
                trace.mark_unreadable(CHANGED.to_owned());
                return None;
            };

            self.counts
                .count_replayed_row(at, row.location, key.0, &row);
            return Some(ReplayedRow {
                at,
                location: row.location,
                kind: row.kind,
                key,
                ttl: row.ttl,
                expires: row.expires,
            });
        }

        let loaded = &trace.counts;
        if self.counts.rows != loaded.rows || self.counts.fingerprint != loaded.fingerprint {
            trace.mark_unreadable(CHANGED.to_owned());
        }
        None
    }
}

/// The location of the operation with this random stream. If its row names none, it is drawn.
#[inline]
pub(super) fn location_of(row: &ReplayedRow, trace: &Trace, rng_stream: RngStream) -> LocationIx {
    if let Some(location) = row.location {
        return location;
    }
    match &trace.location_shares[..] {
        [only] => only.location,
        shares => draw_location(shares, rng_stream),
    }
}

fn draw_location(shares: &[LocationShare], rng_stream: RngStream) -> LocationIx {
    let point: f64 = Purpose::Placed.of(rng_stream).rng().random();
    let index = shares.partition_point(|share| share.cumulative <= point);
    // Rounding can leave the last cumulative share below 1.
    shares[index.min(shares.len() - 1)].location
}
