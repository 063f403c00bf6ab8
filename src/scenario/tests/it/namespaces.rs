//! A workload with several namespaces, on presets and with options.

use edgelag_scenario::{Scenario, Setting, presets};
use edgelag_test_support::fixtures::workloads::SHOP;
use edgelag_test_support::lab::load_with_file;

use super::options::{labels, loaded, regions, value};

fn extending(preset: &str) -> String {
    format!("extends = 'preset:{preset}'{SHOP}")
}

fn on(systems: &[&str]) -> Setting {
    Setting::from_set(format!("compare.systems={systems:?}"))
}

fn clients(scenario: &Scenario) -> Vec<&str> {
    let populations = scenario.cases[0].populations.iter();
    populations.map(|clients| clients.name.as_str()).collect()
}

#[test]
#[ignore = "slow"]
fn own_namespaces_get_the_store_of_a_preset_without_its_example() {
    for preset in presets() {
        let name = preset.name;
        let plain = loaded(&format!("extends = 'preset:{name}'"), &[]).unwrap();
        let text = extending(name).replace("horizon = \"5min\"", "");
        let scenario = loaded(&text, &[]).unwrap_or_else(|error| panic!("{name}: {error}"));

        assert_eq!(clients(&scenario), ["storefront", "shoppers"], "{name}");
        assert_eq!(scenario.cases[0].namespaces.len(), 2, "{name}");
        for key in ["replicas", "replication", "cache", "price", "outages"] {
            assert_eq!(
                scenario
                    .single_case(0)
                    .toml_at(&format!("namespace.flags.{key}")),
                plain.single_case(0).toml_at(&format!("namespace.kv.{key}")),
                "{name}"
            );
        }
    }

    let elsewhere = loaded(&extending("workers-kv"), &[on(&["etcd"])]).unwrap();
    assert_eq!(clients(&elsewhere), ["storefront", "shoppers"]);
}

#[test]
fn an_own_namespace_can_change_one_key_of_the_policy() {
    let text = extending("workers-kv") + "[namespace.flags.replication.stores]\nack = 'all'";
    let scenario = loaded(&text, &[]).unwrap();

    for (key, expected) in [("ack", "\"all\""), ("read", "\"race\"")] {
        let path = format!("namespace.flags.replication.stores.{key}");
        assert_eq!(value(&scenario, 0, &path), expected);
    }
}

#[test]
fn a_file_passes_on_the_store_of_its_preset_and_keeps_its_own_clients() {
    let text = format!("extends = 'base.toml'{SHOP}");
    let base = "extends = 'preset:workers-kv'\nnamespace.kv.cache.edge.ttl = '90s'\n";

    let scenario = load_with_file(&text, base);
    assert_eq!(clients(&scenario), ["storefront", "shoppers"]);
    assert_eq!(
        value(&scenario, 0, "namespace.flags.cache.edge.ttl"),
        "\"90s\""
    );

    let scenario = load_with_file(&text, &format!("{base}client.users.at = 'FRA'"));
    assert_eq!(clients(&scenario), ["users", "storefront", "shoppers"]);
}

#[test]
fn a_title_does_not_keep_the_example() {
    let text = format!("title = 'kv'\n{}", extending("workers-kv"));
    assert_eq!(
        clients(&loaded(&text, &[]).unwrap()),
        ["storefront", "shoppers"]
    );
}

#[test]
fn a_misspelt_namespace_gets_no_store() {
    let text = extending("workers-kv") + "[namespace.flgs]\nkeys.count = 3";
    let error = loaded(&text, &[]).unwrap_err();
    assert!(error.contains("required in `namespace.flgs`"), "{error}");
}

#[test]
fn own_sessions_get_the_token_of_the_preset() {
    let scenario = loaded(&(extending("d1-replicas") + "sessions.users = 9"), &[]).unwrap();
    assert_eq!(
        value(&scenario, 0, "client.shoppers.token.when_behind"),
        "\"wait\""
    );
}

#[test]
fn clients_of_a_preset_that_stay_are_announced() {
    let text = extending("workers-kv").replace("flags", "kv");
    for settings in [&[][..], &[on(&["etcd", "riak"])]] {
        let scenario = loaded(&text, settings).unwrap();
        assert!(clients(&scenario).contains(&"users"));
        assert_eq!(
            scenario.notes,
            [
                "the preset's clients `users` run beside yours; to remove them: \
                 --set client.users=off"
            ]
        );
    }

    let scenario = loaded(&text, &[Setting::from_set("client.users=off")]).unwrap();
    assert_eq!(clients(&scenario), ["storefront", "shoppers"]);
    assert!(scenario.notes.is_empty());
}

#[test]
fn a_short_key_changes_all_namespaces_or_the_one_that_it_names() {
    for (key, of_settings) in [("ttl", "\"30s\""), ("flags.ttl", "\"60s\"")] {
        let vary = Setting::vary(format!("{key}=30s,90s"));
        let scenario = loaded(SHOP, &[vary, on(&["workers-kv", "etcd"])]).unwrap();
        assert_eq!(
            labels(&scenario),
            ["workers-kv ttl=30s", "workers-kv ttl=90s", "etcd"]
        );

        for tier in ["edge", "upper"] {
            let ttl = |name| value(&scenario, 0, &format!("namespace.{name}.cache.{tier}.ttl"));
            assert_eq!([ttl("flags"), ttl("settings")], ["\"30s\"", of_settings]);
        }
    }
}

#[test]
fn a_short_key_that_is_unclear_is_an_error() {
    for (assignments, expected) in [
        (&["flags.ttl=30s", "ttl=40s"][..], "4 keys end with `ttl`"),
        (&["flags.replcas=1"], "did you mean `replicas`?"),
        (
            &["flags.stale_if_error=1s"],
            "`namespace.flags.cache.edge.stale_if_error`",
        ),
    ] {
        let settings: Vec<Setting> = assignments.iter().copied().map(Setting::from_set).collect();
        let error = loaded(&extending("workers-kv"), &settings).unwrap_err();
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn an_edge_ttl_says_which_cache_it_adds_and_which_it_leaves() {
    const KEY: &str = "namespace.flags.cache.edge.ttl";

    for setting in [
        Setting::vary(format!("{KEY}=30s,60s")),
        Setting::from_set(format!("{KEY}=30s")),
    ] {
        let note = format!(
            "`dynamodb-mrec` has no edge cache; {} adds one, whose cost is not included",
            setting.origin
        );
        let scenario = loaded(SHOP, &[setting, on(&["dynamodb-mrec", "workers-kv"])]).unwrap();
        assert_eq!(scenario.notes, [note]);

        let warnings = scenario.warnings().join("\n");
        assert_eq!(
            warnings.matches("upper tier's TTL").count(),
            1,
            "{warnings}"
        );
    }
}

#[test]
fn a_cache_inside_an_assigned_table_is_announced() {
    let setting = Setting::from_set("namespace.flags.cache={ edge.ttl = '30s' }");
    let scenario = loaded(SHOP, &[setting, on(&["etcd", "workers-kv"])]).unwrap();
    assert_eq!(
        scenario.notes,
        ["`etcd` has no edge cache; --set adds one, whose cost is not included"]
    );
}

#[test]
fn the_advice_on_the_upper_ttl_removes_the_warning() {
    const KEY: &str = "namespace.flags.cache.upper.ttl";
    let text = extending("workers-kv") + "[namespace.flags.cache.edge]\nttl = '30s'";

    let before = loaded(&text, &[]).unwrap();
    assert!(before.warnings().concat().contains(KEY));

    let after = loaded(&text, &[Setting::from_set(format!("{KEY}=30s"))]).unwrap();
    assert!(!after.warnings().concat().contains("upper tier's TTL"));
}

#[test]
fn a_ttl_for_a_store_without_caches_leads_to_a_key_that_works() {
    const KEY: &str = "namespace.flags.cache.edge.ttl";
    let with_ttl = |key: &str| {
        let setting = Setting::from_set(format!("{key}=30s"));
        loaded(SHOP, &[on(&["dynamodb-mrec"]), setting])
    };

    for short in ["ttl", "flags.ttl"] {
        let error = with_ttl(short).expect_err(short);
        assert!(error.contains(KEY), "{error}");
    }
    assert!(with_ttl(KEY).is_ok());
}

#[test]
fn the_regions_of_deno_kv_are_hypothetical() {
    for preset in ["deno-kv", "deno-kv-strong"] {
        let scenario = loaded(&extending(preset), &[regions("FRA,NRT,IAD")]).unwrap();
        assert!(scenario.notes.concat().contains("hypothetical"), "{preset}");
    }
}

#[test]
fn notes_on_regions_are_not_repeated() {
    let systems = on(&["workers-kv", "dynamodb-mrec", "cloudfront-kvs"]);
    assert_eq!(
        loaded(SHOP, &[regions("FRA,NRT"), systems]).unwrap().notes,
        [
            "in `workers-kv` and `cloudfront-kvs`, the vendor chooses the regions, so yours are \
             hypothetical",
            "in `cloudfront-kvs`, each namespace is stored in one region, so it moves to FRA only",
            "in `cloudfront-kvs`, each namespace also keeps its replicas at `edges`",
        ]
    );
}

#[test]
fn a_natural_guess_gets_one_error_with_the_right_form() {
    for (guess, form) in [
        (
            "require=['flags.stale_for < 30s']",
            r#"`stale_for{namespace="flags"}`"#,
        ),
        (
            "minimise=flags.read.p99",
            r#"`read.p99{namespace="flags"}`"#,
        ),
        ("shoppers.at={ FRA = 3, NRT = 1 }", r#"at = ["FRA", "NRT"]"#),
        ("shoppers.weights={ FRA = 3, NRT = 1 }", "weights.each ="),
        ("shoppers.at=us-east-1", "`aws:us-east-1`"),
    ] {
        let error = loaded(&extending("etcd"), &[Setting::from_set(guess)]).unwrap_err();
        assert_eq!(error.matches("error:").count(), 1, "{error}");
        assert!(error.contains(form), "{error}");
    }
}
