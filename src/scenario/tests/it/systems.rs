//! The cases of one workload on several systems.

use indoc::formatdoc;
use snapbox::str;

use edgelag_model::case::Case;
use edgelag_model::workload::OpKind;
use edgelag_scenario as scenario;
use edgelag_scenario::Setting;
use edgelag_test_support::fixtures::workloads::WORKLOAD;
use edgelag_test_support::scenario_text::SMALL;
use edgelag_test_support::snapshot::{Transcript, assert_text, stored};

fn load(text: &str, settings: &[&str]) -> Result<scenario::Scenario, scenario::text::LoadError> {
    let settings: Vec<_> = settings
        .iter()
        .map(|&setting| Setting::new("test", setting))
        .collect();
    scenario::load("app.toml", text.as_bytes(), &settings, &|_| {
        Err("there are no files here".to_owned())
    })
}

/// The locations of the replicas of the only namespace.
fn replica_names(case: &Case) -> Vec<&str> {
    let replicas = &case.namespaces[0].placement.at;
    replicas
        .iter()
        .map(|&at| case.locations[at].name.as_str())
        .collect()
}

/// Each system brings its own storage. Everything else comes from the workload, so all systems get
/// the same operations.
#[test]
fn systems_share_the_workload_and_keep_their_storage() {
    let on = r#"compare.systems=["workers-kv", "dynamodb-mrec", "cosmos-session"]"#;
    let loaded = load(WORKLOAD, &[on]).unwrap();
    for case in &loaded.cases {
        let system = &case.label;
        let preset = scenario::presets()
            .iter()
            .find(|preset| preset.name == system.as_str());
        let alone = load(preset.unwrap().text, &[]).unwrap().cases.remove(0);

        let namespace = &case.namespaces[0];
        let stored = &alone.namespaces[0];
        assert_eq!(replica_names(case), replica_names(&alone), "{system}");
        assert_eq!(
            format!("{:?}", namespace.policy),
            format!("{:?}", stored.policy),
            "{system}"
        );
        assert_eq!(namespace.edge.is_some(), stored.edge.is_some(), "{system}");
        assert_eq!(namespace.name, "preferences");
        assert_eq!(namespace.catalogue.count(), 5);

        let clients = &case.populations[0];
        assert_eq!(clients.name.as_str(), "people");
        assert_eq!(clients.at.len(), 2);
        assert_eq!(clients.mix.share(OpKind::Read), 0.9);

        // The session token belongs to the client library of the system.
        assert_eq!(clients.token.is_some(), case.label == "cosmos-session");
    }
}

/// Every preset with one namespace stores the keys of clients who are elsewhere.
#[test]
fn presets_take_workloads_of_other_places() {
    let mut names = Vec::new();
    for preset in scenario::presets() {
        let namespaces = preset.text.matches("\n[namespace.").count();
        if namespaces < 2 || !preset.text.contains("\n[change-stream") {
            names.push(preset.name);
        }
    }

    let on = format!("compare.systems={names:?}");
    match load(WORKLOAD, &[&on, "locations.edges=['AKL', 'LIM']"]) {
        Ok(loaded) => assert_eq!(loaded.cases.len(), names.len()),
        Err(error) => panic!("{error}"),
    }
}

/// IAD and aws:us-east-1 are one place, but each system knows only one of them. A fault can name
/// both.
#[test]
fn a_region_fails_under_all_its_names() {
    let on = r#"compare.systems=["redis-replicas","dynamodb-mrec"]"#;
    for (at, expected) in [("'IAD'", 1), ("['IAD', 'aws:us-east-1']", 0)] {
        let fault = format!("fault.region = {{ what.site-down.at = {at}, at = '5s', for = '5s' }}");
        let scenario = load(WORKLOAD, &[on, "locations.edges = ['IAD']", &fault]);

        let mut warnings = scenario.expect("both are known").warnings();
        warnings.retain(|warning| warning.contains("same place"));
        assert_eq!(warnings.len(), expected, "{at}");
    }
}

/// A workload needs no namespace: each system defines those that the clients name.
#[test]
fn systems_define_the_namespaces_that_clients_name() {
    let text = WORKLOAD.replace("[namespace.preferences]\nkeys.count = 5\n", "");
    assert!(!text.contains("[namespace"));
    let on = r#"compare.systems=["workers-kv", "dynamodb-mrec"]"#;
    let loaded = load(&text, &[on, "namespace.preferences.keys.count=7"]).unwrap();

    for case in &loaded.cases {
        assert_eq!(case.namespaces[0].name, "preferences");
        assert_eq!(case.namespaces[0].catalogue.count(), 7);
    }
}

#[test]
fn a_scenario_that_hides_the_system_of_a_variant_is_warned_of() {
    let text = formatdoc! {r#"
        {SMALL}[variant.current]
        [variant.mrec]
        extends = "preset:dynamodb-mrec"
        [variant.same]
    "#};
    let warnings = load(&text, &[]).unwrap().warnings();
    assert_text(
        warnings.join("\n"),
        str![[r#"
the variant `mrec` keeps `namespace.kv.replication` of the scenario instead of that of preset:dynamodb-mrec; to compare systems under one workload, use `edgelag run SCENARIO --on SYSTEM,…`
the variants `current` and `same` are equal
"#]],
    );
}

/// Mistakes in the list of systems.
#[test]
fn wrong_systems_are_reported() {
    let mut messages = Transcript::default();
    for systems in ["[]", r#"["etcd", "etcd"]"#, r#"["etcd", "dynamodb-mrecc"]"#] {
        let error = load(WORKLOAD, &[&format!("compare.systems={systems}")]).unwrap_err();
        messages.add(systems, error.to_string());
    }
    messages.assert_eq(stored("systems/wrong_systems_are_reported"));
}

/// The complete text of each variant.
fn merged_variants(text: &str, settings: &[&str]) -> Vec<String> {
    let variants = load(text, settings).unwrap().variants;
    variants
        .into_iter()
        .map(|variant| variant.merged_toml)
        .collect()
}

/// A law: a variant that extends a preset is the scenario on this system. The presets have clients
/// `users` with writes and sessions, skewed keys in `kv`, a network and a warm-up; none of them may
/// reach a scenario with the same names.
#[test]
fn a_variant_that_extends_a_preset_equals_the_scenario_on_it() {
    let only_reads = &WORKLOAD[..WORKLOAD.find("mix =").unwrap()];
    let with_names_of_presets = only_reads
        .replace("preferences", "kv")
        .replace("people", "users");

    let systems = ["redis-replicas", "workers-kv", "cosmos-session"];
    let mut variants = String::new();
    for name in systems {
        variants += &formatdoc! {r#"
            [variant.{name}]
            extends = "preset:{name}"
        "#};
    }

    for workload in [with_names_of_presets.as_str(), WORKLOAD] {
        let extended = merged_variants(&format!("{workload}{variants}"), &[]);
        let on_systems = merged_variants(workload, &[&format!("compare.systems={systems:?}")]);
        assert_eq!(extended, on_systems);

        for text in extended {
            assert_eq!(text.contains(".mix]"), workload.contains("mix"), "{text}");
        }
    }
}

#[test]
fn costs_of_a_reduced_load_come_with_advice() {
    let on = r#"compare.systems=["dynamodb-mrec", "redis-replicas"]"#;
    for (setting, is_reduced) in [
        ("client.people.arrivals.poisson='1/s'", true),
        ("horizon='9s'", false),
    ] {
        let notes = load(WORKLOAD, &[on, setting]).unwrap().notes.join("\n");
        let has_advice = notes.contains("multiply those of requests and traffic");
        assert_eq!(has_advice, is_reduced, "{notes}");
    }
}

/// It must not matter whether the file or a setting gives users their sessions.
#[test]
fn sessions_from_a_setting_get_the_token_of_the_system() {
    let text = WORKLOAD.replace("sessions = { users = 5 }", "");
    let settings = [
        "compare.systems = ['etcd', 'cosmos-session']",
        "client.people.sessions.users = 5",
    ];
    let scenario = load(&text, &settings).unwrap();

    assert!(scenario.cases[0].populations[0].token.is_none());
    assert!(scenario.cases[1].populations[0].token.is_some());
}

/// Spanner has the key `consensus.reads`.
#[test]
fn the_short_key_reads_is_the_rate_of_the_only_client() {
    let settings = [
        "compare.systems = ['etcd', 'spanner']",
        "reads = '100/s'",
        "writes = '2/s'",
    ];
    for case in load(WORKLOAD, &settings).unwrap().cases {
        let reads = case.populations[0].reads_per_second();
        assert!((reads - 100.0).abs() < 1e-9, "{reads}");
    }
}
