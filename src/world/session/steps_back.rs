//! The size of steps back in time: how much older the data of a read is than what its user had
//! already seen.
//!
//! A read shows its key as of the time when the returned version was last the newest one: the start
//! of a fresh read, or the commit of the first version that a stale read missed. A step back is the
//! difference between the latest such time among the user's earlier reads of the key and that of
//! the read itself.

use rustc_hash::FxHashMap;

use crate::session::history::{History, Outcome, Record, Status};
use edgelag_core::base::{KeyId, Span, Time};
use edgelag_core::truth::ClientId;

/// Reads of one key by one client: when each ended, and the latest time that it or an earlier one
/// showed.
type ShownTimes = Vec<(Time, Time)>;

/// The time as of which a read shows its key; `None` for writes and for reads without an answer.
fn shown_time(record: &Record) -> Option<Time> {
    match record.outcome {
        Outcome::Read { first_missed, .. } if record.status() == Status::Done => {
            Some(record.begun.min(first_missed))
        }
        _ => None,
    }
}

/// The size of each step back, for reads that violate monotonic reads. Reads are given by their
/// indices in the history.
pub(super) fn steps_back<'h>(
    history: &'h History,
    violations: &'h [usize],
) -> impl Iterator<Item = (usize, Span)> + use<'h> {
    let key_of = |record: &Record| (record.client, record.key);
    let mut shown: FxHashMap<(ClientId, KeyId), ShownTimes> = violations
        .iter()
        .map(|&at| (key_of(&history.records[at]), Vec::new()))
        .collect();
    for record in history
        .records
        .iter()
        .take_while(|_| !violations.is_empty())
    {
        if let (Some(time), Some(reads)) = (shown_time(record), shown.get_mut(&key_of(record))) {
            reads.push((record.ended, time));
        }
    }
    for reads in shown.values_mut() {
        reads.sort_unstable();
        let mut latest = Time::MIN;
        for (_, time) in reads.iter_mut() {
            latest = latest.max(*time);
            *time = latest;
        }
    }
    violations.iter().filter_map(move |&at| {
        let record = &history.records[at];
        let reads = &shown[&key_of(record)];
        let earlier = reads.partition_point(|&(ended, _)| ended <= record.begun);
        let (_, latest) = reads[earlier.checked_sub(1)?];
        Some((at, latest.since(shown_time(record)?)))
    })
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
            version: Version::new(1, false),
            cause: None,
            outcome: Outcome::Read {
                behind: 0,
                first_missed,
            },
        };
        let records = vec![read(10, Time::NEVER), read(20, at(5)), read(30, at(18))];
        let history = History {
            records,
            unordered: Vec::new(),
        };
        let steps: Vec<(usize, Span)> = steps_back(&history, &[1, 2]).collect();
        assert_eq!(steps, [(1, Span::from_nanos(5)), (2, Span::ZERO)]);
    }
}
