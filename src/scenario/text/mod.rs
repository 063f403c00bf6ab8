//! Parses scenario text into typed values, with diagnostics that refer to the text.
//!
//! Nothing here reads a file, a clock or the environment.
//!
//! ```text
//! bytes ── source ──► text ── syntax ──► tree ── reader ──► your types
//!                              ▲           ▲        │
//!                              │     layer, set     ▼
//!                          SourceMap ◄───────── Diagnostics
//! ```

mod diagnostic;
mod document;
mod name;
mod source;
mod tree;

mod path;
mod question;
mod read_error;
mod reader;
mod recovery;
mod render;
mod syntax;
mod syntax_error;
#[cfg(test)]
mod tests;

pub use diagnostic::{Diagnostic, Diagnostics, Label, SourceRange, nearest, suggestion};
pub use document::{Document, split_assignment};
pub(crate) use name::SimilarNames;
pub use name::{check_name, escape, is_hidden, quoted};
pub(crate) use path::parse_path;
pub use reader::parse_quantity;
pub use source::{Failure, Files, Located, SourceMap};
pub use tree::{Entry, Node, Table, Value};
