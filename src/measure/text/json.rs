//! Files with one JSON value on each line, or with indented ones.

use serde::de::DeserializeOwned;

use super::{LineCount, Skip, excerpt, read_lines, sample_of_lines};
use crate::error::Defect;

/// Whether the text is JSON with this key near its beginning.
pub(crate) fn has_key(text: &str, key: &str) -> bool {
    let has_object = sample_of_lines(text).any(|line| line.trim_start().starts_with('{'));
    let quoted = format!("\"{key}\"");
    has_object && sample_of_lines(text).any(|line| line.contains(&quoted))
}

/// Reads a file that is a single value.
pub(crate) fn read_document<T: DeserializeOwned>(text: &str) -> Result<T, Defect> {
    Ok(serde_json::from_str(text)?)
}

/// Gives each value to `read_value`. If each line has one, a damaged line loses only its own.
///
/// # Errors
/// A value of several lines is invalid: nothing shows where the next one begins.
pub(crate) fn read_values<T: DeserializeOwned>(
    text: &str,
    mut read_value: impl FnMut(T) -> Result<(), Skip>,
) -> Result<LineCount, Defect> {
    let is_by_line =
        sample_of_lines(text).any(|line| line.starts_with('{') && line.trim_end().ends_with('}'));
    if is_by_line {
        return Ok(read_lines(text, |line| read_value(parse_line(line)?)));
    }

    for value in serde_json::Deserializer::from_str(text).into_iter() {
        if let Err(Skip::Unreadable(reason)) = read_value(value?) {
            return Err(Defect::Invalid(reason));
        }
    }
    Ok(LineCount::all_read(text))
}

fn parse_line<T: DeserializeOwned>(line: &str) -> Result<T, Skip> {
    serde_json::from_str(line).map_err(|error| {
        // The parser sees one line, so its position would always name line 1.
        let message = error.to_string();
        let problem = message.split(" at line ").next().unwrap_or_default();
        Skip::unreadable(format!("the JSON is invalid: {}", excerpt(problem)))
    })
}
