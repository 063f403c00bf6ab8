//! Lints for scenarios that are valid but probably don't model what the author intended.

pub(crate) mod caches;
pub(crate) mod faults;
pub(crate) mod flows;
pub(crate) mod overload;
pub(crate) mod percentiles;
pub(crate) mod samples;

pub(crate) mod traces;
pub(crate) mod workload;

use crate::text::{Document, Notice, quoted};

/// Selects which warnings to emit, depending on whether the scenario is about to run.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum WarningMode {
    /// Emit all warnings, since the scenario won't be run.
    Check,
    /// Omit overloads, system limit violations, and thresholds that no case can evaluate, since the
    /// run itself reports them.
    Run,
}

/// A warning about one case.
pub(crate) struct Warning {
    /// An internal deduplication key. A sweep shows one warning per subject, even if the numbers in
    /// `text` vary between cases.
    pub(crate) subject: String,
    /// The dotted scenario key to highlight in the source.
    pub(crate) key: String,
    pub(crate) text: String,
}

impl Warning {
    /// Creates a warning that is deduplicated by its exact text.
    pub(crate) fn new(key: impl Into<String>, text: String) -> Warning {
        Warning {
            subject: text.clone(),
            key: key.into(),
            text,
        }
    }

    pub(crate) fn locate(self, document: &Document) -> Notice {
        Notice::warning(self.text, &self.key, document)
    }
}

/// Builds the dotted key for a setting in a named table, such as `client.users.timeout`.
pub(crate) fn key_in(table: &str, name: &str, setting: &str) -> String {
    format!("{table}.{}.{setting}", quoted(name))
}
