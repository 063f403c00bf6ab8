//! A TOML syntax tree that tracks the source span of every key and value.

use serde::ser::{Serialize, Serializer};
use toml::value::Datetime;

use super::diagnostic::{SourceRange, shift};

/// Sentinel value that unsets a key, so a sweep, a variant, or `--set` can remove part of a
/// scenario.
const OFF: &str = "off";

/// A TOML value with its source span.
#[derive(Clone, Debug, PartialEq)]
pub struct Node {
    /// The value's source span. For a table, this covers the header or the entire inline table.
    pub span: SourceRange,
    /// The parsed value.
    pub value: Value,
}

impl Node {
    pub(crate) fn table(table: Table, span: SourceRange) -> Node {
        Node {
            span,
            value: Value::Table(table),
        }
    }

    /// Returns `true` for the string `"off"`, which unsets a key.
    pub(crate) fn is_off(&self) -> bool {
        self.as_str() == Some(OFF)
    }

    pub(crate) fn is_empty_table(&self) -> bool {
        self.as_table().is_some_and(Table::is_empty)
    }

    /// Returns `true` for anything other than an array or a table.
    pub(crate) fn is_scalar(&self) -> bool {
        !matches!(self.value, Value::Array(_) | Value::Table(_))
    }

    /// Returns the array elements, or `None` for any other type.
    pub fn as_array(&self) -> Option<&[Node]> {
        match &self.value {
            Value::Array(items) => Some(items),
            _ => None,
        }
    }

    /// Returns the table, or `None` for any other type.
    pub fn as_table(&self) -> Option<&Table> {
        match &self.value {
            Value::Table(table) => Some(table),
            _ => None,
        }
    }

    /// Returns the string, or `None` for any other type.
    pub fn as_str(&self) -> Option<&str> {
        match &self.value {
            Value::String(text) => Some(text),
            _ => None,
        }
    }

    /// Looks up `key`. Returns `None` if it's missing or this node isn't a table.
    pub(crate) fn get(&self, key: &str) -> Option<&Node> {
        self.as_table()?.get(key)
    }

    /// Looks up `key` as a table key or a 1-based array index.
    pub(crate) fn child(&self, key: &str) -> Option<&Node> {
        match &self.value {
            Value::Table(table) => table.get(key),
            Value::Array(items) => items.get(element_index(key)?),
            _ => None,
        }
    }

    /// Formats the value as inline TOML.
    pub fn to_inline(&self) -> String {
        match toml::Value::try_from(self) {
            Ok(value) => value.to_string(),
            Err(_) => String::new(),
        }
    }

    /// Counts this node and all its descendants.
    pub(crate) fn node_count(&self) -> usize {
        let descendants = match &self.value {
            Value::Array(items) => items.iter().map(Node::node_count).sum(),
            Value::Table(table) => table.iter().map(|entry| entry.node.node_count()).sum(),
            _ => 0,
        };
        1 + descendants
    }

    /// Collects this node's span and the spans of all nested keys and values.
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

    /// Adds `offset` to every span in this subtree.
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

/// A TOML value.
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
    /// Returns the type name for error messages, with an article (such as "an integer").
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

/// A TOML table. Keys are unique, and entries keep their source order.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Table {
    entries: Vec<Entry>,
}

impl Table {
    /// Iterates over the entries in source order.
    pub fn iter(&self) -> std::slice::Iter<'_, Entry> {
        self.entries.iter()
    }

    pub(crate) fn len(&self) -> usize {
        self.entries.len()
    }

    /// Returns `true` if the table has no entries.
    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// Looks up `key` literally, without treating dots as path separators.
    pub fn get(&self, key: &str) -> Option<&Node> {
        let index = self.position(key)?;
        Some(&self.entries[index].node)
    }

    pub(crate) fn get_mut(&mut self, key: &str) -> Option<&mut Node> {
        let index = self.position(key)?;
        Some(&mut self.entries[index].node)
    }

    /// Removes `key` and returns its value.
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

    /// Appends an entry. The caller must ensure that the key isn't already present.
    pub(crate) fn push(&mut self, entry: Entry) {
        self.entries.push(entry);
    }

    /// Inserts an entry, replacing any existing entry with the same key.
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

/// A key-value pair in a table.
#[derive(Clone, Debug, PartialEq)]
pub struct Entry {
    /// The key, unquoted and unescaped.
    pub key: String,
    pub(crate) key_span: SourceRange,
    /// The value and its source span.
    pub node: Node,
}

impl Entry {
    /// Creates an entry for a key that doesn't appear in the source. The key reuses the value's
    /// span.
    pub(crate) fn new(key: impl Into<String>, node: Node) -> Entry {
        Entry {
            key: key.into(),
            key_span: node.span.clone(),
            node,
        }
    }
}

/// Parses a 1-based array key into a 0-based index.
pub(crate) fn element_index(key: &str) -> Option<usize> {
    key.parse::<usize>().ok()?.checked_sub(1)
}

/// Formats a 0-based index as a 1-based array key.
pub(crate) fn element_key(index: usize) -> String {
    (index + 1).to_string()
}
