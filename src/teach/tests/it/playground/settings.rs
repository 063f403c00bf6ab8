//! Sliders and switches: the settings that the page finds, and the changes that they make to the
//! text.

use serde::Deserialize;
use serde_json::{Value, json};

use edgelag_test_support::lab;
use edgelag_test_support::snapshot::{Transcript, stored};

use super::{QUICKSTART, ask, items, marked_text, text_of};

const PREFERENCES: &str = include_str!("../../../../../scenarios/user-preferences.toml");
const PARTITION: &str = include_str!("../../../../../scenarios/partition.toml");

#[derive(Debug, Deserialize)]
struct Control {
    path: String,
    label: String,
    choices: Vec<Choice>,
    at: usize,
    is_named: bool,
}

#[derive(Debug, Deserialize)]
struct Choice {
    label: String,
    value: String,
}

impl Control {
    fn labels(&self) -> Vec<&str> {
        let choices = self.choices.iter();
        choices.map(|choice| choice.label.as_str()).collect()
    }
}

fn check(text: &str) -> Value {
    ask(&json!({ "request": "check", "name": "mine", "text": text }))
}

fn controls(text: &str) -> Vec<Control> {
    let answer = check(text);
    Vec::deserialize(&answer["controls"]).unwrap_or_else(|_| panic!("{answer}"))
}

/// What a control shows as its present value.
fn shown(text: &str, path: &str) -> String {
    let controls = controls(text);
    let Some(control) = controls.iter().find(|control| control.path == path) else {
        panic!("{path} has no control in:\n{text}");
    };
    control.choices[control.at].label.clone()
}

fn set(text: &str, path: &str, value: &str) -> String {
    let answer = ask(&json!({ "request": "set", "text": text, "path": path, "value": value }));
    assert!(answer["failure"].is_null(), "{path} = {value}: {answer}");
    text_of(&answer["text"]).to_owned()
}

/// The quickstart with one rate for reads and writes.
fn with_mix() -> String {
    QUICKSTART
        .replace("reads = \"160/s\"", "arrivals.poisson = \"160/s\"")
        .replace(
            "writes = \"100/min\"",
            "mix = { read = 0.99, write = 0.01 }",
        )
}

#[test]
fn settings_are_found_with_their_values() {
    for (path, label) in [
        ("namespace.preferences.cache.edge.ttl", "10 s"),
        ("namespace.preferences.replication.quorum.r", "1"),
        ("namespace.preferences.replication.quorum.w", "2"),
        ("namespace.preferences.replicas", "3 (IAD, FRA, SIN)"),
        ("client.users.writes", "100/min"),
    ] {
        assert_eq!(shown(QUICKSTART, path), label);
    }

    assert_eq!(shown(&with_mix(), "client.users.arrivals.poisson"), "160/s");
    assert_eq!(shown(&with_mix(), "client.users.mix"), "1 %");
}

/// A change replaces the value and nothing else.
#[test]
fn the_rest_of_the_text_stays() {
    let ttl = "namespace.preferences.cache.edge.ttl";
    assert_eq!(
        set(QUICKSTART, ttl, "\"30s\""),
        QUICKSTART.replace("ttl = \"10s\"", "ttl = \"30s\"")
    );

    let mix = "{ read = 0.9, write = 0.1 }";
    assert_eq!(
        set(&with_mix(), "client.users.mix", mix),
        with_mix().replace("{ read = 0.99, write = 0.01 }", mix)
    );
}

const NAMED: &str = r#"
[play]
"trials" = [3, 4]
"namespace.preferences.cache.edge.ttl" = ["20s", "5s"]
"namespace.preferences.cache.edge.purge" = ["off", { by = "key" }]
"#;

/// Each choice of each slider gives a text in which that value is the present one.
#[test]
#[ignore = "slow"]
fn every_choice_can_be_set() {
    let named = format!("trials = 10\n{QUICKSTART}{NAMED}");
    let mut valid = 0;
    for text in [&with_mix(), PREFERENCES, PARTITION, &named] {
        for control in controls(text) {
            for choice in &control.choices {
                let changed = set(text, &control.path, &choice.value);

                // Some values contradict others, such as fewer replicas than R. The page shows the
                // error.
                if check(&changed)["errors"].is_null() {
                    assert_eq!(shown(&changed, &control.path), choice.label, "{changed}");
                    valid += 1;
                } else {
                    assert!(!control.is_named, "{changed}");
                }
            }
        }
    }
    assert!(valid > 100, "{valid}");
}

/// They come first. Numbers are in order, with the present value among them.
#[test]
fn named_settings_have_their_own_values() {
    let controls = controls(&format!("trials = 10\n{QUICKSTART}{NAMED}"));
    let [trials, ttl, purge, others @ ..] = &controls[..] else {
        panic!("{controls:?}");
    };

    assert_eq!(trials.labels(), ["3", "4", "10"]);
    assert_eq!(ttl.labels(), ["5 s", "10 s", "20 s"]);
    assert_eq!(ttl.label, "Edge cache TTL");
    assert_eq!(purge.labels(), ["not set", "{ by = \"key\" }"]);
    assert!(others.len() > 2 && others.iter().all(|control| !control.is_named));
}

/// The table has no effect on the run: its text and its identity, by which finished trials are
/// reused, are the same.
#[test]
fn named_settings_do_not_change_the_run() {
    let with = lab::load(&format!("trials = 10\n{QUICKSTART}{NAMED}"));
    let without = lab::load(&format!("trials = 10\n{QUICKSTART}"));

    assert_eq!(with.content, without.content);
    assert_eq!(with.merged_toml, without.merged_toml);
}

/// Errors are at the key or at the value, as in a sweep.
#[test]
fn impossible_settings_are_errors() {
    let mut messages = Transcript::default();
    for (line, marked) in [
        (
            r#""namespace.preferences.cache.edge.tttl" = ["5s"]"#,
            r#""namespace.preferences.cache.edge.tttl""#,
        ),
        (
            r#""namespace.preference.cache.edge.ttl" = ["5s"]"#,
            r#""namespace.preference.cache.edge.ttl""#,
        ),
        (
            r#""namespace.preferences.cache.edge.ttl" = ["5s", "5 apples"]"#,
            r#""5 apples""#,
        ),
        (r#""trials" = 5"#, "5"),
        (
            r#"ttl = { keys = ["seed", "trials"], values = [3] }"#,
            "ttl",
        ),
    ] {
        let text = format!("{QUICKSTART}\n[play]\n{line}\n");
        let answer = check(&text);
        let [error] = items(&answer["errors"]) else {
            panic!("{line}: {answer}");
        };

        assert_eq!(marked_text(&text, error), marked, "{line}");
        messages.add(line, text_of(&error["message"]));
    }
    messages.assert_eq(stored("playground/settings/impossible_settings_are_errors"));
}

/// The TTL of this scenario comes from a preset, so the text gets a line for it. All other lines
/// stay.
#[test]
fn inherited_values_get_a_line() {
    let ttl = "namespace.preferences.cache.edge.ttl";
    let changed = set(PREFERENCES, ttl, "\"5min\"");
    assert_eq!(shown(&changed, ttl), "5 min");

    let kept = changed.lines().filter(|line| !line.contains("5min"));
    assert!(kept.eq(PREFERENCES.lines()), "{changed}");
}

/// A fault that is switched off stays in the text as a comment.
#[test]
fn faults_are_switched_off_and_on() {
    assert_eq!(shown(PARTITION, "fault.asia"), "on");

    let off = set(PARTITION, "fault.asia", "off");
    assert_eq!(shown(&off, "fault.asia"), "off");
    assert!(off.contains("#off [fault.asia]"));

    assert_eq!(set(&off, "fault.asia", "on"), PARTITION);
    assert_eq!(set(&off, "fault.asia", "off"), off);
}
