//! Sweeps: lists and ranges of values by dotted key, or for several keys together. Each combination
//! is a case.

pub(crate) mod axis;
pub(crate) mod range;

use std::collections::BTreeMap;

use crate::text::{
    Diagnostic, Diagnostics, Document, Node, SourceRange, Table, Value, escape, parse_path, quoted,
    split_assignment,
};
use edgelag_core::case::Axis;

/// One point of a sweep.
#[derive(Clone, Debug, Default)]
pub(crate) struct Point {
    /// The values, such as `r=1 w=2`.
    pub(crate) label: String,
    /// Each key, where it is written, and its value at this point.
    pub(crate) settings: Vec<(String, SourceRange, Node)>,
}

/// The values of one axis.
pub(crate) struct Values {
    /// The swept key, or the name of several keys that have the same value.
    pub(crate) path: String,
    /// The swept keys, each with its place.
    pub(crate) keys: Vec<(String, SourceRange)>,
    pub(crate) values: Vec<Node>,
    /// The name of each value in labels.
    names: Vec<String>,
}

/// All axes of a table, with at most `limit` values in a range.
///
/// # Errors
/// Values that are neither lists nor ranges, and empty lists.
pub(crate) fn axes(table: &Node, limit: u64) -> Result<Vec<Values>, Diagnostics> {
    let mut keys = SweepKeys {
        axes: Vec::new(),
        errors: Vec::new(),
        limit,
    };
    keys.gather("", table);
    Diagnostics::check(keys.errors)?;
    Ok(keys.axes)
}

/// Warnings about settings of the command line that the sweep replaces at each of its points.
pub(crate) fn ignored_settings(document: &Document, settings: &[&(String, String)]) -> Vec<String> {
    // Errors are reported when the sweep is read.
    let swept = document
        .get("sweep")
        .and_then(|table| axes(table, MAX_VALUES).ok())
        .unwrap_or_default();
    let keys = |path: &str| -> Option<Vec<String>> {
        Some(
            parse_path(path.trim(), 0)
                .ok()?
                .into_iter()
                .map(|segment| segment.key)
                .collect(),
        )
    };
    let is_swept = |path: &str| {
        let mut swept_paths = swept.iter().flat_map(|axis| &axis.keys);
        swept_paths.any(|(swept_path, _)| keys(swept_path) == keys(path))
    };
    let paths = settings
        .iter()
        .filter_map(|(_, text)| Some(split_assignment(text)?.0));
    let ignored = paths.filter(|path| is_swept(path)).map(|path| {
        format!(
            "the value of `{}` has no effect, because the scenario sweeps it; to run a single case, add --set sweep={{}} \
             to `edgelag run`",
            escape(path.trim())
        )
    });
    ignored.collect()
}

/// Maximum number of values of a range in which [`ignored_settings`] looks for keys.
const MAX_VALUES: u64 = 1 << 16;

/// All axes and all points. The last axis varies fastest.
///
/// # Errors
/// Values that are neither lists nor ranges, empty lists, or more points than `limit`.
pub(crate) fn points(sweep: &Node, limit: u64) -> Result<(Vec<Axis>, Vec<Point>), Diagnostics> {
    let axes = axes(sweep, limit)?;
    let count = axes.iter().fold(1u64, |count, axis| {
        count.saturating_mul(axis.values.len() as u64)
    });
    if count > limit {
        let message = format!("the sweep has {count} points; the limit is {limit}");
        let problem = Diagnostic::new(message, sweep.span.clone(), "");
        return Err(problem
            .with_help("use fewer values, or raise the limit: [limits] cases = …")
            .into());
    }
    let mut points = vec![Point::default()];
    for axis in &axes {
        let name = short_name(&axis.path, &axes);
        points = points
            .iter()
            .flat_map(|point| (0..axis.values.len()).map(|at| extend(point, axis, name, at)))
            .collect();
    }
    let swept_axes = axes.iter().map(|axis| {
        axis::axis(
            &axis.path,
            short_name(&axis.path, &axes),
            axis.names.clone(),
            &axis.values,
        )
    });
    Ok((swept_axes.collect(), points))
}

fn extend(point: &Point, axis: &Values, name: &str, at: usize) -> Point {
    let mut point = point.clone();
    let blank = if point.label.is_empty() { "" } else { " " };
    point.label = format!("{}{blank}{name}={}", point.label, axis.names[at]);
    let settings = axis
        .keys
        .iter()
        .map(|(path, place)| (path.clone(), place.clone(), axis.values[at].clone()));
    point.settings.extend(settings);
    point
}

/// The contents of a `sweep` table.
struct SweepKeys {
    axes: Vec<Values>,
    errors: Vec<Diagnostic>,
    limit: u64,
}

impl SweepKeys {
    /// Keys may be written as one quoted path or as nested tables.
    fn gather(&mut self, path: &str, node: &Node) {
        let Some(table) = node.as_table() else {
            let (problem, help) = match path {
                "" => (
                    "`sweep` must be a table of lists".to_owned(),
                    "write [sweep] seed = [1, 2, 3]",
                ),
                _ => (
                    format!("`{path}` must be a list of values"),
                    "use a list, such as [1, 2, 3], or a range, such as { from = 1, to = 9, steps = 5 }",
                ),
            };
            self.errors
                .push(Diagnostic::at(problem, node.span.clone(), help));
            return;
        };
        for entry in table {
            let key_path = if path.is_empty() {
                entry.key.clone()
            } else {
                format!("{path}.{}", quoted(&entry.key))
            };
            let (keys, values) = match joint_keys(&entry.node) {
                Some((keys, values)) => (self.read_keys(&key_path, &entry.key_span, keys), values),
                None => (
                    vec![(key_path.clone(), entry.key_span.clone())],
                    &entry.node,
                ),
            };
            if let Some(named) = named_values(&entry.node) {
                let (names, values) = named
                    .iter()
                    .map(|it| (it.key.clone(), it.node.clone()))
                    .unzip();
                self.axes.push(Values {
                    path: key_path,
                    keys,
                    values,
                    names,
                });
                continue;
            }
            match self.read_values(&key_path, values) {
                Some(Ok(values)) => {
                    let names = values.iter().enumerate().map(default_name).collect();
                    self.axes.push(Values {
                        path: key_path,
                        keys,
                        values,
                        names,
                    });
                }
                Some(Err(errors)) => self.errors.extend(errors),
                None => self.gather(&key_path, values),
            }
        }
    }

    /// The keys that have the same value, each with its place.
    fn read_keys(
        &mut self,
        name: &str,
        place: &SourceRange,
        keys: &[Node],
    ) -> Vec<(String, SourceRange)> {
        let read = keys
            .iter()
            .filter_map(|key| Some((key.as_str()?.to_owned(), key.span.clone())));
        let read: Vec<(String, SourceRange)> = read.collect();
        if read.is_empty() || read.len() < keys.len() {
            let problem = format!("`{name}.keys` must be a list of dotted keys");
            self.errors
                .push(Diagnostic::at(problem, place.clone(), JOINT_EXAMPLE));
        }
        read
    }

    /// The values of a list or a range; `None` for tables of further keys, and for single values.
    fn read_values(&self, path: &str, node: &Node) -> Option<Result<Vec<Node>, Vec<Diagnostic>>> {
        let Some(list) = node.as_array() else {
            let range = node.as_table().filter(|table| range::is_range(table))?;
            return Some(range::values(path, node, range, self.limit));
        };
        if list.is_empty() {
            let problem = format!("`{path}` has no values");
            return Some(Err(vec![Diagnostic::new(problem, node.span.clone(), "")]));
        }
        let repeated = find_repeated_value(path, list);
        Some(repeated.map_or_else(|| Ok(list.to_vec()), |error| Err(vec![error])))
    }
}

const JOINT_EXAMPLE: &str = "write ttl = { keys = [\"namespace.kv.cache.edge.ttl\", \"namespace.kv.cache.upper.ttl\"], \
                             values = [\"30s\", \"60s\"] }";

/// The keys and the values of an entry that gives several keys the same value.
fn joint_keys(node: &Node) -> Option<(&[Node], &Node)> {
    let table = node.as_table()?;
    Some((table.get("keys")?.as_array()?, table.get("values")?))
}

/// The values of an entry that gives them names.
fn named_values(node: &Node) -> Option<&Table> {
    let values = node.as_table()?.get("values")?.as_table()?;
    (!values.is_empty() && !range::is_range(values)).then_some(values)
}

/// Longer texts of values, in characters, would be cut in tables and charts, where they could look
/// the same.
const MAX_NAME_LENGTH: usize = 32;

/// The text of a value; the number of its place in the list if that is long.
fn default_name((at, value): (usize, &Node)) -> String {
    let text = format_value(value);
    if text.chars().count() > MAX_NAME_LENGTH {
        format!("#{}", at + 1)
    } else {
        text
    }
}

/// Repeated values are errors, because cases are identified by their values.
fn find_repeated_value(path: &str, values: &[Node]) -> Option<Diagnostic> {
    let mut seen = BTreeMap::new();
    values.iter().find_map(|value| {
        let first = seen.insert(format_value(value), value)?;
        let problem = format!("`{path}` has the value {} twice", format_value(value));
        let problem = Diagnostic::new(problem, value.span.clone(), "repeated here");
        Some(problem.with_secondary(first.span.clone(), "first used here"))
    })
}

/// The last part of the path, or the whole path if another axis has the same last part.
fn short_name<'p>(path: &'p str, axes: &[Values]) -> &'p str {
    let last = |path: &'p str| path.rsplit('.').next().unwrap_or(path);
    let same_name_count = axes
        .iter()
        .filter(|axis| axis.path.rsplit('.').next() == Some(last(path)))
        .count();
    if same_name_count > 1 {
        path
    } else {
        last(path)
    }
}

fn format_value(value: &Node) -> String {
    match &value.value {
        Value::String(text) => text.clone(),
        Value::Integer(number) => number.to_string(),
        Value::Float(number) => number.to_string(),
        Value::Boolean(flag) => flag.to_string(),
        Value::Datetime(date) => date.to_string(),
        Value::Array(items) => format!(
            "[{}]",
            items.iter().map(format_value).collect::<Vec<_>>().join(",")
        ),
        Value::Table(table) => {
            let entries = table
                .iter()
                .map(|entry| format!("{}:{}", entry.key, format_value(&entry.node)));
            format!("{{{}}}", entries.collect::<Vec<_>>().join(","))
        }
    }
}
