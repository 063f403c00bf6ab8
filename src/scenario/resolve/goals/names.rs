//! Finds what the name in a goal stands for, and suggests the right name for a wrong one.

use edgelag_model::case::{Figure, METRICS, Measure, Metric, MetricName, OpLabel, Stat};

use crate::resolve::goals::labels::GoalContext;
use crate::resolve::goals::syntax::{GoalError, Lexeme};
use crate::text::nearest;

/// The name for failed reads and failed writes at once.
const FAILED: &str = "failed";

/// A name is suggested for an unknown one only if both share at least this many consecutive
/// letters. Shorter matches occur by chance.
const MIN_COMMON_PART: usize = 4;

/// Only this many letters of a misspelt name are compared.
const MAX_COMPARED_LENGTH: usize = 40;

/// Parts of other words for a figure, each with the name of that figure.
const SYNONYMS: [(&str, &str); 11] = [
    ("visible", "stale_for"),
    ("propagation", "stale_for"),
    ("staleness", "stale_for"),
    ("converge", "stale_for"),
    ("error", FAILED),
    ("fail", FAILED),
    ("success", FAILED),
    ("uptime", FAILED),
    ("hits", "hits"),
    ("throughput", "load"),
    ("price", "cost"),
];

/// The figures with this name: none, one, or both kinds of failures. Of the percentiles of a
/// latency, it returns the first.
pub(super) fn figures_named(name: &str) -> Vec<Figure> {
    if name == FAILED {
        return vec![Figure::ReadErrorRate, Figure::WriteErrorRate];
    }
    Vec::from_iter(Figure::all_named().find(|figure| figure.base_name() == name))
}

/// The figure that shows a row of the summary. Failures are the complement of their rows.
pub(super) fn figure_of_row(measure: Measure) -> Figure {
    match (measure.metric, measure.op) {
        (MetricName::Latency, OpLabel::READ) => Figure::Read(measure.stat),
        (MetricName::Latency, OpLabel::AllWrites) => Figure::Write(measure.stat),
        (MetricName::Staleness, OpLabel::READ) => Figure::Staleness(measure.stat),
        (MetricName::FlowTime, _) => Figure::FlowTime(measure.stat),
        (MetricName::LostWrites, _) => Figure::LostWrites,
        _ => Figure::all_named()
            .find(|figure| figure.measures() == [measure])
            .unwrap_or(Figure::Other(measure)),
    }
}

/// The error for a name that is neither a figure nor a metric.
pub(super) fn unknown_figure_error(name: &Lexeme) -> GoalError {
    let help = if let Some(similar) = probable_name(&name.text.to_lowercase()) {
        format!("did you mean `{similar}`?")
    } else {
        "`edgelag list metrics` lists all figures and metrics".to_owned()
    };
    GoalError::new(
        name.range.clone(),
        format!("unknown figure `{}`", name.text),
    )
    .help(help)
}

/// The figure or metric that somebody who writes an unknown name probably means.
fn probable_name(unknown: &str) -> Option<String> {
    let mut names = vec![FAILED];
    names.extend(Figure::all_named().map(Figure::base_name));
    names.extend(METRICS.iter().map(|metric| metric.name));

    if let Some(figure) = figure_with_label(&unknown.replace('_', " ")) {
        return Some(figure.name());
    }
    let name = nearest(unknown, &names)
        .or_else(|| synonym_of(unknown))
        .or_else(|| name_with_common_part(unknown, &names))?;
    Some(name.to_owned())
}

fn synonym_of(words: &str) -> Option<&'static str> {
    let (_, name) = SYNONYMS.iter().find(|(part, _)| words.contains(part))?;
    Some(name)
}

/// The name that has the longest part in common with `unknown`, such as `cost` for `monthly_cost`.
fn name_with_common_part<'n>(unknown: &str, names: &[&'n str]) -> Option<&'n str> {
    let letters: Vec<char> = unknown.chars().take(MAX_COMPARED_LENGTH).collect();

    for length in (MIN_COMMON_PART..=letters.len()).rev() {
        let parts: Vec<String> = letters.windows(length).map(String::from_iter).collect();
        for &name in names {
            if parts.iter().any(|part| name.contains(part)) {
                return Some(name);
            }
        }
    }
    None
}

/// A better error for an invalid goal that begins with a label from the tables of results. For
/// `read p99`, the error suggests `read.p99`.
///
/// Returns `None` if the text begins neither with a label of several words nor with a namespace.
pub(super) fn label_error(text: &str, context: &GoalContext) -> Option<GoalError> {
    let label = text.split(['<', '>', '=', '!', '{']).next()?.trim_end();
    if let Some((namespace, figure)) = label.split_once('.')
        && context.namespaces.contains(&namespace)
        && !is_known(namespace)
    {
        let error = GoalError::new(
            0..namespace.len(),
            format!("`{namespace}` is a namespace, not a figure"),
        );
        return Some(error.help(format!("write `{figure}{{namespace=\"{namespace}\"}}`")));
    }

    let words: Vec<&str> = label.split_whitespace().collect();
    if words.len() < 2 {
        return None;
    }

    let spaced = words.join(" ").to_lowercase().replace('_', " ");
    let name = match figure_with_label(&spaced) {
        Some(figure) => figure.name(),
        // A valid name before the error, as in `stale 1%`, needs no translation.
        None if is_known(words[0]) => return None,
        None => probable_name(&spaced.replace(' ', "_"))?,
    };
    let error = GoalError::new(0..label.len(), format!("unknown figure `{label}`"));
    Some(error.help(format!("write it as `{name}`")))
}

pub(super) fn is_known(word: &str) -> bool {
    let name = word.split('.').next().unwrap_or(word);
    !figures_named(name).is_empty() || Metric::from_name(name).is_some()
}

/// The figure that tables show under this label, which is in lower case and has no underscores.
fn figure_with_label(label: &str) -> Option<Figure> {
    let mut figures: Vec<Figure> = Figure::all_named().collect();
    for stat in Stat::ALL {
        figures.extend([
            Figure::Staleness(stat),
            Figure::FlowTime(stat),
            Figure::Read(stat),
            Figure::Write(stat),
        ]);
    }
    if let Some(figure) = figures.into_iter().find(|figure| figure.label() == label) {
        return Some(figure);
    }

    // Detailed tables name a row by its operation, metric and statistic.
    for metric in METRICS {
        for &op in metric.ops {
            for &stat in metric.stats {
                let measure = Measure {
                    op,
                    metric: metric.id,
                    stat,
                };
                if Figure::Other(measure).label() != label {
                    continue;
                }
                // The limit of an availability would be wrong for the failures.
                if measure == Measure::READ_AVAILABILITY {
                    return Some(Figure::Other(measure));
                }
                return Some(figure_of_row(measure));
            }
        }
    }
    None
}
