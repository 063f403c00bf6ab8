//! Diagnostics that don't keep a scenario from running.

use super::{Diagnostic, Document, SourceMap, TEXT_START};

/// How much attention a [`Notice`] deserves.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Severity {
    /// The scenario probably doesn't model what its author meant.
    Warning,
    /// edgelag made a choice that the author should know about.
    Note,
}

/// A warning or note with the source text it points into, like a [`LoadError`](super::LoadError).
#[derive(Clone, Debug)]
pub struct Notice {
    /// Whether it's a warning or a note.
    pub severity: Severity,
    pub(super) diagnostic: Diagnostic,
    /// Empty if there is no line to show.
    pub(super) sources: SourceMap,
}

impl Notice {
    /// Creates a warning that points at the dotted `key`. If a default or a preset supplied that
    /// key, it points at the nearest enclosing table that the user wrote.
    pub(crate) fn warning(message: String, key: &str, document: &Document) -> Notice {
        let tables = key.rmatch_indices('.').map(|(end, _)| &key[..end]);
        let user_span = std::iter::once(key)
            .chain(tables)
            .map(|path| document.span_at(path))
            .find(|span| !span.is_empty() && !document.is_in_preset(span));

        match user_span {
            Some(span) => Notice {
                severity: Severity::Warning,
                diagnostic: Diagnostic::unlabeled(message, span),
                sources: document.sources().clone(),
            },
            None => Notice::without_source(Severity::Warning, message),
        }
    }

    pub(crate) fn without_source(severity: Severity, message: String) -> Notice {
        Notice {
            severity,
            diagnostic: Diagnostic::unlabeled(message, TEXT_START),
            sources: SourceMap::default(),
        }
    }

    /// Returns the one-line message, without its severity and source.
    pub fn message(&self) -> &str {
        &self.diagnostic.message
    }
}
