//! Renders rustc-style diagnostics with annotated source snippets.

use std::fmt;
use std::ops::Range;

use annotate_snippets::{
    Annotation, AnnotationKind, Group, Level, Origin, Renderer, Snippet, Title,
};

use super::diagnostic::{Diagnostic, Label};
use super::name::{escape, push_escaped};
use super::source::{LoadError, SourceMap, SourceSpan, line_number};
use super::{Notice, Severity};

/// Error messages, labels, and help lines are truncated to this many characters.
const MAX_TEXT_CHARS: usize = 300;

const MAX_RENDERED_ERRORS: usize = 20;

impl LoadError {
    /// Renders the errors in color, truncating source lines to the terminal `width` if given. Use
    /// [`Display`](fmt::Display) for plain text.
    pub fn render_for_terminal(&self, width: Option<usize>) -> String {
        self.render(&terminal_renderer(width))
    }

    /// Renders up to [`MAX_RENDERED_ERRORS`] errors with source snippets, separated by blank lines,
    /// and then a count of any omitted errors.
    fn render(&self, renderer: &Renderer) -> String {
        let mut paragraphs = Vec::new();
        for diagnostic in self.diagnostics.iter().take(MAX_RENDERED_ERRORS) {
            let title = Level::ERROR.primary_title(truncate_and_escape(&diagnostic.message));
            paragraphs.push(render_diagnostic(
                title,
                diagnostic,
                &self.sources,
                renderer,
            ));
        }

        match self.diagnostics.iter().len() - paragraphs.len() {
            0 => {}
            1 => paragraphs.push("and 1 more error\n".to_owned()),
            omitted => paragraphs.push(format!("and {omitted} more errors\n")),
        }
        paragraphs.join("\n")
    }
}

impl fmt::Display for LoadError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.render(&Renderer::plain()))
    }
}

impl std::error::Error for LoadError {}

impl Notice {
    /// Renders the notice in the same style as [`LoadError::render_for_terminal`].
    pub fn render_for_terminal(&self, width: Option<usize>) -> String {
        let level = match self.severity {
            Severity::Warning => Level::WARNING,
            Severity::Note => Level::NOTE,
        };
        let title = level.primary_title(escape(self.message()));
        render_diagnostic(
            title,
            &self.diagnostic,
            &self.sources,
            &terminal_renderer(width),
        )
    }
}

fn terminal_renderer(width: Option<usize>) -> Renderer {
    match width {
        Some(width) => Renderer::styled().term_width(width),
        None => Renderer::styled(),
    }
}

fn render_diagnostic(
    title: Title,
    diagnostic: &Diagnostic,
    sources: &SourceMap,
    renderer: &Renderer,
) -> String {
    let mut group = Group::with_title(title);

    for excerpt in excerpts(diagnostic, sources) {
        group = if excerpt.text.is_empty() {
            // An empty source has no snippet, so print just the file name.
            group.element(Origin::path(escape(excerpt.name)))
        } else {
            group.element(excerpt.to_snippet())
        };
    }
    for help in &diagnostic.help {
        group = group.element(Level::HELP.message(truncate_and_escape(help)));
    }

    renderer.render(&[group]) + "\n"
}

/// A diagnostic's underlines within a single source.
struct Excerpt<'a> {
    name: &'a str,
    /// The full source text, including lines without underlines.
    text: &'a str,
    underlines: Vec<Underline<'a>>,
}

struct Underline<'a> {
    /// Byte range in `Excerpt::text`. Never crosses a line break.
    range: Range<usize>,
    kind: AnnotationKind,
    label: Option<&'a str>,
}

/// Groups a diagnostic's labels by source, starting with the primary label's source.
fn excerpts<'a>(diagnostic: &'a Diagnostic, sources: &'a SourceMap) -> Vec<Excerpt<'a>> {
    let mut labels: Vec<(&Label, AnnotationKind)> =
        vec![(&diagnostic.primary, AnnotationKind::Primary)];
    for label in &diagnostic.secondary {
        labels.push((label, AnnotationKind::Context));
    }

    let mut excerpts: Vec<Excerpt> = Vec::new();
    for (label, kind) in labels {
        let Some(SourceSpan { name, text, range }) = sources.locate(&label.span) else {
            continue;
        };
        let underline = Underline {
            range: clamp_to_first_line(text, range),
            kind,
            label: label.text.as_deref(),
        };

        // Compare by pointer, since source names aren't unique. For example, all `--set`
        // assignments share one name.
        let same_text = excerpts
            .iter_mut()
            .find(|excerpt| std::ptr::eq(excerpt.text, text));
        match same_text {
            Some(excerpt) => excerpt.underlines.push(underline),
            None => excerpts.push(Excerpt {
                name,
                text,
                underlines: vec![underline],
            }),
        }
    }
    excerpts
}

impl<'a> Excerpt<'a> {
    fn to_snippet(&self) -> Snippet<'a, Annotation<'a>> {
        let lines = self.underlined_lines();
        let mut snippet = Snippet::source(escape_lines(&self.text[lines.clone()]))
            .path(escape(self.name))
            .line_start(line_number(self.text, lines.start));

        // Escaping shifts byte positions, so translate each offset into the escaped text.
        let escaped_offset = |offset: usize| escape_lines(&self.text[lines.start..offset]).len();
        for Underline { range, kind, label } in &self.underlines {
            let mut annotation = kind.span(escaped_offset(range.start)..escaped_offset(range.end));
            if let Some(label) = label {
                annotation = annotation.label(truncate_and_escape(label));
            }
            snippet = snippet.annotation(annotation);
        }
        snippet
    }

    /// Returns the byte range that covers all underlines, expanded to whole lines.
    fn underlined_lines(&self) -> Range<usize> {
        let ranges = self.underlines.iter().map(|underline| &underline.range);
        let first = ranges.clone().map(|range| range.start).min().unwrap_or(0);
        let last = ranges.map(|range| range.end).max().unwrap_or(0);
        line_start(self.text, first)..line_end(self.text, last)
    }
}

fn clamp_to_first_line(text: &str, range: Range<usize>) -> Range<usize> {
    range.start..range.end.clamp(range.start, line_end(text, range.start))
}

/// Returns the start offset of the line containing `offset`.
fn line_start(text: &str, offset: usize) -> usize {
    text[..offset].rfind('\n').map_or(0, |newline| newline + 1)
}

/// Returns the end offset of the line containing `offset`, excluding its LF or CRLF.
fn line_end(text: &str, offset: usize) -> usize {
    match text[offset..].split_once('\n') {
        Some((rest, _)) => offset + rest.strip_suffix('\r').unwrap_or(rest).len(),
        None => text.len(),
    }
}

/// Truncates `text` to `MAX_TEXT_CHARS` characters plus an ellipsis if it is too long, and escapes
/// hidden characters.
fn truncate_and_escape(text: &str) -> String {
    match text.char_indices().nth(MAX_TEXT_CHARS) {
        Some((end, _)) => format!("{}…", escape(&text[..end])),
        None => escape(text),
    }
}

/// Escapes `text` like [`escape`], but preserves tabs and newlines. Normalizes CRLF to LF.
fn escape_lines(text: &str) -> String {
    let mut escaped = String::new();
    for character in text.replace("\r\n", "\n").chars() {
        match character {
            '\t' | '\n' => escaped.push(character),
            _ => push_escaped(&mut escaped, character),
        }
    }
    escaped
}
