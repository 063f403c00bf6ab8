//! Tests for selecting a system with a namespace's `system` key or the `--on` flag.

use indoc::indoc;

use edgelag_model::case::Case;
use edgelag_scenario::{Setting, presets, starter_scenario};
use edgelag_test_support::fixtures::workloads::{SHOP, WORKLOAD};
use edgelag_test_support::lab::{self, load_with_file};
use edgelag_test_support::snapshot::{Transcript, stored};

use super::options::{debug_without_spans, labels, regions, try_load_with, value};

/// Returns `WORKLOAD` with `lines` added to its namespace table.
fn with_store(lines: &str) -> String {
    WORKLOAD.replace(
        "[namespace.preferences]",
        &format!("[namespace.preferences]\n{lines}"),
    )
}

/// Formats the store-independent parts of a case for comparison. Locations appear by name because
/// their IDs depend on first-use order.
fn describe_workload(case: &Case) -> String {
    let mut text = format!(
        "{:?}",
        (
            case.seed,
            case.plan.rounds,
            case.plan.warmup,
            case.plan.duration,
            &case.faults
        )
    );
    text += &format!("{:?}", case.namespaces[0].catalog);
    for clients in &case.client_groups {
        text += &format!("{:?}", (&clients.name, clients.mix));
        for stream in &clients.streams {
            text += &format!(
                "{:?}",
                (&case.locations[stream.location].name, stream.per_second)
            );
        }
    }
    text
}

#[test]
fn system_key_matches_flag_and_preserves_workload() {
    let baseline = lab::load(&with_store("replicas = ['IAD']"));
    for preset in presets() {
        let name = preset.name;
        let in_file = lab::load(&with_store(&format!("system = '{name}'")));
        let by_flag = try_load_with(WORKLOAD, &[Setting::on(&[name])]).unwrap();

        assert!(
            debug_without_spans(&in_file.cases[0]) == debug_without_spans(&by_flag.cases[0]),
            "{name}"
        );
        assert_eq!(
            describe_workload(&in_file.cases[0]),
            describe_workload(&baseline.cases[0]),
            "{name}"
        );
    }
}

#[test]
fn variants_sweeps_and_flags_are_equivalent() {
    let texts = |text: &str, flags: &[Setting]| -> Vec<(String, String)> {
        let variants = try_load_with(text, flags).unwrap().variants.into_iter();
        variants
            .map(|variant| (variant.name, variant.merged_toml))
            .collect()
    };
    let expected = texts(WORKLOAD, &[Setting::on(&["etcd", "workers-kv"])]);

    assert_eq!(
        texts(WORKLOAD, &[Setting::vary("system=etcd,workers-kv")]),
        expected
    );
    for lines in [
        "[sweep]\nsystem = ['etcd', 'workers-kv']",
        "[variant]\netcd.system = 'etcd'\nworkers-kv.system = 'workers-kv'",
    ] {
        assert_eq!(
            texts(&format!("{WORKLOAD}{lines}"), &[]),
            expected,
            "{lines}"
        );
    }

    let replaced = format!(
        "{}[sweep]\nsystem = ['dynamo-quorum', 'dns']",
        with_store("system = 'primary-backup'")
    );
    assert_eq!(
        texts(&replaced, &[Setting::on(&["etcd", "workers-kv"])]),
        expected
    );
}

/// With uniform popularity, each key gets 0.12 reads per TTL, for a hit ratio of 0.12 / 1.12.
/// Regression test: a hot spot inherited from the preset used to raise the ratio to 36%.
#[test]
#[ignore = "slow"]
fn preset_keeps_key_popularity_uniform() {
    let result = lab::run(indoc! {"
        trials = 20
        duration = '24h'
        namespace.kv = { system = 'workers-kv', keys = 1000, cache.edge.refresh_ahead = '0s' }
        client.users = { at = 'London', reads = '2/s' }
    "});
    result.assert_reads("hit_ratio", "rate", 0.12 / 1.12);
}

#[test]
fn namespaces_can_have_different_systems() {
    let text = SHOP
        .replace(
            "[namespace.flags]",
            "[namespace.flags]\nsystem = 'workers-kv'\ncache.upper = 'off'",
        )
        .replace(
            "[namespace.settings]",
            "[namespace.settings]\nsystem = 'durable-objects'",
        );
    let namespaces = &lab::load(&text).cases[0].namespaces;
    assert!(namespaces[0].edge.is_some() && namespaces[0].upper.is_none());
    assert!(!namespaces[1].has_caches());

    let error = try_load_with(&text, &[Setting::on(&["etcd"])]).unwrap_err();
    assert!(
        error.contains("namespace.flags.system, namespace.settings.system"),
        "{error}"
    );
    let varied = try_load_with(
        &text,
        &[Setting::vary("settings.system=etcd,dynamo-quorum")],
    )
    .unwrap();
    assert_eq!(labels(&varied), ["etcd", "dynamo-quorum"]);
}

/// `cache = 'off'` must remove the system's cache settings even when `--on` selects the system
/// afterward, because a system's settings always have the lowest precedence.
#[test]
fn removed_system_table_stays_removed() {
    let flags = [
        Setting::from_set("cache.edge.ttl=5s"),
        Setting::on(&["workers-kv"]),
    ];
    let scenario = try_load_with(&with_store("cache = 'off'"), &flags).unwrap();
    assert_eq!(
        value(&scenario, 0, "namespace.preferences.cache"),
        "{ edge = { ttl = \"5s\" } }"
    );
}

#[test]
fn system_file_can_override_preset() {
    let scenario = load_with_file(
        &with_store("system = 'mine.toml'"),
        "system = 'workers-kv'\ncache.edge.ttl = '90s'",
    );
    let ttl = |tier| {
        value(
            &scenario,
            0,
            &format!("namespace.preferences.cache.{tier}.ttl"),
        )
    };
    assert_eq!([ttl("edge"), ttl("upper")], ["\"90s\"", "\"60s\""]);

    for (file, expected) in [
        (WORKLOAD, "is not a system"),
        ("system = 'mine.toml'", "cycle"),
    ] {
        let error = lab::try_load(&with_store("system = 'mine.toml'"), file).unwrap_err();
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn invalid_systems_are_reported() {
    let mut messages = Transcript::default();
    for (store, systems) in [
        ("", &["etcd", "etcd"][..]),
        ("", &["etcd", "dynamodb-mrecc"]),
        ("replication = 'quorum'", &["etcd"]),
        ("replication = 'quorum'", &["cassandra-one"]),
        (
            "replication.consensus.reads = 'log'",
            &["etcd", "zookeeper"],
        ),
        ("cache.edge.ttl = '90s'", &["workers-kv", "etcd"]),
    ] {
        let error = try_load_with(&with_store(store), &[Setting::on(systems)]).unwrap_err();
        messages.add(format!("{store} --on {}", systems.join(",")).trim(), error);
    }

    let flags = [
        Setting::vary("ttl=30s,60s"),
        Setting::on(&["workers-kv", "etcd"]),
    ];
    messages.add("--vary ttl", try_load_with(WORKLOAD, &flags).unwrap_err());
    let extended = format!("extends = 'preset:etcd'\n{WORKLOAD}");
    messages.add("extends", try_load_with(&extended, &[]).unwrap_err());
    messages.assert_eq(stored("systems/wrong_systems_are_reported"));
}

#[test]
fn cache_can_front_uncached_systems() {
    let text = with_store("cache.edge.ttl = '5s'");
    let scenario = try_load_with(&text, &[Setting::on(&["etcd", "spanner"])]).unwrap();
    assert!(
        scenario
            .cases
            .iter()
            .all(|case| case.namespaces[0].edge.is_some())
    );
}

#[test]
fn short_key_sets_all_matches_with_equal_values() {
    let on = Setting::on(&["workers-kv"]);
    let scenario = try_load_with(SHOP, &[Setting::from_set("ttl=30s"), on.clone()]).unwrap();
    for path in [
        "flags.cache.edge",
        "flags.cache.upper",
        "settings.cache.edge",
    ] {
        assert_eq!(
            value(&scenario, 0, &format!("namespace.{path}.ttl")),
            "\"30s\""
        );
    }

    let flags = [
        Setting::from_set("flags.cache.edge.ttl=30s"),
        Setting::from_set("ttl=40s"),
        on,
    ];
    let error = try_load_with(SHOP, &flags).unwrap_err();
    assert!(error.contains("4 keys end with `ttl`"), "{error}");
}

#[test]
fn suggested_upper_ttl_clears_warning() {
    const KEY: &str = "namespace.preferences.cache.upper.ttl";
    let text = with_store("system = 'workers-kv'\ncache.edge.ttl = '30s'");

    let before = try_load_with(&text, &[]).unwrap();
    assert!(before.warnings().concat().contains(KEY));

    let after = try_load_with(&text, &[Setting::from_set(format!("{KEY}=30s"))]).unwrap();
    assert!(!after.warnings().concat().contains("upper tier's TTL"));
}

#[test]
fn region_notes_are_deduplicated() {
    let systems = Setting::on(&["workers-kv", "dynamodb-mrec", "durable-objects"]);
    let notes = try_load_with(SHOP, &[regions("FRA,NRT,IAD"), systems])
        .unwrap()
        .notes;
    assert_eq!(
        notes[0],
        "in `workers-kv`, `durable-objects`, the vendor chooses the regions, so yours are hypothetical"
    );
}

/// `IAD` and `aws:us-east-1` are the same location, but each of these two systems uses a different
/// name for it. A fault there triggers a warning unless it lists both names.
#[test]
fn warns_when_fault_omits_region_alias() {
    for (at, expected) in [("'IAD'", 1), ("['IAD', 'aws:us-east-1']", 0)] {
        let flags = [
            Setting::on(&["redis-replicas", "dynamodb-mrec"]),
            Setting::from_set("people.at=IAD"),
            Setting::from_set(format!(
                "fault.region = {{ what.site-down.at = {at}, start = '5s', for = '5s' }}"
            )),
        ];
        let mut warnings = try_load_with(WORKLOAD, &flags).unwrap().warnings();
        warnings.retain(|warning| warning.contains("same location"));
        assert_eq!(warnings.len(), expected, "{at}");
    }
}

/// The `--set` shorthands `reads` and `writes` must resolve to the only client group's rates, even
/// though Spanner defines `consensus.reads` and DynamoDB defines a `writes` price.
#[test]
fn short_key_reads_sets_sole_client_rate() {
    let flags = [
        Setting::on(&["dynamodb-mrec", "spanner"]),
        Setting::from_set("per_location=false"),
        Setting::from_set("reads=100/s"),
        Setting::from_set("writes=2/s"),
    ];
    for case in try_load_with(WORKLOAD, &flags).unwrap().cases {
        let reads = case.client_groups[0].reads_per_second();
        assert!((reads - 100.0).abs() < 1e-9, "{reads}");
    }
}

#[test]
#[ignore = "slow"]
fn starter_scenarios_round_trip() {
    for preset in presets() {
        let text = starter_scenario(preset);

        let scenario = lab::load(&text);
        let no_files = |_: &str| Err("no files".to_owned());
        let reloaded = scenario.single_case(0).load_with(&[], &no_files).unwrap();
        assert!(
            debug_without_spans(&reloaded) == debug_without_spans(&scenario.cases[0]),
            "{}",
            preset.name
        );
    }
}

#[test]
#[ignore = "slow"]
fn starter_peak_and_fault_can_be_uncommented() {
    for preset in presets() {
        let text = starter_scenario(preset);
        let (workload, incidents) = text.split_at(text.find("# [peak").unwrap());
        let scenario = lab::load(&(workload.to_owned() + &incidents.replace("# ", "")));
        assert_eq!(scenario.cases[0].incidents().len(), 2, "{}", preset.name);
    }
}
