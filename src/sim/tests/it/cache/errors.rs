//! Tests the `store-errors` fault, in which a store stays reachable but returns errors.

use edgelag_model::workload::OpKind;
use edgelag_sim::Execution;
use edgelag_test_support::caches::FAILING_ORIGIN;
use edgelag_test_support::lab::{self, TRIALS, agrees_within};

/// Builds a scenario in which reads and writes from Frankfurt fail with probability `error_rate`
/// throughout the trial.
fn flaky_store(error_rate: f64, namespace: &str, clients: &str) -> String {
    format!(
        r#"
        trials = {TRIALS}
        duration = "60s"
        warmup = "5s"
        network.rtt.constant = "20ms"

        [namespace.kv]
        keys.count = 10
        {namespace}

        [client.users]
        at = "FRA"
        namespace = "kv"
        arrivals.poisson = "20/s"
        mix = {{ read = 1, write = 1 }}
        {clients}

        [fault.errors]
        what.store-errors = {{ namespaces = ["kv"], share = {error_rate:?} }}
        start = "0s"
        for = "60s"
        "#
    )
}

const SINGLE: &str = "replicas = ['IAD']\nreplication.single = {}";

/// On average, the entry expires 5 s into the fault, after which every read goes to the origin: 25
/// s × 20/s = 500 requests. The normal 10.05 s refill cycle adds 15 / 10.05 requests before the
/// fault and 2 after it. For comparison, nginx 1.22 sent 452 in a run where the entry expired after
/// 7.4 s.
#[test]
fn every_read_queries_failing_origin_after_expiry() {
    let result = lab::run(&format!("trials = {TRIALS}\n{FAILING_ORIGIN}"));

    let requests = result.read("origin_requests", "rate");
    agrees_within(0.1, "requests", requests, 503.5 / 60.0, 0.0);
    assert_eq!(result.availability("read").value, 1.0);
}

/// Errors are sampled once per request, regardless of how many replicas the policy queries.
#[test]
#[ignore = "slow"]
fn error_rate_matches_fault_under_every_policy() {
    for policy in [
        "primary-backup.primary = 'IAD'",
        "multi-primary = {}",
        "quorum = { r = 2, w = 2 }",
        "consensus.leader = 'IAD'",
    ] {
        let namespace = format!("replicas = ['IAD', 'SIN', 'SJC']\nreplication.{policy}");
        let result = lab::run(&flaky_store(0.3, &namespace, ""));

        agrees_within(
            0.05,
            policy,
            result.read("error_rate", "store_error"),
            0.3,
            0.0,
        );
        agrees_within(
            0.05,
            policy,
            result.write("error_rate", "store_error"),
            0.3,
            0.0,
        );
        let requests = result.read("origin_requests", "rate");
        agrees_within(0.05, policy, requests, 10.0, 0.0);
    }
}

/// With error probability p and two retries, a read fails with probability p³ and sends 1 + p + p²
/// requests on average.
#[test]
fn retries_fail_independently() {
    let retries = "retries = { retries = 2, backoff = '1ms' }";
    let result = lab::run(&flaky_store(0.5, SINGLE, retries));

    agrees_within(
        0.1,
        "errors",
        result.read("error_rate", "store_error"),
        0.125,
        0.0,
    );
    let requests = result.read("origin_requests", "rate");
    agrees_within(0.05, "requests", requests, 17.5, 0.0);
}

/// Checks that commits never outnumber successful writes at a 100% error rate. A few writes can
/// still succeed: those in flight when the fault lifts at the end of the trial.
#[test]
fn failed_write_does_not_commit() {
    for execution in [Execution::Partitioned, Execution::Sequential] {
        let result = lab::run_with_execution(execution, &flaky_store(1.0, SINGLE, ""));

        assert!(result.write("error_rate", "store_error").value > 0.99);
        let successes = result.per_trial(|counters| counters.all.op(OpKind::Write).latency.count());
        assert!(
            result
                .per_trial(|counters| counters.commits)
                .zip(successes)
                .all(|(commits, successes)| commits <= successes)
        );
    }
}

/// Checks that measured staleness includes entries served by `stale_if_error`. With a 1 ms TTL,
/// nearly every read fetches, and a failed fetch returns the expired entry. The old value thus
/// stays visible until a fetch succeeds. Successes occur at 10/s × 0.5 across 10 keys, so the mean
/// wait is 2 s, compared with 1 ms without errors.
#[test]
fn observers_see_stale_if_error_entries() {
    let cache = "cache.edge = { ttl = '1ms', stale_if_error = '1h' }";
    let namespace = format!("{SINGLE}\n{cache}");

    let result = lab::run(&flaky_store(0.5, &namespace, ""));
    let median = result.read("staleness", "p50").value;
    assert!((median - 2.0 * f64::ln(2.0)).abs() < 0.2, "{median}");

    let result = lab::run(&flaky_store(0.0, &namespace, ""));
    assert!(result.read("staleness", "max").value < 0.05);
}

/// Probes must fail as often as reads: a 40% error rate leaves 0.6 successful probes per commit.
#[test]
fn probes_fail_like_reads() {
    let probes = "visibility = { writes = 1.0, delays = ['1ms'], from = ['FRA'] }";
    let result = lab::run(&flaky_store(0.4, &format!("{SINGLE}\n{probes}"), ""));

    let successes = result.fraction(|counters| {
        let probes = counters.all.probes.iter().flatten();
        (probes.map(|probes| probes.of).sum(), counters.commits)
    });
    agrees_within(0.05, "answered", successes, 0.6, 0.0);
}

#[test]
fn rejects_ineffective_settings() {
    let load_error = |text: String| lab::try_load(&text, "").err().unwrap_or_default();

    let error = load_error(FAILING_ORIGIN.replace(r#"namespaces = ["kv"]"#, "namespaces = []"));
    assert!(error.contains("`namespaces` is empty"), "{error}");

    let error = load_error(format!("{FAILING_ORIGIN}detection_time = '1s'"));
    assert!(error.contains("`detection_time` has no effect"), "{error}");
}
