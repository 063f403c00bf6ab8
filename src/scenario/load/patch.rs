//! Defines the merge rules for all scenario edits. Systems, parent files, variants, sweeps, and
//! flags are all expressed as patches, so an edit behaves the same no matter where it comes from.
//!
//! Tables are deep-merged. Anything else overwrites the old value: scalars, arrays, `{}`, `"off"`,
//! a different enum variant, and tables that the schema marks as atomic.

use std::collections::BTreeMap;

use itertools::Itertools;

use super::shape::Shape;
use super::short_keys::full_paths;
use crate::text::{
    Diagnostic, Document, Entry, KeyPath, Node, Segment, Table, Value, element_index,
    missing_element,
};

/// An ordered list of scenario edits.
#[derive(Clone, Debug, Default)]
pub(super) struct Patch {
    pub(super) edits: Vec<Edit>,
}

/// A value to merge into the scenario.
#[derive(Clone, Debug)]
pub(super) struct Edit {
    /// The target path, which may be abbreviated to a suffix. An empty path targets the root table.
    pub(super) path: KeyPath,
    pub(super) value: Node,
}

impl Patch {
    /// Appends the edits from `later`, giving them precedence over the existing ones.
    pub(super) fn extend(&mut self, later: &Patch) {
        self.edits.extend_from_slice(&later.edits);
    }

    /// Applies the edits in order to a scenario's root table.
    pub(super) fn apply(&self, root: &mut Node) -> Result<(), Diagnostic> {
        self.edits.iter().try_for_each(|edit| edit.apply(root))
    }

    /// Applies the patch to a copy of `document`, ignoring errors. An edit can fail here just
    /// because the system it depends on hasn't been merged yet. `apply` reports real errors later.
    pub(super) fn preview(&self, document: &Document) -> Document {
        let mut preview = document.clone();
        for edit in &self.edits {
            _ = edit.apply(preview.root_mut());
        }
        preview
    }
}

impl Edit {
    /// Creates an edit that merges in an entire scenario file.
    pub(super) fn from_file(root: Node) -> Edit {
        Edit {
            path: Vec::new(),
            value: root,
        }
    }

    /// Merges this edit into a scenario's root table.
    ///
    /// # Errors
    /// Fails if the path is ambiguous or has no editable target.
    pub(super) fn apply(&self, root: &mut Node) -> Result<(), Diagnostic> {
        if self.path.is_empty() {
            // Point errors about missing top-level keys at the last file merged.
            root.span = self.value.span.clone();
            if root.is_empty_table() {
                // Fast path: most scenarios are a single file, so there's nothing to merge and no
                // need for the schema.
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

/// Rejects a path that reaches inside an atomic table. For example, `mix.write=0.1` appears to
/// change one weight but would discard all the others.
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

/// Wraps `value` in nested tables, turning `a.b = 1` into `{ a = { b = 1 } }`. Tables already in
/// `lower` keep their spans, so errors still point at the original definition.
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

/// Merges the namespace table `upper` into `lower`. `upper` wins conflicts.
pub(super) fn merge_namespace(lower: &mut Node, upper: Node) -> Result<(), Diagnostic> {
    merge("namespace", lower, upper, &Shape::namespace())
}

fn merge_tables(lower: &mut Table, upper: Table, shape: &Shape) -> Result<(), Diagnostic> {
    for entry in upper.iter().filter(|entry| !entry.node.is_off()) {
        for replaced in shape.child(&entry.key).replaced_keys() {
            lower.take(replaced);
        }
    }

    // Index the keys up front. Tables can be large, and a linear search per key would be quadratic.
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

/// Merges two values for `key` in place, with `upper` overriding `lower`.
fn merge(key: &str, lower: &mut Node, mut upper: Node, shape: &Shape) -> Result<(), Diagnostic> {
    // Expand a shorthand such as `keys = 40` so it can merge with a table. But if `upper` is a
    // shorthand for several fields, let it replace the whole table.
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

/// Expands the shorthand in `node` into a table that sets every key in `fields` to the shorthand's
/// value. For example, `40` becomes `{ count = 40 }`.
fn expand_short_form(node: &mut Node, fields: &[&str]) {
    if !node.is_off() && !node.is_empty_table() {
        let entries = fields.iter().map(|&field| Entry::new(field, node.clone()));
        node.value = Value::Table(entries.collect());
    }
}

/// Returns true if `table` edits individual array elements, as in `steps.2.keep = "1h"`, instead of
/// replacing the array.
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
