//! Helpers for plurals, lists, and line wrapping.

use itertools::Itertools;
use textwrap::core::Word;
use textwrap::wrap_algorithms::wrap_first_fit;
use unicode_width::UnicodeWidthStr;

/// The summary's line width, in terminal columns.
pub(super) const WIDTH: usize = 100;

/// Units that stay on the same line as the preceding number.
const UNITS: [&str; 8] = ["ms", "s", "min", "h", "days", "kB", "MB", "GB"];

/// Joins `items` as an English list: `a`, `a and b`, or `a, b, and c`.
pub(super) fn list(items: &[String]) -> String {
    list_with(items, "and")
}

/// Joins `items` like [`list`], but with a custom conjunction such as `or`.
pub(super) fn list_with(items: &[String], conjunction: &str) -> String {
    match items {
        [] => String::new(),
        [only] => only.clone(),
        [first, last] => format!("{first} {conjunction} {last}"),
        [first @ .., last] => format!("{}, {conjunction} {last}", first.join(", ")),
    }
}

/// Joins `pieces` with `separator` and wraps them greedily. The first line starts with `prefix` and
/// the rest with `indent`. A piece is split only if it's wider than a line.
pub(super) fn fill(pieces: &[String], separator: &str, prefix: &str, indent: &str) -> Vec<String> {
    let max_width = WIDTH - prefix.width().max(indent.width());
    let pieces = pieces.iter().flat_map(|piece| {
        let lines = textwrap::wrap(piece, max_width);
        let last = lines.len() - 1;
        let ends = (0..=last).map(move |line| if line == last { separator } else { " " });
        lines.into_iter().zip(ends)
    });
    let pieces = pieces.collect_vec();

    let words = pieces.iter().map(|(piece, end)| Word {
        word: piece,
        width: piece.width(),
        whitespace: end,
        penalty: "",
    });
    let words = words.collect_vec();
    let widths = [prefix, indent].map(|margin| (WIDTH - margin.width()) as f64);

    let mut lines = Vec::new();
    for line in wrap_first_fit(&words, &widths) {
        let Some((last, others)) = line.split_last() else {
            continue;
        };
        let prefix = if lines.is_empty() { prefix } else { indent };
        let others: String = others
            .iter()
            .flat_map(|word| [word.word, word.whitespace])
            .collect();
        lines.push(format!("{prefix}{others}{}", last.word));
    }
    lines
}

const NBSP: &str = "\u{a0}";

/// Replaces the spaces inside values such as `150 ms` with non-breaking spaces.
pub(crate) fn with_nbsp(text: &str) -> String {
    let mut result = String::new();
    for (position, piece) in unbreakable_pieces(text).iter().enumerate() {
        if position > 0 {
            // Also keep a rate unit such as `operations/s` with its number. `unbreakable_pieces`
            // allows a break there because terminal lines are short.
            let is_rate = result.ends_with(|c: char| c.is_ascii_digit()) && piece.contains('/');
            result.push_str(if is_rate { NBSP } else { " " });
        }
        result.push_str(&piece.replace(' ', NBSP));
    }
    result
}

/// Splits `text` into words, keeping a value such as `read p99 150 ms` in one piece.
pub(super) fn unbreakable_pieces(text: &str) -> Vec<String> {
    let mut pieces: Vec<String> = Vec::new();
    let mut previous = "";
    for word in text.split(' ') {
        match pieces.last_mut() {
            Some(piece) if belong_together(previous, word) => {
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
    let is_comparison = ["<", "≤", ">", "≥"].contains(&first.trim_start_matches('('));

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
    fn wrapping_keeps_values_intact() {
        for filler in 60..WIDTH {
            let text = format!("{} read p99 150 ms, and more words", "x".repeat(filler));
            let lines = fill(&unbreakable_pieces(&text), " ", "", "  ");
            assert!(lines.iter().any(|line| line.contains("read p99 150 ms")));
            assert!(lines.iter().all(|line| line.width() <= WIDTH), "{lines:?}");
        }
    }
}
