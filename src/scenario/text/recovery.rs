//! Error recovery, so users can fix several mistakes per run even though serde stops at the first.
//!
//! After each error, the offending node joins a skip set and deserialization restarts. For example,
//! two misspelled optional keys take three passes: one per error, and a final pass that finds
//! nothing new.

use serde::de::DeserializeOwned;

use super::deserializer::NodeDeserializer;
use super::diagnostic::{Diagnostic, Diagnostics};
use super::name::quoted;
use super::read_error::{PathStep, ReadError, ReadErrorKind};
use super::skipped::SkipSet;
use super::tree::{Node, Value, element_key};

/// Maximum number of errors to collect before giving up.
const MAX_ERRORS: usize = 50;
/// Maximum number of node visits across all passes. Each error costs one pass, so larger documents
/// report fewer errors.
const NODE_VISIT_BUDGET: usize = 200_000;

impl Node {
    /// Deserializes the subtree rooted at this node.
    ///
    /// # Errors
    /// Fails under the same conditions as `Document::deserialize`.
    pub fn deserialize<T: DeserializeOwned>(&self) -> Result<T, Diagnostics> {
        deserialize(self, None)
    }
}

/// Deserializes `root`, collecting as many errors as the limits allow.
///
/// Diagnostics refer to `root` by its dotted path, `root_path`, or as "the scenario" if that is
/// `None`.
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

        // Stop if the skip set can't grow, since the next pass would hit the same error.
        let path = path_to_skip(&error);
        if path.is_empty() || !skipped.insert(&path, error.intended_key()) {
            break;
        }
    }
    Err(Diagnostics::from_unsorted(diagnostics))
}

/// Returns the path of the node to skip after `error`. For an invalid variant, that node is the
/// whole enum, since skipping only the variant would leave an invalid empty table.
fn path_to_skip(error: &ReadError) -> Vec<PathStep> {
    let mut path = error.path();
    while path.last().is_some_and(|step| step.is_variant) {
        path.pop();
    }
    path
}

/// Returns `true` if `error` appears to be a side effect of skipping a node in an earlier pass.
fn is_cascading_error(error: &ReadError, root: &Node, skipped: &SkipSet) -> bool {
    let path = error.path();
    let skipped = skipped.descendant(&path);
    if !skipped.skips_descendants() {
        return false;
    }

    match (error.kind(), &node_at(root, &path).value) {
        // Suppress "missing key" if an earlier pass skipped that key or a misspelling of it.
        (ReadErrorKind::MissingKey(key), Value::Table(table)) => {
            skipped.skipped_children().any(|child| {
                child.intended_key == Some(key) || table.entry_at(child.index).key == *key
            })
        }
        // Skipping a node never produces an unknown key or variant.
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

    // If a "missing" key exists in the tree, the user must have set it to "off".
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

/// Formats `path` for diagnostics, using the same dotted notation as `--set`.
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
