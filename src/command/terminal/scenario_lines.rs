//! Breaks the lines of a scenario so that they fit a terminal. The text remains the same scenario.

use itertools::Itertools;

use super::{visible_width, wrap_line};

/// A line of TOML: a value, and the comment after it, which may be empty.
struct Line<'t> {
    code: &'t str,
    comment: &'t str,
}

/// Breaks comments and lists that are too wide. Tables and strings stay whole.
pub(crate) fn wrap_scenario(text: &str, width: usize) -> String {
    let wrap_if_wide = |line: &str| {
        if visible_width(line) > width {
            wrap_toml_line(line, width)
        } else {
            line.to_owned()
        }
    };
    text.split('\n').map(wrap_if_wide).join("\n")
}

fn wrap_toml_line(line: &str, width: usize) -> String {
    let Line { code, comment } = split_comment(line);
    if code.is_empty() {
        return wrap_comment(comment, width);
    }
    if !comment.is_empty() && visible_width(code) + 2 + visible_width(comment) <= width {
        return format!("{code}  {comment}");
    }
    let mut lines: Vec<String> = Vec::new();
    lines.extend((!comment.is_empty()).then(|| wrap_comment(comment, width)));
    lines.push(if visible_width(code) > width {
        wrap_list(code, width)
    } else {
        code.to_owned()
    });
    lines.join("\n")
}

/// Each line of the comment begins with `#`.
fn wrap_comment(comment: &str, width: usize) -> String {
    let text = comment.trim_start_matches('#');
    let wrapped = wrap_line(text, width - 1);
    wrapped
        .split('\n')
        .map(|line| format!("#{line}"))
        .join("\n")
}

/// Writes the items of a list over several lines. A table within the list stays on one line, as
/// TOML requires.
fn wrap_list(code: &str, width: usize) -> String {
    let (mut wrapped, mut column, mut item_start) = (String::new(), 0, 0);
    for end in item_ends(code).into_iter().chain([code.len()]) {
        let item = &code[item_start..end];
        if column > 0 && column + visible_width(item.trim_end()) > width {
            wrapped.truncate(wrapped.trim_end().len());
            wrapped.push_str("\n    ");
            column = 4;
        }
        wrapped.push_str(item);
        column += visible_width(item);
        item_start = end;
    }
    wrapped
}

/// The ends of the items of the lists in a line, each after its comma and space.
fn item_ends(code: &str) -> Vec<usize> {
    let (mut ends, mut open) = (Vec::new(), Vec::new());
    for (at, c) in outside_strings(code) {
        match c {
            '[' | '{' => open.push(c),
            ']' | '}' => drop(open.pop()),
            ',' if !open.is_empty() && !open.contains(&'{') && code[at + 1..].starts_with(' ') => {
                ends.push(at + 2);
            }
            _ => {}
        }
    }
    ends
}

fn split_comment(line: &str) -> Line<'_> {
    let comment_start = outside_strings(line)
        .find(|(_, c)| *c == '#')
        .map_or(line.len(), |(at, _)| at);
    Line {
        code: line[..comment_start].trim_end(),
        comment: &line[comment_start..],
    }
}

/// The characters of a line that are not in a string, with their positions.
fn outside_strings(line: &str) -> impl Iterator<Item = (usize, char)> {
    let (mut quote, mut is_escaped) = (None, false);
    line.char_indices().filter(move |&(_, c)| {
        let escapes_next = quote == Some('"') && c == '\\' && !is_escaped;
        let was_escaped = std::mem::replace(&mut is_escaped, escapes_next);
        match quote {
            Some(open) if c == open && !was_escaped => quote = None,
            Some(_) => {}
            None if c == '"' || c == '\'' => quote = Some(c),
            None => return true,
        }
        false
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Every preset remains the same scenario. Only tables, strings and addresses of websites may
    /// be wider.
    #[test]
    fn wrapped_presets_remain_the_same() {
        for preset in edgelag_scenario::presets() {
            let wrapped = wrap_scenario(preset.text, 80);
            let parse = |text: &str| text.parse::<toml::Table>().expect("presets are valid TOML");
            assert_eq!(parse(&wrapped), parse(preset.text), "{}", preset.name);
            for line in wrapped.lines().filter(|line| visible_width(line) > 80) {
                let is_comment = line.starts_with('#');
                let cannot_break = if is_comment {
                    line.contains('/')
                } else {
                    line.contains(['{', '"'])
                };
                assert!(cannot_break, "{}: {line}", preset.name);
            }
        }
    }

    #[test]
    fn comments_move_closer_or_above() {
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
    fn lists_are_broken_between_their_items() {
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
