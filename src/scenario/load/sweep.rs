//! Parses parameter sweeps and expands them into one case per combination of axis values.

pub(super) mod combinations;
mod range;

use std::collections::BTreeMap;

use itertools::Itertools;

use edgelag_model::case::SweepAxis;

use super::patch::{Edit, Patch};
use super::quantity::{BaseQuantity, DIMENSIONLESS};
use super::short_keys::full_paths;
use crate::text::{
    Diagnostic, Diagnostics, Entry, KeyPath, Node, SourceRange, Table, Value, dotted,
    parse_quoted_path, quoted,
};
use combinations::{CaseBudget, expand_combinations, is_combinations};

/// A point in the sweep grid, with one value per axis.
#[derive(Clone, Debug, Default)]
pub(super) struct SweepPoint {
    /// The axis names and values, such as `r=1 w=2`.
    pub(super) label: String,
    pub(super) patch: Patch,
    /// For each axis, the index into its `values`.
    pub(super) indices: Vec<usize>,
}

/// Returns the Cartesian product of `axes`, with the last axis varying fastest. An empty `axes`
/// yields one point with an empty patch. `label` formats an axis value, given its index.
pub(super) fn points(axes: &[Axis], label: impl Fn(&Axis, usize) -> String) -> Vec<SweepPoint> {
    let mut points = vec![SweepPoint::default()];
    for axis in axes {
        let combinations = points.iter().cartesian_product(0..axis.values.len());
        points = combinations
            .map(|(point, index)| {
                let mut patch = point.patch.clone();
                patch.extend(&axis.patch(&axis.values[index]));
                SweepPoint {
                    label: join_labels(&point.label, &label(axis, index)),
                    patch,
                    indices: [&point.indices[..], &[index]].concat(),
                }
            })
            .collect();
    }
    points
}

/// Joins two case label fragments with a space, skipping empty ones.
pub(super) fn join_labels(first: &str, second: &str) -> String {
    format!("{first} {second}").trim().to_owned()
}

pub(super) fn count_points(axes: &[Axis]) -> u64 {
    let lengths = axes.iter().map(|axis| axis.values.len() as u64);
    lengths.fold(1, u64::saturating_mul)
}

/// An unparsed axis defined outside the `sweep` table, such as on the command line.
#[derive(Clone)]
pub(super) struct AxisSource {
    pub(super) key: String,
    pub(super) key_span: SourceRange,
    pub(super) values: Node,
}

/// One sweep dimension: a list of values, and the keys they are assigned to.
#[derive(Clone)]
pub(super) struct Axis {
    /// The swept key's dotted path. For a named or multi-key axis, this is the name or abbreviated
    /// key that the user wrote.
    pub(super) path: String,
    /// The source span of `path`.
    pub(super) span: SourceRange,
    /// The keys that this axis sets in lockstep. Most axes have only one.
    pub(super) keys: Vec<KeyPath>,
    pub(super) values: Vec<Node>,
    /// Display names for case labels, parallel to `values`.
    pub(super) value_names: Vec<String>,
    /// The list, range, combinations, or named-value table that `values` was expanded from.
    pub(super) definition: Node,
}

impl Axis {
    /// Builds a patch that sets all of this axis's keys to `value`.
    pub(super) fn patch(&self, value: &Node) -> Patch {
        let edits = self.keys.iter().map(|path| Edit {
            path: path.clone(),
            value: value.clone(),
        });
        Patch {
            edits: edits.collect(),
        }
    }

    /// Builds the patch for the first value other than `"off"`. Callers use it to preview which
    /// keys the cases will have.
    pub(super) fn typical_patch(&self) -> Patch {
        let value = self.values.iter().find(|value| !value.is_off());
        value.map_or_default(|value| self.patch(value))
    }

    /// Expands this axis's short keys to full paths in the scenario `root`.
    pub(super) fn resolve_keys(&mut self, root: &Node) -> Result<(), Diagnostic> {
        let is_named = !matches!(&self.keys[..], [key] if self.matches_path(key));

        let mut keys = Vec::new();
        for key in &self.keys {
            keys.extend(full_paths(key, root)?);
        }
        if let [key] = &keys[..]
            && !is_named
        {
            self.path = dotted(key);
        }
        self.keys = keys;
        Ok(())
    }

    fn matches_path(&self, key: &KeyPath) -> bool {
        parse_quoted_path(&self.path, &self.span).is_ok_and(|path| dotted(&path) == dotted(key))
    }

    pub(super) fn has_combinations(&self) -> bool {
        self.definition.as_table().is_some_and(is_combinations)
    }

    /// Converts the axis back into a `sweep` table entry.
    pub(super) fn to_entry(&self) -> Entry {
        let node = |value| Node {
            span: self.span.clone(),
            value,
        };

        let has_named_values =
            self.definition.as_table().is_some() && !is_expandable(&self.definition);
        if matches!(&self.keys[..], [key] if self.matches_path(key)) && !has_named_values {
            return Entry::new(&self.path, self.definition.clone());
        }

        let keys = self.keys.iter().map(|key| node(Value::String(dotted(key))));
        let table = Table::from_iter([
            Entry::new("keys", node(Value::Array(keys.collect()))),
            Entry::new("values", self.definition.clone()),
        ]);
        Entry::new(&self.path, node(Value::Table(table)))
    }

    /// Builds the axis metadata for tables and charts, labeled `name`. For `indices`, see
    /// [`SweepAxis::indices`].
    pub(super) fn to_axis(&self, name: &str, indices: Vec<usize>) -> SweepAxis {
        let quantities: Option<Vec<BaseQuantity>> =
            self.values.iter().map(BaseQuantity::read).collect();
        let quantities = quantities.unwrap_or_default();
        let unit = quantities.first().map_or(DIMENSIONLESS, |first| first.unit);

        // A numeric scale requires every value to be a number with the same base unit.
        let numbers = if quantities.iter().all(|quantity| quantity.unit == unit) {
            quantities.iter().map(|quantity| quantity.number).collect()
        } else {
            Vec::new()
        };

        SweepAxis {
            path: self.path.clone(),
            name: name.to_owned(),
            values: self.value_names.clone(),
            numbers,
            unit,
            indices,
        }
    }

    /// Returns the last path segment, keeping an array index together with its array name, as in
    /// `steps.2`.
    fn last_key(&self) -> &str {
        let before_numbers = self
            .path
            .trim_end_matches(|character: char| character.is_ascii_digit() || character == '.');
        match before_numbers.rfind('.') {
            Some(dot) => &self.path[dot + 1..],
            None => &self.path,
        }
    }
}

/// Returns the axis's last path segment, or its full path if that segment is ambiguous among
/// `axes`.
pub(super) fn short_name<'a>(axis: &'a Axis, axes: &[Axis]) -> &'a str {
    let last_key = axis.last_key();
    let matches = axes.iter().filter(|axis| axis.last_key() == last_key);
    if matches.count() > 1 {
        &axis.path
    } else {
        last_key
    }
}

/// Builds a table of axis values, keyed by their formatted text.
pub(super) fn named_value_table(values: impl Iterator<Item = Node>, span: &SourceRange) -> Node {
    let entries = values.map(|value| Entry::new(format_value(&value), value));
    Node::table(entries.collect(), span.clone())
}

/// Returns true if `node` is a range or a combinations table, both of which expand to a list of
/// values.
pub(super) fn is_expandable(node: &Node) -> bool {
    match node.as_table() {
        Some(table) => {
            table.get("from").is_some() && (is_combinations(table) || range::is_range(table))
        }
        None => range::integer_bounds(node).is_some(),
    }
}

/// Parses every axis in a sweep table, limiting each range to `max_steps` values.
pub(super) fn read_axes(table: &Node, max_steps: u64) -> Result<Vec<Axis>, Diagnostics> {
    let Some(entries) = table.as_table() else {
        let message = "`sweep` must be a table of lists";
        let help = "use [sweep] seed = [1, 2, 3]";
        return Err(Diagnostic::new_with_help(message, table.span.clone(), help).into());
    };

    let mut reader = AxisReader::new(max_steps);
    for entry in entries {
        reader.read_entry(entry.key.clone(), entry);
    }
    reader.finish()
}

/// Parses axes defined outside the `sweep` table, limiting each range to `max_steps` values.
pub(super) fn read_sources(
    sources: &[AxisSource],
    max_steps: u64,
) -> Result<Vec<Axis>, Diagnostics> {
    let mut reader = AxisReader::new(max_steps);
    for source in sources {
        let keys = reader.read_key(&source.key, &source.key_span);
        reader.read_axis(source.key.clone(), &source.key_span, keys, &source.values);
    }
    reader.finish()
}

/// The syntax that a `sweep` table entry uses.
enum EntryShape<'a> {
    /// Values for the entry's key, as in `seed = [1, 2]`.
    Values,
    /// An explicit axis definition: `{ keys = […], values = … }` or `{ values = { NAME = … } }`.
    AxisTable { table: &'a Table, values: &'a Node },
    /// A subtable whose keys extend this entry's path.
    Nested(&'a Table),
}

impl EntryShape<'_> {
    fn new(node: &Node) -> EntryShape<'_> {
        let Some(table) = node.as_table() else {
            return EntryShape::Values;
        };

        if let Some(values) = table.get("values") {
            let has_keys = table.get("keys").and_then(Node::as_array).is_some();
            let has_names = values
                .as_table()
                .is_some_and(|table| !range::is_range(table));
            if has_keys || has_names {
                return EntryShape::AxisTable { table, values };
            }
        }

        if table.is_empty() || is_combinations(table) || range::is_range(table) {
            EntryShape::Values
        } else {
            EntryShape::Nested(table)
        }
    }
}

/// An axis parser that accumulates errors instead of stopping at the first one.
struct AxisReader {
    max_steps: u64,
    axes: Vec<Axis>,
    errors: Vec<Diagnostic>,
}

impl AxisReader {
    fn new(max_steps: u64) -> AxisReader {
        AxisReader {
            max_steps,
            axes: Vec::new(),
            errors: Vec::new(),
        }
    }

    fn finish(self) -> Result<Vec<Axis>, Diagnostics> {
        Diagnostics::check(self.errors)?;
        Ok(self.axes)
    }

    /// Parses the axes under `entry`. Users can write `path` as a single quoted key or as nested
    /// tables.
    fn read_entry(&mut self, path: String, entry: &Entry) {
        let span = &entry.key_span;
        match EntryShape::new(&entry.node) {
            EntryShape::Values => {
                let keys = self.read_key(&path, span);
                self.read_axis(path, span, keys, &entry.node);
            }
            EntryShape::AxisTable { table, values } => {
                self.check_axis_table(&path, table);
                let keys = match table.get("keys") {
                    Some(list) => self.read_key_list(&path, span, list),
                    None => self.read_key(&path, span),
                };
                self.read_axis(path, span, keys, values);
            }
            EntryShape::Nested(table) => {
                for inner in table {
                    self.read_entry(format!("{path}.{}", quoted(&inner.key)), inner);
                }
            }
        }
    }

    /// Parses `path` into a one-element list. On failure, records the error and returns an empty
    /// list.
    fn read_key(&mut self, path: &str, span: &SourceRange) -> Vec<KeyPath> {
        match parse_quoted_path(path, span) {
            Ok(key) => vec![key],
            Err(error) => {
                self.errors.push(error);
                Vec::new()
            }
        }
    }

    /// Expands `definition` into values and adds the resulting axis. Accepts a list, combinations,
    /// a range, or a named-value table.
    fn read_axis(
        &mut self,
        path: String,
        key_span: &SourceRange,
        keys: Vec<KeyPath>,
        definition: &Node,
    ) {
        let span = &definition.span;
        let mut explicit_names = None;
        let values = match &definition.value {
            Value::Array(list) => list_values(&path, list, span).map_err(Diagnostics::from),
            Value::Table(table) if table.is_empty() => Err(no_values_error(&path, span).into()),
            Value::Table(table) if is_combinations(table) => {
                let budget = CaseBudget {
                    cases_so_far: count_points(&self.axes),
                    limit: self.max_steps,
                };
                // Name each value after its locations, however long the list. A fallback name such
                // as `#17` wouldn't tell the user which placement it is.
                expand_combinations(definition, budget).inspect(|lists| {
                    explicit_names = Some(lists.iter().map(format_value).collect());
                })
            }
            Value::Table(table) if range::is_range(table) => {
                range::expand_range(&path, table, span, self.max_steps)
            }
            Value::Table(named_values) => {
                explicit_names = Some(named_values.iter().map(|value| value.key.clone()).collect());
                Ok(named_values
                    .iter()
                    .map(|value| value.node.clone())
                    .collect())
            }
            _ => match range::integer_bounds(definition) {
                Some(bounds) => {
                    range::expand_integers(bounds, span, self.max_steps).map_err(Diagnostics::from)
                }
                None => Err(not_a_list_error(&path, span).into()),
            },
        };

        match values {
            Ok(values) => self.axes.push(Axis {
                path,
                span: key_span.clone(),
                keys,
                value_names: explicit_names.unwrap_or_else(|| default_names(&values)),
                values,
                definition: definition.clone(),
            }),
            Err(errors) => self.errors.extend(errors),
        }
    }

    /// Records an error for every entry in an axis table other than `keys` and `values`.
    fn check_axis_table(&mut self, name: &str, table: &Table) {
        for entry in table {
            if entry.key != "keys" && entry.key != "values" {
                let message = format!("unknown key `{}` in the axis `{name}`", entry.key);
                let help = "an axis has only `keys` and `values`";
                let error = Diagnostic::new_with_help(message, entry.key_span.clone(), help);
                self.errors.push(error);
            }
        }
    }

    /// Parses the `keys` list for a multi-key axis. `name` and `span` identify the axis in errors.
    fn read_key_list(&mut self, name: &str, span: &SourceRange, list: &Node) -> Vec<KeyPath> {
        const EXAMPLE: &str =
            "use ttl = { keys = [\"edge.ttl\", \"upper.ttl\"], values = [\"30s\", \"60s\"] }";

        let list = list.as_array().unwrap_or_default();
        if list.is_empty() || list.iter().any(|item| item.as_str().is_none()) {
            let message = format!("`{name}.keys` must be a list of dotted keys");
            let error = Diagnostic::new_with_help(message, span.clone(), EXAMPLE);
            self.errors.push(error);
        }

        let mut keys = Vec::new();
        for item in list {
            if let Some(path) = item.as_str() {
                keys.extend(self.read_key(path, &item.span));
            }
        }
        keys
    }
}

fn not_a_list_error(path: &str, span: &SourceRange) -> Diagnostic {
    let message = format!("`{path}` must be a list of values");
    let help = "use a list, such as [1, 2, 3], or a range, such as \"1..5\" or { from = 1, to = 9, steps = 5 }";
    Diagnostic::new_with_help(message, span.clone(), help)
}

fn no_values_error(path: &str, span: &SourceRange) -> Diagnostic {
    Diagnostic::unlabeled(format!("`{path}` has no values"), span.clone())
}

/// Validates and copies an explicit value list. The list must be nonempty, and it can't contain
/// duplicates because values identify cases.
fn list_values(path: &str, list: &[Node], span: &SourceRange) -> Result<Vec<Node>, Diagnostic> {
    if list.is_empty() {
        return Err(no_values_error(path, span));
    }

    let mut seen = BTreeMap::new();
    for value in list {
        let text = format_value(value);
        if let Some(first) = seen.insert(text.clone(), value) {
            let message = format!("`{path}` has the value {text} twice");
            return Err(
                Diagnostic::new(message, value.span.clone(), "repeated here")
                    .with_secondary(first.span.clone(), "first used here"),
            );
        }
    }
    Ok(list.to_vec())
}

/// The maximum length of a default value name, in characters. Tables and charts truncate longer
/// names, which could make distinct values look identical.
const MAX_NAME_LENGTH: usize = 32;

/// Formats each value as a display name, falling back to its 1-based position, such as `#2`, if the
/// text is too long.
fn default_names(values: &[Node]) -> Vec<String> {
    let mut names = Vec::new();
    for (index, value) in values.iter().enumerate() {
        let text = format_value(value);
        if text.chars().count() > MAX_NAME_LENGTH {
            names.push(format!("#{}", index + 1));
        } else {
            names.push(text);
        }
    }
    names
}

/// Formats `value` compactly for a label, omitting TOML's quotes and padding.
fn format_value(value: &Node) -> String {
    match &value.value {
        Value::String(text) => text.clone(),
        Value::Integer(number) => number.to_string(),
        Value::Float(number) => number.to_string(),
        Value::Boolean(flag) => flag.to_string(),
        Value::Datetime(date) => date.to_string(),
        Value::Array(items) => {
            let items: Vec<String> = items.iter().map(format_value).collect();
            format!("[{}]", items.join(","))
        }
        Value::Table(table) => {
            let entries: Vec<String> = table
                .iter()
                .map(|entry| format!("{}:{}", entry.key, format_value(&entry.node)))
                .collect();
            format!("{{{}}}", entries.join(","))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::text::Document;

    /// Parses a sweep containing `entry` and returns the error messages.
    fn errors(entry: &str) -> Vec<String> {
        let text = format!("[sweep]\n{entry}");
        let document = Document::from_bytes("case.toml", text.as_bytes()).unwrap();
        match read_axes(document.get("sweep").unwrap(), 100) {
            Ok(_) => Vec::new(),
            Err(errors) => errors.into_iter().map(|error| error.message).collect(),
        }
    }

    #[test]
    fn rejects_axis_without_values() {
        for axis in [
            "[]",
            "{}",
            "{ values = {} }",
            "{ keys = ['seed'], values = {} }",
        ] {
            assert_eq!(errors(&format!("x = {axis}")), ["`x` has no values"]);
        }
        assert_eq!(errors("x.y = {}"), ["`x.y` has no values"]);
    }

    #[test]
    fn rejects_unknown_or_malformed_axis_keys() {
        for axis in ["keys = ['seed'], values = [1]", "values.one = 1"] {
            assert!(errors(&format!("x = {{ {axis} }}")).is_empty());
            assert_eq!(
                errors(&format!("x = {{ {axis}, scale = 'log' }}")),
                ["unknown key `scale` in the axis `x`"]
            );
        }
        assert_eq!(
            errors("x = { keys = 'seed', values.one = 1 }"),
            ["`x.keys` must be a list of dotted keys"]
        );
    }
}
