//! Error types for reading measurement files.

use thiserror::Error;

use edgelag_scenario::text::escape;

/// An error reading a measurement file. The message escapes any nonprinting characters from the
/// input.
#[derive(Debug, Error)]
#[error("cannot read {}: {defect}", escape(.file))]
pub struct ReadError {
    pub(crate) file: String,
    pub(crate) defect: FormatError,
}

/// The reason a file's contents were rejected.
#[derive(Debug, Error)]
pub(crate) enum FormatError {
    #[error("it is empty")]
    Empty,
    #[error("unknown format\n  = help: known formats are {}", .known.join(", "))]
    UnknownFormat { known: Vec<&'static str> },
    /// The file comes from a supported tool, but it's the wrong kind of export.
    #[error("{found} has too little detail\n  = help: {export}")]
    WrongExport {
        found: &'static str,
        export: &'static str,
    },
    #[error("its JSON is invalid: {}", escape(&.0.to_string()))]
    Json(#[from] serde_json::Error),
    /// The format was recognized, but the file's overall structure is malformed.
    #[error("{}", escape(.0))]
    Invalid(String),
    #[error("{} (format: {format})\n  = help: fix or remove these lines", escape(.lines))]
    UnreadableLines { format: &'static str, lines: String },
    #[error("no usable times or requests (format: {format}){}", list(.notes))]
    NothingUsable {
        format: &'static str,
        notes: Vec<String>,
    },
}

fn list(notes: &[String]) -> String {
    const MAX_NOTES: usize = 10;

    let mut text = String::new();
    for note in notes.iter().take(MAX_NOTES) {
        text += &format!("\n  = note: {}", escape(note));
    }
    if notes.len() > MAX_NOTES {
        text += &format!("\n  = note: and {} more", notes.len() - MAX_NOTES);
    }
    text
}
