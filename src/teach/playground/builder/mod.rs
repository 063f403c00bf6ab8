//! The builder: controls that edit the text of a scenario.
//!
//! The text is the only state. Each request reads a [`Design`] from it, and each choice of a control
//! is another design. Choosing one writes only the keys that differ, so that comments and settings
//! without a control survive.

mod controls;
mod design;
mod edit;

use itertools::Itertools;
use serde::{Deserialize, Serialize};

use edgelag_model::topology::{self, Location};
use edgelag_scenario::Scenario;

use super::error::RequestError;
use super::scenario_text::ScenarioText;
pub(super) use controls::Control;
use design::{Design, Fault};

/// The scenario that the page opens with.
pub(super) const START: &str = include_str!("start.toml");

/// The cities that the builder offers, from west to east.
const CITIES: [&str; 10] = [
    "SJC", "IAD", "GRU", "LHR", "FRA", "JNB", "BOM", "SIN", "NRT", "SYD",
];

/// A click on a control.
#[derive(Debug, Deserialize)]
pub(super) struct Change {
    #[serde(flatten)]
    scenario: ScenarioText,
    /// The label of the control.
    control: String,
    /// The label of a choice, or a number.
    choice: String,
}

/// The scenario after a change.
#[derive(Debug, Serialize)]
pub(super) struct Changed {
    text: String,
}

/// The locations that the map shows even if they are empty.
pub(super) fn cities() -> Vec<Location> {
    CITIES
        .into_iter()
        .filter_map(topology::find)
        .map(Location::from)
        .collect()
}

/// The controls for a scenario and its text; none unless it has one case with one namespace.
pub(super) fn controls(scenario: &Scenario, text: &str) -> Vec<Control> {
    let design = Design::read(scenario, text);
    design.map_or_else(Vec::new, |it| controls::controls(&it, &scenario.cases[0]))
}

/// Applies a choice.
///
/// # Errors
/// The choice does not exist, is disabled, or would make the scenario invalid.
pub(super) fn change(change: &Change) -> Result<Changed, RequestError> {
    let Change {
        scenario,
        control,
        choice,
    } = change;
    let unknown = || RequestError::UnknownChoice {
        control: control.clone(),
    };

    let loaded = scenario.load()?;
    let old = Design::read(&loaded, &scenario.text).ok_or_else(unknown)?;
    let all = controls::controls(&old, &loaded.cases[0]);
    let control = all
        .iter()
        .find(|it| it.label == control)
        .ok_or_else(unknown)?;
    let mut new = control.choose(choice, &old)?;

    let write = |design: &Design| {
        let text = edit::rewrite(&scenario.text, &old.settings(), &design.settings())
            .ok_or_else(unknown)?;
        match (ScenarioText {
            text: text.clone(),
            ..scenario.clone()
        })
        .load()
        {
            Ok(loaded) => Ok((text, loaded)),
            Err(error) => Err(RequestError::Impossible(
                (&error.diagnostics)
                    .into_iter()
                    .map(|it| &it.message)
                    .join("; "),
            )),
        }
    };

    // What a fault can strike depends on the locations that the rest of the change leaves.
    if let Some(fault) = new.fault.take() {
        let (_, healthy) = write(&new)?;
        let mut possible = Fault::all(&healthy.cases[0]).into_iter();
        new.fault = possible.find(|it| it.label == fault.label);
    }

    let (text, _) = write(&new)?;
    Ok(Changed { text })
}
