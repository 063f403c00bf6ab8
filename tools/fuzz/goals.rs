//! Generates goals with any figure or metric, statistic and bound. Most of them can hold.

use edgelag_core::base::Rng;
use edgelag_core::case::{Figure, METRICS};
use rand::RngExt;

use crate::mutate::one_of;

/// The text of a goal.
pub(crate) fn goal(rng: &mut Rng) -> String {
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
    if rng.random_bool(0.2) {
        let incident = one_of(&["outage", "users", "*", ""], rng);
        labels.push(format!("during=\"{incident}\""));
    }
    let name = if rng.random_bool(0.5) {
        one_of(&Figure::LISTED, rng).base_name()
    } else {
        metric.name
    };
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
    format!("{name}{labels}{stat} {sign} {bound}")
}
