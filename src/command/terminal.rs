//! The width of the terminal, and the only place that breaks lines to fit it.

mod scenario_lines;

use std::io::Write;

use console::Term;
use itertools::Itertools;
use unicode_width::UnicodeWidthStr;

pub(super) use scenario_lines::wrap_scenario;

/// The width of results, in columns, if they do not go to a terminal.
const DEFAULT_WIDTH: usize = 80;
/// Text is not wrapped more narrowly than this.
const MIN_WIDTH: usize = 40;
/// A last column with less space is wrapped below the start of its line.
const MIN_COLUMN_WIDTH: usize = 24;

/// The width of results and explanations on standard output.
pub(crate) fn results_width() -> usize {
    output_width().unwrap_or(DEFAULT_WIDTH)
}

/// The width of the terminal on standard output; `None` if the output goes elsewhere, where lines
/// stay whole.
pub(super) fn output_width() -> Option<usize> {
    width_of(&Term::stdout())
}

/// The width of the terminal on standard error.
pub(super) fn message_width() -> Option<usize> {
    width_of(&Term::stderr())
}

/// Without a terminal, the environment variable `COLUMNS` can set a width, as for the help texts.
#[allow(
    clippy::disallowed_methods,
    reason = "the width does not affect results"
)]
fn width_of(stream: &Term) -> Option<usize> {
    let columns = stream
        .size_checked()
        .map(|(_, columns)| usize::from(columns));
    let columns = columns.or_else(|| std::env::var("COLUMNS").ok()?.parse().ok());
    columns.map(|columns| columns.max(MIN_WIDTH))
}

/// Writes escaped text, which may be coloured, to standard error. There is no other place to report
/// a failure.
pub fn write_message(text: &str) {
    let wrapped = message_width().map(|width| wrap(text, width));
    let _ = anstream::stderr().write_all(wrapped.as_deref().unwrap_or(text).as_bytes());
}

/// Breaks lines that are too wide at their spaces. Longer words, such as paths, stay whole.
pub fn wrap(text: &str, width: usize) -> String {
    text.split('\n')
        .map(|line| wrap_line(line, width))
        .join("\n")
}

fn wrap_line(line: &str, width: usize) -> String {
    if visible_width(line) <= width {
        return line.to_owned();
    }
    break_line(line, width, hanging_indent(&without_codes(line), width))
}

/// Breaks a line at its spaces. What continues is indented.
fn break_line(line: &str, width: usize, indent: usize) -> String {
    let (mut wrapped, mut column) = (String::new(), 0);
    for (at, part) in unbroken_parts(line.trim_end()).into_iter().enumerate() {
        let part_width = visible_width(part);
        if column > indent && column + 1 + part_width > width {
            wrapped.truncate(wrapped.trim_end().len());
            wrapped.push('\n');
            wrapped.push_str(&" ".repeat(indent));
            column = indent;
        } else if at > 0 {
            wrapped.push(' ');
            column += 1;
        }
        wrapped.push_str(part);
        column += part_width;
    }
    wrapped
}

/// The words of a line. Code in backticks, and a number with its unit or interval, stay together.
fn unbroken_parts(line: &str) -> Vec<&str> {
    let (mut parts, mut start, mut end, mut previous) = (Vec::new(), 0, 0, "");
    for word in line.split(' ') {
        let is_code = line[start..end].matches('`').count() % 2 == 1 && line[end..].contains('`');
        if end > 0 && !is_code && !is_joined(previous, word) {
            parts.push(&line[start..end - 1]);
            start = end;
        }
        end += word.len() + 1;
        previous = word;
    }
    parts.push(&line[start..]);
    parts
}

fn is_joined(word: &str, next: &str) -> bool {
    const UNITS: [&str; 15] = [
        "s", "ms", "µs", "min", "h", "days", "%", "points", "/s", "USD", "B", "kB", "MB", "GB", "±",
    ];
    let unit = next.trim_end_matches([',', ';', '.', ':', ')']);
    word == "±" || (word.ends_with(|c: char| c.is_ascii_digit()) && UNITS.contains(&unit))
}

/// Where the rest of a line continues: below the last column of a table, below the text of a list
/// item, or else two columns to the right of the start.
fn hanging_indent(line: &str, width: usize) -> usize {
    let content = line.trim_start();
    let start = line.len() - content.len();
    let last_column = content.rfind("  ").map(|gap| start + gap + 2);
    let last_column = last_column.map(|column| line[..column].width());
    if let Some(column) = last_column.filter(|column| column + MIN_COLUMN_WIDTH <= width) {
        return column;
    }
    start + item_mark(content).unwrap_or(2)
}

/// The length of the mark before the text of a list item, a footnote or a help line.
fn item_mark(text: &str) -> Option<usize> {
    let is_number = |mark: &str| {
        let digits = mark
            .strip_suffix('.')
            .or_else(|| mark.strip_prefix('[')?.strip_suffix(']'));
        digits.is_some_and(|digits| digits.parse::<u32>().is_ok())
    };
    let first_word = text.split(' ').next().unwrap_or_default();
    let known = ["- ", "= help: ", "= note: "]
        .into_iter()
        .find(|mark| text.starts_with(mark));
    known
        .map(str::len)
        .or_else(|| is_number(first_word).then_some(first_word.len() + 1))
}

/// The width on the screen, in columns.
fn visible_width(text: &str) -> usize {
    without_codes(text).width()
}

/// The text without codes for colours.
fn without_codes(text: &str) -> String {
    anstream::adapter::strip_str(text).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sentences_continue_two_columns_to_the_right() {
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
    fn list_items_continue_below_their_text() {
        for mark in ["- ", "12. ", "[3] ", "= help: "] {
            let indent = " ".repeat(3 + mark.len());
            let wrapped = wrap(&format!("   {mark}one two three"), indent.len() + 4);
            assert_eq!(wrapped, format!("   {mark}one\n{indent}two\n{indent}three"));
        }
    }

    #[test]
    fn the_last_column_continues_below_itself() {
        let wrapped = wrap("name      the first words and the last", 34);
        assert_eq!(wrapped, "name      the first words and the\n          last");
        let wide_name = "n".repeat(30);
        assert_eq!(
            wrap(&format!("{wide_name}  one two three"), 40),
            format!("{wide_name}  one two\n  three")
        );
    }

    #[test]
    fn numbers_keep_their_units_and_intervals() {
        assert_eq!(
            wrap("it takes 27.5 ms, at most", 15),
            "it takes\n  27.5 ms, at\n  most"
        );
        assert_eq!(
            wrap("costs (317 ± 1.48 USD) a month", 20),
            "costs\n  (317 ± 1.48 USD) a\n  month"
        );
    }

    /// A wide character has two columns, and a code for a colour none.
    #[test]
    fn widths_are_those_on_the_screen() {
        assert_eq!(wrap("東京東京 東京", 13), "東京東京 東京");
        assert_eq!(wrap("東京東京 東京", 12), "東京東京\n  東京");
        assert_eq!(
            wrap("\u{1b}[1;32mabc\u{1b}[0m def", 7),
            "\u{1b}[1;32mabc\u{1b}[0m def"
        );
    }

    #[test]
    fn long_words_stay_whole() {
        let path = "p".repeat(50);
        assert_eq!(
            wrap(&format!("Report: {path} and more"), 40),
            format!("Report:\n  {path}\n  and more")
        );
    }
}
