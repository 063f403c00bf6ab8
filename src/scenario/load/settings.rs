//! Assignments from outside the scenario text, such as `--set horizon=60s`.

use super::base::CHOICES;
use super::goal_keys::{MAXIMISE, MINIMISE, REQUIRE, remove_replaced_objective};
use super::misspelt_tables::TableNames;
use super::traffic_forms::remove_traffic_replaced_by;
use super::{COMPARE, VARIANTS};
use crate::text::{Diagnostic, Diagnostics, Document, LoadError, split_assignment};

/// An assignment that overrides a value of a scenario.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Setting {
    /// Where it comes from, such as `--set` or `--seed`. Messages show this as its file name.
    pub origin: String,
    /// The text `key.path=value`. The value is TOML, but a plain string needs no quotes.
    pub assignment: String,
}

impl Setting {
    /// An assignment that messages attribute to `origin`.
    pub fn new(origin: impl Into<String>, assignment: impl Into<String>) -> Setting {
        Setting {
            origin: origin.into(),
            assignment: assignment.into(),
        }
    }

    /// An assignment of the option `--set`.
    pub fn from_set(assignment: impl Into<String>) -> Setting {
        Setting::new("--set", assignment)
    }

    /// The goals of the option `--require`. They replace those of the scenario.
    pub fn require(goals: &[String]) -> Setting {
        Setting::of_option(REQUIRE, &toml::Value::from(goals.to_vec()))
    }

    /// The objective of the option `--minimise`. It replaces that of the scenario.
    pub fn minimise(figure: &str) -> Setting {
        Setting::of_option(MINIMISE, &toml::Value::from(figure))
    }

    /// The objective of the option `--maximise`. It replaces that of the scenario.
    pub fn maximise(figure: &str) -> Setting {
        Setting::of_option(MAXIMISE, &toml::Value::from(figure))
    }

    /// The assignment of an option that has the name of its key.
    fn of_option(key: &str, value: &toml::Value) -> Setting {
        Setting::new(format!("--{key}"), format!("{key}={value}"))
    }

    /// Whether it changes which variants or systems are compared, or the edits of a variant.
    fn defines_comparison(&self) -> bool {
        let first_key = self.assignment.split(['.', '=']).next().unwrap_or_default();
        matches!(first_key.trim(), VARIANTS | COMPARE)
    }
}

/// Applies the settings that change the tables `variant` or `compare`, and returns the remaining
/// settings. The caller applies the remaining settings later: to the scenario, or to each variant
/// or system after its own edits.
pub(super) fn apply_comparison_settings(
    document: &mut Document,
    settings: &[Setting],
) -> Result<Vec<Setting>, LoadError> {
    let (comparison_settings, remaining): (Vec<Setting>, Vec<Setting>) = settings
        .iter()
        .cloned()
        .partition(Setting::defines_comparison);

    apply_settings(document, &comparison_settings)?;
    Ok(remaining)
}

/// Applies settings in their order, and checks that they name existing namespaces, clients, faults
/// and sites.
pub(super) fn apply_settings(
    document: &mut Document,
    settings: &[Setting],
) -> Result<(), LoadError> {
    let names_before = TableNames::of(document);

    let mut errors = Vec::new();
    for Setting { origin, assignment } in settings {
        let Some((path, value)) = split_assignment(assignment) else {
            let error = Diagnostic::unlabelled("expected `key.path=value`", 0..assignment.len());
            return Err(LoadError::in_text(origin, assignment, error));
        };
        remove_replaced_objective(document, path.trim());
        match document.apply_assignment(path, value, origin, CHOICES) {
            Ok(()) => remove_traffic_replaced_by(document, path),
            Err(more) => errors.extend(more),
        }
    }

    Diagnostics::check(errors)
        .and_then(|()| names_before.check_created_tables(document))
        .and_then(|()| names_before.check_switched_off_tables(document))
        .map_err(|errors| document.failure(errors))
}
