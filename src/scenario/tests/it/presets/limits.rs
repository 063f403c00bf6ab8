//! Published limits of systems: a scenario beyond them is warned of and not ranked.

use indoc::{formatdoc, indoc};

use edgelag_scenario as scenario;
use edgelag_test_support::cards;
use edgelag_test_support::fixtures::workloads::PREFERENCES;
use edgelag_test_support::lab::{load, load_with, load_with_file};

/// The warnings about limits for the workload on a system, with other keys.
fn exceeded_on(system: &str, keys: &str) -> Vec<String> {
    let text = PREFERENCES.replace("count = 50_000", keys);
    let settings = [format!("sweep.system = ['{system}', 'dynamo-quorum']")];
    load_with(&text, &settings)
        .warnings()
        .iter()
        .filter_map(|warning| warning.strip_prefix("system limit violated: "))
        .map(str::to_owned)
        .collect()
}

/// Each warning names the value, the limit, the source and the system.
#[test]
fn more_data_than_a_system_holds_is_warned_of() {
    assert_eq!(
        exceeded_on("vercel-edge-config", "count = 50_000"),
        ["`kv` has 50 MB of values; the limit is 1 MB \
             (vercel.com/docs/global-config/global-config-limits, 2026-07-29) (vercel-edge-config)"]
    );

    assert!(exceeded_on("workers-kv", "count = 50_000").is_empty());
}

#[test]
fn larger_values_than_a_system_holds_are_warned_of() {
    let warnings = exceeded_on("dynamodb-mrec", "count = 1, size.constant = '500kB'");
    assert!(warnings[0].contains("values of 500 kB; the limit is 400 KiB"));
}

/// The writes arrive at each of two locations.
#[test]
fn more_writes_than_a_system_takes_are_warned_of() {
    let exceeded_at = |rate: &str| {
        let settings = [
            "namespace.kv.system='primary-backup'",
            "namespace.kv.limits={ writes = '100/s', source = 'its manual' }",
            "client.c.mix={ write = 1 }",
            &format!("client.c.arrivals.poisson='{rate}'"),
        ];
        exceeded(&load_with(PREFERENCES, &settings.map(str::to_owned)))
    };

    assert!(exceeded_at("50/s").is_empty());
    assert_eq!(exceeded_at("51/s"), ["102 writes/s; the limit is 100/s"]);
}

#[test]
fn more_keys_than_a_system_holds_are_warned_of() {
    let text = "extends = 'cards/cdn-purge.toml'\n\
                namespace.kv.limits = { keys = 999, source = 'its manual' }\n";
    let warnings = load(text).warnings().join("\n");
    assert!(
        warnings.contains("1000 keys; the limit is 999"),
        "{warnings}"
    );
}

/// A sweep to a TTL of 5 s once passed a threshold without a word; the minimum of Workers KV is 30
/// s.
#[test]
fn a_ttl_below_the_minimum_is_warned_of() {
    let text = indoc! {r#"
        extends = "cards/workers-kv.toml"
        namespace.kv.cache.edge.refresh_ahead = '1s'
        sweep = { "namespace.kv.cache.edge.ttl" = ['5s', '30s', '60s'] }
    "#};
    let warnings = load(text).warnings();
    let expected = "`kv` has an edge TTL of 5s; the minimum is 30s";
    let found = warnings.iter().find(|warning| warning.contains(expected));
    assert!(
        found.is_some_and(|warning| warning.ends_with(" (ttl=5s)")),
        "{warnings:?}"
    );
}

/// The warnings of a scenario about limits, without their source.
fn exceeded(scenario: &scenario::Scenario) -> Vec<String> {
    let mut texts = Vec::new();
    for warning in scenario.warnings() {
        if let Some(text) = warning.strip_prefix("system limit violated: `kv` has ") {
            texts.push(text.split(" (").next().unwrap().to_owned());
        }
    }
    texts
}

fn exceeded_by_expiry(expires: &str) -> Vec<String> {
    exceeded(&load(&formatdoc! {"
        extends = 'cards/workers-kv.toml'
        [client.users]
        mix = {{ read = 0.99, write = 0.01, update = 0, delete = 0 }}
        expires = {expires}
    "}))
}

/// Workers KV rejects an `expirationTtl` below 60 s
/// (developers.cloudflare.com/kv/api/write-key-value-pairs).
#[test]
fn an_expiry_below_the_minimum_is_warned_of() {
    assert_eq!(
        exceeded_by_expiry("'10s'"),
        ["an expiry of 10s; the minimum is 1m"]
    );
    assert_eq!(
        exceeded_by_expiry("'59s'"),
        ["an expiry of 59s; the minimum is 1m"]
    );
    assert!(exceeded_by_expiry("'60s'").is_empty());

    assert_eq!(
        exceeded_by_expiry("{ uniform = { min = '1s', max = '50s' } }"),
        ["too short an expiry in 100% of the writes; the minimum is 1m"]
    );
    assert!(exceeded_by_expiry("{ uniform = { min = '60s', max = '1h' } }").is_empty());
    // Shorter than 60 s are 1 - exp(-0.1) = 9.5% with a mean of 10 min, and 0.07% with one day.
    assert_eq!(
        exceeded_by_expiry("{ exponential.mean = '10min' }").len(),
        1
    );
    assert!(exceeded_by_expiry("{ exponential.mean = '1d' }").is_empty());
}

fn exceeded_by_trace(ttl: u32, expires: u32) -> Vec<String> {
    let text = "extends = 'cards/workers-kv.toml'\nclient.users.trace.file = 'trace.csv'\n";
    let rows = formatdoc! {"
        time,key,operation,ttl,expires
        1,a,write,,3600
        2,a,read,300,
        3,a,write,,{expires}
        4,a,read,{ttl},
        5,a,read,,
    "};
    exceeded(&load_with_file(text, &rows))
}

/// A single row with a TTL or an expiry that the service would reject is enough.
#[test]
fn the_rows_of_a_trace_are_held_against_the_minimums() {
    assert!(exceeded_by_trace(30, 60).is_empty());
    assert_eq!(
        exceeded_by_trace(5, 60),
        ["a TTL of 5s in a trace; the minimum is 30s"]
    );
    assert_eq!(
        exceeded_by_trace(0, 10),
        ["an expiry of 10s in a trace; the minimum is 1m"]
    );
}

#[test]
fn presets_respect_their_own_limits() {
    let mut limited = 0;
    for preset in scenario::presets() {
        let loaded = load(&cards::workload(preset.name));
        let warnings = loaded.warnings().join("\n");
        assert!(
            !warnings.contains("system limit violated"),
            "{}: {warnings}",
            preset.name
        );
        limited += u32::from(loaded.cases[0].namespaces[0].limits.is_some());
    }

    assert!(limited >= 20, "{limited}");
}
