//! The search for the value of a setting, as `maximize = "ttl"` asks for.
//!
//! The loader only turns values into cases. Which values to try is decided by `experiment`, so a
//! scenario is loaded again for each step of its search.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use edgelag_model::case::SweepAxis;

use super::content::ContentHash;
use super::patch::{Edit, Patch};
use super::quantity::{BaseQuantity, SettingScale};
use super::shape::Shape;
use super::short_keys::{full_paths, has_key};
use super::sweep::Axis;
use crate::resolve::thresholds::is_metric;
use crate::text::{
    Diagnostic, Diagnostics, Document, KeyPath, Node, SourceRange, Value, dotted, parse_quoted_path,
};

/// The top-level keys that say how a system is simulated.
const RUN_KEYS: [&str; 7] = [
    "seed", "trials", "effort", "duration", "warmup", "sample", "limits",
];

/// A search for the lowest or highest value of a setting that passes all thresholds.
#[derive(Clone, Debug)]
pub struct Search {
    /// The setting as the user wrote it, such as `ttl` or `steps.2.keep`.
    pub setting: String,
    /// Whether the lowest value is sought; otherwise the highest is.
    pub minimize: bool,
    /// One for each case that the scenario would have without the search.
    pub series: Vec<SearchSeries>,
}

/// The values of the setting for one system, variant or point of a sweep.
#[derive(Clone, Debug)]
pub struct SearchSeries {
    /// The label that its cases have before the setting; empty if there is only one series.
    pub label: String,
    /// How its values are written.
    pub scale: SettingScale,
    /// The value in the scenario, or else a first guess.
    pub start: SearchNumber,
    /// The values with which it was loaded, in ascending order.
    pub points: Vec<SearchPoint>,
}

/// A value of a numeric setting.
#[derive(Clone, PartialEq, Debug)]
pub struct SearchNumber {
    /// As `--set` takes it, such as `29.8s`.
    pub text: String,
    /// In the base unit.
    pub number: f64,
    /// The base unit: `s`, `1/s`, `B` or `1`.
    pub unit: &'static str,
}

/// A value of the setting, and what the loader has made of it.
#[derive(Clone, Debug)]
pub struct SearchPoint {
    /// The value.
    pub value: SearchNumber,
    /// The positions of its cases, or why the scenario or its system does not allow it.
    pub cases: Result<Range<usize>, String>,
    /// Whether it was refused only because it would take too long to simulate.
    pub is_too_large: bool,
    /// Identifies its cases, whichever other values are loaded with it.
    pub content: ContentHash,
}

/// A value that a search asks the loader for.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SearchValue {
    /// The position in [`Search::series`].
    pub series: usize,
    /// As `--set` takes it.
    pub text: String,
}

impl Search {
    /// The key of its objective.
    pub(super) fn key(&self) -> &'static str {
        if self.minimize {
            "minimize"
        } else {
            "maximize"
        }
    }

    /// The last key of the setting, as the labels of cases have it.
    pub fn name(&self) -> &str {
        last_key(&self.setting)
    }

    /// The setting as an axis with one value for each case.
    pub(super) fn to_axis(&self) -> SweepAxis {
        let mut values = Vec::new();
        for point in self.series.iter().flat_map(|series| &series.points) {
            let cases = point.cases.clone().unwrap_or_default();
            values.extend(cases.map(|_| &point.value));
        }

        SweepAxis {
            path: self.setting.clone(),
            name: self.name().to_owned(),
            values: values.iter().map(|value| value.text.clone()).collect(),
            numbers: values.iter().map(|value| value.number).collect(),
            unit: self.series[0].start.unit,
            indices: (0..values.len()).collect(),
        }
    }
}

/// The setting that one case asks to solve for.
pub(super) struct SearchVariable {
    /// `minimize` or `maximize`.
    pub(super) key: &'static str,
    pub(super) setting: String,
    pub(super) span: SourceRange,
    paths: Vec<KeyPath>,
    pub(super) scale: SettingScale,
    pub(super) start: SearchNumber,
}

impl SearchVariable {
    /// Removes the objective from a case if it names a setting. `axes` are those of its sweep.
    pub(super) fn take(
        document: &mut Document,
        axes: &[Axis],
    ) -> Result<Option<SearchVariable>, Diagnostic> {
        let Some((key, node)) = objective(document) else {
            return Ok(None);
        };
        // Anything else is checked as a metric.
        let Some(user_path) = setting_path(node, document) else {
            return Ok(None);
        };
        let setting = node.as_str().unwrap_or_default().trim().to_owned();
        let span = node.span.clone();

        let paths = full_paths(&user_path, document.root())?;
        let error =
            |message: String, help: &str| Diagnostic::new_with_help(message, span.clone(), help);
        if RUN_KEYS.contains(&paths[0][0].key.as_str()) {
            let message = format!("`{setting}` belongs to the run, not to the simulated system");
            return Err(error(message, "use a setting such as `ttl`, or a metric"));
        }
        let Some((scale, start)) = read_start(&paths[0], document) else {
            let message = format!("`{setting}` has no number to start the search from");
            return Err(error(
                message,
                "set it to an initial guess, or use a metric",
            ));
        };

        // Some numbers, such as the weights of locations, cannot be changed one by one.
        if let Some(value) = document.get(&dotted(&paths[0])).cloned() {
            let path = paths[0].clone();
            Edit { path, value }.apply(&mut document.root().clone())?;
        }

        let mut varied_keys = axes.iter().flat_map(|axis| &axis.keys);
        if varied_keys.any(|key| paths.iter().any(|path| dotted(path) == dotted(key))) {
            let message = format!("`{setting}` is both varied and searched for");
            return Err(error(
                message,
                "remove its list; the search chooses the values",
            ));
        }

        let thresholds = document.get("require").filter(|node| !node.is_off());
        if thresholds.is_none_or(|node| node.as_array().is_some_and(<[Node]>::is_empty)) {
            let message = format!("the search for `{setting}` needs a threshold");
            return Err(error(
                message,
                "add a threshold: --require 'read.p99 < 100ms'",
            ));
        }

        document.take(key);
        Ok(Some(SearchVariable {
            key,
            setting,
            span,
            paths,
            scale,
            start,
        }))
    }

    /// Those of `values` that belong to a series, in ascending order. Without any values, a search
    /// is at its start.
    pub(super) fn values_for(&self, series: usize, values: &[SearchValue]) -> Vec<SearchNumber> {
        if values.is_empty() {
            return vec![self.start.clone()];
        }

        let series_values = values.iter().filter(|value| value.series == series);
        let mut numbers: Vec<_> = series_values
            .filter_map(|value| SearchNumber::parse(&value.text))
            .collect();
        numbers.sort_by(|a, b| a.number.total_cmp(&b.number));
        numbers.dedup();
        numbers
    }

    /// Gives the setting a value, and returns the edits that did it.
    pub(super) fn set(
        &self,
        value: &SearchNumber,
        document: &mut Document,
    ) -> Result<Patch, Diagnostics> {
        // Errors in the user's own value should point to where it is written.
        let mut patch = Patch::default();
        if *value != self.start || configured_value(&self.paths[0], document).is_none() {
            for path in &self.paths {
                let (path, value) =
                    document.parse_assignment("the search", &dotted(path), &value.text)?;
                patch.edits.push(Edit { path, value });
            }
        }
        patch.apply(document.root_mut())?;
        Ok(patch)
    }

    /// The part of a label that names a value, such as `ttl=30s`.
    pub(super) fn label(&self, value: &SearchNumber) -> String {
        format!("{}={}", last_key(&self.setting), value.text)
    }
}

/// Whether a scenario chooses among its cases by a metric.
pub(super) fn has_metric_objective(document: &Document) -> bool {
    objective(document).is_some_and(|(_, node)| setting_path(node, document).is_none())
}

/// The key `minimize` or `maximize` with its value; `None` unless exactly one is set.
fn objective(document: &Document) -> Option<(&'static str, &Node)> {
    let lookup = |key| Some((key, document.get(key).filter(|node| !node.is_off())?));
    lookup("minimize").xor(lookup("maximize"))
}

/// The path that an objective names, as it is written; `None` if it names no setting.
fn setting_path(objective: &Node, document: &Document) -> Option<KeyPath> {
    let text = objective.as_str()?.trim();
    let path = parse_quoted_path(text, &objective.span).ok()?;
    (!is_metric(text) && has_key(&path, document.root())).then_some(path)
}

impl SearchNumber {
    fn parse(text: &str) -> Option<SearchNumber> {
        let BaseQuantity { number, unit } = BaseQuantity::parse_any(text)?;
        (number.is_finite() && number >= 0.0).then(|| SearchNumber {
            text: text.to_owned(),
            number,
            unit,
        })
    }
}

/// The value at a path, or else a first guess, and how to write others like it; `None` unless it is
/// a number from 0 up.
fn read_start(path: &KeyPath, document: &Document) -> Option<(SettingScale, SearchNumber)> {
    let keys = path.iter().map(|segment| &segment.key);
    let shape = keys.fold(Shape::scenario(), |shape, key| shape.child(key));

    let text = match configured_value(path, document) {
        Some(node) => match &node.value {
            Value::String(text) => text.trim().to_owned(),
            _ => node.to_inline(),
        },
        None if shape.accepts("Multiplier") => "1x".to_owned(),
        None if shape.accepts("Duration") => "1s".to_owned(),
        None if shape.is_integer() => "1".to_owned(),
        None => return None,
    };

    let scale = SettingScale::from_example(&text, shape.is_integer())?;
    Some((scale, SearchNumber::parse(&text)?))
}

fn configured_value<'d>(path: &KeyPath, document: &'d Document) -> Option<&'d Node> {
    document.get(&dotted(path)).filter(|node| !node.is_off())
}

fn last_key(path: &str) -> &str {
    path.rsplit('.').next().unwrap_or(path)
}
