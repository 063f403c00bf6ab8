//! With `isolated_writes`, the simulator samples each write's time to visibility directly from the
//! delay distributions and the policy. These tests check that shortcut against closed forms and a
//! full simulation of widely spaced writes.

use std::sync::Mutex;

use indoc::formatdoc;

use edgelag_sim::{Execution, run_trial};
use edgelag_test_support::lab::{CaseResult, TRIALS, agrees, load, run, standard_error};

/// Builds a scenario with writers at three locations, two of which host replicas. Each write
/// finishes propagating long before the next one starts.
fn scenario_toml(replication: &str, isolated_writes: u64) -> String {
    format!(
        r#"
        seed = 33
        trials = {TRIALS}
        duration = "50000s"
        [network]
        rtt.geo = {{ profile = "backbone" }}
        jitter.exponential.mean = "30ms"
        [[network.link]]
        to = "FRA"
        legs.write_request.mixture = [
            {{ weight = 2, of.pareto = {{ min = "20ms", shape = 3 }} }},
            {{ weight = 1, of.exponential.mean = "90ms" }},
        ]
        [namespace.kv]
        keys.count = 1
        replicas = ["IAD", "FRA", "SIN"]
        replication.{replication}
        [namespace.kv.visibility]
        delays = ["0s", "10ms", "30ms", "80ms", "200ms"]
        from = ["LHR", "IAD", "NRT"]
        writes = 1
        isolated_writes = {isolated_writes}
        [client.writers]
        at = ["GRU", "SIN"]
        per_location = true
        namespace = "kv"
        arrivals.every = "100s"
        mix = {{ read = 1, write = 2, delete = 1 }}
        [client.updaters]
        at = "FRA"
        namespace = "kv"
        arrivals.every = "25s"
        mix = {{ update = 1 }}
        "#
    )
}

const POLICIES: [&str; 13] = [
    "quorum = { r = 1, w = 1 }",
    "quorum = { r = 2, w = 1 }",
    "quorum = { r = 1, w = 2, coordinator = 'local' }",
    "quorum = { r = 1, w = 1, reads_to = 'nearest' }",
    "quorum = { r = 2, w = 1, coordinator = 'local', reads_to = 'random' }",
    "quorum = { r = 1, w = 2, coordinator = { at = 'SIN' } }",
    "primary-backup = { primary = 'FRA', mode = 'asynchronous' }",
    "primary-backup = { primary = 'FRA', mode = { semi-synchronous = 1 } }",
    "primary-backup = { primary = 'SIN', mode = 'synchronous' }",
    "primary-backup = { primary = 'SIN', read_from = 'primary' }",
    "stores = { ack = 'first', read = 'race' }",
    "stores = { ack = { k = 2 }, read = 'nearest' }",
    "stores = { ack = 'first', read = 'nearest', repair = { missed = 0.2, \
     after.exponential.mean = '200ms' } }",
];

/// Counts the sampled reads across all trials.
fn sample_count(result: &CaseResult) -> u64 {
    result
        .per_trial(|counters| {
            counters.time_to_visibility.at_once + counters.time_to_visibility.later.count()
        })
        .sum()
}

/// Checks that writes simulated in isolation become visible as fast as those in a full simulation.
#[test]
#[ignore = "slow"]
fn isolated_writes_match_tracked_writes() {
    for replication in POLICIES {
        let tracked = run(&scenario_toml(replication, 0));
        let isolated = run(&scenario_toml(replication, 25_000));
        assert!(sample_count(&tracked) > 100_000);
        assert_eq!(sample_count(&isolated), 25_000 * u64::from(TRIALS));

        for seconds in [0.0, 0.01, 0.03, 0.08, 0.2] {
            let expected = tracked.fresh_at("threshold", "*", seconds);
            let actual = isolated.fresh_at("threshold", "*", seconds);
            let difference = (expected.value - actual.value).abs();
            let error = standard_error(&expected).hypot(standard_error(&actual));

            let comparison = format!(
                "{replication} at {seconds} s: {} for {}, z = {:.2}",
                actual.value,
                expected.value,
                difference / error
            );
            println!("{comparison}");
            assert!(difference <= 4.0 * error, "{comparison}");
        }
    }
}

/// Checks that a trial keeps reporting progress while it samples isolated writes, which takes most
/// of its run time here.
#[test]
fn sampling_reports_progress() {
    let scenario = load(&scenario_toml(POLICIES[0], 1_000_000));
    let increments = Mutex::new(Vec::new());
    let on_progress = |increment| {
        increments.lock().expect("nobody panics").push(increment);
        true
    };
    assert!(
        run_trial(
            &scenario.cases[0],
            0,
            Execution::Sequential,
            1,
            &on_progress
        )
        .is_ok()
    );

    let increments = increments.into_inner().expect("nobody panics");
    assert!(
        increments.len() > 50 && increments.iter().all(|&increment| increment >= 0.0),
        "{increments:?}"
    );
    assert!(
        (increments.iter().sum::<f64>() - 1.0).abs() < 0.02,
        "{increments:?}"
    );
}

#[test]
fn sampling_can_be_interrupted() {
    let scenario = load(&scenario_toml(POLICIES[0], 900_000_000));
    let progress = Mutex::new(0.0);
    let stop_early = |increment: f64| {
        let mut progress = progress.lock().expect("nobody panics");
        *progress += increment;
        *progress < 0.001
    };

    let trial = run_trial(&scenario.cases[0], 0, Execution::Sequential, 1, &stop_early);
    assert!(trial.is_err());
}

/// Replica `slow` commits writes instantly but takes 1 s to answer reads. Replica `late` answers
/// instantly but receives writes after 70.03 ms. Reads must become fresh exactly 70.03 ms after a
/// commit, even though histogram buckets are up to 0.1% wide.
#[test]
fn counts_are_exact_at_configured_delays() {
    let result = run(r#"
        trials = 2
        duration = "10s"
        locations.own = { here = {}, slow = {}, late = {} }
        [network]
        rtt.constant = "0s"
        [[network.link]]
        from = "here"
        to = "slow"
        legs = { read_request = "1s", write_request = "0s" }
        [[network.link]]
        from = "here"
        to = "late"
        legs = { read_request = "0s", write_request = "70.03ms" }
        [namespace.kv]
        keys.count = 1
        replicas = ["slow", "late"]
        replication.quorum = { r = 1, w = 1, coordinator = "local" }
        visibility = { delays = ["69ms", "70ms", "70.02ms", "70.03ms", "71ms"], writes = 0, isolated_writes = 1000 }
        [client.users]
        at = "here"
        namespace = "kv"
        arrivals.poisson = "1/s"
        mix = { read = 1, write = 1 }
        "#);

    let fresh = [0.069, 0.07, 0.070_02, 0.070_03, 0.071]
        .map(|at| result.fresh_at("threshold", "*", at).value);
    assert_eq!(fresh, [0.0, 0.0, 0.0, 1.0, 1.0]);

    // With zero fresh reads in 2,000 independent samples, the 95% upper bound is 1 − 0.05^(1/2000).
    let (low, high) = result
        .fresh_at("threshold", "*", 0.07)
        .interval
        .expect("there are two trials");
    assert!(
        low == 0.0 && (high / 0.001_496_7 - 1.0).abs() < 0.01,
        "{high}"
    );

    let curve = result
        .curves
        .visibility
        .iter()
        .filter(|point| point.source == "threshold");
    assert!(curve.clone().count() > 5);

    for point in curve {
        assert_eq!(point.fresh.value == 1.0, point.at >= 0.070_03, "{point:?}");
    }
}

/// A request and its response each take half of the same sampled RTT. Let that one-way delay be
/// exponential with mean 1, so the minimum over two replicas has mean 1/2. Call that minimum X for
/// the write and Y for the read.
///
/// The write commits at 2X and reaches the slower replica at X + E, where E is exponential with
/// mean 1. The read is stale if that replica responds first (probability 1/2) and E > X + Y, which
/// gives 1/2 · (2/3)² = 2/9.
#[test]
fn isolated_writes_use_measured_rtts() {
    let round_trip = "{ exponential.mean = '80ms' }";
    let result = run(&formatdoc! {"
        seed = 3
        trials = {TRIALS}
        duration = '1s'
        locations.own = {{ hub = {{}}, a = {{}}, b = {{}} }}
        network.rtt.between = {{ hub = {{ a = {round_trip}, b = {round_trip} }}, a.b = '1ms' }}
        [namespace.kv]
        keys.count = 1
        replicas = ['a', 'b']
        replication.quorum = {{ r = 1, w = 1, coordinator = 'local' }}
        visibility = {{ delays = ['0s'], writes = 0, isolated_writes = 5_000 }}
        [client.users]
        at = 'hub'
        namespace = 'kv'
        arrivals.every = '1s'
        mix = {{ read = 1, write = 1 }}
    "});

    let fresh = result.fresh_at("threshold", "*", 0.0);
    agrees("fresh at the commit", fresh, 7.0 / 9.0);
}
