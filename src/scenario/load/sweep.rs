//! Sweeps: keys with several values each. Every combination of values is a case.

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

/// One combination of values.
#[derive(Clone, Debug, Default)]
pub(super) struct SweepPoint {
    /// Names each axis with its value at this point, such as `r=1 w=2`.
    pub(super) label: String,
    pub(super) patch: Patch,
    /// The index of the value of each axis.
    pub(super) indices: Vec<usize>,
}

/// All combinations of the values of the axes; the last axis varies fastest. Without axes, there is
/// one point that changes nothing. `label` names the value of an axis at an index.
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

/// Joins two parts of the label of a case. Either may be empty.
pub(super) fn join_labels(first: &str, second: &str) -> String {
    format!("{first} {second}").trim().to_owned()
}

pub(super) fn count_points(axes: &[Axis]) -> u64 {
    let lengths = axes.iter().map(|axis| axis.values.len() as u64);
    lengths.fold(1, u64::saturating_mul)
}

/// An axis from outside the table `sweep`, before its values are read.
#[derive(Clone)]
pub(super) struct AxisSource {
    pub(super) key: String,
    pub(super) key_span: SourceRange,
    pub(super) values: Node,
}

/// One or more keys that get each of some values.
#[derive(Clone)]
pub(super) struct Axis {
    /// The dotted path of the key. If the axis changes several keys together, this is the name or
    /// the short key that the user wrote.
    pub(super) path: String,
    /// Where `path` is written.
    pub(super) span: SourceRange,
    /// The keys that get each value; usually one.
    pub(super) keys: Vec<KeyPath>,
    pub(super) values: Vec<Node>,
    /// The name of each value in labels.
    pub(super) value_names: Vec<String>,
    /// The list, range, combinations or table from which the values come.
    pub(super) definition: Node,
}

impl Axis {
    /// The patch that gives all keys this value.
    pub(super) fn patch(&self, value: &Node) -> Patch {
        let edits = self.keys.iter().map(|path| Edit {
            path: path.clone(),
            value: value.clone(),
        });
        Patch {
            edits: edits.collect(),
        }
    }

    /// A patch that shows which keys the cases have: that of the first value that is not `"off"`.
    pub(super) fn typical_patch(&self) -> Patch {
        let value = self.values.iter().find(|value| !value.is_off());
        value.map(|value| self.patch(value)).unwrap_or_default()
    }

    /// Replaces short keys by their full paths in the scenario `root`.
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

    /// The axis as an entry of the table `sweep`.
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

    /// The axis for tables and charts, which call it `name`. See [`SweepAxis::indices`].
    pub(super) fn to_axis(&self, name: &str, indices: Vec<usize>) -> SweepAxis {
        let quantities: Option<Vec<BaseQuantity>> =
            self.values.iter().map(BaseQuantity::read).collect();
        let quantities = quantities.unwrap_or_default();
        let unit = quantities.first().map_or(DIMENSIONLESS, |first| first.unit);

        // Values have positions on a scale only if all are numbers of the same quantity.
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

    /// The last key of the path. The number of an element stays with its list: `steps.2`.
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

/// The last key of the path, or the whole path if another axis has the same last key.
pub(super) fn short_name<'a>(axis: &'a Axis, axes: &[Axis]) -> &'a str {
    let last_key = axis.last_key();
    let matches = axes.iter().filter(|axis| axis.last_key() == last_key);
    if matches.count() > 1 {
        &axis.path
    } else {
        last_key
    }
}

/// The values of an axis as a table in which each is its own name.
pub(super) fn named_value_table(values: impl Iterator<Item = Node>, span: &SourceRange) -> Node {
    let entries = values.map(|value| Entry::new(format_value(&value), value));
    Node::table(entries.collect(), span.clone())
}

/// Whether one value stands for several: a range or combinations.
pub(super) fn is_expandable(node: &Node) -> bool {
    match node.as_table() {
        Some(table) => {
            table.get("from").is_some() && (is_combinations(table) || range::is_range(table))
        }
        None => range::integer_bounds(node).is_some(),
    }
}

/// Reads all axes of a table. A range may have at most `max_steps` values.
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

/// Reads axes that are written outside of a table. A range may have at most `max_steps` values.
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

/// The forms of an entry in the table `sweep`.
enum EntryShape<'a> {
    /// Only the values of the entry's own key: `seed = [1, 2]`.
    Values,
    /// `{ keys = […], values = … }` or `{ values = { NAME = … } }`.
    AxisTable { table: &'a Table, values: &'a Node },
    /// Further entries, whose paths continue that of this one.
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

/// Collects axes, and all errors in them.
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

    /// Reads the axes of an entry. Its `path` may be written as one quoted key or as nested tables.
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

    /// The parsed path, or nothing after an error.
    fn read_key(&mut self, path: &str, span: &SourceRange) -> Vec<KeyPath> {
        match parse_quoted_path(path, span) {
            Ok(key) => vec![key],
            Err(error) => {
                self.errors.push(error);
                Vec::new()
            }
        }
    }

    /// Reads the values of an axis: a list, combinations, a range, or a table of values by their
    /// names.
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
                // A position such as `#17` would not say which locations were chosen.
                expand_combinations(definition, budget).inspect(|lists| {
                    explicit_names = Some(lists.iter().map(format_value).collect())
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

    /// Checks that the table of the axis `name` has nothing but `keys` and `values`.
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

    /// Reads the list of keys that the axis `name`, which is written at `span`, changes together.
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

/// The values of the list at `span`. None may be repeated, because cases are identified by their
/// values.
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

/// The maximum length, in characters, of the name of a value. Tables and charts would cut longer
/// names, and different values could then look the same.
const MAX_NAME_LENGTH: usize = 32;

/// Names each value by its text. A value whose text is too long is named by its position instead,
/// such as `#2`.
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

/// A value for labels: shorter than TOML, without quotes and added spaces.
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

    /// The messages of the errors in a sweep with this entry.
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
