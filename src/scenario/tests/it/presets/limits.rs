//! Tests for published system limits. A scenario that exceeds one gets a warning and is excluded
//! from ranking.

use indoc::{formatdoc, indoc};

use edgelag_scenario as scenario;
use edgelag_test_support::cards;
use edgelag_test_support::fixtures::workloads::PREFERENCES;
use edgelag_test_support::lab::{load, load_with, load_with_file};

/// Returns the limit warnings for the `PREFERENCES` workload on `system`, with `keys` replacing the
/// default key count.
fn limit_warnings(system: &str, keys: &str) -> Vec<String> {
    let text = PREFERENCES.replace("count = 50_000", keys);
    let settings = [format!("sweep.system = ['{system}', 'dynamo-quorum']")];
    load_with(&text, &settings)
        .warnings()
        .iter()
        .filter_map(|warning| warning.strip_prefix("system limit violated: "))
        .map(str::to_owned)
        .collect()
}

/// The warning must include the offending value, the limit, its source, and the system name.
#[test]
fn warns_when_total_size_exceeds_limit() {
    assert_eq!(
        limit_warnings("vercel-edge-config", "count = 50_000"),
        ["`kv` has 50 MB of values; the limit is 1 MB \
             (vercel.com/docs/global-config/global-config-limits, 2026-07-29) (vercel-edge-config)"]
    );

    assert!(limit_warnings("workers-kv", "count = 50_000").is_empty());
}

#[test]
fn warns_when_value_size_exceeds_limit() {
    let warnings = limit_warnings("dynamodb-mrec", "count = 1, size.constant = '500kB'");
    assert!(warnings[0].contains("values of 500 kB; the limit is 400 KiB"));
}

/// The 100/s limit applies to the total write rate, so 51/s at each of two locations exceeds it.
#[test]
fn warns_when_write_rate_exceeds_limit() {
    let violations_at = |rate: &str| {
        let settings = [
            "namespace.kv.system='primary-backup'",
            "namespace.kv.limits={ writes = '100/s', source = 'its manual' }",
            "client.c.mix={ write = 1 }",
            &format!("client.c.arrivals.poisson='{rate}'"),
        ];
        limit_violations(&load_with(PREFERENCES, &settings.map(str::to_owned)))
    };

    assert!(violations_at("50/s").is_empty());
    assert_eq!(violations_at("51/s"), ["102 writes/s; the limit is 100/s"]);
}

#[test]
fn warns_when_key_count_exceeds_limit() {
    let text = "extends = 'cards/cdn-purge.toml'\n\
                namespace.kv.limits = { keys = 999, source = 'its manual' }\n";
    let warnings = load(text).warnings().join("\n");
    assert!(
        warnings.contains("1000 keys; the limit is 999"),
        "{warnings}"
    );
}

/// Regression test: a sweep point with a 5 s TTL used to pass a threshold with no warning, even
/// though Workers KV requires at least 30 s.
#[test]
fn warns_on_ttl_below_minimum() {
    let text = indoc! {r#"
        extends = "cards/workers-kv.toml"
        namespace.kv.cache.edge.refresh_ahead = '1s'
        sweep = { "namespace.kv.cache.edge.ttl" = ['5s', '30s', '60s'] }
    "#};
    let warnings = load(text).warnings();
    let expected = "`kv` has an edge TTL of 5s; the minimum is 30s";
    let ttl_warning = warnings.iter().find(|warning| warning.contains(expected));
    assert!(
        ttl_warning.is_some_and(|warning| warning.ends_with(" (ttl=5s)")),
        "{warnings:?}"
    );
}

/// Returns the scenario's limit warnings, stripped of their common prefix and source citation.
fn limit_violations(scenario: &scenario::Scenario) -> Vec<String> {
    let mut violations = Vec::new();
    for warning in scenario.warnings() {
        if let Some(text) = warning.strip_prefix("system limit violated: `kv` has ") {
            violations.push(text.split(" (").next().unwrap().to_owned());
        }
    }
    violations
}

fn expiry_violations(expires: &str) -> Vec<String> {
    limit_violations(&load(&formatdoc! {"
        extends = 'cards/workers-kv.toml'
        [client.users]
        mix = {{ read = 0.99, write = 0.01, update = 0, delete = 0 }}
        expires = {expires}
    "}))
}

/// Workers KV rejects an `expirationTtl` below 60 s
/// (developers.cloudflare.com/kv/api/write-key-value-pairs).
#[test]
fn warns_on_expiry_below_minimum() {
    assert_eq!(
        expiry_violations("'10s'"),
        ["an expiry of 10s; the minimum is 1m"]
    );
    assert_eq!(
        expiry_violations("'59s'"),
        ["an expiry of 59s; the minimum is 1m"]
    );
    assert!(expiry_violations("'60s'").is_empty());

    assert_eq!(
        expiry_violations("{ uniform = { min = '1s', max = '50s' } }"),
        ["too short an expiry in 100% of the writes; the minimum is 1m"]
    );
    assert!(expiry_violations("{ uniform = { min = '60s', max = '1h' } }").is_empty());
    // The fraction of expiries under 60 s is 1 - exp(-0.1) = 9.5% for a 10-minute mean, but only
    // 0.07% for a one-day mean.
    assert_eq!(expiry_violations("{ exponential.mean = '10min' }").len(), 1);
    assert!(expiry_violations("{ exponential.mean = '1d' }").is_empty());
}

fn trace_violations(ttl: u32, expires: u32) -> Vec<String> {
    let text = "extends = 'cards/workers-kv.toml'\nclient.users.trace.file = 'trace.csv'\n";
    let rows = formatdoc! {"
        time,key,operation,ttl,expires
        1,a,write,,3600
        2,a,read,300,
        3,a,write,,{expires}
        4,a,read,{ttl},
        5,a,read,,
    "};
    limit_violations(&load_with_file(text, &rows))
}

/// A trace must trigger a warning if any row's TTL or expiry is below the service's minimum.
#[test]
fn trace_rows_are_checked_against_minimums() {
    assert!(trace_violations(30, 60).is_empty());
    assert_eq!(
        trace_violations(5, 60),
        ["a TTL of 5s in a trace; the minimum is 30s"]
    );
    assert_eq!(
        trace_violations(0, 10),
        ["an expiry of 10s in a trace; the minimum is 1m"]
    );
}

#[test]
fn presets_respect_their_own_limits() {
    let mut presets_with_limits = 0;
    for preset in scenario::presets() {
        let loaded = load(&cards::workload(preset.name));
        let warnings = loaded.warnings().join("\n");
        assert!(
            !warnings.contains("system limit violated"),
            "{}: {warnings}",
            preset.name
        );
        presets_with_limits += u32::from(loaded.cases[0].namespaces[0].limits.is_some());
    }

    assert!(presets_with_limits >= 20, "{presets_with_limits}");
}
