//! The texts of a scenario in one offset space, so that a range identifies a span in any of them.

use std::ops::Range;
use std::sync::Arc;

use edgelag_base::SourceFile;
use edgelag_base::limits::SCENARIO_BYTES;

use super::diagnostic::{Diagnostic, Diagnostics, SourceRange, TEXT_START};

/// Opens a file by its path relative to the scenario; the error is a reason to show to the user.
pub type Files<'a> = dyn Fn(&str) -> Result<SourceFile, String> + 'a;

/// Several named texts in one offset space.
#[derive(Clone, Debug, Default)]
pub struct SourceMap {
    /// In ascending order of their start.
    sources: Vec<MappedSource>,
}

#[derive(Clone, Debug)]
struct MappedSource {
    name: Arc<str>,
    /// Shared, because each case of a scenario has a copy of its document.
    text: Arc<str>,
    /// The offset of the first byte in the source map.
    start: usize,
}

/// A span, with the text that it belongs to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SourceSpan<'a> {
    /// The name of the text: a path, `preset:…` or `--set`.
    pub name: &'a str,
    /// The whole text.
    pub text: &'a str,
    /// The span in `text`, at character boundaries.
    pub range: Range<usize>,
}

impl SourceMap {
    /// Adds a text and returns its start offset.
    pub(crate) fn add(&mut self, name: impl Into<Arc<str>>, text: impl Into<Arc<str>>) -> usize {
        let start = self.next_start();
        self.sources.push(MappedSource {
            name: name.into(),
            text: text.into(),
            start,
        });
        start
    }

    /// A map with a single text, which starts at offset 0.
    pub(super) fn single(name: &str, text: &str) -> Self {
        let mut sources = Self::default();
        sources.add(name, text);
        sources
    }

    /// Appends all texts of `other`. Returns the offset by which its spans have to be shifted.
    pub(crate) fn append(&mut self, other: SourceMap) -> usize {
        let offset = self.next_start();
        for mut source in other.sources {
            source.start += offset;
            self.sources.push(source);
        }
        offset
    }

    /// Finds the text of a span. Spans after the end of a text belong to its end.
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

    /// The texts in the order in which they were added: a scenario comes before the scenario that
    /// it extends.
    pub(super) fn texts(&self) -> impl Iterator<Item = &str> {
        self.sources.iter().map(|source| &*source.text)
    }

    /// The name and the content of each text, the top layer first.
    pub(super) fn named_texts(&self) -> impl Iterator<Item = (&str, &str)> {
        self.sources
            .iter()
            .map(|source| (&*source.name, &*source.text))
    }

    /// The offset at which the next text starts. One offset stays unused after each text, so that a
    /// span at the end of a text cannot be mistaken for the start of the next text.
    fn next_start(&self) -> usize {
        match self.sources.last() {
            Some(last) => last.start + last.text.len() + 1,
            None => 0,
        }
    }
}

/// The number of the line that contains the byte at `offset`. The first line is 1.
pub(crate) fn line_number(text: &str, offset: usize) -> usize {
    text[..offset].matches('\n').count() + 1
}

/// Errors together with the texts that they refer to, for use without a document.
#[derive(Clone, Debug)]
pub struct LoadError {
    /// The texts in which the spans of the errors lie.
    pub sources: SourceMap,
    /// What is wrong; at least one error.
    pub diagnostics: Diagnostics,
}

impl LoadError {
    /// Errors whose spans are relative to the start of a single text.
    pub(crate) fn in_text(name: &str, text: &str, diagnostics: impl Into<Diagnostics>) -> Self {
        Self {
            sources: SourceMap::single(name, text),
            diagnostics: diagnostics.into(),
        }
    }
}

/// Decodes the bytes of a file as UTF-8, without the byte order mark. Rejects texts that are too
/// long or contain control characters other than line ends and tabs.
pub(super) fn decode<'b>(name: &str, bytes: &'b [u8]) -> Result<&'b str, LoadError> {
    const BYTE_ORDER_MARK: char = '\u{feff}';

    if bytes.len() > SCENARIO_BYTES {
        // The error needs no excerpt, so the oversized text is not kept.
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

/// The error for the invalid byte at `offset`.
fn invalid_utf8_error(name: &str, bytes: &[u8], offset: usize) -> LoadError {
    let byte = bytes[offset];
    let message = format!("byte 0x{byte:02X} at offset {offset} is not valid UTF-8");

    // The text that is shown has a replacement character instead of the byte.
    let lossy_text = String::from_utf8_lossy(bytes);
    let span = offset..offset + char::REPLACEMENT_CHARACTER.len_utf8();

    let error = Diagnostic::new(message, span, "invalid UTF-8").with_help("save the file as UTF-8");
    LoadError::in_text(name, &lossy_text, error)
}

/// Rejects texts that are too long or contain control characters.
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

/// Whether this is a control character other than a tab or a line end. A terminal might interpret
/// it when a message quotes the text.
pub(super) fn is_forbidden(character: char) -> bool {
    character.is_control() && !matches!(character, '\t' | '\n' | '\r')
}

/// The error for a character that [`is_forbidden`].
pub(super) fn forbidden_character_error(character: char, span: SourceRange) -> Diagnostic {
    let code = u32::from(character);
    let message = format!("control character U+{code:04X} in the text");
    Diagnostic::new(message, span, "remove it")
}
