//! The keys that a sweep varies, with their values as numbers.

use crate::text::{Node, Value, parse_quantity};
use edgelag_core::base::{Bytes, Rate, Span};
use edgelag_core::case::Axis;

/// The axis of a swept key.
pub(crate) fn axis(path: &str, name: &str, values: Vec<String>, nodes: &[Node]) -> Axis {
    let numbers: Option<Vec<(f64, &'static str)>> = nodes.iter().map(number).collect();
    let numbers = numbers.unwrap_or_default();
    let unit = numbers.first().map_or("1", |(_, unit)| unit);
    let same_unit = numbers.iter().all(|(_, other)| *other == unit);
    let numbers = if same_unit {
        numbers.into_iter().map(|(number, _)| number).collect()
    } else {
        Vec::new()
    };
    Axis {
        path: path.to_owned(),
        name: name.to_owned(),
        values,
        numbers,
        unit,
    }
}

/// A value in its base unit.
pub(crate) fn number(node: &Node) -> Option<(f64, &'static str)> {
    match &node.value {
        Value::Integer(number) => Some((*number as f64, "1")),
        Value::Float(number) => Some((*number, "1")),
        Value::String(text) => {
            let percent = text
                .trim()
                .strip_suffix('%')
                .and_then(|number| number.trim().parse::<f64>().ok());
            percent
                .map(|percent| (percent / 100.0, "1"))
                .or_else(|| {
                    parse_quantity(text)
                        .ok()
                        .map(|span: Span| (span.as_secs_f64(), "s"))
                })
                .or_else(|| {
                    parse_quantity(text)
                        .ok()
                        .map(|rate: Rate| (rate.as_per_second(), "1/s"))
                })
                .or_else(|| {
                    parse_quantity(text)
                        .ok()
                        .map(|bytes: Bytes| (bytes.as_u64() as f64, "B"))
                })
        }
        _ => None,
    }
}
