//! The log: what each operation from outside returned, and whether it was stale.

use std::collections::{BTreeSet, VecDeque};
use std::fs::File;
use std::io::Write;
use std::sync::Arc;

use serde::Serialize;
use serde_json::json;

use edgelag_base::Time;
use edgelag_cli::failure::CliError;
use edgelag_cli::results_dir::OutputFile;

/// An operation that has ended.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct LogEntry {
    /// Its number, from 0, in order of the ends.
    pub(crate) id: u64,
    /// The name of its session; empty for the main one.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) session: String,
    #[serde(skip)]
    pub(crate) begun: Time,
    /// Its start in seconds of simulated time.
    pub(crate) at: f64,
    /// `get`, `put` or `delete`.
    pub(crate) operation: &'static str,
    pub(crate) location: String,
    pub(crate) namespace: String,
    pub(crate) key: String,
    pub(crate) latency_ms: f64,
    /// Why it failed, if it did.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) failure: Option<&'static str>,
    /// The version that it returned or wrote, from 1; 0 if the key had never been written. A key
    /// that takes over the number of a former one continues its versions.
    pub(crate) version: u32,
    /// The staleness check of a successful get.
    #[serde(flatten)]
    pub(crate) freshness: Option<Freshness>,
}

/// What a get returned, compared with the writes that had committed when it began.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Freshness {
    /// Whether it returned a value.
    pub(crate) found: bool,
    /// The newest committed version.
    pub(crate) newest: u32,
    pub(crate) stale: bool,
    /// Number of committed versions that it missed.
    pub(crate) behind: u32,
    /// Seconds since the first of them had committed.
    pub(crate) overdue: f64,
    /// The cause, if it is stale, such as `edge-cache`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) cause: Option<String>,
}

impl LogEntry {
    /// The cause, if this is a stale read.
    pub(crate) fn cause(&self) -> Option<&str> {
        self.freshness.as_ref()?.cause.as_deref()
    }
}

/// Number of operations that stay in memory.
const MAX_ENTRIES: usize = 10_000;
/// Stale reads of at most this many keys of a session are reported.
const MAX_REPORTED_KEYS: usize = 100;

/// The last operations of a session in memory, and all of them in a file on request.
#[derive(Clone)]
pub(crate) struct Log {
    session: String,
    entries: VecDeque<LogEntry>,
    next_id: u64,
    /// Shared by all sessions.
    file: Option<Arc<File>>,
    on_stale_read: Arc<dyn Fn(&LogEntry) + Send + Sync>,
    /// The namespaces and keys that `on_stale_read` has seen.
    reported_keys: BTreeSet<(String, String)>,
}

impl Log {
    /// Creates the log of the main session, and its file. `on_stale_read` gets the first stale read
    /// of each key.
    pub(crate) fn create(
        file: Option<&OutputFile>,
        on_stale_read: impl Fn(&LogEntry) + Send + Sync + 'static,
    ) -> Result<Log, CliError> {
        let file = file.map(OutputFile::open_to_append).transpose()?;
        Ok(Log {
            session: String::new(),
            entries: VecDeque::new(),
            next_id: 0,
            file: file.map(Arc::new),
            on_stale_read: Arc::new(on_stale_read),
            reported_keys: BTreeSet::new(),
        })
    }

    /// The same log for another session.
    pub(super) fn for_session(&self, session: &str) -> Log {
        Log {
            session: session.to_owned(),
            ..self.clone()
        }
    }

    /// Adds an operation. Returns it with its number and its session.
    pub(super) fn append(&mut self, mut entry: LogEntry) -> Result<LogEntry, CliError> {
        entry.id = self.next_id;
        entry.session.clone_from(&self.session);
        self.next_id += 1;

        if let Some(mut file) = self.file.as_deref() {
            // One call for each line, so that the lines of sessions do not mix.
            let line = format!("{}\n", json!(entry));
            file.write_all(line.as_bytes())
                .map_err(|error| CliError::io("writing the log", &error))?;
        }

        if entry.cause().is_some() && self.reported_keys.len() < MAX_REPORTED_KEYS {
            let is_first = self
                .reported_keys
                .insert((entry.namespace.clone(), entry.key.clone()));
            if is_first {
                (self.on_stale_read)(&entry);
            }
        }

        if self.entries.len() == MAX_ENTRIES {
            self.entries.pop_front();
        }
        self.entries.push_back(entry.clone());
        Ok(entry)
    }

    /// The operation with this number, if it is in memory.
    pub(super) fn find(&self, id: u64) -> Option<&LogEntry> {
        let position = id.checked_sub(self.entries.front()?.id)?;
        self.entries.get(position as usize)
    }

    /// The operations in memory from this number on.
    pub(super) fn since(&self, id: u64) -> Vec<LogEntry> {
        let first = self.entries.partition_point(|entry| entry.id < id);
        self.entries.range(first..).cloned().collect()
    }
}
