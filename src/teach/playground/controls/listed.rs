//! The settings that a scenario names in its table `play`, with the values that it lists.

use edgelag_base::{Rate, Span};
use edgelag_scenario::PlaySetting;
use edgelag_scenario::text::{Document, Node, Value};

use super::control::{Choice, Control, ControlKind};

/// The value that removes a key.
const OFF: &str = "off";

/// The size of a value that has no place among the listed ones. It comes first.
const UNLISTED: f64 = -1.0;

/// A control with the listed values and the present one. It keeps the name that it has as a `usual`
/// control.
pub(super) fn control(
    setting: &PlaySetting,
    document: &Document,
    usual: Option<Control>,
) -> Control {
    let (label, owner) = match usual {
        Some(mut switch) if switch.kind == ControlKind::Switch => {
            switch.is_named = true;
            return switch;
        }
        Some(slider) => (slider.label, slider.owner),
        None => (label(&setting.path, document), owner(&setting.path)),
    };

    let mut choices = Vec::new();
    for value in &setting.values {
        choices.push(choice(setting, value));
    }
    choices.sort_by(|a, b| a.size.total_cmp(&b.size));

    let unset = Node {
        place: 0..0,
        value: Value::String(OFF.to_owned()),
    };
    let present = choice(setting, document.get(&setting.path).unwrap_or(&unset));
    let at = choices.partition_point(|choice| choice.size < present.size);
    if choices.get(at).is_none_or(|it| it.size > present.size) {
        choices.insert(at, present);
    }

    Control {
        path: setting.path.clone(),
        kind: ControlKind::Slider,
        label,
        owner,
        choices,
        at,
        is_named: true,
    }
}

fn choice(setting: &PlaySetting, value: &Node) -> Choice {
    let mut choice = Choice::of_node(value, size(setting, value));
    if value.as_str() == Some(OFF) {
        "not set".clone_into(&mut choice.label);
    }
    choice
}

/// Numbers are ordered by their size, other values as they are listed.
fn size(setting: &PlaySetting, value: &Node) -> f64 {
    if setting.values.iter().all(|listed| number(listed).is_some()) {
        return number(value).unwrap_or(UNLISTED);
    }

    let text = value.to_inline();
    let mut listed = setting.values.iter();
    match listed.position(|listed| listed.to_inline() == text) {
        Some(position) => position as f64,
        None => UNLISTED,
    }
}

/// A plain number, a time in seconds, or a rate per second.
fn number(value: &Node) -> Option<f64> {
    if let Ok(number) = value.deserialize::<f64>() {
        return Some(number);
    }
    if let Ok(time) = value.deserialize::<Span>() {
        return Some(time.as_secs_f64());
    }
    value.deserialize::<Rate>().ok().map(Rate::as_per_second)
}

/// A label from the end of a path, such as "Read repair" for `read_repair`.
fn label(path: &str, document: &Document) -> String {
    let keys: Vec<&str> = path.split('.').collect();
    match keys[..] {
        [.., "steps", step, "after"] => {
            let read = format!("{}read", path.trim_end_matches("after"));
            match document.get(&read) {
                Some(_) => format!("Wait before the read (step {step})"),
                None => format!("Wait before step {step}"),
            }
        }
        [.., "steps", _, "keep"] => "Old versions are kept for".to_owned(),
        [.., "lag"] => "Replica lag".to_owned(),
        [.., last] => capitalised(&last.replace('_', " ").replace("ttl", "TTL")),
        [] => String::new(),
    }
}

fn capitalised(text: &str) -> String {
    let mut letters = text.chars();
    let first = letters.next().into_iter().flat_map(char::to_uppercase);
    first.chain(letters).collect()
}

/// The name in a path such as `namespace.NAME.timeout`.
fn owner(path: &str) -> String {
    path.split('.').nth(1).unwrap_or_default().to_owned()
}
