//! Checks that planning questions at production rates get an answer with default settings.

use crate::edgelag::TestDir;
use crate::json_results::{assert_covers, run};

/// A machine handles 8,000 requests/s, and every replica stores all 30,000 writes/s.
///
/// - After a region fails, the other one's replicas each serve two thirds of the reads. Hedging
///   every read would raise their load to 99%.
/// - After a replica fails, its two peers serve all local reads, with no spare to hedge to.
#[test]
#[ignore = "slow"]
fn hedged_reads_that_fit_get_a_verdict() {
    for (fault, machines, reads) in [
        (
            "site-down = { at = 'IAD', clients = 'next-nearest' }",
            19,
            80_000.0,
        ),
        ("replica-down.at = 'IAD.1'", 15, 60_000.0),
    ] {
        let scenario = format!(
            "require = ['utilization < 85%']
             client.app = {{ at = ['IAD', 'FRA'], reads = '120000/s', writes = '30000/s' }}
             fault.outage = {{ what.{fault}, for = '10min' }}
             [namespace.kv]
             system = 'cassandra-local-quorum'
             keys = 50_000_000
             machines = {machines}
             concurrency = 8
             service.exponential.mean = '1ms'"
        );

        let check = &run(&scenario, "")["thresholds"][0];
        assert_eq!(check["status"], "pass", "{check}");
        assert_covers(check, (reads + 30_000.0) / (8_000.0 * f64::from(machines)));
    }
}

/// The preset's replicas stall a few times a minute, and the confidence interval stays wide until
/// the trials have covered many stalls. Two thirds of the writes are remote and take about 0.6 s to
/// arrive, so 2/3 × 0.6 s × 2,000/s / 1,200,000 keys = 0.067% of reads are stale.
#[test]
#[ignore = "slow"]
fn trials_cover_enough_lag_spikes() {
    let scenario = "
        require = ['stale_rate < 0.1%']
        namespace.kv = { system = 'dynamodb-mrec', keys = 1_200_000 }
        client.app = { at = 'replicas', reads = '40000/s', writes = '2000/s' }";

    let check = &run(scenario, "")["thresholds"][0];
    assert_eq!(check["status"], "pass", "{check}");
    assert_covers(check, 0.000_67);
}

/// The origin fills 32,000 keys/s, so misses fall linearly from 80,000/s to its capacity in 37.5 s.
/// The excess fails: 48,000/s × 37.5 s / 2 = 900,000 reads.
#[test]
#[ignore = "slow"]
fn rejections_follow_a_filling_cache() {
    let scenario = "
        require = ['failed_requests < 100000']
        start = 'cold'
        client.app = { at = 'IAD', reads = '80000/s' }
        [namespace.kv]
        keys = 2_000_000
        replicas = ['IAD']
        concurrency = 64
        service = '2ms'
        queue = 1000
        cache.edge.ttl = '10min'";

    let check = &run(scenario, "")["thresholds"][0];
    let failed = check["value"].as_f64().unwrap();
    assert!((failed / 900_000.0 - 1.0).abs() < 0.05, "{check}");
}

/// The leader's nearest peers are learners in its own region, but commits wait for a remote voter.
#[test]
fn nearby_learners_do_not_prevent_sampling() {
    let scenario = "
        namespace.kv = { system = 'dynamodb-mrsc', keys = 20_000_000 }
        [client.app]
        at = 'replicas'
        reads = '12000/s'
        writes = '1500/s'
        day.sine = { peak = '20h', night = 0.3 }";

    let dir = TestDir::empty().file("s.toml", scenario);
    dir.edgelag("check s.toml").run().exits(0);
}

#[test]
fn refusal_names_the_effort_that_it_takes() {
    let scenario = "
        start = 'cold'
        namespace.kv = { system = 'cdn-purge', keys = 2_000_000 }
        client.app = { at = ['IAD', 'FRA'], reads = '50000/s', writes = '5/s' }";
    let dir = TestDir::empty().file("s.toml", scenario);

    let refusal = dir.edgelag("check s.toml").run().exits(2);
    assert!(
        refusal.stderr().contains("--effort 8"),
        "{}",
        refusal.stderr()
    );
    dir.edgelag("check s.toml --effort 8").run().exits(0);
}

/// Sydney's requests go to Singapore, and fail until the crash is detected after 1 s. The sample is
/// too small to see that, and Virginia's traffic must not vouch for Sydney.
#[test]
fn busy_location_does_not_hide_an_outage_elsewhere() {
    const MULTI_PRIMARY: &str = "replicas = ['IAD', 'SIN'], replication = 'multi-primary'";
    const TWO_TIERS: &str = "replicas = ['IAD'], cache.edge.ttl = '1s', \
                             cache.upper = { ttl = '1s', at = ['IAD', 'SIN'] }";

    for (store, op) in [
        (MULTI_PRIMARY, "read"),
        (MULTI_PRIMARY, "write"),
        (TWO_TIERS, "read"),
    ] {
        let scenario = format!(
            "require = ['{op}.longest_outage < 500ms']
             namespace.kv = {{ keys = 10_000_000, {store} }}
             client.app = {{ at = {{ IAD = 2000, SYD = 1 }}, {op}s = '40000/s' }}
             fault.crash = {{ what.site-down.at = 'SIN', for = '10min' }}"
        );

        let check = &run(&scenario, "--trials 4")["thresholds"][0];
        assert_ne!(check["status"], "pass", "{store}: {check}");
    }
}

/// Three machines would be 67% busy. Reporting that five pass would only reflect the 50% limit on
/// servers whose capacity is assumed.
#[test]
fn machine_search_asks_for_the_real_capacity() {
    let scenario = "
        require = ['utilization < 70%']
        minimize = 'machines'
        namespace.kv = { system = 'cockroachdb', keys = 1_000_000, service = '1ms' }
        client.app = { at = 'IAD', reads = '16000/s' }";
    let dir = TestDir::empty().file("s.toml", scenario);

    let summary = dir.edgelag("run s.toml").run().exits(3).unwrapped_stdout();
    assert!(summary.contains("set your own `concurrency`"), "{summary}");
    assert!(!summary.contains("passes"), "{summary}");
}

/// Writes are too rare to bound their own error rate, but they share a queue with reads that never
/// come close to the timeout. The verdict must not depend on how rare they are.
#[test]
#[ignore = "slow"]
fn reads_bound_the_error_rate_of_rare_writes() {
    for incident in ["start = 'cold'", "peak.sale = { for = '20s', factor = 2 }"] {
        for writes in ["1/s", "20/s"] {
            let scenario = format!(
                "{incident}
                 trials = 4
                 require = ['error_rate < 0.1%']
                 client.app = {{ at = 'IAD', reads = '6000/s', writes = '{writes}', timeout = '1s' }}
                 [namespace.kv]
                 keys = 50_000
                 replicas = ['IAD']
                 machines = 2
                 concurrency = 16
                 service.exponential.mean = '4ms'
                 cache.edge.ttl = '10s'"
            );

            for check in run(&scenario, "")["thresholds"].as_array().unwrap() {
                assert_eq!(check["status"], "pass", "{incident}, {writes}: {check}");
            }
        }
    }
}

/// A batch of four writes sometimes overflows a two-slot queue that reads almost never fill, so 2.8%
/// of the writes fail. Short runs may see no error, but must not pass.
#[test]
#[ignore = "slow"]
fn reads_say_nothing_about_batched_writes() {
    let scenario = "
        require = ['write.error_rate < 0.1%']
        client.app = { at = 'IAD', reads = '10/s' }
        client.batch = { at = 'IAD', arrivals.poisson = '1/min', steps = [{ write = 'kv', keys = 4 }] }
        [namespace.kv]
        keys = 10000
        replicas = ['IAD']
        machines = 3
        concurrency = 1
        queue = 2
        service = '1ms'";

    for seed in 1..=5 {
        let options = format!("--seed {seed} --duration 2min --trials 5");
        assert_ne!(run(scenario, &options)["thresholds"][0]["status"], "pass");
    }
}
