//! The commits of a namespace during the simulation.

use super::history::{self, Commit, PENDING, UNWRITTEN, Verdict};
use crate::base::{KeyId, Time, Version};

/// Commit times of all versions of all keys so far.
pub struct Ledger {
    /// For each key the position of its history, from 1; 0 if the key was never written.
    history_positions: Vec<u32>,
    histories: Vec<KeyHistory>,
}

/// The writes of one key.
#[derive(Debug, Default)]
struct KeyHistory {
    /// Version numbers if these are timestamps; empty if they are 1, 2, 3, ….
    stamps: Vec<u32>,
    commits: Vec<Commit>,
    /// Length of the prefix in which all versions have committed.
    complete: usize,
    /// Number of versions up to the newest committed one.
    newest: usize,
    /// Commit time of the newest committed version.
    last_commit: Time,
}

impl KeyHistory {
    /// The number of versions up to `version`.
    fn count_up_to(&self, version: Version) -> usize {
        if self.stamps.is_empty() {
            version.number() as usize
        } else {
            self.stamps
                .partition_point(|&stamp| stamp <= version.number())
        }
    }

    /// Inserts a version with this timestamp, or the next free one. Returns the timestamp used.
    fn insert(&mut self, stamp: u32) -> u32 {
        let mut index = self.stamps.partition_point(|&other| other < stamp);
        let mut stamp = stamp;
        while self.stamps.get(index) == Some(&stamp) {
            (index, stamp) = (index + 1, stamp + 1);
        }
        let suffix_min = self
            .commits
            .get(index)
            .map_or(Time::NEVER, |next| next.suffix_min);
        self.stamps.insert(index, stamp);
        self.commits.insert(
            index,
            Commit {
                suffix_min,
                ..PENDING
            },
        );
        self.commits[index..]
            .iter_mut()
            .for_each(|commit| commit.prefix_max = Time::NEVER);
        self.complete = self.complete.min(index);
        self.newest += usize::from(index < self.newest);
        stamp
    }

    /// Fast path: most reads return the newest committed version.
    fn judge(&self, version: Version, invoked: Time, now: Time) -> Verdict {
        let version = self.count_up_to(version);
        if version == self.newest && version > 0 && self.last_commit <= invoked {
            return Verdict {
                last_commit: self.last_commit,
                ..UNWRITTEN
            };
        }
        history::judge(&self.commits, &mut { self.newest }, version, invoked, now)
    }
}

impl Ledger {
    /// Creates a ledger without writes.
    pub fn new(keys: usize) -> Ledger {
        Ledger {
            history_positions: vec![0; keys],
            histories: Vec::new(),
        }
    }

    /// Issues the next version of a key to a new write.
    pub fn issue(&mut self, key: KeyId, absent: bool) -> Version {
        let commits = &mut self.history(key).commits;
        commits.push(PENDING);
        Version::new(commits.len() as u32, absent)
    }

    /// Issues a version ordered by timestamp. Among equal timestamps, the first one issued comes
    /// first.
    pub fn issue_stamped(&mut self, key: KeyId, stamp: u32, absent: bool) -> Version {
        Version::new(self.history(key).insert(stamp), absent)
    }

    /// Whether a version has committed. The initial version always has.
    #[inline]
    pub fn has_committed(&self, key: KeyId, version: Version) -> bool {
        let Some(history) = self.written(key) else {
            return true;
        };
        match history.count_up_to(version) {
            0 => true,
            count => count == history.newest || history.commits[count - 1].at != Time::NEVER,
        }
    }

    /// Whether a later version than `version` has already committed.
    pub fn is_outranked(&self, key: KeyId, version: Version) -> bool {
        self.written(key)
            .is_some_and(|history| history.newest > history.count_up_to(version))
    }

    fn history(&mut self, key: KeyId) -> &mut KeyHistory {
        let position = &mut self.history_positions[key];
        if *position == 0 {
            self.histories.push(KeyHistory::default());
            *position = self.histories.len() as u32;
        }
        &mut self.histories[*position as usize - 1]
    }

    /// `None` if the key has not been written.
    #[inline]
    fn written(&self, key: KeyId) -> Option<&KeyHistory> {
        let position = self.history_positions[key].checked_sub(1)?;
        Some(&self.histories[position as usize])
    }

    /// Commits an issued version. `now` must not be earlier than previous commits.
    pub fn commit(&mut self, key: KeyId, version: Version, now: Time) {
        let position = self.history_positions[key] as usize;
        let history = &mut self.histories[position - 1];
        let index = history.count_up_to(version) - 1;
        history.complete = history::commit(&mut history.commits, history.complete, index, now);
        if index >= history.newest {
            (history.newest, history.last_commit) = (index + 1, now);
        }
    }

    /// The number of versions after the first and up to the second one that committed at `since` or
    /// later.
    pub fn count_commits(&self, key: KeyId, after: Version, up_to: Version, since: Time) -> u64 {
        let Some(history) = self.written(key) else {
            return 0;
        };
        let versions = &history.commits[history.count_up_to(after)..history.count_up_to(up_to)];
        versions
            .iter()
            .filter(|commit| commit.at >= since && commit.at != Time::NEVER)
            .count() as u64
    }

    /// Judges a read of `key` that begins at `invoked` and returns `version` at `now`, which must
    /// not be later than the latest commit.
    pub fn judge(&self, key: KeyId, version: Version, invoked: Time, now: Time) -> Verdict {
        self.written(key)
            .map_or(UNWRITTEN, |history| history.judge(version, invoked, now))
    }

    /// The commits of a key in the order of versions; empty if it was never written.
    pub(super) fn commits(&self, key: KeyId) -> &[Commit] {
        self.written(key).map_or(&[], |history| &history.commits)
    }

    /// The number of keys.
    pub(super) fn keys(&self) -> usize {
        self.history_positions.len()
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

    /// Versions with timestamps 10, 30 and then 20 commit at 5, 6 and 7. A read of 10 misses one
    /// version at 6 and two at 7, the first at 6. Version 20 is outranked from the beginning.
    #[test]
    fn a_timestamp_may_lie_between_existing_versions() {
        let mut ledger = Ledger::new(1);
        let first = ledger.issue_stamped(KEY, 10, false);
        let last = ledger.issue_stamped(KEY, 30, false);
        ledger.commit(KEY, first, at(5));
        ledger.commit(KEY, last, at(6));
        let between = ledger.issue_stamped(KEY, 20, false);
        assert!(ledger.is_outranked(KEY, between) && !ledger.is_outranked(KEY, last));
        assert_eq!(ledger.judge(KEY, first, at(6), at(6)).behind, 1);
        ledger.commit(KEY, between, at(7));
        let verdict = ledger.judge(KEY, first, at(7), at(7));
        assert_eq!((verdict.behind, verdict.first_missed), (2, at(6)));
        assert_eq!(ledger.judge(KEY, between, at(7), at(7)).behind, 1);
        assert_eq!(ledger.judge(KEY, last, at(7), at(7)).behind, 0);
        assert_eq!(ledger.issue_stamped(KEY, 20, false).number(), 21);
    }

    #[test]
    fn a_read_of_a_pending_version_is_ahead_and_fresh() {
        let mut ledger = Ledger::new(1);
        let pending = ledger.issue(KEY, false);
        let verdict = ledger.judge(KEY, pending, at(5), at(5));
        assert!(verdict.ahead && !verdict.is_stale());
    }
}
