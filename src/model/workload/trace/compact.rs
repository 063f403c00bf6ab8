//! Caches parsed trace rows in memory so that trials don't have to reparse the file.

use std::sync::Arc;

use edgelag_base::limits::COMPACT_TRACE_ROWS;
use edgelag_base::{Duration, KeyId, LocationIx, Time};

use crate::workload::OpKind;

/// The row count below which a trace is assumed to be handwritten. Some warnings are suppressed for
/// such traces, since their quirks are probably deliberate.
pub const MANY_ROWS: usize = 1_000;

/// A trace operation that is ready to replay.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ReplayedRow {
    /// The operation's start time within the trial.
    pub at: Time,
    /// The client's location, if recorded.
    pub location: Option<LocationIx>,
    /// The operation type.
    pub kind: OpKind,
    /// The key ID assigned by [`TraceKeys`](super::TraceKeys).
    pub key: KeyId,
    /// The cache TTL, if recorded.
    pub ttl: Option<Duration>,
    /// The written value's lifetime, if recorded.
    pub expires: Option<Duration>,
}

/// A [`ReplayedRow`] packed into 16 bytes. TTLs are stored out of line because most traces have
/// none.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct CompactRow {
    at: Time,
    key: KeyId,
    /// The client's location, or [`NO_LOCATION`]. An `Option` would push the row past 16 bytes.
    location: LocationIx,
    kind: OpKind,
    ttl_flags: TtlFlags,
}

const _: () = assert!(size_of::<CompactRow>() == 16);

/// The sentinel for a missing location. No real location has this index.
const NO_LOCATION: LocationIx = LocationIx(u16::MAX);

/// A one-byte tag recording whether a row has a cache TTL ([`ReplayedRow::ttl`]), a value TTL
/// ([`ReplayedRow::expires`]), or both.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum TtlFlags {
    None,
    Cache,
    Value,
    Both,
}

impl CompactRow {
    fn new(row: &ReplayedRow) -> CompactRow {
        let ttl_flags = match (row.ttl, row.expires) {
            (None, None) => TtlFlags::None,
            (Some(_), None) => TtlFlags::Cache,
            (None, Some(_)) => TtlFlags::Value,
            (Some(_), Some(_)) => TtlFlags::Both,
        };

        CompactRow {
            at: row.at,
            key: row.key,
            location: row.location.unwrap_or(NO_LOCATION),
            kind: row.kind,
            ttl_flags,
        }
    }

    fn is_read(&self) -> bool {
        self.kind == OpKind::Read
    }

    #[inline]
    fn without_ttls(&self) -> ReplayedRow {
        ReplayedRow {
            at: self.at,
            location: (self.location != NO_LOCATION).then_some(self.location),
            kind: self.kind,
            key: self.key,
            ttl: None,
            expires: None,
        }
    }
}

/// An in-memory trace, sorted by time.
#[derive(PartialEq, Eq, Debug, Default)]
pub struct CompactRows {
    rows: Vec<CompactRow>,
    /// A side table of TTLs in row order, with each row's `ttl` before its `expires`. A row's
    /// `ttl_flags` indicate which entries are present.
    ttls: Vec<Duration>,
    sha256: [u8; 32],
    has_reads_before_writes: bool,
}

impl CompactRows {
    /// Appends a row. Once [`COMPACT_TRACE_ROWS`] rows are stored, further rows are dropped, which
    /// makes [`CompactRows::finish`] return `None`.
    pub fn push(&mut self, row: ReplayedRow) {
        if self.rows.len() >= COMPACT_TRACE_ROWS {
            return;
        }

        self.rows.push(CompactRow::new(&row));
        if let Some(ttl) = row.ttl {
            self.ttls.push(ttl);
        }
        if let Some(expires) = row.expires {
            self.ttls.push(expires);
        }
    }

    /// Spaces rows that share a timestamp evenly across `period`, preserving their order.
    ///
    /// For example, a 1 s period moves four rows stamped 5 s to 5, 5.25, 5.5, and 5.75 s. A group
    /// is squeezed as needed to end before the next timestamp or the trial's `duration`.
    pub fn spread(&mut self, period: Duration, duration: Time) {
        // Iterate in reverse so that `next_time` holds the next group's original timestamp.
        let mut next_time = duration;
        for group in self.rows.chunk_by_mut(|a, b| a.at == b.at).rev() {
            let time = group[0].at;
            let available = period.min(next_time.since(time));

            let count = group.len() as u128;
            for (index, row) in group.iter_mut().enumerate() {
                let delay = u128::from(available.as_nanos()) * index as u128 / count;
                row.at = time + Duration::from_nanos(delay as u64);
            }
            next_time = time;
        }
    }

    /// Freezes the rows for sharing between trials, or returns `None` if they didn't all fit.
    ///
    /// `row_count` must be the number of [`CompactRows::push`] calls, and `sha256` the file's
    /// digest.
    pub fn finish(mut self, row_count: u64, sha256: [u8; 32]) -> Option<Arc<CompactRows>> {
        if self.rows.len() as u64 != row_count {
            return None;
        }

        self.rows.shrink_to_fit();
        self.sha256 = sha256;
        self.has_reads_before_writes = self
            .rows
            .array_windows()
            .any(|[row, next]| row.at == next.at && row.is_read() && !next.is_read());
        Some(Arc::new(self))
    }

    /// Returns true if timestamp ties look like an artifact of rounding to `period`.
    ///
    /// The heuristic requires at least `MANY_ROWS` rows, a mix of reads and writes, and at least
    /// one tie. Every timestamp must also be a multiple of `period`.
    pub fn looks_rounded_to(&self, period: Duration) -> bool {
        if self.rows.len() < MANY_ROWS {
            return false;
        }

        let period = period.as_nanos().max(1);
        let all_rounded = self
            .rows
            .iter()
            .all(|row| row.at.as_nanos().is_multiple_of(period));
        if !all_rounded {
            return false;
        }

        let has_reads = self.rows.iter().any(CompactRow::is_read);
        let has_writes = self.rows.iter().any(|row| !row.is_read());
        let has_ties = self.rows.array_windows().any(|[a, b]| a.at == b.at);
        has_reads && has_writes && has_ties
    }

    /// Returns true if any read precedes a write with the same timestamp.
    pub(crate) fn has_reads_before_writes(&self) -> bool {
        self.has_reads_before_writes
    }

    /// Returns the row count, which never exceeds [`COMPACT_TRACE_ROWS`].
    pub fn count(&self) -> usize {
        self.rows.len()
    }

    /// Returns the row at `index` with its TTLs unset. Locating the TTLs requires a sequential
    /// scan, so use a [`CompactReader`] if you need them.
    ///
    /// # Panics
    /// Panics if `index` is out of bounds.
    #[inline]
    pub fn without_ttls(&self, index: u32) -> ReplayedRow {
        self.rows[index as usize].without_ttls()
    }

    /// Returns the file's SHA-256 digest, which trials use to detect that the file has changed.
    pub fn sha256(&self) -> [u8; 32] {
        self.sha256
    }
}

/// An iterator that unpacks each row, including its TTLs.
pub struct CompactReader {
    trace: Arc<CompactRows>,
    next_row: usize,
    next_ttl: usize,
}

impl CompactReader {
    /// Creates a reader positioned at the first row.
    pub fn new(trace: Arc<CompactRows>) -> CompactReader {
        CompactReader {
            trace,
            next_row: 0,
            next_ttl: 0,
        }
    }

    #[inline]
    fn take_ttl(&mut self) -> Duration {
        let ttl = self.trace.ttls[self.next_ttl];
        self.next_ttl += 1;
        ttl
    }
}

impl Iterator for CompactReader {
    type Item = ReplayedRow;

    #[inline]
    fn next(&mut self) -> Option<ReplayedRow> {
        let compact = *self.trace.rows.get(self.next_row)?;
        self.next_row += 1;

        let mut row = compact.without_ttls();
        if matches!(compact.ttl_flags, TtlFlags::Cache | TtlFlags::Both) {
            row.ttl = Some(self.take_ttl());
        }
        if matches!(compact.ttl_flags, TtlFlags::Value | TtlFlags::Both) {
            row.expires = Some(self.take_ttl());
        }
        Some(row)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn millis(millis: u64) -> Duration {
        Duration::from_millis(millis)
    }

    /// Spaces out reads that share a timestamp and returns the new times. Arguments are in ms.
    fn spread(times: &[u64], period: u64, duration: u64) -> Vec<Time> {
        let mut compact = CompactRows::default();
        for &time in times {
            compact.push(ReplayedRow {
                at: at(time),
                location: None,
                kind: OpKind::Read,
                key: KeyId(0),
                ttl: None,
                expires: None,
            });
        }

        compact.spread(millis(period), at(duration));
        compact.rows.iter().map(|row| row.at).collect()
    }

    fn at(time: u64) -> Time {
        Time::ZERO + millis(time)
    }

    /// Checks that rows with equal timestamps are spread evenly. For example, the third of four
    /// moves by half of the 1 s period. In the second assertion, the row at 3 s cuts the 10 s
    /// period short.
    #[test]
    fn spreads_tied_rows_in_order() {
        assert_eq!(
            spread(&[0, 1_000, 1_000, 1_000, 1_000, 3_000, 3_000], 1_000, 3_500),
            [0, 1_000, 1_250, 1_500, 1_750, 3_000, 3_250].map(at)
        );
        assert_eq!(
            spread(&[0, 0, 3_000], 10_000, 5_000),
            [0, 1_500, 3_000].map(at)
        );
    }
}
