//! Wraps scenario TOML to fit the terminal without changing how it parses.

use itertools::Itertools;
use textwrap::core::display_width;

use super::lines::{fill, wrap_line};

/// The indent for an array's continuation lines.
const ARRAY_INDENT: usize = 4;
const ITEM_SEPARATOR: &str = ", ";
/// The padding between a value and its trailing comment.
const COMMENT_GAP: &str = "  ";

/// Wraps TOML comments and arrays to `width` columns. Never splits inline tables or strings.
pub(crate) fn wrap_scenario(text: &str, width: usize) -> String {
    text.split('\n')
        .map(|line| wrap_toml_line(line, width))
        .join("\n")
}

fn wrap_toml_line(line: &str, width: usize) -> String {
    if display_width(line) <= width {
        return line.to_owned();
    }

    let (code, comment) = split_comment(line);
    if code.is_empty() {
        return wrap_comment(comment, width);
    }
    if comment.is_empty() {
        return wrap_array(code, width);
    }

    // Try shrinking the padding first. If the comment still doesn't fit, move it above the value.
    if display_width(code) + COMMENT_GAP.len() + display_width(comment) <= width {
        return format!("{code}{COMMENT_GAP}{comment}");
    }
    format!(
        "{}\n{}",
        wrap_comment(comment, width),
        wrap_array(code, width)
    )
}

/// Wraps a comment, prefixing each line with `#`.
fn wrap_comment(comment: &str, width: usize) -> String {
    let text = comment.trim_start_matches('#');
    let wrapped = wrap_line(text, width - 1);
    wrapped
        .split('\n')
        .map(|line| format!("#{line}"))
        .join("\n")
}

/// Wraps a line of TOML, breaking only between array items.
fn wrap_array(code: &str, width: usize) -> String {
    fill(&split_items(code), width, ARRAY_INDENT)
}

/// Splits `code` after each array separator. Ignores commas inside inline tables, which TOML
/// requires to be on one line.
fn split_items(code: &str) -> Vec<&str> {
    let mut items = Vec::new();
    let mut item_start = 0;
    let mut open_brackets = Vec::new();

    for (position, c) in unquoted_chars(code) {
        match c {
            '[' | '{' => open_brackets.push(c),
            ']' | '}' => {
                open_brackets.pop();
            }
            _ => {}
        }

        let is_in_array = !open_brackets.is_empty() && !open_brackets.contains(&'{');
        if is_in_array && code[position..].starts_with(ITEM_SEPARATOR) {
            let item_end = position + ITEM_SEPARATOR.len();
            items.push(&code[item_start..item_end]);
            item_start = item_end;
        }
    }
    items.push(&code[item_start..]);
    items
}

/// Splits a line into its code and trailing comment. Either part may be empty.
fn split_comment(line: &str) -> (&str, &str) {
    for (position, c) in unquoted_chars(line) {
        if c == '#' {
            return (line[..position].trim_end(), &line[position..]);
        }
    }
    (line.trim_end(), "")
}

/// Returns every character outside a string literal, along with its byte offset.
fn unquoted_chars(line: &str) -> Vec<(usize, char)> {
    let mut result = Vec::new();
    let mut open_quote = None;

    let mut chars = line.char_indices();
    while let Some((position, c)) = chars.next() {
        match open_quote {
            None if c == '"' || c == '\'' => open_quote = Some(c),
            None => result.push((position, c)),
            // Skip the escaped character so that `\"` doesn't close the string. Single-quoted
            // strings have no escapes.
            Some('"') if c == '\\' => {
                chars.next();
            }
            Some(quote) if c == quote => open_quote = None,
            Some(_) => {}
        }
    }
    result
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Every preset must parse identically after wrapping. Only inline tables, strings, and URLs
    /// may overflow.
    #[test]
    fn wrapping_preserves_presets() {
        for preset in edgelag_scenario::presets() {
            let wrapped = wrap_scenario(preset.text, 80);
            let parse = |text: &str| text.parse::<toml::Table>().expect("presets are valid TOML");
            assert_eq!(parse(&wrapped), parse(preset.text), "{}", preset.name);
            for line in wrapped.lines().filter(|line| display_width(line) > 80) {
                let is_comment = line.starts_with('#');
                let cannot_wrap = if is_comment {
                    line.contains('/')
                } else {
                    line.contains(['{', '"'])
                };
                assert!(cannot_wrap, "{}: {line}", preset.name);
            }
        }
    }

    #[test]
    fn long_comments_are_reflowed() {
        let wrapped = |text: &str| wrap_scenario(text, 40);
        assert_eq!(
            wrapped("a = 1                  # 34567890123456"),
            "a = 1                  # 34567890123456"
        );
        assert_eq!(
            wrapped("a = 1                          # file, line 7"),
            "a = 1  # file, line 7"
        );
        let long = "name = 'a # in a string'     # somewhere/file.toml, line 7";
        assert_eq!(
            wrapped(long),
            "# somewhere/file.toml, line 7\nname = 'a # in a string'"
        );
        let sentence = "# Question:  one two three four five six seven";
        assert_eq!(
            wrapped(sentence),
            "# Question:  one two three four five six\n#            seven"
        );
    }

    #[test]
    fn arrays_break_between_items() {
        let list = "at = [\"one, two\", \"three\", \"four\", \"five\"]";
        assert_eq!(
            wrap_scenario(list, 40),
            "at = [\"one, two\", \"three\", \"four\",\n    \"five\"]"
        );
        let table = "on = [{ a = \"123456789\", b = 2 }, { a = \"123456789\", b = 3 }]";
        assert_eq!(
            wrap_scenario(table, 40),
            "on = [{ a = \"123456789\", b = 2 },\n    { a = \"123456789\", b = 3 }]"
        );
    }
}
