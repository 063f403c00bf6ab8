//! Traces that clients replay. Each trace was read and checked when the scenario was loaded.

use std::borrow::Cow;
use std::sync::{Arc, OnceLock};

use thiserror::Error;

use edgelag_base::limits::COMPACT_TRACE_ROWS;
use edgelag_base::{Duration, KeyId, LocationIx, NamespaceIx, SourceFile, Time};

use super::{Case, ClientGroup};
use crate::workload::{ArrivalProcess, CompactRows, TraceKeys, TraceReader, TraceRow, TraceRows};

/// A file of recorded operations that has been read once and checked.
#[derive(Clone, Debug)]
pub struct Trace {
    /// The file, as the scenario names it.
    pub file: String,
    /// The keys of all traces of the namespace.
    pub keys: Arc<TraceKeys>,
    /// What the check found.
    pub counts: TraceCounts,
    /// The locations of the clients. A row that names no location is assigned one of them at
    /// random.
    pub location_fractions: Vec<LocationFraction>,
    /// Names of the columns that have no meaning for edgelag.
    pub ignored_columns: Vec<String>,
    /// Its replayed rows; `None` if there are too many to keep them in memory.
    pub rows: Option<Arc<CompactRows>>,
    /// The resolution of the file's times in seconds, if the scenario sets none and they look
    /// rounded. Rows in memory are then spread over it.
    pub coarse_seconds: Option<u64>,
    /// The file itself. Each trial reads it again, to check or to replay it.
    pub source: SourceFile,
    /// How its rows are parsed.
    pub reader: TraceReader,
    /// The timestamp in the file that corresponds to the start of a trial.
    pub start: u64,
    /// The first row that cannot be replayed, with its line number and the problem.
    pub first_row_error: Option<String>,
    /// Set if a trial finds that the file is gone or has changed since the check; the text is the
    /// reason. All clones share it, so the command can report it after the trials.
    pub read_error: Arc<OnceLock<String>>,
}

impl Trace {
    /// Why its reads and writes have to be simulated together; `None` if they can be simulated one
    /// after the other.
    pub(crate) fn coupling(&self) -> Option<TraceCoupling> {
        let Some(rows) = &self.rows else {
            return Some(TraceCoupling::TooLong);
        };

        if self.counts.with_ttl > 0 || self.counts.with_expiry > 0 {
            Some(TraceCoupling::Ttls)
        } else if rows.has_reads_before_writes() {
            Some(TraceCoupling::ReadsBeforeWrites)
        } else {
            None
        }
    }

    /// Its rows from the beginning. If the file cannot be opened any more, returns `None` and marks
    /// the trace as unreadable.
    pub fn open(&self) -> Option<TraceRows> {
        match TraceRows::open(&self.source, &self.reader) {
            Ok(rows) => Some(rows),
            Err(error) => {
                self.mark_unreadable(error.to_single_line());
                None
            }
        }
    }

    /// Records that the file is gone or has changed since the check. Only the first reason is kept.
    pub fn mark_unreadable(&self, reason: String) {
        self.read_error.get_or_init(|| reason);
    }

    /// The reason given to [`Trace::mark_unreadable`]; `None` if the trace is readable.
    pub fn read_error(&self) -> Option<&str> {
        self.read_error.get().map(String::as_str)
    }

    /// Whether the text is a time as written in the file.
    pub fn is_timestamp(&self, text: &str) -> bool {
        self.reader.is_time(text)
    }

    /// Converts a time as written in the file to the time in a trial; `None` if it is no time, or
    /// before the start. Also returns the period over which rows with this time are spread.
    pub fn time_in_trial(&self, text: &str) -> Option<(Time, Duration)> {
        let at = self.reader.parse_trial_time(text, self.start)?;
        let spread = self.reader.resolution().unwrap_or(Duration::ZERO);
        Some((at, spread))
    }

    /// Formats the timestamp at which trials start, for messages; `None` if it is 0.
    pub fn describe_start(&self) -> Option<String> {
        if self.start == 0 {
            return None;
        }
        Some(self.reader.describe_time(self.start))
    }
}

/// A location that can be drawn for a row that names none.
#[derive(Clone, Copy, Debug)]
pub struct LocationFraction {
    /// A location of the clients that replay the trace.
    pub location: LocationIx,
    /// The share of this location and all before it in the list, 0 to 1.
    pub cumulative: f64,
}

/// Why reads and writes of a trace have to be simulated together, in order of time. Each message
/// completes the phrase "a trace …".
#[derive(Clone, Copy, PartialEq, Eq, Debug, Error)]
pub(crate) enum TraceCoupling {
    /// It is too long for the memory.
    #[error("of more than {:.1} million rows", COMPACT_TRACE_ROWS as f64 / 1e6)]
    TooLong,
    /// Its rows set TTLs.
    #[error("whose rows set TTLs")]
    Ttls,
    /// A write follows a read at the same instant.
    #[error("with writes after reads at the same instant")]
    ReadsBeforeWrites,
}

/// Lowers `shortest` to `span`, if that is given.
#[inline]
fn update_min(shortest: &mut Option<Duration>, span: Option<Duration>) {
    if let Some(span) = span {
        *shortest = Some(shortest.map_or(span, |shortest| shortest.min(span)));
    }
}

/// Counts of the rows of a trace. A trial that reads the file again counts again, and so notices if
/// the file has changed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct TraceCounts {
    /// Replayed rows.
    pub rows: u64,
    /// Rows at or after the end of the trial.
    pub after_end: u64,
    /// Rows before the start of a trial.
    pub before_start: u64,
    /// Rows that cannot be replayed and are skipped.
    pub invalid: u64,
    /// Replayed rows that set a TTL for caches.
    pub with_ttl: u64,
    /// Replayed rows that set when the written value expires.
    pub with_expiry: u64,
    /// The shortest TTL for caches that a replayed row sets.
    pub shortest_ttl: Option<Duration>,
    /// The shortest time after which the value of a replayed row expires.
    pub shortest_expiry: Option<Duration>,
    /// Start time of the last replayed row.
    pub last_replayed_at: Time,
    /// Start time of the last row after the end of the trial.
    pub end: Time,
    /// A hash of all replayed rows, in their order.
    pub fingerprint: u64,
}

impl TraceCounts {
    #[inline]
    pub fn record_replayed_row(
        &mut self,
        at: Time,
        location: Option<LocationIx>,
        key: u32,
        row: &TraceRow,
    ) {
        let ttl = row.ttl.map_or(0, Duration::as_nanos);
        let expires = row.expires.map_or(0, Duration::as_nanos);

        self.rows += 1;
        self.last_replayed_at = at;
        self.with_ttl += u64::from(ttl > 0);
        self.with_expiry += u64::from(expires > 0);
        update_min(&mut self.shortest_ttl, row.ttl);
        update_min(&mut self.shortest_expiry, row.expires);

        // Pack the row into two 64-bit words. Rotations and shifts keep its fields from canceling
        // each other.
        let location = location.map_or(u16::MAX, |location| location.0);
        let times = at.as_nanos() ^ ttl.rotate_left(17) ^ expires.rotate_left(34);
        let operation = (u64::from(key) << 20) ^ (u64::from(location) << 2) ^ row.kind as u64;
        self.add_to_fingerprint(times, operation);
    }

    /// Two steps of a multiplicative hash, with the odd constants of SplitMix64. It runs for every
    /// row, and only has to notice accidental changes.
    #[inline]
    fn add_to_fingerprint(&mut self, first: u64, second: u64) {
        let hash = (self.fingerprint.rotate_left(5) ^ first).wrapping_mul(0x9E37_79B9_7F4A_7C15);
        self.fingerprint = (hash.rotate_left(29) ^ second).wrapping_mul(0xBF58_476D_1CE4_E5B9);
    }
}

impl Case {
    /// Clients that replay a trace.
    pub fn trace_clients(&self) -> impl Iterator<Item = &ClientGroup> {
        self.client_groups
            .iter()
            .filter(|client_group| client_group.trace.is_some())
    }

    /// The keys that the traces of a namespace name, if it has traces.
    pub fn traced_keys(&self, namespace: NamespaceIx) -> Option<&TraceKeys> {
        let trace = self
            .clients(namespace)
            .find_map(|client_group| client_group.trace.as_ref())?;
        Some(&trace.keys)
    }

    /// The name of a key: as in the traces of its namespace, otherwise its number.
    pub fn key_name(&self, namespace: NamespaceIx, key: KeyId) -> String {
        let traced_name = self
            .traced_keys(namespace)
            .and_then(|keys| keys.name_lossy(key));
        traced_name.map_or_else(|| key.0.to_string(), Cow::into_owned)
    }

    /// Whether `group` has several locations, and one of them replays reads of a trace. The order
    /// of the rows then decides between reads at the same instant, so the reads have to be
    /// simulated in that order.
    pub fn needs_trace_order(&self, group: &[LocationIx]) -> bool {
        if group.len() < 2 {
            return false;
        }

        self.trace_clients()
            .flat_map(|client_group| &client_group.streams)
            .filter(|stream| matches!(stream.process, ArrivalProcess::Replayed(_)))
            .any(|stream| stream.reads_per_second() > 0.0 && group.contains(&stream.location))
    }
}
