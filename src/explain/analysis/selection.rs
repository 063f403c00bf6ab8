//! Picks a few representative stale reads from a trial that may have thousands.
//!
//! Counts and percentiles use sampling weights. For example, if three reads are stale by 5, 30, and
//! 50 ms and have weights 100, 1, and 1, the median is the 5 ms read.

use std::cmp::Reverse;

use edgelag_base::{Duration, KeyId, LocationIx, NamespaceIx, Time};
use edgelag_sim::oracle::Cause;
use edgelag_sim::{History, Record};

/// Filters and options for choosing which reads to explain.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct ReadSelector {
    /// Restricts the selection to one namespace.
    pub namespace: Option<NamespaceIx>,
    /// Restricts the selection to one client location.
    pub location: Option<LocationIx>,
    /// Restricts the selection to one key.
    pub key: Option<KeyId>,
    /// Selects the read that started at this time, falling back to the nearest stale read.
    pub at: Option<Time>,
    /// Widens `at` to the range `at..at + resolution`, since a trace file may only have one-second
    /// timestamps.
    pub resolution: Duration,
    /// Selects one typical read per cause. The default selection is a typical read, the stalest
    /// read, and one read per remaining cause.
    pub each_cause: bool,
}

/// Why a read was selected.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SelectionReason {
    /// The stalest read.
    Worst,
    /// A typical read for the main cause of staleness. See [`pick_typical`].
    Typical,
    /// A typical read for the given cause.
    ForCause(Cause),
    /// The read started at the requested time.
    Requested,
    /// No matching read started at the requested time, and this stale read is the closest.
    Nearest,
}

/// A stale read chosen for explanation.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct SelectedRead {
    /// An index into the history's records.
    pub record: usize,
    /// Why this read was chosen.
    pub reason: SelectionReason,
    /// The weighted count of stale reads that this read was chosen from.
    pub among: u64,
}

/// The result of applying a selector to a history.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum SelectedReads {
    /// The stale reads to explain.
    Stale(Vec<SelectedRead>),
    /// The history index of the read at the requested time, which turned out to be fresh.
    Fresh(usize),
    /// The selector matched this many reads, but none was stale.
    NoneStale(usize),
}

/// Slack for matching a requested time, since printed times are rounded.
pub(super) const TIME_TOLERANCE: Duration = Duration::from_nanos(500_000);

impl SelectedRead {
    fn new(record: usize, reason: SelectionReason, candidates: &[StaleRecord]) -> SelectedRead {
        SelectedRead {
            record,
            reason,
            among: total_weight(candidates),
        }
    }
}

impl ReadSelector {
    /// Yields each successful matching read with its history index. Skips zero-weight reads.
    fn matching<'h>(&self, history: &'h History) -> impl Iterator<Item = (usize, &'h Record)> {
        history
            .records
            .iter()
            .enumerate()
            .filter(|&(position, record)| {
                self.covers(record) && record.failure().is_none() && history.weight(position) > 0
            })
    }

    /// Returns the gap between `time` and the read's start, or zero if the read started less than
    /// `resolution` after `time`.
    fn distance(&self, read: &Record, time: Time) -> Duration {
        if read.started_at < time {
            return time.since(read.started_at);
        }

        let later_by = read.started_at.since(time);
        if later_by < self.resolution {
            Duration::ZERO
        } else {
            later_by
        }
    }

    /// Returns true if `record` is a completed, measured read that passes every filter. Ignores
    /// `at`.
    pub(super) fn covers(&self, record: &Record) -> bool {
        !record.is_write()
            && !record.is_pending()
            && record.measured
            && self.matches_filters(record)
    }

    /// Returns true if `record` passes the namespace, location, and key filters.
    pub(super) fn matches_filters(&self, record: &Record) -> bool {
        self.namespace
            .is_none_or(|namespace| namespace == record.namespace)
            && self
                .location
                .is_none_or(|location| location == record.location)
            && self.key.is_none_or(|key| key == record.key)
    }
}

/// A weighted stale read that sorts by staleness.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct StaleRecord {
    stale_by: Duration,
    /// An index into the history's records.
    record: usize,
    weight: u64,
}

/// Returns the stale reads that match `selector`, least stale first.
fn stale_records(history: &History, selector: &ReadSelector) -> Vec<StaleRecord> {
    let mut stale = Vec::new();
    for (record, read) in selector.matching(history) {
        if let Some(stale_by) = read.stale_by() {
            let weight = history.weight(record);
            stale.push(StaleRecord {
                stale_by,
                record,
                weight,
            });
        }
    }
    stale.sort_unstable();
    stale
}

/// Chooses which reads in `history` to explain.
pub fn pick(history: &History, selector: &ReadSelector) -> SelectedReads {
    let stale = stale_records(history, selector);

    let selection = match selector.at {
        Some(time) => select_by_time(history, &stale, selector, time),
        None if stale.is_empty() => None,
        None => Some(SelectedReads::Stale(select_stale(
            history, &stale, selector,
        ))),
    };
    selection.unwrap_or_else(|| SelectedReads::NoneStale(selector.matching(history).count()))
}

/// Picks a representative stale read, or returns `None` if no read is stale.
///
/// Candidates come from the main cause (lost writes if there are any, otherwise the most frequent
/// cause) and fall within its interquartile range of staleness. The lowest `penalty` wins, which
/// lets each caller favor reads that suit its chart.
pub fn pick_typical<P: Ord>(
    history: &History,
    penalty: impl Fn(&Record) -> P,
) -> Option<SelectedRead> {
    let stale = stale_records(history, &ReadSelector::default());
    let (_, reads) = group_by_cause(history, &stale).into_iter().next()?;
    Some(SelectedRead::new(
        typical(history, &reads, penalty),
        SelectionReason::Typical,
        &stale,
    ))
}

/// Groups reads by cause, keeping each group sorted. As in the summary, lost writes come first,
/// then the other causes by descending frequency.
fn group_by_cause(history: &History, stale: &[StaleRecord]) -> Vec<(Cause, Vec<StaleRecord>)> {
    let mut groups = Vec::new();
    for cause in Cause::ALL {
        let mut reads = stale.to_vec();
        reads.retain(|read| history.records[read.record].cause() == Some(cause));
        if !reads.is_empty() {
            groups.push((cause, reads));
        }
    }
    groups.sort_by_cached_key(|(cause, reads)| Reverse((cause.is_loss(), total_weight(reads))));
    groups
}

/// Returns the history index of the lowest-penalty read in the weighted interquartile range. Ties
/// go to the read closest to the median.
fn typical<P: Ord>(
    history: &History,
    sorted: &[StaleRecord],
    penalty: impl Fn(&Record) -> P,
) -> usize {
    let total = u128::from(total_weight(sorted));
    let mut percentiles = (25..=75_u128).peekable();

    let mut candidates = Vec::new();
    let mut sum = 0;
    for read in sorted {
        sum += u128::from(read.weight);
        while let Some(percent) = percentiles.next_if(|percent| percent * total <= 100 * sum) {
            candidates.push((
                penalty(&history.records[read.record]),
                percent.abs_diff(50),
                read.record,
            ));
        }
    }

    let (_, _, record) = candidates.into_iter().min().expect("there is a stale read");
    record
}

/// Selects a read that started at `time`, preferring a stale one. Falls back to the nearest stale
/// read.
fn select_by_time(
    history: &History,
    stale: &[StaleRecord],
    selector: &ReadSelector,
    time: Time,
) -> Option<SelectedReads> {
    let nearest_stale = stale
        .iter()
        .map(|read| {
            (
                selector.distance(&history.records[read.record], time),
                read.record,
            )
        })
        .min();
    let is_exact = nearest_stale.is_some_and(|(distance, _)| distance <= TIME_TOLERANCE);

    if !is_exact {
        let nearest = selector
            .matching(history)
            .map(|(record, read)| (selector.distance(read, time), record))
            .min();
        if let Some((distance, record)) = nearest
            && distance <= TIME_TOLERANCE
        {
            return Some(SelectedReads::Fresh(record));
        }
    }

    let (_, record) = nearest_stale?;
    let reason = if is_exact {
        SelectionReason::Requested
    } else {
        SelectionReason::Nearest
    };
    Some(SelectedReads::Stale(vec![SelectedRead::new(
        record, reason, stale,
    )]))
}

/// Selects a typical read per cause, plus the stalest read unless `each_cause` is set. `stale` must
/// be sorted and nonempty.
fn select_stale(
    history: &History,
    stale: &[StaleRecord],
    selector: &ReadSelector,
) -> Vec<SelectedRead> {
    // Prefer reads that missed only one write, since they are the easiest to explain.
    let pick_for_cause = |(cause, reads): (Cause, Vec<StaleRecord>)| {
        SelectedRead::new(
            typical(history, &reads, |read| read.versions_behind() > 1),
            SelectionReason::ForCause(cause),
            &reads,
        )
    };
    let mut picks: Vec<SelectedRead> = group_by_cause(history, stale)
        .into_iter()
        .map(pick_for_cause)
        .collect();
    if selector.each_cause {
        return picks;
    }
    picks[0] = SelectedRead::new(picks[0].record, SelectionReason::Typical, stale);

    // If several reads tie for stalest, take the first.
    let max_staleness = stale[stale.len() - 1].stale_by;
    let worst = stale[stale.partition_point(|read| read.stale_by < max_staleness)].record;
    if picks.iter().all(|pick| pick.record != worst) {
        picks.insert(1, SelectedRead::new(worst, SelectionReason::Worst, stale));
    }
    picks
}

fn total_weight<'a>(reads: impl IntoIterator<Item = &'a StaleRecord>) -> u64 {
    reads.into_iter().map(|read| read.weight).sum()
}

/// Returns the index of the lower weighted median, given the weights of a sorted sequence. Returns
/// 0 for empty input.
pub(super) fn weighted_median(mut weights: impl Iterator<Item = u64> + Clone) -> usize {
    let half = weights.clone().sum::<u64>().div_ceil(2);
    let mut sum = 0;
    let reaches_half = |weight| {
        sum += weight;
        sum >= half
    };
    weights.position(reaches_half).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use edgelag_base::{ClientGroupIx, Version};
    use edgelag_model::workload::OpKind;
    use edgelag_sim::oracle::ClientId;
    use edgelag_sim::{RecordState, Staleness};

    fn at(millis: u64) -> Time {
        Time::ZERO + Duration::from_millis(millis)
    }

    fn read(started_at: u64, stale_by: u64, cause: Option<Cause>) -> Record {
        let client_group = ClientGroupIx(0);
        let home = LocationIx(0);
        let staleness = cause.map(|cause| Staleness {
            behind: 1,
            first_missed: at(started_at - stale_by),
            cause,
        });
        Record {
            client: ClientId {
                client_group,
                home,
                number: 0,
            },
            namespace: NamespaceIx(0),
            location: LocationIx(0),
            key: KeyId(0),
            kind: OpKind::Read,
            is_part_of_update: false,
            measured: true,
            overlaps_at_end: false,
            started_at: at(started_at),
            state: RecordState::Read {
                at: at(started_at),
                version: Version::present(1),
                staleness,
            },
        }
    }

    fn history() -> History {
        let edge = Some(Cause::EdgeCache);
        let behind = Some(Cause::ReplicaBehind);
        let reads = [
            (100, 30, edge),
            (200, 50, edge),
            (300, 0, None),
            (400, 50, edge),
            (500, 5, behind),
        ];
        let records = reads
            .map(|(started_at, stale_by, cause)| read(started_at, stale_by, cause))
            .into();
        History {
            records,
            ..History::default()
        }
    }

    fn picked(selector: &ReadSelector) -> Vec<(usize, SelectionReason)> {
        match pick(&history(), selector) {
            SelectedReads::Stale(picks) => picks
                .iter()
                .map(|pick| (pick.record, pick.reason))
                .collect(),
            other => panic!("{other:?}"),
        }
    }

    /// Checks that one typical read is picked per cause. The edge cache reads are stale by 30, 50,
    /// and 50 ms, so the median read is also the stalest.
    #[test]
    fn picks_typical_read_per_cause() {
        let replica = (4, SelectionReason::ForCause(Cause::ReplicaBehind));
        assert_eq!(
            picked(&ReadSelector::default()),
            [(1, SelectionReason::Typical), replica]
        );
        let each = ReadSelector {
            each_cause: true,
            ..ReadSelector::default()
        };
        assert_eq!(
            picked(&each),
            [(1, SelectionReason::ForCause(Cause::EdgeCache)), replica]
        );
    }

    /// Checks that the typical read is the weighted median. Reads that are stale by 5, 30, and 50
    /// ms have weights 100, 1, and 1. A second 50 ms read has weight 0 (simulated but not
    /// measured).
    #[test]
    fn sampled_trial_picks_weighted_median_first() {
        let sample = History {
            weights: vec![1, 0, 1, 1, 100],
            ..history()
        };
        let SelectedReads::Stale(picks) = pick(&sample, &ReadSelector::default()) else {
            panic!("reads are stale");
        };

        let picks = picks
            .iter()
            .map(|pick| (pick.record, pick.reason, pick.among));
        assert_eq!(
            picks.collect::<Vec<_>>(),
            [
                (4, SelectionReason::Typical, 102),
                (3, SelectionReason::Worst, 102),
                (0, SelectionReason::ForCause(Cause::EdgeCache), 2)
            ]
        );
    }

    #[test]
    fn time_selects_exact_or_nearest_stale_read() {
        let at_time = |millis| ReadSelector {
            at: Some(at(millis)),
            ..ReadSelector::default()
        };
        assert_eq!(picked(&at_time(400)), [(3, SelectionReason::Requested)]);
        assert_eq!(picked(&at_time(460)), [(4, SelectionReason::Nearest)]);
        assert_eq!(picked(&at_time(310)), [(3, SelectionReason::Nearest)]);
        assert_eq!(pick(&history(), &at_time(300)), SelectedReads::Fresh(2));
        let in_period = ReadSelector {
            resolution: Duration::from_millis(60),
            ..at_time(250)
        };
        assert_eq!(pick(&history(), &in_period), SelectedReads::Fresh(2));
        let elsewhere = ReadSelector {
            location: Some(LocationIx(1)),
            ..at_time(300)
        };
        assert_eq!(pick(&history(), &elsewhere), SelectedReads::NoneStale(0));
    }
}
