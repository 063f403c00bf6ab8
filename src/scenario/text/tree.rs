//! The document as a tree. Every key and value has its place in the text.

use std::collections::BTreeMap;

use serde::de::DeserializeOwned;
use serde::ser::{Serialize, Serializer};
use toml::value::Datetime;

use super::diagnostic::{Diagnostics, SourceRange};

/// A value and its place. The place of a table is its header, or the whole inline table.
#[derive(Clone, Debug, PartialEq)]
pub struct Node {
    /// Its place in the text.
    pub span: SourceRange,
    /// The value.
    pub value: Value,
}

/// A TOML value.
#[derive(Clone, Debug, PartialEq)]
#[allow(missing_docs, reason = "the names of the TOML types")]
pub enum Value {
    String(String),
    Integer(i64),
    Float(f64),
    Boolean(bool),
    Datetime(Datetime),
    Array(Vec<Node>),
    Table(Table),
}

/// Entries in text order, with unique keys.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Table {
    entries: Vec<Entry>,
}

/// A key with its place and its value.
#[derive(Clone, Debug, PartialEq)]
#[allow(missing_docs, reason = "described above")]
pub struct Entry {
    pub key: String,
    pub key_span: SourceRange,
    pub node: Node,
}

/// The value of a key that counts as missing: a sweep, a variant or `--set` can remove a part of
/// the scenario with it.
const OFF: &str = "off";

impl Node {
    /// Whether the key with this value counts as missing.
    pub(crate) fn is_off(&self) -> bool {
        self.as_str() == Some(OFF)
    }

    /// The elements, if this is an array.
    pub fn as_array(&self) -> Option<&[Node]> {
        match &self.value {
            Value::Array(items) => Some(items),
            _ => None,
        }
    }

    /// The entries, if this is a table.
    pub fn as_table(&self) -> Option<&Table> {
        match &self.value {
            Value::Table(table) => Some(table),
            _ => None,
        }
    }

    /// The text, if this is a string.
    pub fn as_str(&self) -> Option<&str> {
        match &self.value {
            Value::String(text) => Some(text),
            _ => None,
        }
    }

    /// The value as one line of TOML.
    pub fn to_inline(&self) -> String {
        toml::Value::try_from(self).map_or_else(|_| String::new(), |value| value.to_string())
    }

    /// Number of values in this node, including tables and lists.
    pub(crate) fn size(&self) -> usize {
        1 + match &self.value {
            Value::Array(items) => items.iter().map(Node::size).sum(),
            Value::Table(table) => table.iter().map(|entry| entry.node.size()).sum(),
            _ => 0,
        }
    }

    /// Deserializes this part of a document. Reports as many errors at once as possible.
    pub fn deserialize<T: DeserializeOwned>(&self) -> Result<T, Diagnostics> {
        super::recovery::read(self, "")
    }

    /// Shifts all places by `offset`.
    pub(crate) fn shift(&mut self, offset: usize) {
        shift(&mut self.span, offset);
        match &mut self.value {
            Value::Array(items) => items.iter_mut().for_each(|item| item.shift(offset)),
            Value::Table(table) => {
                for entry in &mut table.entries {
                    shift(&mut entry.key_span, offset);
                    entry.node.shift(offset);
                }
            }
            _ => {}
        }
    }
}

fn shift(span: &mut SourceRange, offset: usize) {
    *span = span.start + offset..span.end + offset;
}

impl Value {
    /// The type with its article, for messages.
    pub fn kind(&self) -> &'static str {
        match self {
            Value::String(_) => "a string",
            Value::Integer(_) => "an integer",
            Value::Float(_) => "a float",
            Value::Boolean(_) => "a boolean",
            Value::Datetime(_) => "a date",
            Value::Array(_) => "an array",
            Value::Table(_) => "a table",
        }
    }
}

impl Table {
    /// The entries in the order of the text.
    pub fn iter(&self) -> std::slice::Iter<'_, Entry> {
        self.entries.iter()
    }

    /// The number of entries.
    pub fn len(&self) -> usize {
        self.entries.len()
    }

    /// Whether there is no entry.
    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// The value of `key`.
    pub fn get(&self, key: &str) -> Option<&Node> {
        self.position(key).map(|i| &self.entries[i].node)
    }

    /// Removes and returns the value of `key`.
    pub(crate) fn take(&mut self, key: &str) -> Option<Node> {
        self.position(key)
            .map(|index| self.entries.remove(index).node)
    }

    pub(crate) fn entry(&self, index: usize) -> &Entry {
        &self.entries[index]
    }

    pub(crate) fn entry_mut(&mut self, index: usize) -> &mut Entry {
        &mut self.entries[index]
    }

    pub(crate) fn position(&self, key: &str) -> Option<usize> {
        self.entries.iter().position(|entry| entry.key == key)
    }

    pub(crate) fn push(&mut self, entry: Entry) -> usize {
        self.entries.push(entry);
        self.entries.len() - 1
    }

    /// Adds an entry, or replaces the one with the same key.
    pub(crate) fn put(&mut self, entry: Entry) {
        match self.position(&entry.key) {
            Some(index) => self.entries[index] = entry,
            None => self.entries.push(entry),
        }
    }

    pub(crate) fn retain(&mut self, keep: impl Fn(&str) -> bool) {
        self.entries.retain(|entry| keep(&entry.key));
    }

    /// Merges `over` into this table. Below a key in `choices`, another alternative in `over`
    /// replaces the present one.
    pub(crate) fn merge(&mut self, over: Table, choices: &[&str]) {
        self.merge_below("", over, choices);
    }

    /// The same for the table of a key.
    fn merge_below(&mut self, parent: &str, over: Table, choices: &[&str]) {
        let positions: BTreeMap<String, usize> = (0..)
            .zip(&self.entries)
            .map(|(i, entry)| (entry.key.clone(), i))
            .collect();
        for entry in over.entries {
            match positions.get(&entry.key) {
                Some(&i) => self.entries[i].merge(parent, entry, choices),
                None => self.entries.push(entry),
            }
        }
    }
}

/// Tables whose keys are names that the user chose.
const NAMED: [&str; 7] = [
    "client",
    "namespace",
    "site",
    "fault",
    "variant",
    "own",
    "play",
];

/// Whether the table of a key holds exactly one of several alternatives. A name is never such a
/// key.
pub(super) fn is_choice(parent: &str, key: &str, choices: &[&str]) -> bool {
    choices.contains(&key) && !NAMED.contains(&parent)
}

impl Entry {
    fn merge(&mut self, parent: &str, over: Entry, choices: &[&str]) {
        self.key_span = over.key_span;
        let span = over.node.span;
        match (&mut self.node.value, over.node.value) {
            (Value::Table(base), Value::Table(over)) => {
                if is_choice(parent, &self.key, choices) && !over.is_empty() {
                    base.retain(|key| over.get(key).is_some());
                }
                base.merge_below(&self.key, over, choices);
            }
            (value, over) => *value = over,
        }
        self.node.span = span;
    }
}

impl FromIterator<Entry> for Table {
    fn from_iter<I: IntoIterator<Item = Entry>>(entries: I) -> Table {
        Table {
            entries: entries.into_iter().collect(),
        }
    }
}

impl<'a> IntoIterator for &'a Table {
    type Item = &'a Entry;
    type IntoIter = std::slice::Iter<'a, Entry>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

impl Serialize for Node {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match &self.value {
            Value::String(text) => serializer.serialize_str(text),
            Value::Integer(number) => serializer.serialize_i64(*number),
            Value::Float(number) => serializer.serialize_f64(*number),
            Value::Boolean(flag) => serializer.serialize_bool(*flag),
            Value::Datetime(date) => date.serialize(serializer),
            Value::Array(items) => serializer.collect_seq(items),
            Value::Table(table) => {
                serializer.collect_map(table.iter().map(|entry| (&entry.key, &entry.node)))
            }
        }
    }
}
