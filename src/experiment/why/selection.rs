//! Selects the reads to explain.

use edgelag_core::base::{KeyId, LocationIx, NamespaceIx, Span, Time};
use edgelag_core::truth::Cause;
use edgelag_world::{History, Outcome, Record};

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
    pub resolution: Span,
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
    /// The read with the median age of staleness among those of one key.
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
    /// The number of stale reads that it was selected from.
    pub among: usize,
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
pub const TIME_TOLERANCE: Span = Span::from_nanos(500_000);

impl ReadSelector {
    fn is_part(&self) -> bool {
        self.namespace.is_some() || self.location.is_some() || self.key.is_some()
    }

    fn matches(&self, record: &Record) -> bool {
        self.covers(record) && record.failure.is_none()
    }

    /// Whether a finished read meets all criteria but its time.
    pub fn covers(&self, record: &Record) -> bool {
        matches!(record.outcome, Outcome::Read { .. })
            && record.ended != Time::NEVER
            && record.measured
            && self
                .namespace
                .is_none_or(|namespace| namespace == record.namespace)
            && self
                .location
                .is_none_or(|location| location == record.location)
            && self.key.is_none_or(|key| key == record.key)
    }
}

/// The time between the commit of the first missed write and the start of a stale read.
pub(super) fn overdue(record: &Record) -> Option<Span> {
    match record.outcome {
        Outcome::Read {
            behind,
            first_missed,
        } if behind > 0 => Some(record.begun.since(first_missed)),
        _ => None,
    }
}

/// Selects the reads to explain from a history.
pub fn pick(history: &History, selector: &ReadSelector) -> Selection {
    let reads = || {
        history
            .records
            .iter()
            .enumerate()
            .filter(|(_, record)| selector.matches(record))
    };
    let mut stale: Vec<(Span, usize)> = reads()
        .filter_map(|(index, record)| Some((overdue(record)?, index)))
        .collect();
    stale.sort();
    if let Some(at) = selector.at {
        let distance = |record: &Record| {
            let later_by = record.begun.since(at);
            let later_by = if later_by < selector.resolution {
                Span::ZERO
            } else {
                later_by
            };
            later_by.max(at.since(record.begun))
        };
        let with_distance = |index: usize| (distance(&history.records[index]), index);
        let nearest = stale.iter().map(|&(_, index)| with_distance(index)).min();
        let exact = reads()
            .map(|(index, _)| with_distance(index))
            .min()
            .filter(|&(distance, _)| distance <= TIME_TOLERANCE);
        return match (nearest, exact) {
            (Some((distance, record)), exact) if distance <= TIME_TOLERANCE || exact.is_none() => {
                let reason = if distance <= TIME_TOLERANCE {
                    Reason::Chosen
                } else {
                    Reason::Nearest
                };
                Selection::Stale(vec![SelectedRead {
                    record,
                    reason,
                    among: stale.len(),
                    is_part: selector.is_part(),
                }])
            }
            (_, Some((_, fresh))) => Selection::Fresh(fresh),
            (_, None) => Selection::Nothing(reads().count()),
        };
    }
    if stale.is_empty() {
        return Selection::Nothing(reads().count());
    }
    Selection::Stale(select_stale(history, &stale, selector))
}

/// Selects a typical stale read from the history of one key.
pub(super) fn pick_typical(history: &History) -> Option<SelectedRead> {
    let Selection::Stale(picks) = pick(history, &ReadSelector::default()) else {
        return None;
    };
    let typical = picks
        .iter()
        .find(|pick| pick.reason == Reason::Typical)
        .or(picks.first())?;
    Some(SelectedRead {
        reason: Reason::TypicalOfKey,
        ..*typical
    })
}

/// Selects from the stale reads, which are sorted by age of staleness.
fn select_stale(
    history: &History,
    stale: &[(Span, usize)],
    selector: &ReadSelector,
) -> Vec<SelectedRead> {
    let is_part = selector.is_part();
    let typical = |reads: &[(Span, usize)]| reads[(reads.len() - 1) / 2].1;
    let mut picks = Vec::new();
    if !selector.each_cause {
        // The first of several equally overdue reads.
        let worst =
            stale[stale.partition_point(|&(overdue, _)| overdue < stale[stale.len() - 1].0)].1;
        picks.push(SelectedRead {
            record: worst,
            reason: Reason::Worst,
            among: stale.len(),
            is_part,
        });
        let record = typical(stale);
        if record != worst {
            picks.push(SelectedRead {
                record,
                reason: Reason::Typical,
                among: stale.len(),
                is_part,
            });
        }
    }
    for cause in Cause::ALL {
        let has_cause = |record: usize| history.records[record].cause == Some(cause);
        let with_cause: Vec<(Span, usize)> = stale
            .iter()
            .filter(|&&(_, record)| has_cause(record))
            .copied()
            .collect();
        if !with_cause.is_empty() && !picks.iter().any(|pick| has_cause(pick.record)) {
            let reason = Reason::OfCause(cause);
            picks.push(SelectedRead {
                record: typical(&with_cause),
                reason,
                among: with_cause.len(),
                is_part,
            });
        }
    }
    picks
}

#[cfg(test)]
mod tests {
    use super::*;
    use edgelag_core::base::{PopulationIx, Version};
    use edgelag_core::model::workload::OpKind;
    use edgelag_core::truth::ClientId;

    fn at(millis: u64) -> Time {
        Time::ZERO + Span::from_nanos(millis * 1_000_000)
    }

    fn read(begun: u64, overdue: u64, cause: Option<Cause>) -> Record {
        let (population, home) = (PopulationIx(0), LocationIx(0));
        let first_missed = if overdue == 0 {
            Time::NEVER
        } else {
            at(begun - overdue)
        };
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
            ended: at(begun),
            failure: None,
            version: Version::new(1, false),
            cause,
            outcome: Outcome::Read {
                behind: u32::from(overdue > 0),
                first_missed,
            },
        }
    }

    fn history() -> History {
        let (edge, behind) = (Some(Cause::EdgeCache), Some(Cause::ReplicaBehind));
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
            unordered: Vec::new(),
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
            resolution: Span::from_nanos(60_000_000),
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
