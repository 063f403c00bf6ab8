//! The table `play`: settings that the playground shows as sliders. Results do not depend on it.

use super::PLAY;
use super::choices::CHOICES;
use super::misspelt_tables::TableNames;
use super::sweep::{SweptKey, WrittenAxis, read_axes};
use crate::spec::file::ScenarioFile;
use crate::text::{Diagnostic, Diagnostics, Document, LoadError, Node, SourceRange, TEXT_START};

/// Maximum number of values of all settings. The scenario is deserialized once for each.
const MAX_VALUES: u64 = 100;

const EXAMPLE: &str = "write \"namespace.NAME.cache.edge.ttl\" = [\"10s\", \"60s\"]";

/// A setting with the values to choose from.
#[derive(Clone, Debug)]
pub struct PlaySetting {
    /// The dotted key.
    pub path: String,
    /// The values, in the order of the text.
    pub values: Vec<Node>,
}

/// Removes the table `play` from a scenario, checks it, and returns its settings. Later stages
/// never see the table, so it cannot change results.
pub(super) fn take_play_settings(document: &mut Document) -> Result<Vec<PlaySetting>, LoadError> {
    match document.take(PLAY) {
        Some(table) if !table.is_off() => {
            read_settings(&table, document).map_err(|errors| document.failure(errors))
        }
        _ => Ok(Vec::new()),
    }
}

fn read_settings(table: &Node, document: &Document) -> Result<Vec<PlaySetting>, Diagnostics> {
    if table.as_table().is_none() {
        let message = "`play` must be a table of lists";
        return Err(Diagnostic::new_with_help(message, table.place.clone(), EXAMPLE).into());
    }

    // The table is written like a sweep.
    let axes = read_axes(table, MAX_VALUES)?;
    let count: usize = axes.iter().map(|axis| axis.values.len()).sum();
    if count as u64 > MAX_VALUES {
        let message = format!("`play` has {count} values; the limit is {MAX_VALUES}");
        return Err(
            Diagnostic::new_with_help(message, table.place.clone(), "use fewer values").into(),
        );
    }

    let mut settings = Vec::new();
    let mut errors = Vec::new();
    for axis in axes {
        let [key] = &axis.keys[..] else {
            errors.push(several_keys_error(&axis));
            continue;
        };
        for value in &axis.values {
            errors.extend(errors_caused_by(key, value, document));
        }
        settings.push(PlaySetting {
            path: key.path.clone(),
            values: axis.values,
        });
    }

    Diagnostics::check(errors)?;
    Ok(settings)
}

fn several_keys_error(axis: &WrittenAxis) -> Diagnostic {
    let message = format!("`{}` has several keys; a slider changes one", axis.path);
    let place = axis
        .keys
        .first()
        .map_or(TEXT_START, |key| key.place.clone());
    Diagnostic::new_with_help(message, place, EXAMPLE)
}

/// Tries one value of a slider, and returns the errors that point to its key or to that value.
/// Other errors belong to the scenario itself, which is checked later.
fn errors_caused_by(key: &SweptKey, value: &Node, document: &Document) -> Vec<Diagnostic> {
    let Err(errors) = check_value(key, value, document) else {
        return Vec::new();
    };

    errors
        .into_iter()
        .filter(|error| {
            let place = &error.primary.place;
            is_within(place, &key.place) || is_within(place, &value.place)
        })
        .collect()
}

/// Checks that the scenario can be deserialized with this value.
fn check_value(key: &SweptKey, value: &Node, document: &Document) -> Result<(), Diagnostics> {
    let mut changed = document.clone();
    changed.set_value(&key.path, &key.place, value.clone(), CHOICES)?;
    TableNames::of(document).check_created_tables(&changed)?;
    changed.deserialize::<ScenarioFile>()?;
    Ok(())
}

fn is_within(inner: &SourceRange, outer: &SourceRange) -> bool {
    outer.start <= inner.start && inner.end <= outer.end
}
