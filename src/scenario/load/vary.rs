//! `--vary KEY=A,B`: an axis of the sweep that is written on the command line.

use edgelag_base::Problem;

use super::SWEEP;
use super::choices::CHOICES;
use super::short_keys::to_path;
use super::sweep::{SweptKey, WrittenAxis, read_axes, unquoted_keys};
use crate::text::{Diagnostics, Document, Entry, Node, SourceRange, Table, Value, escape, quoted};

/// The keys that the options `--vary` have varied so far.
#[derive(Default)]
pub(super) struct VariedKeys<'s>(Vec<VariedKey<'s>>);

struct VariedKey<'s> {
    /// The full path, without quotes.
    keys: Vec<String>,
    /// The text of the option that varies it.
    assignment: &'s str,
}

impl<'s> VariedKeys<'s> {
    /// Records that the option `assignment` varies the keys at these full paths.
    ///
    /// # Errors
    /// An earlier option varies one of them, and would be replaced.
    pub(super) fn add(&mut self, paths: &[String], assignment: &'s str) -> Result<(), Problem> {
        let earlier_count = self.0.len();
        for path in paths {
            // An invalid path is reported when it is applied.
            let Some(keys) = unquoted_keys(path) else {
                continue;
            };

            let earlier = &self.0[..earlier_count];
            if let Some(first) = earlier.iter().find(|varied| varied.keys == keys) {
                let message = format!("`{}` is varied twice", escape(path.trim()));
                return Err(Problem::new(message).help(format!(
                    "`--vary {}` varies it already; list all values in one option",
                    escape(first.assignment)
                )));
            }
            self.0.push(VariedKey { keys, assignment });
        }
        Ok(())
    }

    fn contains(&self, keys: &[String]) -> bool {
        self.0.iter().any(|varied| varied.keys == keys)
    }
}

/// Removes the keys from the scenario's sweep that would overwrite the value just assigned to
/// `path`, or a value inside it. An axis goes with its last key. The options `--vary` stay.
pub(super) fn remove_swept_keys_fixed_by(
    path: &str,
    varied: &VariedKeys,
    document: &mut Document,
) -> Result<(), Diagnostics> {
    let Some(assigned) = unquoted_keys(path) else {
        return Ok(());
    };

    for axis in axes_of(document) {
        let mut remaining = Vec::new();
        for key in &axis.keys {
            let swept = unquoted_keys(&key.path).unwrap_or_default();
            let is_fixed = swept.starts_with(&assigned) && is_set_or_off(&swept, document);
            if !is_fixed || varied.contains(&swept) {
                remaining.push(key);
            }
        }

        if remaining.is_empty() {
            remove_axis(&axis.path, document);
        } else if remaining.len() < axis.keys.len() {
            set_joint_keys(&axis.path, &remaining, document)?;
        }
    }
    Ok(())
}

/// Whether the path has a value, or leads into a table that is switched off.
fn is_set_or_off(path: &[String], document: &Document) -> bool {
    let mut parents = (1..path.len()).filter_map(|length| document.get(&to_path(&path[..length])));
    document.get(&to_path(path)).is_some() || parents.any(Node::is_off)
}

/// Replaces the `keys` of an axis whose name is written as one quoted key, or as nested tables.
fn set_joint_keys(
    name: &str,
    keys: &[&SweptKey],
    document: &mut Document,
) -> Result<(), Diagnostics> {
    let mut path = format!("{SWEEP}.{}.keys", quoted(name));
    if document.get(&path).is_none() {
        path = format!("{SWEEP}.{name}.keys");
    }

    let items = keys.iter().map(|key| Node {
        place: key.place.clone(),
        value: Value::String(key.path.clone()),
    });
    let place = document.place_of(&path);
    let list = Node {
        place: place.clone(),
        value: Value::Array(items.collect()),
    };
    document.set_value(&path, &place, list, &[])
}

/// The keys that the sweep of the scenario changes together under the name `written`, if it has
/// such an axis.
pub(super) fn keys_of_named_axis(written: &str, document: &Document) -> Option<Vec<String>> {
    let axes = axes_of(document);
    let axis = axes.into_iter().find(|axis| axis.path == written.trim())?;
    Some(axis.keys.into_iter().map(|key| key.path).collect())
}

/// Adds an axis that gives `values` to all `paths`, in place of the axes that vary any of them. The
/// user has written the paths as `written`. Messages call the option `origin`.
pub(super) fn add_axis(
    document: &mut Document,
    origin: &str,
    written: &str,
    paths: &[String],
    values: &str,
) -> Result<(), Diagnostics> {
    let list = document.parse_list(origin, &format!("{written}="), values)?;
    let place = list.prefix_place;
    let values = match &list.items[..] {
        [only] if only.get("from").is_some() => only.clone(),
        _ => Node {
            place: list.place,
            value: Value::Array(list.items),
        },
    };

    remove_axes_of(paths, document);
    let (name, axis) = match paths {
        [path] => (path.trim(), values),
        _ => (written.trim(), joint_axis(paths, values, &place)),
    };
    document.set_value(&format!("{SWEEP}.{}", quoted(name)), &place, axis, CHOICES)
}

/// The table `{ keys = […], values = … }`.
fn joint_axis(paths: &[String], values: Node, place: &SourceRange) -> Node {
    let node = |value| Node {
        place: place.clone(),
        value,
    };
    let entry = |key: &str, node| Entry {
        key: key.to_owned(),
        key_place: place.clone(),
        node,
    };

    let keys = paths.iter().map(|path| node(Value::String(path.clone())));
    let keys = node(Value::Array(keys.collect()));
    let table = Table::from_iter([entry("keys", keys), entry("values", values)]);
    Node::table(table, place.clone())
}

fn remove_axes_of(paths: &[String], document: &mut Document) {
    let varied: Vec<_> = paths.iter().map(|path| unquoted_keys(path)).collect();
    for axis in axes_of(document) {
        let mut swept = axis.keys.iter().map(|key| unquoted_keys(&key.path));
        if swept.any(|keys| varied.contains(&keys)) {
            remove_axis(&axis.path, document);
        }
    }
}

/// Removes an axis whose path is written as one quoted key, or as nested tables.
fn remove_axis(path: &str, document: &mut Document) {
    if document
        .take(&format!("{SWEEP}.{}", quoted(path)))
        .is_some()
    {
        return;
    }

    let mut removed = format!("{SWEEP}.{path}");
    document.take(&removed);
    // An empty table would be read as an axis without values.
    while let Some((parent, _)) = removed.rsplit_once('.')
        && document.table(parent).is_some_and(Table::is_empty)
    {
        removed = parent.to_owned();
        document.take(&removed);
    }
}

/// The axes of the sweep. Its errors are reported when it is read.
fn axes_of(document: &Document) -> Vec<WrittenAxis> {
    // The table `limits` has not been read yet, so a generous fixed limit bounds the work.
    const MAX_STEPS: u64 = 1 << 16;

    let Some(sweep) = document.get(SWEEP) else {
        return Vec::new();
    };
    read_axes(sweep, MAX_STEPS).unwrap_or_default()
}
