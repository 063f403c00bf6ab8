//! Regression tests for effects that outlast a short sampling window, such as client backoff,
//! replication lag, delayed purges, and value age.
//!
//! In each scenario, sampled results used to be far from those of a full run.

use indoc::formatdoc;

use edgelag_test_support::lab::{complement, load, run};
use edgelag_test_support::sample_comparison::SamplingComparison;

/// Builds a single-replica scenario. `rest` supplies the keys, the workload, and any other
/// settings.
fn scenario(duration: &str, rest: &str) -> String {
    formatdoc! {"
        trials = 20
        duration = '{duration}'
        namespace.kv.replicas = ['IAD']
        namespace.kv.replication.single = {{}}
        client.users.namespace = 'kv'
        client.users.at = ['SJC', 'FRA']
        {rest}"}
}

fn compare(duration: &str, rest: &str) -> SamplingComparison {
    SamplingComparison::run(&scenario(duration, rest), 20_000)
}

#[test]
#[ignore = "slow: full runs"]
fn window_margin_covers_retries() {
    let client_retries = "namespace.kv.keys.count = 50
        client.users.reads = '30/s'
        client.users.writes = '15/s'
        client.users.timeout = '150ms'
        client.users.retries = { retries = 3, backoff = '20s' }
        network.jitter.exponential.mean = '50ms'";
    compare("1h", client_retries)
        .assert_agree("latency", 0.0, |result| result.write("latency", "mean"));

    let update_retries = "namespace.kv.keys.count = 10
        namespace.kv.updates.compare-and-set = { retries = 6, backoff = '10s' }
        namespace.kv.cache.edge.ttl = '1s'
        client.users.reads = '10/s'
        client.users.updates = '8/s'";
    compare("2h", update_retries).assert_agree("latency", 0.0, |result| {
        result.metric("update", "latency", "mean")
    });
}

#[test]
#[ignore = "slow: full runs"]
fn window_margin_covers_purges_and_expired_entries() {
    let traffic = "namespace.kv.visibility.writes = 0
        client.users.reads = '70/s'
        client.users.writes = '10/s'\n";
    for purge in ["repeat_after = '2min'", "delay.constant = '2min'"] {
        let rest = formatdoc! {"
            {traffic}namespace.kv.keys.count = 100
            namespace.kv.cache.edge = {{ ttl = '10s', purge.{purge} }}"};
        compare("1h", &rest).assert_agree(purge, 0.0, |result| result.read("hit_ratio", "rate"));
    }

    let errors = "namespace.kv.keys.count = 2000
        namespace.kv.cache.edge = { ttl = '2s', stale_if_error = '10min' }
        namespace.kv.timeout = '150ms'
        network.jitter.exponential.mean = '30ms'";
    compare("1h", &format!("{traffic}{errors}"))
        .assert_agree("failed", 0.0, |result| result.read("error_rate", "rate"));
}

/// A limit of one write per minute blocks a key for 60 s after each accepted write (the dead time).
/// If a key gets m writes/s, each is rejected with probability 60m / (1 + 60m).
#[test]
#[ignore = "slow"]
fn per_key_write_quota_matches_dead_time_model() {
    let rest = "sample = 20_000
        namespace.kv.keys.count = 200
        namespace.kv.quota.writes_per_key = '1/min'
        client.users.writes = '30/s'";
    let accepted = complement(run(&scenario("24h", rest)).write("error_rate", "throttled"));

    // Allow 1% for sampling window edge effects, plus 2% for three standard errors.
    assert!((accepted.value / 0.1 - 1.0).abs() < 0.03, "{accepted:?}");
}

#[test]
#[ignore = "slow: full runs"]
fn window_margin_covers_repairs_and_clock_skew() {
    let repairs = "trials = 20
        duration = '1h'
        namespace.kv.keys.count = 50
        namespace.kv.replicas = ['IAD', 'FRA', 'SIN']
        [namespace.kv.replication.stores]
        ack = 'first'
        read = 'nearest'
        repair = { missed = 0.3, after = '60s' }
        [client.users]
        namespace = 'kv'
        at = ['SJC', 'FRA']
        reads = '70/s'
        writes = '10/s'";
    SamplingComparison::run(repairs, 20_000).assert_agree("visibility", 0.01, |result| {
        result.read("t_visibility", "p99")
    });

    let clocks = "trials = 20
        duration = '2h'
        namespace.kv.keys.count = 10
        namespace.kv.replicas = ['IAD', 'SIN']
        namespace.kv.replication.multi-primary = {}
        namespace.kv.conflicts.clock.skew.normal = '60s'
        namespace.kv.visibility.writes = 0
        [client.users]
        namespace = 'kv'
        at = { IAD = 30, SIN = 1 }
        reads = '1/s'
        writes = '10/s'";
    SamplingComparison::run(clocks, 2_000)
        .assert_agree("stale", 0.0, |result| result.read("stale_rate", "rate"));
}

#[test]
#[ignore = "slow: full runs"]
fn windows_start_with_long_run_key_state() {
    let later_step = "namespace.kv.keys = { count = 1000, existing = 0 }
        client.users.reads = '40/s'
        client.editors.at = 'FRA'
        client.editors.arrivals.poisson = '1/s'
        client.editors.steps = [{ read = 'kv' }, { write = 'kv' }]";
    let daily_expiry = "namespace.kv.keys = { count = 2000, existing = 0 }
        client.users.reads = '3/s'
        client.users.writes = '0.5/s'
        client.users.expires = '1h'
        client.users.day.sine = { peak = '20h', night = 0.05 }";
    let at_one_location = scenario("24h", daily_expiry).replace("'SJC', ", "");

    for text in [scenario("2h", later_step), at_one_location] {
        SamplingComparison::run(&text, 20_000)
            .assert_agree("not found", 0.0, |result| result.read("not_found", "rate"));
    }
}

#[test]
#[ignore = "slow: full runs"]
fn fault_recovery_is_fully_simulated() {
    let clock_skew = "namespace.kv.replication.multi-primary = {}
        namespace.kv.conflicts.clock.skew.normal = '1ms'
        [fault.ahead]
        what.clock = { at = 'FRA', ahead = '3min' }
        start = '5min'
        for = '30s'";
    let slow_catch_up = "namespace.kv.replication.primary-backup.primary = 'IAD'
        namespace.kv.replication.primary-backup.fan_out = 'log'
        namespace.kv.catch_up.rate = '2/s'
        fault.outage = { what.replica-down.at = 'FRA', start = '10min', for = '1min' }";
    let slow_link = "namespace.kv.replication.primary-backup.primary = 'IAD'
        namespace.kv.replication.primary-backup.fan_out = 'log'
        [fault.slow]
        what.link-slow = { to = 'FRA', added = '2min' }
        start = '10min'
        for = '30s'";

    for rest in [clock_skew, slow_catch_up, slow_link] {
        let text = format!(
            "trials = 20
            duration = '1h'
            namespace.kv.keys.count = 20
            namespace.kv.replicas = ['IAD', 'FRA', 'SIN']
            namespace.kv.visibility.writes = 0
            client.users.namespace = 'kv'
            client.users.at = ['SJC', 'FRA']
            client.users.reads = '35/s'
            client.users.writes = '10/s'
            {rest}"
        );
        SamplingComparison::run(&text, 20_000)
            .assert_agree(rest, 0.0, |result| result.read("stale_rate", "rate"));
    }
}

/// Hedging at p90 should hedge 10% of reads, provided each location gets the 100 reads it needs to
/// estimate p90.
#[test]
#[ignore = "slow"]
fn each_location_learns_hedge_delay() {
    let rest = "sample = 1_000
        network.jitter.exponential.mean = '30ms'
        namespace.kv.keys.count = 2000
        client.users.reads = '80/s'
        client.users.hedge.after.quantile = 0.9";
    let hedges = run(&scenario("24h", rest)).read("hedges", "mean");
    assert!((hedges.value - 0.1).abs() < 0.005, "{hedges:?}");
}

/// The six-day timeline slice containing the fault uses most of the sample budget. The sampling
/// windows for the rest of the year must still get some operations.
#[test]
#[ignore = "slow"]
fn fault_does_not_starve_other_windows() {
    let rest = "sample = 10_000
        namespace.kv.keys.count = 1_000_000
        client.users.reads = '10000/s'
        client.users.writes = '100/s'
        fault.down = { what.replica-down.namespaces = ['kv'], start = '200d', for = '10s' }";
    let reads = run(&scenario("365d", rest)).read("throughput", "rate");

    // With about 10,000 simulated reads, 5% is five standard errors.
    assert!((reads.value / 10_000.0 - 1.0).abs() < 0.05, "{reads:?}");
}

#[test]
fn warns_about_synchronized_caches() {
    let restarted = "sample = 20_000
        namespace.kv.keys.count = 100_000
        namespace.kv.cache.edge.ttl = '5s'
        client.users.reads = '1000/s'
        client.users.writes = '10/s'
        fault.restart.what.site-down = { at = ['FRA'], caches_only = true }
        fault.restart.start = '2min'
        fault.restart.for = '5s'\n";
    let warnings = |rest: &str| load(&scenario("1h", rest)).warnings().join("\n");

    assert_eq!(warnings(restarted), "");
    let warning = warnings(&format!("{restarted}require = ['staleness.p50 < 4s']"));
    assert!(
        warning.contains("`staleness` may be overestimated"),
        "{warning}"
    );
}
