//! Tests that incidents at production rates get their verdict with default settings, whether their
//! keys are sampled or their time is fast-forwarded.

use std::ops::RangeInclusive;

use indoc::{formatdoc, indoc};
use serde_json::Value;

use crate::edgelag::TestDir;
use crate::json_results::run;

#[track_caller]
fn assert_verdict(text: &str, options: &str, status: &str, expected: RangeInclusive<f64>) {
    let results = run(text, options);
    let check: &Value = &results["thresholds"][0];

    assert_eq!(check["status"], status, "{check}");
    assert!(
        expected.contains(&check["value"].as_f64().unwrap()),
        "{check}"
    );
}

/// Each machine is M/M/8 at 50%, so the p99 is that of the service time: 1 ms × ln 100.
#[test]
#[ignore = "slow"]
fn sampled_queue_admits_updates() {
    let text = indoc! {r#"
        require = ["read.p99 < 20ms"]
        peak.sale = { factor = 2, for = "10min" }
        client.app = { at = "us-east-1", reads = "40000/s", updates = "10/s" }

        [namespace.db]
        keys = 5_000_000
        replicas = ["us-east-1"]
        machines = 20
        concurrency = 8
        service.exponential.mean = "1ms"
    "#};
    assert_verdict(text, "", "pass", 0.0042..=0.0052);
}

/// Each machine is about M/M/4 at 90%, with a p99 of 12 ms. A sample sees all steps of a flow or none,
/// so its load is noisier than its request count suggests.
#[test]
#[ignore = "slow"]
fn sampled_queue_admits_flows_near_capacity() {
    let text = indoc! {r#"
        require = ["read.p99 < 25ms"]
        duration = "5min"
        trials = 4
        sample = 300_000

        [namespace.db]
        keys = 5_000_000
        replicas = ["IAD"]
        machines = 4
        concurrency = 4
        service.exponential.mean = "1ms"
    "#};
    for traffic in [
        r#"arrivals.poisson = "7200/s", steps = [{ write = "db" }, { read = "db" }]"#,
        r#"arrivals.poisson = "3600/s", steps = [{ update = "db" }, { read = "db" }, { read = "db" }]"#,
        r#"reads = "1400/s", updates = "6500/s""#,
    ] {
        let client = format!("client.app = {{ at = 'IAD', {traffic} }}");
        assert_verdict(&format!("{client}\n{text}"), "", "pass", 0.0105..=0.015);
    }
}

/// A read takes 10 ms until its hedge, a round trip between zones, and the tail of a 1 ms service time.
const HEDGED_SLOW_REPLICA: &str = indoc! {r#"
    require = ["read.p99 < 30ms"]
    client.app = { at = "us-east-1", reads = "50000/s", writes = "5000/s" }
    fault.slow = { what.site-slow = { at = "us-east-1.2", added = "50ms" }, for = "5min" }

    [namespace.db]
    keys = 20_000_000
    replicas = { us-east-1 = 3 }
    replication.quorum = { r = 2, w = 2, coordinator = "local", reads_to = "random", hedge = "10ms" }
    machines = 6
    concurrency = 16
    service.exponential.mean = "1ms"
"#};

#[test]
#[ignore = "slow"]
fn hedges_are_fast_forwarded() {
    assert_verdict(HEDGED_SLOW_REPLICA, "", "pass", 0.015..=0.017);
}

/// Nothing replaces the primary, so writes are down for the whole fault, however long it then takes to
/// catch up. That can't show that they're down for no longer.
#[test]
#[ignore = "slow"]
fn downtime_without_a_failover_fails_at_any_rate() {
    let text = indoc! {r#"
        client.app = { at = "IAD", reads = "16000/s", writes = "4000/s", timeout = "500ms" }
        fault.primary = { what.replica-down.at = "IAD.1", for = "15min" }

        [namespace.db]
        system = "redis-replicas"
        keys = 10_000_000
        replicas = { IAD = 2 }
        machines = 3
        concurrency = 1
        service = "0.1ms"
    "#};

    assert_verdict(
        text,
        "--require write.longest_outage<30s",
        "fail",
        890.0..=910.0,
    );
    let results = run(text, "--require write.longest_outage<1000s");
    assert_ne!(results["thresholds"][0]["status"], "fail");
    assert!(
        results["summary"].to_string().contains("Read downtime"),
        "{}",
        results["summary"]
    );
}

#[test]
fn history_rejects_a_fast_forwarded_case() {
    let dir = TestDir::empty().file("case.toml", HEDGED_SLOW_REPLICA);
    let output = dir.edgelag("history export case.toml").run().exits(2);
    assert!(
        output.stderr().contains("needs all operations"),
        "{}",
        output.stderr()
    );
}

/// Machines are 75% busy in the peak. Once one queue exceeds 10 ms, its reads are hedged to the other
/// replica, which hedges back, and both get 150%. A window of a few seconds can miss the start.
#[test]
#[ignore = "slow"]
fn hedge_storm_never_passes() {
    let text = indoc! {r#"
        require = ["read.p99 < 200ms"]
        peak.sale = { factor = 1.5, for = "15min" }
        client.app = { at = ["IAD", "EWR"], reads = "14000/s", writes = "500/s", hedge.after = "10ms" }

        [namespace.kv]
        keys = 1_000_000
        replicas = ["IAD", "EWR"]
        replication.primary-backup.lag = "50ms"
        machines = 8
        concurrency = 4
        service.exponential.mean = "2ms"
    "#};
    assert_ne!(run(text, "")["thresholds"][0]["status"], "pass");
}

/// A minute's tokens drain in the first 300 s of the peak, and then a sixth of the reads fail. Any
/// shorter plateau has no errors.
fn draining_quota(reads_per_second: u32) -> String {
    formatdoc! {r#"
        require = ["error_rate < 1%"]
        peak.sale = {{ factor = 2, for = "15min" }}
        client.app = {{ at = "IAD", reads = "{reads_per_second}/s" }}
        namespace.kv = {{ keys = 100_000, replicas = ["IAD"], quota.reads = "{}/min" }}
    "#, 100 * reads_per_second}
}

#[test]
#[ignore = "slow"]
fn draining_quota_fails_at_any_rate() {
    for rate in [60, 6_000] {
        assert_verdict(&draining_quota(rate), "", "fail", 0.1..=0.12);
    }
}

/// A second's tokens drain in the first 5 s of the peak, and then a sixth of the reads fail. The
/// bucket empties in the window, which is enough to fail, so the value is only a lower bound.
#[test]
#[ignore = "slow"]
fn quota_that_drains_within_seconds_fails() {
    let text = draining_quota(30_000).replace("3000000/min", "50000/s");
    assert_verdict(&text, "", "fail", 0.01..=1.0 / 6.0);
}

/// The peak leaves (520 − 400)/s × 20 s = 2,400 requests, which drain at 140/s.
#[test]
#[ignore = "slow"]
fn temporary_overload_is_followed_until_it_drains() {
    let text = indoc! {r#"
        require = ["recovery < 60s"]
        peak.sale = { factor = 2, for = "20s" }
        client.app = { at = "IAD", reads = "260/s" }
        namespace.kv = { keys = 100_000, replicas = ["IAD"], concurrency = 4, service = "10ms" }
    "#};
    assert_verdict(text, "", "pass", 16.0..=22.0);
}

/// The replica serves 3,200 requests/s, and the caches miss about 46,000/s. The reads that wait for
/// those fetches aren't in any queue, but they would exhaust the memory.
#[test]
#[ignore = "slow"]
fn overload_behind_a_cache_fails_before_memory_runs_out() {
    let text = indoc! {r#"
        limits.memory = "2GiB"
        require = ["error_rate < 1%"]
        client.users = { at = ["IAD", "FRA", "NRT"], reads = "200000/s", access = "2ms" }

        [namespace.kv]
        keys = { count = 10_000_000, popularity.zipf = 0.99 }
        replicas = ["IAD"]
        machines = 2
        concurrency = 8
        service = "5ms"
        cache.edge.ttl = "60s"
    "#};
    let dir = TestDir::empty().file("case.toml", text);
    let output = dir.edgelag("run case.toml --threads 1").run().exits(1);
    assert!(
        output.stdout().contains("FAIL: the servers"),
        "{}",
        output.stdout()
    );
}

/// At 20:00 in us-east-1, 32,000 reads/s × 2 ms and 4,240 writes/s × 3 ms keep 76.7 of 123 workers
/// busy. Each region has its own busiest hour.
#[test]
#[ignore = "slow"]
fn sample_of_a_day_measures_each_busiest_hour() {
    let text = indoc! {r#"
        require = ["utilization < 65%"]

        [namespace.db]
        system = "postgres-async"
        keys = 20_000_000
        replicas = ["us-east-1", "us-west-2", "eu-west-1"]
        concurrency = 123
        service = { read.exponential.mean = "2ms", write.exponential.mean = "3ms" }

        [client.app]
        at = ["us-east-1", "us-west-2", "eu-west-1"]
        reads = "60000/s"
        writes = "3000/s"
        day.sine = { peak = "20h", night = 0.25 }
    "#};
    assert_verdict(text, "", "pass", 0.6..=0.645);
}

/// The recovery lasts 5 s, and its end reaches into the last plateau. No copy of that window falls in
/// it, so each of its writes is evidence.
#[test]
#[ignore = "slow"]
fn short_recovery_bounds_its_error_rate() {
    let text = indoc! {r#"
        require = ["error_rate < 1%", "utilization < 90%"]
        fault.region = { what.site-down = { at = "us-west-2", clients = "next-nearest" }, for = "20min" }

        [namespace.db]
        keys = 10_000_000
        replicas = ["us-east-1", "us-west-2"]
        replication = "multi-primary"
        machines = 6
        concurrency = 8
        service.exponential.mean = "1ms"

        [client.app]
        at = ["us-east-1", "us-west-2"]
        reads = "40000/s"
        writes = "1000/s"
        timeout = "1s"
        retries = { retries = 2, backoff = "100ms", budget = "10%" }
    "#};
    // Half of the requests fail for the second that it takes to notice, out of 1,200 s.
    assert_verdict(text, "", "pass", 0.0003..=0.0006);
}

/// Reads that started on the slow disk keep its workers busy for minutes after the fault, so only the
/// time before it can be skipped. In the fault, 200 clients wait 15 s for every fifth read.
#[test]
#[ignore = "slow"]
fn steady_time_before_an_unsteady_incident_is_still_skipped() {
    let text = indoc! {r#"
        client.workers = { at = "IAD", arrivals.closed = { clients = 200, think = "1ms" }, timeout = "15s" }
        fault.disk = { what.site-slow = { at = "IAD.5", factor = 100000 }, for = "5min" }

        [namespace.db]
        system = "postgres-async"
        keys = 1_000_000
        replicas = { IAD = 6 }
        replication.primary-backup.read_from = "random-backup"
        concurrency = 96
    "#};
    let results = run(text, "").to_string();

    assert!(results.contains("of each trial sampled"), "{results}");
    assert!(results.contains("Throughput is 53/s"), "{results}");
}

#[test]
fn refusal_says_what_prevents_fast_forwarding() {
    let text = indoc! {r#"
        peak.sale = { factor = 1.5, for = "30min" }

        [namespace.kv]
        keys = { count = 10_000_000, existing = 0.9 }
        replicas = ["IAD"]
        machines = 60
        concurrency = 8
        service.exponential.mean = "2ms"

        [client.app]
        at = "IAD"
        reads = "95000/s"
        writes = "5000/s"
        timeout = "2s"
        retries = { retries = 2, backoff = "100ms", budget = "10%" }
    "#};
    let dir = TestDir::empty().file("case.toml", text);
    let output = dir.edgelag("check case.toml").run().exits(2);

    let reason = "can't be fast-forwarded: writes and deletes change which keys exist";
    assert!(output.stderr().contains(reason), "{}", output.stderr());
}
