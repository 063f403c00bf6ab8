//! Sliders and switches: the settings that the page finds, and the changes that they make to the
//! text.

use serde_json::{Value, json};

use super::{QUICKSTART, ask};
use crate::lab;
use crate::snapshot::{Transcript, stored};

const PREFERENCES: &str = include_str!("../../../scenarios/user-preferences.toml");
const PARTITION: &str = include_str!("../../../scenarios/partition.toml");

/// The controls by path, each with its present choice.
fn controls(text: &str) -> Vec<(String, String)> {
    let answer = ask(&json!({ "request": "check", "name": "mine", "text": text }));
    let controls = answer["controls"]
        .as_array()
        .unwrap_or_else(|| panic!("{answer}"))
        .iter();
    let text = |value: &Value| value.as_str().expect("it is text").to_owned();
    let present = |control: &Value| {
        let at = control["at"].as_u64().expect("a position") as usize;
        (
            text(&control["path"]),
            text(&control["choices"][at]["label"]),
        )
    };
    controls.map(present).collect()
}

fn set(text: &str, path: &str, value: &str) -> String {
    let answer = ask(&json!({ "request": "set", "text": text, "path": path, "value": value }));
    answer["text"]
        .as_str()
        .unwrap_or_else(|| panic!("{path} = {value}: {answer}"))
        .to_owned()
}

fn has(controls: &[(String, String)], path: &str, label: &str) -> bool {
    controls.contains(&(path.to_owned(), label.to_owned()))
}

/// The values as written in the scenario.
#[test]
fn settings_are_found_with_their_values() {
    let found = controls(QUICKSTART);
    for (path, label) in [
        ("namespace.preferences.cache.edge.ttl", "10s"),
        ("namespace.preferences.replication.quorum.r", "1"),
        ("namespace.preferences.replication.quorum.w", "2"),
        ("namespace.preferences.replicas", "3: IAD, FRA, SIN"),
        ("client.users.arrivals.poisson", "20/s"),
        ("client.users.mix", "1 %"),
    ] {
        assert!(has(&found, path, label), "{path}: {found:?}");
    }
}

/// A change replaces the value and nothing else.
#[test]
fn the_rest_of_the_text_stays() {
    let changed = set(
        QUICKSTART,
        "namespace.preferences.cache.edge.ttl",
        "\"30s\"",
    );
    assert_eq!(
        changed,
        QUICKSTART.replace("ttl = \"10s\"", "ttl = \"30s\"")
    );
    let changed = set(
        QUICKSTART,
        "client.users.mix",
        "{ read = 0.9, write = 0.1 }",
    );
    assert_eq!(
        changed,
        QUICKSTART.replace("read = 0.99, write = 0.01", "read = 0.9, write = 0.1")
    );
}

/// Each choice of each slider gives a text in which that value is the present one.
#[test]
fn every_choice_can_be_set() {
    let mut valid = 0;
    for text in [QUICKSTART, PREFERENCES, PARTITION] {
        let answer = ask(&json!({ "request": "check", "name": "mine", "text": text }));
        for control in answer["controls"].as_array().expect("a list") {
            let path = control["path"].as_str().expect("it is text");
            for choice in control["choices"].as_array().expect("a list") {
                let changed = set(text, path, choice["value"].as_str().expect("it is text"));
                let label = choice["label"].as_str().expect("it is text");
                // Some values contradict others, such as fewer replicas than R. The page shows the
                // error.
                let answer = ask(&json!({ "request": "check", "name": "mine", "text": changed }));
                let is_valid = answer["errors"].is_null();
                assert!(
                    !is_valid || has(&controls(&changed), path, label),
                    "{path} = {label}:\n{changed}"
                );
                valid += usize::from(is_valid);
            }
        }
    }
    assert!(valid > 100, "{valid}");
}

const NAMED: &str =
    "[play]\n\"trials\" = [3, 4]\n\"namespace.preferences.cache.edge.ttl\" = [\"20s\", \"5s\"]\n";

/// Numbers are in order, with the present value among them.
#[test]
fn named_settings_have_their_own_values() {
    let answer = ask(
        &json!({ "request": "check", "name": "mine", "text": format!("{QUICKSTART}\n{NAMED}") }),
    );
    let labels = |at: usize| -> Vec<&str> {
        let choices = answer["controls"][at]["choices"]
            .as_array()
            .unwrap_or_else(|| panic!("{answer}"));
        choices
            .iter()
            .filter_map(|choice| choice["label"].as_str())
            .collect()
    };
    assert_eq!(
        (labels(0), labels(1)),
        (vec!["3", "4", "10"], vec!["5s", "10s", "20s"])
    );
    assert_eq!(answer["controls"][1]["label"], "Edge cache TTL");
    let others = answer["controls"]
        .as_array()
        .expect("a list")
        .iter()
        .skip(2);
    assert!(
        others.clone().count() > 2
            && others
                .into_iter()
                .all(|control| control["is_named"] == false)
    );
}

/// The table has no effect on the run: its text and its identity, by which finished trials are
/// reused, are the same.
#[test]
fn named_settings_do_not_change_the_run() {
    let (with, without) = (
        lab::load(&format!("{QUICKSTART}\n{NAMED}")),
        lab::load(QUICKSTART),
    );
    assert_eq!(
        (with.content, with.merged_toml),
        (without.content, without.merged_toml)
    );
}

/// Errors are at the key or at the value, as in a sweep.
#[test]
fn impossible_settings_are_errors() {
    let mut messages = Transcript::default();
    for (line, marked) in [
        (
            "\"namespace.preferences.cache.edge.tttl\" = [\"5s\"]",
            "\"namespace.preferences.cache.edge.tttl\"",
        ),
        (
            "\"namespace.preference.cache.edge.ttl\" = [\"5s\"]",
            "\"namespace.preference.cache.edge.ttl\"",
        ),
        (
            "\"namespace.preferences.cache.edge.ttl\" = [\"5s\", \"5 apples\"]",
            "\"5 apples\"",
        ),
        ("\"trials\" = 5", "5"),
        (
            "ttl = { keys = [\"seed\", \"trials\"], values = [3] }",
            "\"seed\"",
        ),
    ] {
        let text = format!("{QUICKSTART}\n[play]\n{line}\n");
        let answer = ask(&json!({ "request": "check", "name": "mine", "text": text }));
        let errors = answer["errors"]
            .as_array()
            .unwrap_or_else(|| panic!("{line}: {answer}"));
        assert_eq!(errors.len(), 1, "{line}: {answer}");
        let [start, end] =
            [0, 1].map(|end| errors[0]["place"][end].as_u64().expect("a place") as usize);
        let units: Vec<u16> = text.encode_utf16().collect();
        assert_eq!(
            String::from_utf16_lossy(&units[start..end]),
            marked,
            "{line}"
        );
        let message = errors[0]["message"].as_str().expect("it is text");
        messages.add(line, message);
    }
    messages.assert_eq(stored("playground/settings/impossible_settings_are_errors"));
}

/// The TTL of this scenario comes from a preset, so the text gets a line for it. All other lines
/// stay.
#[test]
fn inherited_values_get_a_line() {
    let changed = set(PREFERENCES, "namespace.kv.cache.edge.ttl", "\"5min\"");
    let kept: Vec<&str> = changed
        .lines()
        .filter(|line| !line.contains("5min"))
        .collect();
    assert_eq!(kept, PREFERENCES.lines().collect::<Vec<_>>());
    assert!(has(
        &controls(&changed),
        "namespace.kv.cache.edge.ttl",
        "5min"
    ));
}

/// A fault that is switched off stays in the text as a comment.
#[test]
fn faults_are_switched_off_and_on() {
    assert!(has(&controls(PARTITION), "fault.asia", "on"));
    let off = set(PARTITION, "fault.asia", "off");
    assert!(has(&controls(&off), "fault.asia", "off") && off.contains("#off [fault.asia]"));
    assert_eq!(set(&off, "fault.asia", "on"), PARTITION);
}
