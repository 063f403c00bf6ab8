//! Checks each replication policy's write propagation and latency against closed-form results.

use edgelag_model::case::{MetricName, Stat};
use edgelag_sim::Execution;
use edgelag_stats::IntervalEstimate;
use edgelag_test_support::lab::{
    CaseResult, agrees, agrees_with_slack, agrees_within_resolution, rows, run, run_with_execution,
};
use edgelag_test_support::scenario_text::{ScenarioText, scenario};

/// The backup polls every T = 30 s, so the age of its data is uniform on [0, T). At write rate μ =
/// 0.05, a read is stale with probability 1 − (1 − exp(−μT))/(μT) and averages μT/2 versions
/// behind.
#[test]
#[ignore = "slow"]
fn polling_backup_lags_by_half_period() {
    let text = scenario()
        .seed(3)
        .times("1000s", "400000s")
        .replicas(
            "primary backup",
            "primary-backup = { primary = 'primary', fan_out.pull = '30s' }",
        )
        .readers("backup", "1/s")
        .writers("primary", "0.05/s");

    let result = run(&text.text());
    result.assert_reads("stale_rate", "rate", 0.482_086_773_432_286_56);
    result.assert_reads("behind", "mean", 0.75);
}

/// Returns `n` space-separated node names.
fn node_names(n: u16) -> String {
    (0..n)
        .map(|node| format!("node-{node}"))
        .collect::<Vec<_>>()
        .join(" ")
}

/// Simulates gossip among `n` nodes with negligible message delays.
///
/// With synchronous 1 s rounds, a write waits 0.5 s on average for its first round, so the mean
/// propagation time in seconds is the round count minus 0.5.
fn run_gossip(n: u16, gossip_config: &str) -> CaseResult {
    let nodes = node_names(n);
    let text = scenario()
        .seed(5)
        .times("100s", "2600s")
        // Deliver each round's pull requests ahead of its pushes.
        .network("legs = { read_request.constant = '1ns', write_request.constant = '3ns' }")
        .keys("count = 1_000_000")
        .replicas(&nodes, &format!("gossip = {gossip_config}"))
        .visibility("delays = [], writes = '100%'")
        .clients(
            "users",
            "node-0",
            "arrivals.poisson = '0.2/s', mix.write = 1",
        )
        .readers(&nodes, "0/s");
    run_with_execution(Execution::Sequential, &text.text())
}

fn shift(estimate: IntervalEstimate, offset: f64) -> IntervalEstimate {
    IntervalEstimate {
        value: estimate.value + offset,
        interval: estimate.interval.map(|(lo, hi)| (lo + offset, hi + offset)),
        ..estimate
    }
}

/// The expected values are the mean number of rounds to reach all n nodes, solved exactly from the
/// Markov chain. Each round, every informed node pushes to one peer (`push`), or every node syncs
/// with one peer (`both`).
#[test]
#[ignore = "slow"]
fn synchronous_gossip_matches_markov_chain() {
    for (n, direction, rounds) in [
        (16, "push", 7.413_810_082_576_357),
        (64, "push", 11.158_119_112_619_346),
        (16, "both", 4.153_021_598_162_478_5),
        (64, "both", 5.988_757_638_138_37),
    ] {
        let gossip_config =
            format!(r#"{{ every = "1s", timing = "in-step", direction = "{direction}" }}"#);
        let result = run_gossip(n, &gossip_config);
        let mean = shift(result.read("staleness", "mean"), 0.5);
        agrees(&format!("rounds of {direction} among {n}"), mean, rounds);
    }
}

/// When each node pushes on an independent 1/s Poisson clock, a write reaches all n nodes in 2(n −
/// 1)H(n − 1)/n seconds on average, where H is the harmonic number.
#[test]
#[ignore = "slow"]
fn poisson_gossip_matches_harmonic_formula() {
    for (n, seconds) in [(16, 6.221_679_362_304_363), (64, 9.308_773_497_920_729)] {
        let result = run_gossip(
            n,
            r#"{ every = "1s", timing = "poisson", direction = "push" }"#,
        );
        agrees(
            &format!("push among {n}"),
            result.read("staleness", "mean"),
            seconds,
        );
    }
}

/// A broadcast must take the maximum of its 10 exponential delays (λ = 0.05). The mean is H(10)/λ,
/// where H is the harmonic number, and the p99 is −ln(1 − 0.99^(1/10))/λ.
#[test]
#[ignore = "slow"]
fn broadcast_takes_longest_delay() {
    let nodes = node_names(10);
    let text = scenario()
        .seed(5)
        .times("1000s", "400000s")
        .network("legs.write_request.exponential.mean = '20s'")
        .keys("count = 1_000_000")
        .replicas(&format!("origin {nodes}"), "multi-primary = {}")
        .visibility("delays = [], writes = '100%'")
        .writers("origin", "0.01/s")
        .readers(&nodes, "0/s");

    let result = run(&text.text());
    result.assert_reads("staleness", "mean", 58.579_365_079_365_076);

    // Allow about 1% sampling error in each trial's p99.
    let p99 = result.read("staleness", "p99");
    agrees_with_slack("p99", p99, 138.064_735_889_521_96, 0.01 * 138.0);
}

/// Builds a ten-key scenario on locations `r1` through `r5`, whose RTTs from `r1` are 0, 11, 69,
/// 78, and 139 ms.
fn five_locations(replicas: &str, policy: &str) -> ScenarioText {
    scenario()
        .times("0s", "10s")
        .network("rtt.matrix = 'rtt.csv'")
        .keys("count = 10")
        .replicas(replicas, policy)
        .visibility("")
}

/// The leader's RTTs are 0, 11, 69, 78, and 139 ms, so a three-of-five majority commits in exactly
/// 69 ms. The client is colocated with the leader, so write latency equals commit latency.
#[test]
fn leader_waits_for_required_acks() {
    for (policy, millis) in [
        (r#"consensus = { leader = "r1" }"#, 69.0),
        (r#"consensus = { leader = "r1", witnesses = ["r2"] }"#, 69.0),
        (
            r#"consensus = { leader = "r1", learners = ["r2", "r5"] }"#,
            69.0,
        ),
        (
            r#"consensus = { leader = "r1", learners = ["r3", "r5"] }"#,
            11.0,
        ),
        (
            r#"consensus = { leader = "r1", commit_wait = "76ms" }"#,
            76.0,
        ),
        (
            r#"primary-backup = { primary = "r1", mode = "synchronous" }"#,
            139.0,
        ),
        (
            r#"primary-backup = { primary = "r1", mode.dynamic = 1 }"#,
            139.0,
        ),
        (r#"primary-backup = { primary = "r1" }"#, 0.0),
    ] {
        let result = run(&five_locations("r1 r2 r3 r4 r5", policy)
            .writers("r1", "20/s")
            .text());
        let latency = result.write("latency", "max").value;
        assert_eq!(latency, millis / 1e3, "{policy}");
        assert!(
            (result.write("latency", "mean").value - latency).abs() < 1e-12,
            "{policy}"
        );
    }
}

/// A leader with a lease serves reads immediately. Confirming leadership (`read-index`) or
/// appending the read to the log costs one round trip to a majority.
#[test]
fn read_index_and_log_reads_wait_for_majority() {
    for (reads, millis) in [
        ("lease", 0.0),
        ("read-index", 69.0),
        ("log", 69.0),
        ("follower", 0.0),
        ("local", 0.0),
    ] {
        let policy = format!("consensus = {{ leader = 'r1', reads = '{reads}' }}");
        // Space reads 100 ms apart so they never queue behind each other.
        let text = five_locations("r1 r2 r3 r4 r5", &policy).clients(
            "users",
            "r1",
            "arrivals.every = '100ms'",
        );
        assert_eq!(
            run(&text.text()).read("latency", "max").value,
            millis / 1e3,
            "{reads}"
        );
    }
}

/// Read-index requests are batched: each member has one leadership confirmation in flight at a
/// time. Under heavy load, confirmations of duration D run back to back, so a read waits a uniform
/// 0 to D for the current one, plus D for its own.
///
/// D is 11 ms at the leader `r1` and 69 ms more at `r3`. Location `r5` has no replica, so its reads
/// pay a 139 ms RTT and join the leader's batch.
#[test]
#[ignore = "slow"]
fn read_index_batches_confirmations() {
    for (from, rtt, confirmation) in [("r1", 0.0, 11.0), ("r3", 0.0, 80.0), ("r5", 139.0, 11.0)] {
        let text = five_locations(
            "r1 r2 r3",
            "consensus = { leader = 'r1', reads = 'read-index' }",
        )
        .clients("users", from, "arrivals.poisson = '1000/s'")
        .clients("others", "r4 r5", "arrivals.poisson = '0/s'");
        let result = run(&text.text());

        for (statistic, q) in [("mean", 0.5), ("p95", 0.95)] {
            let expected = (rtt + confirmation * (1.0 + q)) / 1e3;
            agrees_within_resolution(
                &format!("{statistic} from {from}"),
                result.read("latency", statistic),
                expected,
            );
        }
    }
}

/// Reads from `r5` keep a read-index confirmation in flight, so even the leader's infrequent local
/// reads must wait for the next batch.
#[test]
fn local_and_remote_reads_share_confirmations() {
    let text = five_locations(
        "r1 r2 r3",
        "consensus = { leader = 'r1', reads = 'read-index' }",
    )
    .clients("rare", "r1", "arrivals.poisson = '100/s'")
    .clients("frequent", "r5", "arrivals.poisson = '1000/s'")
    .clients("others", "r2 r3 r4", "arrivals.poisson = '0/s'");

    let rows = rows(&text.text());
    let at_leader = rows.iter().find(|row| {
        row.location() == Some("r1")
            && row.metric() == MetricName::Latency
            && row.stat() == Stat::Mean
    });
    agrees_within_resolution("mean", at_leader.unwrap().estimate, 0.011 * 1.5);
}

/// Once a leadership confirmation has been pending for 500 ms, the next read resends the request.
/// The response to the original request must still count, so no read waits longer than two 600 ms
/// round trips.
#[test]
fn slow_confirmation_completes_despite_resend() {
    let text = five_locations(
        "r1 r2 r3",
        "consensus = { leader = 'r1', reads = 'read-index' }",
    )
    .network("rtt.constant = '600ms'")
    .clients("users", "r1", "arrivals.poisson = '100/s'");
    let result = run(&text.text());
    assert!(
        result.read("latency", "max").value <= 1.2,
        "{:?}",
        result.read("latency", "max")
    );
    assert!(result.read("latency", "mean").value >= 0.6);
}

/// Read and write latency must equal the 69 ms RTT from the client at `r1` to the only replica,
/// `r3`.
#[test]
fn single_replica_latency_equals_rtt() {
    let text = five_locations("r3", "single = {}")
        .clients(
            "users",
            "r1",
            "arrivals.poisson = '20/s', mix = { read = 1, write = 1 }",
        )
        .clients("others", "r2 r4 r5", "arrivals.poisson = '0/s'");

    let result = run(&text.text());
    assert_eq!(result.read("latency", "max").value, 0.069);
    assert_eq!(result.write("latency", "max").value, 0.069);
}

/// A write propagates down a four-replica chain in three 10 ms hops.
#[test]
fn chain_propagation_sums_hop_delays() {
    let text = scenario()
        .times("0s", "100s")
        .network("rtt.constant = '20ms'")
        .keys("count = 10")
        .replicas(
            "a b c d",
            "primary-backup = { primary = 'a', fan_out.tree = 1 }",
        )
        .visibility("delays = [], writes = '100%'")
        .clients(
            "users",
            "a b c d",
            "arrivals.poisson = '5/s', mix = { read = 1, write = 1 }",
        );
    let result = run(&text.text());
    agrees_within_resolution("three in a row", result.read("staleness", "mean"), 0.030);
}
