//! Small pieces of text that messages, tables and generated scenarios share.

use std::fmt::Display;

use toml_writer::{ToTomlKey, TomlKeyBuilder};

/// A count with its noun: `1 trial`, `2 trials`.
pub fn pluralize(count: impl Display, noun: &str) -> String {
    let plural = if count.to_string() == "1" { "" } else { "s" };
    format!("{count} {noun}{plural}")
}

/// A key as a part of a dotted TOML path: bare if TOML allows that, otherwise in double quotes.
///
/// ```
/// use edgelag_base::words::quoted;
///
/// assert_eq!(quoted("eu-readers"), "eu-readers");
/// assert_eq!(quoted("São Paulo"), r#""São Paulo""#);
/// assert_eq!(quoted(r#"a"b\c"#), r#""a\"b\\c""#);
/// ```
pub fn quoted(key: &str) -> String {
    // The library's default would prefer single quotes for some keys.
    let builder = TomlKeyBuilder::new(key);
    let key = builder.as_unquoted().unwrap_or_else(|| builder.as_basic());
    key.to_toml_key()
}

/// A number with at most this many decimals, without trailing zeros: `2.5`, not `2.500`.
pub fn format_trimmed(value: f64, decimals: usize) -> String {
    let text = format!("{value:.decimals$}");
    if text.contains('.') {
        text.trim_end_matches('0').trim_end_matches('.').to_owned()
    } else {
        text
    }
}
