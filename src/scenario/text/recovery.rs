//! Reports several errors at once, although serde stops at the first error. After each error, the
//! wrong part of the tree is marked as skipped, and the tree is deserialized again.

use serde::de::DeserializeOwned;

use super::deserializer::NodeDeserializer;
use super::diagnostic::{Diagnostic, Diagnostics};
use super::name::quoted;
use super::read_error::{PathStep, ReadError, ReadErrorKind};
use super::skipped::SkipSet;
use super::tree::{Node, Value, element_key};

/// Maximum number of errors.
const MAX_ERRORS: usize = 50;
/// Maximum number of values that are read again, over all passes.
const NODE_VISIT_BUDGET: usize = 200_000;

impl Node {
    /// Deserializes this part of a document.
    ///
    /// # Errors
    /// As for `Document::deserialize`.
    pub fn deserialize<T: DeserializeOwned>(&self) -> Result<T, Diagnostics> {
        deserialize(self, None)
    }
}

/// Deserializes a `T`, or returns all errors found.
///
/// `root_path` is the dotted path of `root` in its document, for messages. If it is `None`,
/// messages call `root` "the scenario".
pub(super) fn deserialize<T: DeserializeOwned>(
    root: &Node,
    root_path: Option<&str>,
) -> Result<T, Diagnostics> {
    // Each error costs another pass over the tree.
    let limit = (NODE_VISIT_BUDGET / root.node_count()).clamp(1, MAX_ERRORS);

    let mut skipped = SkipSet::default();
    let mut diagnostics = Vec::new();
    while diagnostics.len() < limit {
        let error = match T::deserialize(NodeDeserializer::new(root, &skipped)) {
            Ok(value) if diagnostics.is_empty() => return Ok(value),
            Ok(_) => break,
            Err(error) => error.with_default_span(&root.span),
        };

        if !is_cascading_error(&error, root, &skipped) {
            diagnostics.push(build_diagnostic(&error, root, root_path));
        }

        // Without anything new to skip, the next pass would find the same error.
        let path = path_to_skip(&error);
        if path.is_empty() || !skipped.insert(&path, error.intended_key()) {
            break;
        }
    }
    Err(Diagnostics::from_unsorted(diagnostics))
}

/// The path of the node to skip after an error. If the error is in the alternative of an enum, the
/// whole enum is skipped, because an enum without an alternative would be invalid again.
fn path_to_skip(error: &ReadError) -> Vec<PathStep> {
    let mut path = error.path();
    while path.last().is_some_and(|step| step.is_variant) {
        path.pop();
    }
    path
}

/// Whether the error arises only because a part with an earlier error was skipped.
fn is_cascading_error(error: &ReadError, root: &Node, skipped: &SkipSet) -> bool {
    let path = error.path();
    let skipped = skipped.descendant(&path);
    if !skipped.skips_descendants() {
        return false;
    }

    match (error.kind(), &node_at(root, &path).value) {
        // A missing key is no new error if that key, or a misspelling of it, was skipped.
        (ReadErrorKind::MissingKey(key), Value::Table(table)) => {
            skipped.skipped_children().any(|child| {
                child.intended_key == Some(key) || table.entry_at(child.index).key == *key
            })
        }
        // Skipping cannot make a name unknown.
        (ReadErrorKind::UnknownKey { .. } | ReadErrorKind::UnknownVariant { .. }, _) => false,
        _ => true,
    }
}

fn build_diagnostic(error: &ReadError, root: &Node, root_path: Option<&str>) -> Diagnostic {
    let path = error.path();
    let parent_path = &path[..path.len().saturating_sub(1)];
    let mut diagnostic = error.to_diagnostic(
        &display_name(root, root_path, &path),
        &display_name(root, root_path, parent_path),
    );

    // A key that is written in the text can only be reported as missing if its value is "off".
    if let ReadErrorKind::MissingKey(key) = error.kind()
        && let Some(off) = node_at(root, &path).get(key)
    {
        diagnostic.primary.span = off.span.clone();
        return diagnostic.with_label("\"off\" removes this key");
    }
    diagnostic
}

fn node_at<'a>(root: &'a Node, path: &[PathStep]) -> &'a Node {
    let mut node = root;
    for step in path {
        match &node.value {
            Value::Table(table) => node = &table.entry_at(step.index).node,
            Value::Array(items) => node = &items[step.index],
            _ => {}
        }
    }
    node
}

/// What messages call the node at `path`: its dotted path, in the notation of `--set`.
fn display_name(root: &Node, root_path: Option<&str>, path: &[PathStep]) -> String {
    let mut keys = Vec::new();
    if let Some(root_path) = root_path {
        keys.push(root_path.to_owned());
    }

    let mut node = root;
    for step in path {
        match &node.value {
            Value::Table(table) => {
                let entry = table.entry_at(step.index);
                keys.push(quoted(&entry.key));
                node = &entry.node;
            }
            Value::Array(items) => {
                keys.push(element_key(step.index));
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
