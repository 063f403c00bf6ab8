//! Generates gates with any metric, statistic and bound. Most of them can hold.

use edgelag_core::base::Rng;
use edgelag_core::case::METRICS;
use rand::RngExt;

use crate::mutate::one_of;

/// The text of a gate.
pub(crate) fn gate(rng: &mut Rng) -> String {
    let metric = one_of(METRICS, rng);
    let mut labels = Vec::new();
    if rng.random_bool(0.5) {
        labels.push(format!(
            "op=\"{}\"",
            one_of(&["read", "write", "update", "delete", "*", "cost"], rng)
        ));
    }
    if rng.random_bool(0.2) {
        labels.push(format!(
            "location=\"{}\"",
            one_of(&["FRA", "SIN", "*", "\\\"", ""], rng)
        ));
    }
    if rng.random_bool(0.2) {
        labels.push(format!(
            "namespace=\"{}\"",
            one_of(&["kv", "settings", "*"], rng)
        ));
    }
    let stat = match metric.stats {
        [] => String::new(),
        stats if rng.random_bool(0.7) => format!(".{}", one_of(stats, rng)),
        _ => String::new(),
    };
    let labels = if labels.is_empty() {
        String::new()
    } else {
        format!("{{{}}}", labels.join(", "))
    };
    let sign = one_of(&["<", "<=", ">", ">=", "==", "!=", ""], rng);
    let bound = one_of(
        &[
            "0", "1", "0.5", "10ms", "1s", "5%", "100%", "1/s", "1kB", "1kB/s", "1 USD", "nan", "",
        ],
        rng,
    );
    format!("{}{labels}{stat} {sign} {bound}", metric.name)
}
