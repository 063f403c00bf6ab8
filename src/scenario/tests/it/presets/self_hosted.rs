//! Checks the self-hosted database presets against their published capacity, failover times, and
//! read concern behavior.

use indoc::formatdoc;

use edgelag_test_support::lab::{self, CaseResult};

use super::{find, load, run_preset};

/// Returns whether the loader warns of an overload when `preset` receives `rate` reads per second
/// at `location`.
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

/// The expected capacities are:
///
/// - Redis: 72,000 commands/s on one thread (redis/docs, benchmarks).
/// - PostgreSQL: 4,400 reads/s, from two vCPUs at a mean of 0.46 ms per read.
/// - CockroachDB: 7,600 reads/s, from eight vCPUs at 1.05 ms per read.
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

/// Returns how many seconds writes are unavailable after `leader` goes down, averaged over 200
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

    // Derive mean downtime from failed requests, since the downtime metric reports the longest
    // election.
    run_preset(preset, &settings)
        .write("failed_requests", "per_incident")
        .value
        / 10.0
}

/// MongoDB detects the failure after 10 s, and its median failover time is at most 12 s.
/// CockroachDB picks a new leaseholder in 2.5 to 6.2 s. Patroni's 30 s lease was last renewed up to
/// 10 s before the failure, and promotion adds a few seconds.
///
/// An election starts when the first of two followers times out. With timeouts uniform from T to
/// 2T, that time has density 1.41 / T at its median, so the median of 200 MongoDB failovers has a
/// standard error of 0.21 s. This is only a rough guide to the noise, since the test checks the
/// mean.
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

/// Runs `mongodb-nearest` with three voting members, a 200 ms RTT between them, and all reads going
/// to a secondary.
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

/// A secondary receives a write 100 ms before the commit and learns of the commit 100 ms after it.
/// Read concern "local" returns uncommitted values in the 100 ms before the commit, and "majority"
/// returns stale values in the 100 ms after. With one write per key per second, 1 − exp(−0.1) =
/// 9.5% of reads fall in each window. For comparison, MongoDB 8.3 returned no stale reads and 14%
/// uncommitted reads with "local", and 8.3 ± 0.8% stale reads with "majority".
///
/// With 28,800 reads and 9,600 writes, the standard error is 0.2 percentage points. The tolerance
/// is four standard errors, plus 0.4 points for storage latency.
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

/// Loads MySQL with three semi-synchronous replicas and automatic failover, and returns whether
/// `faults` are rejected for triggering the fallback to asynchronous replication.
fn triggers_async_fallback(settings: &str, faults: &[String]) -> bool {
    let faults = faults.iter().enumerate();
    let faults: String = faults
        .map(|(number, fault)| format!("fault.f{number} = {{ {fault} }}\n"))
        .collect();
    let text = formatdoc! {"
        client.users = {{ at = ['IAD', 'FRA', 'SIN'], reads = '1000/s', writes = '100/s' }}
        {faults}
        [namespace.db]
        system = 'mysql-replicas'
        keys = 1000
        replication.primary-backup.promote_after = '30s'
        {settings}
    "};

    match lab::try_load(&text, "") {
        Ok(_) => false,
        Err(error) if error.contains("fall back to asynchronous") => true,
        Err(error) => panic!("{error}"),
    }
}

/// MySQL stops waiting for acknowledgments after 10 s (`rpl_semi_sync_source_timeout`). A fault
/// must be rejected if a running primary can be left with too few replicas for that long.
#[test]
fn mysql_rejects_faults_that_end_semi_synchronous_replication() {
    let fault = |kind: &str, at: &str, start: u32| {
        format!("what.{kind}.at = [{at}], start = '{start}s', for = '60s'")
    };
    let down = |at: &str, start: u32| fault("replica-down", at, start);
    let blip = "what.partition.at = 'IAD', start = '10s', for = '1s'".to_owned();
    let reboot = "what.replica-down.at = 'IAD', start = '10s', for = '15s'".to_owned();
    let random = "what.replica-down.at = 'replicas', rate = '60/h', for = '60s', each = true";
    let link = |kind: &str, value: &str| format!("what.{kind} = {{ from = 'IAD', {value} }}");
    let one_ack = "replication.primary-backup.mode.semi-synchronous = 1";
    let two_acks = "replication.primary-backup.mode.semi-synchronous = 2";
    let no_fallback = format!("{one_ack}\nlimits.async_fallback = false");

    for (settings, faults, is_rejected) in [
        (one_ack, vec![down("'IAD'", 10)], false),
        (one_ack, vec![down("'FRA'", 10)], false),
        (one_ack, vec![fault("partition", "'SIN'", 10)], false),
        (one_ack, vec![down("'FRA'", 10), down("'SIN'", 100)], false),
        (one_ack, vec![down("'FRA'", 10), down("'SIN'", 40)], true),
        (one_ack, vec![down("'IAD', 'FRA'", 10)], true),
        (one_ack, vec![fault("site-down", "'FRA', 'SIN'", 10)], true),
        (one_ack, vec![fault("partition", "'IAD'", 10)], true),
        (one_ack, vec![down("'FRA', 'SIN'", 10), reboot], true),
        (one_ack, vec![random.to_owned()], true),
        (one_ack, vec![blip], false),
        (
            one_ack,
            vec![fault("partition", "'SIN'", 10), down("'IAD'", 200)],
            false,
        ),
        (one_ack, vec![link("link-lossy", "share = '0.1%'")], false),
        (one_ack, vec![link("link-lossy", "share = '50%'")], true),
        (one_ack, vec![link("link-slow", "added = '50ms'")], false),
        (one_ack, vec![link("link-slow", "added = '15s'")], true),
        (two_acks, vec![down("'FRA'", 10)], true),
        ("", vec![fault("partition", "'IAD'", 10)], false),
        (&no_fallback, vec![fault("partition", "'IAD'", 10)], false),
    ] {
        assert_eq!(
            triggers_async_fallback(settings, &faults),
            is_rejected,
            "{settings}: {faults:?}"
        );
    }
}
