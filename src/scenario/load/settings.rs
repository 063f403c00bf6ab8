//! Scenario overrides from outside the TOML file, such as `--set duration=60s`.

use itertools::Itertools;

use super::patch::{Edit, Patch};
use super::placements::Shortlist;
use super::search::SearchValue;
use super::sweep::AxisSource;
use crate::text::{Diagnostic, Diagnostics, Document, LoadError, Node, Value, split_assignment};

/// A scenario override from a command-line flag or a search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Setting {
    /// The override's source, such as `--set` or `--seed`. Diagnostics show it in place of a file
    /// name.
    pub origin: String,
    /// The unparsed text, typically `key.path=value`. The value is TOML, with quotes optional for
    /// plain strings. The path may be shortened to any unambiguous suffix.
    assignment: String,
    kind: SettingKind,
}

/// Determines how a setting's text is parsed.
#[derive(Clone, Debug, PartialEq, Eq)]
enum SettingKind {
    /// `require=[…]`: thresholds to append to the scenario's.
    Thresholds,
    /// `key=value`.
    Value,
    /// `key=value,value,…`: one case per value.
    Values,
    /// `location,location,…`: new replica locations.
    Regions,
    /// A candidate value for the search series with this index.
    SearchValue(usize),
    /// Candidate placements from a search. `assignment` is ignored.
    Shortlist(Shortlist),
}

impl Setting {
    /// Creates a `key=value` override that diagnostics attribute to `origin`.
    pub fn new(origin: impl Into<String>, assignment: impl Into<String>) -> Setting {
        Setting {
            origin: origin.into(),
            assignment: assignment.into(),
            kind: SettingKind::Value,
        }
    }

    /// Creates a `--set key=value` override.
    pub fn from_set(assignment: impl Into<String>) -> Setting {
        Setting::new("--set", assignment)
    }

    /// Creates a `--require` setting, which adds `thresholds` to the scenario's own.
    pub fn require(thresholds: &[String]) -> Setting {
        Setting {
            kind: SettingKind::Thresholds,
            ..Setting::for_option("require", &toml::Value::from(thresholds.to_vec()))
        }
    }

    /// Creates a `--minimize` setting, which replaces the scenario's objective.
    pub fn minimize(metric: &str) -> Setting {
        Setting::for_option("minimize", &toml::Value::from(metric))
    }

    /// Creates a `--maximize` setting, which replaces the scenario's objective.
    pub fn maximize(metric: &str) -> Setting {
        Setting::for_option("maximize", &toml::Value::from(metric))
    }

    /// Creates a `--show` setting, which replaces the scenario's list of displayed metrics.
    pub fn show(metrics: &[String]) -> Setting {
        Setting::for_option("show", &toml::Value::from(metrics.to_vec()))
    }

    /// Creates an override for a flag named after the scenario key it sets.
    fn for_option(key: &str, value: &toml::Value) -> Setting {
        Setting::new(format!("--{key}"), format!("{key}={value}"))
    }

    /// Creates a `--vary key=value,value,…` setting, which produces one case per value. It replaces
    /// any sweep axis over the same key. Loading fails if two settings vary the same key.
    pub fn vary(assignment: impl Into<String>) -> Setting {
        Setting {
            kind: SettingKind::Values,
            ..Setting::new("--vary", assignment)
        }
    }

    /// Creates an `--on` setting, which is shorthand for `--vary system=…`.
    pub fn on(systems: &[impl AsRef<str>]) -> Setting {
        let mut values = systems.iter().map(|name| toml::Value::from(name.as_ref()));
        Setting {
            kind: SettingKind::Values,
            ..Setting::new("--on", format!("system={}", values.join(",")))
        }
    }

    /// Creates a setting for one search candidate. If any candidates are given, the loader builds
    /// cases only for them.
    pub fn from_search(value: &SearchValue) -> Setting {
        Setting {
            kind: SettingKind::SearchValue(value.series),
            ..Setting::new("the search", &value.text)
        }
    }

    /// Creates a setting that selects which of a scenario's [`Placements`](super::Placements)
    /// become cases.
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

    /// Creates a `--regions` setting, which moves replicas to `regions`.
    pub fn regions(regions: &[String]) -> Setting {
        Setting {
            kind: SettingKind::Regions,
            ..Setting::new("--regions", regions.join(","))
        }
    }
}

/// A run's overrides, parsed and grouped by kind.
#[derive(Default)]
pub(super) struct Flags<'s> {
    /// Edits applied to every case.
    pub(super) set: Patch,
    /// Axes from `--vary` and `--on`.
    pub(super) vary: Vec<AxisSource>,
    /// The `--require` array, appended to every case's thresholds.
    pub(super) thresholds: Option<Node>,
    /// The `--regions` override, as (source label for diagnostics, unparsed location list).
    pub(super) regions: Option<(&'s str, &'s str)>,
    pub(super) shortlist: Shortlist,
}

impl<'s> Flags<'s> {
    /// Parses `settings` and adds their text to `document`'s source map for diagnostics.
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
    /// Splits the assignment into key and value. On failure, the error shows `syntax` as the
    /// expected format.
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
