//! The builder's controls change the text of a scenario, and only what they say they change.

use serde_json::{Value, json};

use super::{QUICKSTART, ask, items, library, text_of};

fn start() -> String {
    text_of(&library()["start"]).to_owned()
}

#[track_caller]
fn controls(text: &str) -> Vec<Value> {
    let checked = ask(&json!({ "request": "check", "name": "mine", "text": text }));
    assert!(checked["errors"].is_null(), "{checked}\n{text}");
    items(&checked["controls"]).to_vec()
}

fn choose(text: &str, control: &str, choice: &str) -> Result<String, String> {
    let answer = ask(&json!({
        "request": "change", "name": "mine", "text": text, "control": control, "choice": choice,
    }));
    match answer["text"].as_str() {
        Some(text) => Ok(text.to_owned()),
        None => Err(text_of(&answer["failure"]).to_owned()),
    }
}

fn after(text: &str, clicks: &[(&str, &str)]) -> String {
    clicks
        .iter()
        .fold(text.to_owned(), |text, (control, choice)| {
            choose(&text, control, choice).unwrap()
        })
}

fn is_selected(text: &str, control: &str, choice: &str) -> bool {
    let all = controls(text);
    let control = all.iter().find(|it| it["label"] == control).unwrap();
    items(&control["choices"])
        .iter()
        .any(|it| it["label"] == choice && it["is_selected"] == true)
}

/// From each of these systems, each enabled choice gives a valid scenario that shows it.
#[test]
#[ignore = "slow"]
fn every_choice_takes_effect() {
    let journeys: [&[(&str, &str)]; 4] = [
        &[],
        &[
            ("Replication", "Quorum"),
            ("Write quorum (W)", "2"),
            ("Fault", "Partition Asia"),
        ],
        &[
            ("Replication", "Consensus"),
            ("Cache TTL", "60s"),
            ("Purge on write", "On"),
            ("Fault", "Replica down: Washington"),
        ],
        &[("Or a preset", "etcd")],
    ];

    let mut rejected = Vec::new();
    for text in journeys.map(|clicks| after(&start(), clicks)) {
        for control in controls(&text).iter().filter(|it| it["disabled"].is_null()) {
            for choice in control["choices"].as_array().into_iter().flatten() {
                let (name, label) = (text_of(&control["label"]), text_of(&choice["label"]));
                let expected = control["kind"] != "checkbox" || choice["is_selected"] == false;
                match choose(&text, name, label) {
                    Ok(new) => {
                        assert_eq!(is_selected(&new, name, label), expected, "{label}\n{new}");
                    }
                    Err(reason) => rejected.push(format!("{name}: {label}: {reason}")),
                }
            }
        }
    }
    assert!(rejected.is_empty(), "{rejected:#?}");
}

#[test]
fn comments_and_other_settings_stay() {
    let text = QUICKSTART.replace("\"10s\"", "\"10s\"  # measured");
    let changed = after(&text, &[("Cache TTL", "60s"), ("Read quorum (R)", "2")]);
    assert_eq!(
        changed,
        text.replace("\"10s\"", "\"60s\"").replace("r = 1", "r = 2")
    );
}

#[test]
fn taking_a_choice_back_restores_the_text() {
    let clicks = [
        ("Cache TTL", "60s"),
        ("Purge on write", "On"),
        ("Fault", "Partition Asia"),
        ("Fault", "Replica down: Frankfurt"),
        ("Peak factor", "3"),
        ("SLO", "Stale reads"),
        ("SLO", "None"),
        ("Peak factor", ""),
        ("Cache TTL", ""),
        ("Fault", "None"),
    ];
    assert_eq!(after(&start(), &clicks), start());
}

#[test]
fn a_partition_follows_the_locations_of_its_continent() {
    let text = after(
        &start(),
        &[
            ("Fault", "Partition Asia"),
            ("Clients", "Mumbai"),
            ("Clients", "Tokyo"),
        ],
    );
    assert!(
        text.contains(r#"what.partition.at = ["BOM", "SIN"]"#),
        "{text}"
    );
}

#[test]
fn impossible_choices_are_explained() {
    let one_replica = after(&start(), &[("Replicas", "Washington")]);
    assert!(
        choose(&one_replica, "Replicas", "Frankfurt")
            .unwrap_err()
            .contains("the last one")
    );

    for number in ["", "-1", "NaN", "1e999", "1e300", "0.1"] {
        assert!(choose(&start(), "Keys", number).is_err(), "{number}");
    }
}

#[test]
fn purging_follows_the_preset_until_it_is_turned_off() {
    let text = after(
        &start(),
        &[("Or a preset", "CDN with purges"), ("Cache TTL", "60s")],
    );
    assert!(is_selected(&text, "Purge on write", "On"));

    let text = after(&text, &[("Purge on write", "Off")]);
    assert!(is_selected(&text, "Purge on write", "Off"));
}

#[test]
fn an_unshardable_preset_has_no_machine_controls() {
    let all = controls(&after(&start(), &[("Or a preset", "etcd")]));
    for label in ["Machines per replica", "Find the fewest machines"] {
        assert!(all.iter().all(|control| control["label"] != label));
    }
}

#[test]
fn adding_skew_keeps_a_shorthand_key_count() {
    let uniform = start().replace("{ count = 100, popularity.zipf = 0.99 }", "123");
    let text = after(&uniform, &[("Key skew (Zipf)", "0.5")]);
    assert!(text.contains("keys.count = 123"), "{text}");
}

#[test]
fn a_rate_has_no_control_unless_it_is_the_total() {
    for text in [
        format!("traffic = '2x'\n{}", start()),
        start() + "per_location = true",
        start() + "[client.visitors]\nat = 'SYD'\nreads = '1/s'",
    ] {
        assert!(
            controls(&text).iter().all(|it| it["label"] != "Reads"),
            "{text}"
        );
    }
}

#[test]
fn a_single_copy_becomes_the_primary_of_a_second_replica() {
    let single = start()
        .replace(r#"["IAD", "FRA"]"#, "['FRA']")
        .replace("primary-backup", "single");
    let text = after(&single, &[("Replicas", "Tokyo")]);
    assert!(is_selected(&text, "Primary location", "Frankfurt"));
}

/// Otherwise, the preset would get the credit for the stale reads that vanish with the cache.
#[test]
fn a_preset_keeps_the_chosen_cache() {
    let text = after(&start(), &[("Cache TTL", "10s"), ("Or a preset", "etcd")]);
    assert!(text.contains(r#"cache.edge.ttl = "10s""#), "{text}");
}
