//! The commits of one key, and the verdict on reads of that key.

use crate::base::{Span, Time};

/// The commit of one version of a key. Version v has index v − 1.
#[derive(Clone, Copy, Debug)]
pub(super) struct Commit {
    /// The commit time; [`Time::NEVER`] if pending.
    pub(super) at: Time,
    /// The earliest commit time of this and all later versions; ascending by version.
    pub(super) suffix_min: Time,
    /// The latest commit time of this and all earlier versions; ascending by version.
    pub(super) prefix_max: Time,
}

/// The verdict on a read, compared with the actual commits.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Verdict {
    /// Number of newer committed versions that the read missed; 0 if it is fresh.
    pub behind: u32,
    /// Commit time of the first missed version; [`Time::NEVER`] if fresh.
    pub first_missed: Time,
    /// Commit time of the newest version that had committed when the read began, which is the
    /// expected result. [`Time::NEVER`] if there is none.
    pub last_commit: Time,
    /// Whether the read returned a version that had not yet committed.
    pub ahead: bool,
}

/// The verdict on reads of a key that was never written.
pub(super) const UNWRITTEN: Verdict = Verdict {
    behind: 0,
    first_missed: Time::NEVER,
    last_commit: Time::NEVER,
    ahead: false,
};

impl Verdict {
    /// Whether a newer version had committed when the read began.
    pub fn is_stale(&self) -> bool {
        self.behind > 0
    }

    /// The verdict on a read that returned a value which expires at `expires`. If the value had
    /// expired when the read began and had not been overwritten before, the read missed its expiry,
    /// like a delete.
    pub fn with_expiry(self, expires: Time, invoked: Time) -> Verdict {
        if expires <= invoked && expires < self.first_missed && !self.ahead {
            Verdict {
                behind: self.behind + 1,
                first_missed: expires,
                ..self
            }
        } else {
            self
        }
    }

    /// Time from the commit of the first missed version to the start of the read.
    pub fn overdue(&self, invoked: Time) -> Span {
        invoked.since(self.first_missed)
    }
}

impl Commit {
    pub(super) fn prefetch(&self) -> u64 {
        self.at.ordinal()
    }
}

/// An issued version that has not committed.
pub(super) const PENDING: Commit = Commit {
    at: Time::NEVER,
    suffix_min: Time::NEVER,
    prefix_max: Time::NEVER,
};

/// Commits the version at `index`. `now` must not be earlier than previous commits. `complete` is
/// the length of the prefix in which all versions had committed; returns its new length.
pub(super) fn commit(commits: &mut [Commit], complete: usize, index: usize, now: Time) -> usize {
    assert!(commits[index].at == Time::NEVER, "a write commits once");
    commits[index].at = now;
    let is_unset = |commit: &&mut Commit| commit.suffix_min == Time::NEVER;
    commits[..=index]
        .iter_mut()
        .rev()
        .take_while(is_unset)
        .for_each(|commit| commit.suffix_min = now);
    let mut last = if complete == 0 {
        Time::MIN
    } else {
        commits[complete - 1].prefix_max
    };
    let mut complete = complete;
    while let Some(commit) = commits
        .get_mut(complete)
        .filter(|commit| commit.at != Time::NEVER)
    {
        last = last.max(commit.at);
        commit.prefix_max = last;
        complete += 1;
    }
    complete
}

/// Judges a read that begins at `invoked` and returns the `version`-th version at `now`.
/// `search_hint` is a guess of the number of versions committed at `invoked`, and is set to it.
/// Commits after `now` may be known already and are ignored.
#[inline]
pub(super) fn judge(
    commits: &[Commit],
    search_hint: &mut usize,
    version: usize,
    invoked: Time,
    now: Time,
) -> Verdict {
    // All versions committed at the start of the read lie in [0, newest).
    let newest = prefix_len(commits, *search_hint, |commit| commit.suffix_min <= invoked);
    *search_hint = newest;
    let ahead = version > 0 && commits[version - 1].at > now;
    if newest == 0 {
        return Verdict { ahead, ..UNWRITTEN };
    }
    let last_commit = commits[newest - 1].at;
    let missed = commits.get(version..newest).unwrap_or_default();
    let Some(first) = missed.first() else {
        return Verdict {
            last_commit,
            ahead,
            ..UNWRITTEN
        };
    };
    // Usually all but the newest few had committed.
    let complete = prefix_len(missed, missed.len(), |commit| commit.prefix_max <= invoked);
    let behind = complete
        + missed[complete..]
            .iter()
            .filter(|commit| commit.at <= invoked)
            .count();
    Verdict {
        behind: behind as u32,
        first_missed: first.suffix_min,
        last_commit,
        ahead,
    }
}

/// Judges hits of one cache entry: reads that immediately return the same version, in order of
/// time.
#[derive(Clone, Copy, Debug)]
pub struct Hits<'a> {
    commits: &'a [Commit],
    version: usize,
    /// Number of versions up to the newest one committed at the last read.
    newest: usize,
    /// Length of the prefix in which all versions had committed.
    complete: usize,
}

impl<'a> Hits<'a> {
    pub(super) fn new(
        commits: &'a [Commit],
        search_hint: usize,
        version: usize,
        from: Time,
    ) -> Hits<'a> {
        let newest = prefix_len(commits, search_hint, |commit| commit.suffix_min <= from);
        let complete = prefix_len(commits, newest, |commit| commit.prefix_max <= from);
        Hits {
            commits,
            version,
            newest,
            complete,
        }
    }

    /// Judges a read that begins and ends at `invoked`, which must not be earlier than the previous
    /// one.
    #[inline]
    pub fn judge(&mut self, invoked: Time) -> Verdict {
        let Hits {
            commits, version, ..
        } = *self;
        while commits
            .get(self.newest)
            .is_some_and(|commit| commit.suffix_min <= invoked)
        {
            self.newest += 1;
        }
        if self.newest == 0 && version == 0 {
            return UNWRITTEN;
        }
        let ahead = version > 0 && commits[version - 1].at > invoked;
        let last_commit = self
            .newest
            .checked_sub(1)
            .map_or(Time::NEVER, |index| commits[index].at);
        if version >= self.newest {
            return Verdict {
                last_commit,
                ahead,
                ..UNWRITTEN
            };
        }
        while commits
            .get(self.complete)
            .is_some_and(|commit| commit.prefix_max <= invoked)
        {
            self.complete += 1;
        }
        let complete = self.complete.clamp(version, self.newest);
        let others = commits[complete..self.newest]
            .iter()
            .filter(|commit| commit.at <= invoked)
            .count();
        let behind = (complete - version + others) as u32;
        Verdict {
            behind,
            first_missed: commits[version].suffix_min,
            last_commit,
            ahead,
        }
    }
}

/// The length of the prefix for which `predicate` is true. Searches from `guess` in doubling steps
/// (Bentley, Yao: An almost optimal algorithm for unbounded searching, 1976).
#[inline]
pub(super) fn prefix_len<T>(commits: &[T], guess: usize, predicate: impl Fn(&T) -> bool) -> usize {
    let len = commits.len();
    let (mut low, mut high, mut step) = (guess.min(len), guess.min(len), 1);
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

    /// By hand: the returned value expires at 20. A read that begins earlier misses nothing. If
    /// another version commits at 30, a read at 40 misses the expiry and that version; if it
    /// commits at 10, the value is gone before it expires.
    #[test]
    fn an_expiry_is_missed_like_a_delete() {
        let at = |nanos| Time::ZERO + Span::from_nanos(nanos);
        let missed_at = |nanos| Verdict {
            behind: 1,
            first_missed: at(nanos),
            ..UNWRITTEN
        };
        assert_eq!(UNWRITTEN.with_expiry(at(20), at(19)), UNWRITTEN);
        assert_eq!(UNWRITTEN.with_expiry(at(20), at(20)), missed_at(20));
        assert_eq!(
            missed_at(30).with_expiry(at(20), at(40)),
            Verdict {
                behind: 2,
                ..missed_at(20)
            }
        );
        assert_eq!(missed_at(10).with_expiry(at(20), at(40)), missed_at(10));
        assert_eq!(UNWRITTEN.with_expiry(Time::NEVER, at(40)), UNWRITTEN);
    }

    /// Commits at 10, 20, …, 1000: at time t the first t / 10 versions have committed, for any
    /// guess.
    #[test]
    fn the_search_result_does_not_depend_on_the_guess() {
        let at = |nanos| Time::ZERO + Span::from_nanos(nanos);
        let mut commits = vec![PENDING; 100];
        (0..100).fold(0, |complete, version| {
            commit(
                &mut commits,
                complete,
                version,
                at(10 * (version as u64 + 1)),
            )
        });
        for guess in [0, 1, 7, 50, 99, 100, 1000] {
            for nanos in [0, 9, 10, 11, 500, 995, 1000, 2000] {
                let len = prefix_len(&commits, guess, |commit| commit.suffix_min <= at(nanos));
                assert_eq!(len, (nanos as usize / 10).min(100), "{guess} {nanos}");
            }
        }
    }
}
