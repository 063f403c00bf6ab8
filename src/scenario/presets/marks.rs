//! Reads where each value of a preset comes from, as marked in its comments.

use std::ops::Range;

use crate::text::Document;

/// Where a value of a preset comes from. The best evidence is first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Provenance {
    /// A source states it: `[1]`.
    Published,
    /// We or others have measured it: `MEASURED [1]`.
    Measured,
    /// It was chosen to match a published value: `FITTED to [1]`.
    Fitted,
    /// Nothing published or measured fixes it: `ASSUMPTION`. A published bound, or a time that is
    /// called typical, does not fix a distribution.
    Assumed,
    /// The preset does not say. No built-in preset has such a value.
    Unmarked,
}

const KEYWORDS: [(&str, Provenance); 3] = [
    ("ASSUMPTION", Provenance::Assumed),
    ("FITTED", Provenance::Fitted),
    ("MEASURED", Provenance::Measured),
];

impl Provenance {
    /// Returns the evidence for the value at `span`, or `None` if it doesn't come from a preset.
    pub(crate) fn in_document(document: &Document, span: &Range<usize>) -> Option<Provenance> {
        let source = document.sources().locate(span)?;
        document
            .is_in_preset(span)
            .then(|| Provenance::at(source.text, source.range))
    }

    /// The mark of the value at `span` in the text of a preset: in the comments of its lines, or
    /// directly above them. A mark at the header of a table counts for values that have none.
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

    /// The first keyword counts; without one, a citation.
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

/// The comment lines directly above a span, followed by the comments in its own lines.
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

    // In an address, no space follows a `#`.
    for line in text[start..end].lines() {
        comments.extend(line.split_once("# ").map(|(_, comment)| comment));
    }
    comments.join("\n")
}

/// Whether a text has the number of a source, such as `[12]`.
fn has_citation(text: &str) -> bool {
    text.split('[').skip(1).any(|rest| {
        rest.split_once(']')
            .is_some_and(|(number, _)| number.parse::<u8>().is_ok())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The mark of the only `7` in a text.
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
