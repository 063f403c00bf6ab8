//! The size of steps back in time: how much older the data of a read is than what its user had
//! already seen.
//!
//! A read shows its key as of the time when the returned version was last the newest one: the start
//! of a fresh read, or the commit of the first version that a stale read missed. A step back is the
//! difference between the latest such time among the user's earlier reads of the key and that of
//! the read itself.

use rustc_hash::FxHashMap;

use edgelag_core::base::{KeyId, Span, Time};
use edgelag_core::truth::ClientId;

use crate::session::history::{History, Outcome, Record, Status};

/// The size of each step back, for reads that violate monotonic reads. Reads are given by their
/// indices in the history.
pub(super) fn steps_back(history: &History, violations: &[usize]) -> Vec<(usize, Span)> {
    if violations.is_empty() {
        return Vec::new();
    }

    // Only the reads of users and keys with a violation matter.
    let mut sightings: FxHashMap<(ClientId, KeyId), Vec<Sighting>> = FxHashMap::default();
    for &index in violations {
        let record = &history.records[index];
        sightings.entry((record.client, record.key)).or_default();
    }
    for record in &history.records {
        if let Some(shown) = shown_time(record)
            && let Some(of_key) = sightings.get_mut(&(record.client, record.key))
        {
            of_key.push(Sighting {
                ended: record.ended,
                shown,
            });
        }
    }
    for of_key in sightings.values_mut() {
        accumulate(of_key);
    }

    let mut steps = Vec::new();
    for &index in violations {
        let record = &history.records[index];
        let of_key = &sightings[&(record.client, record.key)];
        let earlier = of_key.partition_point(|sighting| sighting.ended <= record.begun);
        if let Some(latest) = of_key[..earlier].last()
            && let Some(shown) = shown_time(record)
        {
            steps.push((index, latest.shown.since(shown)));
        }
    }
    steps
}

/// An answered read: from `ended` on, its user knows the key as of `shown`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Sighting {
    ended: Time,
    shown: Time,
}

/// Sorts the sightings of a key by their end, and lets each show the latest time that it or an
/// earlier one showed.
fn accumulate(sightings: &mut [Sighting]) {
    sightings.sort_unstable();

    let mut latest = Time::MIN;
    for sighting in sightings {
        latest = latest.max(sighting.shown);
        sighting.shown = latest;
    }
}

/// The time as of which a read shows its key; `None` for writes and for reads without an answer.
fn shown_time(record: &Record) -> Option<Time> {
    match record.outcome {
        Outcome::Read { first_missed, .. } if record.status() == Status::Done => {
            Some(record.begun.min(first_missed))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use edgelag_core::base::{LocationIx, NamespaceIx, PopulationIx, Version};
    use edgelag_core::model::workload::OpKind;

    /// By hand: reads from 10 to 11, 20 to 21 and 30 to 31 are fresh, current until 5, and current
    /// until 18. The second one goes back from 10 to 5. The third one is newer than both.
    #[test]
    fn a_step_back_is_measured_between_the_times_that_reads_show() {
        let at = |nanos| Time::ZERO + Span::from_nanos(nanos);
        let read = |begun: u64, first_missed: Time| Record {
            client: ClientId {
                population: PopulationIx(0),
                home: LocationIx(0),
                number: 0,
            },
            namespace: NamespaceIx(0),
            location: LocationIx(0),
            key: KeyId(0),
            kind: OpKind::Read,
            measured: true,
            begun: at(begun),
            ended: at(begun + 1),
            failure: None,
            version: Version::present(1),
            cause: None,
            outcome: Outcome::Read {
                behind: 0,
                first_missed,
            },
        };
        let records = vec![read(10, Time::NEVER), read(20, at(5)), read(30, at(18))];
        let history = History {
            records,
            ..History::default()
        };
        let steps = steps_back(&history, &[1, 2]);
        assert_eq!(steps, [(1, Span::from_nanos(5)), (2, Span::ZERO)]);
    }
}
