//! The settings behind `--set`, `--vary` and `--regions`, and the cases that they make.

use indoc::{formatdoc, indoc};

use edgelag_scenario::{Scenario, Setting, load, presets};
use edgelag_test_support::scenario_text::SMALL;

pub(super) fn loaded(text: &str, settings: &[Setting]) -> Result<Scenario, String> {
    let no_files = |_: &str| Err("there are no files".to_owned());
    load("s.toml", text.as_bytes(), settings, &no_files).map_err(|error| error.to_string())
}

fn on_preset(preset: &str, settings: &[Setting]) -> Scenario {
    let text = format!(r#"extends = "preset:{preset}""#);
    loaded(&text, settings).unwrap_or_else(|error| panic!("{preset}: {error}"))
}

/// The value at a path in a case, as TOML.
pub(super) fn value(scenario: &Scenario, case: usize, path: &str) -> String {
    let value = scenario.single_case(case).toml_at(path);
    value.unwrap_or_else(|| panic!("{path} is missing"))
}

pub(super) fn labels(scenario: &Scenario) -> Vec<&str> {
    let cases = scenario.cases.iter();
    cases.map(|case| case.label.as_str()).collect()
}

pub(super) fn regions(places: &str) -> Setting {
    Setting::regions(&[places.to_owned()])
}

fn on_workers_kv_and_etcd() -> Setting {
    Setting::from_set(r#"compare.systems=["workers-kv", "etcd"]"#)
}

#[test]
fn equal_ttls_of_two_tiers_change_together() {
    let scenario = on_preset("workers-kv", &[Setting::vary("ttl=30s,5min")]);
    assert_eq!(labels(&scenario), ["ttl=30s", "ttl=5min"]);
    for tier in ["edge", "upper"] {
        let path = format!("namespace.kv.cache.{tier}.ttl");
        assert_eq!(value(&scenario, 1, &path), "\"5min\"");
    }
}

/// Workers KV has `namespace.kv.limits`, but no top-level `limits`.
#[test]
fn a_top_level_key_is_never_the_end_of_another() {
    let scenario = on_preset("workers-kv", &[Setting::from_set("limits.cases=7")]);
    assert_eq!(value(&scenario, 0, "limits.cases"), "7");
}

#[test]
fn a_new_key_is_found_by_its_table() {
    let setting = Setting::from_set("edge.stale_if_error=1h");
    let scenario = on_preset("workers-kv", &[setting]);
    let path = "namespace.kv.cache.edge.stale_if_error";
    assert_eq!(value(&scenario, 0, path), "\"1h\"");
}

#[test]
fn values_can_be_lists_tables_and_ranges() {
    for (values, expected) in [
        (
            r#"replicas=["FRA"],["FRA","IAD"]"#,
            "replicas=[FRA] replicas=[FRA,IAD]",
        ),
        (
            r#"purge=off,{ by = "key", delay = "1s" }"#,
            "purge=off purge={by:key,delay:1s}",
        ),
        (
            r#"ttl={ from = "1s", to = "3s", steps = 3 }"#,
            "ttl=1s ttl=2s ttl=3s",
        ),
    ] {
        let scenario = on_preset("cdn-purge", &[Setting::vary(values)]);
        assert_eq!(labels(&scenario).join(" "), expected);
    }
}

#[test]
fn varied_values_replace_those_of_the_file() {
    for axis in [
        r#""namespace.kv.cache.edge.ttl" = ["1s", "2s"]"#,
        r#"namespace.kv.cache.edge.ttl = ["1s", "2s"]"#,
        r#"ttl = { keys = ["namespace.kv.cache.edge.ttl"], values = ["1s", "2s"] }"#,
    ] {
        let text = formatdoc! {r#"
            extends = "preset:cdn-purge"
            [sweep]
            {axis}"#};
        let scenario = loaded(&text, &[Setting::vary("ttl=7s,8s,9s")]).unwrap();
        assert_eq!(labels(&scenario), ["ttl=7s", "ttl=8s", "ttl=9s"], "{axis}");
    }
}

#[track_caller]
fn assert_is_varied_twice(settings: &[Setting]) {
    let error = loaded("extends = 'preset:workers-kv'", settings).unwrap_err();
    assert!(error.contains("is varied twice"), "{error}");
    assert!(error.contains("=30s,60s` varies it already"), "{error}");
}

#[test]
fn a_key_cannot_be_varied_twice_however_it_is_written() {
    let spellings = ["ttl", "edge.ttl", r#"namespace."kv".cache.edge.ttl"#];

    for first in spellings {
        for second in spellings {
            let mut settings = vec![
                Setting::vary(format!("{first}=30s,60s")),
                Setting::vary(format!("{second}=90s,2min")),
            ];
            assert_is_varied_twice(&settings);

            settings.push(on_workers_kv_and_etcd());
            assert_is_varied_twice(&settings);
        }
    }

    let tiers = ["edge.ttl=30s,60s", "upper.ttl=30s,60s"].map(Setting::vary);
    assert_eq!(on_preset("workers-kv", &tiers).cases.len(), 4);
}

fn allows_ttl(preset: &str, ttl: &str) -> bool {
    let scenario = on_preset(preset, &[Setting::from_set(format!("ttl={ttl}"))]);
    !scenario.warnings().join("\n").contains("beyond a limit")
}

/// Vercel Blob has a minimum TTL of 60 s, but its reads can bypass the cache.
#[test]
fn a_bypass_is_no_ttl_below_the_minimum() {
    assert!(allows_ttl("vercel-blob", "0s"));
    assert!(!allows_ttl("vercel-blob", "1s"));
    assert!(!allows_ttl("workers-kv", "0s"));
}

#[test]
fn a_system_without_the_varied_key_runs_once() {
    let on = on_workers_kv_and_etcd();
    let scenario = on_preset("cdn-purge", &[Setting::vary("ttl=30s,60s"), on]);
    assert_eq!(
        labels(&scenario),
        ["workers-kv ttl=30s", "workers-kv ttl=60s", "etcd"]
    );
    let note = "--vary does not change what has no `ttl`: `etcd`".to_owned();
    assert!(scenario.notes.contains(&note), "{:?}", scenario.notes);
}

#[test]
fn a_key_that_no_system_has_is_an_error() {
    let on = on_workers_kv_and_etcd();
    for setting in [Setting::vary("tll=1s,2s"), Setting::from_set("tll=1s")] {
        let error = loaded(r#"extends = "preset:etcd""#, &[setting, on.clone()]).unwrap_err();
        assert!(error.contains("`tll`"), "{error}");
    }
}

#[test]
fn likely_mistakes_in_options_lead_to_the_right_form() {
    let text = r#"extends = "preset:workers-kv""#;

    let new_key = loaded(text, &[Setting::from_set("timeout=1s")]).unwrap_err();
    assert!(new_key.contains("`client.users.timeout`"), "{new_key}");

    let settings = [Setting::vary("ttl=30s,60s"), Setting::minimise("ttl")];
    let varied_key = loaded(text, &settings).unwrap_err();
    assert!(varied_key.contains("`stale_for`"), "{varied_key}");
}

#[test]
fn notes_name_what_the_user_wrote_and_what_a_vendor_decides() {
    let on = on_workers_kv_and_etcd();
    let scenario = on_preset("postgres-async", &[on.clone(), regions("SYD,GRU,JNB")]);
    let notes = scenario.notes.join("\n");
    assert!(!notes.contains("replaces"), "{notes}");
    assert_eq!(notes.matches("hypothetical").count(), 1, "{notes}");

    let text = indoc! {"
        extends = 'preset:workers-kv'
        namespace.kv.cache.edge.ttl = '90s'"};
    let notes = loaded(text, &[on]).unwrap().notes;
    let note = "each system replaces the store: cache".to_owned();
    assert!(notes.contains(&note), "{notes:?}");
}

/// Whether each place has a replica, and each replica is in a place or in one of its zones.
fn replicas_fit(replicas: &[String], places: &[&str]) -> bool {
    for place in places {
        if !replicas.iter().any(|replica| replica == place) {
            return false;
        }
    }
    for replica in replicas {
        if !places.iter().any(|place| replica.starts_with(place)) {
            return false;
        }
    }
    true
}

/// The law of `--regions`, for every preset and for one to five places: the result is valid, and
/// either each place has a replica and all replicas are in the places' regions, or a note says what
/// differs. The first place always has one.
#[test]
#[ignore = "slow"]
fn every_system_moves_to_the_regions_or_says_why_not() {
    const PLACES: [&str; 5] = ["SYD", "aws:sa-east-1", "JNB", "BOM", "MAD"];

    let mut refused = Vec::new();
    for preset in presets() {
        for count in [1, 2, 3, 5] {
            let places = &PLACES[..count];
            let on = Setting::from_set(format!(r#"compare.systems=["{}"]"#, preset.name));
            let scenario = match loaded(SMALL, &[regions(&places.join(",")), on]) {
                Ok(scenario) => scenario,
                Err(error) => {
                    let message = error.lines().next().unwrap_or_default();
                    refused.push(format!("{} in {count}: {message}", preset.name));
                    continue;
                }
            };

            let case = scenario.single_case(0);
            let replicas: Vec<String> = case.read("namespace.kv.replicas").unwrap();
            assert_eq!(replicas[0], places[0], "{}", preset.name);

            let fits = replicas_fit(&replicas, places);
            let has_note = scenario.notes.iter().any(|note| note.starts_with("`kv`"));
            assert_eq!(fits, !has_note, "{}: {replicas:?}", preset.name);
        }
    }

    // A single place cannot hold what needs a second region; that is an error, not a silent change.
    refused.retain(|refusal| !refusal.contains(" in 1: "));
    assert!(refused.is_empty(), "{refused:#?}");
}

/// A setting of the replication policy in the first case, as TOML.
fn replication(scenario: &Scenario, key: &str) -> String {
    value(scenario, 0, &format!("namespace.kv.replication.{key}"))
}

#[test]
fn leaders_zones_and_quorums_move_with_the_replicas() {
    let five = regions("SYD,GRU,JNB,BOM,MAD");

    let etcd = on_preset("etcd", std::slice::from_ref(&five));
    assert_eq!(replication(&etcd, "consensus.leader"), "\"SYD\"");

    // Two of three is a majority, so it becomes three of five.
    let dynamo = on_preset("dynamo-quorum", &[five]);
    assert_eq!(replication(&dynamo, "quorum.n"), "5");
    assert_eq!(replication(&dynamo, "quorum.w"), "3");

    let cassandra = on_preset("cassandra-local-quorum", &[regions("Sydney,gru,JNB")]);
    assert_eq!(replication(&cassandra, "quorum.w"), "2");
    assert_eq!(
        replication(&cassandra, "quorum.regions"),
        r#"[["SYD", "SYD-2", "SYD-3"], ["GRU", "GRU-2", "GRU-3"], ["JNB", "JNB-2", "JNB-3"]]"#
    );

    // Service times that are given by place.
    let by_place = indoc! {"
        extends = 'preset:postgres-async'
        site.store.at = ['IAD', 'FRA', 'SIN']"};
    let postgres = loaded(by_place, &[regions("SYD,GRU")]).unwrap();
    assert_eq!(value(&postgres, 0, "site.store.at"), r#"["SYD", "GRU"]"#);
}

/// A table of percentiles is one distribution.
#[test]
fn setting_one_percentile_keeps_the_others() {
    let settings = [
        "client.users.access={ p50 = '2ms', p90 = '6ms', p99 = '20ms' }",
        "client.users.access.p50='3ms'",
    ];
    let scenario = loaded(SMALL, &settings.map(Setting::from_set)).unwrap();

    assert_eq!(value(&scenario, 0, "client.users.access.p50"), r#""3ms""#);
    assert_eq!(value(&scenario, 0, "client.users.access.p90"), r#""6ms""#);
}
