//! Checks that each scenario builder control edits the intended setting and leaves the rest of the
//! text alone.

use serde_json::{Value, json};

use super::{QUICKSTART, expect_str, items, library, send_request};

fn starter_scenario() -> String {
    expect_str(&library()["start"]).to_owned()
}

#[track_caller]
fn controls(text: &str) -> Vec<Value> {
    let response = send_request(&json!({ "request": "check", "name": "mine", "text": text }));
    assert!(response["errors"].is_null(), "{response}\n{text}");
    items(&response["controls"]).to_vec()
}

fn choose(text: &str, control: &str, choice: &str) -> Result<String, String> {
    let response = send_request(&json!({
        "request": "change", "name": "mine", "text": text, "control": control, "choice": choice,
    }));
    match response["text"].as_str() {
        Some(text) => Ok(text.to_owned()),
        None => Err(expect_str(&response["failure"]).to_owned()),
    }
}

fn apply_clicks(text: &str, clicks: &[(&str, &str)]) -> String {
    clicks
        .iter()
        .fold(text.to_owned(), |text, (control, choice)| {
            choose(&text, control, choice).unwrap()
        })
}

fn is_selected(text: &str, control: &str, choice: &str) -> bool {
    let all_controls = controls(text);
    let control = all_controls
        .iter()
        .find(|candidate| candidate["label"] == control)
        .unwrap();
    items(&control["choices"])
        .iter()
        .any(|candidate| candidate["label"] == choice && candidate["is_selected"] == true)
}

/// Tries every enabled choice in the builder, starting from each of four configurations. Each
/// choice must produce a valid scenario and show up in the controls.
#[test]
#[ignore = "slow"]
fn every_choice_takes_effect() {
    let setups: [&[(&str, &str)]; 4] = [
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
    for text in setups.map(|clicks| apply_clicks(&starter_scenario(), clicks)) {
        for control in controls(&text)
            .iter()
            .filter(|control| control["disabled"].is_null())
        {
            for choice in control["choices"].as_array().into_iter().flatten() {
                let (name, label) = (expect_str(&control["label"]), expect_str(&choice["label"]));
                let expected = control["kind"] != "checkbox" || choice["is_selected"] == false;
                match choose(&text, name, label) {
                    Ok(edited) => {
                        assert_eq!(
                            is_selected(&edited, name, label),
                            expected,
                            "{label}\n{edited}"
                        );
                    }
                    Err(reason) => rejected.push(format!("{name}: {label}: {reason}")),
                }
            }
        }
    }
    assert!(rejected.is_empty(), "{rejected:#?}");
}

#[test]
fn preserves_comments_and_other_settings() {
    let text = QUICKSTART.replace("\"10s\"", "\"10s\"  # measured");
    let changed = apply_clicks(&text, &[("Cache TTL", "60s"), ("Read quorum (R)", "2")]);
    assert_eq!(
        changed,
        text.replace("\"10s\"", "\"60s\"").replace("r = 1", "r = 2")
    );
}

#[test]
fn undoing_choices_restores_text() {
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
    assert_eq!(
        apply_clicks(&starter_scenario(), &clicks),
        starter_scenario()
    );
}

#[test]
fn partition_tracks_continent_locations() {
    let text = apply_clicks(
        &starter_scenario(),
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
    let one_replica = apply_clicks(&starter_scenario(), &[("Replicas", "Washington")]);
    assert!(
        choose(&one_replica, "Replicas", "Frankfurt")
            .unwrap_err()
            .contains("the last one")
    );

    for number in ["", "-1", "NaN", "1e999", "1e300", "0.1"] {
        assert!(
            choose(&starter_scenario(), "Keys", number).is_err(),
            "{number}"
        );
    }
}

#[test]
fn purge_follows_preset_until_disabled() {
    let text = apply_clicks(
        &starter_scenario(),
        &[("Or a preset", "CDN with purges"), ("Cache TTL", "60s")],
    );
    assert!(is_selected(&text, "Purge on write", "On"));

    let text = apply_clicks(&text, &[("Purge on write", "Off")]);
    assert!(is_selected(&text, "Purge on write", "Off"));
}

#[test]
fn unshardable_preset_has_no_machine_controls() {
    let all_controls = controls(&apply_clicks(
        &starter_scenario(),
        &[("Or a preset", "etcd")],
    ));
    for label in ["Machines per replica", "Find the fewest machines"] {
        assert!(all_controls.iter().all(|control| control["label"] != label));
    }
}

#[test]
fn adding_skew_keeps_shorthand_key_count() {
    let uniform = starter_scenario().replace("{ count = 100, popularity.zipf = 0.99 }", "123");
    let text = apply_clicks(&uniform, &[("Key skew (Zipf)", "0.5")]);
    assert!(text.contains("keys.count = 123"), "{text}");
}

#[test]
fn rate_control_is_hidden_unless_rate_is_total() {
    for text in [
        format!("traffic = '2x'\n{}", starter_scenario()),
        starter_scenario() + "per_location = true",
        starter_scenario() + "[client.visitors]\nat = 'SYD'\nreads = '1/s'",
    ] {
        assert!(
            controls(&text)
                .iter()
                .all(|control| control["label"] != "Reads"),
            "{text}"
        );
    }
}

#[test]
fn adding_second_replica_makes_first_primary() {
    let single = starter_scenario()
        .replace(r#"["IAD", "FRA"]"#, "['FRA']")
        .replace("primary-backup", "single");
    let text = apply_clicks(&single, &[("Replicas", "Tokyo")]);
    assert!(is_selected(&text, "Primary location", "Frankfurt"));
}

/// Selecting a preset must keep the user's cache. Dropping the cache would eliminate its stale
/// reads and make the preset look better than it is.
#[test]
fn preset_keeps_selected_cache() {
    let text = apply_clicks(
        &starter_scenario(),
        &[("Cache TTL", "10s"), ("Or a preset", "etcd")],
    );
    assert!(text.contains(r#"cache.edge.ttl = "10s""#), "{text}");
}

/// A cache with a 10 s TTL makes a quarter of the quickstart's reads stale. Each offered fix must be a
/// scenario that the builder can edit further, and that still asks its question.
#[test]
#[ignore = "slow"]
fn fixes_are_editable_scenarios() {
    let response = send_request(&json!({ "request": "fixes", "name": "mine", "text": QUICKSTART }));
    let check =
        |text: &str| send_request(&json!({ "request": "check", "name": "mine", "text": text }));
    let question = &check(QUICKSTART)["question"];
    assert!(question.is_string());

    let fixes = items(&response["fixes"]);
    assert!(fixes.len() > 1, "{response}");
    for fix in fixes {
        let text = expect_str(&fix["text"]);
        assert!(!controls(text).is_empty(), "{text}");
        assert_eq!(check(text)["question"], *question);
    }

    let purge = fixes
        .iter()
        .find(|fix| fix["name"] == "Purge on each write");
    assert!(is_selected(
        expect_str(&purge.unwrap()["text"]),
        "Purge on write",
        "On"
    ));
}

/// A sweep would override the fix in the scenario's text, and the button would do nothing.
#[test]
fn sweep_gets_no_fixes() {
    let text = format!("sweep.ttl = ['5s', '10s']\n{QUICKSTART}");
    let ask = |request| send_request(&json!({ "request": request, "name": "mine", "text": text }));
    assert_eq!(ask("check")["can_fix"], false);
    assert!(expect_str(&ask("fixes")["failure"]).contains("sweep"));
}
