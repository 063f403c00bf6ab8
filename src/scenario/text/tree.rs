//! The document as a tree. Every key and value has its span in the text.

use serde::ser::{Serialize, Serializer};
use toml::value::Datetime;

use super::diagnostic::{SourceRange, shift};

/// A key with this value counts as missing. A sweep, a variant or `--set` uses it to remove a part
/// of the scenario.
const OFF: &str = "off";

/// A value and its span.
#[derive(Clone, Debug, PartialEq)]
pub struct Node {
    /// Where the value is written. The span of a table is its header, or the whole inline table.
    pub span: SourceRange,
    /// What is written there.
    pub value: Value,
}

impl Node {
    pub(crate) fn table(table: Table, span: SourceRange) -> Node {
        Node {
            span,
            value: Value::Table(table),
        }
    }

    /// Whether this is the string `"off"`, which makes its key count as missing.
    pub(crate) fn is_off(&self) -> bool {
        self.as_str() == Some(OFF)
    }

    /// Whether this is `{}`.
    pub(crate) fn is_empty_table(&self) -> bool {
        self.as_table().is_some_and(Table::is_empty)
    }

    /// Whether this is a single value: neither an array nor a table.
    pub(crate) fn is_scalar(&self) -> bool {
        !matches!(self.value, Value::Array(_) | Value::Table(_))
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

    /// The value of `key`, if this is a table that has it.
    pub(crate) fn get(&self, key: &str) -> Option<&Node> {
        self.as_table()?.get(key)
    }

    /// The value of a key of this table, or the element of this array that the key numbers.
    pub(crate) fn child(&self, key: &str) -> Option<&Node> {
        match &self.value {
            Value::Table(table) => table.get(key),
            Value::Array(items) => items.get(element_index(key)?),
            _ => None,
        }
    }

    /// The value as one line of TOML.
    pub fn to_inline(&self) -> String {
        match toml::Value::try_from(self) {
            Ok(value) => value.to_string(),
            Err(_) => String::new(),
        }
    }

    /// The number of nodes in this subtree, including this one.
    pub(crate) fn node_count(&self) -> usize {
        let descendants = match &self.value {
            Value::Array(items) => items.iter().map(Node::node_count).sum(),
            Value::Table(table) => table.iter().map(|entry| entry.node.node_count()).sum(),
            _ => 0,
        };
        1 + descendants
    }

    /// The spans of this value, and of all keys and values in it.
    pub(crate) fn spans(&self) -> Vec<&SourceRange> {
        let mut spans = vec![&self.span];
        for item in self.as_array().into_iter().flatten() {
            spans.extend(item.spans());
        }
        for entry in self.as_table().into_iter().flatten() {
            spans.push(&entry.key_span);
            spans.extend(entry.node.spans());
        }
        spans
    }

    /// Moves all spans in this subtree by `offset`.
    pub(super) fn shift(&mut self, offset: usize) {
        shift(&mut self.span, offset);
        match &mut self.value {
            Value::Array(items) => {
                for item in items {
                    item.shift(offset);
                }
            }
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

/// A value of one of the types of TOML.
#[derive(Clone, Debug, PartialEq)]
pub enum Value {
    String(String),
    Integer(i64),
    Float(f64),
    Boolean(bool),
    Datetime(Datetime),
    Array(Vec<Node>),
    Table(Table),
}

impl Value {
    /// The type with its article, for messages.
    pub(crate) fn kind(&self) -> &'static str {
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

/// Entries in text order, with unique keys.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Table {
    entries: Vec<Entry>,
}

impl Table {
    /// The entries in the order of the text.
    pub fn iter(&self) -> std::slice::Iter<'_, Entry> {
        self.entries.iter()
    }

    /// The number of entries.
    pub(crate) fn len(&self) -> usize {
        self.entries.len()
    }

    /// Whether there is no entry.
    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// The value of a single key; dots in it have no meaning.
    pub fn get(&self, key: &str) -> Option<&Node> {
        let index = self.position(key)?;
        Some(&self.entries[index].node)
    }

    pub(crate) fn get_mut(&mut self, key: &str) -> Option<&mut Node> {
        let index = self.position(key)?;
        Some(&mut self.entries[index].node)
    }

    /// Removes and returns the value of `key`.
    pub(crate) fn take(&mut self, key: &str) -> Option<Node> {
        let index = self.position(key)?;
        Some(self.entries.remove(index).node)
    }

    pub(super) fn entry_at(&self, index: usize) -> &Entry {
        &self.entries[index]
    }

    pub(crate) fn entry_at_mut(&mut self, index: usize) -> &mut Entry {
        &mut self.entries[index]
    }

    fn position(&self, key: &str) -> Option<usize> {
        self.entries.iter().position(|entry| entry.key == key)
    }

    /// Adds an entry whose key is known to be new.
    pub(crate) fn push(&mut self, entry: Entry) {
        self.entries.push(entry);
    }

    /// Adds an entry, or replaces the one with the same key.
    pub(crate) fn insert(&mut self, entry: Entry) {
        match self.position(&entry.key) {
            Some(index) => self.entries[index] = entry,
            None => self.entries.push(entry),
        }
    }
}

impl FromIterator<Entry> for Table {
    fn from_iter<I: IntoIterator<Item = Entry>>(entries: I) -> Table {
        Table {
            entries: entries.into_iter().collect(),
        }
    }
}

impl IntoIterator for Table {
    type Item = Entry;
    type IntoIter = std::vec::IntoIter<Entry>;

    fn into_iter(self) -> Self::IntoIter {
        self.entries.into_iter()
    }
}

impl<'a> IntoIterator for &'a Table {
    type Item = &'a Entry;
    type IntoIter = std::slice::Iter<'a, Entry>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

/// A key of a table with its value.
#[derive(Clone, Debug, PartialEq)]
pub struct Entry {
    /// The key, without quotes and escapes.
    pub key: String,
    /// Where the key is written.
    pub(crate) key_span: SourceRange,
    /// The value, with its own span.
    pub node: Node,
}

impl Entry {
    /// An entry whose key is not written anywhere, and so has the span of its value.
    pub(crate) fn new(key: impl Into<String>, node: Node) -> Entry {
        Entry {
            key: key.into(),
            key_span: node.span.clone(),
            node,
        }
    }
}

/// The index of the array element that a key names. Keys count from 1.
pub(crate) fn element_index(key: &str) -> Option<usize> {
    key.parse::<usize>().ok()?.checked_sub(1)
}

/// The key that names the array element at `index`.
pub(crate) fn element_key(index: usize) -> String {
    (index + 1).to_string()
}
