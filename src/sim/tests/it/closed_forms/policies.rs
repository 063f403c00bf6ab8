//! Propagation of writes under the replication policies, compared with exact results.

use edgelag_model::case::{MetricName, Stat};
use edgelag_sim::Execution;
use edgelag_stats::IntervalEstimate;
use edgelag_test_support::lab::{
    CaseResult, agrees, agrees_with_slack, agrees_within_resolution, rows, run, run_with_execution,
};
use edgelag_test_support::scenario_text::{ScenarioText, scenario};

/// A backup that pulls changes every T = 30 has a copy with uniform age in [0, T). With μ = 0.05 it
/// is stale with probability 1 − (1 − exp(−μT))/(μT), and μT/2 versions behind on average (entry
/// B8).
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

/// The names of `n` nodes.
fn node_names(n: u16) -> String {
    (0..n)
        .map(|node| format!("node-{node}"))
        .collect::<Vec<_>>()
        .join(" ")
}

/// Messages take 1 ns, and rounds are one second apart. A write waits half a second for the first
/// round on average, so the mean propagation time in seconds is the number of rounds minus a half.
fn run_gossip(n: u16, gossip_config: &str) -> CaseResult {
    let nodes = node_names(n);
    let text = scenario()
        .seed(5)
        .times("100s", "2600s")
        // Requests arrive before anything that was pushed in the same round.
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

/// Rounds until all n nodes have a write, by the exact Markov chain. Each informed node
/// pushes to one other node, or each node exchanges with one other.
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

/// Nodes push independently, each once a second on average: 2(n − 1)H(n − 1)/n seconds.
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

/// A broadcast reaches all nodes after the longest of n = 10 exponential delays with rate 0.05. The
/// mean is H(10)/rate, the 99th percentile −ln(1 − 0.99^(1/10))/rate.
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

    // The 99th percentile of a trial's 20,000 writes is known to about 1%.
    let p99 = result.read("staleness", "p99");
    agrees_with_slack("p99", p99, 138.064_735_889_521_96, 0.01 * 138.0);
}

/// Ten keys in these replicas, with round trips from `r1` of 0, 11, 69, 78 and 139 ms.
fn five_locations(replicas: &str, policy: &str) -> ScenarioText {
    scenario()
        .times("0s", "10s")
        .network("rtt.matrix = 'rtt.csv'")
        .keys("count = 10")
        .replicas(replicas, policy)
        .visibility("")
}

/// Round trips from the leader are 0, 11, 69, 78 and 139 ms. A write commits with the third of
/// five, to the nanosecond. The client is at the leader, so it gets its response at the
/// same time.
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

/// A read at the leader of the same five replicas is immediate under a lease. It takes a majority's
/// round trip if the leader must confirm its leadership or append the read to the log.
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
        // Reads are 100 ms apart, so that none waits for another.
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

/// Members request one confirmation at a time. It takes D, and with many reads per D the next one
/// begins at once. So a read waits between 0 and D, uniformly, and then takes D. A majority of r1,
/// r2 and r3 confirms the leader r1 in 11 ms; r3 is 69 ms from r1. Reads from r5 have no replica
/// there: they travel for 139 ms, and wait at the leader.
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

/// Rare reads at the leader r1 wait for the confirmations that frequent reads from r5 request
/// there.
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

/// After half a second without a response, the next read repeats the request. The response to the
/// first request still ends the confirmation, so no read takes longer than two confirmations of
/// 600 ms.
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

/// With a single replica, reads and writes take its round trip of 69 ms.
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

/// A write passes four replicas, each 10 ms apart, in 30 ms.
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
