//! The texts of a scenario in one offset space, so that a range identifies a place in any of them.

use std::ops::Range;
use std::sync::Arc;

use super::diagnostic::{Diagnostic, Diagnostics};
use edgelag_core::base::SourceFile;
use edgelag_core::base::limits::SCENARIO_BYTES;

/// Several named texts in one offset space.
#[derive(Clone, Debug, Default)]
pub struct SourceMap {
    sources: Vec<Source>,
}

#[derive(Clone, Debug)]
struct Source {
    name: Arc<str>,
    /// Shared, because each case of a scenario has a copy of its document.
    text: Arc<str>,
    base: usize,
}

/// A place, with the text that it belongs to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Located<'a> {
    /// The name of the text: a path, `preset:…` or `--set`.
    pub name: &'a str,
    /// The whole text.
    pub text: &'a str,
    /// The place in `text`, at character boundaries.
    pub range: Range<usize>,
}

impl SourceMap {
    /// Adds a text and returns its start offset.
    pub fn add(&mut self, name: impl Into<Arc<str>>, text: impl Into<Arc<str>>) -> usize {
        let base = self.end();
        self.sources.push(Source {
            name: name.into(),
            text: text.into(),
            base,
        });
        base
    }

    /// Appends all texts of `other`. Returns the offset by which its places have to be shifted.
    pub fn append(&mut self, other: SourceMap) -> usize {
        let shift = self.end();
        self.sources
            .extend(other.sources.into_iter().map(|source| Source {
                base: source.base + shift,
                ..source
            }));
        shift
    }

    /// Finds the text of a place. Places after the end of a text belong to its end.
    pub fn locate(&self, place: &Range<usize>) -> Option<Located<'_>> {
        let index = self
            .sources
            .partition_point(|source| source.base <= place.start);
        let source = self.sources.get(index.checked_sub(1)?)?;
        let start = source.text.floor_char_boundary(place.start - source.base);
        let end = source
            .text
            .floor_char_boundary(place.end.saturating_sub(source.base));
        Some(Located {
            name: &source.name,
            text: &source.text,
            range: start..end.max(start),
        })
    }

    /// The texts, the upper layers first.
    pub(super) fn texts(&self) -> impl Iterator<Item = &str> {
        self.sources.iter().map(|source| &*source.text)
    }

    /// One more than the last used offset, so that the end of a text differs from the start of the
    /// next.
    fn end(&self) -> usize {
        self.sources
            .last()
            .map_or(0, |source| source.base + source.text.len() + 1)
    }
}

/// Decodes the bytes of a file as UTF-8, without the byte order mark. Rejects texts that are too
/// long or contain control characters other than line ends and tabs.
pub(super) fn decode(name: &str, bytes: &[u8]) -> Result<String, Failure> {
    if bytes.len() > SCENARIO_BYTES {
        return Err(Failure::in_text(name, "", too_long(bytes.len())));
    }
    let text =
        std::str::from_utf8(bytes).map_err(|error| not_utf8(name, bytes, error.valid_up_to()))?;
    let text = text.strip_prefix('\u{feff}').unwrap_or(text);
    check_text(text).map_err(|diagnostic| Failure::in_text(name, text, diagnostic))?;
    Ok(text.to_owned())
}

fn too_long(length: usize) -> Diagnostic {
    let message =
        format!("the text has {length} bytes; the limit is {SCENARIO_BYTES} bytes (1 MiB)");
    Diagnostic::new(message, 0..0, "")
}

fn not_utf8(name: &str, bytes: &[u8], offset: usize) -> Failure {
    let message = format!(
        "byte 0x{:02X} at offset {offset} is not valid UTF-8",
        bytes[offset]
    );
    let place = offset..offset + char::REPLACEMENT_CHARACTER.len_utf8();
    let diagnostic =
        Diagnostic::new(message, place, "invalid UTF-8").with_help("save the file as UTF-8");
    Failure::in_text(name, &String::from_utf8_lossy(bytes), diagnostic)
}

/// Rejects texts that are too long or contain control characters.
pub(crate) fn check_text(text: &str) -> Result<(), Diagnostic> {
    if text.len() > SCENARIO_BYTES {
        return Err(too_long(text.len()));
    }
    for (at, c) in text.char_indices() {
        if c == '\r' && !text[at + 1..].starts_with('\n') {
            return Err(Diagnostic::at(
                "carriage return without line feed",
                at..at + 1,
                "save the file with LF or CR LF line ends",
            ));
        }
        if c.is_control() && !matches!(c, '\t' | '\n' | '\r') {
            return Err(control_character(c, at..at + c.len_utf8()));
        }
    }
    Ok(())
}

pub(crate) fn control_character(c: char, place: Range<usize>) -> Diagnostic {
    let message = format!("control character U+{:04X} in the text", u32::from(c));
    Diagnostic::new(message, place, "remove it")
}

/// Opens a file by its path relative to the scenario; the error is a reason to show to the user.
pub type Files<'a> = dyn Fn(&str) -> Result<SourceFile, String> + 'a;

/// Errors together with the texts that they refer to, for use without a document.
#[derive(Clone, Debug)]
pub struct Failure {
    /// The texts.
    pub sources: SourceMap,
    /// The errors.
    pub diagnostics: Diagnostics,
}

impl Failure {
    /// An error in a single text.
    pub fn in_text(name: &str, text: &str, diagnostics: impl Into<Diagnostics>) -> Self {
        let mut sources = SourceMap::default();
        sources.add(name, text);
        Self {
            sources,
            diagnostics: diagnostics.into(),
        }
    }
}
