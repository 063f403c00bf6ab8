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
pub struct ReadCheck {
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

impl ReadCheck {
    /// The verdict on reads of a key that was never written. They are fresh.
    pub(super) const UNWRITTEN: ReadCheck = ReadCheck {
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
    pub(crate) fn stale_by(&self, started_at: Time) -> Duration {
        started_at.since(self.first_missed)
    }

    /// Time from [`ReadCheck::last_commit`] to the start of the read; `None` if no version had
    /// committed by then.
    #[inline]
    pub(crate) fn time_since_last_commit(&self, started_at: Time) -> Option<Duration> {
        if self.last_commit == Time::NEVER {
            return None;
        }
        Some(started_at.since(self.last_commit))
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
    newest_rank: usize,
    returned_rank: usize,
    started_at: Time,
    now: Time,
) -> ReadCheck {
    let mut read_check = check_assuming_fresh(commits, newest_rank, returned_rank, now);
    if returned_rank >= newest_rank {
        return read_check;
    }

    // A search finds the prefix of the newer versions in which all had committed. Only the versions
    // after that prefix, usually few, have to be counted one by one.
    let newer = &commits[returned_rank..newest_rank];
    let prefix_len =
        partition_point_near(newer, newer.len(), |commit| commit.prefix_max <= started_at);
    read_check.behind = (prefix_len + count_committed(&newer[prefix_len..], started_at)) as u32;
    read_check.first_missed = newer[0].suffix_min;
    read_check
}

/// The parts of a verdict that do not concern missed versions.
#[inline]
fn check_assuming_fresh(
    commits: &[Commit],
    newest_rank: usize,
    returned_rank: usize,
    now: Time,
) -> ReadCheck {
    let mut read_check = ReadCheck::UNWRITTEN;
    if returned_rank > 0 {
        read_check.ahead = commits[returned_rank - 1].at > now;
    }
    if newest_rank > 0 {
        read_check.last_commit = commits[newest_rank - 1].at;
    }
    read_check
}

#[inline]
fn count_committed(commits: &[Commit], time: Time) -> usize {
    commits.iter().filter(|commit| commit.at <= time).count()
}
