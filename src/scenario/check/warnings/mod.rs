//! Warnings about scenarios that are valid, but probably do not model what their author means.

pub(crate) mod caches;
pub(crate) mod faults;
pub(crate) mod flows;
pub(crate) mod overload;
pub(crate) mod percentiles;
pub(crate) mod samples;

pub(crate) mod traces;
pub(crate) mod workload;

use crate::text::{Document, Notice, quoted};

/// What follows the warnings, which decides how many are needed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum WarningMode {
    /// Nothing follows, so all warnings apply.
    Check,
    /// A run follows, which itself reports overload, exceeded limits, and impossible thresholds.
    Run,
}

/// A warning about one case.
pub(crate) struct Warning {
    /// What the warning is about. The cases of a sweep show one warning for each subject, even if
    /// the numbers in their texts differ. Users never see it.
    pub(crate) subject: String,
    /// The dotted key that the warning points at.
    pub(crate) key: String,
    pub(crate) text: String,
}

impl Warning {
    /// Creates a warning that is grouped only with others of the same text.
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

/// Returns the dotted key of a setting in a named table, such as `client.users.timeout`.
pub(crate) fn key_in(table: &str, name: &str, setting: &str) -> String {
    format!("{table}.{}.{setting}", quoted(name))
}
