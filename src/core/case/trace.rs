//! Traces that clients replay, after their check.

use std::borrow::Cow;
use std::sync::{Arc, OnceLock};

use thiserror::Error;

use super::Case;
use crate::base::limits::COMPACT_TRACE_ROWS;
use crate::base::{KeyId, LocationIx, NamespaceIx, SourceFile, Span, Time};
use crate::model::workload::{CompactRows, TraceKeys, TraceReader, TraceRow, TraceRows};

/// A checked trace.
#[derive(Clone, Debug)]
pub struct Trace {
    /// The file, as the scenario names it.
    pub file: String,
    /// Its keys, together with those of the namespace's other traces.
    pub keys: Arc<TraceKeys>,
    /// Counts of its rows.
    pub counts: TraceCounts,
    /// Locations for rows without one, each with its cumulative share.
    pub location_shares: Vec<LocationShare>,
    /// Names of the columns that are ignored.
    pub ignored_columns: Vec<String>,
    /// Its replayed rows; `None` if there are too many to keep them in memory.
    pub rows: Option<Arc<CompactRows>>,
    /// If reads and writes coincide because their times are coarse: the resolution, in seconds.
    pub coarse_seconds: Option<u64>,
    /// The file itself. Each trial reads it again, to check or to replay it.
    pub source: SourceFile,
    /// How its rows are parsed.
    pub reader: TraceReader,
    /// The time of the file at which trials start.
    pub start: u64,
    /// The first row that cannot be replayed, with its line number and the problem.
    pub first_bad: Option<String>,
    /// Why it could not be replayed as it was checked, if that happened.
    pub broken: Arc<OnceLock<String>>,
}

/// A location for rows without one.
#[derive(Clone, Copy, Debug)]
pub struct LocationShare {
    pub location: LocationIx,
    pub cumulative: f64,
}

/// Counts of the rows of a trace.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct TraceCounts {
    /// Replayed rows.
    pub rows: u64,
    /// Rows at or after the horizon.
    pub beyond: u64,
    /// Rows before the start of a trial.
    pub before: u64,
    /// Rows that cannot be replayed and are skipped.
    pub bad: u64,
    /// Replayed rows that set a TTL for caches.
    pub with_ttl: u64,
    /// Replayed rows that set when the written value expires.
    pub with_expiry: u64,
    /// Start time of the last replayed row.
    pub last: Time,
    /// Start time of the last row after the horizon.
    pub end: Time,
    /// A hash of all replayed rows.
    pub fingerprint: u64,
}

impl Case {
    /// The keys that the traces of a namespace name, if any.
    pub fn traced_keys(&self, namespace: NamespaceIx) -> Option<&TraceKeys> {
        let mut clients = self
            .trace_clients()
            .filter(|clients| clients.namespace == namespace);
        clients.next()?.trace.as_ref().map(|trace| &*trace.keys)
    }

    /// The name of a key: as in the traces of its namespace, otherwise its number.
    pub fn key_name(&self, namespace: NamespaceIx, key: KeyId) -> String {
        let traced = self
            .traced_keys(namespace)
            .and_then(|keys| keys.name_of(key));
        traced.map_or_else(|| key.0.to_string(), Cow::into_owned)
    }
}

impl TraceCounts {
    /// Counts a replayed row.
    #[inline]
    pub fn replayed(&mut self, at: Time, location: Option<LocationIx>, key: u32, row: &TraceRow) {
        self.rows += 1;
        self.last = at;
        let location = location.map_or(u64::from(u16::MAX), |location| u64::from(location.0));
        let ttl = row.ttl.map_or(0, Span::as_nanos);
        let expires = row.expires.map_or(0, Span::as_nanos);
        self.with_ttl += u64::from(ttl > 0);
        self.with_expiry += u64::from(expires > 0);
        let at = at.as_nanos() ^ ttl.rotate_left(17) ^ expires.rotate_left(34);
        let operation_bits = u64::from(key) << 20 ^ location << 2 ^ row.kind as u64;
        let mixed = (self.fingerprint.rotate_left(5) ^ at).wrapping_mul(0x9E37_79B9_7F4A_7C15);
        self.fingerprint =
            (mixed.rotate_left(29) ^ operation_bits).wrapping_mul(0xBF58_476D_1CE4_E5B9);
    }
}

/// Why reads and writes of a trace have to be simulated together, in order of time.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Error)]
pub enum TraceCoupling {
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

impl Trace {
    /// Why its reads and writes have to be simulated together; `None` if they can be simulated one
    /// after the other.
    pub fn coupling(&self) -> Option<TraceCoupling> {
        match &self.rows {
            None => Some(TraceCoupling::TooLong),
            _ if self.counts.with_ttl + self.counts.with_expiry > 0 => Some(TraceCoupling::Ttls),
            Some(rows) => rows
                .has_reads_before_writes()
                .then_some(TraceCoupling::ReadsBeforeWrites),
        }
    }

    /// Its rows from the beginning. If the file cannot be opened any more, returns `None` and marks
    /// the trace as broken.
    pub fn open(&self) -> Option<TraceRows> {
        let rows = TraceRows::open(&self.source, &self.reader);
        rows.map_err(|reason| self.mark_broken(reason.to_string().replace("\nhelp: ", "; ")))
            .ok()
    }

    /// The time in the trial of a time as written in the file, if it is not before the start; and
    /// the period over which rows with this time are spread.
    pub fn time_in_trial(&self, text: &str) -> Option<(Time, Span)> {
        let at = self.reader.time_in_trial(text, self.start)?;
        Some((at, self.reader.resolution().unwrap_or(Span::ZERO)))
    }

    /// Whether the text is a time as written in the file.
    pub fn is_time(&self, text: &str) -> bool {
        self.reader.is_time(text)
    }

    /// The time of the file at which trials start; `None` if it is 0.
    pub fn start(&self) -> Option<String> {
        (self.start > 0).then(|| self.reader.describe_time(self.start))
    }

    /// The seconds of the file until a time of the trial.
    pub fn recorded_seconds(&self, until: Time) -> f64 {
        self.reader.recorded_seconds(until.since(Time::ZERO))
    }

    /// Records why the trace cannot be replayed as it was checked.
    pub fn mark_broken(&self, reason: String) {
        let _ = self.broken.set(reason);
    }

    /// Why the trace could not be replayed as it was checked when the scenario was loaded.
    pub fn broken(&self) -> Option<&str> {
        self.broken.get().map(String::as_str)
    }
}
