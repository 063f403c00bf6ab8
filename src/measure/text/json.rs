//! Files with one JSON value on each line, or with indented ones.

use serde::de::DeserializeOwned;

use super::{LineCount, SkipReason, excerpt, read_lines, sample_lines};
use crate::error::FormatError;

/// Whether the text is JSON with this key near its beginning.
pub(crate) fn has_key(text: &str, key: &str) -> bool {
    let has_object = sample_lines(text).any(|line| line.trim_start().starts_with('{'));
    let quoted_key = format!("\"{key}\"");
    has_object && sample_lines(text).any(|line| line.contains(&quoted_key))
}

/// Reads a file that is a single value.
pub(crate) fn read_document<T: DeserializeOwned>(text: &str) -> Result<T, FormatError> {
    Ok(serde_json::from_str(text)?)
}

/// Gives each value to `read_value`. If each line has one, a damaged line loses only its own.
///
/// # Errors
/// A value of several lines is invalid: nothing shows where the next one begins.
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
        // The parser sees one line, so its position would always name line 1.
        let message = error.to_string();
        let problem = message.split(" at line ").next().unwrap_or_default();
        SkipReason::unreadable(format!("the JSON is invalid: {}", excerpt(problem)))
    })
}
