//! Validates user-chosen names and escapes untrusted text for terminal output.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use edgelag_base::InputError;
pub use edgelag_base::words::quoted;

const MAX_NAME_CHARS: usize = 64;

/// Validates a name for display in tables, charts, and pages. Any visible character is safe,
/// because names are escaped on output and never used as file names.
///
/// # Errors
/// Fails if `name` is empty, too long, a path, or `*`. Also rejects leading or trailing whitespace,
/// control characters, invisible characters, and combining accents, which can make distinct names
/// look the same.
pub fn check_name(name: &str) -> Result<(), InputError> {
    if name.is_empty() {
        return Err(InputError::new("a name cannot be empty"));
    }

    let length = name.chars().count();
    if length > MAX_NAME_CHARS {
        return Err(InputError::new(format!(
            "a name can have at most {MAX_NAME_CHARS} characters, but this one has {length}"
        )));
    }

    if is_path(name) {
        return Err(InputError::new(format!(
            "`{}` is a path and cannot be used as a name",
            escape(name)
        )));
    }
    if name == "*" {
        return Err(InputError::new(
            "`*` stands for all locations and cannot be used as a name",
        ));
    }
    if name.trim() != name {
        return Err(InputError::new(format!(
            "the name `{}` starts or ends with a space",
            escape(name)
        )));
    }

    for character in name.chars() {
        if let Some(category) = forbidden_category(character) {
            return Err(InputError::new(format!(
                "{category} U+{:04X} in the name `{}`",
                u32::from(character),
                escape(name)
            )));
        }
    }
    Ok(())
}

/// Returns `true` if `name` starts with a path separator or has a `.` or `..` component.
fn is_path(name: &str) -> bool {
    const SEPARATORS: [char; 2] = ['/', '\\'];
    name.starts_with(SEPARATORS)
        || name
            .split(SEPARATORS)
            .any(|part| matches!(part, "." | ".."))
}

/// A set of names that detects case-insensitive collisions.
#[derive(Default)]
pub(crate) struct SimilarNames<'a> {
    by_lowercase: BTreeMap<String, &'a str>,
}

impl<'a> SimilarNames<'a> {
    /// Inserts `name`, or returns the existing name that matches it case-insensitively.
    pub(crate) fn insert(&mut self, name: &'a str) -> Option<&'a str> {
        match self.by_lowercase.entry(name.to_lowercase()) {
            Entry::Occupied(earlier) => Some(earlier.get()),
            Entry::Vacant(vacant) => {
                vacant.insert(name);
                None
            }
        }
    }
}

/// Returns a description such as "control character" if `character` is forbidden in names.
fn forbidden_category(character: char) -> Option<&'static str> {
    if character.is_control() {
        return Some("control character");
    }
    if is_invisible(character) {
        return Some("invisible character");
    }
    // Precomposed and decomposed accents render identically, so distinct names could look the same.
    if matches!(character, '\u{300}'..='\u{36f}') {
        return Some("combining character");
    }
    None
}

/// Returns `true` for zero-width and bidirectional control characters.
fn is_invisible(character: char) -> bool {
    matches!(character,
        '\u{ad}' | '\u{34f}' | '\u{61c}' | '\u{115f}' | '\u{1160}' | '\u{17b4}' | '\u{17b5}'
        | '\u{180b}'..='\u{180f}' | '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}'
        | '\u{2060}'..='\u{206f}' | '\u{3164}' | '\u{feff}' | '\u{ffa0}' | '\u{fff9}'..='\u{fffb}'
        | '\u{e0000}'..='\u{e007f}')
}

/// Returns `true` for control and invisible characters, which can make different strings look
/// identical in a terminal.
pub fn is_hidden(character: char) -> bool {
    character.is_control() || is_invisible(character)
}

/// Replaces control and invisible characters, including newlines, with Unicode escapes.
pub fn escape(text: &str) -> String {
    let mut escaped = String::new();
    for character in text.chars() {
        push_escaped(&mut escaped, character);
    }
    escaped
}

/// Appends `character` to `text`, using an escape such as `\u{1b}` if [`is_hidden`] matches it.
pub(super) fn push_escaped(text: &mut String, character: char) {
    if is_hidden(character) {
        text.extend(character.escape_unicode());
    } else {
        text.push(character);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accepts_ordinary_names() {
        for name in [
            "FRA", "edge 7", "=SUM(A1)", "-1", "Köln", "東京", "$HOME", "a.b", "</b>", "🦊",
        ] {
            assert_eq!(check_name(name), Ok(()), "{name}");
        }
        assert_eq!(check_name(&"é".repeat(64)), Ok(()));
    }

    #[test]
    fn rejects_unsafe_names() {
        let message = |name: &str| check_name(name).unwrap_err().to_string();
        assert_eq!(message(""), "a name cannot be empty");
        assert_eq!(
            message(&"é".repeat(65)),
            "a name can have at most 64 characters, but this one has 65"
        );
        for path in ["..", ".", "/etc", "\\\\host", "a/../b", "..\\a"] {
            assert_eq!(
                message(path),
                format!("`{path}` is a path and cannot be used as a name")
            );
        }
        assert_eq!(
            message("e\u{301}"),
            "combining character U+0301 in the name `e\u{301}`"
        );
        assert_eq!(
            message("fra\u{202e}"),
            r"invisible character U+202E in the name `fra\u{202e}`"
        );
        assert_eq!(
            message("\u{1b}]0;pwn\u{7}"),
            r"control character U+001B in the name `\u{1b}]0;pwn\u{7}`"
        );
        assert_eq!(
            message("*"),
            "`*` stands for all locations and cannot be used as a name"
        );
        assert_eq!(message(" a"), "the name ` a` starts or ends with a space");
    }
}
