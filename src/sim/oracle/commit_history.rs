//! A frozen commit history, for checking reads after all writes have been simulated.

use std::sync::Arc;

use edgelag_base::{KeyId, KeySet, Time, Version};

use super::commits::Commit;
use super::ledger::Ledger;
use super::read_check::{ReadCheck, check, newest_committed};

/// Commit times for every version of every key, flattened into one array that threads can share.
#[derive(Debug)]
pub(crate) struct CommitHistory {
    written_keys: Arc<KeySet>,
    /// Each written key's offset into `commits`, followed by a sentinel equal to `commits.len()`.
    starts: Vec<u32>,
    /// Sorted by key, then by version.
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
    /// Returns the keys with at least one write, committed or not.
    pub(crate) fn written_keys(&self) -> Arc<KeySet> {
        Arc::clone(&self.written_keys)
    }
}

/// Checks reads against a commit history. Per-key cursors make this fastest when reads are roughly
/// chronological.
#[derive(Clone, Debug)]
pub(crate) struct CommitReader {
    history: Arc<CommitHistory>,
    /// One cursor per written key, plus a sentinel whose `start` ends the last key's range.
    cursors: Vec<KeyCursor>,
}

/// A reader's position within one key's commits.
#[derive(Clone, Copy, Debug)]
struct KeyCursor {
    /// The key's offset into the commit array, copied here so one memory access loads it along with
    /// `newest`.
    start: u32,
    /// Search hint: the 1-based position of the newest committed version as of the previous read.
    newest: u32,
}

impl CommitReader {
    /// Creates a reader positioned at the start of `history`.
    pub(crate) fn new(history: Arc<CommitHistory>) -> CommitReader {
        let cursors = history
            .starts
            .iter()
            .map(|&start| KeyCursor { start, newest: 0 })
            .collect();
        CommitReader { history, cursors }
    }

    /// Rewinds every cursor. This speeds up searches for early reads and never affects results.
    pub(crate) fn rewind(&mut self) {
        for cursor in &mut self.cursors {
            cursor.newest = 0;
        }
    }

    /// Checks a read of `key` that started at `started_at` and returned `version` at `now`.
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

    /// Warms the CPU cache for an upcoming check on `key`.
    ///
    /// The return value is meaningless, but the caller must consume it so the load isn't optimized
    /// away. Nothing branches on the loaded value, which lets the CPU overlap loads for many keys.
    pub(crate) fn prefetch(&self, key: KeyId) -> u64 {
        let cursor = self.cursors[self.history.written_keys.rank_or_zero(key)];
        let commits = &self.history.commits;

        let next = (cursor.start + cursor.newest) as usize;
        let last = commits.len().saturating_sub(1);
        commits
            .get(next.min(last))
            .map_or(0, |commit| commit.at.ordinal())
    }

    /// Returns the commits for the `index`-th written key.
    #[inline]
    fn commits(&self, index: usize) -> &[Commit] {
        let start = self.cursors[index].start as usize;
        let end = self.cursors[index + 1].start as usize;
        &self.history.commits[start..end]
    }
}
