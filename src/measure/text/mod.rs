//! Reads measurement files as lines, tables, or JSON. Readers return a [`LineCount`], so no line is
//! dropped silently.

pub(crate) mod json;
mod lines;
pub(crate) mod number;
pub(crate) mod table;

use std::borrow::Cow;

pub use lines::LineCount;
pub(crate) use lines::{SkipReason, read_lines, sample_lines};

/// Decodes UTF-8 or UTF-16 (which PowerShell writes) and strips the byte order mark. Invalid bytes
/// become U+FFFD, so corruption affects only the line it's on.
pub(crate) fn decode(bytes: &[u8]) -> Cow<'_, str> {
    let text = match bytes {
        [0xFF, 0xFE, rest @ ..] => decode_utf16(rest, u16::from_le_bytes).into(),
        [0xFE, 0xFF, rest @ ..] => decode_utf16(rest, u16::from_be_bytes).into(),
        [0xEF, 0xBB, 0xBF, rest @ ..] => String::from_utf8_lossy(rest),
        _ => String::from_utf8_lossy(bytes),
    };

    // macOS spreadsheets may use bare carriage returns as line endings.
    if !text.contains('\n') && text.contains('\r') {
        return Cow::Owned(text.replace('\r', "\n"));
    }
    text
}

fn decode_utf16(bytes: &[u8], to_code_unit: fn([u8; 2]) -> u16) -> String {
    let (pairs, _) = bytes.as_chunks();
    let units: Vec<u16> = pairs.iter().copied().map(to_code_unit).collect();
    String::from_utf16_lossy(&units)
}

/// Trims and truncates `text` for quoting in a diagnostic.
pub(crate) fn excerpt(text: &str) -> String {
    const MAX_CHARACTERS: usize = 60;

    let text = text.trim();
    match text.char_indices().nth(MAX_CHARACTERS) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}
