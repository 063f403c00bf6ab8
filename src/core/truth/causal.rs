//! The commits of a namespace whose replicas merge writes. Writes have no total order. Each is
//! identified by the replica that coordinated it and its position among that replica's writes. A
//! read result includes a prefix of the writes of each replica.

use super::history::{self, Commit, PENDING, UNWRITTEN, Verdict};
use super::updates::KeptUpdates;
use crate::base::{KeyId, Time};

/// Commit times of all writes so far, by key.
pub struct CausalLedger {
    replicas: usize,
    /// For each key the position of its history, from 1; 0 if the key was never written.
    history_positions: Vec<u32>,
    /// For each written key, its writes by coordinating replica.
    histories: Vec<Box<[ReplicaWrites]>>,
}

/// The writes of one key that one replica coordinated.
#[derive(Clone, Debug, Default)]
struct ReplicaWrites {
    commits: Vec<Commit>,
    /// Length of the prefix in which all writes have committed.
    complete: usize,
    /// Whether each write is an update.
    updates: Vec<bool>,
}

impl CausalLedger {
    /// Creates a ledger without writes.
    pub fn new(keys: usize, replicas: usize) -> CausalLedger {
        CausalLedger {
            replicas,
            history_positions: vec![0; keys],
            histories: Vec::new(),
        }
    }

    /// Registers a write that `replica` coordinates.
    pub fn issue(&mut self, key: KeyId, replica: usize, is_update: bool) {
        let position = &mut self.history_positions[key];
        if *position == 0 {
            self.histories
                .push(vec![ReplicaWrites::default(); self.replicas].into());
            *position = self.histories.len() as u32;
        }
        let writes = &mut self.histories[*position as usize - 1][replica];
        writes.commits.push(PENDING);
        writes.updates.push(is_update);
    }

    /// Commits the `number`-th write that a replica coordinated. `now` must not be earlier than
    /// previous commits.
    pub fn commit(&mut self, key: KeyId, replica: usize, number: u32, now: Time) {
        let writes = &mut self.histories[self.history_positions[key] as usize - 1][replica];
        writes.complete = history::commit(
            &mut writes.commits,
            writes.complete,
            number as usize - 1,
            now,
        );
    }

    /// Judges a read of `key` that begins at `invoked` and returns at `now`. `included` is the
    /// number of writes of each replica in the result. The expected result includes all commits up
    /// to `invoked`.
    pub fn judge(&self, key: KeyId, included: &[u32], invoked: Time, now: Time) -> Verdict {
        let mut verdict = UNWRITTEN;
        for (writes, included) in self.writes_by_replica(key).iter().zip(included) {
            let included = *included as usize;
            let replica_verdict = history::judge(
                &writes.commits,
                &mut writes.commits.len(),
                included,
                invoked,
                now,
            );
            verdict.behind += replica_verdict.behind;
            verdict.first_missed = verdict.first_missed.min(replica_verdict.first_missed);
            verdict.last_commit = match verdict.last_commit {
                Time::NEVER => replica_verdict.last_commit,
                last if replica_verdict.last_commit == Time::NEVER => last,
                last => last.max(replica_verdict.last_commit),
            };
            // Check all included writes: the last one may have committed before earlier ones.
            verdict.ahead |= included > 0 && writes.commits[included - 1].prefix_max > now;
        }
        verdict
    }

    /// Counts the committed updates included in the final values, and all committed updates.
    /// `final_writes` returns the included writes of a key.
    pub fn kept(&self, mut final_writes: impl FnMut(KeyId) -> Vec<u32>) -> KeptUpdates {
        let mut kept = KeptUpdates::default();
        let written = self
            .history_positions
            .iter()
            .enumerate()
            .filter(|(_, position)| **position > 0);
        for (key, position) in written {
            let included = final_writes(KeyId(key as u32));
            for (replica_writes, included) in
                self.histories[*position as usize - 1].iter().zip(included)
            {
                let writes = (0..).zip(replica_writes.commits.iter().zip(&replica_writes.updates));
                for (number, _) in writes
                    .filter(|(_, (commit, is_update))| **is_update && commit.at != Time::NEVER)
                {
                    kept.included += u64::from(number < included);
                    kept.committed += 1;
                }
            }
        }
        kept
    }

    fn writes_by_replica(&self, key: KeyId) -> &[ReplicaWrites] {
        match self.history_positions[key] {
            0 => &[],
            position => &self.histories[position as usize - 1],
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::Span;

    const KEY: KeyId = KeyId(0);

    fn at(nanos: u64) -> Time {
        Time::ZERO + Span::from_nanos(nanos)
    }

    /// Two replicas: the writes of the first commit at 10 and 30, that of the second at 20. At 35,
    /// a read with (1, 0) misses two commits, the first at 20. Reads with (2, 0) or (1, 1) miss
    /// one. At 15 only the first write counts.
    #[test]
    fn committed_writes_that_are_not_included_are_missed() {
        let mut ledger = CausalLedger::new(2, 2);
        for (replica, is_update) in [(0, true), (0, false), (1, true)] {
            ledger.issue(KEY, replica, is_update);
        }
        ledger.commit(KEY, 0, 1, at(10));
        ledger.commit(KEY, 1, 1, at(20));
        ledger.commit(KEY, 0, 2, at(30));
        let judge =
            |included: [u32; 2], invoked| ledger.judge(KEY, &included, at(invoked), at(invoked));
        let summary =
            |verdict: Verdict| (verdict.behind, verdict.first_missed, verdict.last_commit);
        assert_eq!(summary(judge([1, 0], 35)), (2, at(20), at(30)));
        assert_eq!(summary(judge([2, 0], 35)), (1, at(20), at(30)));
        assert_eq!(summary(judge([1, 1], 35)), (1, at(30), at(30)));
        assert_eq!(summary(judge([2, 1], 35)), (0, Time::NEVER, at(30)));
        assert_eq!(summary(judge([0, 0], 15)), (1, at(10), at(10)));
        assert_eq!(judge([0, 0], 5), UNWRITTEN);
        assert_eq!(ledger.judge(KeyId(1), &[0, 0], at(35), at(35)), UNWRITTEN);
        assert_eq!(ledger.kept(|_| vec![2, 0]).as_fraction(), (1, 2));
    }

    /// The second write of a replica commits at 10, the first at 20. At 15 a read with both is
    /// ahead because of the first, and a read with none misses one. At 20 it misses two, the first
    /// at 10.
    #[test]
    fn commits_of_one_replica_may_come_out_of_order() {
        let mut ledger = CausalLedger::new(1, 1);
        ledger.issue(KEY, 0, false);
        ledger.issue(KEY, 0, false);
        ledger.commit(KEY, 0, 2, at(10));
        let ahead = ledger.judge(KEY, &[2], at(15), at(15));
        assert!(ahead.ahead && !ahead.is_stale());
        assert_eq!(ledger.judge(KEY, &[0], at(15), at(15)).behind, 1);
        ledger.commit(KEY, 0, 1, at(20));
        assert!(!ledger.judge(KEY, &[2], at(20), at(20)).ahead);
        let verdict = ledger.judge(KEY, &[0], at(20), at(20));
        assert_eq!((verdict.behind, verdict.first_missed), (2, at(10)));
    }

    /// Commits at 10, 20, … alternate between three replicas. The verdict of every read matches a
    /// count over the list of writes.
    #[test]
    fn causal_verdicts_match_a_count_over_all_writes() {
        let mut ledger = CausalLedger::new(1, 3);
        for write in 0..30 {
            ledger.issue(KEY, write % 3, true);
            ledger.commit(
                KEY,
                write % 3,
                write as u32 / 3 + 1,
                at(10 * (write as u64 + 1)),
            );
        }
        for included in [[0, 0, 0], [3, 1, 7], [10, 10, 10], [10, 0, 5], [1, 9, 9]] {
            for invoked in (0..320).step_by(7) {
                let missed = (0..30).filter(|write| {
                    10 * (write + 1) <= invoked
                        && write / 3 >= u64::from(included[*write as usize % 3])
                });
                let verdict = ledger.judge(KEY, &included, at(invoked), at(invoked));
                assert_eq!(u64::from(verdict.behind), missed.clone().count() as u64);
                let first = missed
                    .min()
                    .map_or(Time::NEVER, |write| at(10 * (write + 1)));
                assert_eq!(verdict.first_missed, first);
            }
        }
    }
}
