//! A scenario document: its texts, and the tree that results from layering them.

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::diagnostic::{Diagnostic, Diagnostics, SourceRange};
use super::path::{self, parse_path, unquoted};
use super::question::question;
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
    root: Node,
}

impl Document {
    /// Parses the bytes of a file.
    pub fn from_bytes(name: &str, bytes: &[u8]) -> Result<Self, Failure> {
        Self::parse(name, &decode(name, bytes)?)
    }

    /// Parses a text.
    pub fn parse(name: &str, text: &str) -> Result<Self, Failure> {
        let root = parse_document(text).map_err(|list| Failure::in_text(name, text, list))?;
        if root.as_table().is_some_and(Table::is_empty) {
            let help = "run `edgelag new` to create one";
            let empty = Diagnostic::at("the scenario is empty", 0..0, help);
            return Err(Failure::in_text(name, text, empty));
        }
        let mut sources = SourceMap::default();
        sources.add(name, text);
        Ok(Self { sources, root })
    }

    /// Parses the text of a file that only another scenario names. That may be from somebody else
    /// and name any file of the user. Unless it has namespaces, messages show spaces instead of its
    /// lines, except comments with a question.
    pub fn from_private_bytes(name: &str, bytes: &[u8]) -> Result<Self, Failure> {
        let read = Self::from_bytes(name, bytes);
        let hide = |line: &str| {
            if line.starts_with('#') {
                line.to_owned()
            } else {
                " ".repeat(line.len())
            }
        };
        let known = match &read {
            Ok(document)
                if document
                    .get("namespace")
                    .is_some_and(|it| it.as_table().is_some()) =>
            {
                return read;
            }
            Ok(document) => &document.sources,
            Err(failure) => &failure.sources,
        };
        let hidden = known
            .texts()
            .flat_map(|text| text.split('\n'))
            .map(hide)
            .collect::<Vec<_>>()
            .join("\n");
        let mut sources = SourceMap::default();
        sources.add(name, hidden);
        match read {
            Ok(document) => Ok(Self {
                sources,
                ..document
            }),
            Err(failure) => Err(Failure { sources, ..failure }),
        }
    }

    /// The texts that all places of this document refer to.
    pub fn sources(&self) -> &SourceMap {
        &self.sources
    }

    /// Whether a place belongs to a preset on which this scenario builds.
    pub(crate) fn is_from_preset(&self, place: &SourceRange) -> bool {
        let name = |place| self.sources.locate(place).map(|source| source.name);
        name(place)
            .is_some_and(|source| source.starts_with("preset:") && Some(source) != name(&(0..0)))
    }

    /// The question in the comment at the top, or that of the extended scenario; empty if there is
    /// none.
    pub fn question(&self) -> String {
        self.sources
            .texts()
            .map(question)
            .find(|question| !question.is_empty())
            .unwrap_or_default()
    }

    /// Layers `over` on `base`: tables are merged key by key, everything else is replaced. Places
    /// in `over` stay valid.
    pub fn layer(base: Document, over: Document, choices: &[&str]) -> Document {
        let Document { mut sources, root } = over;
        let shift = sources.append(base.sources);
        let mut merged = base.root;
        merged.shift(shift);
        if let (Value::Table(base), Value::Table(over)) = (&mut merged.value, root.value) {
            base.merge(over, choices);
        }
        merged.span = root.span;
        Document {
            sources,
            root: merged,
        }
    }

    /// Layers a table from this document's own texts over it, as [`Document::layer`] does.
    pub fn layer_table(&mut self, over: Table, choices: &[&str]) {
        if let Value::Table(table) = &mut self.root.value {
            table.merge(over, choices);
        }
    }

    /// Applies an assignment from the command line. The value is parsed as TOML if possible,
    /// otherwise as a bare string.
    ///
    /// The assignment becomes a source called `origin`. After an error, the document may only be
    /// used to show that error.
    pub fn set(
        &mut self,
        path: &str,
        value: &str,
        origin: &str,
        choices: &[&str],
    ) -> Result<(), Diagnostics> {
        let assignment = format!("{path}={value}");
        let base = self.sources.add(origin, assignment.as_str());
        check_text(&assignment).map_err(|problem| problem.shifted(base))?;
        let segments = parse_path(path, base)?;
        let value = bare_value(value, base + path.len() + 1)?;
        path::put(&mut self.root, &segments, value, choices)?;
        Ok(())
    }

    /// Sets a value that already has a place. `at` is the place of `path`, for errors in it.
    pub fn set_value(
        &mut self,
        path: &str,
        at: &SourceRange,
        value: Node,
        choices: &[&str],
    ) -> Result<(), Diagnostics> {
        let at_given_place = |mut error: Diagnostic| {
            error.primary.place = at.clone();
            error
        };
        let mut segments = parse_path(path, 0).map_err(at_given_place)?;
        for segment in &mut segments {
            segment.span = at.clone();
        }
        path::put(&mut self.root, &segments, value, choices)?;
        Ok(())
    }

    /// The place of a part of the string at `place`, whose value is `text`. Strings with escapes
    /// count as a whole.
    pub fn within_string(
        &self,
        place: &SourceRange,
        text: &str,
        part: &SourceRange,
    ) -> SourceRange {
        let written = self
            .sources
            .locate(place)
            .map_or("", |located| &located.text[located.range]);
        match written.find(text) {
            Some(at) => place.start + at + part.start..place.start + at + part.end,
            None => place.clone(),
        }
    }

    /// Replaces all entries. Their places must lie in the texts of this document.
    pub(crate) fn replace_root(&mut self, table: Table) {
        self.root.value = Value::Table(table);
    }

    /// The root of the tree.
    pub fn root(&self) -> &Node {
        &self.root
    }

    /// The node at `path`.
    pub fn get(&self, path: &str) -> Option<&Node> {
        path::get(&self.root, &parse_path(path, 0).ok()?)
    }

    /// The entries of the table at a dotted path; none if there is no such table.
    pub(crate) fn entries(&self, path: &str) -> impl Iterator<Item = &Entry> + use<'_> {
        self.get(path)
            .and_then(Node::as_table)
            .into_iter()
            .flatten()
    }

    /// Removes and returns the node at `path`.
    pub fn take(&mut self, path: &str) -> Option<Node> {
        path::take(&mut self.root, &parse_path(path, 0).ok()?)
    }

    /// Deserializes the document, or the part at `path`. Reports as many errors at once as
    /// possible.
    ///
    /// Unknown keys are errors in every struct. The error of a `TryFrom` becomes the message; text
    /// after `"\nhelp: "` in it becomes a help line.
    pub fn deserialize<T: DeserializeOwned>(&self, path: Option<&str>) -> Result<T, Diagnostics> {
        let Some(path) = path else {
            return super::recovery::read(&self.root, "");
        };
        let missing = || {
            let message = format!("missing key `{path}`");
            Diagnostic::new(
                message,
                self.root.span.clone(),
                format!("`{path}` is required in the scenario"),
            )
        };
        let node = self.get(path).ok_or_else(missing)?;
        super::recovery::read(node, path)
    }

    /// The whole document as one TOML text.
    pub fn to_toml(&self) -> String {
        let to_text = |node: &Node| {
            toml::to_string(node).expect("every tree parsed from TOML can be written as TOML")
        };
        match self.get(ORDERED_TABLE) {
            Some(Node {
                value: Value::Table(table),
                ..
            }) if !is_in_toml_order(table) => {
                let mut others = self.root.clone();
                path::take(
                    &mut others,
                    &parse_path(ORDERED_TABLE, 0).expect("a single key is a valid path"),
                );
                let lines: String = table
                    .iter()
                    .map(|entry| format!("{}\n", to_one_line(entry)))
                    .collect();
                format!("{}\n[{ORDERED_TABLE}]\n{lines}", to_text(&others))
            }
            _ => to_text(&self.root),
        }
    }
}

/// The table whose key order matters, because it is the order of the axes.
const ORDERED_TABLE: &str = "sweep";

/// Whether plain values come before tables and lists of tables, as TOML requires if these have
/// headers.
fn is_in_toml_order(table: &Table) -> bool {
    let is_table = |entry: &Entry| match &entry.node.value {
        Value::Array(items) => items.iter().any(|item| item.as_table().is_some()),
        value => matches!(value, Value::Table(_)),
    };
    table.iter().is_sorted_by_key(is_table)
        && table
            .iter()
            .filter_map(|entry| entry.node.as_table())
            .all(is_in_toml_order)
}

/// An entry as one line, including nested tables.
fn to_one_line(entry: &Entry) -> String {
    let mut text = String::new();
    let single_entry: Table = std::iter::once(entry.clone()).collect();
    let node = Node {
        span: 0..0,
        value: Value::Table(single_entry),
    };
    node.serialize(toml::ser::ValueSerializer::new(&mut text))
        .expect("every value parsed from TOML can be written as TOML");
    let entry = text
        .strip_prefix('{')
        .and_then(|text| text.strip_suffix('}'));
    entry.unwrap_or(&text).trim().to_owned()
}

/// Splits `path=value` at the first `=` outside quotes.
pub fn split_assignment(assignment: &str) -> Option<(&str, &str)> {
    let at = unquoted(assignment, '=')?;
    Some((&assignment[..at], &assignment[at + 1..]))
}

/// On the command line, values such as `30s` and `FRA` need no quotes. Values that start like TOML
/// must be valid TOML.
fn bare_value(text: &str, base: usize) -> Result<Node, Diagnostics> {
    let value = text.trim();
    let base = base + (text.len() - text.trim_start().len());
    let span = base..base + value.len();
    if value.is_empty() {
        let problem = Diagnostic::new("the value is missing", span, "");
        return Err(problem.with_help("for an empty string, write \"\"").into());
    }
    match parse_value(value) {
        Ok(mut node) => {
            node.shift(base);
            Ok(node)
        }
        Err(problems) if value.starts_with(['[', '{', '"', '\'']) || looks_like_number(value) => {
            Err(problems.shifted(base))
        }
        Err(_) => Ok(Node {
            span,
            value: Value::String(value.to_owned()),
        }),
    }
}

/// Whether a value looks like a TOML number. It may still be out of range.
fn looks_like_number(value: &str) -> bool {
    let digits = value.trim_start_matches(['+', '-']);
    digits.starts_with(|first: char| ('1'..='9').contains(&first)) && digits.parse::<f64>().is_ok()
}
