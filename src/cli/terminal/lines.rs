//! Word wrapping that keeps lists and tables aligned and never separates a number from its unit.

use itertools::Itertools;
use textwrap::core::{Word, display_width};
use textwrap::wrap_algorithms::wrap_first_fit;
use unicode_width::UnicodeWidthStr;

/// The minimum width needed to wrap a table's last column in place. With less room, the row wraps
/// like prose.
const MIN_COLUMN_WIDTH: usize = 24;
/// The separator between table columns.
const COLUMN_GAP: &str = "  ";
/// The hanging indent for ordinary prose, in columns.
const SENTENCE_INDENT: usize = 2;

/// The prefixes that introduce a list item or a diagnostic's help or note line.
const ITEM_MARKERS: [&str; 3] = ["- ", "= help: ", "= note: "];

/// Tokens that must stay on the same line as the preceding number.
const UNITS: [&str; 15] = [
    "s", "ms", "µs", "min", "h", "days", "%", "points", "/s", "USD", "B", "kB", "MB", "GB", "±",
];

/// Word-wraps `text` to `width` columns. Lines break only at spaces, so a long word such as a path
/// may overflow.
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

/// Greedily packs `parts` into lines of `width` columns with a hanging indent. Each part must
/// include its trailing spaces.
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

/// Splits `line` at each allowed break point. Never splits a code span or separates a number from
/// its unit or `±` interval.
///
/// The first part extends past `indent`, since breaking any earlier wouldn't free up space.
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

/// Returns the indent for continuation lines. Table rows align with their last column if there's
/// room, list items align with their text, and other lines indent by an extra `SENTENCE_INDENT`.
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

/// Returns the length of the leading list, footnote, or help marker, including its trailing space.
/// Returns `None` if `text` has no marker.
fn marker_len(text: &str) -> Option<usize> {
    if let Some(marker) = ITEM_MARKERS
        .into_iter()
        .find(|marker| text.starts_with(marker))
    {
        return Some(marker.len());
    }

    // Match a numbered item (`12.`) or a footnote (`[3]`).
    let first_word = text.split(' ').next()?;
    let digits = match first_word.strip_suffix('.') {
        Some(digits) => digits,
        None => first_word.strip_prefix('[')?.strip_suffix(']')?,
    };
    let is_number = digits.parse::<u32>().is_ok();
    is_number.then_some(first_word.len() + 1)
}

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

    /// CJK characters are two columns wide, and ANSI color codes have zero width.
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
