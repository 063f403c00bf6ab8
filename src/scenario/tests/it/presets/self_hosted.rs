//! Presets of databases on servers of one's own, held against what their sources say about
//! capacity, failovers and read concerns.

use indoc::formatdoc;

use edgelag_test_support::lab::{self, CaseResult};

use super::{find, load, run_preset};

/// Whether `check` warns of overload if a preset gets this many reads a second at one location.
fn is_overloaded(preset: &str, location: &str, rate: u32) -> bool {
    let at = format!("client.users.at=['{location}']");
    let arrivals = format!("client.users.arrivals.poisson='{rate}/s'");
    let settings = [
        &at,
        &arrivals,
        "client.users.mix={ read = 1 }",
        "warmup=0s",
        "duration=200ms",
    ];

    let warnings = load(find(preset), &settings).warnings();
    warnings
        .iter()
        .any(|warning| warning.starts_with("offered load exceeds capacity"))
}

/// redis/docs, benchmarks: one thread executes 72,000 commands a second. PostgreSQL has two vCPUs
/// and reads in 0.46 ms on average, so 4,400 a second; CockroachDB has eight and takes 1.05 ms, so
/// 7,600.
#[test]
fn throughput_is_cpu_bound() {
    for (preset, location, sustainable_rate, overload_rate) in [
        ("redis-replicas", "IAD", 65_000, 80_000),
        ("redis-replicas", "SIN", 65_000, 2_000_000),
        ("elasticache-global", "aws:eu-west-1", 65_000, 80_000),
        ("postgres-async", "FRA", 4_000, 5_000),
        ("cockroachdb", "gcp:us-east1", 7_000, 8_500),
    ] {
        assert!(
            !is_overloaded(preset, location, sustainable_rate),
            "{preset}"
        );
        assert!(is_overloaded(preset, location, overload_rate), "{preset}");
    }
}

/// The mean time in seconds without an answered write after the loss of the leader, in 200
/// trials.
fn mean_failover_secs(preset: &str, leader: &str) -> f64 {
    let outage =
        format!("fault.outage={{ what.replica-down.at = '{leader}', start = '2s', for = '40s' }}");
    let location = leader.trim_end_matches(".1");
    let at = format!("client.users.at=['{location}']");
    let settings = [
        &outage,
        &at,
        "client.users.mix={ write = 1 }",
        "client.users.arrivals.poisson='10/s'",
        "namespace.kv.timeout='300ms'",
        "trials=200",
        "warmup=1s",
        "duration=45s",
    ];

    // Downtime has the longest election, whereas failed requests are a mean.
    run_preset(preset, &settings)
        .write("failed_requests", "per_incident")
        .value
        / 10.0
}

/// MongoDB notices the loss after 10 s, and has a new primary within 12 s in the median.
/// CockroachDB has a new leaseholder after 2.5 to 6.2 s. The lease of Patroni lasts 30 s from a
/// renewal that was up to 10 s ago, and a promotion takes some seconds.
///
/// The first of two times that are uniform in T to 2 T has the density 1.41 / T at its median. So
/// the median of 200 failovers of MongoDB has the standard error 0.21 s.
#[test]
#[ignore = "slow"]
fn failover_times_match_published_values() {
    for (preset, leader, published) in [
        ("mongodb-majority", "IAD.1", 10.0..12.0),
        ("cockroachdb", "gcp:us-east1", 2.5..6.2),
        ("postgres-failover", "IAD", 25.0..33.0),
    ] {
        let seconds = mean_failover_secs(preset, leader);
        assert!(published.contains(&seconds), "{preset}: {seconds} s");
    }
}

/// `mongodb-nearest` with three voting members that are 200 ms apart, and reads at a secondary.
fn run_mongodb_secondary(setting: &str) -> CaseResult {
    lab::run(&formatdoc! {"
        extends = 'cards/mongodb-nearest.toml'
        trials = 4
        network.rtt.constant = '200ms'
        [namespace.kv]
        keys = {{ count = 20, popularity.zipf = 0 }}
        replicas = ['IAD', 'FRA', 'SIN']
        replication.consensus.learners = []
        {setting}
        [client.users]
        at = 'FRA'
        arrivals.poisson = '60/s'
        mix = {{ read = 1 }}
        [client.writers]
        at = 'IAD'
        namespace = 'kv'
        arrivals.poisson = '20/s'
        mix = {{ write = 1 }}
    "})
}

/// A secondary has a write 100 ms before its commit, and learns of the commit 100 ms after it. Each
/// key is written once a second, so 1 − e⁻⁰·¹ = 9.5% of the reads fall into either time. MongoDB
/// 8.3 had no stale read and 14% early ones with "local", and 8.3 ± 0.8% stale ones with
/// "majority".
///
/// 28,800 reads of 9,600 writes give a standard error of 0.2 points. The range allows four of them,
/// and 0.4 points for the time of storing.
#[test]
fn mongodb_secondary_serves_applied_writes() {
    let expected_range = 0.083..0.107;

    let local = run_mongodb_secondary("");
    assert_eq!(local.read("stale_rate", "rate").value, 0.0);
    let ahead_rate = local.read("ahead_rate", "rate").value;
    assert!(expected_range.contains(&ahead_rate), "{ahead_rate}");

    let majority = run_mongodb_secondary("replication.consensus.uncommitted_reads = false");
    let stale_rate = majority.read("stale_rate", "rate").value;
    assert!(expected_range.contains(&stale_rate), "{stale_rate}");
}
