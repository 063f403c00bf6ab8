//! Checks availability, latency, and recovery time under faults against closed-form results.

use edgelag_base::{RngStream, Time};
use edgelag_experiment::{self as experiment, Status};
use edgelag_model::case::Case;
use edgelag_model::workload::OpKind;
use edgelag_sim::Execution;
use edgelag_test_support::lab::{self, FindByName, agrees, load, millis, run, run_with_execution};
use edgelag_test_support::scenario_text::{ScenarioText, scenario};

/// A read needs three of five replicas, each independently down with probability q = MTTR / (MTTF +
/// MTTR) = 0.1. Reads are instantaneous and Poisson arrivals see time averages (PASTA), so
/// availability is the binomial tail Σ C(5, i) (1 − q)^i q^(5 − i) over i ≥ 3.
#[test]
#[ignore = "slow"]
fn quorum_availability_matches_binomial_tail() {
    let text = scenario()
        .seed(6)
        .times("100s", "3100s")
        .keys("count = 10")
        .replicas(
            "a b c d e",
            "quorum = { r = 3, w = 3, coordinator = 'local' }",
        )
        .with("timeout = '10ms'")
        .clients("users", "here", "arrivals.poisson = '2/s'")
        .table(
            "fault.replica",
            "what.site-down.at = ['a', 'b', 'c', 'd', 'e'], each = true, rate = \
             '0.111111111111/s', for.exponential.mean = '1s', detection_time = '1h'",
        );

    let result = run(&text.text());
    agrees("availability", result.availability("read"), 0.991_44);
    result.assert_reads("error_rate", "timed_out", 1.0 - 0.991_44);
}

/// Returns the first time two faults are active at once in `trial`, or the trial's end time if none
/// overlap.
fn first_overlap(case: &Case, trial: u32) -> Time {
    let rng_stream = RngStream::for_trial(1, trial);
    let mut changes = Vec::new();
    for (index, fault) in (0u16..).zip(&case.faults) {
        let fault_stream = rng_stream.substream(index.into());
        for occurrence in
            fault.occurrences(index, fault_stream, case.starts_at()..case.plan.duration)
        {
            changes.push((occurrence.from, 1));
            changes.push((occurrence.until, -1));
        }
    }
    changes.sort_unstable();

    let mut active_faults = 0;
    for (time, change) in changes {
        active_faults += change;
        if active_faults == 2 {
            return time;
        }
    }
    case.plan.duration
}

/// Three replicas each fail at rate λ = 0.001/s and recover at rate μ = 0.1/s. The birth-death
/// Markov chain first reaches two failed replicas after (5λ + μ) / (6λ²) = 17,500 s on average.
#[test]
#[ignore = "slow"]
fn mean_time_to_quorum_loss_matches_markov_chain() {
    let fault = "what.site-down.at = ['a', 'b', 'c'], each = true, rate = '0.001/s', \
                 for.exponential.mean = '10s'";
    let text = scenario()
        .trials(10)
        .times("0s", "400000s")
        .replicas("a b c", "quorum = { r = 2, w = 2 }")
        .visibility("")
        .clients("users", "a", "arrivals.poisson = '1/h'")
        .table("fault.replica", fault);

    let scenario = load(&text.text());
    let case = &scenario.cases[0];
    assert_eq!(case.faults.len(), 3);

    let trials = 4_000;
    let times: Vec<f64> = (0..trials)
        .map(|trial| first_overlap(case, trial).since(Time::ZERO).as_secs_f64())
        .collect();
    let mean = times.iter().sum::<f64>() / f64::from(trials);
    let variance =
        times.iter().map(|time| (time - mean).powi(2)).sum::<f64>() / f64::from(trials - 1);
    let standard_error = (variance / f64::from(trials)).sqrt();
    println!("{mean:.0} s, standard error {standard_error:.0} s");
    assert!(
        (mean - 17_500.0).abs() < 4.0 * standard_error && standard_error < 350.0,
        "{mean} ± {standard_error}"
    );
}

/// Builds a scenario where clients at `here` read from a replica at `there` over a 20 ms RTT.
fn remote_reads(seed: u32, duration: &str) -> ScenarioText {
    scenario()
        .seed(seed)
        .times("1s", duration)
        .network("rtt.constant = '20ms'")
        .keys("count = 10")
        .replicas("there", "single = {}")
        .with("timeout = '100ms'")
        .clients("users", "here", "arrivals.poisson = '20/s'")
}

/// The 100 ms timeout fires before the 200 ms retransmission, so losing either the request or the
/// response fails the read. At 10% loss, the error rate is 1 − 0.9² = 0.19.
#[test]
fn lossy_link_drops_requests_and_responses() {
    let lossy =
        "what.link-lossy = { from = 'here', to = 'there', share = 0.1 }, start = '0s', for = '1h'";
    let result = run(&remote_reads(8, "501s").table("fault.cable", lossy).text());
    result.assert_reads("error_rate", "timed_out", 0.19);
}

/// Retransmission uses exponential backoff, starting at 200 ms. With loss probability p = 0.1, each
/// direction adds a mean of Σ 200 · 2^k · p^(k+1) = 200p / (1 − 2p) = 25 ms to the 20 ms RTT.
#[test]
#[ignore = "slow"]
fn connections_retransmit_lost_messages() {
    let lossy =
        "what.link-lossy = { from = 'here', to = 'there', share = 0.1 }, start = '0s', for = '1h'";
    let text = remote_reads(8, "2001s").table("fault.cable", lossy).text();
    let result = run(&text.replace("timeout = '100ms'", "timeout = '30s'"));
    assert_eq!(result.availability("read").value, 1.0);
    agrees("latency", millis(result.read("latency", "mean")), 70.0);
}

/// One fault drops responses. The other triples the request delay and adds 5 ms, so every
/// successful read takes 10 · 3 + 5 + 10 = 45 ms.
#[test]
#[ignore = "slow"]
fn one_way_link_faults_affect_one_direction() {
    let slow =
        "link-slow = { from = 'here', to = 'there', one_way = true, added = '5ms', factor = 3 }";
    let lossy = "link-lossy = { from = 'there', to = 'here', one_way = true, share = 0.2 }";
    let text = remote_reads(9, "3501s")
        .table(
            "fault.there",
            &format!("what.{slow}, start = '0s', for = '1h'"),
        )
        .table(
            "fault.back",
            &format!("what.{lossy}, start = '0s', for = '1h'"),
        );

    let result = run(&text.text());
    result.assert_reads("error_rate", "timed_out", 0.2);
    let slowest = result
        .per_trial(|counters| counters.all.op(OpKind::Read).latency.max())
        .flatten()
        .max();
    let fastest = result
        .per_trial(|counters| counters.all.op(OpKind::Read).latency.min())
        .flatten()
        .min();
    assert_eq!(fastest, Some(45_000_000));
    assert_eq!(slowest, Some(45_000_000));
}

/// Builds a 10,000-key scenario whose edge cache goes down at 147 s and restarts empty at 150 s.
fn cold_restart(duration: &str) -> ScenarioText {
    scenario()
        .seed(10)
        .trials(10)
        .times("20s", duration)
        .keys("count = 10_000")
        .replicas("origin", "single = {}")
        .with("cache.edge.ttl = '10s'")
        .clients("users", "edge", "arrivals.poisson = '1000/s'")
        .table(
            "fault.restart",
            "what.site-down.at = 'edge', start = '147s', for = '3s'",
        )
}

/// With a 10 s TTL and one read per key every 10 s, a warm cache refetches each of the 10,000 keys
/// every 20 s, or 500 fetches/s. Right after a cold restart, every read misses. Reads fail only
/// during the outage itself.
#[test]
#[ignore = "slow"]
fn cold_cache_causes_origin_surge() {
    let result = run(&cold_restart("180s").text());
    let error_rate = result.read("error_rate", "unavailable");
    assert!(
        (error_rate.value - 3.0 / 160.0).abs() < 0.001,
        "{error_rate:?}"
    );

    // The fetch rate decays as 1,000 e^(−t / 10 s) per second. It falls to 1.5 times the 500/s
    // baseline at 2.9 s and reaches the baseline at 6.9 s.
    let recovery = result.metric("*", "recovery", "per_incident").value;
    assert!((2.9..=6.9).contains(&recovery), "{recovery}");
}

/// A harmless fault after the cold restart must not lower the reported recovery time.
#[test]
#[ignore = "slow"]
fn recovery_reports_slowest_incident() {
    let text = cold_restart("280s").table(
        "fault.nothing",
        "what.site-slow = { at = 'edge', added = '1ms' }, start = '200s', for = '1s'",
    );
    let recovery = run(&text.text()).metric("*", "recovery", "per_incident");
    assert!((2.9..=6.9).contains(&recovery.value), "{recovery:?}");
}

/// The fault adds latency but no load. Random traffic bursts afterward must not count toward
/// recovery time.
#[test]
fn latency_only_fault_has_zero_recovery_time() {
    let text = scenario()
        .seed(12)
        .trials(200)
        .times("0s", "60s")
        .keys("count = 10")
        .replicas("here", "single = {}")
        .clients("users", "here", "arrivals.poisson = '20/s'")
        .table(
            "fault.nothing",
            "what.site-slow = { at = 'here', added = '1ms' }, start = '20s', for = '1s'",
        );

    let result = run(&text.text());
    assert_eq!(result.metric("*", "recovery", "per_incident").value, 0.0);
}

/// Every key is overwritten during the fault and the TTL is one hour, so reads stay stale to the
/// end of every trial. The recovery time is right-censored at 35 s, so `recovery < 10s` fails and
/// `recovery < 1h` is inconclusive.
#[test]
fn censored_recovery_fails_only_shorter_threshold() {
    let text = scenario()
        .top_level("require = ['recovery < 10s', 'recovery < 1h']")
        .seed(13)
        .trials(10)
        .times("0s", "60s")
        .keys("count = 10")
        .replicas("here", "single = {}")
        .with("cache.edge.ttl = '1h'")
        .clients("users", "there", "arrivals.poisson = '20/s'")
        .clients(
            "writers",
            "here",
            "arrivals.bursts = { at = ['21s'], for = '1s', rate = '1000/s' }, mix.write = 1",
        )
        .table(
            "fault.cut",
            "what.link-slow = { from = 'here', to = 'there', added = '1ms' }, start = '20s', for = \
             '5s'",
        );

    let scenario = load(&text.text());
    let trials = lab::run_cases(&scenario);
    let results = experiment::ExperimentResults::new(&trials);
    let summary = &results.summary;
    let recovery = summary
        .find("store", "*", "recovery", "per_incident")
        .unwrap();
    assert_eq!(recovery.value, f64::INFINITY);
    // A recovery in the last tenth of the 35 calm seconds would be too late to confirm.
    assert_eq!(recovery.interval, Some((31.0, f64::INFINITY)));

    let verdicts: Vec<Status> = results.checks().map(|(_, check)| check.status).collect();
    assert_eq!(verdicts, [Status::Fail, Status::Inconclusive]);
}

/// A client reads once per second through a cache with a 10 s TTL. The origin fails at 100 s, just
/// before a refetch. Three fetches time out in a row. Each blocks five reads, which wait 5, 4, 3,
/// 2, and 1 s before falling back to the expired entry. The cache detects the fault at 115 s and
/// stops blocking, so the 300 reads wait 45 s in total.
///
/// A zero-TTL upper cache propagates the failure immediately and adds no delay.
#[test]
fn stale_if_error_skips_wait_after_outage_detection() {
    for fault in [
        "replica-down.namespaces = ['store']",
        "site-down.at = ['origin']",
        "partition.at = ['origin']",
        "link-down = { from = ['edge'], to = ['origin'], one_way = true }",
    ] {
        for upper in ["", ", upper = { ttl = '0s', at = ['edge'] }"] {
            let text = scenario()
                .top_level("start = 'cold'\nduration = '300s'")
                .replicas("origin", "single = {}")
                .with(&format!(
                    "cache = {{ edge = {{ ttl = '10s', stale_if_error = '1h' }}{upper} }}"
                ))
                .clients("readers", "edge", "arrivals.every = '1s'")
                .table(
                    "fault.down",
                    &format!("what.{fault}, start = '100s', for = '100s', detection_time = '15s'"),
                )
                .text();

            for execution in [Execution::Sequential, Execution::Partitioned] {
                let result = run_with_execution(execution, &text);
                let total_wait = result.read("latency", "mean").value * 300.0;
                assert!(
                    (total_wait - 45.0).abs() < 0.5,
                    "{fault}, {upper}: {total_wait} s"
                );
                assert_eq!(result.availability("read").value, 1.0, "{fault}, {upper}");
            }
        }
    }
}

/// Measures the stale-read rate at an edge cache that loses its links to two of three replicas.
fn stale_rate_with_links_down(cache_config: &str) -> f64 {
    let cut = "what.link-down = { from = 'edge', to = ['b', 'c'] }, start = '10s', for = '40s'";
    let text = scenario()
        .seed(3)
        .times("0s", "60s")
        .keys("count = 5")
        .network("rtt.constant = '10ms'")
        .replicas("a b c", "quorum = { r = 2, w = 2, coordinator.at = 'a' }")
        .with(&format!("cache.edge = {{ {cache_config} }}"))
        .table("fault.link", cut)
        .readers("edge", "20/s")
        .writers("a", "5/s");
    run(&text.text()).read("stale_rate", "rate").value
}

/// The edge is cut off from two of three replicas, but its coordinator at `a` can still reach them.
/// Fetches succeed, so `stale_if_error` should almost never serve an expired entry.
#[test]
fn stale_if_error_ignores_links_unused_by_coordinator() {
    let baseline = stale_rate_with_links_down("ttl = '1s'");
    let with_fallback = stale_rate_with_links_down("ttl = '1s', stale_if_error = '1h'");
    assert!((with_fallback - baseline).abs() < 0.01);
}
