//! Supports parameter search, where the objective is a setting instead of a metric, as in
//! `maximize = "ttl"`.
//!
//! `experiment` drives the search and reloads the scenario at each step. The loader just expands
//! that step's candidate values into cases.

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

/// Top-level keys that configure the run rather than the simulated system. These can't be searched.
const RUN_KEYS: [&str; 7] = [
    "seed", "trials", "effort", "duration", "warmup", "sample", "limits",
];

/// A search for the lowest or highest value of a setting that passes all thresholds.
#[derive(Clone, Debug)]
pub struct Search {
    /// The setting as the user wrote it, such as `ttl` or `steps.2.keep`.
    pub setting: String,
    /// True to search for the lowest passing value, or false for the highest.
    pub minimize: bool,
    /// One series per system, variant, or sweep point.
    pub series: Vec<SearchSeries>,
}

/// The candidate values for one system, variant, or sweep point.
#[derive(Clone, Debug)]
pub struct SearchSeries {
    /// The label prefix shared by this series' cases. May be empty.
    pub label: String,
    /// The format for candidate values.
    pub scale: SettingScale,
    /// The starting value: the scenario's value if set, or else a default guess.
    pub start: SearchNumber,
    /// The candidate values loaded so far, in ascending order.
    pub points: Vec<SearchPoint>,
}

/// A numeric setting value in both text and parsed form.
#[derive(Clone, PartialEq, Debug)]
pub struct SearchNumber {
    /// The value in `--set` syntax, such as `29.8s`.
    pub text: String,
    /// The value in the base unit.
    pub number: f64,
    /// The base unit: `s`, `1/s`, `B`, or `1`.
    pub unit: &'static str,
}

/// A candidate value and the result of loading the scenario with it.
#[derive(Clone, Debug)]
pub struct SearchPoint {
    /// The candidate value.
    pub value: SearchNumber,
    /// The indices of the cases built from `value`, or why it was rejected.
    pub cases: Result<Range<usize>, String>,
    /// True if the value was rejected only because simulating it would take too long.
    pub is_too_large: bool,
    /// A hash of this point's cases, independent of the other candidates loaded alongside it.
    pub content: ContentHash,
}

/// A candidate value that the search passes to the loader.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SearchValue {
    /// An index into [`Search::series`].
    pub series: usize,
    /// The value in `--set` syntax.
    pub text: String,
}

impl Search {
    /// Returns the scenario key for this search's objective.
    pub(super) fn key(&self) -> &'static str {
        if self.minimize {
            "minimize"
        } else {
            "maximize"
        }
    }

    /// Returns the setting's last path segment, which is the name used in case labels.
    pub fn name(&self) -> &str {
        last_key(&self.setting)
    }

    /// Converts the search to a sweep axis with one value per case.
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

/// The setting that a case's objective minimizes or maximizes.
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
    /// Removes and parses the objective in `document` if it names a setting. Fails if that setting
    /// can't be searched, for example because one of the sweep `axes` already varies it.
    pub(super) fn take(
        document: &mut Document,
        axes: &[Axis],
    ) -> Result<Option<SearchVariable>, Diagnostic> {
        let Some((key, node)) = objective(document) else {
            return Ok(None);
        };
        // An objective that isn't a setting is validated later as a metric.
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

        // Dry-run an edit to reject values that can't be set individually, such as location
        // weights.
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

    /// Returns the distinct candidates for `series` in ascending order. If `values` is empty, the
    /// search is on its first step, so the only candidate is the starting value.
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

    /// Assigns `value` to the setting in `document` and returns the applied patch.
    pub(super) fn set(
        &self,
        value: &SearchNumber,
        document: &mut Document,
    ) -> Result<Patch, Diagnostics> {
        // Skip the edit if the scenario already has this value, so errors still point at the user's
        // source.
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

    /// Formats `value` for a case label, as in `ttl=30s`.
    pub(super) fn label(&self, value: &SearchNumber) -> String {
        format!("{}={}", last_key(&self.setting), value.text)
    }
}

/// Returns true if the scenario's objective is a metric rather than a setting.
pub(super) fn has_metric_objective(document: &Document) -> bool {
    objective(document).is_some_and(|(_, node)| setting_path(node, document).is_none())
}

/// Returns the objective's key (`minimize` or `maximize`) and value, or `None` unless exactly one
/// is set.
fn objective(document: &Document) -> Option<(&'static str, &Node)> {
    let lookup = |key| Some((key, document.get(key).filter(|node| !node.is_off())?));
    lookup("minimize").xor(lookup("maximize"))
}

/// Parses `objective` as a setting path without expanding abbreviations. Returns `None` if it
/// doesn't name a setting.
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

/// Returns the scale and starting value for the setting at `path`, guessing from its type if it's
/// unset. Returns `None` if there is no non-negative number to start from.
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
