//! Which figures depend on what a preset assumes, in words.

use indexmap::IndexMap;
use itertools::Itertools;

use edgelag_experiment::{Aspect, Assuming, Assumption, MAX_NAMED};

use super::text::{list, list_with};
use super::wording::Wording;
use crate::text::format::seconds;

const WHAT_IS_ASSUMED: &str = "what presets assume for lack of data";

/// The text that follows `Warning: `.
pub(super) fn warning(wording: &Wording, aspect: Aspect, groups: &[Assuming]) -> String {
    // Different values can have the same words, as the service times of reads and writes do.
    let mut cases_by_values: IndexMap<String, Vec<usize>> = IndexMap::new();
    for group in groups {
        let cases = cases_by_values
            .entry(values(&group.assumptions))
            .or_default();
        cases.extend(&group.cases);
        cases.sort_unstable();
    }
    let all: Vec<usize> = cases_by_values
        .values()
        .flatten()
        .copied()
        .sorted()
        .collect();

    if cases_by_values.len() > 1 && all.len() <= MAX_NAMED {
        let mut parts = cases_by_values
            .iter()
            .map(|(values, cases)| format!("{values} for {}", wording.names.group(cases, "and")));
        let start = subject_and_verb(aspect);
        return format!("{start} on {WHAT_IS_ASSUMED}: {}.", parts.join("; "));
    }

    let assumptions: Vec<Assumption> = groups
        .iter()
        .flat_map(|group| &group.assumptions)
        .copied()
        .sorted()
        .collect();
    let clause = if cases_by_values.len() == 1 {
        depends_on(aspect, &assumptions)
    } else {
        let labels = assumptions.iter().map(|one| one.topic.label().to_owned());
        let any = list_with(&labels.unique().collect_vec(), "or");
        format!("{} on {WHAT_IS_ASSUMED}: {any}", subject_and_verb(aspect))
    };
    if all.len() == wording.decision.profiles.len() {
        return format!("{clause}.");
    }
    format!("with {}, {clause}.", wording.names.group(&all, "or"))
}

/// Such as `staleness depends on the TTL (60 s), which the preset assumes for lack of data`.
pub fn depends_on(aspect: Aspect, assumptions: &[Assumption]) -> String {
    let start = subject_and_verb(aspect);
    let values = values(assumptions);
    format!("{start} on the {values}, which the preset assumes for lack of data")
}

const fn subject_and_verb(aspect: Aspect) -> &'static str {
    match aspect {
        Aspect::Losses => "lost writes depend",
        Aspect::Failures => "failures depend",
        Aspect::Capacity => "server load depends",
        Aspect::Staleness => "staleness depends",
        Aspect::Latency => "latency depends",
        Aspect::WriteLatency => "write latency depends",
        Aspect::Cost => "cost depends",
    }
}

/// Each label once, with its time if it stands for a single one.
fn values(assumptions: &[Assumption]) -> String {
    let labels = assumptions.iter().map(|one| one.topic.label());

    let mut texts = Vec::new();
    for label in labels.unique() {
        let with_label = assumptions.iter().filter(|one| one.topic.label() == label);
        texts.push(match with_label.map(|one| one.time).all_equal_value() {
            Ok(Some(time)) => format!("{label} ({})", seconds(time.as_secs_f64())),
            _ => label.to_owned(),
        });
    }
    list(&texts)
}
