//! The presets behind a run, and what they assume about their systems.

use edgelag_scenario::text::Document;
use edgelag_scenario::{Preset, Scenario, compositions, preset_named, presets};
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

/// The question of a scenario called `name`; empty if it is that of a preset that the scenario
/// extends, which asks about another workload.
pub(crate) fn own_question<'a>(scenario: &'a Scenario, name: &str) -> &'a str {
    match source_of_question(scenario) {
        Some(preset) if preset.name != name => "",
        _ => &scenario.question,
    }
}

fn all_presets() -> impl Iterator<Item = &'static Preset> {
    presets().iter().chain(compositions())
}

fn source_of_question(scenario: &Scenario) -> Option<&'static Preset> {
    // Only few presets have all its words, so that only few are parsed.
    let question = &scenario.question;
    let has_its_words = |text: &str| question.split(' ').all(|word| text.contains(word));

    all_presets().find(|preset| {
        !question.is_empty()
            && has_its_words(preset.text)
            && Document::parse(preset.name, preset.text)
                .is_ok_and(|document| document.question().as_ref() == Some(question))
    })
}

/// The preset that all cases are built on. A scenario does not keep the names of its bases, but its
/// command, its title or its question can show them.
pub(super) fn common_preset(scenario: &Scenario, command: &str) -> Option<&'static Preset> {
    let mut words = command.split(' ').tuple_windows();
    let in_command = words.find_map(|(before, word)| match before {
        "--on" => preset_named(word),
        _ => preset_named(word.strip_prefix("preset:")?),
    });
    let title = format!("\ntitle = \"{}\"", scenario.title);

    in_command
        .or_else(|| all_presets().find(|preset| preset.text.contains(&title)))
        .or_else(|| source_of_question(scenario))
}

/// The parts of the system in which a preset or its bases assume a value, such as `caching and
/// server speed`; `None` if there are none.
pub(super) fn assumed_topics(preset: &Preset) -> Option<String> {
    let bases = std::iter::successors(Some(preset), |preset| base(preset));
    let keys: Vec<String> = bases.flat_map(|preset| assumed_keys(preset.text)).collect();

    let topics = keys.iter().filter_map(|key| {
        let mut topics = TOPICS.iter();
        topics.position(|(word, _)| key.split('.').any(|part| part == *word))
    });
    let topics = topics.sorted().dedup();
    let names: Vec<String> = topics.map(|topic| TOPICS[topic].1.to_owned()).collect();
    (!names.is_empty()).then(|| list(&names))
}

fn base<'a>(preset: &Preset) -> Option<&'a Preset> {
    let (_, rest) = preset.text.split_once("\nextends = \"preset:")?;
    preset_named(rest.split('"').next()?)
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
