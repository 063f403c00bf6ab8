//! What the presets behind a run assume about their systems.

use edgelag_experiment::Decision;
use edgelag_scenario::{Preset, Scenario};
use itertools::Itertools;

use super::text::list;

/// The word with which presets mark a value that has no source.
const MARKER: &str = "ASSUMPTION";

/// The reader's words for parts of a system, by a word in their keys. The first that matches counts.
/// Keys and users are missing: they belong to the workload.
const TOPICS: [(&str, &str); 7] = [
    ("cache", "caching"),
    ("replication", "replication"),
    ("replicas", "replica locations"),
    ("price", "prices"),
    ("quota", "rate limits"),
    ("timeout", "time-outs"),
    ("site", "server speed"),
];

/// A warning for each chosen system whose preset assumes values: the choice may rest on them.
pub(super) fn of_chosen(decision: &Decision, scenario: &Scenario) -> Vec<String> {
    let labels = decision.verdict.chosen().iter();
    let labels: Vec<&str> = labels
        .map(|&case| &*decision.profiles[case].assessment.case)
        .collect();

    let mut warnings = Vec::new();
    for chain in &scenario.preset_chains {
        // The label of a system is the name of its preset, followed by the settings that vary.
        if let Some(preset) = chain.first()
            && labels
                .iter()
                .any(|label| label.split(' ').next() == Some(preset.name))
            && let Some(topics) = assumed_topics(chain)
        {
            warnings.push(format!(
                "for {}, some values of {topics} are assumed.",
                preset.title
            ));
        }
    }
    warnings
}

/// The parts of the system in which a preset or its bases assume a value, such as `caching and
/// server speed`; `None` if there are none.
pub(super) fn assumed_topics(chain: &[&Preset]) -> Option<String> {
    let keys: Vec<String> = chain
        .iter()
        .flat_map(|preset| assumed_keys(preset.text))
        .collect();

    let topics = keys.iter().filter_map(|key| {
        let mut topics = TOPICS.iter();
        topics.position(|(word, _)| key.split('.').any(|part| part == *word))
    });
    let topics = topics.sorted().dedup();
    let names: Vec<String> = topics.map(|topic| TOPICS[topic].1.to_owned()).collect();
    (!names.is_empty()).then(|| list(&names))
}

/// The dotted keys that have the marker in their line, or in the comment above them.
fn assumed_keys(text: &str) -> Vec<String> {
    let mut keys = Vec::new();
    let mut table = "";
    let mut is_marked = false;
    for line in text.lines().skip_while(|line| line.starts_with('#')) {
        is_marked |= line.contains(MARKER);
        if line.starts_with('#') {
            continue;
        }

        if let Some(header) = line.strip_prefix('[') {
            table = header.split(']').next().unwrap_or_default();
        }
        if std::mem::take(&mut is_marked) {
            let key = line.split(" = ").next().unwrap_or_default();
            keys.push(format!("{table}.{key}"));
        }
    }

    keys.retain(|key| !key.starts_with("client."));
    keys
}
