//! Changes settings in the text of a scenario, and keeps the rest of the text as it is.

use itertools::Itertools;
use serde::{Deserialize, Serialize};

use crate::error::RequestError;
use edgelag_scenario::text::{Document, Node, Table};

/// A new value for a setting.
#[derive(Debug, Deserialize)]
pub(super) struct Change {
    text: String,
    /// The dotted key.
    path: String,
    /// The value in TOML; `off` and `on` for a fault.
    value: String,
}

/// The changed text.
#[derive(Debug, Serialize)]
pub(super) struct Changed {
    text: String,
}

/// Lines that start with this belong to a fault that is switched off.
const OFF: &str = "#off ";

/// The text with the new value.
///
/// # Errors
/// The text is invalid, or has no place for the value.
pub(super) fn set(Change { text, path, value }: &Change) -> Result<Changed, RequestError> {
    let changed = match value.as_str() {
        "off" => switch_off(text, path),
        "on" => Some(switch_on(text, path)),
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

fn value_at(document: &Document, path: &str) -> Option<String> {
    document.get(path).map(Node::to_inline)
}

/// Replaces the value of a key or adds the key, at the first place where TOML permits it.
fn assign(text: &str, path: &str, value: &str) -> Option<String> {
    let document = parse(text)?;
    let expected = value_at(&parse(&format!("{path} = {value}"))?, path)?;
    let is_set = |text: &String| {
        parse(text).is_some_and(|it| value_at(&it, path).as_ref() == Some(&expected))
    };
    let replaced = document
        .get(path)
        .map(|node| splice(text, node.place.clone(), value));
    let parents = path
        .char_indices()
        .rev()
        .filter(|&(_, c)| c == '.')
        .map(|(at, _)| path.split_at(at));
    let inserted = parents.clone().filter_map(|(parent, key)| {
        let assignment = format!("{} = {value}", &key[1..]);
        Some(insert(text, document.get(parent)?, &assignment))
    });
    let appended = parents.take(1).map(|(parent, key)| {
        format!(
            "{}\n\n[{parent}]\n{} = {value}\n",
            text.trim_end(),
            &key[1..]
        )
    });
    let mut candidates = replaced.into_iter().chain(inserted).chain(appended);
    candidates.find(is_set)
}

fn splice(text: &str, place: std::ops::Range<usize>, new: &str) -> String {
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

    let line_end = text[start..]
        .find('\n')
        .map_or(text.len(), |length| start + length);
    splice(text, line_end..line_end, &format!("\n{assignment}"))
}

/// The names of the faults that are switched off.
pub(super) fn switched_off(text: &str) -> Vec<String> {
    let lines: Vec<&str> = text
        .lines()
        .filter_map(|line| line.strip_prefix(OFF))
        .collect();
    let faults = parse(&lines.join("\n")).and_then(|mut document| document.take("fault"));
    let names = faults
        .iter()
        .filter_map(Node::as_table)
        .flat_map(Table::iter);
    names.map(|entry| entry.key.clone()).collect()
}

/// Turns the lines of a fault into comments.
fn switch_off(text: &str, path: &str) -> Option<String> {
    parse(text)?.get(path)?;
    let mut lines: Vec<String> = text.lines().map(str::to_owned).collect();
    let mut is_inside = false;
    let mut inside = Vec::new();
    for (at, line) in lines.iter().enumerate() {
        is_inside = if line.starts_with('[') {
            is_header_in(line, path)
        } else {
            is_inside
        };
        if is_inside && !line.is_empty() && !line.starts_with('#') {
            inside.push(at);
        }
    }
    for &at in &inside {
        lines[at].insert_str(0, OFF);
    }
    let changed = lines.join("\n") + "\n";
    parse(&changed)?.get(path).is_none().then_some(changed)
}

/// Restores the lines of a fault.
fn switch_on(text: &str, path: &str) -> String {
    let mut is_inside = false;
    let mut lines = text.lines().map(|line| {
        let Some(content) = line.strip_prefix(OFF) else {
            return line;
        };
        is_inside = if content.starts_with('[') {
            is_header_in(content, path)
        } else {
            is_inside
        };
        if is_inside { content } else { line }
    });
    lines.join("\n") + "\n"
}

/// Whether a header opens the table at `path` or one below it.
fn is_header_in(header: &str, path: &str) -> bool {
    parse(&format!("{header}\n")).is_some_and(|document| document.get(path).is_some())
}
