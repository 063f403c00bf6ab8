//! Damages scenarios: changes their TOML tree, inserts pieces of other scenarios, and sometimes
//! changes single bytes.

use edgelag_core::base::Rng;
use rand::RngExt;
use toml::{Table, Value};

use crate::corpus::Input;
use crate::{goals, tables, values};

/// Damages the inputs of a corpus.
pub(crate) struct Mutator<'c> {
    corpus: &'c [Input],
    /// Valid TOML inputs with their trees.
    trees: Vec<(&'c Input, Table)>,
}

/// Path to a value: keys of tables and indices of lists.
type Path = Vec<String>;

impl<'c> Mutator<'c> {
    pub(crate) fn new(corpus: &'c [Input]) -> Mutator<'c> {
        let tree =
            |input: &'c Input| Some((input, std::str::from_utf8(&input.text).ok()?.parse().ok()?));
        Mutator {
            corpus,
            trees: corpus.iter().filter_map(tree).collect(),
        }
    }

    /// Creates one damaged input.
    pub(crate) fn input(&self, rng: &mut Rng) -> Input {
        let (base, tree) = one_of(&self.trees, rng);
        let (mut input, mut tree) = ((*base).clone(), tree.clone());
        // Shorten some trials, because long ones are checked but not run.
        if rng.random_bool(0.7) {
            shorten(&mut tree, rng);
        }
        for _ in 0..*one_of(&[1, 1, 1, 2, 3, 4], rng) {
            self.change(&mut tree, rng);
        }
        input.text = toml::to_string(&tree).unwrap_or_default().into_bytes();
        if rng.random_bool(0.1) {
            input.settings.push(self.setting(rng));
        }
        if rng.random_bool(0.3) {
            let others: Vec<&Vec<u8>> = self
                .corpus
                .iter()
                .flat_map(|input| input.files.values())
                .collect();
            input
                .files
                .values_mut()
                .for_each(|file| tables::damage(file, &others, rng));
        }
        if rng.random_bool(0.05) {
            damage_bytes(&mut input.text, rng);
        }
        input
    }

    fn change(&self, tree: &mut Table, rng: &mut Rng) {
        let path = any_path(tree, rng);
        match rng.random_range(0..10) {
            0..=3 => {
                if let Some(value) = at(tree, &path) {
                    values::change(value, rng);
                }
            }
            // A value of another scenario, from the same key or from any.
            4..=6 => {
                let (_, other) = one_of(&self.trees, rng);
                let from = if at(&mut other.clone(), &path).is_some() {
                    path.clone()
                } else {
                    any_path(other, rng)
                };
                if let Some(value) = at(&mut other.clone(), &from).cloned() {
                    put(tree, &from, value);
                }
            }
            7 => remove(tree, &path),
            8 => repeat(tree, &path, rng),
            _ => {
                let mut goals = vec![Value::String(goals::goal(rng))];
                goals.extend(
                    tree.get("require")
                        .and_then(Value::as_array)
                        .cloned()
                        .unwrap_or_default(),
                );
                tree.insert("require".to_owned(), Value::Array(goals));
            }
        }
    }

    /// An assignment with a value of another scenario.
    fn setting(&self, rng: &mut Rng) -> String {
        let (_, other) = one_of(&self.trees, rng);
        let path = any_path(other, rng);
        let mut value = at(&mut other.clone(), &path)
            .cloned()
            .unwrap_or(Value::Integer(0));
        values::change(&mut value, rng);
        let mut text = format!("{}={value}", path.join("."));
        if rng.random_bool(0.1) {
            let end = (0..=text.len())
                .rev()
                .find(|&end| text.is_char_boundary(end) && end < text.len().max(1));
            text.truncate(end.unwrap_or(0));
        }
        text
    }
}

pub(crate) fn one_of<'a, T>(list: &'a [T], rng: &mut Rng) -> &'a T {
    &list[rng.random_range(0..list.len())]
}

/// Shortens a trial enough to be run.
fn shorten(tree: &mut Table, rng: &mut Rng) {
    let horizon = *one_of(&["50ms", "1s", "5s", "20s", "2min"], rng);
    tree.insert("horizon".to_owned(), Value::String(horizon.to_owned()));
    tree.insert("trials".to_owned(), Value::Integer(rng.random_range(1..=3)));
    if tree.contains_key("warmup") {
        tree.insert("warmup".to_owned(), Value::String("10ms".to_owned()));
    }
}

/// A random path. All values are equally likely, whatever their depth.
fn any_path(tree: &Table, rng: &mut Rng) -> Path {
    fn gather(value: &Value, path: &mut Path, found: &mut Vec<Path>) {
        found.push(path.clone());
        let mut below = |key: String, value: &Value| {
            path.push(key);
            gather(value, path, found);
            path.pop();
        };
        match value {
            Value::Table(table) => table
                .iter()
                .for_each(|(key, value)| below(key.clone(), value)),
            Value::Array(items) => {
                for (number, value) in (1..=20).zip(items) {
                    below(number.to_string(), value);
                }
            }
            _ => {}
        }
    }
    let mut found = Vec::new();
    tree.iter()
        .for_each(|(key, value)| gather(value, &mut vec![key.clone()], &mut found));
    if found.is_empty() {
        vec!["horizon".to_owned()]
    } else {
        one_of(&found, rng).clone()
    }
}

fn at<'t>(tree: &'t mut Table, path: &[String]) -> Option<&'t mut Value> {
    let (first, rest) = path.split_first()?;
    rest.iter()
        .try_fold(tree.get_mut(first)?, |value, key| match value {
            Value::Table(table) => table.get_mut(key),
            Value::Array(items) => items.get_mut(key.parse::<usize>().ok()?.checked_sub(1)?),
            _ => None,
        })
}

/// Sets the value at a path, as far as the tables on the way exist.
fn put(tree: &mut Table, path: &[String], value: Value) {
    match path {
        [] => {}
        [key] => {
            tree.insert(key.clone(), value);
        }
        [key, rest @ ..] => {
            let below = tree
                .entry(key.clone())
                .or_insert_with(|| Value::Table(Table::new()));
            match below {
                Value::Table(table) => put(table, rest, value),
                other => *other = value,
            }
        }
    }
}

fn remove(tree: &mut Table, path: &[String]) {
    let Some((last, above)) = path.split_last() else {
        return;
    };
    match above {
        [] => {
            tree.remove(last);
        }
        _ => match at(tree, above) {
            Some(Value::Table(table)) => {
                table.remove(last);
            }
            Some(Value::Array(items)) => {
                last.parse::<usize>()
                    .ok()
                    .filter(|number| (1..=items.len()).contains(number))
                    .map(|number| items.remove(number - 1));
            }
            _ => {}
        },
    }
}

/// Duplicates existing data: a list element once or many times, or a table entry under another
/// name.
fn repeat(tree: &mut Table, path: &[String], rng: &mut Rng) {
    let Some(value) = at(tree, path).cloned() else {
        return;
    };
    let Some((last, above)) = path.split_last() else {
        return;
    };
    let times = *one_of(&[1, 1, 1, 2, 30, 1_200], rng);
    let add = |table: &mut Table| {
        (0..times).for_each(|time| {
            table.insert(format!("{last}-{time}"), value.clone());
        });
    };
    match above {
        [] => add(tree),
        _ => match at(tree, above) {
            Some(Value::Table(table)) => add(table),
            Some(Value::Array(items)) => items.extend(std::iter::repeat_n(value, times)),
            _ => {}
        },
    }
}

/// Flips, removes and duplicates bytes.
pub(crate) fn damage_bytes(bytes: &mut Vec<u8>, rng: &mut Rng) {
    for _ in 0..rng.random_range(1..=5) {
        if bytes.is_empty() {
            return;
        }
        let at = rng.random_range(0..bytes.len());
        let end = (at + rng.random_range(0..200)).min(bytes.len());
        match rng.random_range(0..5) {
            0 => bytes[at] = rng.random(),
            1 => {
                bytes.drain(at..end);
            }
            2 => {
                let part = bytes[at..end].to_vec();
                bytes.splice(at..at, part);
            }
            3 => bytes.truncate(at),
            _ => {
                let sign = *one_of(b"\"'[]{}=#.,\n\r\t\\\0-+eE0", rng);
                bytes.insert(at, sign);
            }
        }
    }
}
