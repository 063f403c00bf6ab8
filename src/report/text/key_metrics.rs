//! How values of the key metrics are written.

use super::format::{dollars, percent, seconds, short};
use edgelag_core::case::MetricName;

pub(crate) use edgelag_core::case::{KEY_METRICS, KeyMetric, QuantityKind};

/// Formats values of this quantity.
pub(crate) fn format_quantity(quantity: QuantityKind) -> fn(f64) -> String {
    match quantity {
        QuantityKind::Share => percent,
        QuantityKind::Seconds => seconds,
        QuantityKind::Count => short,
        QuantityKind::Dollars => dollars,
    }
}

/// A name at the beginning of a line.
pub(crate) fn capitalised(name: &str) -> String {
    let mut name = name.to_owned();
    name[..1].make_ascii_uppercase();
    name
}

/// Formats values of this metric. A latency of zero is an answer at the user's location.
pub(crate) fn format_metric(key_metric: &KeyMetric) -> fn(f64) -> String {
    if key_metric.measure.metric == MetricName::Latency {
        latency
    } else {
        format_quantity(key_metric.quantity)
    }
}

/// A latency in seconds.
pub(crate) fn latency(value: f64) -> String {
    if value == 0.0 {
        "local".to_owned()
    } else {
        seconds(value)
    }
}
