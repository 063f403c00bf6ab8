//! Nonfatal diagnostics: warnings and notes.

use super::{Diagnostic, Document, SourceMap, TEXT_START};

/// The severity level of a [`Notice`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Severity {
    /// The scenario probably doesn't model what its author meant.
    Warning,
    /// edgelag made a choice that the author should know about.
    Note,
}

/// A warning or note bundled with its sources. This is the nonfatal counterpart of
/// [`LoadError`](super::LoadError).
#[derive(Clone, Debug)]
pub struct Notice {
    /// Determines whether the notice renders as a warning or a note.
    pub severity: Severity,
    pub(super) diagnostic: Diagnostic,
    /// Empty if the notice has no source snippet.
    pub(super) sources: SourceMap,
}

impl Notice {
    /// Creates a warning at the dotted path `key`. If the key comes from a default or a preset, the
    /// warning points to the nearest user-written parent table, if any.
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

    /// Returns the one-line message without the severity prefix or source snippet.
    pub fn message(&self) -> &str {
        &self.diagnostic.message
    }
}
