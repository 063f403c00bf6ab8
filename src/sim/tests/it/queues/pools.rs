//! Whose servers and caches a request uses: those of its namespace or tier, or those of a site.

use indoc::formatdoc;

use edgelag_experiment::Scope;
use edgelag_test_support::lab::{Finding, agrees_within, assert_near, run, trial};

/// The namespace `kv` has a replica and clients in Frankfurt, who read every 10 ms.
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

/// A second namespace like that of [`in_frankfurt`].
fn other(settings: &str) -> String {
    formatdoc! {"
        namespace.other = {{ keys = 50, replicas = ['FRA'], {settings} }}
        client.others = {{ namespace = 'other', at = 'FRA', arrivals.every = '10ms' }}
    "}
}

/// Only the request that is in service at the end of a trial is counted in part.
#[track_caller]
fn assert_utilization(found: &Finding, scope: Scope, expected: f64) {
    let measured = found.of_servers(&scope.at("FRA"), "utilization", "rate");
    assert!(
        (measured.value - expected).abs() <= expected / 500.0,
        "{measured:?}"
    );
}

#[test]
fn namespaces_at_one_location_do_not_affect_each_other() {
    let own = "concurrency = 1, service.exponential.mean = '8ms', cache.edge = { ttl = '1s', \
               concurrency = 1, service = '1ms', capacity.entries = 10 }";
    let overloaded = "concurrency = 1, queue = 3, service = '50ms', cache.edge = { ttl = '1s', \
                      concurrency = 1, service = '20ms', capacity.entries = 2 }";

    let alone = trial(&in_frankfurt(own, ""));
    let together = trial(&in_frankfurt(own, &other(overloaded)));
    assert_eq!(
        format!("{:?}", alone.namespaces[0]),
        format!("{:?}", together.namespaces[0])
    );
    assert_eq!(
        format!("{:?}", alone.stations),
        format!("{:?}", &together.stations[..2])
    );
}

/// Each of 100 reads a second misses, so it takes 4 ms at one of two servers of the replica, and
/// 1 ms at the only server of the cache.
#[test]
fn replicas_and_caches_have_their_own_utilization() {
    let kv = "concurrency = 2, service = '4ms', \
              cache.edge = { ttl = '0s', concurrency = 1, service.fill = '1ms' }";
    let found = run(&in_frankfurt(
        kv,
        &other("concurrency = 1, service = '7ms'"),
    ));

    assert_utilization(&found, Scope::for_namespace("kv"), 0.2);
    assert_utilization(&found, Scope::for_namespace("kv.cache.edge"), 0.1);
    assert_utilization(&found, Scope::for_namespace("other"), 0.7);
}

/// Ten requests are in service at any time, and none waits.
#[test]
fn without_servers_nothing_queues() {
    let found = run(&in_frankfurt("service = '100ms'", ""));
    assert_near(found.read("latency", "mean").value, 0.1);
}

#[test]
fn a_site_overrides_single_keys() {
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

/// 200 reads a second take 3 ms each.
#[test]
fn namespaces_share_a_site_with_servers_and_service() {
    let rest =
        other("service = '1s'") + "site.x = { at = 'FRA', concurrency = 1, service = '3ms' }";
    let found = run(&in_frankfurt("concurrency = 2, service = '4ms'", &rest));
    assert_utilization(&found, Scope::ALL, 0.6);
}

/// Clients read from the replica at their own location.
#[test]
fn the_primary_can_have_its_own_service_time() {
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

/// With uniform popularity, a full cache of 10 entries has a fifth of the 50 keys.
#[test]
fn a_tier_has_its_own_capacity() {
    let kv = "cache.edge = { ttl = '1h', capacity.entries = 10 }";
    let text = in_frankfurt(kv, "warmup = '1s'").replace("trials = 2", "trials = 20");
    agrees_within(0.05, "hits", run(&text).read("hit_ratio", "rate"), 0.2, 0.0);
}
