//! Keeps a scenario's merged TOML tree together with its sources, so errors can quote the original
//! line.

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

/// A TOML tree and the sources it was merged from.
#[derive(Clone, Debug)]
pub struct Document {
    sources: SourceMap,
    /// Always a table.
    root: Node,
}

impl Document {
    /// Decodes and parses a file's contents. `name` identifies the file in diagnostics.
    ///
    /// # Errors
    /// Fails if `bytes` is not valid UTF-8 or if [`Document::parse`] fails.
    pub(crate) fn from_bytes(name: &str, bytes: &[u8]) -> Result<Self, LoadError> {
        Self::parse(name, decode(name, bytes)?)
    }

    /// Parses `text` as TOML. `name` identifies the source in diagnostics.
    ///
    /// # Errors
    /// Fails if `text` is too long, contains control characters, is invalid TOML, or has no keys.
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

    /// Parses a file referenced by another scenario, redacting its source in case it is private.
    ///
    /// An untrusted scenario can reference any of the user's files, so error snippets must not leak
    /// their contents. Redaction blanks everything but comment lines. A file with a `namespace` or
    /// `replicas` key is clearly a scenario or system definition and is left intact.
    ///
    /// # Errors
    /// Fails under the same conditions as [`Document::from_bytes`].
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

    /// Returns the source map that resolves this document's spans.
    pub(crate) fn sources(&self) -> &SourceMap {
        &self.sources
    }

    /// Bundles `diagnostics` with this document's sources so they can be rendered.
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

    /// Redirects an error inside a preset to the nearest user-written setting. Presets are valid on
    /// their own, so the cause must be a conflicting override.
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

    /// Returns the span of the last user-written value under `node`. Ignores the `keys` setting,
    /// which describes the dataset and doesn't configure the store.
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

    /// Returns `true` if `span` points into a preset.
    pub(crate) fn is_in_preset(&self, span: &SourceRange) -> bool {
        let source = self.sources.locate(span);
        source.is_some_and(|source| source.name.starts_with("preset:"))
    }

    /// Returns `true` if any source is a preset.
    pub(crate) fn has_preset(&self) -> bool {
        self.sources
            .named_texts()
            .any(|(name, _)| name.starts_with("preset:"))
    }

    /// Returns the question that the scenario investigates, taken from the first source whose
    /// header comment provides one.
    pub fn question(&self) -> Option<String> {
        self.sources.texts().find_map(question)
    }

    /// Appends `other`'s sources and returns its tree, with spans rebased onto this document's
    /// source map.
    pub(crate) fn include(&mut self, other: Document) -> Node {
        let mut root = other.root;
        root.shift(self.sources.append(other.sources));
        root
    }

    /// Parses a command-line `path=value` assignment and registers it as a source named `origin`.
    /// The value may be TOML or an unquoted string.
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

    /// Parses a comma-separated command-line `list`, using the value syntax of
    /// [`Document::parse_assignment`]. Diagnostics quote `prefix` + `list` and label it `origin`.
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

    /// Sets the value at `path`, overwriting any existing value. Path errors and newly created keys
    /// point to `path_span`.
    ///
    /// # Errors
    /// Fails if `path` is malformed or traverses a scalar or a missing array element.
    pub(crate) fn set_value(
        &mut self,
        path: &str,
        path_span: &SourceRange,
        value: Node,
    ) -> Result<(), Diagnostics> {
        let segments = parse_quoted_path(path, path_span)?;
        Ok(path::put(&mut self.root, &segments, value)?)
    }

    /// Maps `part`, a byte range within a string value, to its source span.
    ///
    /// `text` is the parsed string, and `span` covers its literal, including quotes. Falls back to
    /// the full `span` if escape sequences keep the offsets from lining up.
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

    /// Takes the root table and leaves an empty one in its place. The source map is unchanged.
    pub(crate) fn take_root(&mut self) -> Node {
        let empty = Node::table(Table::default(), self.root.span.clone());
        std::mem::replace(&mut self.root, empty)
    }

    /// Returns the root node for editing. The caller must ensure that it remains a table.
    pub(crate) fn root_mut(&mut self) -> &mut Node {
        &mut self.root
    }

    /// Returns the root node, which is always a table.
    pub(crate) fn root(&self) -> &Node {
        &self.root
    }

    /// Looks up a node by dotted path. Returns `None` if the node is missing or the path is
    /// malformed.
    pub fn get(&self, path: &str) -> Option<&Node> {
        let segments = parse_path(path, 0).ok()?;
        path::get(&self.root, &segments)
    }

    /// Looks up a table by dotted path.
    pub(crate) fn table(&self, path: &str) -> Option<&Table> {
        self.get(path)?.as_table()
    }

    /// Iterates over the table at a dotted path. Yields nothing if there is no such table.
    pub(crate) fn entries(&self, path: &str) -> impl Iterator<Item = &Entry> + use<'_> {
        self.table(path).into_iter().flatten()
    }

    /// Returns the span of the value at a dotted path, or `TEXT_START` if the value is missing.
    pub(crate) fn span_at(&self, path: &str) -> SourceRange {
        self.get(path).map_or(TEXT_START, |node| node.span.clone())
    }

    /// Removes and returns the node at a dotted path.
    pub(crate) fn take(&mut self, path: &str) -> Option<Node> {
        let segments = parse_path(path, 0).ok()?;
        path::take(&mut self.root, &segments)
    }

    /// Deserializes the entire document.
    ///
    /// # Errors
    /// Fails if the document is not a valid `T`, reporting as many errors as possible. Every struct
    /// rejects unknown keys. An `InputError` from a `TryFrom` conversion keeps its help text.
    pub(crate) fn deserialize<T: DeserializeOwned>(&self) -> Result<T, Diagnostics> {
        self.root.deserialize()
    }

    /// Deserializes the value at a dotted path.
    ///
    /// # Errors
    /// Fails if `path` has no value, or under the same conditions as [`Document::deserialize`].
    pub(crate) fn deserialize_at<T: DeserializeOwned>(&self, path: &str) -> Result<T, Diagnostics> {
        let Some(node) = self.get(path) else {
            let message = format!("missing key `{path}`");
            let label = format!("`{path}` is required in the scenario");
            return Err(Diagnostic::new(message, self.root.span.clone(), label).into());
        };
        recovery::deserialize(node, Some(path))
    }

    /// Serializes the merged document as TOML, preserving the order of sweep axes.
    pub(crate) fn to_toml(&self) -> String {
        let sweep = match self.table(ORDERED_TABLE) {
            Some(sweep) if !is_in_toml_order(sweep) => sweep,
            _ => return node_to_toml(&self.root),
        };

        // The `toml` crate emits plain values before tables, which would reorder these axes. Emit
        // the sweep by hand instead, one axis per line.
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

/// Overwrites source lines with spaces, preserving byte offsets so spans stay valid. Keeps comment
/// lines, which may contain the scenario's question.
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

/// The only table where key order matters, since it determines the sweep's axis order.
const ORDERED_TABLE: &str = "sweep";

/// Returns `true` if the `toml` crate would serialize `table` without reordering it. At every
/// nesting level, plain values must precede tables and arrays of tables.
fn is_in_toml_order(table: &Table) -> bool {
    let mut inner_tables = table.iter().filter_map(|entry| entry.node.as_table());
    table.iter().is_sorted_by_key(gets_header) && inner_tables.all(is_in_toml_order)
}

/// Returns `true` if the `toml` crate may emit `entry` under an `[a]` or `[[a]]` header.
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

/// Formats `entry` as `key = value`, using inline syntax for nested tables.
fn entry_to_line(entry: &Entry) -> String {
    // The `toml` crate can't serialize a lone entry, so serialize `{ key = value }` and strip the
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

/// Returns the chain of entries from `node` down to the key or value at `span`, outermost first.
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

/// A command-line value list with its spans, as returned by [`Document::parse_list`].
pub(crate) struct ParsedList {
    pub(crate) prefix_span: SourceRange,
    pub(crate) span: SourceRange,
    /// Never empty.
    pub(crate) items: Vec<Node>,
}

/// Splits `list` on top-level commas, ignoring those inside quotes, brackets, or braces.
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

/// Parses the right-hand side of a command-line assignment. `text` starts at `offset` in the source
/// map.
///
/// Invalid TOML falls back to a string, so `30s` and `FRA` need no quotes. Input that looks like an
/// array, table, quoted string, or number gets no such fallback.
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

/// Returns `true` if `value` resembles a TOML number, even an out-of-range one.
fn looks_like_number(value: &str) -> bool {
    let digits = value.trim_start_matches(['+', '-']);
    digits.starts_with(|first| matches!(first, '1'..='9')) && digits.parse::<f64>().is_ok()
}
