//! Edits a scenario's TOML while preserving its formatting and comments.

use indexmap::IndexMap;
use toml_edit::{DocumentMut, InlineTable, Item, Table, TableLike};

/// TOML-encoded values, indexed by key path. Each table must precede its keys.
pub(super) type Settings = IndexMap<Vec<String>, String>;

/// Applies the diff between `old` and `new` to `text`, removing dropped keys and setting new or
/// changed ones. Returns `None` if `text` or a value is invalid TOML.
pub(super) fn rewrite(text: &str, old: &Settings, new: &Settings) -> Option<String> {
    let mut document: DocumentMut = text.parse().ok()?;

    for path in old.keys().filter(|&path| !new.contains_key(path)) {
        remove(document.as_table_mut(), path);
    }
    for (path, value) in new
        .iter()
        .filter(|&(path, value)| old.get(path) != Some(value))
    {
        set(document.as_table_mut(), path, value)?;
    }
    Some(document.to_string())
}

fn remove(table: &mut dyn TableLike, path: &[String]) -> Option<Item> {
    match path.split_first()? {
        (key, []) => table.remove(key),
        (key, rest) => remove(table.get_mut(key)?.as_table_like_mut()?, rest),
    }
}

fn set(mut table: &mut dyn TableLike, path: &[String], value: &str) -> Option<()> {
    /// The number of path segments in a table header, as in `[namespace.kv]`. Deeper segments use
    /// dotted keys.
    const HEADER_DEPTH: usize = 2;

    let (last, parents) = path.split_last()?;
    for (depth, key) in parents.iter().enumerate() {
        // Create the parent table if needed, expanding shorthand such as `keys = 100`.
        if table
            .get(key)
            .and_then(Item::as_table_like)
            .is_none_or(TableLike::is_empty)
        {
            let mut child = Table::new();
            child.set_implicit(true);
            child.set_dotted(depth >= HEADER_DEPTH);
            if let Some(count) = table
                .get(key)
                .filter(|item| key == "keys" && item.is_integer())
            {
                child.insert("count", count.clone());
            }
            table.insert(key, Item::Table(child));
        }
        table = table.get_mut(key)?.as_table_like_mut()?;
    }

    let mut value: toml_edit::Value = value.parse().ok()?;
    value.decor_mut().clear();
    let is_marker = value.as_inline_table().is_some_and(InlineTable::is_empty);
    if is_marker && table.get(last).is_some_and(Item::is_table_like) {
        // Keep the existing table, which may have keys that the builder doesn't manage.
        return Some(());
    }

    if let Some(old) = table.get_mut(last).and_then(Item::as_value_mut) {
        value.decor_mut().clone_from(old.decor());
        *old = value;
    } else {
        table.insert(last, Item::Value(value));
    }
    Some(())
}
