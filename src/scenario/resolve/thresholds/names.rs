//! Generates "did you mean" suggestions for unknown metric names.

use edgelag_model::case::{METRICS, MetricDefinition, MetricKey, OpLabel, Stat};

use crate::resolve::thresholds::labels::ThresholdContext;
use crate::resolve::thresholds::syntax::{Lexeme, ThresholdError};
use crate::text::nearest;

/// Maps a substring of an unknown name to the metric that the user probably meant.
const SYNONYMS: [(&str, &str); 15] = [
    ("stale_for", "staleness.max"),
    ("visible", "staleness.max"),
    ("propagation", "staleness.max"),
    ("converge", "staleness.max"),
    ("flows", "flow_failures"),
    ("timeout", "error_rate.timed_out"),
    ("error", "error_rate"),
    ("fail", "error_rate"),
    ("downtime", "longest_outage"),
    ("hits", "hit_ratio"),
    ("busy", "utilization"),
    ("load", "throughput"),
    ("operations", "throughput"),
    ("rps", "throughput"),
    ("price", "cost"),
];

/// Help messages for names that describe a metric's complement (availability instead of error
/// rate), keyed by substring. A plain "did you mean" would invert the threshold.
const COMPLEMENTS: [(&[&str], &str); 2] = [
    (
        &["availab", "success", "uptime"],
        "limit the error rate instead: for 99.9%, use `error_rate < 0.1%`",
    ),
    (
        &["miss_ra", "miss ra", "misses"],
        "limit the hit ratio instead: for 5% misses, use `hit_ratio > 95%`",
    ),
];

/// Parses an operation prefix, such as the `read` in `read.p99`. `write` also covers updates and
/// deletes.
pub(super) fn parse_op_prefix(word: &str) -> Option<OpLabel> {
    match word {
        "read" => Some(OpLabel::READ),
        "write" => Some(OpLabel::AllWrites),
        "update" => Some(OpLabel::UPDATE),
        "delete" => Some(OpLabel::DELETE),
        _ => None,
    }
}

pub(super) fn unknown_metric_error(name: &Lexeme) -> ThresholdError {
    let lowercase = name.text.to_lowercase();
    let help = if let Some(help) = help_for_complement(&lowercase) {
        help.to_owned()
    } else if let Some(similar) = suggest_metric(&lowercase) {
        format!("did you mean `{similar}`?")
    } else {
        "`edgelag list metrics` lists all metrics".to_owned()
    };

    let message = format!("unknown metric `{}`", name.text);
    ThresholdError::new(name.range.clone(), message).help(help)
}

fn help_for_complement(words: &str) -> Option<&'static str> {
    let contains_any = |parts: &[&str]| parts.iter().any(|part| words.contains(part));
    let (_, help) = COMPLEMENTS.iter().find(|(parts, _)| contains_any(parts))?;
    Some(help)
}

/// Guesses which metric the user meant by `input`.
fn suggest_metric(input: &str) -> Option<String> {
    if let Some((op, metric)) = input.split_once('_')
        && parse_op_prefix(op).is_some()
        && MetricDefinition::from_name(metric).is_some()
    {
        // `read.latency` is invalid without a statistic, so suggest `read.p99`.
        let name = if metric == "latency" { "p99" } else { metric };
        return Some(format!("{op}.{name}"));
    }
    if let Some((stat, "latency") | ("latency", stat)) = input.split_once('_')
        && Stat::from_name(stat).is_some()
    {
        return Some(format!("read.{stat}"));
    }
    if let Some(metric) = find_by_display_label(&input.replace('_', " ")) {
        return Some(metric.to_string());
    }
    for metric in METRICS {
        let is_cause = |stat: &Stat| stat.is_cause() && stat.name() == input;
        if find_synonym(input).is_none() && metric.stats.iter().any(is_cause) {
            return Some(format!("{}.{input}", metric.name));
        }
    }

    let mut names = vec!["read", "write"];
    names.extend(METRICS.iter().map(|metric| metric.name));
    let name = nearest(input, &names)
        .or_else(|| find_synonym(input))
        .or_else(|| find_partial_match(input, &names))?;
    Some(name.to_owned())
}

fn find_synonym(words: &str) -> Option<&'static str> {
    let (_, name) = SYNONYMS.iter().find(|(part, _)| words.contains(part))?;
    Some(name)
}

/// Finds the first name that extends `input` with more words (`stale` → `stale_rate`) or matches
/// its trailing words (`monthly_cost` → `cost`).
fn find_partial_match<'n>(input: &str, names: &[&'n str]) -> Option<&'n str> {
    names
        .iter()
        .copied()
        .find(|name| name.starts_with(&format!("{input}_")) || input.ends_with(&format!("_{name}")))
}

/// Diagnoses two common mistakes in an invalid threshold: using a display label from the result
/// tables (`read p99` for `read.p99`), and prefixing the metric with a namespace.
///
/// Returns `None` if neither applies, so that the caller can keep the original parse error.
pub(super) fn diagnose_metric_name(
    text: &str,
    context: &ThresholdContext,
) -> Option<ThresholdError> {
    let label = text.split(['<', '>', '=', '!', '{']).next()?.trim_end();
    if let Some((namespace, metric)) = label.split_once('.')
        && context.namespaces.contains(&namespace)
        && !is_metric(namespace)
    {
        let error = ThresholdError::new(
            0..namespace.len(),
            format!("`{namespace}` is a namespace, not a metric"),
        );
        return Some(error.help(format!("use `{metric}{{namespace=\"{namespace}\"}}`")));
    }

    let words: Vec<&str> = label.split_whitespace().collect();
    if words.len() < 2 {
        return None;
    }

    let spaced = words.join(" ").to_lowercase().replace('_', " ");
    let name = match find_by_display_label(&spaced) {
        Some(metric) => metric.to_string(),
        // Keep the original error if the name is valid, as in `stale_rate 1%`, or describes a
        // metric's complement, such as availability.
        None if is_metric(words[0]) || help_for_complement(&spaced).is_some() => return None,
        None => suggest_metric(&spaced.replace(' ', "_"))?,
    };
    let error = ThresholdError::new(0..label.len(), format!("unknown metric `{label}`"));
    Some(error.help(format!("use `{name}`")))
}

/// Returns whether the first dot-separated segment of `word` is a metric or operation name.
pub(crate) fn is_metric(word: &str) -> bool {
    let name = word.split('.').next().unwrap_or(word);
    parse_op_prefix(name).is_some() || MetricDefinition::from_name(name).is_some()
}

/// Looks up a metric by its display label. `label` must be lowercase, with no underscores.
fn find_by_display_label(label: &str) -> Option<MetricKey> {
    let has_label = |metric: MetricKey| metric.label().replace('-', " ") == label.replace('-', " ");
    if let Some(metric) = MetricKey::all().find(|&metric| has_label(metric)) {
        return Some(metric);
    }

    for metric in METRICS {
        for &op in metric.ops {
            for &stat in metric.stats {
                let key = MetricKey {
                    op,
                    name: metric.id,
                    stat,
                };
                if has_label(key) {
                    return Some(key);
                }
            }
        }
    }
    None
}
