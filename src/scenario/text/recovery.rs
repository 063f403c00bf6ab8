//! Finds several errors, although serde stops at the first one: skips the wrong part and
//! deserializes again.

use serde::de::DeserializeOwned;

use super::diagnostic::{Diagnostic, Diagnostics};
use super::name::quoted;
use super::read_error::{Kind, ReadError, Step};
use super::reader::{Reader, Skipped};
use super::tree::{Node, Value};

/// Maximum number of errors.
const ERROR_LIMIT: usize = 50;
/// Maximum number of values that are read again, over all passes.
const REREAD_LIMIT: usize = 200_000;

/// Deserializes a `T`, or returns all errors found. `name` is the dotted path of `root`.
pub(crate) fn read<T: DeserializeOwned>(root: &Node, name: &str) -> Result<T, Diagnostics> {
    let mut skipped = Skipped::default();
    let mut found_errors: Option<Diagnostics> = None;
    let limit = (REREAD_LIMIT / root.size()).clamp(1, ERROR_LIMIT);
    loop {
        let error = match T::deserialize(Reader::new(root, &skipped)) {
            Ok(value) => return found_errors.map_or(Ok(value), Err),
            Err(error) => error.at(&root.span),
        };
        let path = error.path();
        let errors = match found_errors {
            Some(errors) if is_consequence(&error, root, &skipped, &path) => errors,
            Some(errors) => errors.and(explain(&error, root, name, &path)),
            None => explain(&error, root, name, &path).into(),
        };
        let path_to_skip = without_alternatives(&path);
        let is_stuck = path_to_skip.is_empty() || !skipped.mark(path_to_skip, error.meant());
        if is_stuck || errors.iter().len() == limit {
            return Err(errors);
        }
        found_errors = Some(errors);
    }
}

/// An enum without its alternative has no value, so both are skipped.
fn without_alternatives(path: &[Step]) -> &[Step] {
    let end = path.iter().rposition(|step| !step.alternative);
    &path[..end.map_or(0, |i| i + 1)]
}

/// Whether the error is only a consequence of an earlier one whose part was skipped.
fn is_consequence(error: &ReadError, root: &Node, skipped: &Skipped, path: &[Step]) -> bool {
    let skipped = skipped.find(path);
    if skipped.below.is_empty() {
        return false;
    }
    match (error.kind(), &node_at(root, path).value) {
        (Kind::MissingKey(key), Value::Table(table)) => {
            let mut skipped_entries = skipped.below.iter().filter(|(_, entry)| entry.whole);
            skipped_entries
                .any(|(&i, entry)| entry.meant == Some(key) || table.entry(i).key == *key)
        }
        (Kind::UnknownKey { .. } | Kind::UnknownChoice { .. }, _) => false,
        _ => true,
    }
}

fn node_at<'a>(root: &'a Node, path: &[Step]) -> &'a Node {
    path.iter().fold(root, |node, step| match &node.value {
        Value::Table(table) => &table.entry(step.index).node,
        Value::Array(items) => &items[step.index],
        _ => node,
    })
}

fn explain(error: &ReadError, root: &Node, name: &str, path: &[Step]) -> Diagnostic {
    let parent = &path[..path.len().saturating_sub(1)];
    let problem = error.explain(
        &dotted_path(root, name, path),
        &dotted_path(root, name, parent),
    );
    let Kind::MissingKey(key) = *error.kind() else {
        return problem;
    };
    match node_at(root, path)
        .as_table()
        .and_then(|table| table.get(key))
    {
        Some(off) => Diagnostic {
            primary: super::Label {
                place: off.span.clone(),
                text: Some("\"off\" removes this key".to_owned()),
            },
            ..problem
        },
        None => problem,
    }
}

/// The path in the notation of `--set`.
fn dotted_path(root: &Node, name: &str, path: &[Step]) -> String {
    let mut keys = Vec::new();
    if !name.is_empty() {
        keys.push(name.to_owned());
    }
    let mut node = root;
    for step in path {
        match &node.value {
            Value::Table(table) => {
                let entry = table.entry(step.index);
                keys.push(quoted(&entry.key));
                node = &entry.node;
            }
            Value::Array(items) => {
                keys.push(step.index.to_string());
                node = &items[step.index];
            }
            _ => {}
        }
    }
    if keys.is_empty() {
        return "the scenario".to_owned();
    }
    format!("`{}`", keys.join("."))
}
