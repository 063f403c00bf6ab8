//! Parses scenario text into typed values, with diagnostics that refer to the text.
//!
//! Nothing here reads a file, a clock or the environment.
//!
//! ```text
//! bytes ── source ──► text ── syntax ──► tree ── deserializer ──► your types
//!                      │                  ▲           │
//!                      ▼               patches        ▼
//!                  SourceMap ◄────────────────── Diagnostics
//! ```
//!
//! A *span* is a range of offsets in the [`SourceMap`] of a [`Document`]. Spans stay valid when
//! documents are layered, so every error can show the line that caused it.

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
