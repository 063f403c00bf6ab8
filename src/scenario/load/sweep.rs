//! Sweeps: lists, ranges and combinations of values by dotted key, or for several keys together.
//! Each point of the sweep is a case.

pub(super) mod combinations;
mod range;

use std::collections::BTreeMap;

use edgelag_model::case::SweepAxis;

use super::SWEEP;
use super::choices::CHOICES;
use super::misspelt_tables::TableNames;
use super::quantity::{BaseQuantity, DIMENSIONLESS};
use super::traffic_forms::remove_traffic_replaced_by;
use crate::text::{
    Diagnostic, Diagnostics, Document, Entry, Node, SourceRange, Table, Value, parse_path, quoted,
};
use combinations::{CaseBudget, expand_combinations, is_combinations, paths_of_chosen_replicas};

/// A sweep, expanded to its points.
pub(super) struct Sweep {
    pub(super) axes: Vec<SweepAxis>,
    /// All combinations of values. The last axis varies fastest.
    pub(super) points: Vec<SweepPoint>,
}

impl Sweep {
    /// The sweep of a scenario that has none: one point that changes nothing.
    pub(super) fn single_point() -> Sweep {
        Sweep {
            axes: Vec::new(),
            points: vec![SweepPoint::default()],
        }
    }

    /// Reads the table `sweep`, which may have at most `limit` points.
    pub(super) fn read(table: &Node, limit: u64) -> Result<Sweep, Diagnostics> {
        let axes = read_axes(table, limit)?;

        let count = count_points(&axes);
        if count > limit {
            let message = format!("the sweep has {count} points; the limit is {limit}");
            let help = "use fewer values, or raise the limit: [limits] cases = …";
            return Err(Diagnostic::new_with_help(message, table.place.clone(), help).into());
        }

        let mut sweep = Sweep::single_point();
        for axis in &axes {
            sweep.add_axis(axis, short_name(axis, &axes));
        }
        Ok(sweep)
    }

    /// Combines each point with each value of another axis, which labels call `name`.
    fn add_axis(&mut self, axis: &WrittenAxis, name: &str) {
        let mut combined = Vec::new();
        for point in &self.points {
            for (value, value_name) in axis.values.iter().zip(&axis.value_names) {
                let mut point = point.clone();
                if !point.label.is_empty() {
                    point.label.push(' ');
                }
                point.label.push_str(&format!("{name}={value_name}"));
                point.is_combination |= axis.has_combinations;

                for key in &axis.keys {
                    point.values.push((key.clone(), value.clone()));
                }
                combined.push(point);
            }
        }

        self.points = combined;
        self.axes.push(axis.to_axis(name));
    }
}

fn count_points(axes: &[WrittenAxis]) -> u64 {
    let lengths = axes.iter().map(|axis| axis.values.len() as u64);
    lengths.fold(1, u64::saturating_mul)
}

/// One combination of values.
#[derive(Clone, Debug, Default)]
pub(super) struct SweepPoint {
    /// Names each axis with its value at this point, such as `r=1 w=2`.
    pub(super) label: String,
    /// Each swept key with its value at this point.
    pub(super) values: Vec<(SweptKey, Node)>,
    /// Whether a value is one of the combinations of `{ choose = …, from = … }`.
    pub(super) is_combination: bool,
}

impl SweepPoint {
    /// A copy of the scenario with the values of this point.
    pub(super) fn apply_to(&self, scenario: &Document) -> Result<Document, Diagnostics> {
        let mut document = scenario.clone();
        for (key, value) in &self.values {
            document.set_value(&key.path, &key.place, value.clone(), CHOICES)?;
            remove_traffic_replaced_by(&mut document, &key.path);
        }
        TableNames::of(scenario).check_created_tables(&document)?;
        Ok(document)
    }
}

/// A key of the scenario that a sweep varies.
#[derive(Clone, Debug)]
pub(super) struct SweptKey {
    /// Its dotted path.
    pub(super) path: String,
    /// Where the sweep names it.
    pub(super) place: SourceRange,
}

/// An axis as the scenario defines it.
pub(super) struct WrittenAxis {
    /// The dotted path of the swept key. If the axis changes several keys together, this is the
    /// name that the user gave the axis.
    pub(super) path: String,
    /// The keys that get each value; usually one.
    pub(super) keys: Vec<SweptKey>,
    pub(super) values: Vec<Node>,
    /// The name of each value in labels.
    value_names: Vec<String>,
    /// Whether the values are the combinations of `{ choose = …, from = … }`.
    has_combinations: bool,
}

impl WrittenAxis {
    /// The axis for tables and charts, which call it `name`.
    fn to_axis(&self, name: &str) -> SweepAxis {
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
fn short_name<'a>(axis: &'a WrittenAxis, all: &[WrittenAxis]) -> &'a str {
    let last_key = axis.last_key();
    let namesakes = all.iter().filter(|axis| axis.last_key() == last_key);
    if namesakes.count() > 1 {
        &axis.path
    } else {
        last_key
    }
}

/// Reads all axes of a table. A range may have at most `max_steps` values.
pub(super) fn read_axes(table: &Node, max_steps: u64) -> Result<Vec<WrittenAxis>, Diagnostics> {
    let Some(entries) = table.as_table() else {
        let message = "`sweep` must be a table of lists";
        let help = "write [sweep] seed = [1, 2, 3]";
        return Err(Diagnostic::new_with_help(message, table.place.clone(), help).into());
    };

    let mut reader = AxisReader {
        max_steps,
        axes: Vec::new(),
        errors: Vec::new(),
    };
    for entry in entries {
        reader.read_entry(entry.key.clone(), entry);
    }

    Diagnostics::check(reader.errors)?;
    Ok(reader.axes)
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
    fn of(node: &Node) -> EntryShape<'_> {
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

/// Collects the axes of a table, and all errors in them.
struct AxisReader {
    max_steps: u64,
    axes: Vec<WrittenAxis>,
    errors: Vec<Diagnostic>,
}

impl AxisReader {
    /// Reads the axes of an entry. Its `path` may be written as one quoted key or as nested tables.
    fn read_entry(&mut self, path: String, entry: &Entry) {
        let swept_key = SweptKey {
            path: path.clone(),
            place: entry.key_place.clone(),
        };

        match EntryShape::of(&entry.node) {
            EntryShape::Values => self.read_axis(path, vec![swept_key], &entry.node),
            EntryShape::AxisTable { table, values } => {
                self.check_axis_table(&path, table);
                let keys = match table.get("keys") {
                    Some(list) => self.read_joint_keys(&path, &entry.key_place, list),
                    None => vec![swept_key],
                };
                self.read_axis(path, keys, values);
            }
            EntryShape::Nested(table) => {
                for inner in table {
                    self.read_entry(format!("{path}.{}", quoted(&inner.key)), inner);
                }
            }
        }
    }

    /// Reads the values of an axis: a list, combinations, a range, or a table of values by their
    /// names.
    fn read_axis(&mut self, path: String, keys: Vec<SweptKey>, written: &Node) {
        let place = &written.place;
        let has_combinations = written.as_table().is_some_and(is_combinations);
        let mut given_names = None;
        let values = match &written.value {
            Value::Array(list) => list_values(&path, list, place).map_err(Diagnostics::from),
            Value::Table(table) if table.is_empty() => Err(no_values(&path, place).into()),
            Value::Table(_) if has_combinations => {
                let budget = CaseBudget {
                    cases_so_far: count_points(&self.axes),
                    limit: self.max_steps,
                };
                // A position such as `#17` would not say which locations were chosen.
                expand_combinations(written, budget)
                    .inspect(|lists| given_names = Some(lists.iter().map(format_value).collect()))
            }
            Value::Table(table) if range::is_range(table) => {
                range::expand_range(&path, table, place, self.max_steps)
            }
            Value::Table(named) => {
                given_names = Some(named.iter().map(|value| value.key.clone()).collect());
                Ok(named.iter().map(|value| value.node.clone()).collect())
            }
            _ => Err(not_a_list(&path, place).into()),
        };

        match values {
            Ok(values) => self.axes.push(WrittenAxis {
                path,
                keys,
                value_names: given_names.unwrap_or_else(|| default_names(&values)),
                values,
                has_combinations,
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
                let error = Diagnostic::new_with_help(message, entry.key_place.clone(), help);
                self.errors.push(error);
            }
        }
    }

    /// Reads the list of keys that the axis `name`, which is written at `place`, changes together.
    fn read_joint_keys(&mut self, name: &str, place: &SourceRange, list: &Node) -> Vec<SweptKey> {
        const EXAMPLE: &str = "write ttl = { keys = [\"namespace.kv.cache.edge.ttl\", \
                               \"namespace.kv.cache.upper.ttl\"], values = [\"30s\", \"60s\"] }";

        let list = list.as_array().unwrap_or_default();
        let mut keys = Vec::new();
        for item in list {
            if let Some(path) = item.as_str() {
                keys.push(SweptKey {
                    path: path.to_owned(),
                    place: item.place.clone(),
                });
            }
        }

        if keys.is_empty() || keys.len() < list.len() {
            let message = format!("`{name}.keys` must be a list of dotted keys");
            let error = Diagnostic::new_with_help(message, place.clone(), EXAMPLE);
            self.errors.push(error);
        }
        keys
    }
}

fn not_a_list(path: &str, place: &SourceRange) -> Diagnostic {
    let message = format!("`{path}` must be a list of values");
    let help = "use a list, such as [1, 2, 3], or a range, such as { from = 1, to = 9, steps = 5 }";
    Diagnostic::new_with_help(message, place.clone(), help)
}

fn no_values(path: &str, place: &SourceRange) -> Diagnostic {
    Diagnostic::unlabelled(format!("`{path}` has no values"), place.clone())
}

/// The values of the list at `place`. None may be repeated, because cases are identified by their
/// values.
fn list_values(path: &str, list: &[Node], place: &SourceRange) -> Result<Vec<Node>, Diagnostic> {
    if list.is_empty() {
        return Err(no_values(path, place));
    }

    let mut seen = BTreeMap::new();
    for value in list {
        let text = format_value(value);
        if let Some(first) = seen.insert(text.clone(), value) {
            let message = format!("`{path}` has the value {text} twice");
            return Err(
                Diagnostic::new(message, value.place.clone(), "repeated here")
                    .with_secondary(first.place.clone(), "first used here"),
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

/// Moves each `replicas = { choose = …, from = … }` of a namespace into the table `sweep`, as its
/// last axis. Like any other value, it has no effect if the sweep already varies these replicas.
pub(super) fn add_combinations_of_replicas(document: &mut Document) -> Result<(), Diagnostics> {
    for path in paths_of_chosen_replicas(document) {
        if !is_swept(document, &path)
            && let Some(combinations) = document.take(&path)
        {
            let place = combinations.place.clone();
            let axis = format!("{SWEEP}.{}", quoted(&path));
            document.set_value(&axis, &place, combinations, &[])?;
        }
    }
    Ok(())
}

/// Whether the sweep of a document varies the key at `path`.
pub(super) fn is_swept(document: &Document, path: &str) -> bool {
    unquoted_keys(path).is_some_and(|keys| swept_paths(document).contains(&keys))
}

/// The keys of each path that the sweep of a document varies. No values are read, because the limit
/// on their number may not be known yet.
pub(super) fn swept_paths(document: &Document) -> Vec<Vec<String>> {
    let mut swept = Vec::new();
    for entry in document.entries(SWEEP) {
        collect_swept_paths(entry.key.clone(), &entry.node, &mut swept);
    }
    swept
        .iter()
        .filter_map(|path| unquoted_keys(path))
        .collect()
}

/// Adds the paths of the keys that the entry of a sweep at `path` varies.
fn collect_swept_paths(path: String, node: &Node, swept: &mut Vec<String>) {
    match EntryShape::of(node) {
        EntryShape::Values => swept.push(path),
        EntryShape::AxisTable { table, .. } => match table.get("keys").and_then(Node::as_array) {
            Some(keys) => swept.extend(keys.iter().filter_map(Node::as_str).map(str::to_owned)),
            None => swept.push(path),
        },
        EntryShape::Nested(table) => {
            for inner in table {
                collect_swept_paths(format!("{path}.{}", quoted(&inner.key)), &inner.node, swept);
            }
        }
    }
}

/// Splits a path into its keys, so that `a.b` and `a."b"` compare as equal. `None` if the path is
/// invalid.
pub(super) fn unquoted_keys(path: &str) -> Option<Vec<String>> {
    let segments = parse_path(path, 0).ok()?;
    Some(segments.into_iter().map(|segment| segment.key).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The messages of the errors in a sweep with this entry.
    fn errors(entry: &str) -> Vec<String> {
        let text = format!("[sweep]\n{entry}");
        let document = Document::from_bytes("case.toml", text.as_bytes()).unwrap();
        match read_axes(document.get(SWEEP).unwrap(), 100) {
            Ok(_) => Vec::new(),
            Err(errors) => errors.into_iter().map(|error| error.message).collect(),
        }
    }

    #[test]
    fn an_axis_needs_values() {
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
    fn no_key_beside_the_values_is_ignored() {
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
