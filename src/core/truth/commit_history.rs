//! The complete commits of a namespace, after all writes have been simulated.

use std::sync::Arc;

use super::history::{self, Commit, Hits, UNWRITTEN, Verdict};
use super::ledger::Ledger;
use crate::base::{KeyId, KeySet, Time, Version};

/// Commit times of all versions of all keys.
#[derive(Debug)]
pub struct CommitHistory {
    written: Arc<KeySet>,
    /// Start of the commits of each written key, followed by the end of the last ones.
    starts: Vec<u32>,
    commits: Vec<Commit>,
}

/// Judges reads by a commit history. Fastest if reads are judged roughly in order of time.
#[derive(Clone, Debug)]
pub struct CommitReader {
    commit_history: Arc<CommitHistory>,
    /// One range per written key, and one that marks the end.
    key_ranges: Vec<KeyRange>,
}

/// The commits of one key.
#[derive(Clone, Copy, Debug)]
struct KeyRange {
    start: u32,
    /// Number of commits before the read that was judged last; the next search starts here.
    search_hint: u32,
}

impl From<&Ledger> for CommitHistory {
    fn from(ledger: &Ledger) -> CommitHistory {
        let written = KeySet::new(ledger.keys(), |key| !ledger.commits(key).is_empty());
        let (starts, commits) = (vec![0], Vec::new());
        let mut commit_history = CommitHistory {
            written: Arc::new(written),
            starts,
            commits,
        };
        for key in 0..ledger.keys() as u32 {
            let commits = ledger.commits(KeyId(key));
            if !commits.is_empty() {
                commit_history.commits.extend(commits);
                commit_history
                    .starts
                    .push(commit_history.commits.len() as u32);
            }
        }
        commit_history
    }
}

impl CommitHistory {
    /// The written keys.
    pub fn written(&self) -> Arc<KeySet> {
        self.written.clone()
    }
}

impl CommitReader {
    /// Starts at the beginning of the history.
    pub fn new(commit_history: Arc<CommitHistory>) -> CommitReader {
        let key_ranges = commit_history
            .starts
            .iter()
            .map(|&start| KeyRange {
                start,
                search_hint: 0,
            })
            .collect();
        CommitReader {
            commit_history,
            key_ranges,
        }
    }

    /// Resets the search positions to the beginning.
    pub fn restart(&mut self) {
        self.key_ranges
            .iter_mut()
            .for_each(|range| range.search_hint = 0);
    }

    /// Judges a read of `key` that begins at `invoked` and returns `version` at `now`.
    #[inline]
    pub fn judge(&mut self, key: KeyId, version: Version, invoked: Time, now: Time) -> Verdict {
        let Some(rank) = self.commit_history.written.rank(key) else {
            return UNWRITTEN;
        };
        let KeyRange { start, search_hint } = self.key_ranges[rank];
        let commits =
            &self.commit_history.commits[start as usize..self.key_ranges[rank + 1].start as usize];
        let mut search_hint = search_hint as usize;
        let verdict = history::judge(
            commits,
            &mut search_hint,
            version.number() as usize,
            invoked,
            now,
        );
        self.key_ranges[rank].search_hint = search_hint as u32;
        verdict
    }

    /// Judges a series of reads of `key` from `from` on, in order of time, that return `version`
    /// immediately.
    #[inline]
    pub fn hits(&self, key: KeyId, version: Version, from: Time) -> Hits<'_> {
        let Some(rank) = self.commit_history.written.rank(key) else {
            return Hits::new(&[], 0, 0, from);
        };
        let KeyRange { start, search_hint } = self.key_ranges[rank];
        let commits =
            &self.commit_history.commits[start as usize..self.key_ranges[rank + 1].start as usize];
        Hits::new(
            commits,
            search_hint as usize,
            version.number() as usize,
            from,
        )
    }

    /// Prefetches the data for judging a key. No branch depends on the loaded value, so the
    /// processor can load the data of many keys in parallel.
    pub fn prefetch(&self, key: KeyId) -> u64 {
        let KeyRange { start, search_hint } =
            self.key_ranges[self.commit_history.written.rank_or_zero(key)];
        let commits = &self.commit_history.commits;
        let at = (start + search_hint) as usize;
        commits
            .get(at.min(commits.len().wrapping_sub(1)))
            .map_or(0, Commit::prefetch)
    }
}
