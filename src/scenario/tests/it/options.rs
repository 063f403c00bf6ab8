//! Tests how `--set`, `--vary`, and `--regions` modify a scenario and expand it into cases.

use indoc::{formatdoc, indoc};

use edgelag_model::case::Case;
use edgelag_scenario::{Scenario, Setting, load, presets};
use edgelag_test_support::cards;
use edgelag_test_support::fixtures::workloads::WORKLOAD;

pub(super) fn try_load_with(text: &str, settings: &[Setting]) -> Result<Scenario, String> {
    load("s.toml", text.as_bytes(), settings, &cards::open).map_err(|error| error.to_string())
}

fn load_preset(preset: &str, settings: &[Setting]) -> Scenario {
    let text = format!(r#"extends = "cards/{preset}.toml""#);
    try_load_with(&text, settings).unwrap_or_else(|error| panic!("{preset}: {error}"))
}

/// Returns the value at `path` in the given case, formatted as TOML.
pub(super) fn value(scenario: &Scenario, case: usize, path: &str) -> String {
    let value = scenario.single_case(case).toml_at(path);
    value.unwrap_or_else(|| panic!("{path} is missing"))
}

pub(super) fn labels(scenario: &Scenario) -> Vec<&str> {
    let cases = scenario.cases.iter();
    cases.map(|case| case.label.as_str()).collect()
}

pub(super) fn regions(locations: &str) -> Setting {
    Setting::regions(&[locations.to_owned()])
}

fn on_two_systems() -> Setting {
    Setting::on(&["workers-kv", "dns"])
}

#[test]
fn equal_tier_ttls_vary_together() {
    let scenario = load_preset("workers-kv", &[Setting::vary("ttl=30s,5min")]);
    assert_eq!(labels(&scenario), ["ttl=30s", "ttl=5min"]);
    for tier in ["edge", "upper"] {
        let path = format!("namespace.kv.cache.{tier}.ttl");
        assert_eq!(value(&scenario, 1, &path), "\"5min\"");
    }
}

/// `limits` must resolve to the top-level key, even though the Workers KV preset sets only
/// `namespace.kv.limits`.
#[test]
fn top_level_key_is_never_suffix_matched() {
    let scenario = load_preset("workers-kv", &[Setting::from_set("limits.cases=7")]);
    assert_eq!(value(&scenario, 0, "limits.cases"), "7");
}

#[test]
fn new_key_resolves_through_parent_table() {
    let setting = Setting::from_set("edge.stale_if_error=1h");
    let scenario = load_preset("workers-kv", &[setting]);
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
        let scenario = load_preset("cdn-purge", &[Setting::vary(values)]);
        assert_eq!(labels(&scenario).join(" "), expected);
    }
}

#[test]
fn vary_overrides_file_sweep() {
    for axis in [
        r#""namespace.kv.cache.edge.ttl" = ["1s", "2s"]"#,
        r#"namespace.kv.cache.edge.ttl = ["1s", "2s"]"#,
        r#"ttl = { keys = ["namespace.kv.cache.edge.ttl"], values = ["1s", "2s"] }"#,
    ] {
        let text = formatdoc! {r#"
            extends = "cards/cdn-purge.toml"
            [sweep]
            {axis}"#};
        let scenario = try_load_with(&text, &[Setting::vary("ttl=7s,8s,9s")]).unwrap();
        assert_eq!(labels(&scenario), ["ttl=7s", "ttl=8s", "ttl=9s"], "{axis}");
    }
}

#[track_caller]
fn assert_varied_twice_error(settings: &[Setting]) {
    let error = try_load_with("extends = 'cards/workers-kv.toml'", settings).unwrap_err();
    assert!(error.contains("is varied twice"), "{error}");
}

#[test]
fn rejects_key_varied_twice_under_any_spelling() {
    let spellings = [
        "edge.ttl",
        "cache.edge.ttl",
        r#"namespace."kv".cache.edge.ttl"#,
    ];

    for first in spellings {
        for second in spellings {
            let mut settings = vec![
                Setting::vary(format!("{first}=30s,60s")),
                Setting::vary(format!("{second}=90s,2min")),
            ];
            assert_varied_twice_error(&settings);

            settings.push(on_two_systems());
            assert_varied_twice_error(&settings);
        }
    }

    let tiers = ["edge.ttl=30s,60s", "upper.ttl=30s,60s"].map(Setting::vary);
    assert_eq!(load_preset("workers-kv", &tiers).cases.len(), 4);
}

#[test]
fn rejects_key_unknown_to_all_systems() {
    let on = on_two_systems();
    for setting in [Setting::vary("tll=1s,2s"), Setting::from_set("tll=1s")] {
        let error =
            try_load_with(r#"extends = "cards/etcd.toml""#, &[setting, on.clone()]).unwrap_err();
        assert!(error.contains("`tll`"), "{error}");
    }
}

#[test]
fn common_option_mistakes_suggest_fixes() {
    let text = r#"extends = "cards/workers-kv.toml""#;

    let new_key = try_load_with(text, &[Setting::from_set("timeout=1s")]).unwrap_err();
    assert!(new_key.contains("client.users.timeout"), "{new_key}");

    let settings = [Setting::vary("ttl=30s,60s"), Setting::minimize("ttl")];
    let varied_key = try_load_with(text, &settings).unwrap_err();
    assert!(varied_key.contains("remove its list"), "{varied_key}");
}

/// Returns the first case's replica locations, deduplicated.
fn replica_locations(scenario: &Scenario) -> Vec<&str> {
    let case = &scenario.cases[0];
    let placement = &case.namespaces[0].placement;
    let mut locations: Vec<&str> = placement
        .replicas()
        .map(|replica| {
            case.locations[placement.enclosing_location(replica)]
                .name
                .as_str()
        })
        .collect();
    locations.dedup();
    locations
}

/// Applies `--regions` to every preset, using lists of up to five locations. Loading must succeed
/// for two or more locations. The first replica must be in the first location, and the replica
/// locations must match the list exactly unless a note explains the difference.
#[test]
#[ignore = "slow"]
fn regions_relocates_every_preset_or_explains_mismatch() {
    const LOCATIONS: [&str; 5] = ["SYD", "aws:sa-east-1", "JNB", "BOM", "MAD"];

    let mut errors = Vec::new();
    for preset in presets() {
        for count in [1, 2, 3, 5] {
            let locations = &LOCATIONS[..count];
            let on = Setting::on(&[preset.name]);
            let scenario = match try_load_with(
                &WORKLOAD.replace("preferences", "kv"),
                &[regions(&locations.join(",")), on],
            ) {
                Ok(scenario) => scenario,
                Err(error) => {
                    let message = error.lines().next().unwrap_or_default();
                    errors.push(format!("{} in {count}: {message}", preset.name));
                    continue;
                }
            };

            let replicas = replica_locations(&scenario);
            assert_eq!(replicas[0], locations[0], "{}", preset.name);

            let is_exact_match = replicas == locations;
            let has_note = scenario.notes.iter().any(|note| note.starts_with("`kv`"));
            assert_eq!(is_exact_match, !has_note, "{}: {replicas:?}", preset.name);
        }
    }

    // Errors are expected with one location: a system that needs a second region is rejected
    // instead of being silently changed.
    errors.retain(|error| !error.contains(" in 1: "));
    assert!(errors.is_empty(), "{errors:#?}");
}

/// Returns the first case's replication setting at `key`, formatted as TOML.
fn replication(scenario: &Scenario, key: &str) -> String {
    value(scenario, 0, &format!("namespace.kv.replication.{key}"))
}

#[test]
fn leaders_nodes_and_quorums_move_with_replicas() {
    let five = regions("SYD,GRU,JNB,BOM,MAD");

    let with_leader =
        "extends = 'cards/etcd.toml'\nnamespace.kv.replication.consensus.leader = 'ORD'";
    let etcd = try_load_with(with_leader, std::slice::from_ref(&five)).unwrap();
    assert_eq!(replication(&etcd, "consensus.leader"), "\"SYD\"");

    // A majority quorum stays a majority, so 2 of 3 scales to 3 of 5.
    let with_w =
        |preset| format!("extends = 'cards/{preset}.toml'\nnamespace.kv.replication.quorum.w = 2");
    let dynamo = try_load_with(&with_w("dynamo-quorum"), &[five]).unwrap();
    assert_eq!(replication(&dynamo, "quorum.n"), "5");
    assert_eq!(replication(&dynamo, "quorum.w"), "3");

    let cassandra = try_load_with(
        &with_w("cassandra-local-quorum"),
        &[regions("Sydney,gru,JNB")],
    )
    .unwrap();
    assert_eq!(replication(&cassandra, "quorum.w"), "2");
    assert_eq!(
        value(&cassandra, 0, "namespace.kv.replicas"),
        "{ Sydney = 3, gru = 3, JNB = 3 }"
    );

    // Nodes keep their roles, and a witness-only location maps to the last requested region.
    let witness_node = indoc! {"
        namespace.kv.keys.count = 10
        namespace.kv.replicas = { IAD = 2, SJC = 1 }
        namespace.kv.replication.consensus.witnesses = ['IAD.2']
        client.users = { at = 'IAD', reads = '9/s', writes = '1/s' }"};
    let moved = try_load_with(witness_node, &[regions("SYD,GRU")]).unwrap();
    assert_eq!(replication(&moved, "consensus.witnesses"), r#"["SYD.2"]"#);
    let witness = load_preset("spanner", &[regions("SYD,GRU,JNB")]);
    assert_eq!(replication(&witness, "consensus.witnesses"), r#"["JNB"]"#);

    // Per-location service times move with the replicas.
    let per_location = indoc! {"
        extends = 'cards/postgres-async.toml'
        site.store = { at = ['IAD', 'FRA', 'SIN'], service = '1ms' }"};
    let postgres = try_load_with(per_location, &[regions("SYD,GRU")]).unwrap();
    assert_eq!(value(&postgres, 0, "site.store.at"), r#"["SYD", "GRU"]"#);
}

/// Returns the case's `Debug` output with source spans stripped, so cases loaded from different
/// text can be compared.
pub(crate) fn debug_without_spans(case: &Case) -> String {
    let text = format!("{case:?}");
    let mut parts = text.split("span: ");
    let first = parts.next().unwrap_or_default();
    let is_range_char = |c: char| c.is_ascii_digit() || c == '.';
    first.to_owned()
        + &parts
            .map(|part| part.trim_start_matches(is_range_char))
            .collect::<String>()
}
