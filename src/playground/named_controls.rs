//! The settings that a scenario names in its table `play`, with the values that it lists.

use super::controls::{Choice, Control, FAULT, controls, merged};
use edgelag_core::base::{Rate, Span};
use edgelag_scenario::text::{Document, Node, Value};
use edgelag_scenario::{PlaySetting, Scenario};

/// The value that removes a key.
const OFF: &str = "off";

/// The settings of a scenario: first those that it names, in its order, then others. Those that a
/// sweep changes are omitted.
pub(super) fn all_controls(scenario: &Scenario, text: &str) -> Vec<Control> {
    let Some(document) = merged(scenario, text) else {
        return Vec::new();
    };
    let mut found = controls(&document, text);
    let mut all = Vec::new();
    for setting in &scenario.play {
        let known = found
            .iter()
            .position(|control| control.path == setting.path);
        all.push(control(
            setting,
            &document,
            known.map(|at| found.remove(at)),
        ));
    }
    all.extend(found);
    all.retain(|control| scenario.axes.iter().all(|axis| axis.path != control.path));
    all
}

/// A control with the listed values and the present one.
fn control(setting: &PlaySetting, document: &Document, known: Option<Control>) -> Control {
    if let Some(switch) = known.as_ref().filter(|known| known.label == FAULT) {
        return Control {
            is_named: true,
            ..switch.clone()
        };
    }
    let unset = Node {
        place: 0..0,
        value: Value::String(OFF.to_owned()),
    };
    let present = document.get(&setting.path).unwrap_or(&unset);
    let choice = |value: &Node| Choice {
        label: text(value),
        value: value.to_inline(),
        size: size(setting, value),
    };
    let mut choices: Vec<Choice> = setting.values.iter().map(choice).collect();
    let present_size = size(setting, present);
    if choices.iter().all(|choice| choice.size != present_size) {
        choices.push(choice(present));
    }
    choices.sort_by(|a, b| a.size.total_cmp(&b.size));
    let at = choices
        .iter()
        .position(|choice| choice.size == present_size)
        .unwrap_or(0);
    let (label, of) = known.map_or_else(|| names(&setting.path), |known| (known.label, known.of));
    Control {
        path: setting.path.clone(),
        label,
        of,
        choices,
        at,
        is_named: true,
    }
}

/// The value as people read it.
fn text(value: &Node) -> String {
    match value.as_str() {
        Some(OFF) => "not set".to_owned(),
        Some(text) => text.to_owned(),
        None => value.to_inline(),
    }
}

/// The order of a value: numbers by size, other values as listed. A value that is not listed comes
/// first.
fn size(setting: &PlaySetting, value: &Node) -> f64 {
    if setting.values.iter().all(|value| number(value).is_some()) {
        return number(value).unwrap_or(-1.0);
    }
    let text = value.to_inline();
    setting
        .values
        .iter()
        .position(|listed| listed.to_inline() == text)
        .map_or(-1.0, |at| at as f64)
}

fn number(value: &Node) -> Option<f64> {
    let seconds = || value.deserialize::<Span>().ok().map(Span::as_secs_f64);
    let per_second = || value.deserialize::<Rate>().ok().map(Rate::as_per_second);
    value
        .deserialize::<f64>()
        .ok()
        .or_else(seconds)
        .or_else(per_second)
}

/// A label from the last part of a path, such as "Read repair", and the namespace, clients or fault
/// in it.
fn names(path: &str) -> (String, String) {
    let parts: Vec<&str> = path.split('.').collect();
    let last = parts
        .last()
        .copied()
        .unwrap_or_default()
        .replace('_', " ")
        .replace("ttl", "TTL");
    let mut letters = last.chars();
    let first = letters
        .next()
        .map(|letter| letter.to_uppercase().to_string());
    let label = first.unwrap_or_default() + letters.as_str();
    (label, parts.get(1).copied().unwrap_or_default().to_owned())
}
