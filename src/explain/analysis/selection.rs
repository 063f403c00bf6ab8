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
    /// One typical read for each cause, instead of the most overdue one, a typical one and one for
    /// each other cause.
    pub each_cause: bool,
}

/// The reason for the selection of a read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Reason {
    /// The most overdue read.
    Worst,
    /// The read with the median age of staleness.
    Typical,
    /// A read of one key that is typical in its age of staleness, and in when its value was
    /// fetched.
    TypicalOfKey,
    /// The read with the median age of staleness among those with this cause.
    OfCause(Cause),
    /// Selected by its time.
    Chosen,
    /// The one nearest to the requested time, at which no matching read started.
    Nearest,
}

/// A selected stale read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct SelectedRead {
    /// The position in the history.
    pub record: usize,
    /// The reason for the selection.
    pub reason: Reason,
    /// The number of stale reads that it was selected from; of a sample, those that it stands for.
    pub among: u64,
    /// Whether these are only the reads of a location, a namespace or a key.
    pub is_part: bool,
}

/// The result of the selection.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Selection {
    /// Stale reads.
    Stale(Vec<SelectedRead>),
    /// The read at the requested time is not stale; its position in the history.
    Fresh(usize),
    /// No matching read is stale; the number of matching reads.
    Nothing(usize),
}

/// The tolerance for a requested time, which covers the rounding of printed times.
pub(super) const TIME_TOLERANCE: Duration = Duration::from_nanos(500_000);

impl ReadSelector {
    fn selected(&self, record: usize, reason: Reason, among: &[StaleRecord]) -> SelectedRead {
        SelectedRead {
            record,
            reason,
            among: total_weight(among),
            is_part: self.namespace.is_some() || self.location.is_some() || self.key.is_some(),
        }
    }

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
        if read.begun < time {
            return time.since(read.begun);
        }

        let later_by = read.begun.since(time);
        if later_by < self.resolution {
            Duration::ZERO
        } else {
            later_by
        }
    }

    /// Whether a finished read meets all criteria but its time.
    pub(super) fn covers(&self, record: &Record) -> bool {
        !record.writes() && !record.is_pending() && record.measured && self.has_subject_of(record)
    }

    /// Whether an operation has the selected namespace, location and key.
    pub(super) fn has_subject_of(&self, record: &Record) -> bool {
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
    overdue: Duration,
    /// The position in the history.
    record: usize,
    weight: u64,
}

/// The stale reads that a selector covers, sorted.
fn stale_records(history: &History, selector: &ReadSelector) -> Vec<StaleRecord> {
    let mut stale = Vec::new();
    for (record, read) in selector.matching(history) {
        if let Some(overdue) = read.overdue() {
            let weight = history.weight(record);
            stale.push(StaleRecord {
                overdue,
                record,
                weight,
            });
        }
    }
    stale.sort_unstable();
    stale
}

/// Selects the reads to explain from a history.
pub fn pick(history: &History, selector: &ReadSelector) -> Selection {
    let stale = stale_records(history, selector);

    let selection = match selector.at {
        Some(time) => select_by_time(history, &stale, selector, time),
        None if stale.is_empty() => None,
        None => Some(Selection::Stale(select_stale(history, &stale, selector))),
    };
    selection.unwrap_or_else(|| Selection::Nothing(selector.matching(history).count()))
}

/// Selects a typical stale read from the history of one key. `fetched` gives the time at which the
/// value of a read left the replicas.
///
/// Its chart shows two times: from the fetch to the commit, and from the commit to the read. The
/// median of the second alone can be an extreme of the first.
pub(super) fn pick_typical(
    history: &History,
    fetched: impl Fn(&Record) -> Time,
) -> Option<SelectedRead> {
    let selector = ReadSelector::default();
    let stale = stale_records(history, &selector);

    let mut candidates = middle_half(&stale);
    candidates.sort_by_cached_key(|candidate| {
        let read = &history.records[candidate.record];
        let committed = read.begun.earlier_by(candidate.overdue);
        committed.since(fetched(read))
    });

    let typical = candidates.get(candidates.len() / 2)?;
    Some(selector.selected(typical.record, Reason::TypicalOfKey, &stale))
}

/// Of sorted reads, those at every fifth percentile between the quartiles, by weight.
fn middle_half(reads: &[StaleRecord]) -> Vec<&StaleRecord> {
    let total = total_weight(reads);
    let mut percentiles = (25..=75_u64).step_by(5).peekable();

    let mut found = Vec::new();
    let mut sum = 0;
    for read in reads {
        sum += read.weight;
        while percentiles
            .next_if(|percent| percent * total <= 100 * sum)
            .is_some()
        {
            found.push(read);
        }
    }
    found
}

/// The stale read that began at a time, or else the fresh one, or else the nearest stale read.
fn select_by_time(
    history: &History,
    stale: &[StaleRecord],
    selector: &ReadSelector,
    time: Time,
) -> Option<Selection> {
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
            return Some(Selection::Fresh(record));
        }
    }

    let (_, record) = nearest_stale?;
    let reason = if is_exact {
        Reason::Chosen
    } else {
        Reason::Nearest
    };
    Some(Selection::Stale(vec![
        selector.selected(record, reason, stale),
    ]))
}

/// Selects from stale reads, which are sorted and not empty.
fn select_stale(
    history: &History,
    stale: &[StaleRecord],
    selector: &ReadSelector,
) -> Vec<SelectedRead> {
    let mut picks = Vec::new();

    if !selector.each_cause {
        // The first of several equally overdue reads.
        let longest = stale[stale.len() - 1].overdue;
        let worst = stale[stale.partition_point(|read| read.overdue < longest)].record;
        picks.push(selector.selected(worst, Reason::Worst, stale));

        if median(stale) != worst {
            picks.push(selector.selected(median(stale), Reason::Typical, stale));
        }

        // A sample hardly ever has the most overdue of all reads.
        if history.is_weighted() {
            picks.reverse();
        }
    }

    let mut causes = Cause::ALL;
    if selector.each_cause {
        // The first read decides which fixes are tested.
        causes.sort_by_cached_key(|&cause| {
            let has_cause =
                |read: &&StaleRecord| history.records[read.record].cause() == Some(cause);
            Reverse(total_weight(stale.iter().filter(has_cause)))
        });
    }

    for cause in causes {
        let has_cause = |record: usize| history.records[record].cause() == Some(cause);
        if picks.iter().any(|pick| has_cause(pick.record)) {
            continue;
        }

        let mut with_cause = stale.to_vec();
        with_cause.retain(|read| has_cause(read.record));
        if !with_cause.is_empty() {
            let reason = Reason::OfCause(cause);
            picks.push(selector.selected(median(&with_cause), reason, &with_cause));
        }
    }
    picks
}

/// The position in the history of the lower median of sorted reads.
fn median(reads: &[StaleRecord]) -> usize {
    let position = weighted_median(reads.iter().map(|read| read.weight));
    reads[position].record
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
    use edgelag_base::{PopulationIx, Version};
    use edgelag_model::workload::OpKind;
    use edgelag_sim::oracle::ClientId;
    use edgelag_sim::{RecordState, Staleness};

    fn at(millis: u64) -> Time {
        Time::ZERO + Duration::from_nanos(millis * 1_000_000)
    }

    fn read(begun: u64, overdue: u64, cause: Option<Cause>) -> Record {
        let population = PopulationIx(0);
        let home = LocationIx(0);
        let staleness = cause.map(|cause| Staleness {
            behind: 1,
            first_missed: at(begun - overdue),
            cause,
        });
        Record {
            client: ClientId {
                population,
                home,
                number: 0,
            },
            namespace: NamespaceIx(0),
            location: LocationIx(0),
            key: KeyId(0),
            kind: OpKind::Read,
            measured: true,
            begun: at(begun),
            state: RecordState::Read {
                at: at(begun),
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
            .map(|(begun, overdue, cause)| read(begun, overdue, cause))
            .into();
        History {
            records,
            ..History::default()
        }
    }

    fn picked(selector: &ReadSelector) -> Vec<(usize, Reason)> {
        match pick(&history(), selector) {
            Selection::Stale(picks) => picks
                .iter()
                .map(|pick| (pick.record, pick.reason))
                .collect(),
            other => panic!("{other:?}"),
        }
    }

    /// The reads are overdue by 5, 30, 50 and 50 ms. The worst is the first of the last two, and
    /// the lower median is
    /// 30. The remaining cause is the lagging replica.
    #[test]
    fn picks_the_worst_read_a_typical_one_and_one_of_each_other_cause() {
        let replica = (4, Reason::OfCause(Cause::ReplicaBehind));
        assert_eq!(
            picked(&ReadSelector::default()),
            [(1, Reason::Worst), (0, Reason::Typical), replica]
        );
        let each = ReadSelector {
            each_cause: true,
            ..ReadSelector::default()
        };
        assert_eq!(
            picked(&each),
            [(1, Reason::OfCause(Cause::EdgeCache)), replica]
        );
    }

    /// The reads that are 5, 30 and 50 ms overdue weigh 100, 1 and 1; the other one lies in a
    /// margin.
    #[test]
    fn the_typical_read_of_a_sample_is_the_median_by_weight_and_comes_first() {
        let sample = History {
            weights: vec![1, 0, 1, 1, 100],
            ..history()
        };
        let Selection::Stale(picks) = pick(&sample, &ReadSelector::default()) else {
            panic!("reads are stale");
        };

        let picks = picks
            .iter()
            .map(|pick| (pick.record, pick.reason, pick.among));
        assert_eq!(
            picks.collect::<Vec<_>>(),
            [(4, Reason::Typical, 102), (3, Reason::Worst, 102)]
        );
    }

    #[test]
    fn a_time_selects_the_read_that_started_then_or_the_nearest_stale_read() {
        let at_time = |millis| ReadSelector {
            at: Some(at(millis)),
            ..ReadSelector::default()
        };
        assert_eq!(picked(&at_time(400)), [(3, Reason::Chosen)]);
        assert_eq!(picked(&at_time(460)), [(4, Reason::Nearest)]);
        assert_eq!(picked(&at_time(310)), [(3, Reason::Nearest)]);
        assert_eq!(pick(&history(), &at_time(300)), Selection::Fresh(2));
        let in_period = ReadSelector {
            resolution: Duration::from_nanos(60_000_000),
            ..at_time(250)
        };
        assert_eq!(pick(&history(), &in_period), Selection::Fresh(2));
        let elsewhere = ReadSelector {
            location: Some(LocationIx(1)),
            ..at_time(300)
        };
        assert_eq!(pick(&history(), &elsewhere), Selection::Nothing(0));
    }
}
