//! Chooses the part of a trial that a recording shows by default: a write, and the reads that miss
//! it elsewhere.

use std::collections::BTreeMap;

use edgelag_core::base::{KeyId, LocationIx, NamespaceIx, Span, Time};
use edgelag_core::truth::Cause;
use edgelag_world::{History, Outcome, Record};

/// A part of a trial, seen from one key.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Story {
    pub(super) namespace: NamespaceIx,
    pub(super) key: KeyId,
    pub(super) from: Time,
    pub(super) until: Time,
    /// The location and start of the read to show first.
    pub(super) read: Option<(LocationIx, Time)>,
}

/// The preferred number of operations: enough to see the normal case too, and few enough to follow
/// each one.
const PREFERRED_OPERATIONS: usize = 24;
/// A story is best with at least this many stale reads elsewhere: a single one could seem to be an
/// accident.
const PREFERRED_STALE_READS: usize = 3;
/// The recording starts and ends with a pause of this fraction of its length.
const MARGIN: u64 = 24;

/// How instructive a story is; lower is better.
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

/// Chooses the most instructive write of a history, and the time around it; `None` if no write was
/// measured.
pub(super) fn choose(history: &History) -> Option<Story> {
    let mut keys: BTreeMap<(NamespaceIx, KeyId), Vec<&Record>> = BTreeMap::new();
    for record in &history.records {
        keys.entry((record.namespace, record.key))
            .or_default()
            .push(record);
    }
    // A retry can be recorded before an earlier operation.
    for records in keys.values_mut() {
        records.sort_by_key(|record| record.begun);
    }
    let cause = most_frequent_cause(history);
    let stories = keys.values().flat_map(|records| stories(records, cause));
    stories
        .min_by_key(|(score, _)| *score)
        .map(|(_, story)| story)
}

/// The time around a read and the first write that it missed; if it missed none, the last write
/// before it.
pub(super) fn around(history: &History, read: &Record) -> Option<Story> {
    let Record {
        namespace,
        key,
        location,
        begun,
        ..
    } = *read;
    let mut records: Vec<&Record> = history.records.iter().collect();
    records.retain(|record| (record.namespace, record.key) == (namespace, key));
    records.sort_by_key(|record| record.begun);
    let write = records.iter().rfind(|write| match read.outcome {
        Outcome::Read {
            behind: 1..,
            first_missed: at,
        } => write.outcome == Outcome::Write { committed: at },
        _ => write.writes() && write.begun < begun,
    })?;
    let (from, until, _) = period(&records, write, Some(read), read.ended);
    Some(Story {
        namespace,
        key,
        from,
        until,
        read: Some((location, begun)),
    })
}

fn most_frequent_cause(history: &History) -> Option<Cause> {
    let count = |cause: &Cause| {
        history
            .records
            .iter()
            .filter(|record| record.cause == Some(*cause))
            .count()
    };
    Cause::ALL.into_iter().max_by_key(count)
}

/// How instructive a story is; lower is better: its rank, how much it lacks or has too much of, and
/// its start.
type Score = (Rank, usize, Time);

/// The stories of a key, one for each measured write. The records are those of the key, in the
/// order of their start.
fn stories<'a>(
    records: &'a [&'a Record],
    cause: Option<Cause>,
) -> impl Iterator<Item = (Score, Story)> + 'a {
    let mut missed: BTreeMap<Time, Vec<&Record>> = BTreeMap::new();
    for read in records {
        if let Outcome::Read {
            behind: 1..,
            first_missed,
        } = read.outcome
        {
            missed.entry(first_missed).or_default().push(read);
        }
    }
    records
        .iter()
        .filter(|record| record.measured)
        .filter_map(move |write| {
            let Outcome::Write { committed } = write.outcome else {
                return None;
            };
            if committed == Time::NEVER {
                return None;
            }
            let reads = missed.get(&committed).map_or(&[][..], Vec::as_slice);
            let rank_of = |read: &Record| match read.location == write.location {
                true => Rank::SameLocation,
                false if read.cause == cause => Rank::Typical,
                false => Rank::Elsewhere,
            };
            let rank = reads
                .iter()
                .map(|read| rank_of(read))
                .min()
                .unwrap_or(Rank::Fresh);
            // The most overdue one shows best that time does not help until the entry expires.
            let typical = || reads.iter().filter(|read| rank_of(read) == rank);
            let read = typical().next_back().copied();
            let last = reads.last().map_or(committed, |read| read.ended);
            let (from, until, is_complete) = period(records, write, read, last);
            let operations = records.partition_point(|record| record.begun < until)
                - records.partition_point(|record| record.begun < from);
            let lacking =
                PREFERRED_STALE_READS.saturating_sub(typical().count()) + usize::from(!is_complete);
            let difference =
                operations.abs_diff(PREFERRED_OPERATIONS) + lacking * PREFERRED_OPERATIONS / 2;
            let (namespace, key) = (write.namespace, write.key);
            let read = read.map(|read| (read.location, read.begun));
            Some((
                (rank, difference, from),
                Story {
                    namespace,
                    key,
                    from,
                    until,
                    read,
                },
            ))
        })
}

/// The time around a write: from the read that probably brought the old version to the cache of the
/// stale `read`, to the first read there that returns the write. Both are left out if they are too
/// far away. Also returns whether the latter is included.
fn period(
    records: &[&Record],
    write: &Record,
    read: Option<&Record>,
    last: Time,
) -> (Time, Time, bool) {
    let length = last.since(write.begun).max(MIN_LENGTH);
    let (earliest, latest) = (write.begun.earlier_by(length), last + length);
    let at_reader = |record: &&&Record| {
        !record.writes()
            && record.failure.is_none()
            && read.is_none_or(|read| record.location == read.location)
    };
    let first_later = records.partition_point(|record| record.begun <= last);
    let write_position = records.partition_point(|record| record.begun < write.begun);
    let before = records[..write_position]
        .iter()
        .rev()
        .take_while(|record| record.begun >= earliest);
    let before = before.filter(at_reader).map(|read| read.begun).next();
    let is_fresh = |record: &&&Record| matches!(record.outcome, Outcome::Read { behind: 0, .. });
    let mut later = records[first_later..]
        .iter()
        .take_while(|record| record.begun <= latest)
        .filter(at_reader);
    let after = later.find(is_fresh).map(|read| read.ended);
    let from = before.unwrap_or(write.begun);
    let after = after.filter(|&ended| ended <= latest);
    let until = after.unwrap_or(last);
    let margin = Span::from_nanos(until.since(from).as_nanos() / MARGIN);
    (from.earlier_by(margin), until + margin, after.is_some())
}

/// The length of a story without stale reads: one second, so that its messages are seen.
const MIN_LENGTH: Span = Span::from_nanos(1_000_000_000);
