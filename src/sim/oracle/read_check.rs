//! Determines whether a read is stale, and by how much, from its key's commit history.
//!
//! Versions are identified by *rank*, their position in the key's version order: 0 for the initial
//! value, 1 for the first write, and so on.

use edgelag_base::{Duration, Time};

use super::commits::{Commit, partition_point_near};

/// The result of checking a read against the commit history.
///
/// Every read produces one, so the time fields use [`Time::NEVER`] as a sentinel to avoid the size
/// overhead of `Option`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ReadCheck {
    /// The number of newer committed versions the read missed, or 0 for a fresh read.
    pub behind: u32,
    /// The earliest commit time of any missed version, or [`Time::NEVER`] for a fresh read.
    pub(crate) first_missed: Time,
    /// The commit time of the expected version (the newest one committed when the read started), or
    /// [`Time::NEVER`] if nothing had committed.
    pub(crate) last_commit: Time,
    /// Whether the read returned an uncommitted version.
    pub(crate) ahead: bool,
}

impl ReadCheck {
    /// The result for a key that was never written, where every read is fresh.
    pub(super) const UNWRITTEN: ReadCheck = ReadCheck {
        behind: 0,
        first_missed: Time::NEVER,
        last_commit: Time::NEVER,
        ahead: false,
    };

    /// Returns whether the read missed a newer version that had committed by the time it started.
    pub(crate) fn is_stale(&self) -> bool {
        self.behind > 0
    }

    /// Returns how long the returned version had been out of date when the read started, or zero
    /// for a fresh read.
    pub(crate) fn stale_by(&self, started_at: Time) -> Duration {
        started_at.since(self.first_missed)
    }

    /// Returns the time between [`ReadCheck::last_commit`] and the read's start, or `None` if
    /// nothing had committed yet.
    #[inline]
    pub(crate) fn time_since_last_commit(&self, started_at: Time) -> Option<Duration> {
        if self.last_commit == Time::NEVER {
            return None;
        }
        Some(started_at.since(self.last_commit))
    }
}

/// Returns the rank of the newest version committed by `time`, searching outward from `guess`.
#[inline]
pub(super) fn newest_committed(commits: &[Commit], time: Time, guess: usize) -> usize {
    partition_point_near(commits, guess, |commit| commit.suffix_min <= time)
}

/// Checks a read that started at `started_at` and returned the version with rank `returned_rank` at
/// `now`.
///
/// `newest_rank` must be [`newest_committed`] as of `started_at`. `commits` may include commits
/// later than `now`, which are ignored.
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

    // Search for the fully committed prefix of the newer versions, so that only the tail (usually
    // short) needs a linear scan.
    let newer = &commits[returned_rank..newest_rank];
    let prefix_len =
        partition_point_near(newer, newer.len(), |commit| commit.prefix_max <= started_at);
    read_check.behind = (prefix_len + count_committed(&newer[prefix_len..], started_at)) as u32;
    read_check.first_missed = newer[0].suffix_min;
    read_check
}

/// Builds a `ReadCheck` assuming that the read missed no versions.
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
