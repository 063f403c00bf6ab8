//! Reads JSON Lines and pretty-printed JSON files.

use serde::de::DeserializeOwned;

use super::{LineCount, SkipReason, excerpt, read_lines, sample_lines};
use crate::error::FormatError;

/// Returns whether `text` looks like JSON and contains `key` near the start.
pub(crate) fn has_key(text: &str, key: &str) -> bool {
    let has_object = sample_lines(text).any(|line| line.trim_start().starts_with('{'));
    let quoted_key = format!("\"{key}\"");
    has_object && sample_lines(text).any(|line| line.contains(&quoted_key))
}

/// Parses the whole file as one JSON value.
pub(crate) fn read_document<T: DeserializeOwned>(text: &str) -> Result<T, FormatError> {
    Ok(serde_json::from_str(text)?)
}

/// Calls `read_value` on each top-level value. In JSON Lines input, a malformed line is skipped
/// without affecting the others.
///
/// # Errors
/// Fails if a multiline value is invalid, because the parser can't resynchronize at the next value.
pub(crate) fn read_values<T: DeserializeOwned>(
    text: &str,
    mut read_value: impl FnMut(T) -> Result<(), SkipReason>,
) -> Result<LineCount, FormatError> {
    let is_json_lines =
        sample_lines(text).any(|line| line.starts_with('{') && line.trim_end().ends_with('}'));
    if is_json_lines {
        return Ok(read_lines(text, |line| read_value(parse_line(line)?)));
    }

    for value in serde_json::Deserializer::from_str(text).into_iter() {
        if let Err(SkipReason::Unreadable(reason)) = read_value(value?) {
            return Err(FormatError::Invalid(reason));
        }
    }
    Ok(LineCount::all_read(text))
}

fn parse_line<T: DeserializeOwned>(line: &str) -> Result<T, SkipReason> {
    serde_json::from_str(line).map_err(|error| {
        // Strip the error position, which is always line 1 because the parser sees one line at a
        // time.
        let message = error.to_string();
        let problem = message.split(" at line ").next().unwrap_or_default();
        SkipReason::unreadable(format!("the JSON is invalid: {}", excerpt(problem)))
    })
}
