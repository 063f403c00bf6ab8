//! Maps all of a scenario's sources into one offset space, so a span needs no file ID.
//!
//! For example, a 100-byte scenario occupies `0..100`, and its preset starts at 101, after a
//! one-byte gap. The span `105..110` then refers to the preset's bytes `4..9`.

use std::ops::Range;
use std::sync::Arc;

use edgelag_base::SourceFile;
use edgelag_base::limits::SCENARIO_BYTES;

use super::diagnostic::{Diagnostic, Diagnostics, SourceRange, TEXT_START};

/// A callback that loads a file by scenario-relative path, or returns a user-facing error message.
pub type Files<'a> = dyn Fn(&str) -> Result<SourceFile, String> + 'a;

/// A collection of named sources laid out in a single byte offset space.
#[derive(Clone, Debug, Default)]
pub struct SourceMap {
    /// Sorted by start offset.
    sources: Vec<MappedSource>,
}

#[derive(Clone, Debug)]
struct MappedSource {
    name: Arc<str>,
    /// Reference-counted because every case clones the scenario's document.
    text: Arc<str>,
    /// This source's start offset in the source map.
    start: usize,
}

/// A span resolved to a specific source.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SourceSpan<'a> {
    /// The source name, such as a file path, `preset:…`, or `--set`.
    pub name: &'a str,
    /// The full source text.
    pub text: &'a str,
    /// Byte range within `text`, aligned to character boundaries.
    pub range: Range<usize>,
}

impl SourceMap {
    /// Adds a source and returns its start offset.
    pub(crate) fn add(&mut self, name: impl Into<Arc<str>>, text: impl Into<Arc<str>>) -> usize {
        let start = self.next_start();
        self.sources.push(MappedSource {
            name: name.into(),
            text: text.into(),
            start,
        });
        start
    }

    /// Creates a map with one source at offset 0.
    pub(super) fn single(name: &str, text: &str) -> Self {
        let mut sources = Self::default();
        sources.add(name, text);
        sources
    }

    /// Appends `other`'s sources and returns the offset that the caller must add to `other`'s
    /// spans.
    pub(crate) fn append(&mut self, other: SourceMap) -> usize {
        let offset = self.next_start();
        for mut source in other.sources {
            source.start += offset;
            self.sources.push(source);
        }
        offset
    }

    /// Resolves `span` to its source, clamping offsets that run past that source's end. Returns
    /// `None` if the map is empty.
    pub fn locate(&self, span: &SourceRange) -> Option<SourceSpan<'_>> {
        let started_count = self
            .sources
            .partition_point(|source| source.start <= span.start);
        let source = self.sources[..started_count].last()?;

        let text = &*source.text;
        let start = text.floor_char_boundary(span.start - source.start);
        let end = text.floor_char_boundary(span.end.saturating_sub(source.start));
        Some(SourceSpan {
            name: &source.name,
            text,
            range: start..end.max(start),
        })
    }

    /// Iterates over the source texts in insertion order, so a scenario precedes the one it
    /// extends.
    pub(super) fn texts(&self) -> impl Iterator<Item = &str> {
        self.sources.iter().map(|source| &*source.text)
    }

    /// Iterates over `(name, text)` pairs in insertion order.
    pub(super) fn named_texts(&self) -> impl Iterator<Item = (&str, &str)> {
        self.sources
            .iter()
            .map(|source| (&*source.name, &*source.text))
    }

    /// Returns the next source's start offset. A one-byte gap keeps an end-of-file span from
    /// resolving to the following source.
    fn next_start(&self) -> usize {
        match self.sources.last() {
            Some(last) => last.start + last.text.len() + 1,
            None => 0,
        }
    }
}

/// Returns the 1-based line number for the byte at `offset`.
pub(crate) fn line_number(text: &str, offset: usize) -> usize {
    text[..offset].matches('\n').count() + 1
}

/// Scenario errors bundled with their sources, so they can be rendered without a document.
#[derive(Clone, Debug)]
pub struct LoadError {
    /// The sources that the diagnostics point into.
    pub sources: SourceMap,
    /// The errors to report. Never empty.
    pub diagnostics: Diagnostics,
}

impl LoadError {
    /// Creates an error for a single source. Spans in `diagnostics` must be relative to `text`.
    pub(crate) fn in_text(name: &str, text: &str, diagnostics: impl Into<Diagnostics>) -> Self {
        Self {
            sources: SourceMap::single(name, text),
            diagnostics: diagnostics.into(),
        }
    }
}

/// Decodes a file as UTF-8 and strips any byte order mark. Rejects oversized input and control
/// characters other than tabs and line endings.
pub(super) fn decode<'b>(name: &str, bytes: &'b [u8]) -> Result<&'b str, LoadError> {
    const BYTE_ORDER_MARK: char = '\u{feff}';

    if bytes.len() > SCENARIO_BYTES {
        // This error has no snippet, so avoid copying the oversized input.
        return Err(LoadError::in_text(name, "", too_long_error(bytes.len())));
    }

    let text = str::from_utf8(bytes)
        .map_err(|error| invalid_utf8_error(name, bytes, error.valid_up_to()))?;
    let text = text.strip_prefix(BYTE_ORDER_MARK).unwrap_or(text);
    check_text(text).map_err(|error| LoadError::in_text(name, text, error))?;
    Ok(text)
}

fn too_long_error(length: usize) -> Diagnostic {
    let message =
        format!("the text has {length} bytes; the limit is {SCENARIO_BYTES} bytes (4 MiB)");
    Diagnostic::unlabeled(message, TEXT_START)
}

/// Builds an error that points to the invalid byte at `offset`.
fn invalid_utf8_error(name: &str, bytes: &[u8], offset: usize) -> LoadError {
    let byte = bytes[offset];
    let message = format!("byte 0x{byte:02X} at offset {offset} is not valid UTF-8");

    // The snippet shows U+FFFD in place of the invalid byte, so the span must cover that character.
    let lossy_text = String::from_utf8_lossy(bytes);
    let span = offset..offset + char::REPLACEMENT_CHARACTER.len_utf8();

    let error = Diagnostic::new(message, span, "invalid UTF-8").with_help("save the file as UTF-8");
    LoadError::in_text(name, &lossy_text, error)
}

/// Rejects oversized input, bare carriage returns, and forbidden control characters.
pub(super) fn check_text(text: &str) -> Result<(), Diagnostic> {
    if text.len() > SCENARIO_BYTES {
        return Err(too_long_error(text.len()));
    }

    for (offset, character) in text.char_indices() {
        let span = offset..offset + character.len_utf8();
        if character == '\r' && !text[span.end..].starts_with('\n') {
            return Err(Diagnostic::new_with_help(
                "carriage return without line feed",
                span,
                "save the file with LF or CRLF line endings",
            ));
        }
        if is_forbidden(character) {
            return Err(forbidden_character_error(character, span));
        }
    }
    Ok(())
}

/// Returns `true` for control characters other than tab, LF, and CR. A terminal could interpret
/// them when a diagnostic quotes the source.
pub(super) fn is_forbidden(character: char) -> bool {
    character.is_control() && !matches!(character, '\t' | '\n' | '\r')
}

/// Builds the error for a character rejected by [`is_forbidden`].
pub(super) fn forbidden_character_error(character: char, span: SourceRange) -> Diagnostic {
    let code = u32::from(character);
    let message = format!("control character U+{code:04X} in the text");
    Diagnostic::new(message, span, "remove it")
}
