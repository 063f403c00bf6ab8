//! A scenario document: its texts, and the tree that results from layering them.

use std::ops::Range;

use itertools::Itertools;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::diagnostic::{Diagnostic, Diagnostics, SourceRange, TEXT_START};
use super::name::quoted;
use super::path::{self, Segment, find_unquoted, parse_path, parse_quoted_path};
use super::question::question;
use super::recovery;
use super::source::{LoadError, SourceMap, check_text, decode};
use super::syntax::{parse_document, parse_value};
use super::tree::{Entry, Node, Table, Value};

/// One or more texts, and the tree that results from layering them.
#[derive(Clone, Debug)]
pub struct Document {
    sources: SourceMap,
    /// Always a table.
    root: Node,
}

impl Document {
    /// Parses the bytes of a file. Messages call it `name`.
    ///
    /// # Errors
    /// The bytes are not UTF-8; otherwise as for [`Document::parse`].
    pub(crate) fn from_bytes(name: &str, bytes: &[u8]) -> Result<Self, LoadError> {
        Self::parse(name, decode(name, bytes)?)
    }

    /// Parses a text. Messages call it `name`.
    ///
    /// # Errors
    /// The text is too long, contains control characters, is not TOML, or has no keys.
    pub fn parse(name: &str, text: &str) -> Result<Self, LoadError> {
        let root = parse_document(text).map_err(|errors| LoadError::in_text(name, text, errors))?;
        if root.as_table().is_some_and(Table::is_empty) {
            let help = "run `edgelag new` to create one";
            let error = Diagnostic::new_with_help("the scenario is empty", TEXT_START, help);
            return Err(LoadError::in_text(name, text, error));
        }

        Ok(Self {
            sources: SourceMap::single(name, text),
            root,
        })
    }

    /// Parses a file that was named by another scenario, not by the user.
    ///
    /// That scenario may come from a stranger and name any file of the user, so error messages must
    /// not reveal what the file contains. A file with `namespace` or `replicas` is evidently a
    /// scenario or a system, and is shown as usual. The lines of any other file are shown as
    /// spaces.
    ///
    /// # Errors
    /// As for [`Document::from_bytes`].
    pub(crate) fn from_private_bytes(name: &str, bytes: &[u8]) -> Result<Self, LoadError> {
        match Self::from_bytes(name, bytes) {
            Ok(document)
                if document
                    .get("namespace")
                    .or(document.get("replicas"))
                    .is_some() =>
            {
                Ok(document)
            }
            Ok(document) => Ok(Self {
                sources: redact(name, &document.sources),
                ..document
            }),
            Err(error) => Err(LoadError {
                sources: redact(name, &error.sources),
                ..error
            }),
        }
    }

    /// The texts that all spans of this document refer to.
    pub(crate) fn sources(&self) -> &SourceMap {
        &self.sources
    }

    /// Joins errors in this document with its texts, so that they can be shown.
    pub(crate) fn load_error(&self, diagnostics: impl Into<Diagnostics>) -> LoadError {
        let errors = diagnostics
            .into()
            .into_iter()
            .map(|error| self.point_at_override(error));
        LoadError {
            sources: self.sources.clone(),
            diagnostics: Diagnostics::from_unsorted(errors.collect()),
        }
    }

    /// Moves an error out of a preset's text, to the closest setting that the user wrote. Presets
    /// are valid on their own, so one of the user's settings must conflict with it.
    fn point_at_override(&self, mut error: Diagnostic) -> Diagnostic {
        if !self.is_in_preset(&error.primary.span) {
            return error;
        }

        let path = entries_leading_to(&self.root, &error.primary.span);
        let [_, namespace, parents @ .., setting] = &path[..] else {
            return error;
        };
        let mut tables = parents.iter().rev().chain([namespace]);
        let override_span = tables.find_map(|table| self.last_user_value(&table.node));
        error.primary.span = override_span.unwrap_or(&namespace.key_span).clone();

        let key = parents
            .iter()
            .chain([setting])
            .map(|entry| quoted(&entry.key))
            .join(".");
        error.with_help(format!(
            "the preset sets `{key}`; override it, or remove it with {key} = \"off\""
        ))
    }

    /// Returns the span of the last store setting below `node` that doesn't come from a preset.
    fn last_user_value<'n>(&self, node: &'n Node) -> Option<&'n SourceRange> {
        let Some(table) = node.as_table() else {
            return (!self.is_in_preset(&node.span)).then_some(&node.span);
        };
        table
            .iter()
            .filter(|entry| entry.key != "keys")
            .filter_map(|entry| self.last_user_value(&entry.node))
            .max_by_key(|span| span.start)
    }

    /// Whether a span is in the text of a preset.
    pub(crate) fn is_in_preset(&self, span: &SourceRange) -> bool {
        let source = self.sources.locate(span);
        source.is_some_and(|source| source.name.starts_with("preset:"))
    }

    /// Whether one of the texts is that of a preset.
    pub(crate) fn has_preset(&self) -> bool {
        self.sources
            .named_texts()
            .any(|(name, _)| name.starts_with("preset:"))
    }

    /// The question in the comment at the top of the scenario, or else of a file that it extends.
    pub fn question(&self) -> Option<String> {
        self.sources.texts().find_map(question)
    }

    /// Adds the texts of another document, and returns its tree with spans in this one.
    pub(crate) fn include(&mut self, other: Document) -> Node {
        let mut root = other.root;
        root.shift(self.sources.append(other.sources));
        root
    }

    /// Parses `path=value` from the command line, which becomes a source called `origin`. The value
    /// is TOML if possible, otherwise a bare string.
    pub(crate) fn parse_assignment(
        &mut self,
        origin: &str,
        path: &str,
        value: &str,
    ) -> Result<(Vec<Segment>, Node), Diagnostics> {
        let assignment = format!("{path}={value}");
        let path_start = self.sources.add(origin, assignment.as_str());
        let value_start = path_start + path.len() + "=".len();

        check_text(&assignment).map_err(|error| error.shifted(path_start))?;
        let segments = parse_path(path, path_start)?;
        Ok((segments, parse_assigned_value(value, value_start)?))
    }

    /// Parses values from the command line that are separated by commas. Each is read as in
    /// [`Document::parse_assignment`]. `prefix` and `list` become a source called `origin`.
    pub(crate) fn parse_list(
        &mut self,
        origin: &str,
        prefix: &str,
        list: &str,
    ) -> Result<ParsedList, Diagnostics> {
        let text = format!("{prefix}{list}");
        let text_start = self.sources.add(origin, text.as_str());
        check_text(&text).map_err(|error| error.shifted(text_start))?;

        let list_start = text_start + prefix.len();
        let mut items = Vec::new();
        let mut item_start = list_start;
        for item in split_items(list) {
            items.push(parse_assigned_value(item, item_start)?);
            item_start += item.len() + ",".len();
        }
        Ok(ParsedList {
            prefix_span: text_start..list_start,
            span: list_start..list_start + list.len(),
            items,
        })
    }

    /// Replaces the value at a path, whatever it is. Errors in the path, and the keys that it
    /// creates, get the span `path_span`.
    ///
    /// # Errors
    /// The path is invalid, or leads through something other than a table or an existing element.
    pub(crate) fn set_value(
        &mut self,
        path: &str,
        path_span: &SourceRange,
        value: Node,
    ) -> Result<(), Diagnostics> {
        let segments = parse_quoted_path(path, path_span)?;
        Ok(path::put(&mut self.root, &segments, value)?)
    }

    /// Narrows the span of a string to a part of that string.
    ///
    /// `span` is where the string is written, with its quotes. `text` is its value, and `part` is
    /// a range in `text`. If the string contains escapes, offsets in `text` do not match the
    /// source, and the whole `span` is returned.
    pub(crate) fn span_within_string(
        &self,
        span: &SourceRange,
        text: &str,
        part: &Range<usize>,
    ) -> SourceRange {
        let literal = match self.sources.locate(span) {
            Some(source) => &source.text[source.range],
            None => "",
        };
        let Some(quote_len) = literal.find(text) else {
            return span.clone();
        };

        let text_start = span.start + quote_len;
        text_start + part.start..text_start + part.end
    }

    /// Removes and returns all entries. The texts stay.
    pub(crate) fn take_root(&mut self) -> Node {
        let empty = Node::table(Table::default(), self.root.span.clone());
        std::mem::replace(&mut self.root, empty)
    }

    /// The table of the top-level keys, which must remain a table.
    pub(crate) fn root_mut(&mut self) -> &mut Node {
        &mut self.root
    }

    /// The table of the top-level keys.
    pub(crate) fn root(&self) -> &Node {
        &self.root
    }

    /// The node at a dotted path; `None` also if the path is invalid.
    pub fn get(&self, path: &str) -> Option<&Node> {
        let segments = parse_path(path, 0).ok()?;
        path::get(&self.root, &segments)
    }

    /// The table at a dotted path.
    pub(crate) fn table(&self, path: &str) -> Option<&Table> {
        self.get(path)?.as_table()
    }

    /// The entries of the table at a dotted path; none if there is no such table.
    pub(crate) fn entries(&self, path: &str) -> impl Iterator<Item = &Entry> + use<'_> {
        self.table(path).into_iter().flatten()
    }

    /// The span of the value at a dotted path, or the start of the text if there is no value.
    pub(crate) fn span_at(&self, path: &str) -> SourceRange {
        self.get(path).map_or(TEXT_START, |node| node.span.clone())
    }

    /// Removes and returns the node at a dotted path.
    pub(crate) fn take(&mut self, path: &str) -> Option<Node> {
        let segments = parse_path(path, 0).ok()?;
        path::take(&mut self.root, &segments)
    }

    /// Deserializes the whole document.
    ///
    /// # Errors
    /// Reports as many errors at once as possible. Unknown keys are errors in every struct. If a
    /// `TryFrom` fails with a [`Problem`](edgelag_base::Problem), its help is kept.
    pub(crate) fn deserialize<T: DeserializeOwned>(&self) -> Result<T, Diagnostics> {
        self.root.deserialize()
    }

    /// Deserializes the value at a dotted path.
    ///
    /// # Errors
    /// There is no value at `path`; otherwise as for [`Document::deserialize`].
    pub(crate) fn deserialize_at<T: DeserializeOwned>(&self, path: &str) -> Result<T, Diagnostics> {
        let Some(node) = self.get(path) else {
            let message = format!("missing key `{path}`");
            let label = format!("`{path}` is required in the scenario");
            return Err(Diagnostic::new(message, self.root.span.clone(), label).into());
        };
        recovery::deserialize(node, Some(path))
    }

    /// The whole document as one TOML text.
    pub(crate) fn to_toml(&self) -> String {
        let sweep = match self.table(ORDERED_TABLE) {
            Some(sweep) if !is_in_toml_order(sweep) => sweep,
            _ => return node_to_toml(&self.root),
        };

        // The `toml` crate writes plain values before tables, which would reorder the axes of this
        // sweep. So the sweep is written separately, one line for each axis.
        let mut rest = self.root.clone();
        if let Value::Table(table) = &mut rest.value {
            table.take(ORDERED_TABLE);
        }

        let mut text = format!("{}\n[{ORDERED_TABLE}]\n", node_to_toml(&rest));
        for entry in sweep {
            text.push_str(&entry_to_line(entry));
            text.push('\n');
        }
        text
    }
}

/// Replaces each line of the texts by as many spaces, so that spans stay valid. Comment lines are
/// kept, because they may hold the question of the scenario.
fn redact(name: &str, sources: &SourceMap) -> SourceMap {
    let mut lines = Vec::new();
    for line in sources.texts().flat_map(|text| text.split('\n')) {
        if line.starts_with('#') {
            lines.push(line.to_owned());
        } else {
            lines.push(" ".repeat(line.len()));
        }
    }
    SourceMap::single(name, &lines.join("\n"))
}

/// The only table in which the order of the keys matters: it is the order of the axes.
const ORDERED_TABLE: &str = "sweep";

/// Whether the `toml` crate keeps the order of the entries when it writes this table. It does if,
/// at every level, all plain values come before all entries that get a header.
fn is_in_toml_order(table: &Table) -> bool {
    let mut inner_tables = table.iter().filter_map(|entry| entry.node.as_table());
    table.iter().is_sorted_by_key(gets_header) && inner_tables.all(is_in_toml_order)
}

/// Whether the `toml` crate may write an entry below a header such as `[a]` or `[[a]]`.
fn gets_header(entry: &Entry) -> bool {
    match &entry.node.value {
        Value::Table(_) => true,
        Value::Array(items) => items.iter().any(|item| item.as_table().is_some()),
        _ => false,
    }
}

fn node_to_toml(table: &Node) -> String {
    toml::to_string(table).expect("every tree parsed from TOML can be written as TOML")
}

/// An entry as `key = value`, with nested tables inline.
fn entry_to_line(entry: &Entry) -> String {
    // The `toml` crate cannot write a single entry. So write `{ key = value }`, and strip the
    // braces.
    let table = Node::table(Table::from_iter([entry.clone()]), TEXT_START);
    let mut text = String::new();
    table
        .serialize(toml::ser::ValueSerializer::new(&mut text))
        .expect("every value parsed from TOML can be written as TOML");

    let without_braces = text
        .strip_prefix('{')
        .and_then(|text| text.strip_suffix('}'));
    without_braces.unwrap_or(&text).trim().to_owned()
}

/// Returns the nested entries from `node` down to the one whose key or value is at `span`.
fn entries_leading_to<'n>(node: &'n Node, span: &SourceRange) -> Vec<&'n Entry> {
    let mut entries = node.as_table().into_iter().flatten();
    let Some(entry) =
        entries.find(|entry| entry.key_span == *span || entry.node.spans().contains(&span))
    else {
        return Vec::new();
    };
    [vec![entry], entries_leading_to(&entry.node, span)].concat()
}

/// Splits `path=value` at the first `=` outside quotes.
pub(crate) fn split_assignment(assignment: &str) -> Option<(&str, &str)> {
    let equals = find_unquoted(assignment, '=')?;
    Some((&assignment[..equals], &assignment[equals + 1..]))
}

/// The result of [`Document::parse_list`].
pub(crate) struct ParsedList {
    pub(crate) prefix_span: SourceRange,
    pub(crate) span: SourceRange,
    /// At least one.
    pub(crate) items: Vec<Node>,
}

/// Splits a list at the commas that are outside of quotes, brackets and braces.
fn split_items(list: &str) -> Vec<&str> {
    let mut items = Vec::new();
    let mut item_start = 0;
    let mut depth = 0_usize;
    for (position, character) in path::unquoted_characters(list) {
        match character {
            '[' | '{' => depth += 1,
            ']' | '}' => depth = depth.saturating_sub(1),
            ',' if depth == 0 => {
                items.push(&list[item_start..position]);
                item_start = position + ",".len();
            }
            _ => {}
        }
    }
    items.push(&list[item_start..]);
    items
}

/// Parses the value of an assignment, whose text begins at `offset` in the source map.
///
/// On the command line, values such as `30s` and `FRA` need no quotes. Values that start like TOML
/// must be valid TOML.
fn parse_assigned_value(text: &str, offset: usize) -> Result<Node, Diagnostics> {
    let value = text.trim();
    let span = path::trimmed_span(text, offset);
    if value.is_empty() {
        let help = "for an empty string, use \"\"";
        return Err(Diagnostic::new_with_help("the value is missing", span, help).into());
    }

    match parse_value(value) {
        Ok(mut node) => {
            node.shift(span.start);
            Ok(node)
        }
        Err(errors) if looks_like_toml(value) => Err(errors.shifted(span.start)),
        Err(_) => Ok(Node {
            span,
            value: Value::String(value.to_owned()),
        }),
    }
}

fn looks_like_toml(value: &str) -> bool {
    value.starts_with(['[', '{', '"', '\'']) || looks_like_number(value)
}

/// Whether a value looks like a TOML number. It may still be out of range.
fn looks_like_number(value: &str) -> bool {
    let digits = value.trim_start_matches(['+', '-']);
    digits.starts_with(|first| matches!(first, '1'..='9')) && digits.parse::<f64>().is_ok()
}
