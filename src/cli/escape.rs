//! Prevents terminal escape injection. Titles, names, and messages can come from untrusted files,
//! so we escape any character that a terminal would interpret or hide.

use std::borrow::Cow;

use edgelag_scenario::text::is_hidden;

/// Replaces control and invisible characters, except newlines and tabs, with `\u{…}` escapes.
pub(super) fn escape_hidden(text: &str) -> Cow<'_, str> {
    escape_with(text, |c| c.escape_unicode().to_string())
}

/// Replaces control and invisible characters in serialized JSON with UTF-16 `\uXXXX` escapes.
pub(super) fn escape_json(text: &str) -> Cow<'_, str> {
    escape_with(text, json_escape)
}

fn json_escape(c: char) -> String {
    let mut escape = String::new();
    for unit in c.encode_utf16(&mut [0; 2]) {
        escape.push_str(&format!("\\u{unit:04x}"));
    }
    escape
}

fn escape_with(text: &str, escape: impl Fn(char) -> String) -> Cow<'_, str> {
    if !text.contains(needs_escape) {
        return Cow::Borrowed(text);
    }

    let mut visible = String::new();
    for c in text.chars() {
        if needs_escape(c) {
            visible.push_str(&escape(c));
        } else {
            visible.push(c);
        }
    }
    Cow::Owned(visible)
}

/// Returns `true` for hidden characters other than newlines and tabs, which are needed for layout.
fn needs_escape(c: char) -> bool {
    is_hidden(c) && !matches!(c, '\n' | '\t')
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks that hidden characters are escaped, including the right-to-left override (U+202E) and
    /// an invisible tag character (U+E0041).
    #[test]
    fn escapes_hidden_characters() {
        assert_eq!(
            escape_hidden("a\u{1b}[2J\u{202e}b\n"),
            "a\\u{1b}[2J\\u{202e}b\n"
        );
        assert_eq!(
            escape_json("\"\u{202e}\u{e0041}\""),
            "\"\\u202e\\udb40\\udc41\""
        );
    }
}
