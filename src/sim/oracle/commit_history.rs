//! The complete commits of a namespace, after all writes have been simulated.

use std::sync::Arc;

use edgelag_base::{KeyId, KeySet, Time, Version};

use super::commits::Commit;
use super::ledger::Ledger;
use super::read_check::{ReadCheck, check, newest_committed};

/// Commit times of all versions of all keys, in one list that threads can share.
#[derive(Debug)]
pub(crate) struct CommitHistory {
    written_keys: Arc<KeySet>,
    /// For each written key, the index of its first commit. A last entry holds the length of
    /// `commits`.
    starts: Vec<u32>,
    /// By key, and within a key by version.
    commits: Vec<Commit>,
}

impl From<&Ledger> for CommitHistory {
    fn from(ledger: &Ledger) -> CommitHistory {
        let mut written_keys = Vec::new();
        let mut starts = vec![0];
        let mut commits = Vec::new();
        for (key, key_commits) in ledger.commits() {
            written_keys.push(key);
            commits.extend_from_slice(key_commits);
            starts.push(commits.len() as u32);
        }

        CommitHistory {
            written_keys: Arc::new(KeySet::new(&written_keys)),
            starts,
            commits,
        }
    }
}

impl CommitHistory {
    /// The keys with at least one write, committed or not.
    pub(crate) fn written_keys(&self) -> Arc<KeySet> {
        Arc::clone(&self.written_keys)
    }
}

/// Checks reads against a commit history. Fastest if reads are checked roughly in order of time.
#[derive(Clone, Debug)]
pub(crate) struct CommitReader {
    history: Arc<CommitHistory>,
    /// One for each written key, and one whose `start` marks the end of the last key's commits.
    cursors: Vec<KeyCursor>,
}

/// A reader's position in the commits of one key.
#[derive(Clone, Copy, Debug)]
struct KeyCursor {
    /// Where the commits of the key start. A copy, so that one memory access loads both fields.
    start: u32,
    /// The rank of the newest version that had committed at the last read. The next search starts
    /// here.
    newest: u32,
}

impl CommitReader {
    /// Starts at the beginning of the history.
    pub(crate) fn new(history: Arc<CommitHistory>) -> CommitReader {
        let cursors = history
            .starts
            .iter()
            .map(|&start| KeyCursor { start, newest: 0 })
            .collect();
        CommitReader { history, cursors }
    }

    /// Returns to the beginning of the history. This changes no verdict; it only speeds up the
    /// searches for early reads.
    pub(crate) fn rewind(&mut self) {
        for cursor in &mut self.cursors {
            cursor.newest = 0;
        }
    }

    /// Checks a read of `key` that begins at `invoked` and returns `version` at `now`.
    #[inline]
    pub(crate) fn check(
        &mut self,
        key: KeyId,
        version: Version,
        started_at: Time,
        now: Time,
    ) -> ReadCheck {
        let Some(index) = self.history.written_keys.rank(key) else {
            return ReadCheck::UNWRITTEN;
        };

        let commits = self.commits(index);
        let newest = newest_committed(commits, started_at, self.cursors[index].newest as usize);
        let read_check = check(commits, newest, version.number() as usize, started_at, now);

        self.cursors[index].newest = newest as u32;
        read_check
    }

    /// Loads the data for checking a key into the processor's cache.
    ///
    /// The result has no meaning; the caller uses it only to keep the compiler from removing the
    /// load. No branch depends on the loaded value, so the processor can load the data of many keys
    /// in parallel.
    pub(crate) fn prefetch(&self, key: KeyId) -> u64 {
        let cursor = self.cursors[self.history.written_keys.rank_or_zero(key)];
        let commits = &self.history.commits;

        let next = (cursor.start + cursor.newest) as usize;
        let last = commits.len().saturating_sub(1);
        commits
            .get(next.min(last))
            .map_or(0, |commit| commit.at.ordinal())
    }

    /// The commits of the key with this index among the written keys.
    #[inline]
    fn commits(&self, index: usize) -> &[Commit] {
        let start = self.cursors[index].start as usize;
        let end = self.cursors[index + 1].start as usize;
        &self.history.commits[start..end]
    }
}
