//! `system` in a namespace, and `--on`.

use indoc::indoc;

use edgelag_model::case::Case;
use edgelag_scenario::{Setting, presets, starter_scenario};
use edgelag_test_support::fixtures::workloads::{SHOP, WORKLOAD};
use edgelag_test_support::lab::{self, load_with_file};
use edgelag_test_support::snapshot::{Transcript, stored};

use super::options::{described, labels, loaded, regions, value};

/// The workload, with these lines in its namespace.
fn with_store(lines: &str) -> String {
    WORKLOAD.replace(
        "[namespace.preferences]",
        &format!("[namespace.preferences]\n{lines}"),
    )
}

/// Everything of a case that does not depend on its store. Locations are numbered in the order of
/// their first use, so they are given by name.
fn workload(case: &Case) -> String {
    let mut text = format!(
        "{:?}",
        (
            case.seed,
            case.rounds,
            case.warmup,
            case.duration,
            &case.faults
        )
    );
    text += &format!("{:?}", case.namespaces[0].catalog);
    for clients in &case.populations {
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
fn a_system_in_the_file_equals_the_flag_and_brings_no_workload() {
    let own = lab::load(&with_store("replicas = ['IAD']"));
    for preset in presets() {
        let name = preset.name;
        let in_file = lab::load(&with_store(&format!("system = '{name}'")));
        let by_flag = loaded(WORKLOAD, &[Setting::on(&[name])]).unwrap();

        assert!(
            described(&in_file.cases[0]) == described(&by_flag.cases[0]),
            "{name}"
        );
        assert_eq!(
            workload(&in_file.cases[0]),
            workload(&own.cases[0]),
            "{name}"
        );
    }
}

#[test]
fn variants_sweeps_and_flags_compare_the_same_systems() {
    let texts = |text: &str, flags: &[Setting]| -> Vec<(String, String)> {
        let variants = loaded(text, flags).unwrap().variants.into_iter();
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

/// By hand: a key is read 0.12 times per TTL, and the share of hits is 0.12 / 1.12. A hot spot in
/// the preset once made that 36%.
#[test]
fn keys_are_equally_popular_on_a_preset() {
    let found = lab::run(indoc! {"
        trials = 20
        duration = '24h'
        namespace.kv = { system = 'workers-kv', keys = 1000, cache.edge.refresh_ahead = '0s' }
        client.users = { at = 'London', reads = '2/s' }
    "});
    found.assert_reads("hit_ratio", "rate", 0.12 / 1.12);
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

    let error = loaded(&text, &[Setting::on(&["etcd"])]).unwrap_err();
    assert!(
        error.contains("namespace.flags.system, namespace.settings.system"),
        "{error}"
    );
    let varied = loaded(
        &text,
        &[Setting::vary("settings.system=etcd,dynamo-quorum")],
    )
    .unwrap();
    assert_eq!(labels(&varied), ["etcd", "dynamo-quorum"]);
}

/// The system is the lowest layer, even if a later layer names it.
#[test]
fn a_removed_table_of_a_system_stays_removed() {
    let flags = [
        Setting::from_set("cache.edge.ttl=5s"),
        Setting::on(&["workers-kv"]),
    ];
    let scenario = loaded(&with_store("cache = 'off'"), &flags).unwrap();
    assert_eq!(
        value(&scenario, 0, "namespace.preferences.cache"),
        "{ edge = { ttl = \"5s\" } }"
    );
}

#[test]
fn a_file_can_be_a_system_and_change_a_preset() {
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
fn wrong_systems_are_reported() {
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
        let error = loaded(&with_store(store), &[Setting::on(systems)]).unwrap_err();
        messages.add(format!("{store} --on {}", systems.join(",")).trim(), error);
    }

    let flags = [
        Setting::vary("ttl=30s,60s"),
        Setting::on(&["workers-kv", "etcd"]),
    ];
    messages.add("--vary ttl", loaded(WORKLOAD, &flags).unwrap_err());
    let extended = format!("extends = 'preset:etcd'\n{WORKLOAD}");
    messages.add("extends", loaded(&extended, &[]).unwrap_err());
    messages.assert_eq(stored("systems/wrong_systems_are_reported"));
}

#[test]
fn a_cache_can_be_put_in_front_of_systems_that_have_none() {
    let text = with_store("cache.edge.ttl = '5s'");
    let scenario = loaded(&text, &[Setting::on(&["etcd", "spanner"])]).unwrap();
    assert!(
        scenario
            .cases
            .iter()
            .all(|case| case.namespaces[0].edge.is_some())
    );
}

#[test]
fn a_short_key_changes_all_namespaces_and_tiers_that_agree() {
    let on = Setting::on(&["workers-kv"]);
    let scenario = loaded(SHOP, &[Setting::from_set("ttl=30s"), on.clone()]).unwrap();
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
    let error = loaded(SHOP, &flags).unwrap_err();
    assert!(error.contains("4 keys end with `ttl`"), "{error}");
}

#[test]
fn the_advice_on_the_upper_ttl_removes_the_warning() {
    const KEY: &str = "namespace.preferences.cache.upper.ttl";
    let text = with_store("system = 'workers-kv'\ncache.edge.ttl = '30s'");

    let before = loaded(&text, &[]).unwrap();
    assert!(before.warnings().concat().contains(KEY));

    let after = loaded(&text, &[Setting::from_set(format!("{KEY}=30s"))]).unwrap();
    assert!(!after.warnings().concat().contains("upper tier's TTL"));
}

#[test]
fn notes_on_regions_are_not_repeated() {
    let systems = Setting::on(&["workers-kv", "dynamodb-mrec", "durable-objects"]);
    let notes = loaded(SHOP, &[regions("FRA,NRT,IAD"), systems])
        .unwrap()
        .notes;
    assert_eq!(
        notes[0],
        "in `workers-kv`, `durable-objects`, the vendor chooses the regions, so yours are hypothetical"
    );
}

/// IAD and aws:us-east-1 are one location, but each system knows only one of them. A fault can name
/// both.
#[test]
fn a_region_fails_under_all_its_names() {
    for (at, expected) in [("'IAD'", 1), ("['IAD', 'aws:us-east-1']", 0)] {
        let flags = [
            Setting::on(&["redis-replicas", "dynamodb-mrec"]),
            Setting::from_set("people.at=IAD"),
            Setting::from_set(format!(
                "fault.region = {{ what.site-down.at = {at}, start = '5s', for = '5s' }}"
            )),
        ];
        let mut warnings = loaded(WORKLOAD, &flags).unwrap().warnings();
        warnings.retain(|warning| warning.contains("same location"));
        assert_eq!(warnings.len(), expected, "{at}");
    }
}

/// Spanner has the key `consensus.reads`, and DynamoDB a price for `writes`.
#[test]
fn the_short_key_reads_is_the_rate_of_the_only_client() {
    let flags = [
        Setting::on(&["dynamodb-mrec", "spanner"]),
        Setting::from_set("per_location=false"),
        Setting::from_set("reads=100/s"),
        Setting::from_set("writes=2/s"),
    ];
    for case in loaded(WORKLOAD, &flags).unwrap().cases {
        let reads = case.populations[0].reads_per_second();
        assert!((reads - 100.0).abs() < 1e-9, "{reads}");
    }
}

#[test]
#[ignore = "slow"]
fn every_starter_scenario_has_a_dozen_lines_and_loads_again_from_its_merged_text() {
    for preset in presets() {
        let text = starter_scenario(preset);
        assert_eq!(text.lines().count(), 12);

        let scenario = lab::load(&text);
        let no_files = |_: &str| Err("no files".to_owned());
        let again = scenario.single_case(0).load_with(&[], &no_files).unwrap();
        assert!(
            described(&again) == described(&scenario.cases[0]),
            "{}",
            preset.name
        );
    }
}
