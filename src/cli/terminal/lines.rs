//! Wraps lines of text for people, so that lists, tables and numbers stay readable.

use itertools::Itertools;
use textwrap::core::{Word, display_width};
use textwrap::wrap_algorithms::wrap_first_fit;
use unicode_width::UnicodeWidthStr;

/// A last column with less space is wrapped below the start of its line.
const MIN_COLUMN_WIDTH: usize = 24;
/// What separates the columns of a table.
const COLUMN_GAP: &str = "  ";
/// How far to the right of its start a sentence continues.
const SENTENCE_INDENT: usize = 2;

/// The marks before the text of list items and the lines of messages.
const ITEM_MARKERS: [&str; 3] = ["- ", "= help: ", "= note: "];

/// Words that stay on the line of the number before them.
const UNITS: [&str; 15] = [
    "s", "ms", "µs", "min", "h", "days", "%", "points", "/s", "USD", "B", "kB", "MB", "GB", "±",
];

/// Wraps lines that are too wide at their spaces. Longer words, such as paths, stay whole.
pub fn wrap(text: &str, width: usize) -> String {
    text.split('\n')
        .map(|line| wrap_line(line, width))
        .join("\n")
}

pub(super) fn wrap_line(line: &str, width: usize) -> String {
    if display_width(line) <= width {
        return line.to_owned();
    }
    let indent = hanging_indent(&strip_ansi(line), width);
    fill(
        &split_at_break_points(line.trim_end(), indent),
        width,
        indent,
    )
}

/// Fills lines with `parts`, which include their trailing spaces. Indents all lines but the first.
pub(super) fn fill(parts: &[&str], width: usize, indent: usize) -> String {
    let words: Vec<Word> = parts.iter().copied().map(Word::from).collect();
    let line_widths = [width as f64, width.saturating_sub(indent) as f64];

    let mut lines = wrap_first_fit(&words, &line_widths)
        .into_iter()
        .map(|words| {
            let line: String = words
                .iter()
                .flat_map(|word| [word.word, word.whitespace])
                .collect();
            line.trim_end().to_owned()
        });
    lines.join(&format!("\n{}", " ".repeat(indent)))
}

/// The words of a line. Code in backticks, and a number with its unit or interval, stay together.
/// The first part extends past `indent`, because an earlier break would gain no room.
fn split_at_break_points(line: &str, indent: usize) -> Vec<&str> {
    let mut parts = Vec::new();
    let mut part_start = 0;
    let mut word_start = 0;
    let mut previous_word = "";

    for word in line.split(' ') {
        let has_open_backtick = line[part_start..word_start].matches('`').count() % 2 == 1;
        let is_in_code = has_open_backtick && line[word_start..].contains('`');
        let is_past_indent = part_start > 0 || display_width(&line[..word_start]) > indent + 1;
        if is_past_indent
            && !word.is_empty()
            && !is_in_code
            && !is_non_breaking(previous_word, word)
        {
            parts.push(&line[part_start..word_start]);
            part_start = word_start;
        }
        word_start += word.len() + 1;
        previous_word = word;
    }
    parts.push(&line[part_start..]);
    parts
}

fn is_non_breaking(word: &str, next: &str) -> bool {
    let is_number = word.ends_with(|c: char| c.is_ascii_digit());
    let unit = next.trim_end_matches([',', ';', '.', ':', ')']);
    word == "±" || (is_number && UNITS.contains(&unit))
}

/// Where the rest of a line continues: below the last column of a table, below the text of a list
/// item, or else a little to the right of the start.
fn hanging_indent(line: &str, width: usize) -> usize {
    let content = line.trim_start();
    let start = line.len() - content.len();

    if let Some(gap) = content.rfind(COLUMN_GAP) {
        let last_column = line[..start + gap + COLUMN_GAP.len()].width();
        if last_column + MIN_COLUMN_WIDTH <= width {
            return last_column;
        }
    }
    start + marker_len(content).unwrap_or(SENTENCE_INDENT)
}

/// The length of the mark before the text of a list item, a footnote or a help line.
fn marker_len(text: &str) -> Option<usize> {
    if let Some(marker) = ITEM_MARKERS
        .into_iter()
        .find(|marker| text.starts_with(marker))
    {
        return Some(marker.len());
    }

    // A numbered item begins with `12.`, a footnote with `[3]`.
    let first_word = text.split(' ').next()?;
    let digits = match first_word.strip_suffix('.') {
        Some(digits) => digits,
        None => first_word.strip_prefix('[')?.strip_suffix(']')?,
    };
    let is_number = digits.parse::<u32>().is_ok();
    is_number.then_some(first_word.len() + 1)
}

/// The text without codes for colors.
fn strip_ansi(text: &str) -> String {
    anstream::adapter::strip_str(text).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prose_gets_two_column_hanging_indent() {
        let word = "a".repeat(39);
        assert_eq!(
            wrap(&format!("{word} {word}b {word}"), 80),
            format!("{word} {word}b\n  {word}")
        );
        assert_eq!(
            wrap(&format!("{word} {word}bc"), 80),
            format!("{word}\n  {word}bc")
        );
        assert_eq!(
            wrap(&format!("  {word} {word}"), 80),
            format!("  {word}\n    {word}")
        );
        assert_eq!(wrap("a b\n\nc  d", 80), "a b\n\nc  d");
    }

    #[test]
    fn list_continuations_align_with_item_text() {
        for marker in ["- ", "12. ", "[3] ", "= help: "] {
            let indent = " ".repeat(3 + marker.len());
            let wrapped = wrap(&format!("   {marker}one two three"), indent.len() + 4);
            assert_eq!(
                wrapped,
                format!("   {marker}one\n{indent}two\n{indent}three")
            );
        }
    }

    #[test]
    fn last_column_wraps_in_place() {
        let wrapped = wrap("name      the first words and the last", 34);
        assert_eq!(wrapped, "name      the first words and the\n          last");
        let wide_name = "n".repeat(30);
        assert_eq!(
            wrap(&format!("{wide_name}  one two three"), 40),
            format!("{wide_name}  one two\n  three")
        );
    }

    #[test]
    fn numbers_stay_with_units_and_intervals() {
        assert_eq!(
            wrap("it takes 27.5 ms, at most", 15),
            "it takes\n  27.5 ms, at\n  most"
        );
        assert_eq!(
            wrap("costs (317 ± 1.48 USD) a month", 20),
            "costs\n  (317 ± 1.48 USD) a\n  month"
        );
    }

    /// A wide character has two columns, and a code for a color none.
    #[test]
    fn wraps_by_display_width() {
        assert_eq!(wrap("東京東京 東京", 13), "東京東京 東京");
        assert_eq!(wrap("東京東京 東京", 12), "東京東京\n  東京");
        assert_eq!(
            wrap("\u{1b}[1;32mabc\u{1b}[0m def", 7),
            "\u{1b}[1;32mabc\u{1b}[0m def"
        );
    }

    #[test]
    fn long_words_are_not_split() {
        let path = "p".repeat(50);
        assert_eq!(
            wrap(&format!("Report: {path} and more"), 40),
            format!("Report:\n  {path}\n  and more")
        );
    }
}
