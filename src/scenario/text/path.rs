//! Dotted paths into the tree, such as `namespace."my keys".cache.edge.ttl` and `client.0.at`.

use std::ops::Range;

use super::diagnostic::{Diagnostic, SourceRange};
use super::syntax::parse_value;
use super::tree::{Entry, Node, Table, Value, is_choice};
use edgelag_core::dist::PercentileKey;

/// More than any scenario needs, and low enough for recursion.
const DEPTH_LIMIT: usize = 40;

/// A key of a path, or the index of an array element.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Segment {
    pub(crate) key: String,
    pub(crate) span: SourceRange,
}

/// Splits a path at its dots; places are relative to `base`.
pub(crate) fn parse_path(text: &str, base: usize) -> Result<Vec<Segment>, Diagnostic> {
    let mut segments = Vec::new();
    let mut start = 0;
    loop {
        let end = unquoted(&text[start..], '.').map_or(text.len(), |length| start + length);
        segments.push(segment(text, start..end, base)?);
        if segments.len() > DEPTH_LIMIT {
            let message = format!("a path has at most {DEPTH_LIMIT} keys");
            return Err(Diagnostic::new(message, base..base + text.len(), ""));
        }
        if end == text.len() {
            return Ok(segments);
        }
        start = end + 1;
    }
}

fn segment(text: &str, range: Range<usize>, base: usize) -> Result<Segment, Diagnostic> {
    let raw = &text[range.clone()];
    let key = raw.trim();
    let start = base + range.start + (raw.len() - raw.trim_start().len());
    let span = start..start + key.len();
    let invalid_key = |message: &str| {
        let help = "separate keys by dots, and quote keys with other characters than letters, digits, `-` and `_`";
        Err(Diagnostic::at(message, span.clone(), help))
    };
    if key.is_empty() {
        return invalid_key("the path has an empty key");
    }
    if key.starts_with(['"', '\'']) {
        return match parse_value(key).ok().as_ref().and_then(Node::as_str) {
            Some(key) => Ok(Segment {
                key: key.to_owned(),
                span,
            }),
            None => invalid_key("the quoted key is not closed"),
        };
    }
    if key.contains('*') {
        let help = "write each key; to change several keys together, set them in a variant: [variant.NAME]";
        return Err(Diagnostic::at(
            "wildcards are not supported in keys",
            span,
            help,
        ));
    }
    if !key
        .chars()
        .all(|c| c.is_alphanumeric() || matches!(c, '-' | '_'))
    {
        return invalid_key("the key needs quotes");
    }
    Ok(Segment {
        key: key.to_owned(),
        span,
    })
}

/// The position of the first `target` outside quotes.
pub(crate) fn unquoted(text: &str, target: char) -> Option<usize> {
    let mut quote = None;
    let mut escaped = false;
    for (at, c) in text.char_indices() {
        match quote {
            None if c == target => return Some(at),
            None if matches!(c, '"' | '\'') => quote = Some(c),
            Some('"') if c == '\\' && !escaped => {
                escaped = true;
                continue;
            }
            Some(open) if c == open && !escaped => quote = None,
            _ => {}
        }
        escaped = false;
    }
    None
}

pub(crate) fn get<'a>(mut node: &'a Node, path: &[Segment]) -> Option<&'a Node> {
    for segment in path {
        node = match &node.value {
            Value::Table(table) => table.get(&segment.key)?,
            Value::Array(items) => items.get(segment.key.parse::<usize>().ok()?)?,
            _ => return None,
        };
    }
    Some(node)
}

pub(crate) fn take(root: &mut Node, path: &[Segment]) -> Option<Node> {
    let (last, parents) = path.split_last()?;
    let mut node = root;
    for segment in parents {
        node = match &mut node.value {
            Value::Table(table) => {
                let index = table.position(&segment.key)?;
                &mut table.entry_mut(index).node
            }
            Value::Array(items) => items.get_mut(segment.key.parse::<usize>().ok()?)?,
            _ => return None,
        };
    }
    match &mut node.value {
        Value::Table(table) => table.take(&last.key),
        Value::Array(items) => {
            let index = last.key.parse().ok().filter(|&i: &usize| i < items.len())?;
            Some(items.remove(index))
        }
        _ => None,
    }
}

/// Replaces the value at `path`, and creates missing tables.
pub(crate) fn put(
    root: &mut Node,
    path: &[Segment],
    value: Node,
    choices: &[&str],
) -> Result<(), Diagnostic> {
    let Some((last, parents)) = path.split_last() else {
        return Ok(());
    };
    let mut node = root;
    let (mut parent_key, mut grandparent_key) = ("", "");
    for segment in parents {
        // Without choices, the keys below a name stay.
        let choices = if is_choice(grandparent_key, parent_key, choices) {
            choices
        } else {
            &[]
        };
        node = descend(node, segment, parent_key, choices)?;
        (grandparent_key, parent_key) = (parent_key, &segment.key);
    }
    let choices = if is_choice(grandparent_key, parent_key, choices) {
        choices
    } else {
        &[]
    };
    remove_other_choices(node, last, parent_key, choices);
    if let Value::Table(table) = &mut node.value {
        table.put(Entry {
            node: value,
            ..empty_entry(last)
        });
    } else {
        *descend(node, last, parent_key, choices)? = value;
    }
    Ok(())
}

/// Below a key in `choices`, removes all alternatives except the one on the path. Percentiles
/// belong together.
fn remove_other_choices(node: &mut Node, segment: &Segment, parent_key: &str, choices: &[&str]) {
    if !choices.contains(&parent_key) {
        return;
    }
    let is_percentile = |key: &str| PercentileKey::parse(key).is_some();
    match &mut node.value {
        Value::Table(table) => {
            table.retain(|key| {
                key == segment.key || is_percentile(key) && is_percentile(&segment.key)
            });
        }
        bare_choice @ Value::String(_) => *bare_choice = Value::Table(Table::default()),
        _ => {}
    }
}

/// Goes down by one key; creates an empty table if there is none.
fn descend<'a>(
    node: &'a mut Node,
    segment: &Segment,
    parent_key: &str,
    choices: &[&str],
) -> Result<&'a mut Node, Diagnostic> {
    remove_other_choices(node, segment, parent_key, choices);
    match &mut node.value {
        Value::Table(table) => {
            let index = table.position(&segment.key);
            let index = index.unwrap_or_else(|| table.push(empty_entry(segment)));
            Ok(&mut table.entry_mut(index).node)
        }
        Value::Array(items) => {
            let count = items.len();
            let item = segment.key.parse::<usize>().ok();
            item.and_then(|i| items.get_mut(i))
                .ok_or_else(|| missing_element(segment, parent_key, count))
        }
        other => {
            let message = format!("cannot set `{}` below {}", segment.key, other.kind());
            let label = format!("`{parent_key}` is {}, not a table", other.kind());
            Err(Diagnostic::new(message, segment.span.clone(), "")
                .with_secondary(node.span.clone(), label))
        }
    }
}

fn empty_entry(segment: &Segment) -> Entry {
    Entry {
        key: segment.key.clone(),
        key_span: segment.span.clone(),
        node: Node {
            span: segment.span.clone(),
            value: Value::Table(Table::default()),
        },
    }
}

fn missing_element(segment: &Segment, parent_key: &str, count: usize) -> Diagnostic {
    let message = format!("`{parent_key}` has no element `{}`", segment.key);
    let help = match count {
        0 => "the list is empty".to_owned(),
        1 => "the only element is 0".to_owned(),
        _ => format!("valid elements are 0 to {}", count - 1),
    };
    Diagnostic::new(message, segment.span.clone(), "not an index").with_help(help)
}
