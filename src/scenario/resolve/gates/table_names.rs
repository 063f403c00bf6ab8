//! Translates the names of metrics in tables, such as `read p99`, to the syntax of gates.

use edgelag_core::case::KEY_METRICS;
use edgelag_core::case::{METRICS, Metric, name_in_tables};

/// If a gate or an objective names its metric as tables do: this name, and the metric in the syntax
/// of gates, such as `latency{op=read}.p99` for `read p99`. `None` for single words.
pub(crate) fn in_gate_syntax(text: &str) -> Option<(&str, String)> {
    let name = text.split(['<', '>', '=', '!']).next()?.trim_end();
    let words = name
        .split_whitespace()
        .collect::<Vec<_>>()
        .join(" ")
        .to_lowercase();
    if !words.contains(' ') {
        return None;
    }
    let mut keys = METRICS.iter().flat_map(|metric| {
        let of_op = move |op: &'static str| {
            metric
                .stats
                .iter()
                .map(move |stat| [op, metric.name, *stat])
        };
        metric.ops.iter().copied().flat_map(of_op)
    });
    // Without a statistic, the first one is meant; without a metric, the latency.
    let is_named = |&[op, metric, stat]: &[&'static str; 3]| {
        [stat, "rate"]
            .iter()
            .any(|stat| name_in_tables(&[op, metric, stat]) == words)
            || metric == "latency" && format!("{op} {stat}") == words
    };
    let key_metric = KEY_METRICS
        .iter()
        .find(|key_metric| key_metric.name == words);
    let [op, metric, stat] = key_metric.map_or_else(|| keys.find(is_named), |it| Some(it.key))?;
    let metric = Metric::named(metric)?;
    let op = if op == "*" || metric.ops.len() == 1 {
        String::new()
    } else {
        format!("{{op={op}}}")
    };
    let stat = if stat == metric.default_stat(None) {
        String::new()
    } else {
        format!(".{stat}")
    };
    Some((name, format!("{}{op}{stat}", metric.name)))
}
