//! The rows of a trace in a compact form, which each trial replays without parsing the file again.

use std::sync::Arc;

use edgelag_base::limits::COMPACT_TRACE_ROWS;
use edgelag_base::{Duration, KeyId, LocationIx, Time};

use crate::workload::OpKind;

/// A trace with fewer rows than this was probably written by hand. Its oddities are then likely to
/// be intended, so some warnings do not apply.
pub const MANY_ROWS: usize = 1_000;

/// A row that a trial replays.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ReplayedRow {
    /// When the operation begins, in the time of the trial.
    pub at: Time,
    /// The location of the client, if the trace contains it.
    pub location: Option<LocationIx>,
    /// What the client does with the key.
    pub kind: OpKind,
    /// The key, as numbered by [`TraceKeys`](super::TraceKeys).
    pub key: KeyId,
    /// Time to live in caches, if the trace contains it.
    pub ttl: Option<Duration>,
    /// Time after which the written value expires, if the trace contains it.
    pub expires: Option<Duration>,
}

/// A [`ReplayedRow`] in 16 bytes. Most traces have no TTLs, so those are stored separately.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct CompactRow {
    at: Time,
    key: KeyId,
    /// [`NO_LOCATION`] if the trace does not contain it; an `Option` would not fit.
    location: LocationIx,
    kind: OpKind,
    ttl_flags: TtlFlags,
}

const _: () = assert!(size_of::<CompactRow>() == 16);

/// No scenario has a location with this index.
const NO_LOCATION: LocationIx = LocationIx(u16::MAX);

/// Which of [`ReplayedRow::ttl`] (for caches) and [`ReplayedRow::expires`] (for the value) a row
/// has, in one byte.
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

/// The replayed rows of a trace, in order of time.
#[derive(PartialEq, Eq, Debug, Default)]
pub struct CompactRows {
    rows: Vec<CompactRow>,
    /// All TTLs, in the order of the rows. A row contributes up to two: first its `ttl`, then its
    /// `expires`. [`CompactRow::ttl_flags`] says which of them it has.
    ttls: Vec<Duration>,
    sha256: [u8; 32],
    has_reads_before_writes: bool,
}

impl CompactRows {
    /// Adds a row. Rows beyond the limit of [`COMPACT_TRACE_ROWS`] are dropped, and
    /// [`CompactRows::finish`] then returns `None`.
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

    /// Spreads each group of rows with the same time evenly over `period`, keeping their order.
    /// With a period of 1 s, four rows at 5 s move to 5, 5.25, 5.5 and 5.75 s. The period is
    /// shortened if the next group or the duration comes earlier.
    pub fn spread(&mut self, period: Duration, duration: Time) {
        // Backwards, so that the original time of the next group is known.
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

    /// Ends the collection of rows. `row_count` is the number of calls of [`CompactRows::push`],
    /// and `sha256` is the hash of the file. Returns `None` if there were too many rows to keep in
    /// memory.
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

    /// Whether reads and writes seem to coincide only because their times were rounded to `period`.
    /// This is assumed if the trace has many rows, contains both reads and writes, has all its
    /// times at multiples of `period`, and has some rows with equal times.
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

    /// Whether a write follows a read at the same instant.
    pub(crate) fn has_reads_before_writes(&self) -> bool {
        self.has_reads_before_writes
    }

    /// The number of rows, at most [`COMPACT_TRACE_ROWS`].
    pub fn count(&self) -> usize {
        self.rows.len()
    }

    /// The row with this index, without its TTLs. The position of a row's TTLs depends on all
    /// earlier rows, so only a [`CompactReader`] can return them.
    ///
    /// # Panics
    /// The index is not below [`CompactRows::count`].
    #[inline]
    pub fn without_ttls(&self, index: u32) -> ReplayedRow {
        self.rows[index as usize].without_ttls()
    }

    /// The SHA-256 of the file, by which a trial notices that it has changed.
    pub fn sha256(&self) -> [u8; 32] {
        self.sha256
    }
}

/// Iterates over compact rows, with their TTLs.
pub struct CompactReader {
    trace: Arc<CompactRows>,
    next_row: usize,
    next_ttl: usize,
}

impl CompactReader {
    /// Starts at the first row.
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

    /// The times of reads after they were spread. All times are in milliseconds.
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

    /// By hand: the third of four rows in a second begins after half a second. A period of ten
    /// seconds ends at the next row.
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
