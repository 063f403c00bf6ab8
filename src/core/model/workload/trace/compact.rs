//! The rows of a trace in a compact form, which each trial replays without parsing the file again.

use std::sync::Arc;

use crate::base::limits::COMPACT_TRACE_ROWS;
use crate::base::{KeyId, LocationIx, Span, Time};
use crate::model::workload::OpKind;

/// A row that a trial replays.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ReplayedRow {
    /// Start time.
    pub at: Time,
    /// Location, if the trace contains it.
    pub location: Option<LocationIx>,
    /// Operation type.
    pub kind: OpKind,
    /// Number of the key.
    pub key: KeyId,
    /// Time to live in caches, if the trace contains it.
    pub ttl: Option<Span>,
    /// Time after which the written value expires, if the trace contains it.
    pub expires: Option<Span>,
}

/// The replayed rows of a trace, in order of time.
#[derive(PartialEq, Eq, Debug, Default)]
pub struct CompactRows {
    rows: Vec<CompactRow>,
    /// The TTLs of the rows that have any: that for caches, then that of the value.
    ttls: Vec<Span>,
    /// The SHA-256 of the file.
    sha256: [u8; 32],
    /// Whether a write follows a read at the same instant.
    has_reads_before_writes: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct CompactRow {
    at: Time,
    key: KeyId,
    /// [`NO_LOCATION`] if the trace does not contain it.
    location: LocationIx,
    kind: OpKind,
    given_ttls: GivenTtls,
}

/// The TTLs that a row contains.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum GivenTtls {
    None,
    Cache,
    Value,
    Both,
}

const _: () = assert!(size_of::<CompactRow>() == 16);

/// Traces with fewer rows are probably written by hand. They cause fewer warnings.
pub const MANY_ROWS: usize = 1_000;

const NO_LOCATION: LocationIx = LocationIx(u16::MAX);

impl CompactRow {
    fn is_read(&self) -> bool {
        self.kind == OpKind::Read
    }

    #[inline]
    fn with_ttls(&self, ttl: Option<Span>, expires: Option<Span>) -> ReplayedRow {
        let &CompactRow {
            at,
            key,
            location,
            kind,
            ..
        } = self;
        let location = (location != NO_LOCATION).then_some(location);
        ReplayedRow {
            at,
            location,
            kind,
            key,
            ttl,
            expires,
        }
    }
}

impl CompactRows {
    /// Adds a row. Does nothing if there are already as many as may be kept in memory.
    pub fn push(&mut self, row: ReplayedRow) {
        let ReplayedRow {
            at,
            location,
            kind,
            key,
            ttl,
            expires,
        } = row;
        if self.rows.len() < COMPACT_TRACE_ROWS {
            let location = location.unwrap_or(NO_LOCATION);
            let given_ttls = match (ttl, expires) {
                (None, None) => GivenTtls::None,
                (Some(_), None) => GivenTtls::Cache,
                (None, Some(_)) => GivenTtls::Value,
                (Some(_), Some(_)) => GivenTtls::Both,
            };
            self.rows.push(CompactRow {
                at,
                key,
                location,
                kind,
                given_ttls,
            });
            self.ttls.extend(ttl.into_iter().chain(expires));
        }
    }

    /// Spreads rows with the same time evenly over `period`, in their order, but not beyond the
    /// next row or the horizon.
    pub fn spread(&mut self, period: Span, horizon: Time) {
        let mut next = horizon;
        for instant in self
            .rows
            .chunk_by_mut(|one, other| one.at == other.at)
            .rev()
        {
            let at = instant[0].at;
            let (count, period) = (instant.len() as u128, period.min(next.since(at)));
            for (index, row) in (0..).zip(instant) {
                row.at =
                    at + Span::from_nanos((u128::from(period.as_nanos()) * index / count) as u64);
            }
            next = at;
        }
    }

    /// Whether there are many rows, reads and writes, all at multiples of `period`, and some of
    /// them at the same one.
    pub fn coincide(&self, period: Span) -> bool {
        let is_multiple =
            |row: &CompactRow| row.at.as_nanos().is_multiple_of(period.as_nanos().max(1));
        self.rows.len() >= MANY_ROWS
            && self.rows.iter().all(is_multiple)
            && self.rows.iter().any(CompactRow::is_read)
            && !self.rows.iter().all(CompactRow::is_read)
            && self.rows.windows(2).any(|rows| rows[0].at == rows[1].at)
    }

    /// The finished form of a file with this SHA-256; `None` unless it contains all `rows` rows.
    pub fn finish(mut self, rows: u64, sha256: [u8; 32]) -> Option<Arc<CompactRows>> {
        self.rows.shrink_to_fit();
        let is_read_before_write = |rows: &[CompactRow]| {
            rows[0].at == rows[1].at && rows[0].is_read() && !rows[1].is_read()
        };
        let has_reads_before_writes = self.rows.windows(2).any(is_read_before_write);
        let is_complete = self.rows.len() as u64 == rows;
        is_complete.then(|| {
            Arc::new(CompactRows {
                sha256,
                has_reads_before_writes,
                ..self
            })
        })
    }

    /// Whether a write follows a read at the same instant.
    pub fn has_reads_before_writes(&self) -> bool {
        self.has_reads_before_writes
    }

    /// The number of rows.
    pub fn count(&self) -> usize {
        self.rows.len()
    }

    /// The row with this number, from 0, without its TTLs.
    #[inline]
    pub fn without_ttls(&self, number: u32) -> ReplayedRow {
        self.rows[number as usize].with_ttls(None, None)
    }

    /// The SHA-256 of the file.
    pub fn sha256(&self) -> [u8; 32] {
        self.sha256
    }
}

/// Iterates over compact rows.
pub struct CompactReader {
    rows: Arc<CompactRows>,
    next: usize,
    next_ttl: usize,
}

impl CompactReader {
    /// Starts at the first row.
    pub fn new(rows: Arc<CompactRows>) -> CompactReader {
        CompactReader {
            rows,
            next: 0,
            next_ttl: 0,
        }
    }
}

impl Iterator for CompactReader {
    type Item = ReplayedRow;

    #[inline]
    fn next(&mut self) -> Option<ReplayedRow> {
        let row = self.rows.rows.get(self.next)?;
        self.next += 1;
        let given_ttls = row.given_ttls;
        let mut next_ttl = |is_given: bool| {
            let ttl = is_given.then(|| self.rows.ttls[self.next_ttl]);
            self.next_ttl += usize::from(is_given);
            ttl
        };
        let ttl = next_ttl(matches!(given_ttls, GivenTtls::Cache | GivenTtls::Both));
        let expires = next_ttl(matches!(given_ttls, GivenTtls::Value | GivenTtls::Both));
        Some(row.with_ttls(ttl, expires))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// By hand: the third of four rows in a second begins after half a second. A period of ten
    /// seconds ends at the next row.
    #[test]
    fn rows_of_one_instant_are_spread_in_their_order() {
        let millis = |ms: u64| Time::ZERO + Span::from_nanos(ms * 1_000_000);
        let mut compact = CompactRows::default();
        for at in [0, 1_000, 1_000, 1_000, 1_000, 3_000, 3_000] {
            let (kind, key) = (OpKind::Read, KeyId(0));
            compact.push(ReplayedRow {
                at: millis(at),
                location: None,
                kind,
                key,
                ttl: None,
                expires: None,
            });
        }
        compact.spread(Span::from_nanos(1_000_000_000), millis(3_500));
        let times =
            |compact: &CompactRows| compact.rows.iter().map(|row| row.at).collect::<Vec<_>>();
        assert_eq!(
            times(&compact),
            [0, 1_000, 1_250, 1_500, 1_750, 3_000, 3_250].map(millis)
        );
        let mut compact = CompactRows::default();
        for at in [0, 0, 3_000] {
            let (kind, key) = (OpKind::Read, KeyId(0));
            compact.push(ReplayedRow {
                at: millis(at),
                location: None,
                kind,
                key,
                ttl: None,
                expires: None,
            });
        }
        compact.spread(Span::from_nanos(10_000_000_000), millis(5_000));
        assert_eq!(times(&compact), [0, 1_500, 3_000].map(millis));
    }
}
