//! Logs each external operation's result, including whether a read was stale.

use std::collections::{BTreeSet, VecDeque};
use std::fs::File;
use std::io::Write;
use std::sync::Arc;

use serde::Serialize;
use serde_json::json;

use edgelag_base::Time;
use edgelag_cli::failure::CliError;
use edgelag_cli::results_dir::OutputFile;

/// The log record for one completed operation.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct LogEntry {
    /// Zero-based sequence number, assigned in completion order.
    pub(crate) id: u64,
    /// The session name, or an empty string for the main session.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) session: String,
    #[serde(skip)]
    pub(crate) begun: Time,
    /// Start time, in simulated seconds.
    pub(crate) at: f64,
    /// One of `get`, `put`, or `delete`.
    pub(crate) operation: &'static str,
    pub(crate) location: String,
    pub(crate) namespace: String,
    pub(crate) key: String,
    pub(crate) latency_ms: f64,
    /// The failure reason, or `None` on success.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) failure: Option<&'static str>,
    /// The version read or written. Versions start at 1, and 0 means the key was never written.
    /// Version numbers don't reset when a key ID is recycled for a new key.
    pub(crate) version: u32,
    /// Whether the get was stale, and by how much. `None` for writes and failed gets.
    #[serde(flatten)]
    pub(crate) freshness: Option<Freshness>,
}

/// The result of checking a get against the writes committed before it started.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Freshness {
    /// Whether the get returned a value.
    pub(crate) found: bool,
    /// The newest committed version.
    pub(crate) newest: u32,
    pub(crate) stale: bool,
    /// Number of committed versions the get missed.
    pub(crate) behind: u32,
    /// Seconds since the oldest missed version was committed.
    pub(crate) overdue: f64,
    /// The staleness cause, such as `edge-cache`, or `None` for a fresh read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) cause: Option<String>,
}

impl LogEntry {
    /// Returns the staleness cause, or `None` if this entry isn't a stale read.
    pub(crate) fn cause(&self) -> Option<&str> {
        self.freshness.as_ref()?.cause.as_deref()
    }
}

/// Maximum number of entries kept in memory per session.
const MAX_ENTRIES: usize = 10_000;
/// Maximum number of distinct keys per session that trigger `on_stale_read`.
const MAX_REPORTED_KEYS: usize = 100;

/// A session's operation log. Recent entries stay in a ring buffer, and an optional file receives
/// every entry.
#[derive(Clone)]
pub(crate) struct Log {
    session: String,
    entries: VecDeque<LogEntry>,
    next_id: u64,
    /// The log file, shared by all sessions.
    file: Option<Arc<File>>,
    on_stale_read: Arc<dyn Fn(&LogEntry) + Send + Sync>,
    /// The `(namespace, key)` pairs already reported to `on_stale_read`.
    reported_keys: BTreeSet<(String, String)>,
}

impl Log {
    /// Creates the main session's log and opens `file`, if given. The log calls `on_stale_read` on
    /// each key's first stale read, for up to `MAX_REPORTED_KEYS` keys.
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

    /// Clones this log for another session, sharing the file and callback.
    pub(super) fn for_session(&self, session: &str) -> Log {
        Log {
            session: session.to_owned(),
            ..self.clone()
        }
    }

    /// Appends `entry` and returns it with its ID and session name filled in.
    pub(super) fn append(&mut self, mut entry: LogEntry) -> Result<LogEntry, CliError> {
        entry.id = self.next_id;
        entry.session.clone_from(&self.session);
        self.next_id += 1;

        if let Some(mut file) = self.file.as_deref() {
            // Write the whole line in one call so that concurrent sessions don't interleave.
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

    /// Returns the entry with this ID, if it's still in memory.
    pub(super) fn find(&self, id: u64) -> Option<&LogEntry> {
        let position = id.checked_sub(self.entries.front()?.id)?;
        self.entries.get(position as usize)
    }

    /// Returns the in-memory entries whose ID is at least `id`.
    pub(super) fn since(&self, id: u64) -> Vec<LogEntry> {
        let first = self.entries.partition_point(|entry| entry.id < id);
        self.entries.range(first..).cloned().collect()
    }
}
