//! The table `play`: settings that the playground shows as sliders. Results do not depend on it.

use super::sweep::{Axis, read_axes};
use crate::spec::file::ScenarioFile;
use crate::text::{Diagnostic, Diagnostics, Document, Node, SourceRange, dotted};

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

/// Reads the table `play`, and checks it against the finished `document` of its scenario.
pub(super) fn read_settings(
    table: &Node,
    document: &Document,
) -> Result<Vec<PlaySetting>, Diagnostics> {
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
    for mut axis in axes {
        axis.resolve_keys(document.root())?;
        let [key] = &axis.keys[..] else {
            let message = format!("`{}` has several keys; a slider changes one", axis.path);
            errors.push(Diagnostic::new_with_help(message, axis.place, EXAMPLE));
            continue;
        };
        for value in &axis.values {
            errors.extend(errors_caused_by(&axis, value, document));
        }
        settings.push(PlaySetting {
            path: dotted(key),
            values: axis.values,
        });
    }

    Diagnostics::check(errors)?;
    Ok(settings)
}

/// Tries one value of a slider, and returns the errors that point to its key or to that value.
/// Other errors belong to the scenario itself, which is checked later.
fn errors_caused_by(axis: &Axis, value: &Node, document: &Document) -> Vec<Diagnostic> {
    let Err(errors) = check_value(axis, value, document) else {
        return Vec::new();
    };

    errors
        .into_iter()
        .filter(|error| {
            let place = &error.primary.place;
            is_within(place, &axis.place) || is_within(place, &value.place)
        })
        .collect()
}

/// Checks that the scenario can be deserialized with this value.
fn check_value(axis: &Axis, value: &Node, document: &Document) -> Result<(), Diagnostics> {
    let mut changed = document.clone();
    axis.patch(value).apply(changed.root_mut())?;
    changed
        .deserialize::<ScenarioFile>()
        .map_err(|errors| super::misspelt_tables::suggest_names(errors, &changed))?;
    Ok(())
}

fn is_within(inner: &SourceRange, outer: &SourceRange) -> bool {
    outer.start <= inner.start && inner.end <= outer.end
}
