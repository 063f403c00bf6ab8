//! Tests how flows load: overriding steps through flags, sweeps, and `extends`, plus the warnings,
//! incidents, and start times derived from steps.

use indoc::{formatdoc, indoc};

use edgelag_base::Time;
use edgelag_model::case::Case;
use edgelag_scenario::presets;
use edgelag_test_support::cards;
use edgelag_test_support::fixtures::flows::UNCACHED_SITE;
use edgelag_test_support::lab::{load, load_with, load_with_file, reads, run};

fn with_settings(text: &str, settings: &[&str]) -> Case {
    let settings: Vec<String> = settings.iter().map(|&setting| setting.into()).collect();
    load_with(text, &settings).cases.remove(0)
}

/// Returns the `keep` setting on the second step of the `visitors` flow, in seconds.
fn keep_secs(case: &Case) -> f64 {
    let requirement = case.flows[1].steps[1].requirement.unwrap();
    requirement.keep.unwrap().as_secs_f64()
}

fn keep_secs_per_case(text: &str) -> Vec<f64> {
    load(text).cases.iter().map(keep_secs).collect()
}

/// Returns how many seconds before time zero each namespace's clients start.
fn lead_times(case: &Case) -> Vec<f64> {
    let namespaces = case.plan.namespaces.iter();
    namespaces
        .map(|namespace| Time::ZERO.since(namespace.starts_at).as_secs_f64())
        .collect()
}

#[test]
fn every_path_form_can_address_steps() {
    for path in [
        "client.visitors.steps.2.keep",
        "visitors.steps.2.keep",
        "keep",
    ] {
        let case = with_settings(UNCACHED_SITE, &[&format!("{path}=7s")]);
        assert_eq!(keep_secs(&case), 7.0, "{path}");
    }

    for path in [
        "'client.visitors.steps.2.keep'",
        "client.visitors.steps.2.keep",
    ] {
        let sweep = formatdoc! {"
            {UNCACHED_SITE}
            [sweep]
            {path} = ['2s', '3s']"};
        assert_eq!(keep_secs_per_case(&sweep), [2.0, 3.0]);

        let variants = formatdoc! {"
            {UNCACHED_SITE}
            [variant.a]
            [variant.b]
            {path} = '3s'"};
        assert_eq!(keep_secs_per_case(&variants), [1.0, 3.0]);
    }

    let extending = indoc! {"
        extends = 'site.toml'
        [client.visitors]
        steps.2.keep = '4s'"};
    assert_eq!(
        keep_secs(&load_with_file(extending, UNCACHED_SITE).cases[0]),
        4.0
    );
}

/// Setting `steps` must remove all of the preset's operations, including its read-backs.
#[test]
#[ignore = "slow"]
fn steps_replace_preset_operations() {
    for preset in presets() {
        let base = load(&cards::workload(preset.name)).cases.remove(0);
        let namespace = &base.namespaces[base.client_groups[0].namespace].name;
        let name = preset.name;
        let text = formatdoc! {"
            extends = 'cards/{name}.toml'
            client.users.steps = [{{ write = '{namespace}' }}, {{ read = '{namespace}' }}]"};
        let case = &load(&text).cases[0];

        let steps = &case.flows[0].steps;
        let write = &case.client_groups[steps[0].client_group];
        let read = &case.client_groups[steps[1].client_group];
        assert_eq!(write.reads_per_second(), 0.0, "{name}");
        assert_eq!(read.writes_per_second(), 0.0, "{name}");
        assert!(read.reads_per_second() > 0.0, "{name}");
    }
}

#[test]
fn flow_converts_to_single_operations_and_back() {
    let single = [
        "client.visitors.steps=off",
        "client.visitors.namespace=pages",
        "client.visitors.reads=7/s",
    ];
    let case = with_settings(UNCACHED_SITE, &single);
    assert_eq!(case.flows.len(), 1);
    assert_eq!(case.client_groups[1].reads_per_second(), 7.0);

    let arrivals = "client.visitors.arrivals.poisson=3/s";
    let steps = "client.visitors.steps=[{ write = 'pages' }]";
    for flow in [[arrivals, steps], [steps, arrivals]] {
        let case = with_settings(UNCACHED_SITE, &[&single[..], &flow].concat());
        assert!(case.client_groups[1].reads_per_second() == 0.0);
        assert_eq!(case.client_groups[1].writes_per_second(), 3.0);
    }
}

#[test]
fn flows_run_on_other_systems() {
    let systems = ["sweep.system=['workers-kv', 'dynamodb', 'etcd']".to_owned()];
    let workload = UNCACHED_SITE.replace("replicas = [\"IAD\"]\nreplication.single = {}\n", "");
    for case in load_with(&workload, &systems).cases {
        assert_eq!(case.namespaces.len(), 2);
        assert_eq!(case.flows.len(), 2);
    }
}

#[test]
fn warns_when_read_implicitly_accepts_any_version() {
    assert_eq!(load(UNCACHED_SITE).warnings(), [""; 0]);

    let no_keep = UNCACHED_SITE.replace(r#", keep = "1s""#, "");
    let only_assets = no_keep.replace(r#", { write = "pages" }"#, "");
    assert_eq!(load(&only_assets).warnings(), [""; 0]);

    let separate = only_assets
        + indoc! {"
            [client.editors]
            at = 'IAD'
            namespace = 'pages'
            writes = '1/s'"};
    assert_eq!(
        load(&separate).warnings(),
        [
            "step 2 of clients `visitors` accepts any version, because no flow writes both `pages` \
          and `assets`; if they belong together, write them in the `steps` of one client, or set \
          client.visitors.steps.2.requires = \"nothing\" to confirm"
        ]
    );

    let with_variants = load(&formatdoc! {"
        {separate}
        [variant.a]
        [variant.b]
        warmup = '1s'"});
    assert_eq!(with_variants.warnings(), load(&separate).warnings());

    let confirmation = ["client.visitors.steps.2.requires=nothing".to_owned()];
    assert_eq!(load_with(&separate, &confirmation).warnings(), [""; 0]);
}

#[test]
fn warns_about_misspelled_key_name() {
    let settings = [
        "client.deploy.steps=[{ write = 'pages', key = 'index' }]",
        "client.visitors.steps=[{ read = 'pages', key = 'idnex' }, { read = 'pages', key = 'idnex' }]",
    ];
    assert_eq!(
        load_with(UNCACHED_SITE, &settings.map(str::to_owned)).warnings(),
        [
            "step 1 of clients `visitors` reads `idnex` in `pages`, which nobody writes; steps write \
          `index` in `pages`; give them the same `key`, or set \
          client.visitors.steps.1.requires = \"nothing\" to confirm"
        ]
    );
}

/// The warning that writes mostly hit the most-read keys appears only once per sweep. A flow that
/// deliberately reads and writes the same key must not trigger it.
#[test]
fn hot_write_warning_appears_once_and_only_if_actionable() {
    let skewed = UNCACHED_SITE.replace(
        "keys.count = 10",
        "keys = { count = 1000, popularity.zipf = 1.2 }",
    );
    let warnings = load(&format!("{skewed}[sweep]\nseed = [1, 2, 3]")).warnings();
    assert_eq!(warnings.len(), 1, "{warnings:?}");
    assert!(
        warnings[0].ends_with("(3 of 3 points, first: seed=1)"),
        "{warnings:?}"
    );

    for steps in [
        "{ write = 'pages' }, { read = 'pages' }",
        "{ read = 'pages' }, { write = 'pages' }",
    ] {
        let settings = [
            "client.deploy=off".into(),
            format!("visitors.steps=[{steps}]"),
        ];
        assert_eq!(load_with(&skewed, &settings).warnings(), [""; 0]);
    }
}

#[test]
fn flow_burst_is_one_incident() {
    let bursts =
        "client.visitors.arrivals={ bursts = { at = ['10s'], for = '5s', rate = '50/s' } }";
    let incidents =
        with_settings(UNCACHED_SITE, &[bursts, "client.visitors.steps.2.at=SIN"]).incidents();
    assert_eq!(incidents.len(), 1);
    assert_eq!(incidents[0].locations.len(), 1);
}

/// Flows start before time zero, so a step delayed by half the trial still runs at the full 5/s
/// instead of averaging 2.5/s. With 600 expected reads in 120 s, the standard error is √600 / 120 =
/// 0.2/s.
#[test]
fn flows_are_in_steady_state_at_time_zero() {
    // `reads` counts only the first namespace, so the delayed step has to read `pages`.
    let text = UNCACHED_SITE.replace(
        r#"{ read = "pages" }, { read = "assets", keep = "1s" }"#,
        "{ read = 'assets' }, { read = 'pages', after = '30s' }",
    );
    let rate = run(&text).per_trial(reads).sum::<u64>() as f64 / 120.0;
    assert!((rate - 5.0).abs() < 0.8, "{rate}");
}

/// Checks that a flow's namespaces share a head start, while an unrelated namespace starts at time
/// zero. The head start covers the step delay, or the cache TTL plus 1 s of lag. Rounding down
/// removes the subsecond network latency.
#[test]
fn only_flow_namespaces_share_start_time() {
    let text = formatdoc! {"
        {UNCACHED_SITE}[namespace.other]
        keys.count = 10
        replicas = ['IAD']
        replication.single = {{}}"};
    let cached = "namespace.pages.cache.edge.ttl=20s";
    let long_delay = "client.visitors.steps.2.after=30s";
    let lead_secs = |case: &_| {
        lead_times(case)
            .into_iter()
            .map(f64::floor)
            .collect::<Vec<_>>()
    };

    assert_eq!(lead_secs(&with_settings(&text, &[])), [0.0; 3]);
    assert_eq!(
        lead_secs(&with_settings(&text, &[long_delay, "warmup=30s"])),
        [0.0; 3]
    );

    let short_delay = "client.visitors.steps.2.after=500ms";
    assert_eq!(lead_secs(&with_settings(&text, &[short_delay])), [0.0; 3]);
    assert_eq!(
        lead_secs(&with_settings(&text, &[cached])),
        [21.0, 21.0, 0.0]
    );
    assert_eq!(
        lead_secs(&with_settings(&text, &[long_delay])),
        [30.0, 30.0, 0.0]
    );
    assert_eq!(
        lead_secs(&with_settings(&text, &[long_delay, "start=cold"])),
        [0.0; 3]
    );
}
