//! Escapes characters that a terminal would interpret or hide: titles, names and messages may come
//! from untrusted files.

use std::borrow::Cow;

use edgelag_scenario::text::is_hidden;

/// Escapes hidden characters in text for a terminal.
pub(super) fn escape_hidden(text: &str) -> Cow<'_, str> {
    escape_with(text, |c| c.escape_unicode().to_string())
}

/// Escapes hidden characters in JSON, which has escapes of 16 bits.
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

/// Line breaks and tabs are the layout of the text.
fn needs_escape(c: char) -> bool {
    is_hidden(c) && !matches!(c, '\n' | '\t')
}

#[cfg(test)]
mod tests {
    use super::*;

    /// U+202E reverses the direction of writing, and U+E0041 is invisible.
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
