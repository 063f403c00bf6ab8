//! A control and its choices, as the page gets them.

use serde::Serialize;

use edgelag_base::words::format_trimmed;
use edgelag_scenario::text::Node;

/// A setting with its possible values.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub(crate) struct Control {
    /// Its dotted key, as for `--set`.
    pub(super) path: String,
    pub(super) kind: ControlKind,
    pub(super) label: String,
    /// The name of the namespace, the clients or the fault that it belongs to; may be empty.
    pub(super) owner: String,
    /// In ascending order.
    pub(super) choices: Vec<Choice>,
    /// The position of the present value among the choices.
    pub(super) at: usize,
    /// Whether the scenario names it in its table `play`.
    pub(super) is_named: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum ControlKind {
    Slider,
    /// Its choices are off and on.
    Switch,
}

/// A possible value.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub(super) struct Choice {
    pub(super) label: String,
    /// The value in TOML.
    pub(super) value: String,
    /// Orders the choices. Those of the same size are the same, such as `60s` and `1min`.
    pub(super) size: f64,
}

impl Choice {
    /// A time or a rate, such as `10s`, which is a string in TOML.
    pub(super) fn quantity(text: &str, size: f64) -> Choice {
        Choice {
            label: with_space_before_unit(text),
            value: toml::Value::from(text).to_string(),
            size,
        }
    }

    pub(super) fn number(number: f64) -> Choice {
        Choice {
            label: decimal(number),
            value: decimal(number),
            size: number,
        }
    }

    /// Any value of a scenario.
    pub(super) fn of_node(node: &Node, size: f64) -> Choice {
        let label = match node.as_str() {
            Some(text) => with_space_before_unit(text),
            None => node.to_inline(),
        };

        Choice {
            label,
            value: node.to_inline(),
            size,
        }
    }
}

/// A number without rounding errors.
pub(super) fn decimal(number: f64) -> String {
    format_trimmed(number, 6)
}

/// `10 s` for `10s`, as answers write it. Rates and all other texts stay as they are.
fn with_space_before_unit(text: &str) -> String {
    let unit = text.trim_start_matches(|c: char| c.is_ascii_digit() || c == '.');
    let number = &text[..text.len() - unit.len()];

    let is_unit = !unit.is_empty() && unit.chars().all(|c| c.is_alphabetic() || c == '%');
    if number.is_empty() || !is_unit {
        return text.to_owned();
    }
    format!("{number} {unit}")
}
