//! Selects the reads to explain.

use std::cmp::Reverse;

use edgelag_base::{Duration, KeyId, LocationIx, NamespaceIx, Time};
use edgelag_sim::oracle::Cause;
use edgelag_sim::{History, Record};

/// The criteria of selection.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct ReadSelector {
    /// Only reads of this namespace.
    pub namespace: Option<NamespaceIx>,
    /// Only reads from this location.
    pub location: Option<LocationIx>,
    /// Only reads of this key.
    pub key: Option<KeyId>,
    /// The read that started at this time, or else the nearest stale read.
    pub at: Option<Time>,
    /// Reads that started less than this later also match, because a trace may contain whole
    /// seconds only.
    pub resolution: Duration,
    /// One typical read for each cause, instead of a typical one, the most overdue one and one for
    /// each other cause.
    pub each_cause: bool,
}

/// The reason for the selection of a read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SelectionReason {
    /// The most overdue read.
    Worst,
    /// See [`pick_typical`].
    Typical,
    /// The same among the reads with this cause.
    ForCause(Cause),
    /// Selected by its time.
    Requested,
    /// The one nearest to the requested time, at which no matching read started.
    Nearest,
}

/// A selected stale read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct SelectedRead {
    /// The position in the history.
    pub record: usize,
    /// The reason for the selection.
    pub reason: SelectionReason,
    /// The number of stale reads that it was selected from; of a sample, those that it stands for.
    pub among: u64,
}

/// The result of the selection.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum SelectedReads {
    /// Stale reads.
    Stale(Vec<SelectedRead>),
    /// The read at the requested time is not stale; its position in the history.
    Fresh(usize),
    /// No matching read is stale; the number of matching reads.
    NoneStale(usize),
}

/// The tolerance for a requested time, which covers the rounding of printed times.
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
    /// The answered reads that it covers, with their positions in the history.
    fn matching<'h>(&self, history: &'h History) -> impl Iterator<Item = (usize, &'h Record)> {
        history
            .records
            .iter()
            .enumerate()
            .filter(|&(position, record)| {
                self.covers(record) && record.failure().is_none() && history.weight(position) > 0
            })
    }

    /// How far from a time a read began; zero within the resolution after it.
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

    /// Whether a finished read meets all criteria but its time.
    pub(super) fn covers(&self, record: &Record) -> bool {
        !record.is_write()
            && !record.is_pending()
            && record.measured
            && self.matches_filters(record)
    }

    /// Whether an operation has the selected namespace, location and key.
    pub(super) fn matches_filters(&self, record: &Record) -> bool {
        self.namespace
            .is_none_or(|namespace| namespace == record.namespace)
            && self
                .location
                .is_none_or(|location| location == record.location)
            && self.key.is_none_or(|key| key == record.key)
    }
}

/// A stale read of a history. The order is by age of staleness.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct StaleRecord {
    stale_by: Duration,
    /// The position in the history.
    record: usize,
    weight: u64,
}

/// The stale reads that a selector covers, sorted.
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

/// Selects the reads to explain from a history.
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

/// Picks a stale read that illustrates the headline, or returns `None` if no read is stale.
///
/// The candidates have the main cause, and their staleness lies between the quartiles. The one
/// with the lowest `penalty` wins, so each caller can prefer what its picture shows best.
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

/// Groups sorted reads by cause. As in a summary, lost writes come first, then frequent causes.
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

/// Returns the history position of the best read between the quartiles. Ties go to the median.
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

/// The stale read that began at a time, or else the fresh one, or else the nearest stale read.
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

/// Selects from stale reads, which are sorted and not empty.
fn select_stale(
    history: &History,
    stale: &[StaleRecord],
    selector: &ReadSelector,
) -> Vec<SelectedRead> {
    // A read that missed only one write makes the simplest story.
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

    // The first of several equally overdue reads.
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

/// The position of the lower median of sorted items with these weights; 0 without any.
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

    /// The cache's reads are overdue by 30, 50, and 50 ms, so their median is also the worst.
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

    /// The reads that are 5, 30 and 50 ms overdue weigh 100, 1 and 1; the other one lies in a
    /// margin.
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
