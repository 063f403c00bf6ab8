//! Formats diagnostics in the style of rustc.

use std::fmt;

use annotate_snippets::{AnnotationKind, Level, Origin, Renderer, Snippet};

use super::diagnostic::{Diagnostic, Diagnostics, SourceRange};
use super::name::escape;
use super::source::{Failure, Located, SourceMap};

/// Maximum length of a message, label or help line, in characters.
const TEXT_LIMIT: usize = 300;

/// Maximum number of errors that are shown.
const MAX_RENDERED: usize = 20;

impl Diagnostics {
    /// Formats the first errors with their source lines, separated by empty lines, and counts the
    /// others.
    pub fn render(&self, sources: &SourceMap, color: bool) -> String {
        self.render_with(
            sources,
            &if color {
                Renderer::styled()
            } else {
                Renderer::plain()
            },
        )
    }

    fn render_with(&self, sources: &SourceMap, renderer: &Renderer) -> String {
        let first = self
            .iter()
            .take(MAX_RENDERED)
            .map(|diagnostic| render(diagnostic, sources, renderer));
        let mut rendered: Vec<String> = first.collect();
        match self.iter().len() - rendered.len() {
            0 => {}
            1 => rendered.push("and 1 more error\n".to_owned()),
            more => rendered.push(format!("and {more} more errors\n")),
        }
        rendered.join("\n")
    }
}

impl Failure {
    /// Formats every error with its source lines.
    pub fn render(&self, color: bool) -> String {
        self.diagnostics.render(&self.sources, color)
    }

    /// The same in colour, with source lines cut to the width of the terminal, if it is known.
    pub fn render_for_terminal(&self, width: Option<usize>) -> String {
        let renderer = Renderer::styled();
        let renderer = width.map_or(renderer.clone(), |width| renderer.term_width(width));
        self.diagnostics.render_with(&self.sources, &renderer)
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.render(false))
    }
}

impl std::error::Error for Failure {}

fn render(diagnostic: &Diagnostic, sources: &SourceMap, renderer: &Renderer) -> String {
    let title = Level::ERROR.primary_title(escape_and_shorten(&diagnostic.message));
    let mut group = annotate_snippets::Group::with_title(title);
    for excerpt in excerpts(diagnostic, sources) {
        group = if excerpt.text.is_empty() {
            group.element(Origin::path(escape(excerpt.name)))
        } else {
            group.element(excerpt.to_snippet())
        };
    }
    let help = diagnostic
        .help
        .iter()
        .map(|help| Level::HELP.message(escape_and_shorten(help)));
    let mut rendered = renderer.render(&[group.elements(help)]);
    rendered.push('\n');
    rendered
}

/// The lines of one text that a diagnostic refers to.
struct Excerpt<'a> {
    name: &'a str,
    text: &'a str,
    marks: Vec<Mark<'a>>,
}

struct Mark<'a> {
    range: SourceRange,
    kind: AnnotationKind,
    label: &'a str,
}

fn excerpts<'a>(diagnostic: &'a Diagnostic, sources: &'a SourceMap) -> Vec<Excerpt<'a>> {
    let primary = std::iter::once((AnnotationKind::Primary, &diagnostic.primary));
    let secondary = diagnostic
        .secondary
        .iter()
        .map(|mark| (AnnotationKind::Context, mark));
    let mut excerpts: Vec<Excerpt<'a>> = Vec::new();
    for (kind, label) in primary.chain(secondary) {
        let Some(Located { name, text, range }) = sources.locate(&label.place) else {
            continue;
        };
        let mark = Mark {
            range: within_one_line(text, range),
            kind,
            label: label.text.as_deref().unwrap_or_default(),
        };
        match excerpts
            .iter_mut()
            .find(|excerpt| std::ptr::eq(excerpt.text, text))
        {
            Some(excerpt) => excerpt.marks.push(mark),
            None => excerpts.push(Excerpt {
                name,
                text,
                marks: vec![mark],
            }),
        }
    }
    excerpts
}

fn within_one_line(text: &str, range: SourceRange) -> SourceRange {
    let line_end = line_end(text, range.start);
    range.start..range.end.min(line_end).max(range.start)
}

/// The end of the line, without its CR LF or LF.
fn line_end(text: &str, from: usize) -> usize {
    let line = text[from..].split('\n').next().unwrap_or_default();
    let is_last_line = from + line.len() == text.len();
    let line = if is_last_line {
        line
    } else {
        line.strip_suffix('\r').unwrap_or(line)
    };
    from + line.len()
}

impl<'a> Excerpt<'a> {
    fn to_snippet(&self) -> Snippet<'a, annotate_snippets::Annotation<'a>> {
        let first = self.marks.iter().map(|mark| mark.range.start).min();
        let last = self.marks.iter().map(|mark| mark.range.end).max();
        let (first, last) = (first.unwrap_or(0), last.unwrap_or(0));
        let start = self.text[..first].rfind('\n').map_or(0, |at| at + 1);
        let lines = &self.text[start..line_end(self.text, last)];
        let escaped_offset = |offset: usize| escape_lines(&lines[..offset - start]).len();
        let annotations = self.marks.iter().map(|mark| {
            let annotation = mark
                .kind
                .span(escaped_offset(mark.range.start)..escaped_offset(mark.range.end));
            match mark.label {
                "" => annotation,
                label => annotation.label(escape_and_shorten(label)),
            }
        });
        Snippet::source(escape_lines(lines))
            .path(escape(self.name))
            .line_start(self.text[..start].matches('\n').count() + 1)
            .annotations(annotations)
    }
}

/// The text without control characters, shortened if it is too long.
fn escape_and_shorten(text: &str) -> String {
    match text.char_indices().nth(TEXT_LIMIT) {
        Some((end, _)) => format!("{}…", escape(&text[..end])),
        None => escape(text),
    }
}

fn escape_lines(text: &str) -> String {
    let escape_line = |line: &str| line.split('\t').map(escape).collect::<Vec<_>>().join("\t");
    let text = text.replace("\r\n", "\n");
    text.split('\n')
        .map(escape_line)
        .collect::<Vec<_>>()
        .join("\n")
}
