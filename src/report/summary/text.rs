//! Small pieces of English, and how a sentence is broken into lines.

use itertools::Itertools;
use textwrap::core::Word;
use textwrap::wrap_algorithms::wrap_first_fit;
use unicode_width::UnicodeWidthStr;

/// The columns of a terminal that the answer uses. Verdicts and tables are chosen to fit them, so
/// that all formats show the same.
pub(super) const WIDTH: usize = 80;

/// Words that never begin a line if a number stands before them.
const UNITS: [&str; 10] = ["%", "ms", "s", "min", "h", "days", "USD", "kB", "MB", "GB"];

/// A formatted number with its noun: `1 key`, `1,000 keys`.
pub(super) fn counted(number: &str, noun: &str) -> String {
    let plural = if number == "1" { "" } else { "s" };
    format!("{number} {noun}{plural}")
}

/// `a`, `a and b`, or `a, b and c`.
pub(super) fn list(items: &[String]) -> String {
    list_with(items, "and")
}

/// A [`list`] with another conjunction, such as `or`.
pub(super) fn list_with(items: &[String], conjunction: &str) -> String {
    match items {
        [] => String::new(),
        [only] => only.clone(),
        [first @ .., last] => format!("{} {conjunction} {last}", first.join(", ")),
    }
}

/// The first form of a text that fits into `width` columns, or else the last one.
pub(super) fn first_that_fits(forms: impl IntoIterator<Item = String>, width: usize) -> String {
    let found = forms.into_iter().find_or_last(|form| form.width() <= width);
    found.unwrap_or_default()
}

/// The first sentence of a text with its punctuation, and the rest. A sentence does not end within
/// a quoted name, or after an abbreviation such as that in "St. Louis".
pub(crate) fn sentence_and_rest(text: &str) -> (&str, &str) {
    for (position, _) in text.match_indices(' ') {
        let before = &text[..position];
        let is_quoted = before.matches('"').count() % 2 == 1;
        if before.ends_with(['.', '?']) && !before.ends_with("St.") && !is_quoted {
            return (before, &text[position + 1..]);
        }
    }
    (text, "")
}

/// Breaks a text into lines of at most [`WIDTH`] columns, each but the first with `indent`.
///
/// It breaks between two sentences or clauses if that is enough, and never within a figure.
pub(super) fn wrap(text: &str, indent: &str) -> Vec<String> {
    if text.width() <= WIDTH {
        return vec![text.to_owned()];
    }

    for (position, _) in text.rmatch_indices(". ") {
        let first = &text[..=position];
        let second = format!("{indent}{}", &text[position + 2..]);
        if first.width() <= WIDTH && second.width() <= WIDTH {
            return vec![first.to_owned(), second];
        }
    }

    let by_words = fill(&unbreakable_pieces(text), " ", indent);
    let by_clauses = fill(&clauses(text), " ", indent);
    if by_clauses.len() <= by_words.len() && by_clauses.iter().all(|line| line.width() <= WIDTH) {
        by_clauses
    } else {
        by_words
    }
}

/// Clauses after a `start`, with further lines indented by its width. A clause is broken only if it
/// is longer than a line.
pub(super) fn hang(start: &str, clauses: &[String]) -> Vec<String> {
    let mut pieces = Vec::new();
    for clause in clauses {
        if start.width() + clause.width() <= WIDTH {
            pieces.push(clause.clone());
        } else {
            pieces.extend(unbreakable_pieces(clause));
        }
    }

    if let Some(first) = pieces.first_mut() {
        first.insert_str(0, start);
    }
    fill(&pieces, " ", &" ".repeat(start.width()))
}

/// Puts as many pieces on each line as fit, with `separator` between them.
pub(super) fn fill(pieces: &[String], separator: &str, indent: &str) -> Vec<String> {
    if pieces.is_empty() {
        return Vec::new();
    }

    let words: Vec<Word> = pieces
        .iter()
        .map(|piece| Word {
            word: piece,
            width: piece.width(),
            whitespace: separator,
            penalty: "",
        })
        .collect();
    let line_widths = [WIDTH as f64, WIDTH.saturating_sub(indent.width()) as f64];

    let mut lines = Vec::new();
    for line in wrap_first_fit(&words, &line_widths) {
        let indent = if lines.is_empty() { "" } else { indent };
        let text = line.iter().map(|piece| piece.word).join(separator);
        lines.push(format!("{indent}{text}"));
    }
    lines
}

/// The parts of a text that end with a comma or a semicolon, or stand before "and".
fn clauses(text: &str) -> Vec<String> {
    pieces(text, |previous, word| {
        !previous.ends_with([',', ';']) && word != "and"
    })
}

/// The words of a text; those of a figure such as `read p99 150 ms` are one piece.
pub(crate) fn unbreakable_pieces(text: &str) -> Vec<String> {
    pieces(text, belong_together)
}

/// Splits a text at each space, unless the words around it are `joined`.
fn pieces(text: &str, joined: fn(&str, &str) -> bool) -> Vec<String> {
    let mut pieces: Vec<String> = Vec::new();
    let mut previous = "";
    for word in text.split(' ') {
        match pieces.last_mut() {
            Some(piece) if joined(previous, word) => {
                piece.push(' ');
                piece.push_str(word);
            }
            _ => pieces.push(word.to_owned()),
        }
        previous = word;
    }
    pieces
}

fn belong_together(first: &str, second: &str) -> bool {
    let unit = second.split(['/', '.', ',', ';', ')']).next().unwrap_or("");
    let is_quantity = first.ends_with(|c: char| c.is_ascii_digit()) && UNITS.contains(&unit);
    let is_comparison = ["<", "<=", ">", ">="].contains(&first);

    is_quantity || is_comparison || is_percentile(first) || is_percentile(second)
}

fn is_percentile(word: &str) -> bool {
    word.strip_prefix('p')
        .is_some_and(|digits| digits.parse::<f64>().is_ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_line_is_broken_between_its_sentences() {
        let first = "During the fault, 3.2 % of reads are stale, for up to 111 s after a write.";
        let second = "Main cause: edge caches.";
        assert_eq!(wrap(&format!("{first} {second}"), ""), [first, second]);
    }

    #[test]
    fn a_name_does_not_end_a_sentence() {
        let first = "Only \"no. 1\" in St. Louis meets the goal.";
        assert_eq!(sentence_and_rest(&format!("{first} Why?")), (first, "Why?"));
    }

    #[test]
    fn a_figure_is_never_broken() {
        for filler in 60..WIDTH {
            let text = format!("{} read p99 150 ms, and more words", "x".repeat(filler));
            let lines = wrap(&text, "  ");
            assert!(lines.iter().any(|line| line.contains("read p99 150 ms")));
            assert!(lines.iter().all(|line| line.width() <= WIDTH), "{lines:?}");
        }
    }
}
