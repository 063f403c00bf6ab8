//! Tests how server pools and cache capacity are scoped: per namespace, per tier, or shared across
//! a site.

use indoc::formatdoc;

use edgelag_experiment::Scope;
use edgelag_test_support::lab::{CaseResult, agrees_within, assert_near, run, trial};

/// Builds a scenario with one `kv` replica in Frankfurt and local clients that read every 10 ms.
fn in_frankfurt(kv: &str, rest: &str) -> String {
    formatdoc! {"
        trials = 2
        duration = '10s'
        start = 'cold'
        network.rtt.constant = '100ms'
        namespace.kv = {{ keys = 50, replicas = ['FRA'], {kv} }}
        client.users = {{ namespace = 'kv', at = 'FRA', arrivals.every = '10ms' }}
        {rest}"}
}

/// Returns TOML for a second namespace with the same layout and traffic as [`in_frankfurt`].
fn other_namespace(settings: &str) -> String {
    formatdoc! {"
        namespace.other = {{ keys = 50, replicas = ['FRA'], {settings} }}
        client.others = {{ namespace = 'other', at = 'FRA', arrivals.every = '10ms' }}
    "}
}

/// Asserts that utilization for `scope` in Frankfurt is within 0.2% of `expected`. The only error
/// comes from a request still in service when the trial ends.
#[track_caller]
fn assert_utilization(result: &CaseResult, scope: Scope, expected: f64) {
    let measured = result.station_metric(&scope.at("FRA"), "utilization", "rate");
    assert!(
        (measured.value - expected).abs() <= expected / 500.0,
        "{measured:?}"
    );
}

#[test]
fn colocated_namespaces_are_isolated() {
    let kv = "concurrency = 1, service.exponential.mean = '8ms', cache.edge = { ttl = '1s', \
               concurrency = 1, service = '1ms', capacity.entries = 10 }";
    let overloaded = "concurrency = 1, queue = 3, service = '50ms', cache.edge = { ttl = '1s', \
                      concurrency = 1, service = '20ms', capacity.entries = 2 }";

    let alone = trial(&in_frankfurt(kv, ""));
    let together = trial(&in_frankfurt(kv, &other_namespace(overloaded)));
    assert_eq!(
        format!("{:?}", alone.namespaces[0]),
        format!("{:?}", together.namespaces[0])
    );
    assert_eq!(
        format!("{:?}", alone.stations),
        format!("{:?}", &together.stations[..2])
    );
}

/// All 100 reads/s miss the cache, so utilization must be 20% at the replica (4 ms per read, two
/// servers) and 10% at the cache (1 ms, one server).
#[test]
fn replicas_and_caches_report_separate_utilization() {
    let kv = "concurrency = 2, service = '4ms', \
              cache.edge = { ttl = '0s', concurrency = 1, service.fill = '1ms' }";
    let result = run(&in_frankfurt(
        kv,
        &other_namespace("concurrency = 1, service = '7ms'"),
    ));

    assert_utilization(&result, Scope::for_namespace("kv"), 0.2);
    assert_utilization(&result, Scope::for_namespace("kv.cache.edge"), 0.1);
    assert_utilization(&result, Scope::for_namespace("other"), 0.7);
}

/// At 100 reads/s and 100 ms each, ten requests run concurrently with no queueing delay.
#[test]
fn unlimited_concurrency_never_queues() {
    let result = run(&in_frankfurt("service = '100ms'", ""));
    assert_near(result.read("latency", "mean").value, 0.1);
}

#[test]
fn site_overrides_individual_settings() {
    let kv = "concurrency = 2, service = '4ms'";

    let more_servers = run(&in_frankfurt(
        kv,
        "site.x = { at = 'FRA', concurrency = 4 }",
    ));
    assert_utilization(&more_servers, Scope::for_namespace("kv"), 0.1);

    let slower = run(&in_frankfurt(
        kv,
        "site.x = { at = 'FRA', service.read = '8ms' }",
    ));
    assert_utilization(&slower, Scope::for_namespace("kv"), 0.4);
}

/// The shared server's utilization is 200 reads/s × 3 ms = 0.6.
#[test]
fn site_with_concurrency_and_service_is_shared() {
    let rest = other_namespace("service = '1s'")
        + "site.x = { at = 'FRA', concurrency = 1, service = '3ms' }";
    let result = run(&in_frankfurt("concurrency = 2, service = '4ms'", &rest));
    assert_utilization(&result, Scope::ALL, 0.6);
}

/// Checks that the FRA replica serves local reads in 9 ms as a primary and 2 ms as a backup.
#[test]
fn primary_can_override_service_time() {
    for (policy, seconds) in [
        ("'multi-primary'", 0.009),
        ("'primary-backup'", 0.009),
        ("{ primary-backup.primary = 'SIN' }", 0.002),
    ] {
        let kv =
            format!("replication = {policy}, service = {{ read = '2ms', primary.read = '9ms' }}");
        let text = in_frankfurt(&kv, "").replace("['FRA']", "['FRA', 'SIN']");
        assert_near(run(&text).read("latency", "mean").value, seconds);
    }
}

/// The cache holds 10 of 50 equally popular keys, so the hit ratio is 0.2.
#[test]
fn tier_capacity_limits_hit_ratio() {
    let kv = "cache.edge = { ttl = '1h', capacity.entries = 10 }";
    let text = in_frankfurt(kv, "warmup = '1s'").replace("trials = 2", "trials = 20");
    agrees_within(0.05, "hits", run(&text).read("hit_ratio", "rate"), 0.2, 0.0);
}
