//! Text formatting helpers for messages, tables, and generated scenarios.

use std::fmt::Display;

use toml_writer::{ToTomlKey, TomlKeyBuilder};

/// Formats a count and a noun, such as `1 trial` or `2 trials`.
pub fn pluralize(count: impl Display, noun: &str) -> String {
    let plural = if count.to_string() == "1" { "" } else { "s" };
    format!("{count} {noun}{plural}")
}

/// Formats `key` as a segment of a dotted TOML path, double-quoting it unless it's a valid bare
/// key.
///
/// ```
/// use edgelag_base::words::quoted;
///
/// assert_eq!(quoted("eu-readers"), "eu-readers");
/// assert_eq!(quoted("São Paulo"), r#""São Paulo""#);
/// assert_eq!(quoted(r#"a"b\c"#), r#""a\"b\\c""#);
/// ```
pub fn quoted(key: &str) -> String {
    // Pick the style explicitly, since the builder defaults to single quotes for some keys.
    let builder = TomlKeyBuilder::new(key);
    let key = builder.as_unquoted().unwrap_or_else(|| builder.as_basic());
    key.to_toml_key()
}

/// Formats `value` to `decimals` places and trims trailing zeros, so `2.500` becomes `2.5`.
pub fn format_trimmed(value: f64, decimals: usize) -> String {
    let text = format!("{value:.decimals$}");
    if text.contains('.') {
        text.trim_end_matches('0').trim_end_matches('.').to_owned()
    } else {
        text
    }
}
