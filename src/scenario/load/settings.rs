//! Changes from outside the scenario text, such as `--set horizon=60s`.

use edgelag_base::Problem;

use super::base::remove_switched_off_cases;
use super::choices::CHOICES;
use super::goal_keys::{MAXIMISE, MINIMISE, REQUIRE, remove_replaced_objective};
use super::misspelt_tables::TableNames;
use super::short_keys::{full_paths, path_of_missing_key, to_path};
use super::sweep::{swept_paths, unquoted_keys};
use super::traffic_forms::remove_traffic_replaced_by;
use super::{COMPARE, VARIANTS, regions, vary};
use crate::text::{Diagnostic, Diagnostics, Document, LoadError, escape, split_assignment};

/// A change that overrides values of a scenario.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Setting {
    /// Where it comes from, such as `--set` or `--seed`. Messages show this as its file name.
    pub origin: String,
    /// The text `key.path=value`. The value is TOML, but a plain string needs no quotes. The end of
    /// the path is enough if only one key of the scenario has it.
    pub(crate) assignment: String,
    pub(super) kind: SettingKind,
}

/// How the text of a setting is read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SettingKind {
    /// `key=value`.
    Value,
    /// `key=value,value,…`: a case for each value.
    Values,
    /// `place,place,…`: where the replicas are.
    Regions,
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

    /// The option `--vary`: a case for each value of `key=value,value,…`. It replaces an axis of the
    /// scenario's sweep that varies the same key. Two such settings must not vary the same key.
    pub fn vary(assignment: impl Into<String>) -> Setting {
        Setting {
            kind: SettingKind::Values,
            ..Setting::new("--vary", assignment)
        }
    }

    /// The option `--regions`: moves the replicas of all namespaces to these places.
    pub fn regions(places: &[String]) -> Setting {
        Setting {
            kind: SettingKind::Regions,
            ..Setting::new("--regions", places.join(","))
        }
    }

    /// The same change with the full paths that its key has in a document. Errors are reported when
    /// it is applied.
    pub(super) fn with_full_paths(&self, document: &Document) -> Vec<Setting> {
        let Some((written, value)) = split_assignment(&self.assignment) else {
            return Vec::new();
        };
        let paths = self.paths(written, document).unwrap_or_default();
        let with_path = |path| Setting {
            assignment: format!("{path}={value}"),
            ..self.clone()
        };
        paths.iter().map(with_path).collect()
    }

    fn paths(&self, written: &str, document: &Document) -> Result<Vec<String>, Problem> {
        if self.kind == SettingKind::Values
            && let Some(paths) = vary::keys_of_named_axis(written, document)
        {
            return Ok(paths);
        }
        full_paths(written, document)
    }

    /// Whether it changes which variants or systems are compared, or the edits of a variant.
    fn defines_comparison(&self) -> bool {
        let first_key = self.assignment.split(['.', '=']).next().unwrap_or_default();
        self.kind == SettingKind::Value && matches!(first_key.trim(), VARIANTS | COMPARE)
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

/// What to do with a short key that a document does not have.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum MissingKey {
    /// It becomes a new key, which is then reported as unknown, with similar keys.
    Report,
    /// The setting is left out: it is meant for another side of a comparison.
    Skip,
}

/// What the user should know about applied settings.
#[derive(Default)]
pub(super) struct Applied {
    pub(super) notes: Vec<String>,
    /// The settings that were left out, see [`MissingKey::Skip`].
    pub(super) skipped: Vec<Setting>,
}

/// Applies settings in their order, and checks that they name existing namespaces, clients, faults
/// and sites.
pub(super) fn apply_settings(
    document: &mut Document,
    settings: &[Setting],
) -> Result<Applied, LoadError> {
    apply_settings_with(document, settings, MissingKey::Report)
}

/// As [`apply_settings`], with a choice for short keys that the document does not have.
pub(super) fn apply_settings_with(
    document: &mut Document,
    settings: &[Setting],
    missing_key: MissingKey,
) -> Result<Applied, LoadError> {
    let names_before = TableNames::of(document);

    let mut applied = Applied::default();
    let mut varied = vary::VariedKeys::default();
    let mut errors = Vec::new();
    for setting in settings {
        let Setting {
            origin,
            assignment,
            kind,
        } = setting;

        if *kind == SettingKind::Regions {
            match regions::move_replicas(document, origin, assignment) {
                Ok(notes) => applied.notes.extend(notes),
                Err(more) => errors.extend(more),
            }
            continue;
        }

        let Some((written, value)) = split_assignment(assignment) else {
            let expected = match kind {
                SettingKind::Values => "expected `key=value,value,…`",
                _ => "expected `key.path=value`",
            };
            let error = Diagnostic::unlabelled(expected, 0..assignment.len());
            return Err(LoadError::in_text(origin, assignment, error));
        };
        let fail = |problem| {
            let error = Diagnostic::from_problem(problem, 0..written.len());
            LoadError::in_text(origin, assignment, error)
        };
        let mut paths = setting.paths(written, document).map_err(fail)?;
        if paths.is_empty() {
            if missing_key == MissingKey::Skip {
                applied.skipped.push(setting.clone());
                continue;
            }
            paths.push(path_of_missing_key(written, document).map_err(fail)?);
        }

        if *kind == SettingKind::Values {
            varied.add(&paths, assignment).map_err(fail)?;
        }

        remove_replaced_objective(document, written.trim());
        let result = match kind {
            SettingKind::Values => vary::add_axis(document, origin, written, &paths, value),
            _ => assign(document, origin, &paths, value, &varied),
        };
        errors.extend(result.err().into_iter().flatten());
    }

    Diagnostics::check(errors)
        .and_then(|()| names_before.check_created_tables(document))
        .and_then(|()| names_before.check_switched_off_tables(document))
        .map_err(|errors| document.failure(errors))?;

    remove_switched_off_cases(document);
    Ok(applied)
}

fn assign(
    document: &mut Document,
    origin: &str,
    paths: &[String],
    value: &str,
    varied: &vary::VariedKeys,
) -> Result<(), Diagnostics> {
    for path in paths {
        document.apply_assignment(path, value, origin, CHOICES)?;
        remove_traffic_replaced_by(document, path);
        vary::remove_swept_keys_fixed_by(path, varied, document)?;
    }
    Ok(())
}

/// Warnings about settings whose key another setting varies, or is inside a swept table.
pub(super) fn ignored_setting_warnings(document: &Document, settings: &[Setting]) -> Vec<String> {
    let assignments = settings
        .iter()
        .filter(|setting| setting.kind == SettingKind::Value)
        .flat_map(|setting| setting.with_full_paths(document));

    let swept = swept_paths(document);
    let mut warnings = Vec::new();
    for Setting { assignment, .. } in assignments {
        if let Some((path, _)) = split_assignment(&assignment)
            && let Some(keys) = unquoted_keys(path)
            && let Some(replaced) = swept.iter().find(|swept| keys.starts_with(swept))
        {
            let reason = if *replaced == keys {
                "another option varies it".to_owned()
            } else {
                format!("the sweep replaces all of `{}`", escape(&to_path(replaced)))
            };
            warnings.push(format!(
                "the value of `{}` has no effect, because {reason}",
                escape(path.trim())
            ));
        }
    }
    warnings
}
