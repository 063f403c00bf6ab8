//! The table `play`: settings that the playground shows as sliders. Results do not depend on it.

use crate::load::misspelt_tables::TableNames;
use crate::load::sweep::{Values, axes};
use crate::load::{CHOICES, failure};
use crate::spec::file::ScenarioFile;
use crate::text::{Diagnostic, Diagnostics, Document, Failure, Node, SourceRange};

/// The table.
pub(crate) const PLAY: &str = "play";
/// Maximum number of values of all settings.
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

/// Removes the table from a scenario and checks it. Later stages never see it, so it cannot change
/// results.
pub(crate) fn take_settings(document: &mut Document) -> Result<Vec<PlaySetting>, Failure> {
    match document.take(PLAY) {
        Some(table) if !table.is_off() => {
            settings(&table, document).map_err(|errors| failure(document, errors))
        }
        _ => Ok(Vec::new()),
    }
}

fn settings(table: &Node, document: &Document) -> Result<Vec<PlaySetting>, Diagnostics> {
    if table.as_table().is_none() {
        return Err(Diagnostic::at(
            "`play` must be a table of lists",
            table.span.clone(),
            EXAMPLE,
        )
        .into());
    }
    let settings = axes(table, MAX_VALUES)?;
    let count: usize = settings.iter().map(|setting| setting.values.len()).sum();
    if count as u64 > MAX_VALUES {
        let problem = format!("`play` has {count} values; the limit is {MAX_VALUES}");
        return Err(Diagnostic::at(problem, table.span.clone(), "use fewer values").into());
    }
    Diagnostics::check(
        settings
            .iter()
            .flat_map(|setting| errors(setting, document)),
    )?;
    let setting = |Values {
                       mut keys, values, ..
                   }| {
        Some(PlaySetting {
            path: keys.pop()?.0.clone(),
            values,
        })
    };
    Ok(settings.into_iter().filter_map(setting).collect())
}

/// The errors in the key and the values of a setting: each value must be possible in the scenario.
fn errors(setting: &Values, document: &Document) -> Vec<Diagnostic> {
    let [(path, place)] = &setting.keys[..] else {
        let problem = format!("`{}` has several keys; a slider changes one", setting.path);
        let place = setting
            .keys
            .first()
            .map_or(0..0, |(_, place)| place.clone());
        return vec![Diagnostic::at(problem, place, EXAMPLE)];
    };
    let with_value = |value| errors_with(document, path, place, value);
    setting.values.iter().flat_map(with_value).collect()
}

/// The errors that a value causes. Others belong to the scenario, which is checked later.
fn errors_with(
    document: &Document,
    path: &str,
    place: &SourceRange,
    value: &Node,
) -> Vec<Diagnostic> {
    let mut changed = document.clone();
    let checked = changed
        .set_value(path, place, value.clone(), CHOICES)
        .and_then(|()| TableNames::of(document).check(&changed))
        .and_then(|()| changed.deserialize::<ScenarioFile>(None).map(drop));
    let is_within = |inner: &SourceRange, outer: &SourceRange| {
        outer.start <= inner.start && inner.end <= outer.end
    };
    let is_own = |error: &Diagnostic| {
        let at = &error.primary.place;
        is_within(at, place) || is_within(at, &value.span)
    };
    checked.err().into_iter().flatten().filter(is_own).collect()
}
