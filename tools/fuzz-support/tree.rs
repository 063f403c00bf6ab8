//! Path-based lookup and editing for TOML trees.

use toml::{Table, Value};

/// A sequence of table keys and 1-based array positions that identifies a value.
pub(crate) type Path = Vec<String>;

/// `paths` visits only this many items per array, so long arrays don't attract most of the
/// mutations.
const MAX_ARRAY_ITEMS: usize = 20;

/// Lists the paths to the values in `tree`, including tables and arrays themselves.
pub(crate) fn paths(tree: &Table) -> Vec<Path> {
    let mut paths = Vec::new();
    for (key, value) in tree {
        collect_paths(value, &[], key.clone(), &mut paths);
    }
    paths
}

/// Appends the path to `value` (`parent` plus `key`), then recurses into its children.
fn collect_paths(value: &Value, parent: &[String], key: String, paths: &mut Vec<Path>) {
    let mut path = parent.to_vec();
    path.push(key);
    paths.push(path.clone());

    match value {
        Value::Table(table) => {
            for (key, value) in table {
                collect_paths(value, &path, key.clone(), paths);
            }
        }
        Value::Array(items) => {
            for (position, item) in (1..=MAX_ARRAY_ITEMS).zip(items) {
                collect_paths(item, &path, position.to_string(), paths);
            }
        }
        _ => {}
    }
}

/// Parses a 1-based array position into a 0-based index.
fn parse_index(position: &str) -> Option<usize> {
    position.parse::<usize>().ok()?.checked_sub(1)
}

pub(crate) fn get<'t>(tree: &'t Table, path: &[String]) -> Option<&'t Value> {
    let (first, rest) = path.split_first()?;
    let mut value = tree.get(first)?;
    for key in rest {
        value = match value {
            Value::Array(items) => items.get(parse_index(key)?)?,
            other => other.get(key)?,
        };
    }
    Some(value)
}

pub(crate) fn get_mut<'t>(tree: &'t mut Table, path: &[String]) -> Option<&'t mut Value> {
    let (first, rest) = path.split_first()?;
    let mut value = tree.get_mut(first)?;
    for key in rest {
        value = match value {
            Value::Array(items) => items.get_mut(parse_index(key)?)?,
            other => other.get_mut(key)?,
        };
    }
    Some(value)
}

/// Stores `value` at `path`, creating missing tables. If an intermediate node isn't a table,
/// `value` replaces that node instead.
pub(crate) fn put(tree: &mut Table, path: &[String], value: Value) {
    match path {
        [] => {}
        [key] => {
            tree.insert(key.clone(), value);
        }
        [key, rest @ ..] => {
            let child = tree
                .entry(key.clone())
                .or_insert_with(|| Value::Table(Table::new()));
            match child {
                Value::Table(table) => put(table, rest, value),
                other => *other = value,
            }
        }
    }
}

/// A mutable reference to a TOML table or array.
enum Container<'t> {
    Table(&'t mut Table),
    Array(&'t mut Vec<Value>),
}

/// Returns the table or array at `path`. An empty path refers to the root.
fn container<'t>(tree: &'t mut Table, path: &[String]) -> Option<Container<'t>> {
    if path.is_empty() {
        return Some(Container::Table(tree));
    }
    match get_mut(tree, path)? {
        Value::Table(table) => Some(Container::Table(table)),
        Value::Array(items) => Some(Container::Array(items)),
        _ => None,
    }
}

pub(crate) fn remove(tree: &mut Table, path: &[String]) {
    let Some((last, parent)) = path.split_last() else {
        return;
    };

    match container(tree, parent) {
        Some(Container::Table(table)) => {
            table.remove(last);
        }
        Some(Container::Array(items)) => {
            if let Some(index) = parse_index(last)
                && index < items.len()
            {
                items.remove(index);
            }
        }
        None => {}
    }
}

/// Adds the given number of copies of the value at `path`. Copies are appended to a parent array,
/// or inserted into a parent table under numbered keys.
pub(crate) fn duplicate(tree: &mut Table, path: &[String], copies: usize) {
    let Some(value) = get(tree, path).cloned() else {
        return;
    };
    let Some((last, parent)) = path.split_last() else {
        return;
    };

    match container(tree, parent) {
        Some(Container::Table(table)) => {
            for number in 0..copies {
                table.insert(format!("{last}-{number}"), value.clone());
            }
        }
        Some(Container::Array(items)) => items.extend(std::iter::repeat_n(value, copies)),
        None => {}
    }
}
