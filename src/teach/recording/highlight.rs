//! Picks the default key and time window for a recording.
//!
//! A whole trial is too long to animate, so this module looks for a short excerpt with one write
//! and the remote reads that miss it.

use itertools::Itertools;

use edgelag_base::{Duration, KeyId, LocationIx, NamespaceIx, Time};
use edgelag_explain::pick_typical;
use edgelag_sim::{FailedFlow, History, Record};

use super::period::Period;

/// The key and time window to record.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Highlight {
    pub(super) namespace: NamespaceIx,
    pub(super) key: KeyId,
    pub(super) period: Period,
    /// The read that is selected when the replay opens.
    pub(super) read: Option<FeaturedRead>,
}

/// Identifies a recorded read by its location and start time.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct FeaturedRead {
    pub(super) location: LocationIx,
    pub(super) started_at: Time,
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

/// The target operation count for a highlight: enough to contrast stale reads with normal ones, but
/// few enough for a viewer to follow.
const PREFERRED_OPERATIONS: usize = 24;
/// A window is padded on each side by `1 / MARGIN_DIVISOR` of its length.
const MARGIN_DIVISOR: u64 = 24;
/// The minimum time to search on each side of a window for surrounding reads. One second leaves
/// room to show messages even when no read is stale.
const MIN_SEARCH_RADIUS: Duration = Duration::from_secs(1);

/// Picks a highlight around a typical stale read, falling back to the first committed write after
/// the warm-up. Returns `None` if there is neither.
pub(super) fn choose(history: &History) -> Option<Highlight> {
    let by_key = history
        .records
        .iter()
        .into_group_map_by(|record| (record.namespace, record.key));
    let history_for =
        |record: &Record| KeyHistory::new(by_key[&(record.namespace, record.key)].clone());

    // Prefer a read that missed a write from another location and is followed by a fresh read,
    // since that makes the most informative replay.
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

/// Builds a highlight that spans `read` and the first write it missed. For a fresh read, uses the
/// preceding write instead.
pub(super) fn around(history: &History, read: &Record) -> Option<Highlight> {
    KeyHistory::new(history.records_for_key(read.namespace, read.key))
        .highlight(read, read.ended_at())
}

/// Builds a highlight around a failed flow's last stale read, if any.
pub(super) fn around_flow(history: &History, flow: &FailedFlow) -> Option<Highlight> {
    let read = flow
        .attempts
        .iter()
        .flatten()
        .rfind(|attempt| attempt.staleness().is_some())?;
    around(history, read)
}

/// Returns the commit time of the first write that `record` missed, or `None` if it isn't a stale
/// read.
fn first_missed_commit(record: &Record) -> Option<Time> {
    record.staleness().map(|stale| stale.first_missed)
}

/// A time window around a write.
struct Frame {
    period: Period,
    /// Whether the window ends with a fresh read.
    ends_fresh: bool,
}

/// One key's operations, sorted by start time.
struct KeyHistory<'a> {
    records: Vec<&'a Record>,
}

impl<'a> KeyHistory<'a> {
    fn new(mut records: Vec<&'a Record>) -> KeyHistory<'a> {
        // Retries can appear out of order in the history.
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

    /// Returns the latest end time among stale reads with the same first missed write as `read`.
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

    /// Computes a window from `write` to `last_stale`, extended by up to one read on each side for
    /// context.
    ///
    /// The context reads are the last read before the write, which probably cached the old version,
    /// and the first fresh read after `last_stale`. If `featured` is set, both must be at the
    /// featured read's location. The search in each direction is limited to the original window's
    /// length or `MIN_SEARCH_RADIUS`, whichever is longer.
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
