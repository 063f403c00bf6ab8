//! Chooses the part of a trial that a recording shows by default: a write, and the reads that miss
//! it elsewhere.

use itertools::Itertools;

use edgelag_base::{Duration, KeyId, LocationIx, NamespaceIx, Time};
use edgelag_explain::{ReadSelector, pick_typical};
use edgelag_sim::{FailedFlow, History, Record};

use super::period::Period;

/// A part of a trial, seen from one key.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Highlight {
    pub(super) namespace: NamespaceIx,
    pub(super) key: KeyId,
    pub(super) period: Period,
    /// The read to show first.
    pub(super) read: Option<FeaturedRead>,
}

/// Identifies a read among the operations of a recording.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct FeaturedRead {
    pub(super) location: LocationIx,
    pub(super) started_at: Time,
}

impl FeaturedRead {
    pub(super) fn from_selector(selector: ReadSelector) -> Option<FeaturedRead> {
        Some(FeaturedRead {
            location: selector.location?,
            started_at: selector.at?,
        })
    }
}

impl Highlight {
    fn new(write: &Record, period: Period, read: Option<&Record>) -> Highlight {
        Highlight {
            namespace: write.namespace,
            key: write.key,
            period,
            read: read.map(|read| FeaturedRead {
                location: read.location,
                started_at: read.started_at,
            }),
        }
    }
}

/// The preferred number of operations: enough to see the normal case too, and few enough to follow
/// each one.
const PREFERRED_OPERATIONS: usize = 24;
/// The recording starts and ends with a pause of its length divided by this number.
const MARGIN_DIVISOR: u64 = 24;
/// The length of a story without stale reads: one second, so that its messages are seen.
const MIN_SEARCH_RADIUS: Duration = Duration::from_secs(1);

/// Frames a typical stale read, or else the first measured write. Returns `None` without either.
pub(super) fn choose(history: &History) -> Option<Highlight> {
    let by_key = history
        .records
        .iter()
        .into_group_map_by(|record| (record.namespace, record.key));
    let history_for =
        |record: &Record| KeyHistory::new(by_key[&(record.namespace, record.key)].clone());

    // A map shows most if the write comes from elsewhere, and the reader gets it in the end.
    let penalty = |read: &Record| {
        let key_history = history_for(read);
        let write = key_history
            .write_before(read)
            .expect("a stale read missed a write");
        let Frame { period, ends_fresh } =
            key_history.frame(write, Some(read), key_history.last_miss(read));
        let operations =
            key_history.count_before(period.until) - key_history.count_before(period.from);
        (
            write.location == read.location,
            !ends_fresh,
            operations.abs_diff(PREFERRED_OPERATIONS),
        )
    };
    if let Some(pick) = pick_typical(history, penalty) {
        let read = &history.records[pick.record];
        let key_history = history_for(read);
        return key_history.highlight(read, key_history.last_miss(read));
    }

    let (_, write) = history
        .records
        .iter()
        .enumerate()
        .find(|&(position, write)| {
            write.measured && write.committed_at().is_some() && history.weight(position) > 0
        })?;
    let frame = history_for(write).frame(write, None, write.committed_at()?);
    Some(Highlight::new(write, frame.period, None))
}

/// Frames a read and the first write that it missed, or else the last write before it.
pub(super) fn around(history: &History, read: &Record) -> Option<Highlight> {
    KeyHistory::new(history.records_for_key(read.namespace, read.key))
        .highlight(read, read.ended_at())
}

/// Frames the last stale read of a failed flow, if it has one.
pub(super) fn around_flow(history: &History, flow: &FailedFlow) -> Option<Highlight> {
    let read = flow
        .attempts
        .iter()
        .flatten()
        .rfind(|attempt| attempt.staleness().is_some())?;
    around(history, read)
}

/// When the first write that a stale read missed had committed; `None` for other operations.
fn first_missed_commit(record: &Record) -> Option<Time> {
    record.staleness().map(|stale| stale.first_missed)
}

/// The time around a write.
struct Frame {
    period: Period,
    /// Whether it includes a read that returns the write at last.
    ends_fresh: bool,
}

/// The operations on one key, in the order of their start.
struct KeyHistory<'a> {
    records: Vec<&'a Record>,
}

impl<'a> KeyHistory<'a> {
    fn new(mut records: Vec<&'a Record>) -> KeyHistory<'a> {
        // A retry can be recorded before an earlier operation.
        records.sort_by_key(|record| record.started_at);
        KeyHistory { records }
    }

    fn highlight(&self, read: &Record, last_stale: Time) -> Option<Highlight> {
        let write = self.write_before(read)?;
        Some(Highlight::new(
            write,
            self.frame(write, Some(read), last_stale).period,
            Some(read),
        ))
    }

    fn write_before(&self, read: &Record) -> Option<&'a Record> {
        self.records
            .iter()
            .copied()
            .rfind(|write| match first_missed_commit(read) {
                Some(committed) => write.committed_at() == Some(committed),
                None => write.is_write() && write.started_at < read.started_at,
            })
    }

    /// Returns the end of the last read that missed the same write as this stale one.
    fn last_miss(&self, read: &Record) -> Time {
        let misses = self
            .records
            .iter()
            .filter(|other| first_missed_commit(other) == first_missed_commit(read));
        misses
            .map(|other| other.ended_at())
            .fold(read.ended_at(), Time::max)
    }

    fn count_before(&self, time: Time) -> usize {
        self.records
            .partition_point(|record| record.started_at < time)
    }

    /// The time from the read that probably brought the old version to the cache of the `featured`
    /// read, to the first fresh read there after `last_stale`. Either is left out if it is further
    /// away than the staleness lasted.
    fn frame(&self, write: &Record, featured: Option<&Record>, last_stale: Time) -> Frame {
        let radius = last_stale.since(write.started_at).max(MIN_SEARCH_RADIUS);
        let earliest = write.started_at.earlier_by(radius);
        let latest = last_stale + radius;
        let is_local_read = |record: &Record| {
            let is_successful_read = !record.is_write() && record.failure().is_none();
            is_successful_read && featured.is_none_or(|read| record.location == read.location)
        };

        let filling_read = self.records[..self.count_before(write.started_at)]
            .iter()
            .rev()
            .take_while(|record| record.started_at >= earliest)
            .find(|record| is_local_read(record));
        let from = filling_read.unwrap_or(&write).started_at;

        let first_later = self
            .records
            .partition_point(|record| record.started_at <= last_stale);
        let fresh_read = self.records[first_later..]
            .iter()
            .take_while(|record| record.started_at <= latest)
            .find(|record| is_local_read(record) && first_missed_commit(record).is_none())
            .filter(|read| read.ended_at() <= latest);
        let until = fresh_read.map_or(last_stale, |read| read.ended_at());

        let margin = Duration::from_nanos(until.since(from).as_nanos() / MARGIN_DIVISOR);
        Frame {
            period: Period {
                from: from.earlier_by(margin),
                until: until + margin,
            },
            ends_fresh: fresh_read.is_some(),
        }
    }
}
