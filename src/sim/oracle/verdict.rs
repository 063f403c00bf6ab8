//! The verdict on a read: how it compares with the commits of its key.
//!
//! This module identifies a version by its *rank*, which is its position among the versions of its
//! key. The initial value has rank 0, and the first write has rank 1.

use edgelag_base::{Duration, Time};

use super::commits::{Commit, partition_point_near};

/// The verdict on a read, compared with the actual commits.
///
/// Every read gets one, so its times use [`Time::NEVER`] for "none" instead of a larger `Option`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Verdict {
    /// Number of newer committed versions that the read missed; 0 if it is fresh.
    pub behind: u32,
    /// Commit time of the first missed version; [`Time::NEVER`] if fresh.
    pub(crate) first_missed: Time,
    /// Commit time of the newest version that had committed when the read began, which is the
    /// expected result. [`Time::NEVER`] if there is none.
    pub(crate) last_commit: Time,
    /// Whether the read returned a version that had not yet committed.
    pub(crate) ahead: bool,
}

impl Verdict {
    /// The verdict on reads of a key that was never written. They are fresh.
    pub(super) const UNWRITTEN: Verdict = Verdict {
        behind: 0,
        first_missed: Time::NEVER,
        last_commit: Time::NEVER,
        ahead: false,
    };

    /// Whether a newer version had committed when the read began.
    pub(crate) fn is_stale(&self) -> bool {
        self.behind > 0
    }

    /// Time from the commit of the first missed version to the start of the read.
    pub(crate) fn overdue(&self, invoked: Time) -> Duration {
        invoked.since(self.first_missed)
    }

    /// Time from [`Verdict::last_commit`] to the start of the read; `None` if no version had
    /// committed by then.
    #[inline]
    pub(crate) fn time_since_last_commit(&self, invoked: Time) -> Option<Duration> {
        if self.last_commit == Time::NEVER {
            return None;
        }
        Some(invoked.since(self.last_commit))
    }
}

/// The rank of the newest version that had committed at `time`. The search begins at `guess`.
#[inline]
pub(super) fn newest_committed(commits: &[Commit], time: Time, guess: usize) -> usize {
    partition_point_near(commits, guess, |commit| commit.suffix_min <= time)
}

/// Checks a read that begins at `invoked` and returns the version of rank `returned` at `now`.
///
/// `newest` is the result of [`newest_committed`] for `invoked`. Commits after `now` may be known
/// already and are ignored.
#[inline]
pub(super) fn check(
    commits: &[Commit],
    newest: usize,
    returned: usize,
    invoked: Time,
    now: Time,
) -> Verdict {
    let mut verdict = verdict_if_fresh(commits, newest, returned, now);
    if returned >= newest {
        return verdict;
    }

    // A search finds the prefix of the newer versions in which all had committed. Only the versions
    // after that prefix, usually few, have to be counted one by one.
    let newer = &commits[returned..newest];
    let complete = partition_point_near(newer, newer.len(), |commit| commit.prefix_max <= invoked);
    verdict.behind = (complete + count_committed(&newer[complete..], invoked)) as u32;
    verdict.first_missed = newer[0].suffix_min;
    verdict
}

/// The parts of a verdict that do not concern missed versions.
#[inline]
fn verdict_if_fresh(commits: &[Commit], newest: usize, returned: usize, now: Time) -> Verdict {
    let mut verdict = Verdict::UNWRITTEN;
    if returned > 0 {
        verdict.ahead = commits[returned - 1].at > now;
    }
    if newest > 0 {
        verdict.last_commit = commits[newest - 1].at;
    }
    verdict
}

#[inline]
fn count_committed(commits: &[Commit], time: Time) -> usize {
    commits.iter().filter(|commit| commit.at <= time).count()
}
