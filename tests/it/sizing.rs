//! Tests for automatic selection of a run's warm-up, duration, and trial count.

mod production;
mod short_runs;

use edgelag_test_support::snapshot::{Transcript, stored};

use crate::edgelag::{TestDir, run_and_interrupt};
use crate::json_results::{assert_covers, metric, run};

/// A single key with a TTL of T = 4 s, λ = 2 reads/s, and μ = 0.1 writes/s. The closed-form stale
/// rate is λ(T − (1 − exp(−μT))/μ)/(1 + λT) = 15.63%.
const TTL: &str = r#"network.rtt.constant = "0s"
[namespace.kv]
keys = 1
replicas = ["IAD"]
cache.edge.ttl = "4s"
[client.users]
at = "SIN"
reads = "2/s"
writes = "0.1/s"
"#;

/// Sets the threshold to the true stale rate, so the verdict is inconclusive within any practical
/// budget.
const CLOSE_CALL: &str = "run s.toml --require stale_rate<15.63% --effort 0.05";

fn ttl_dir() -> TestDir {
    TestDir::empty().file("s.toml", TTL)
}

fn trial_count(dir: &TestDir, out: &str) -> u64 {
    let manifest = dir.json(&format!("{out}/run.json"));
    manifest["cases"][0]["trials"].as_u64().unwrap()
}

#[test]
fn clear_verdict_takes_one_round() {
    let dir = ttl_dir();
    for (limit, code) in [("20%", 0), ("12%", 1)] {
        let command = format!("run s.toml -o out --force --require stale_rate<{limit}");
        dir.edgelag(&command).run().exits(code);
        assert_eq!(trial_count(&dir, "out"), 10);
    }
}

/// Even a short trial needs a full warm-up. A 24 h TTL makes almost every read stale, but only in
/// steady state.
#[test]
#[ignore = "slow"]
fn short_duration_keeps_full_warmup() {
    let command = "run s.toml --set ttl=24h --duration 10s --require stale_rate<90%";
    ttl_dir().edgelag(command).run().exits(1);
}

/// With these settings, the system takes minutes to reach steady state. If the warm-up ended
/// sooner, the thresholds would pass incorrectly.
#[test]
#[ignore = "slow"]
fn warmup_covers_slow_settings() {
    let workload = "client.users = { at = ['FRA', 'IAD'], namespace = 'kv', reads = '20/s', \
                    writes = '2/s' }\nnamespace.kv.keys = 2000\n\
                    namespace.kv.replicas = ['FRA', 'IAD', 'SIN']";
    for (setting, threshold) in [
        (
            "replication.consensus.reads.past = '5min'",
            "stale_rate<10%",
        ),
        (
            "replication.stores = { ack = 'first', read = 'nearest', \
             repair = { missed = 0.5, after = '20min' } }",
            "stale_rate<5%",
        ),
        (
            "replication = 'multi-primary'\nfault.cut.what.partition.at = 'IAD'",
            "stale_rate<30%",
        ),
        (
            "replication = 'primary-backup'\nnamespace.kv.quota.writes_per_key = '1/h'",
            "write.error_rate<50%",
        ),
    ] {
        let dir = TestDir::empty().file("s.toml", format!("{workload}\nnamespace.kv.{setting}"));
        let command = format!("run s.toml --duration 100s --require {threshold}");
        dir.edgelag(&command).run().exits(1);
    }
}

/// Warm-up must cover the 300 s change stream lag. Each key averages one write per 1,000 s, so 1 −
/// exp(−0.3) = 26% of keys have a change in flight.
#[test]
fn warmup_covers_change_stream_lag() {
    let dir = TestDir::empty().file(
        "s.toml",
        "namespace.db = { keys = 2000, replicas = ['FRA'] }\n\
         namespace.kv = { keys = 2000, replicas = ['FRA'], source = { namespace = 'db', lag = '5min' } }\n\
         client.editors = { at = 'FRA', namespace = 'db', writes = '2/s' }\n\
         client.users = { at = 'FRA', namespace = 'kv', reads = '20/s' }",
    );
    let command = "run s.toml --duration 100s --require stale_rate<20%";
    dir.edgelag(command).run().exits(1);
}

/// Warm-up must cover the edge TTL, even if the upper tier keeps its entries until they're purged.
/// An edge entry is 10 s old on average, so at 40 writes/s, a read is 400 versions behind.
#[test]
fn warmup_covers_ttl_in_front_of_tier_without_one() {
    let scenario = "network.rtt.constant = '0ms'
        client.users = { at = 'FRA', reads = '200/s', writes = '40/s' }
        [namespace.kv]
        keys = 1
        replicas = ['IAD']
        cache.edge.ttl = '20s'
        cache.edge.sub_caches = 10
        cache.upper = { at = ['IAD'], ttl = 'never', purge.delay = '1ms' }";

    for is_capped in [false, true] {
        let scenario = format!("{scenario}\ncache.edge.ttl_capped = {is_capped}");
        let results = run(&scenario, "--duration 5s --trials 20 --show behind");
        assert_covers(metric(&results, "behind"), 400.0);
    }
}

/// Checks that warm-up leaves no backlog. A 20% miss ratio puts the server at 88% utilization, and
/// cold caches would send it five times that load.
#[test]
fn cache_warmup_leaves_no_backlog() {
    let dir = TestDir::empty().file(
        "s.toml",
        "client.users = { at = 'IAD', reads = '400/s' }\n\
         namespace.kv = { keys = 2000, replicas = ['FRA'], concurrency = 1, service = '11ms', \
         cache.edge = { ttl = '20s', coalesce = false } }",
    );
    dir.edgelag("run s.toml --require read.p99<1s")
        .run()
        .exits(0);
}

/// A 20 s peak above capacity must pass, but sustained overload must fail. The servers saturate at
/// 400 reads/s, and the link saturates at 1,000 reads/s.
#[test]
#[ignore = "slow"]
fn distinguishes_overload_from_transient_backlog() {
    let store = "namespace.kv = { keys = 10, replicas = ['FRA'] }\n\
                 client.users = { at = 'IAD', reads = '320/s' }\nsite.origin.at = 'FRA'";
    let servers = "site.origin.concurrency = 4\nsite.origin.service = '10ms'";
    let peak = format!("{servers}\npeak.sale = {{ factor = 3, for = '20s' }}");
    let long_queue = format!("{servers}\nsite.origin.queue = 2000");

    for (settings, options, code) in [
        (peak.as_str(), "--require read.p99<1h", 0),
        (&long_queue, "--set reads=420/s --require error_rate<1%", 1),
        (
            "site.origin.bandwidth = '1MB/s'",
            "--set reads=1050/s --require read.p99<1h",
            1,
        ),
    ] {
        let dir = TestDir::empty().file("s.toml", format!("{store}\n{settings}"));
        dir.edgelag(&format!("run s.toml {options}"))
            .run()
            .exits(code);
    }
}

#[test]
#[ignore = "slow"]
fn close_call_exhausts_budget_and_suggests_more_effort() {
    let dir = ttl_dir();
    let run = |threads: u32| {
        let command = format!("{CLOSE_CALL} -o out --force --threads {threads}");
        let summary = dir.edgelag(&command).run().exits(3).stdout();
        (summary, dir.results("out"))
    };
    let (summary, results) = run(1);

    let first_line = summary.lines().nth(2).unwrap();
    assert!(first_line.starts_with("INCONCLUSIVE: 15."), "{summary}");
    assert!(first_line.ends_with("try --effort 0.8"), "{summary}");

    let rounds = &dir.json("out/run.json")["cases"][0]["rounds"];
    assert_eq!((&rounds[0], &rounds[1]), (&10.into(), &40.into()));
    assert_eq!(
        rounds.as_array().unwrap().last().unwrap(),
        trial_count(&dir, "out")
    );
    assert!(run(2) == (summary, results));
}

#[test]
#[ignore = "slow"]
fn interrupted_run_resumes_with_same_results() {
    let dir = ttl_dir();
    let command = || dir.edgelag("run s.toml --require stale_rate<15.63% --effort 0.5 -o out");
    let expected_stdout = command().run().stdout();
    let results = dir.results("out");
    std::fs::remove_dir_all(dir.join("out")).unwrap();

    run_and_interrupt(command, "-INT", "rerun the command to resume").exits(130);
    assert_eq!(command().run().stdout(), expected_stdout);
    assert!(dir.results("out") == results);
}

/// The server saturates at 100 reads/s. The 900 reads/s case is aborted before its trials finish.
#[test]
fn overloaded_case_is_reported_as_failed() {
    let dir = TestDir::empty().file(
        "s.toml",
        "limits.waiting = 5000\n\
         namespace.kv = { keys = 10, replicas = ['IAD'], concurrency = 1, service = '10ms' }\n\
         client.users = { at = 'IAD', reads = '50/s' }",
    );
    let command = "run s.toml -o out --vary reads=50/s,110/s,900/s --require read.p99<1h \
                   --maximize throughput";
    let summary = dir.edgelag(command).run().exits(0).unwrapped_stdout();
    assert!(
        summary.contains("With 110 reads/s, the servers of Washington can't keep up"),
        "{summary}"
    );

    let thresholds = dir.table("out/thresholds.csv");
    let reasons = thresholds.iter().filter(|row| row["kind"] == "require");
    let reasons: Vec<&str> = reasons.map(|row| row["reason"].as_str()).collect();
    assert_eq!(reasons, ["", "overloaded", "overloaded"]);
}

#[test]
fn every_scenario_file_must_pass() {
    let dir = ttl_dir().file("long.toml", TTL.replace("4s", "16s"));
    let command = "run s.toml long.toml --force --require stale_rate<20% --format junit";

    let junit = dir.edgelag(command).run().exits(1).stdout();
    assert!(junit.contains(r#"tests="2" failures="1""#), "{junit}");

    let minimize_command = format!("{command} --minimize origin_requests");
    dir.edgelag(&minimize_command).run().exits(0);
}

#[test]
fn rejects_invalid_plans() {
    let dir = ttl_dir();
    let mut messages = Transcript::default();
    for options in ["--effort 0", "--effort 2 --trials 5", "--shard 1/2"] {
        let output = dir.edgelag(&format!("run s.toml {options}")).run();
        output.exits(2).add_stderr_to(&mut messages, options);
    }
    messages.assert_eq(stored("sizing/plans_that_cannot_work_are_refused"));
}

/// By Little's law, N closed-loop clients with response time T send N / T requests/s, up to the
/// capacity of the 3 × 8 servers. Closed-loop clients throttle themselves, so saturation never
/// counts as overload.
#[test]
fn closed_loop_reaches_steady_state_throughput() {
    for (clients, round_trip, throughput) in [
        (3, "290ms", 10.0),
        (60, "690ms", 85.7),
        (600, "1ms", 2_400.0),
    ] {
        let scenario = format!(
            "locations.own = {{ a = {{}}, b = {{}}, c = {{}}, bench = {{}} }}
            network.rtt.constant = '{round_trip}'
            client.bench = {{ at = 'bench', arrivals.closed = {{ clients = {clients}, think = '0s' }} }}
            require = ['throughput > {}/s', 'throughput < {}/s']
            [namespace.kv]
            keys = 100
            replicas = ['a', 'b', 'c']
            replication.consensus.reads = 'local'
            concurrency = 8
            service = '10ms'",
            0.97 * throughput,
            1.03 * throughput
        );
        let dir = TestDir::empty().file("s.toml", scenario);
        dir.edgelag("run s.toml").run().exits(0);
    }
}

/// Checks that throughput averages about 800 reads/s. The client spends 4 s fetching 20 keys, then
/// gets 1,000 hits/s for 16 s until they expire.
#[test]
fn closed_loop_is_measured_with_warm_cache() {
    let scenario = "require = ['throughput > 700/s', 'throughput < 900/s']
        network.rtt.constant = '200ms'
        namespace.kv = { keys = 20, replicas = ['IAD'], cache.edge.ttl = '20s' }
        client.bench = { at = 'SYD', arrivals.closed = { clients = 1, think = '1ms' } }";
    let dir = TestDir::empty().file("s.toml", scenario);
    dir.edgelag("run s.toml").run().exits(0);
}
