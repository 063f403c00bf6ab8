//! The settings of a scenario that the page shows as sliders and switches.

mod control;
mod listed;
mod usual;

pub(crate) use control::Control;

use edgelag_scenario::Scenario;
use edgelag_scenario::text::Document;

/// The controls of a scenario: first those that its table `play` names, in that order, then the
/// usual ones. `text` is that of the page.
pub(crate) fn controls(scenario: &Scenario, text: &str) -> Vec<Control> {
    // Variants have a merged text each; then the text of the page is all that they share.
    let merged = if scenario.merged_toml.is_empty() {
        text
    } else {
        &scenario.merged_toml
    };
    let Ok(document) = Document::parse("", merged) else {
        return Vec::new();
    };

    let mut others = usual::controls(&document, text);
    let mut controls = Vec::new();
    for setting in &scenario.play {
        let position = others.iter().position(|other| other.path == setting.path);
        let usual = position.map(|position| others.remove(position));
        controls.push(listed::control(setting, &document, usual));
    }
    controls.extend(others);

    // A sweep would override the slider.
    controls.retain(|control| scenario.axes.iter().all(|axis| axis.path != control.path));
    controls
}
