//! The log: what each operation from outside returned, and whether it was stale.

use std::collections::{BTreeSet, VecDeque};
use std::fs::File;
use std::io::Write;
use std::sync::Arc;

use serde::Serialize;
use serde_json::json;

use super::request::encode;
use edgelag_command::failure::CliError;
use edgelag_command::folder::OutputFile;
use edgelag_command::output::print_message;
use edgelag_core::base::Time;

/// An operation that has ended.
#[derive(Clone, Debug, Serialize)]
pub(super) struct LogEntry {
    /// Its number, from 0, in order of the ends.
    pub(super) id: u64,
    /// The name of its session; empty for the main one.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(super) session: String,
    #[serde(skip)]
    pub(super) begun: Time,
    /// Its start in seconds of simulated time.
    pub(super) at: f64,
    /// `get`, `put` or `delete`.
    pub(super) operation: &'static str,
    pub(super) location: String,
    pub(super) namespace: String,
    pub(super) key: String,
    pub(super) latency_ms: f64,
    /// Why it failed, if it did.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) failure: Option<&'static str>,
    /// The version that it returned or wrote, from 1; 0 if the key had never been written. A key
    /// that takes over the number of a former one continues its versions.
    pub(super) version: u32,
    /// The judgement of a successful get.
    #[serde(flatten)]
    pub(super) judgement: Option<Judgement>,
}

/// What a get returned, compared with the writes that had committed when it began.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Judgement {
    /// Whether it returned a value.
    pub(super) found: bool,
    /// The newest committed version.
    pub(super) newest: u32,
    pub(super) stale: bool,
    /// Number of committed versions that it missed.
    pub(super) behind: u32,
    /// Seconds since the first of them had committed.
    pub(super) overdue: f64,
    /// The cause, if it is stale, such as `edge-cache`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) cause: Option<String>,
}

/// The last operations of a session in memory, and all of them in a file on request.
#[derive(Clone, Debug, Default)]
pub(super) struct Log {
    session: String,
    entries: VecDeque<LogEntry>,
    next_id: u64,
    /// Shared by all sessions.
    file: Option<Arc<File>>,
    /// The address at which the server explains reads.
    why_url: String,
    /// The keys whose stale reads the terminal has named, with their namespaces.
    named: BTreeSet<(String, String)>,
}

/// Number of operations that stay in memory.
const KEPT: usize = 10_000;
/// The terminal names stale reads of at most this many keys of a session.
const NAMED: usize = 100;

impl Log {
    /// Creates the log of the main session, and its file.
    pub(super) fn create(file: Option<&OutputFile>, why_url: String) -> Result<Log, CliError> {
        let file = file
            .map(OutputFile::open_to_append)
            .transpose()?
            .map(Arc::new);
        Ok(Log {
            file,
            why_url,
            ..Log::default()
        })
    }

    /// The same log for another session.
    pub(super) fn of_session(&self, session: &str) -> Log {
        Log {
            session: session.to_owned(),
            ..self.clone()
        }
    }

    /// Adds an operation, and numbers it.
    pub(super) fn add(&mut self, entry: LogEntry) -> Result<LogEntry, CliError> {
        let entry = LogEntry {
            id: self.next_id,
            session: self.session.clone(),
            ..entry
        };
        self.next_id += 1;
        if let Some(mut file) = self.file.as_deref() {
            // One call for each line, so that the lines of sessions do not mix.
            let written = file.write_all(format!("{}\n", json!(entry)).as_bytes());
            written.map_err(|error| CliError::io("writing the log", &error))?;
        }
        let LogEntry {
            id,
            location,
            namespace,
            key,
            judgement,
            ..
        } = &entry;
        if let Some(Judgement {
            cause: Some(cause), ..
        }) = judgement
            && self.named.len() < NAMED
            && self.named.insert((namespace.clone(), key.clone()))
        {
            let session = if self.session.is_empty() {
                ""
            } else {
                "&session="
            };
            let link = format!("{}?id={id}{session}{}", self.why_url, encode(&self.session));
            print_message(&format!(
                "stale read of {key:?} at {location} ({cause}): {link}"
            ));
        }
        if self.entries.len() == KEPT {
            self.entries.pop_front();
        }
        self.entries.push_back(entry.clone());
        Ok(entry)
    }

    /// The operation with this number, if it is in memory.
    pub(super) fn find(&self, id: u64) -> Option<&LogEntry> {
        self.entries
            .get(id.checked_sub(self.entries.front()?.id)? as usize)
    }

    /// The operations in memory from this number on.
    pub(super) fn since(&self, id: u64) -> Vec<LogEntry> {
        self.entries
            .iter()
            .filter(|entry| entry.id >= id)
            .cloned()
            .collect()
    }
}
