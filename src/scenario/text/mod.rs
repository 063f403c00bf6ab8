//! Parses scenario TOML into typed values while tracking source positions for error messages.
//!
//! A scenario is merged from files, presets, and command-line overrides, and an error must point to
//! the right line in any of them. Every value therefore carries a *span*: a byte range in the
//! [`Document`]'s [`SourceMap`] that survives merging.
//!
//! ```text
//! bytes ── source ──► text ── syntax ──► tree ── deserializer ──► your types
//!                      │                  ▲           │
//!                      ▼               patches        ▼
//!                  SourceMap ◄────────────────── Diagnostics
//! ```
//!
//! This module never accesses the file system, the clock, or the environment.

mod deserializer;
mod diagnostic;
mod document;
mod name;
mod notice;
mod path;
mod question;
mod read_error;
mod recovery;
mod render;
mod skipped;
mod source;
mod syntax;
mod syntax_error;
#[cfg(test)]
mod tests;
mod tree;

pub use deserializer::parse_quantity;
pub(crate) use diagnostic::TEXT_START;
pub use diagnostic::{Diagnostic, Diagnostics, Label, SourceRange, nearest, suggestion};
pub use document::Document;
pub(crate) use document::split_assignment;
pub(crate) use name::SimilarNames;
pub use name::{check_name, escape, is_hidden, quoted};
pub use notice::{Notice, Severity};
pub(crate) use path::{KeyPath, Segment, dotted, missing_element, parse_quoted_path};
pub(crate) use source::line_number;
pub use source::{Files, LoadError, SourceMap, SourceSpan};
pub use tree::{Entry, Node, Table, Value};
pub(crate) use tree::{element_index, element_key};
