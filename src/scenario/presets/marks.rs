//! Parses the provenance marks in a preset's TOML comments, so users can tell sourced values from
//! guesses.

use std::ops::Range;

use crate::text::Document;

/// The evidence behind a preset value, ordered from strongest to weakest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Provenance {
    /// Stated by a cited source. Marked `[1]`.
    Published,
    /// Measured by us or a third party. Marked `MEASURED [1]`.
    Measured,
    /// Tuned to reproduce a published value. Marked `FITTED to [1]`.
    Fitted,
    /// Not determined by any publication or measurement. Marked `ASSUMPTION`. This includes
    /// distributions based only on a published bound or "typical" time.
    Assumed,
    /// The value has no provenance mark.
    Unmarked,
}

const KEYWORDS: [(&str, Provenance); 3] = [
    ("ASSUMPTION", Provenance::Assumed),
    ("FITTED", Provenance::Fitted),
    ("MEASURED", Provenance::Measured),
];

impl Provenance {
    /// Returns the provenance of the value at `span`, or `None` if the value isn't from a preset.
    pub(crate) fn in_document(document: &Document, span: &Range<usize>) -> Option<Provenance> {
        let source = document.sources().locate(span)?;
        document
            .is_in_preset(span)
            .then(|| Provenance::at(source.text, source.range))
    }

    /// Parses the provenance of the value at `span` in a preset's `text`. Checks the comments
    /// beside and directly above the value, then those on the table header.
    fn at(text: &str, span: Range<usize>) -> Provenance {
        let value_mark = Provenance::from_comments(&comments_at(text, span.clone()));
        if value_mark != Provenance::Unmarked {
            return value_mark;
        }

        let Some(line_break) = text[..span.start].rfind("\n[") else {
            return Provenance::Unmarked;
        };
        let header = line_break + 1;
        Provenance::from_comments(&comments_at(text, header..header))
    }

    /// Classifies `comments` by their first keyword. A citation with no keyword means `Published`.
    fn from_comments(comments: &str) -> Provenance {
        let matches = KEYWORDS
            .into_iter()
            .filter_map(|(keyword, provenance)| Some((comments.find(keyword)?, provenance)));

        match matches.min() {
            Some((_, provenance)) => provenance,
            None if has_citation(comments) => Provenance::Published,
            None => Provenance::Unmarked,
        }
    }
}

/// Joins the comment block directly above `span` with any trailing comments on the spanned lines.
fn comments_at(text: &str, span: Range<usize>) -> String {
    let start = text[..span.start].rfind('\n').map_or(0, |end| end + 1);
    let line_tail = text[span.end..].lines().next().unwrap_or_default();
    let end = span.end + line_tail.len();

    let mut comments: Vec<&str> = text[..start]
        .lines()
        .rev()
        .take_while(|line| line.starts_with('#'))
        .collect();
    comments.reverse();

    // Require a space after `#` to avoid matching URL fragments.
    for line in text[start..end].lines() {
        comments.extend(line.split_once("# ").map(|(_, comment)| comment));
    }
    comments.join("\n")
}

/// Returns whether `text` contains a numbered citation, such as `[12]`.
fn has_citation(text: &str) -> bool {
    text.split('[').skip(1).any(|rest| {
        rest.split_once(']')
            .is_some_and(|(number, _)| number.parse::<u8>().is_ok())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the provenance of the value `7`, which must appear once in `text`.
    fn parse_mark(text: &str) -> Provenance {
        let start = text.find('7').unwrap();
        Provenance::at(text, start..start + 1)
    }

    #[test]
    fn finds_trailing_preceding_and_header_marks() {
        for (text, expected) in [
            ("a = 7  # [1]", Provenance::Published),
            ("# MEASURED [1]\n# and more\na = 7", Provenance::Measured),
            ("a = 7  # FITTED to [1]; no ASSUMPTION", Provenance::Fitted),
            ("# See [1].\na = 7  # ASSUMPTION", Provenance::Assumed),
            ("# ASSUMPTION\n\na = 7", Provenance::Unmarked),
            ("# ASSUMPTION\nb = 1\na = 7", Provenance::Unmarked),
            ("b = 1  # [1]\na = 7\nc = 2  # [1]", Provenance::Unmarked),
            ("a = [7]  # see [below]", Provenance::Unmarked),
            ("# ASSUMPTION\n[table]\nb = 1\na = 7", Provenance::Assumed),
            ("# ASSUMPTION\n[table]\na = 7  # [1]", Provenance::Published),
        ] {
            assert_eq!(parse_mark(text), expected, "{text}");
        }
    }
}
