//! Makes commit times binary-searchable even though versions can commit out of order.

use edgelag_base::Time;

/// One version's commit record. A key's n-th version is at index n − 1 in its commit list.
///
/// Out-of-order commits leave `at` unsorted, so binary searches use `suffix_min` and `prefix_max`,
/// which are monotonic. For commit times 30, 10, and 20, `suffix_min` is 10, 10, 20 and
/// `prefix_max` is 30, 30, 30.
///
/// Times that aren't known yet are [`Time::NEVER`], which sorts last and needs no special handling.
#[derive(Clone, Copy, Debug)]
pub(super) struct Commit {
    /// When this version committed.
    pub(super) at: Time,
    /// The minimum commit time over this and all later versions, which is when all earlier versions
    /// become stale.
    pub(super) suffix_min: Time,
    /// The maximum commit time over this and all earlier versions, which is when the whole prefix
    /// has committed.
    pub(super) prefix_max: Time,
}

impl Commit {
    /// An issued version that has not committed.
    const PENDING: Commit = Commit {
        at: Time::NEVER,
        suffix_min: Time::NEVER,
        prefix_max: Time::NEVER,
    };

    #[inline]
    pub(super) fn is_pending(&self) -> bool {
        self.at == Time::NEVER
    }
}

/// A growable list of commits in version order.
#[derive(Clone, Debug, Default)]
pub(super) struct CommitLog {
    commits: Vec<Commit>,
    /// Length of the longest fully committed prefix.
    complete: usize,
}

impl CommitLog {
    #[inline]
    pub(super) fn commits(&self) -> &[Commit] {
        &self.commits
    }

    /// Removes the oldest `count` versions, shifting the remaining indices down.
    pub(super) fn remove_first(&mut self, count: usize) {
        self.commits.drain(..count);
        self.complete = self.complete.saturating_sub(count);
        self.extend_complete_prefix();
    }

    pub(super) fn push_pending(&mut self) {
        self.commits.push(Commit::PENDING);
    }

    /// Inserts a pending version at `index`, shifting later versions up.
    pub(super) fn insert_pending(&mut self, index: usize) {
        let mut pending = Commit::PENDING;
        if let Some(next) = self.commits.get(index) {
            pending.suffix_min = next.suffix_min;
        }
        self.commits.insert(index, pending);

        // Every prefix that includes `index` now has a pending version.
        for commit in &mut self.commits[index..] {
            commit.prefix_max = Time::NEVER;
        }
        self.complete = self.complete.min(index);
    }

    /// Commits the version at `index`. Commit times must be nondecreasing.
    pub(super) fn commit(&mut self, index: usize, now: Time) {
        assert!(self.commits[index].is_pending(), "a write commits once");
        self.commits[index].at = now;

        // Stop at the first `suffix_min` that is already set, since it can't be later than `now`.
        for commit in self.commits[..=index].iter_mut().rev() {
            if commit.suffix_min != Time::NEVER {
                break;
            }
            commit.suffix_min = now;
        }

        self.extend_complete_prefix();
    }

    fn extend_complete_prefix(&mut self) {
        let (complete, rest) = self.commits.split_at_mut(self.complete);
        let mut latest = complete.last().map_or(Time::MIN, |last| last.prefix_max);

        for commit in rest {
            if commit.is_pending() {
                break;
            }
            latest = latest.max(commit.at);
            commit.prefix_max = latest;
            self.complete += 1;
        }
    }
}

/// Computes [`slice::partition_point`] by galloping search from `guess`, which is faster when the
/// guess is close. See Bentley and Yao, "An almost optimal algorithm for unbounded searching"
/// (1976).
#[inline]
pub(super) fn partition_point_near(
    commits: &[Commit],
    guess: usize,
    predicate: impl Fn(&Commit) -> bool,
) -> usize {
    let len = commits.len();

    // Double the step until `low` and `high` bracket the result.
    let mut low = guess.min(len);
    let mut high = low;
    let mut step = 1;
    if low < len && predicate(&commits[low]) {
        while low < len && predicate(&commits[(low + step).min(len) - 1]) {
            low = (low + step).min(len);
            step *= 2;
        }
        high = (low + step).min(len);
    } else {
        while high > 0 && !predicate(&commits[high.saturating_sub(step)]) {
            high = high.saturating_sub(step);
            step *= 2;
        }
        low = high.saturating_sub(step);
    }

    low + commits[low..high].partition_point(predicate)
}

#[cfg(test)]
mod tests {
    use super::*;
    use edgelag_base::Duration;

    fn at(nanos: u64) -> Time {
        Time::ZERO + Duration::from_nanos(nanos)
    }

    /// Checks that every starting guess gives the same result. With commits at 10, 20, …, 1000, the
    /// search must find t / 10 versions committed by time t.
    #[test]
    fn search_result_is_independent_of_guess() {
        let mut log = CommitLog::default();
        for _ in 0..100 {
            log.push_pending();
        }
        for index in 0..100 {
            log.commit(index, at(10 * (index as u64 + 1)));
        }

        for guess in [0, 1, 7, 50, 99, 100, 1000] {
            for nanos in [0, 9, 10, 11, 500, 995, 1000, 2000] {
                let committed = partition_point_near(log.commits(), guess, |commit| {
                    commit.suffix_min <= at(nanos)
                });
                assert_eq!(committed, (nanos as usize / 10).min(100), "{guess} {nanos}");
            }
        }
    }
}
