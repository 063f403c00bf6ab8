//! Generates random thresholds from arbitrary metrics, statistics, and bounds. Not every
//! combination is valid.

use rand::RngExt;

use edgelag_base::Rng;
use edgelag_model::case::{METRICS, MetricKey};

use crate::random::one_of;

const OPERATIONS: &[&str] = &["read", "write", "update", "delete", "*", "cost"];
const LOCATIONS: &[&str] = &["FRA", "SIN", "*", "\\\"", ""];
const NAMESPACES: &[&str] = &["kv", "settings", "*"];
const INCIDENTS: &[&str] = &["outage", "users", "*", ""];
const OPERATORS: &[&str] = &["<", "<=", ">", ">=", "==", "!=", ""];
const BOUNDS: &[&str] = &[
    "0", "1", "0.5", "10ms", "1s", "5%", "100%", "1/s", "1kB", "1kB/s", "1 USD", "nan", "",
];

/// Generates a threshold expression of the form `metric{labels}.stat < bound`.
pub(crate) fn random_threshold(rng: &mut Rng) -> String {
    let metric = one_of(METRICS, rng);
    let labels = random_labels(rng);
    let name = if rng.random_bool(0.5) {
        one_of(&MetricKey::all().collect::<Vec<_>>(), rng).to_string()
    } else {
        metric.name.to_owned()
    };

    let stat = if !metric.stats.is_empty() && rng.random_bool(0.7) {
        format!(".{}", one_of(metric.stats, rng))
    } else {
        String::new()
    };

    let operator = one_of(OPERATORS, rng);
    let bound = one_of(BOUNDS, rng);
    format!("{name}{labels}{stat} {operator} {bound}")
}

/// Generates a label selector such as `{op="read"}`, or an empty string.
fn random_labels(rng: &mut Rng) -> String {
    let mut labels = Vec::new();
    for (name, probability, values) in [
        ("op", 0.5, OPERATIONS),
        ("location", 0.2, LOCATIONS),
        ("namespace", 0.2, NAMESPACES),
        ("during", 0.2, INCIDENTS),
    ] {
        if rng.random_bool(probability) {
            labels.push(format!("{name}=\"{}\"", one_of(values, rng)));
        }
    }

    if labels.is_empty() {
        return String::new();
    }
    format!("{{{}}}", labels.join(", "))
}
