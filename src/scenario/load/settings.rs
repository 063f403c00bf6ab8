//! Changes from outside the scenario text, such as `--set duration=60s`.

use itertools::Itertools;

use super::patch::{Edit, Patch};
use super::placements::Shortlist;
use super::search::SearchValue;
use super::sweep::AxisSource;
use crate::text::{Diagnostic, Diagnostics, Document, LoadError, Node, Value, split_assignment};

/// A change that overrides values of a scenario.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Setting {
    /// Where it comes from, such as `--set` or `--seed`. Messages show this as its file name.
    pub origin: String,
    /// The text `key.path=value`. The value is TOML, but a plain string needs no quotes. The end of
    /// the path is enough if only one key of the scenario has it.
    assignment: String,
    kind: SettingKind,
}

/// How the text of a setting is read.
#[derive(Clone, Debug, PartialEq, Eq)]
enum SettingKind {
    /// `require=[…]`, which adds to the thresholds of the scenario.
    Thresholds,
    /// `key=value`.
    Value,
    /// `key=value,value,…`: a case for each value.
    Values,
    /// `location,location,…`: where the replicas are.
    Regions,
    /// A value for the series of a search at this position.
    SearchValue(usize),
    /// The placements of a search. It has no text.
    Shortlist(Shortlist),
}

impl Setting {
    /// An assignment that messages attribute to `origin`.
    pub fn new(origin: impl Into<String>, assignment: impl Into<String>) -> Setting {
        Setting {
            origin: origin.into(),
            assignment: assignment.into(),
            kind: SettingKind::Value,
        }
    }

    /// An assignment of the option `--set`.
    pub fn from_set(assignment: impl Into<String>) -> Setting {
        Setting::new("--set", assignment)
    }

    /// The thresholds of the option `--require`. They add to those of the scenario.
    pub fn require(thresholds: &[String]) -> Setting {
        Setting {
            kind: SettingKind::Thresholds,
            ..Setting::for_option("require", &toml::Value::from(thresholds.to_vec()))
        }
    }

    /// The objective of the option `--minimize`. It replaces that of the scenario.
    pub fn minimize(metric: &str) -> Setting {
        Setting::for_option("minimize", &toml::Value::from(metric))
    }

    /// The objective of the option `--maximize`. It replaces that of the scenario.
    pub fn maximize(metric: &str) -> Setting {
        Setting::for_option("maximize", &toml::Value::from(metric))
    }

    /// The metrics of the option `--show`. They replace those of the scenario.
    pub fn show(metrics: &[String]) -> Setting {
        Setting::for_option("show", &toml::Value::from(metrics.to_vec()))
    }

    /// The assignment of an option that has the name of its key.
    fn for_option(key: &str, value: &toml::Value) -> Setting {
        Setting::new(format!("--{key}"), format!("{key}={value}"))
    }

    /// The option `--vary`: a case for each value of `key=value,value,…`. It replaces an axis of
    /// the scenario's sweep that varies the same key. Two such settings must not vary the same key.
    pub fn vary(assignment: impl Into<String>) -> Setting {
        Setting {
            kind: SettingKind::Values,
            ..Setting::new("--vary", assignment)
        }
    }

    /// The option `--on`, which is short for `--vary system=…`.
    pub fn on(systems: &[impl AsRef<str>]) -> Setting {
        let mut values = systems.iter().map(|name| toml::Value::from(name.as_ref()));
        Setting {
            kind: SettingKind::Values,
            ..Setting::new("--on", format!("system={}", values.join(",")))
        }
    }

    /// A value that a search tries. With any such setting, a scenario has only the cases of these.
    pub fn from_search(value: &SearchValue) -> Setting {
        Setting {
            kind: SettingKind::SearchValue(value.series),
            ..Setting::new("the search", &value.text)
        }
    }

    /// The placements that a scenario with [`Placements`](super::Placements) has as its cases.
    pub fn from_shortlist(shortlist: &Shortlist) -> Setting {
        Setting {
            kind: SettingKind::Shortlist(shortlist.clone()),
            ..Setting::new("the search", "")
        }
    }

    pub(super) fn search_value(&self) -> Option<SearchValue> {
        let SettingKind::SearchValue(series) = self.kind else {
            return None;
        };
        let text = self.assignment.clone();
        Some(SearchValue { series, text })
    }

    /// The option `--regions`: moves the replicas of all namespaces to these locations.
    pub fn regions(regions: &[String]) -> Setting {
        Setting {
            kind: SettingKind::Regions,
            ..Setting::new("--regions", regions.join(","))
        }
    }
}

/// The parsed settings of a run.
#[derive(Default)]
pub(super) struct Flags<'s> {
    /// The values that all cases get.
    pub(super) set: Patch,
    /// The keys that get one value per case.
    pub(super) vary: Vec<AxisSource>,
    /// The list of thresholds that all cases get besides their own.
    pub(super) thresholds: Option<Node>,
    /// The origin and the text of `--regions`.
    pub(super) regions: Option<(&'s str, &'s str)>,
    pub(super) shortlist: Shortlist,
}

impl<'s> Flags<'s> {
    /// Parses the settings. Their texts join the `document`.
    pub(super) fn parse(
        settings: &'s [Setting],
        document: &mut Document,
    ) -> Result<Flags<'s>, LoadError> {
        let mut flags = Flags::default();
        let mut errors = Vec::new();
        for setting in settings {
            let origin = &setting.origin;
            match &setting.kind {
                SettingKind::Value => {
                    let (key, value) = setting.split("key=value")?;
                    match document.parse_assignment(origin, key, value) {
                        Ok((path, value)) => flags.set.edits.push(Edit { path, value }),
                        Err(parse_errors) => errors.extend(parse_errors),
                    }
                }
                SettingKind::Thresholds => {
                    let (key, value) = setting.split("require=[…]")?;
                    match document.parse_assignment(origin, key, value) {
                        Ok((_, thresholds)) => flags.thresholds = Some(thresholds),
                        Err(parse_errors) => errors.extend(parse_errors),
                    }
                }
                SettingKind::Values => flags.vary.push(setting.parse_axis(document)?),
                SettingKind::Regions => flags.regions = Some((origin, &setting.assignment)),
                SettingKind::Shortlist(shortlist) => flags.shortlist = shortlist.clone(),
                SettingKind::SearchValue(_) => {}
            }
        }

        Diagnostics::check(errors).map_err(|errors| document.load_error(errors))?;
        Ok(flags)
    }
}

impl Setting {
    /// The key and the value. `form` describes the assignment for the error.
    fn split(&self, syntax: &str) -> Result<(&str, &str), LoadError> {
        let text = &self.assignment;
        split_assignment(text).ok_or_else(|| {
            let error = Diagnostic::unlabeled(format!("expected `{syntax}`"), 0..text.len());
            LoadError::in_text(&self.origin, text, error)
        })
    }

    fn parse_axis(&self, document: &mut Document) -> Result<AxisSource, LoadError> {
        let (key, values) = self.split("key=value,value,…")?;
        let list = document
            .parse_list(&self.origin, &format!("{key}="), values)
            .map_err(|errors| document.load_error(errors))?;

        let values = match &list.items[..] {
            [only] if super::sweep::is_expandable(only) => only.clone(),
            _ => Node {
                span: list.span,
                value: Value::Array(list.items),
            },
        };
        let start = list.prefix_span.start;
        Ok(AxisSource {
            key: key.trim().to_owned(),
            key_span: start..start + key.len(),
            values,
        })
    }
}
