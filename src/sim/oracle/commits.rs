//! The commit times of a sequence of versions, prepared for binary searches by time.

use edgelag_base::Time;

/// The commit of one version of a key. In a list of commits, the n-th version has index n − 1.
///
/// Versions may commit out of order, so a list of commits is not sorted by `at`. It is sorted by
/// `suffix_min` and by `prefix_max`, which allows binary searches. For example, if three versions
/// commit at 30, 10 and 20, their `suffix_min` is 10, 10, 20 and their `prefix_max` is 30, 30, 30.
///
/// A time that is not known yet is [`Time::NEVER`]. It compares as later than every other time, so
/// searches need no special case.
#[derive(Clone, Copy, Debug)]
pub(super) struct Commit {
    /// When this version committed.
    pub(super) at: Time,
    /// The earliest commit time of this and all later versions. From then on, all earlier versions
    /// are outdated.
    pub(super) suffix_min: Time,
    /// The latest commit time of this and all earlier versions. From then on, none of them is
    /// pending.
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

/// The commits of a sequence of versions that still grows.
#[derive(Clone, Debug, Default)]
pub(super) struct CommitLog {
    commits: Vec<Commit>,
    /// Length of the prefix in which all versions have committed.
    complete: usize,
}

impl CommitLog {
    #[inline]
    pub(super) fn commits(&self) -> &[Commit] {
        &self.commits
    }

    /// Removes the first versions. Indices begin after them.
    pub(super) fn remove_first(&mut self, count: usize) {
        self.commits.drain(..count);
        self.complete = self.complete.saturating_sub(count);
        self.extend_complete_prefix();
    }

    /// Adds a pending version after all others.
    pub(super) fn push_pending(&mut self) {
        self.commits.push(Commit::PENDING);
    }

    /// Adds a pending version before the one at `index`.
    pub(super) fn insert_pending(&mut self, index: usize) {
        let mut pending = Commit::PENDING;
        if let Some(next) = self.commits.get(index) {
            pending.suffix_min = next.suffix_min;
        }
        self.commits.insert(index, pending);

        // Every prefix that contains the new version is incomplete again.
        for commit in &mut self.commits[index..] {
            commit.prefix_max = Time::NEVER;
        }
        self.complete = self.complete.min(index);
    }

    /// Commits the version at `index`. `now` must not be earlier than previous commits.
    pub(super) fn commit(&mut self, index: usize, now: Time) {
        assert!(self.commits[index].is_pending(), "a write commits once");
        self.commits[index].at = now;

        // Time only advances, so a minimum that is already set cannot fall.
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

/// Like [`slice::partition_point`], but faster if the result is near `guess`. Searches from there
/// in doubling steps (Bentley, Yao: An almost optimal algorithm for unbounded searching, 1976).
#[inline]
pub(super) fn partition_point_near(
    commits: &[Commit],
    guess: usize,
    predicate: impl Fn(&Commit) -> bool,
) -> usize {
    let len = commits.len();

    // Enclose the result between `low` and `high`.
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

    /// Commits at 10, 20, …, 1000: at time t the first t / 10 versions have committed, for any
    /// guess.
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
