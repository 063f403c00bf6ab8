//! Recorded workloads that clients replay. Traces are parsed and validated when the scenario loads.

use std::borrow::Cow;
use std::sync::{Arc, OnceLock};

use thiserror::Error;

use edgelag_base::limits::COMPACT_TRACE_ROWS;
use edgelag_base::{Duration, KeyId, LocationIx, NamespaceIx, SourceFile, Time};

use super::{Case, ClientGroup};
use crate::workload::{ArrivalProcess, CompactRows, TraceKeys, TraceReader, TraceRow, TraceRows};

/// A validated file of recorded operations.
#[derive(Clone, Debug)]
pub struct Trace {
    /// The file path as written in the scenario.
    pub file: String,
    /// The key table shared by all of the namespace's traces.
    pub keys: Arc<TraceKeys>,
    /// Row statistics from the validation pass.
    pub counts: TraceCounts,
    /// The distribution used to assign a random client location to rows that lack one.
    pub location_fractions: Vec<LocationFraction>,
    /// The names of columns that edgelag doesn't recognize.
    pub ignored_columns: Vec<String>,
    /// The rows to replay, or `None` if there are too many to keep in memory.
    pub rows: Option<Arc<CompactRows>>,
    /// The inferred timestamp resolution in seconds, if timestamps look rounded and the scenario
    /// sets no resolution. In-memory rows that share a timestamp are spread across this interval.
    pub coarse_seconds: Option<u64>,
    /// The underlying file, which each trial rereads to verify or replay it.
    pub source: SourceFile,
    /// The row parser.
    pub reader: TraceReader,
    /// The file timestamp that maps to time zero in a trial.
    pub start: u64,
    /// The line number and error message for the first invalid row.
    pub first_row_error: Option<String>,
    /// The error recorded when a trial finds that the file was removed or modified after
    /// validation. Clones share this cell so that the command can report the error once the trials
    /// finish.
    pub read_error: Arc<OnceLock<String>>,
}

impl Trace {
    /// Returns the reason that reads and writes must be interleaved, or `None` if they can be
    /// simulated in separate passes.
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

    /// Reopens the file at its first row. On failure, marks the trace unreadable and returns
    /// `None`.
    pub fn open(&self) -> Option<TraceRows> {
        match TraceRows::open(&self.source, &self.reader) {
            Ok(rows) => Some(rows),
            Err(error) => {
                self.mark_unreadable(error.to_single_line());
                None
            }
        }
    }

    /// Records that the file was removed or modified after validation. The first reason wins.
    pub fn mark_unreadable(&self, reason: String) {
        self.read_error.get_or_init(|| reason);
    }

    /// Returns the first reason passed to [`Trace::mark_unreadable`], if any.
    pub fn read_error(&self) -> Option<&str> {
        self.read_error.get().map(String::as_str)
    }

    /// Returns true if `text` parses as a timestamp in the file's format.
    pub fn is_timestamp(&self, text: &str) -> bool {
        self.reader.is_time(text)
    }

    /// Converts a file timestamp to trial time. Also returns the interval over which rows that
    /// share the timestamp are spread.
    ///
    /// Returns `None` if `text` isn't a valid timestamp or precedes the trial start.
    pub fn time_in_trial(&self, text: &str) -> Option<(Time, Duration)> {
        let at = self.reader.parse_trial_time(text, self.start)?;
        let spread = self.reader.resolution().unwrap_or(Duration::ZERO);
        Some((at, spread))
    }

    /// Formats the start timestamp for display, or returns `None` if it's zero.
    pub fn describe_start(&self) -> Option<String> {
        if self.start == 0 {
            return None;
        }
        Some(self.reader.describe_time(self.start))
    }
}

/// One entry in the CDF used to pick a location for trace rows that lack one.
#[derive(Clone, Copy, Debug)]
pub struct LocationFraction {
    /// One of the replaying client group's locations.
    pub location: LocationIx,
    /// The cumulative probability up to and including this entry, from 0 to 1.
    pub cumulative: f64,
}

/// The reason that a trace's reads and writes must be interleaved in time order. Each message
/// completes the phrase "a trace …".
#[derive(Clone, Copy, PartialEq, Eq, Debug, Error)]
pub(crate) enum TraceCoupling {
    /// The trace is too large to keep in memory.
    #[error("of more than {:.1} million rows", COMPACT_TRACE_ROWS as f64 / 1e6)]
    TooLong,
    /// Some rows set a cache TTL or a value expiry.
    #[error("whose rows set TTLs")]
    Ttls,
    /// The trace lists a read and then a write at the same timestamp.
    #[error("with writes after reads at the same instant")]
    ReadsBeforeWrites,
}

/// Updates the running minimum `shortest` with `span`, ignoring `None`.
#[inline]
fn update_min(shortest: &mut Option<Duration>, span: Option<Duration>) {
    if let Some(span) = span {
        *shortest = Some(shortest.map_or(span, |shortest| shortest.min(span)));
    }
}

/// Row statistics for a trace. Trials that reread the file recompute them to detect modifications.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct TraceCounts {
    /// The number of replayed rows.
    pub rows: u64,
    /// The number of rows at or after the trial end.
    pub after_end: u64,
    /// The number of rows before the trial start.
    pub before_start: u64,
    /// The number of rows skipped as invalid.
    pub invalid: u64,
    /// The number of logged requests that neither read nor write, such as `OPTIONS`.
    pub other_methods: u64,
    /// The number of replayed rows that set a cache TTL.
    pub with_ttl: u64,
    /// The number of replayed rows that set a value expiry.
    pub with_expiry: u64,
    /// The minimum cache TTL among replayed rows.
    pub shortest_ttl: Option<Duration>,
    /// The minimum value lifetime among replayed rows.
    pub shortest_expiry: Option<Duration>,
    /// The last replayed row's start time.
    pub last_replayed_at: Time,
    /// The start time of the trace's last row. Set only if the trace outlasts the trial.
    pub end: Time,
    /// An order-sensitive hash of the replayed rows.
    pub fingerprint: u64,
}

impl TraceCounts {
    /// Returns the end of the shortest trial, in whole seconds, that replays every row.
    pub fn replay_end(&self) -> Time {
        Time::ZERO + Duration::from_secs_f64(self.last_replayed_at.as_secs_f64().floor() + 1.0)
    }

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

        // Pack the row into two 64-bit words, rotating and shifting fields so that they don't
        // cancel under XOR.
        let location = location.map_or(u16::MAX, |location| location.0);
        let times = at.as_nanos() ^ ttl.rotate_left(17) ^ expires.rotate_left(34);
        let operation = (u64::from(key) << 20) ^ (u64::from(location) << 2) ^ row.kind as u64;
        self.add_to_fingerprint(times, operation);
    }

    /// Mixes two words into the fingerprint using a multiplicative hash with SplitMix64's odd
    /// constants. A cheap hash is the right fit: it runs on every row and only needs to detect
    /// accidental changes.
    #[inline]
    fn add_to_fingerprint(&mut self, first: u64, second: u64) {
        let hash = (self.fingerprint.rotate_left(5) ^ first).wrapping_mul(0x9E37_79B9_7F4A_7C15);
        self.fingerprint = (hash.rotate_left(29) ^ second).wrapping_mul(0xBF58_476D_1CE4_E5B9);
    }
}

impl Case {
    /// Iterates over the client groups that replay a trace.
    pub fn trace_clients(&self) -> impl Iterator<Item = &ClientGroup> {
        self.client_groups
            .iter()
            .filter(|client_group| client_group.trace.is_some())
    }

    /// Returns the keys that appear in a namespace's traces, or `None` if it has no traces.
    pub fn traced_keys(&self, namespace: NamespaceIx) -> Option<&TraceKeys> {
        let trace = self
            .clients(namespace)
            .find_map(|client_group| client_group.trace.as_ref())?;
        Some(&trace.keys)
    }

    /// Returns a key's name from the namespace's traces, falling back to its numeric ID.
    pub fn key_name(&self, namespace: NamespaceIx, key: KeyId) -> String {
        let traced_name = self
            .traced_keys(namespace)
            .and_then(|keys| keys.name_lossy(key));
        traced_name.map_or_else(|| key.0.to_string(), Cow::into_owned)
    }

    /// Returns true if `group` has multiple locations and at least one replays reads from a trace.
    /// Row order breaks ties between simultaneous reads, so such a group must simulate its reads in
    /// that order.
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
