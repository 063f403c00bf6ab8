//! Changes settings in the text of a scenario, and keeps the rest of the text as it is.

use std::ops::Range;

use itertools::Itertools;
use serde::{Deserialize, Serialize};

use edgelag_scenario::text::{Document, Node, Table};

use crate::playground::error::RequestError;

/// The values of the switch of a fault. Without quotes, they cannot be mistaken for TOML.
pub(crate) const SWITCH_OFF: &str = "off";
pub(crate) const SWITCH_ON: &str = "on";

/// Lines that start with this belong to a fault that is switched off.
const OFF_PREFIX: &str = "#off ";

/// A new value for a setting.
#[derive(Debug, Deserialize)]
pub(crate) struct Change {
    text: String,
    /// The dotted key.
    path: String,
    /// The value in TOML, or that of a switch.
    value: String,
}

/// The scenario after a change.
#[derive(Debug, Serialize)]
pub(crate) struct Changed {
    text: String,
}

/// The text with the new value.
///
/// # Errors
/// The text is invalid, or has no place for the value.
pub(crate) fn set(change: &Change) -> Result<Changed, RequestError> {
    let Change { text, path, value } = change;
    let changed = match value.as_str() {
        SWITCH_OFF => switch_off(text, path),
        SWITCH_ON => Some(switch_on(text, path)),
        _ => assign(text, path, value),
    };

    match changed {
        Some(text) => Ok(Changed { text }),
        None => Err(RequestError::Unchangeable { path: path.clone() }),
    }
}

fn parse(text: &str) -> Option<Document> {
    Document::parse("", text).ok()
}

/// `None` if the text is invalid, or lacks the key.
fn value_at(text: &str, path: &str) -> Option<String> {
    parse(text)?.get(path).map(Node::to_inline)
}

/// Replaces the value of a key, or adds the key.
///
/// Where TOML permits a key depends on how its tables were written. So this tries each place, and
/// takes the first text that has the value when it is parsed.
fn assign(text: &str, path: &str, value: &str) -> Option<String> {
    let document = parse(text)?;
    let expected = value_at(&format!("value = {value}"), "value")?;

    let mut candidates = Vec::new();
    if let Some(old) = document.get(path) {
        candidates.push(splice(text, old.place.clone(), value));
    }
    for (dot, _) in path.rmatch_indices('.') {
        if let Some(table) = document.get(&path[..dot]) {
            let key = &path[dot + 1..];
            candidates.push(insert(text, table, &format!("{key} = {value}")));
        }
    }
    if let Some((table, key)) = path.rsplit_once('.') {
        let text = text.trim_end();
        candidates.push(format!("{text}\n\n[{table}]\n{key} = {value}\n"));
    }

    let mut candidates = candidates.into_iter();
    candidates.find(|candidate| value_at(candidate, path).as_ref() == Some(&expected))
}

fn splice(text: &str, place: Range<usize>, new: &str) -> String {
    format!("{}{new}{}", &text[..place.start], &text[place.end..])
}

/// Adds an assignment to a table: first in an inline table, or below a header.
fn insert(text: &str, table: &Node, assignment: &str) -> String {
    let start = table.place.start;
    if text[start..].starts_with('{') {
        let is_empty = table.as_table().is_some_and(Table::is_empty);
        let comma = if is_empty { " " } else { "," };
        let inside = start + 1;
        return splice(text, inside..inside, &format!(" {assignment}{comma}"));
    }

    let line_end = match text[start..].find('\n') {
        Some(length) => start + length,
        None => text.len(),
    };
    splice(text, line_end..line_end, &format!("\n{assignment}"))
}

/// The names of the faults that are switched off.
pub(crate) fn switched_off_faults(text: &str) -> Vec<String> {
    let lines = text.lines();
    let mut hidden = lines.filter_map(|line| line.strip_prefix(OFF_PREFIX));
    let Some(document) = parse(&hidden.join("\n")) else {
        return Vec::new();
    };

    match document.get("fault").and_then(Node::as_table) {
        Some(faults) => faults.iter().map(|entry| entry.key.clone()).collect(),
        None => Vec::new(),
    }
}

/// Turns the lines of a fault into comments; `None` if that does not remove it, as in an inline
/// table.
fn switch_off(text: &str, path: &str) -> Option<String> {
    let mut changed = String::new();
    let mut is_in_fault = false;
    for line in text.lines() {
        if line.starts_with('[') {
            is_in_fault = is_header_in(line, path);
        }
        if is_in_fault && !line.is_empty() && !line.starts_with('#') {
            changed.push_str(OFF_PREFIX);
        }
        changed.push_str(line);
        changed.push('\n');
    }

    if parse(&changed)?.get(path).is_some() {
        return None;
    }
    Some(changed)
}

/// Restores the lines of a fault.
fn switch_on(text: &str, path: &str) -> String {
    let mut changed = String::new();
    let mut is_in_fault = false;
    for mut line in text.lines() {
        if let Some(hidden) = line.strip_prefix(OFF_PREFIX) {
            if hidden.starts_with('[') {
                is_in_fault = is_header_in(hidden, path);
            }
            if is_in_fault {
                line = hidden;
            }
        }
        changed.push_str(line);
        changed.push('\n');
    }
    changed
}

/// Whether a header opens the table at `path` or one below it.
fn is_header_in(header: &str, path: &str) -> bool {
    value_at(&format!("{header}\n"), path).is_some()
}
