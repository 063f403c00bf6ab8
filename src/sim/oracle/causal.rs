//! Detects stale reads when replicas merge concurrent writes, so writes have no total order.
//!
//! A write is identified by its coordinating replica and a per-replica sequence number, and a read
//! returns a version vector. For example, `[2, 1]` covers the first two writes from replica 0 and
//! the first from replica 1.

use edgelag_base::{KeyId, KeyMap, Time};

use super::commits::CommitLog;
use super::read_check::{ReadCheck, check, newest_committed};
use super::updates::KeptUpdates;

/// Commit times of all writes so far, by key and coordinating replica.
pub(crate) struct CausalLedger {
    replica_count: usize,
    /// Per-key write histories, indexed by replica.
    histories: KeyMap<Box<[ReplicaWrites]>>,
}

/// The writes to one key that a single replica coordinated.
#[derive(Clone, Debug, Default)]
struct ReplicaWrites {
    log: CommitLog,
    /// Marks which writes are read-modify-write updates. Parallel to `log`.
    is_update: Vec<bool>,
}

impl CausalLedger {
    /// Creates an empty ledger.
    pub(crate) fn new(replica_count: usize) -> CausalLedger {
        CausalLedger {
            replica_count,
            histories: KeyMap::default(),
        }
    }

    /// Appends a pending write coordinated by `replica`.
    pub(crate) fn issue(&mut self, key: KeyId, replica: usize, is_update: bool) {
        let history = self.histories.get_or_insert_with(key, || {
            vec![ReplicaWrites::default(); self.replica_count].into()
        });

        let writes = &mut history[replica];
        writes.log.push_pending();
        writes.is_update.push(is_update);
    }

    /// Commits the write with 1-based sequence number `number` from `replica`. Commit times must be
    /// nondecreasing.
    ///
    /// # Panics
    /// Panics if the write was never issued or has already committed.
    pub(crate) fn commit(&mut self, key: KeyId, replica: usize, number: u32, now: Time) {
        let history = self.histories.get_mut(key).expect("the write was issued");
        history[replica].log.commit(number as usize - 1, now);
    }

    /// Checks a read that ran from `started_at` to `now` and returned the version vector
    /// `included`. The read is fresh if it covers every write committed by `started_at`.
    pub(crate) fn check(
        &self,
        key: KeyId,
        included: &[u32],
        started_at: Time,
        now: Time,
    ) -> ReadCheck {
        let mut read_check = ReadCheck::UNWRITTEN;
        let Some(history) = self.histories.get(key) else {
            return read_check;
        };

        for (writes, &included) in history.iter().zip(included) {
            let replica_check = writes.check(included as usize, started_at, now);
            read_check.behind += replica_check.behind;
            read_check.first_missed = read_check.first_missed.min(replica_check.first_missed);
            read_check.last_commit =
                later_commit(read_check.last_commit, replica_check.last_commit);
            read_check.ahead |= replica_check.ahead;
        }
        read_check
    }

    /// Counts the committed updates and how many survive in the final values. `final_writes`
    /// returns a key's final version vector, and `weight` returns an update's sampling weight given
    /// its key and commit time.
    pub(crate) fn count_kept_updates(
        &self,
        mut final_writes: impl FnMut(KeyId) -> Vec<u32>,
        weight: impl Fn(KeyId, Time) -> u64,
    ) -> KeptUpdates {
        let mut counts = KeptUpdates::default();
        for (key, history) in self.histories.iter_sorted() {
            for (writes, included) in history.iter().zip(final_writes(key)) {
                let prefix_weight = |count| -> u64 {
                    let commits = writes.update_commit_times(count);
                    commits.map(|at| weight(key, at)).sum()
                };
                counts.included += prefix_weight(included as usize);
                counts.committed += prefix_weight(writes.is_update.len());
            }
        }
        counts
    }
}

impl ReplicaWrites {
    /// Checks the staleness of a read that saw this replica's first `included` writes.
    fn check(&self, included: usize, started_at: Time, now: Time) -> ReadCheck {
        let commits = self.log.commits();
        let newest = newest_committed(commits, started_at, commits.len());

        ReadCheck {
            // Writes can commit out of order, so check the whole prefix rather than just its last
            // write.
            ahead: included > 0 && commits[included - 1].prefix_max > now,
            ..check(commits, newest, included, started_at, now)
        }
    }

    fn update_commit_times(&self, prefix_len: usize) -> impl Iterator<Item = Time> {
        let writes = self.log.commits().iter().zip(&self.is_update);
        writes
            .take(prefix_len)
            .filter(|&(commit, &is_update)| is_update && !commit.is_pending())
            .map(|(commit, _)| commit.at)
    }
}

/// Returns the later of two [`ReadCheck::last_commit`] values. Unlike `max`, this treats
/// [`Time::NEVER`] as "no commit."
fn later_commit(a: Time, b: Time) -> Time {
    match (a, b) {
        (Time::NEVER, only) | (only, Time::NEVER) => only,
        _ => a.max(b),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use edgelag_base::Duration;

    const KEY: KeyId = KeyId(0);

    fn at(nanos: u64) -> Time {
        Time::ZERO + Duration::from_nanos(nanos)
    }

    /// Replica 0 commits at 10 and 30, and replica 1 at 20. At time 35, vector (1, 0) misses two
    /// commits, the earliest at 20, while (2, 0) and (1, 1) each miss one. At time 15, only the
    /// first write has committed.
    #[test]
    fn read_misses_commits_outside_version_vector() {
        let mut ledger = CausalLedger::new(2);
        for (replica, is_update) in [(0, true), (0, false), (1, true)] {
            ledger.issue(KEY, replica, is_update);
        }
        ledger.commit(KEY, 0, 1, at(10));
        ledger.commit(KEY, 1, 1, at(20));
        ledger.commit(KEY, 0, 2, at(30));

        for (included, started_at, behind, first_missed, last_commit) in [
            ([1, 0], at(35), 2, at(20), at(30)),
            ([2, 0], at(35), 1, at(20), at(30)),
            ([1, 1], at(35), 1, at(30), at(30)),
            ([2, 1], at(35), 0, Time::NEVER, at(30)),
            ([0, 0], at(15), 1, at(10), at(10)),
        ] {
            let read_check = ledger.check(KEY, &included, started_at, started_at);
            assert_eq!(read_check.behind, behind, "{included:?}");
            assert_eq!(read_check.first_missed, first_missed, "{included:?}");
            assert_eq!(read_check.last_commit, last_commit, "{included:?}");
        }

        let before_all_commits = ledger.check(KEY, &[0, 0], at(5), at(5));
        assert_eq!(before_all_commits, ReadCheck::UNWRITTEN);
        let other_key_check = ledger.check(KeyId(1), &[0, 0], at(35), at(35));
        assert_eq!(other_key_check, ReadCheck::UNWRITTEN);

        assert_eq!(
            ledger
                .count_kept_updates(|_| vec![2, 0], |_, _| 1)
                .as_fraction(),
            (1, 2)
        );
    }

    /// Write 2 commits at 10 and write 1 at 20. At time 15, a read that sees both must be flagged
    /// `ahead` because write 1 is uncommitted, and a read that sees neither misses one commit. At
    /// time 20, a read that sees neither misses two commits, the earliest at 10.
    #[test]
    fn handles_out_of_order_commits() {
        let mut ledger = CausalLedger::new(1);
        ledger.issue(KEY, 0, false);
        ledger.issue(KEY, 0, false);

        ledger.commit(KEY, 0, 2, at(10));
        let ahead = ledger.check(KEY, &[2], at(15), at(15));
        assert!(ahead.ahead && !ahead.is_stale());
        assert_eq!(ledger.check(KEY, &[0], at(15), at(15)).behind, 1);

        ledger.commit(KEY, 0, 1, at(20));
        assert!(!ledger.check(KEY, &[2], at(20), at(20)).ahead);
        let read_check = ledger.check(KEY, &[0], at(20), at(20));
        assert_eq!(read_check.behind, 2);
        assert_eq!(read_check.first_missed, at(10));
    }

    /// Compares `check` against a linear scan over all writes, with three replicas committing
    /// round-robin at times 10, 20, and so on.
    #[test]
    fn check_matches_brute_force() {
        let mut ledger = CausalLedger::new(3);
        let mut writes = Vec::new();
        for index in 0..30 {
            let replica = index % 3;
            let number = index as u32 / 3 + 1;
            let committed = at(10 * (index as u64 + 1));
            ledger.issue(KEY, replica, true);
            ledger.commit(KEY, replica, number, committed);
            writes.push((replica, number, committed));
        }

        for included in [[0, 0, 0], [3, 1, 7], [10, 10, 10], [10, 0, 5], [1, 9, 9]] {
            for started_at in (0..320).step_by(7).map(at) {
                let mut missed = Vec::new();
                for &(replica, number, committed) in &writes {
                    if committed <= started_at && number > included[replica] {
                        missed.push(committed);
                    }
                }

                let read_check = ledger.check(KEY, &included, started_at, started_at);
                assert_eq!(read_check.behind as usize, missed.len());
                assert_eq!(
                    read_check.first_missed,
                    *missed.first().unwrap_or(&Time::NEVER)
                );
            }
        }
    }
}
