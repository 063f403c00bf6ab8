//! A scenario document: its texts, and the tree that results from layering them.

use std::ops::Range;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::diagnostic::{Diagnostic, Diagnostics, SourceRange};
use super::path::{self, find_unquoted, parse_path};
use super::question::question;
use super::recovery;
use super::source::{Failure, SourceMap, check_text, decode};
use super::syntax::{parse_document, parse_value};
use super::tree::{Entry, Node, Table, Value};

/// One or more texts, and the tree that results from layering them.
///
/// A `choices` parameter lists keys whose table holds exactly one of several alternatives, such as
/// `replication` in `replication.quorum = { r = 1 }`. Layering `replication.log = {}` over it
/// replaces the quorum.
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
    pub fn from_bytes(name: &str, bytes: &[u8]) -> Result<Self, Failure> {
        Self::parse(name, decode(name, bytes)?)
    }

    /// Parses a text. Messages call it `name`.
    ///
    /// # Errors
    /// The text is too long, contains control characters, is not TOML, or has no keys.
    pub fn parse(name: &str, text: &str) -> Result<Self, Failure> {
        let root = parse_document(text).map_err(|errors| Failure::in_text(name, text, errors))?;
        if root.as_table().is_some_and(Table::is_empty) {
            let help = "run `edgelag new` to create one";
            let error = Diagnostic::new_with_help("the scenario is empty", 0..0, help);
            return Err(Failure::in_text(name, text, error));
        }

        Ok(Self {
            sources: SourceMap::single(name, text),
            root,
        })
    }

    /// Parses a file that only another scenario names. That scenario may be from somebody else and
    /// name any file of the user. So unless the file has namespaces, as scenarios do, messages show
    /// spaces instead of its lines.
    ///
    /// # Errors
    /// As for [`Document::from_bytes`].
    pub fn from_private_bytes(name: &str, bytes: &[u8]) -> Result<Self, Failure> {
        match Self::from_bytes(name, bytes) {
            Ok(document) if document.table("namespace").is_some() => Ok(document),
            Ok(document) => Ok(Self {
                sources: redacted(name, &document.sources),
                ..document
            }),
            Err(failure) => Err(Failure {
                sources: redacted(name, &failure.sources),
                ..failure
            }),
        }
    }

    /// The texts that all places of this document refer to.
    pub fn sources(&self) -> &SourceMap {
        &self.sources
    }

    /// Joins errors in this document with its texts, so that they can be shown.
    pub(crate) fn failure(&self, diagnostics: impl Into<Diagnostics>) -> Failure {
        Failure {
            sources: self.sources.clone(),
            diagnostics: diagnostics.into(),
        }
    }

    /// Whether a place belongs to a preset on which this scenario builds.
    pub(crate) fn is_from_preset(&self, place: &SourceRange) -> bool {
        let Some(source) = self.sources.locate(place) else {
            return false;
        };

        // The scenario itself, whose text comes first, may be a preset, too.
        let top_layer = self.sources.locate(&(0..0));
        let is_top_layer = top_layer.is_some_and(|top| top.name == source.name);
        source.name.starts_with("preset:") && !is_top_layer
    }

    /// The question in the comment at the top, or else that of the extended scenario.
    pub fn question(&self) -> Option<String> {
        self.sources.texts().find_map(question)
    }

    /// Layers `over` on `base`: tables are merged key by key, everything else is replaced. Places
    /// in `over` stay valid.
    pub fn layer(base: Document, over: Document, choices: &[&str]) -> Document {
        let mut merged = Document {
            sources: over.sources,
            root: base.root,
        };
        let offset = merged.sources.append(base.sources);
        merged.root.shift(offset);

        merged.root.span = over.root.span;
        if let Value::Table(table) = over.root.value {
            merged.layer_table(table, choices);
        }
        merged
    }

    /// Layers a table from this document's own texts over it, as [`Document::layer`] does.
    pub fn layer_table(&mut self, over: Table, choices: &[&str]) {
        if let Value::Table(table) = &mut self.root.value {
            table.merge(over, choices);
        }
    }

    /// Applies an assignment from the command line. The value is parsed as TOML if possible,
    /// otherwise as a bare string. The assignment becomes a source called `origin`.
    ///
    /// # Errors
    /// The path or the value is invalid, or the path leads through something other than a table or
    /// an existing element. After an error, the document may only be used to show that error.
    pub fn set(
        &mut self,
        path: &str,
        value: &str,
        origin: &str,
        choices: &[&str],
    ) -> Result<(), Diagnostics> {
        let assignment = format!("{path}={value}");
        let path_start = self.sources.add(origin, assignment.as_str());
        let value_start = path_start + path.len() + "=".len();

        check_text(&assignment).map_err(|error| error.shifted(path_start))?;
        let segments = parse_path(path, path_start)?;
        let value = parse_assigned_value(value, value_start)?;
        path::put(&mut self.root, &segments, value, choices)?;
        Ok(())
    }

    /// Sets a value that is written elsewhere in this document, such as in a sweep. Errors in the
    /// path, and the keys that it creates, get the place `path_place`.
    ///
    /// # Errors
    /// The path is invalid, or leads through something other than a table or an existing element.
    pub fn set_value(
        &mut self,
        path: &str,
        path_place: &SourceRange,
        value: Node,
        choices: &[&str],
    ) -> Result<(), Diagnostics> {
        let mut segments = match parse_path(path, 0) {
            Ok(segments) => segments,
            Err(mut error) => {
                error.primary.place = path_place.clone();
                return Err(error.into());
            }
        };
        for segment in &mut segments {
            segment.span = path_place.clone();
        }

        path::put(&mut self.root, &segments, value, choices)?;
        Ok(())
    }

    /// The place of `part` of the string at `place`, whose value is `text`. Strings with escapes
    /// count as a whole, because offsets in their value differ from those in the source.
    pub fn within_string(
        &self,
        place: &SourceRange,
        text: &str,
        part: &Range<usize>,
    ) -> SourceRange {
        let written = match self.sources.locate(place) {
            Some(located) => &located.text[located.range],
            None => "",
        };
        let Some(opening_quotes) = written.find(text) else {
            return place.clone();
        };

        let text_start = place.start + opening_quotes;
        text_start + part.start..text_start + part.end
    }

    /// Replaces all entries. Their places must lie in the texts of this document.
    pub(crate) fn replace_root(&mut self, table: Table) {
        self.root.value = Value::Table(table);
    }

    /// The table of the top-level keys.
    pub fn root(&self) -> &Node {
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

    /// The place of the value at a dotted path, or the start of the text if there is no value.
    pub(crate) fn place_of(&self, path: &str) -> SourceRange {
        self.get(path).map_or(0..0, |node| node.span.clone())
    }

    /// Removes and returns the node at a dotted path.
    pub fn take(&mut self, path: &str) -> Option<Node> {
        let segments = parse_path(path, 0).ok()?;
        path::take(&mut self.root, &segments)
    }

    /// Deserializes the whole document, or the part at `path`.
    ///
    /// # Errors
    /// As many errors at once as possible. Unknown keys are errors in every struct. If a `TryFrom`
    /// fails with a [`Problem`](edgelag_core::base::Problem), its help is kept.
    pub fn deserialize<T: DeserializeOwned>(&self, path: Option<&str>) -> Result<T, Diagnostics> {
        let Some(path) = path else {
            return recovery::deserialize(&self.root, None);
        };
        let Some(node) = self.get(path) else {
            let message = format!("missing key `{path}`");
            let label = format!("`{path}` is required in the scenario");
            return Err(Diagnostic::new(message, self.root.span.clone(), label).into());
        };
        recovery::deserialize(node, Some(path))
    }

    /// The whole document as one TOML text.
    pub fn to_toml(&self) -> String {
        let sweep = match self.table(ORDERED_TABLE) {
            Some(sweep) if !is_in_toml_order(sweep) => sweep,
            _ => return node_to_toml(&self.root),
        };

        // The library would move the tables of the sweep behind its plain values. Inline tables
        // can stay where they are.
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

/// The same texts with spaces instead of their lines, so that places stay valid. Comments stay,
/// because they may hold the question.
fn redacted(name: &str, sources: &SourceMap) -> SourceMap {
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

/// The table whose key order matters, because it is the order of the axes.
const ORDERED_TABLE: &str = "sweep";

/// Whether plain values come before tables and lists of tables, as TOML requires if these have
/// headers.
fn is_in_toml_order(table: &Table) -> bool {
    let mut inner_tables = table.iter().filter_map(|entry| entry.node.as_table());
    table.iter().is_sorted_by_key(gets_header) && inner_tables.all(is_in_toml_order)
}

/// Whether the library may write an entry below a header such as `[a]` or `[[a]]`.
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
    // The library writes no single entries, so it writes `{ key = value }`, and the braces go.
    let table = Node::table(Table::from_iter([entry.clone()]), 0..0);
    let mut text = String::new();
    table
        .serialize(toml::ser::ValueSerializer::new(&mut text))
        .expect("every value parsed from TOML can be written as TOML");

    let without_braces = text
        .strip_prefix('{')
        .and_then(|text| text.strip_suffix('}'));
    without_braces.unwrap_or(&text).trim().to_owned()
}

/// Splits `path=value` at the first `=` outside quotes.
pub fn split_assignment(assignment: &str) -> Option<(&str, &str)> {
    let equals = find_unquoted(assignment, '=')?;
    Some((&assignment[..equals], &assignment[equals + 1..]))
}

/// Parses the value of an assignment, whose text begins at `offset` in the source map.
///
/// On the command line, values such as `30s` and `FRA` need no quotes. Values that start like TOML
/// must be valid TOML.
fn parse_assigned_value(text: &str, offset: usize) -> Result<Node, Diagnostics> {
    let value = text.trim();
    let span = path::trimmed_span(text, offset);
    if value.is_empty() {
        let help = "for an empty string, write \"\"";
        return Err(Diagnostic::new_with_help("the value is missing", span, help).into());
    }

    match parse_value(value) {
        Ok(mut node) => {
            node.shift(span.start);
            Ok(node)
        }
        Err(errors) if is_meant_as_toml(value) => Err(errors.shifted(span.start)),
        Err(_) => Ok(Node {
            span,
            value: Value::String(value.to_owned()),
        }),
    }
}

fn is_meant_as_toml(value: &str) -> bool {
    value.starts_with(['[', '{', '"', '\'']) || looks_like_number(value)
}

/// Whether a value looks like a TOML number. It may still be out of range.
fn looks_like_number(value: &str) -> bool {
    let digits = value.trim_start_matches(['+', '-']);
    digits.starts_with(|first| matches!(first, '1'..='9')) && digits.parse::<f64>().is_ok()
}
