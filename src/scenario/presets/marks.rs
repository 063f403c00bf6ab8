//! Reads where each value of a preset comes from, as marked in its comments.

use std::ops::Range;

use crate::text::Document;

/// Where a value of a preset comes from. The best evidence is first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Evidence {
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

const KEYWORDS: [(&str, Evidence); 3] = [
    ("ASSUMPTION", Evidence::Assumed),
    ("FITTED", Evidence::Fitted),
    ("MEASURED", Evidence::Measured),
];

impl Evidence {
    /// Returns the evidence for the value at `span`, or `None` if it doesn't come from a preset.
    pub(crate) fn in_document(document: &Document, span: &Range<usize>) -> Option<Evidence> {
        let source = document.sources().locate(span)?;
        document
            .is_in_preset(span)
            .then(|| Evidence::at(source.text, source.range))
    }

    /// The mark of the value at `span` in the text of a preset: in the comments of its lines, or
    /// directly above them. A mark at the header of a table counts for values that have none.
    fn at(text: &str, span: Range<usize>) -> Evidence {
        let own = Evidence::in_comments(&comments_at(text, span.clone()));
        if own != Evidence::Unmarked {
            return own;
        }

        let Some(line_break) = text[..span.start].rfind("\n[") else {
            return Evidence::Unmarked;
        };
        let header = line_break + 1;
        Evidence::in_comments(&comments_at(text, header..header))
    }

    /// The first keyword counts; without one, a citation.
    fn in_comments(comments: &str) -> Evidence {
        let found = KEYWORDS
            .into_iter()
            .filter_map(|(word, evidence)| Some((comments.find(word)?, evidence)));

        match found.min() {
            Some((_, evidence)) => evidence,
            None if has_citation(comments) => Evidence::Published,
            None => Evidence::Unmarked,
        }
    }
}

/// The comment lines directly above a span, followed by the comments in its own lines.
fn comments_at(text: &str, span: Range<usize>) -> String {
    let start = text[..span.start].rfind('\n').map_or(0, |end| end + 1);
    let rest_of_line = text[span.end..].lines().next().unwrap_or_default();
    let end = span.end + rest_of_line.len();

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
    fn mark_of_seven(text: &str) -> Evidence {
        let start = text.find('7').unwrap();
        Evidence::at(text, start..start + 1)
    }

    #[test]
    fn a_mark_is_in_the_line_of_its_value_or_directly_above() {
        for (text, expected) in [
            ("a = 7  # [1]", Evidence::Published),
            ("# MEASURED [1]\n# and more\na = 7", Evidence::Measured),
            ("a = 7  # FITTED to [1]; no ASSUMPTION", Evidence::Fitted),
            ("# See [1].\na = 7  # ASSUMPTION", Evidence::Assumed),
            ("# ASSUMPTION\n\na = 7", Evidence::Unmarked),
            ("# ASSUMPTION\nb = 1\na = 7", Evidence::Unmarked),
            ("b = 1  # [1]\na = 7\nc = 2  # [1]", Evidence::Unmarked),
            ("a = [7]  # see [below]", Evidence::Unmarked),
            ("# ASSUMPTION\n[table]\nb = 1\na = 7", Evidence::Assumed),
            ("# ASSUMPTION\n[table]\na = 7  # [1]", Evidence::Published),
        ] {
            assert_eq!(mark_of_seven(text), expected, "{text}");
        }
    }
}
