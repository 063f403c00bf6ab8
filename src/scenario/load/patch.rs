//! The one way to change a scenario. Systems, parent files, variants, sweeps and flags are all
//! patches, so the same edit means the same thing wherever it is written.
//!
//! Tables are merged key by key. Everything else replaces the old value: plain values, lists, `{}`,
//! `"off"`, a different alternative of a choice, and tables that the schema declares to be a whole.

use std::collections::BTreeMap;

use itertools::Itertools;

use super::shape::Shape;
use super::short_keys::full_paths;
use crate::text::{
    Diagnostic, Document, Entry, KeyPath, Node, Segment, Table, Value, element_index,
    missing_element,
};

/// Changes to a scenario, in the order in which they apply.
#[derive(Clone, Debug, Default)]
pub(super) struct Patch {
    pub(super) edits: Vec<Edit>,
}

/// A value to merge into the scenario.
#[derive(Clone, Debug)]
pub(super) struct Edit {
    /// Where the value goes. It can be the end of a path, and is empty for a whole scenario.
    pub(super) path: KeyPath,
    pub(super) value: Node,
}

impl Patch {
    /// Appends the edits of a patch that overrides this one.
    pub(super) fn extend(&mut self, later: &Patch) {
        self.edits.extend_from_slice(&later.edits);
    }

    /// Applies all edits to the top-level table of a scenario.
    pub(super) fn apply(&self, root: &mut Node) -> Result<(), Diagnostic> {
        self.edits.iter().try_for_each(|edit| edit.apply(root))
    }

    /// A copy of `document` with the edits that fit it. The others may be meant for a system that
    /// is not there yet; if not, they are reported when the patch is applied for good.
    pub(super) fn preview(&self, document: &Document) -> Document {
        let mut preview = document.clone();
        for edit in &self.edits {
            _ = edit.apply(preview.root_mut());
        }
        preview
    }
}

impl Edit {
    /// The edit that merges a whole scenario file.
    pub(super) fn from_file(root: Node) -> Edit {
        Edit {
            path: Vec::new(),
            value: root,
        }
    }

    /// Merges the value into the top-level table of a scenario.
    ///
    /// # Errors
    /// The path is ambiguous, or leads to nothing that can be changed.
    pub(super) fn apply(&self, root: &mut Node) -> Result<(), Diagnostic> {
        if self.path.is_empty() {
            // Missing top-level keys are reported in the last file.
            root.span = self.value.span.clone();
            if root.is_empty_table() {
                // Most scenarios are a single file, which needs no schema.
                root.value = self.value.value.clone();
                return Ok(());
            }
        }

        let shape = Shape::scenario();
        for path in full_paths(&self.path, root)? {
            check_path(&path, &shape)?;
            let upper = nest(&path, self.value.clone(), Some(root));
            if let (Value::Table(lower), Value::Table(upper)) = (&mut root.value, upper.value) {
                merge_tables(lower, upper, &shape)?;
            }
        }
        Ok(())
    }
}

/// Rejects a path into a table that is replaced as a whole. `mix.write=0.1` looks like a change of
/// one weight, but would remove all others.
fn check_path(path: &[Segment], scenario: &Shape) -> Result<(), Diagnostic> {
    let mut shape = scenario.clone();
    for (parent, segment) in path.iter().tuple_windows() {
        shape = shape.child(&parent.key);
        if shape.is_in_atomic_table(&segment.key) {
            let message = format!("`{}` can only be changed as a whole", parent.key);
            let help = format!("list all of its entries: {}={{ … }}", parent.key);
            return Err(Diagnostic::new_with_help(
                message,
                segment.span.clone(),
                help,
            ));
        }
    }
    Ok(())
}

/// Wraps a value in one table for each key of its path. Tables that already exist in `lower` keep
/// their spans, so that errors about them still point to where they are written.
fn nest(path: &[Segment], value: Node, lower: Option<&Node>) -> Node {
    let Some((first, rest)) = path.split_first() else {
        return value;
    };

    let existing = lower.and_then(|lower| lower.child(&first.key));
    let mut entry = Entry {
        key: first.key.clone(),
        key_span: first.span.clone(),
        node: nest(rest, value, existing),
    };
    if !rest.is_empty()
        && let Some(existing) = existing.filter(|node| !node.is_scalar())
    {
        entry.node.span = existing.span.clone();
        let mut old_entries = lower.and_then(Node::as_table).into_iter().flatten();
        if let Some(old) = old_entries.find(|old| old.key == first.key) {
            entry.key_span = old.key_span.clone();
        }
    } else if !rest.is_empty() {
        entry.node.span = first.span.clone();
    }
    Node::table(Table::from_iter([entry]), first.span.clone())
}

/// Merges the table of one namespace into that of another.
pub(super) fn merge_namespace(lower: &mut Node, upper: Node) -> Result<(), Diagnostic> {
    merge("namespace", lower, upper, &Shape::namespace())
}

fn merge_tables(lower: &mut Table, upper: Table, shape: &Shape) -> Result<(), Diagnostic> {
    for entry in upper.iter().filter(|entry| !entry.node.is_off()) {
        for replaced in shape.child(&entry.key).replaced_keys() {
            lower.take(replaced);
        }
    }

    // Searching the entries for each key would take quadratic time, and tables can be long.
    let keys = lower.iter().map(|entry| entry.key.clone());
    let positions: BTreeMap<String, usize> = keys.zip(0..).collect();

    for entry in upper {
        let Some(&position) = positions.get(&entry.key) else {
            lower.push(entry);
            continue;
        };
        let old = lower.entry_at_mut(position);
        old.key_span = entry.key_span;
        merge(
            &entry.key,
            &mut old.node,
            entry.node,
            &shape.child(&entry.key),
        )?;
    }
    Ok(())
}

/// Merges `upper` into `lower`, which are values of `key`.
fn merge(key: &str, lower: &mut Node, mut upper: Node, shape: &Shape) -> Result<(), Diagnostic> {
    // A short form for several keys stands for the whole table, so it replaces a long one.
    let fields = shape.shorthand_keys();
    match (shape.is_long_form(lower), shape.is_long_form(&upper)) {
        (false, true) if !fields.is_empty() => expand_short_form(lower, &fields),
        (true, false) if fields.len() == 1 => expand_short_form(&mut upper, &fields),
        _ => {}
    }

    lower.span = upper.span;
    match (&mut lower.value, upper.value) {
        (Value::Table(lower), Value::Table(upper))
            if !upper.is_empty() && shape.can_merge(lower, &upper) =>
        {
            merge_tables(lower, upper, shape)
        }
        (Value::Array(items), Value::Table(upper)) if is_element_patch(&upper, shape) => {
            merge_elements(key, items, upper, shape)
        }
        (lower, upper) => {
            *lower = upper;
            Ok(())
        }
    }
}

/// Turns `40` into `{ count = 40 }`, if the only field is `count`.
fn expand_short_form(node: &mut Node, fields: &[&str]) {
    if !node.is_off() && !node.is_empty_table() {
        let entries = fields.iter().map(|&field| Entry::new(field, node.clone()));
        node.value = Value::Table(entries.collect());
    }
}

/// Whether a table over a list changes elements of it, as `steps.2.keep = "1h"` does.
fn is_element_patch(table: &Table, shape: &Shape) -> bool {
    let is_number = |entry: &Entry| entry.key.parse::<usize>().is_ok();
    !table.is_empty() && (shape.is_list() || table.iter().all(is_number))
}

fn merge_elements(
    list_key: &str,
    items: &mut [Node],
    upper: Table,
    shape: &Shape,
) -> Result<(), Diagnostic> {
    let length = items.len();
    for entry in upper {
        let item = element_index(&entry.key)
            .and_then(|index| items.get_mut(index))
            .ok_or_else(|| missing_element(list_key, &entry.key, &entry.key_span, length))?;
        merge(&entry.key, item, entry.node, &shape.child(&entry.key))?;
    }
    Ok(())
}
