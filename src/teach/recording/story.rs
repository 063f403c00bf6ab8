//! Chooses the part of a trial that a recording shows by default: a write, and the reads that miss
//! it elsewhere.

use std::collections::BTreeMap;

use edgelag_base::{Duration, KeyId, LocationIx, NamespaceIx, Time};
use edgelag_sim::oracle::Cause;
use edgelag_sim::{History, Record};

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
/// A story is best with at least this many stale reads elsewhere: a single one could seem to be an
/// accident.
const PREFERRED_STALE_READS: usize = 3;
/// The recording starts and ends with a pause of its length divided by this number.
const MARGIN_DIVISOR: u64 = 24;
/// The length of a story without stale reads: one second, so that its messages are seen.
const MIN_LENGTH: Duration = Duration::from_nanos(1_000_000_000);

/// Which reads miss the write of a story, the most instructive kind first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Rank {
    /// A read at another location than the write is stale, with the most frequent cause.
    Typical,
    /// As above, with another cause.
    Elsewhere,
    /// Only reads at the location of the write are stale.
    SameLocation,
    /// No read misses the write.
    Fresh,
}

impl Rank {
    fn new(stale_read: &Record, write: &Record, usual_cause: Option<Cause>) -> Rank {
        if stale_read.location == write.location {
            Rank::SameLocation
        } else if stale_read.cause() == usual_cause {
            Rank::Typical
        } else {
            Rank::Elsewhere
        }
    }
}

/// How instructive a story is. Lower is better, and earlier fields decide first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Score {
    rank: Rank,
    /// How much the story lacks or has too much of, in operations.
    penalty: usize,
    start: Time,
}

/// A story that could be shown.
struct Candidate {
    score: Score,
    story: Story,
}

/// Chooses the most instructive write of a history, and the time around it; `None` if no write was
/// measured.
pub(super) fn choose(history: &History) -> Option<Story> {
    let mut by_key: BTreeMap<(NamespaceIx, KeyId), Vec<&Record>> = BTreeMap::new();
    for (position, record) in history.records.iter().enumerate() {
        // Outside the sampling windows, caches are still filling, or nobody reads.
        if history.weight(position) == 0 {
            continue;
        }
        by_key
            .entry((record.namespace, record.key))
            .or_default()
            .push(record);
    }

    let usual_cause = most_frequent_cause(history);
    let best = by_key
        .into_values()
        .flat_map(|records| KeyHistory::new(records).candidates(usual_cause))
        .min_by_key(|candidate| candidate.score)?;
    Some(best.story)
}

/// The time around a read and the first write that it missed; if it missed none, the last write
/// before it.
pub(super) fn around(history: &History, read: &Record) -> Option<Story> {
    let records = history
        .records
        .iter()
        .filter(|record| record.namespace == read.namespace && record.key == read.key);
    let key = KeyHistory::new(records.collect());

    let write = key
        .records
        .iter()
        .rfind(|write| match first_missed_commit(read) {
            Some(committed) => write.committed() == Some(committed),
            None => write.writes() && write.begun < read.begun,
        })?;
    let frame = key.frame(write, Some(read), read.ended());
    Some(Story::new(write, frame.period, Some(read)))
}

fn most_frequent_cause(history: &History) -> Option<Cause> {
    Cause::ALL.into_iter().max_by_key(|&cause| {
        history
            .records
            .iter()
            .filter(|record| record.cause() == Some(cause))
            .count()
    })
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

    fn count_before(&self, time: Time) -> usize {
        self.records.partition_point(|record| record.begun < time)
    }

    /// One story for each measured write that committed.
    fn candidates(&self, usual_cause: Option<Cause>) -> Vec<Candidate> {
        let mut stale_reads: BTreeMap<Time, Vec<&Record>> = BTreeMap::new();
        for record in &self.records {
            if let Some(committed) = first_missed_commit(record) {
                stale_reads.entry(committed).or_default().push(record);
            }
        }

        let mut candidates = Vec::new();
        for write in &self.records {
            let Some(committed) = write.committed() else {
                continue;
            };
            if write.measured {
                let reads = stale_reads.get(&committed).map_or(&[][..], Vec::as_slice);
                candidates.push(self.candidate(write, committed, reads, usual_cause));
            }
        }
        candidates
    }

    /// The story of a write and the `stale_reads` that missed it.
    fn candidate(
        &self,
        write: &Record,
        committed: Time,
        stale_reads: &[&Record],
        usual_cause: Option<Cause>,
    ) -> Candidate {
        let rank_of = |read: &Record| Rank::new(read, write, usual_cause);
        let best_rank = stale_reads.iter().map(|read| rank_of(read)).min();
        let rank = best_rank.unwrap_or(Rank::Fresh);
        let mut best_reads = stale_reads.to_vec();
        best_reads.retain(|read| rank_of(read) == rank);

        // The latest read shows best that time does not help until the entry expires.
        let featured = best_reads.last().copied();
        let last_stale = stale_reads.last().map_or(committed, |read| read.ended());
        let Frame { period, ends_fresh } = self.frame(write, featured, last_stale);

        // Each read that the story lacks weighs as much as half of the preferred length.
        let mut lacking_reads = PREFERRED_STALE_READS.saturating_sub(best_reads.len());
        if !ends_fresh {
            lacking_reads += 1;
        }
        let operations = self.count_before(period.until) - self.count_before(period.from);
        let penalty =
            operations.abs_diff(PREFERRED_OPERATIONS) + lacking_reads * PREFERRED_OPERATIONS / 2;

        Candidate {
            score: Score {
                rank,
                penalty,
                start: period.from,
            },
            story: Story::new(write, period, featured),
        }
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
