//! Tests capacity planning at production request rates.
//!
//! Each scenario file in `capacity/` has a comment that derives its expected result.

use serde_json::Value;

use edgelag_test_support::repository::root;

use crate::edgelag::TestDir;
use crate::json_results::{assert_covers, metric, run};

fn read_scenario(name: &str) -> String {
    std::fs::read_to_string(root().join(format!("tests/it/capacity/{name}.toml"))).unwrap()
}

fn status(results: &Value) -> &Value {
    &results["thresholds"][0]["status"]
}

fn value(results: &Value, name: &str) -> f64 {
    metric(results, name)["value"].as_f64().unwrap()
}

fn check_error(scenario: &str) -> String {
    TestDir::empty()
        .file("s.toml", scenario)
        .edgelag("check s.toml")
        .run()
        .exits(2)
        .stderr()
}

/// A 40-server store whose offered load keeps 24 servers busy.
const STORE: &str = "namespace.kv = { keys = 100_000, replicas = ['IAD'], machines = 10, concurrency = 4, service = '2ms' }
    client.app = { at = 'IAD', reads = '12000/s', timeout = '1s' }";

#[test]
#[ignore = "slow"]
fn search_finds_minimum_machines() {
    for (name, machines) in [("peak", 9.0), ("daily-curve", 9.0), ("region-loss", 10.0)] {
        let results = run(&read_scenario(name), "--minimize machines");
        assert_eq!(results["solved"][0]["value"], machines, "{name}");
    }
}

#[test]
#[ignore = "slow"]
fn cold_cache_passes_narrowly() {
    let results = run(&read_scenario("cold-cache"), "");
    assert_eq!(status(&results), "pass");
    assert!((value(&results, "read.p99") / 0.88 - 1.0).abs() < 0.05);
    assert!(
        results["summary"]
            .to_string()
            .contains("during the cold start")
    );

    assert_eq!(
        status(&run(&read_scenario("cold-cache"), "--set concurrency=24")),
        "fail"
    );
}

#[test]
#[ignore = "slow"]
fn caches_absorb_some_peak_load() {
    const KEYS: u32 = 5_000_000;
    let popularity = |rank: u32| f64::from(rank).powf(-0.9);
    let total: f64 = (1..=KEYS).map(popularity).sum();
    let rates = (1..=KEYS).map(|rank| 150_000.0 * popularity(rank) / total);
    let fetches: f64 = rates.map(|rate| rate / (1.0 + 60.0 * rate)).sum();

    let results = run(
        &read_scenario("sale"),
        "--set users.at=IAD --set ramp=0s --set machines=20",
    );
    assert_eq!(status(&results), "pass");
    assert!((value(&results, "origin_requests") / fetches - 1.0).abs() < 0.02);
}

/// A one-hour peak at 180% of capacity must cause a three-hour outage at both traffic scales, since
/// the 40% headroom afterward takes two hours to drain the backlog.
#[test]
#[ignore = "slow"]
fn overload_leaves_backlog_at_any_scale() {
    for scale in [1, 100] {
        let options = format!(
            "--set traffic={scale}x --set machines={} --set kv.keys={}",
            10 * scale,
            1_000_000 * scale
        );
        let results = run(
            &format!("{STORE}\npeak.sale = {{ for = '1h', factor = 3 }}"),
            &options,
        );
        assert_covers(metric(&results, "utilization"), 1.8);
        assert_covers(metric(&results, "read.longest_outage"), 3.0 * 3_600.0);
    }
}

#[test]
#[ignore = "slow"]
fn bounded_queue_sheds_excess_load() {
    for slots in [20, 1_000] {
        let results = run(
            &format!("{STORE}\npeak.sale = {{ for = '10min', factor = 2.5 }}"),
            &format!("--set queue={slots}"),
        );
        assert_covers(metric(&results, "read.error_rate"), 1.0 - 1.0 / 1.5);
    }
}

/// Utilization must reflect the busiest of the 10 machines. One key gets 5% of the reads, so its
/// machine gets 14.5% instead of 10%.
#[test]
#[ignore = "slow"]
fn hot_key_loads_one_machine() {
    let scenario = STORE.replace(
        "100_000",
        "{ count = 100_000, popularity.hot-spot = { keys = 0.00001, operations = 0.05 } }",
    );
    for options in ["--set sample=off", "--duration 10min --set sample=100000"] {
        assert_covers(
            metric(
                &run(&scenario, &format!("--trials 6 {options}")),
                "utilization",
            ),
            0.87,
        );
    }
}

/// Under Zipf 1, the hottest of 100,000 keys gets 8.27% of the reads. In 3,000 random assignments, the
/// 90th percentile of the busiest machine's share is 20.1%. Round-robin placement would give 16.2%.
#[test]
#[ignore = "slow"]
fn hottest_key_shares_its_machine_with_other_hot_keys() {
    let scenario = STORE
        .replace("100_000", "{ count = 100_000, popularity.zipf = 1.0 }")
        .replace("12000/s", "8000/s")
        + "\nclient.negligible = { at = 'IAD', reads = '1/min', keys.popularity.zipf = 8 }";
    for options in ["--set sample=off", "--duration 10min --set sample=100000"] {
        let results = run(&scenario, &format!("--trials 6 {options}"));
        let utilization = value(&results, "utilization");
        assert!((utilization / 0.804 - 1.0).abs() < 0.02, "{utilization}");
    }
}

/// Utilization must reach 90%: the flash crowd adds 600 reads/s to a machine that already serves
/// 1,200 and can handle 2,000.
#[test]
#[ignore = "slow"]
fn flash_crowd_loads_one_machine() {
    let crowd = "flash.news = { key = 77, extra = '600/s', for = '10s' }, timeout";
    let results = run(
        &STORE.replace("timeout", crowd),
        "--trials 4 --duration 30s",
    );
    assert_covers(metric(&results, "utilization"), 0.9);
}

#[test]
#[ignore = "slow"]
fn full_utilization_counts_as_overload() {
    let scenario = STORE.replace("service =", "service.exponential.mean =");
    let results = run(
        &scenario,
        "--set machines=1 --set concurrency=24 --require read.p99<1h",
    );
    assert_eq!(results["thresholds"][0]["reason"], "overloaded");
}

/// Builds an overload scenario with hedged requests, which sampled queues can't model.
fn hedged_peak() -> String {
    STORE.replace("timeout", "hedge.after = '10ms', timeout")
        + "\npeak.sale = { for = '1h', factor = 3 }\nsample = 20_000\ntrials = 4"
}

#[test]
fn offered_load_fails_threshold_without_queue_model() {
    assert_eq!(
        status(&run(&hedged_peak(), "--require utilization<80%")),
        "fail"
    );
}

#[test]
#[ignore = "slow"]
fn search_is_inconclusive_at_model_limit() {
    let results = run(
        &hedged_peak(),
        "--require error_rate<5% --minimize concurrency",
    );
    assert_eq!(results["solved"][0]["status"], "inconclusive");
    assert!(results["solved"][0]["value"].is_null());
}

#[test]
fn search_stops_once_capacity_has_no_effect() {
    let dir = TestDir::empty().file("s.toml", STORE);
    dir.edgelag("run s.toml -o out --trials 2 --require read.p50<1ms --minimize machines")
        .run()
        .exits(1);
    assert!(dir.json("out/run.json")["cases"].as_array().unwrap().len() <= 10);
}

/// An incident with no start time must land on the daily peak, which is 3/s × 2 / 1.2 = 5 reads/s
/// across two replicas. Each incident doubles a replica's load, so at 1 s per read, 5 of its 10
/// servers are busy.
#[test]
#[ignore = "slow"]
fn incident_defaults_to_daily_peak() {
    for (hour, incident) in [
        (
            16,
            "fault.loss = { what.replica-down.at = 'SJC', for = '30min' }",
        ),
        (
            3,
            "fault.slow = { what.site-slow = { at = 'SJC', factor = 2 }, for = '30min' }",
        ),
        (9, "peak.sale = { factor = 2, for = '30min' }"),
    ] {
        let scenario = format!(
            "namespace.kv = {{ keys = 1000, replicas = ['SJC', 'SEA'], replication = 'multi-primary', concurrency = 10, service = '1s' }}
            client.users = {{ at = ['SJC', 'SEA'], reads = '3/s', day.sine = {{ peak = '{hour}h', night = 0.2 }} }}
            {incident}"
        );
        assert_covers(metric(&run(&scenario, "--trials 4"), "utilization"), 0.5);
    }
}

/// With failover, requests must fail only during the 1 s it takes to detect the outage.
#[test]
fn clients_fail_over_to_region_without_clients() {
    for cache in ["", ", cache.edge = { ttl = '10s', purge = {} }"] {
        let scenario = format!(
            "namespace.kv = {{ keys = 10, replicas = ['IAD', 'ORD'], replication = 'multi-primary'{cache} }}
            client.app = {{ at = 'IAD', reads = '20/s', writes = '2/s' }}
            fault.outage = {{ what.site-down = {{ at = 'IAD', clients = 'next-nearest' }}, for = '60s' }}"
        );
        let results = run(&scenario, "--trials 8 --require stale_rate<20%");
        assert_covers(metric(&results, "read.error_rate"), 1.0 / 60.0);
        assert_eq!(status(&results), "pass");
    }
}

/// Expects 25% utilization: 100 writes/s × 3 copies × 10 ms, spread over 12 nodes.
#[test]
fn cluster_size_is_replicas_times_machines() {
    let cluster = |nodes: &str| {
        format!(
        "namespace.kv = {{ keys = 1_200_000, system = 'cassandra-local-quorum', concurrency = 1, service.write = '10ms', {nodes} }}
        client.app = {{ at = 'FRA', writes = '100/s' }}"
    )
    };

    let advice = check_error(&cluster(
        "replicas = { FRA = 12, IAD = 12 }, replication.quorum.n = 3",
    ));
    assert!(
        advice.contains("list 3 replicas and set machines = 4"),
        "{advice}"
    );
    for nodes in [
        "replicas.FRA = 3, machines = 4",
        "replicas.FRA = 12, replication.quorum.n = 3",
    ] {
        assert_covers(
            metric(&run(&cluster(nodes), "--trials 20"), "utilization"),
            0.25,
        );
    }
}

#[test]
fn rejects_invalid_machine_settings() {
    for (settings, message) in [
        (
            "system = 'postgres-sync', machines = 2",
            "raise `concurrency`",
        ),
        ("system = 'etcd', machines = 2", "raise `concurrency`"),
        (
            "replicas = ['IAD'], machines = 2",
            "no effect without `concurrency`",
        ),
        ("replicas = ['IAD'], machines = 0", "from 1 to 4000"),
        ("replicas = ['IAD'], servers = 2", "did you mean `machines`"),
    ] {
        let text = check_error(&format!(
            "namespace.kv = {{ keys = 10, {settings} }}\nclient.app = {{ at = 'IAD', reads = '1/s' }}"
        ));
        assert!(text.contains(message), "{text}");
    }
}

/// The load peaks at 101.25% and exceeds capacity for two hours. That builds a minute of backlog,
/// so the error rate threshold must not pass.
#[test]
#[ignore = "slow"]
fn mild_daily_overload_does_not_pass() {
    let scenario = STORE.replace(
        "'12000/s'",
        "'12150/s', day.sine = { peak = '20h', night = 0.2 }",
    );
    let results = run(
        &scenario,
        "--set sample=50000 --trials 8 --require error_rate<1%",
    );
    assert_ne!(status(&results), "pass");
}

/// Utilization is 50% at the daily peak and 30% six hours earlier. A scheduled fault triples the
/// service time at that earlier hour, so the planner must place `peak.sale` there.
#[test]
#[ignore = "slow"]
fn worst_time_accounts_for_scheduled_faults() {
    let scenario = STORE.replace("'12000/s'", "'6000/s', day.sine = { peak = '20h', night = 0.2 }")
        + "\nfault.slow = { what.site-slow = { at = 'IAD', factor = 3 }, start = '19h', for = '1h' }
        peak.sale = { factor = 1.5, for = '10min' }";
    assert!(
        value(
            &run(&scenario, "--set sample=50000 --trials 4"),
            "utilization"
        ) > 1.25
    );
}

#[test]
#[ignore = "slow"]
fn unrelated_namespace_does_not_shift_busiest_hour() {
    let alone = "namespace.kv = { keys = 1000, replicas = ['IAD'], concurrency = 4, service = '4s' }
        client.app = { at = 'IAD', namespace = 'kv', reads = '0.5/s', day.sine = { peak = '20h', night = 0.2 } }";
    let other = "namespace.other = { keys = 1000, replicas = ['IAD'] }
        client.other = { at = 'IAD', namespace = 'other', reads = '1/s', day.sine = { peak = '8h', night = 0.2 } }";

    let mean = value(&run(alone, "--trials 8"), "read.mean");
    assert_covers(
        metric(
            &run(&format!("{alone}\n{other}"), "--trials 8"),
            "read.mean",
        ),
        mean,
    );
}

/// `--minimize` must keep searching even though the first few extra machines appear to have no
/// effect, because the short queue caps p99 latency.
#[test]
fn search_crosses_plateau() {
    let scenario = "namespace.kv = { keys = 100_000, replicas = ['IAD'], concurrency = 1, service = '10ms', queue = 1 }
        client.app = { at = 'IAD', reads = '50/s' }";
    let results = run(
        scenario,
        "--trials 4 --require read.p99<15ms --minimize machines",
    );
    assert_eq!(results["solved"][0]["status"], "pass");
}

/// Sampling inflates the write rate of rarely written keys. Actual utilization is 10%, so the extra
/// writes must not build a queue.
#[test]
#[ignore = "slow"]
fn oversampled_writes_add_no_load() {
    for writes in ["5/s", "500/s"] {
        let scenario = format!(
            "namespace.kv = {{ keys = {{ count = 100_000_000, popularity.zipf = 0.9 }}, replicas = ['IAD', 'FRA'], \
                replication.primary-backup = {{}}, machines = 10, concurrency = 1, service = '20us' }}
            client.app = {{ at = 'IAD', reads = '50000/s', writes = '{writes}', write_keys.popularity.zipf = 0.3 }}"
        );
        let results = run(&scenario, "--trials 2 --duration 24h --set sample=50000");
        assert!(value(&results, "queue_wait") < 20e-6, "{writes}");
    }
}

/// A small, noisy sample must still report about 82% utilization. The busiest region gets 46,000
/// requests/s, and its 14 machines can serve 56,000/s.
#[test]
#[ignore = "slow"]
fn sampling_noise_is_not_saturation() {
    let scenario = std::fs::read_to_string(root().join("scenarios/capacity-plan.toml")).unwrap();
    let results = run(
        &scenario,
        "--trials 2 --set sample=20000 --set minimize=off --set machines=14",
    );
    assert_covers(metric(&results, "utilization"), 46.0 / 56.0);
}

/// Regression test: a few queued requests across 270 machines were mistaken for a backlog that
/// never drained.
#[test]
#[ignore = "slow"]
fn large_idle_cluster_recovers() {
    let scenario = "seed = 101
        trials = 8
        duration = '120s'
        sample = 60_000
        fault.incident = { what.partition.at = 'FRA', start = '20s', for = '40s' }
        [namespace.kv]
        keys = { count = 30_000, popularity.zipf = 0.7 }
        replicas = ['IAD', 'FRA', 'SIN']
        replication = 'multi-primary'
        machines = 90
        concurrency = 4
        service.exponential.mean = '0.075040253s'
        cache.edge.ttl = '10s'
        timeout = '5s'
        [client.users]
        at = { IAD = 3, FRA = 2, SIN = 1 }
        reads = '2500/s'
        writes = '125/s'
        write_keys.popularity = 'uniform'
        timeout = '1s'
        retries = { retries = 1, backoff = '0.2s' }";

    // Replication resumes 11 s after the partition heals, and stale entries last for one more TTL.
    assert!(value(&run(scenario, "--show recovery"), "recovery") < 30.0);
}

/// A queue wait threshold must pass in a sampled run, even though requests right after a cold start
/// are all simulated and so have a weight of 1.
#[test]
#[ignore = "slow"]
fn short_cold_start_waits_have_confidence_interval() {
    let scenario = "start = 'cold'
        trials = 8
        duration = '900s'
        sample = 60_000
        require = ['queue_wait.p99 < 100ms']
        client.users = { at = 'IAD', reads = '333/s', writes = '17/s' }
        [namespace.kv]
        keys = { count = 300_000, popularity.zipf = 0.7 }
        replicas = ['IAD']
        machines = 50
        concurrency = 1
        service = '14ms'
        cache.edge.ttl = '10s'";
    assert_eq!(status(&run(scenario, "")), "pass");
}
