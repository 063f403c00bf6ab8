//! Chooses the part of a trial that a recording shows by default: a write, and the reads that miss
//! it elsewhere.

use itertools::Itertools;

use edgelag_base::{Duration, KeyId, LocationIx, NamespaceIx, Time};
use edgelag_explain::{ReadSelector, pick_typical};
use edgelag_sim::{FailedFlow, History, Record};

use super::period::Period;

/// A part of a trial, seen from one key.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Story {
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
    pub(super) begun: Time,
}

impl FeaturedRead {
    pub(super) fn from_selector(selector: ReadSelector) -> Option<FeaturedRead> {
        Some(FeaturedRead {
            location: selector.location?,
            begun: selector.at?,
        })
    }
}

impl Story {
    fn new(write: &Record, period: Period, read: Option<&Record>) -> Story {
        Story {
            namespace: write.namespace,
            key: write.key,
            period,
            read: read.map(|read| FeaturedRead {
                location: read.location,
                begun: read.begun,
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
const MIN_LENGTH: Duration = Duration::from_secs(1);

/// Frames a typical stale read, or else the first measured write. Returns `None` without either.
pub(super) fn choose(history: &History) -> Option<Story> {
    let by_key = history
        .records
        .iter()
        .into_group_map_by(|record| (record.namespace, record.key));
    let key_of = |record: &Record| KeyHistory::new(by_key[&(record.namespace, record.key)].clone());

    // A map shows most if the write comes from elsewhere, and the reader gets it in the end.
    let penalty = |read: &Record| {
        let key = key_of(read);
        let write = key.write_before(read).expect("a stale read missed a write");
        let Frame { period, ends_fresh } = key.frame(write, Some(read), key.last_miss(read));
        let operations = key.count_before(period.until) - key.count_before(period.from);
        (
            write.location == read.location,
            !ends_fresh,
            operations.abs_diff(PREFERRED_OPERATIONS),
        )
    };
    if let Some(pick) = pick_typical(history, penalty) {
        let read = &history.records[pick.record];
        let key = key_of(read);
        return key.story(read, key.last_miss(read));
    }

    let (_, write) = history
        .records
        .iter()
        .enumerate()
        .find(|&(position, write)| {
            write.measured && write.committed().is_some() && history.weight(position) > 0
        })?;
    let frame = key_of(write).frame(write, None, write.committed()?);
    Some(Story::new(write, frame.period, None))
}

/// Frames a read and the first write that it missed, or else the last write before it.
pub(super) fn around(history: &History, read: &Record) -> Option<Story> {
    KeyHistory::new(history.of_key(read.namespace, read.key)).story(read, read.ended())
}

/// Frames the last stale read of a failed flow, if it has one.
pub(super) fn around_flow(history: &History, flow: &FailedFlow) -> Option<Story> {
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
        records.sort_by_key(|record| record.begun);
        KeyHistory { records }
    }

    fn story(&self, read: &Record, last_stale: Time) -> Option<Story> {
        let write = self.write_before(read)?;
        Some(Story::new(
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
                Some(committed) => write.committed() == Some(committed),
                None => write.writes() && write.begun < read.begun,
            })
    }

    /// Returns the end of the last read that missed the same write as this stale one.
    fn last_miss(&self, read: &Record) -> Time {
        let misses = self
            .records
            .iter()
            .filter(|other| first_missed_commit(other) == first_missed_commit(read));
        misses
            .map(|other| other.ended())
            .fold(read.ended(), Time::max)
    }

    fn count_before(&self, time: Time) -> usize {
        self.records.partition_point(|record| record.begun < time)
    }

    /// The time from the read that probably brought the old version to the cache of the `featured`
    /// read, to the first fresh read there after `last_stale`. Either is left out if it is further
    /// away than the staleness lasted.
    fn frame(&self, write: &Record, featured: Option<&Record>, last_stale: Time) -> Frame {
        let reach = last_stale.since(write.begun).max(MIN_LENGTH);
        let earliest = write.begun.earlier_by(reach);
        let latest = last_stale + reach;
        let is_neighbor = |record: &Record| {
            let is_answered_read = !record.writes() && record.failure().is_none();
            is_answered_read && featured.is_none_or(|read| record.location == read.location)
        };

        let filling_read = self.records[..self.count_before(write.begun)]
            .iter()
            .rev()
            .take_while(|record| record.begun >= earliest)
            .find(|record| is_neighbor(record));
        let from = filling_read.unwrap_or(&write).begun;

        let first_later = self
            .records
            .partition_point(|record| record.begun <= last_stale);
        let fresh_read = self.records[first_later..]
            .iter()
            .take_while(|record| record.begun <= latest)
            .find(|record| is_neighbor(record) && first_missed_commit(record).is_none())
            .filter(|read| read.ended() <= latest);
        let until = fresh_read.map_or(last_stale, |read| read.ended());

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
