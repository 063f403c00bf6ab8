//! Checks that potentially endless trials finish, hit a limit, or respond to cancellation.

use std::sync::atomic::{AtomicU32, Ordering};

use indoc::{formatdoc, indoc};
use snapbox::str;

use edgelag_experiment as experiment;
use edgelag_model::case::Case;
use edgelag_model::workload::OpKind;
use edgelag_sim::{Execution, TrialError, record_trial, record_trial_while, run_trial};
use edgelag_test_support::lab::{load, trial};
use edgelag_test_support::snapshot::assert_text;

/// Returns a fault table that partitions SIN for the first `duration` of the trial.
fn partition_fault(duration: &str) -> String {
    formatdoc! {"
        [fault.cut]
        what.partition.at = 'SIN'
        start = '0s'
        for = '{duration}'
    "}
}

/// A fault table that wipes SIN's disk 1 s into the trial.
const LOST_DISK: &str = indoc! {"
    [fault.disk]
    what.site-down = { at = 'SIN', disk = 'lost' }
    start = '1s'
    for = '1s'
"};

/// Builds a scenario in which clients in FRA write to three replicas.
fn write_scenario(policy: &str, clients: &str) -> String {
    formatdoc! {r#"
        trials = 1
        duration = "6s"
        locations.edges = ["FRA"]
        network.rtt.constant = "20ms"
        [namespace.kv]
        keys.count = 1
        replicas = ["FRA", "IAD", "SIN"]
        visibility.writes = 0
        {policy}
        [client.users]
        at = "FRA"
        namespace = "kv"
        arrivals.poisson = "20/s"
        mix.write = 1
        {clients}
    "#}
}

/// Heavy-tailed access latency delays some of the roughly 120 writes by a century. The trial must
/// order and replicate these stragglers as usual and still terminate.
#[test]
fn terminates_despite_century_late_writes() {
    let slow_access = r#"access.lognormal = { median = "3s", sigma = 10 }"#;
    for policy in [
        r#"replication.gossip.every = "200ms""#,
        r#"replication.quorum = { r = 1, w = 2, anti_entropy.every = "200ms", hints = {} }"#,
        r#"replication.primary-backup = { primary = "IAD", fan_out.pull = "700ms" }"#,
        "replication.quorum = { r = 1, w = 2 }\nconflicts.clock.skew.normal = \"1ms\"",
        "replication.quorum = { r = 1, w = 2 }\nconflicts.hybrid-clock.skew.normal = \"1ms\"",
    ] {
        let completed_writes = trial(&write_scenario(policy, slow_access)).namespaces[0]
            .all
            .op(OpKind::Write)
            .latency
            .count();
        assert!(completed_writes > 80, "{completed_writes}: {policy}");
    }
}

/// Asserts that the trial exceeds a 50,000-timer limit in every execution mode, and that the error
/// contains `help`.
#[track_caller]
fn assert_hits_timer_limit(help: &str, system: &str, faults: &str) {
    let scenario = load(&formatdoc! {"
        duration = '1000h'
        limits.timers = 50000
        network.rtt.constant = '20ms'
        [namespace.kv]
        keys.count = 1
        replicas = ['FRA', 'IAD', 'SIN']
        {system}
        [client.users]
        at = 'FRA'
        namespace = 'kv'
        arrivals.poisson = '1/h'
        mix = {{ read = 1, write = 1 }}
        {faults}
    "});
    let case = &scenario.cases[0];

    for result in [
        run_trial(case, 0, Execution::Partitioned, 2, &|_| true).map(drop),
        run_trial(case, 0, Execution::Sequential, 1, &|_| true).map(drop),
        record_trial(case, 0).map(drop),
    ] {
        let error = result.expect_err(system).to_string();
        assert!(error.contains(help), "{system}: {error}");
    }
}

/// Checks that each kind of periodic timer trips the timer limit. Without the limit, each would
/// fire at least 100,000 times.
#[test]
#[ignore = "slow"]
fn every_repeating_timer_is_limited() {
    let partition = partition_fault("1000h");
    for key in ["hints.retry", "anti_entropy.every"] {
        let system = format!("replication.quorum = {{ r = 1, w = 2, {key} = '1us' }}");
        let help = format!("lengthen `namespace.kv.replication.quorum.{key}`");
        assert_hits_timer_limit(&help, &system, &partition);
    }

    let help = "lengthen `namespace.kv.replication.gossip.every`";
    assert_hits_timer_limit(help, "replication.gossip.every = '100ns'", "");

    let quorum = "replication.quorum = { r = 1, w = 1 }";
    for tier in ["local", "edge"] {
        let system = format!("{quorum}\ncache.{tier} = {{ ttl = '1h', refresh_every = '1ms' }}");
        let help = format!("lengthen `namespace.kv.cache.{tier}.refresh_every`");
        assert_hits_timer_limit(&help, &system, "");
    }

    assert_hits_timer_limit("shorten the faults", quorum, &(partition + LOST_DISK));
}

/// Returns whether the first trial finishes with `limits.timers` set to `limit`.
fn finishes(case: &Case, limit: u64, execution: Execution, threads: usize) -> bool {
    let mut case = case.clone();
    case.plan.limits.timers = Some(limit);
    run_trial(&case, 0, execution, threads, &|_| true).is_ok()
}

/// Binary-searches for the smallest timer limit that sequential execution needs, then checks that
/// partitioned execution needs exactly the same. Work is partitioned by location, or by key if
/// there are faults. Every key partition simulates the same replica rebuild, whose timers must
/// count only once.
#[test]
fn timer_limit_is_independent_of_thread_count() {
    let quorum = "replication.quorum = { r = 1, w = 1 }";
    let refresh = "cache.edge = { ttl = '60s', refresh_every = '1s' }";
    let partition = partition_fault("10s");

    for system in [
        format!("{quorum}\n{refresh}"),
        format!("replication.gossip.every = '100ms'\n{refresh}"),
        format!("{quorum}\n{refresh}\n{partition}{LOST_DISK}"),
        format!("replication.quorum = {{ r = 1, w = 2, hints.retry = '1s' }}\n{partition}"),
    ] {
        let scenario = load(&formatdoc! {"
            duration = '20s'
            network.rtt.constant = '20ms'
            [client.users]
            at = ['FRA', 'IAD', 'NRT', 'LHR']
            namespace = 'kv'
            reads = '10/s'
            writes = '1/s'
            [namespace.kv]
            keys.count = 8
            replicas = ['FRA', 'IAD', 'SIN']
            {system}"});

        let case = &scenario.cases[0];
        let limits: Vec<u64> = (0..1 << 14).collect();
        let min_limit =
            limits.partition_point(|&limit| !finishes(case, limit, Execution::Sequential, 1));
        assert!(
            (1..limits.len()).contains(&min_limit),
            "{system}: {min_limit}"
        );

        for threads in [1, 2, 4] {
            let finishes_below =
                finishes(case, limits[min_limit - 1], Execution::Partitioned, threads);
            assert!(!finishes_below, "{system}: {threads} threads");

            let finishes_at_limit =
                finishes(case, limits[min_limit], Execution::Partitioned, threads);
            assert!(finishes_at_limit, "{system}: {threads} threads");
        }
    }
}

/// Without cancellation, recording 1,000 hours of closed-loop traffic would exhaust memory.
#[test]
fn recording_can_be_canceled() {
    let scenario = load(indoc! {"
        duration = '1000h'
        trials = 1
        namespace.kv = { keys.count = 1, replicas = ['FRA'], replication.single = {} }
        [client.users]
        at = 'FRA'
        namespace = 'kv'
        arrivals.closed = { clients = 1, think = '10ms' }"});

    let calls = AtomicU32::new(0);
    let should_continue = || calls.fetch_add(1, Ordering::Relaxed) < 3;
    let result = record_trial_while(&scenario.cases[0], 0, &should_continue);
    assert_eq!(result.err(), Some(TrialError::Canceled));
}

/// Each trial must abort after 5,000 operations: a 100,000 limit split across 2 cases × 10 trials.
#[test]
fn cases_share_operation_limit() {
    for cases in [
        "sweep.seed = [1, 2]",
        "variant = { a = {}, b.namespace.kv.keys.count = 2 }",
    ] {
        let scenario = load(&formatdoc! {"
            duration = '1h'
            trials = 10
            limits.operations = 100000
            {cases}
            namespace.kv = {{ keys.count = 1, replicas = ['FRA'], replication.single = {{}} }}
            [client.users]
            at = 'FRA'
            namespace = 'kv'
            arrivals.closed = {{ clients = 1, think = '1ns' }}"});

        for case in &scenario.cases {
            let result = run_trial(case, 0, Execution::Partitioned, 1, &|_| true);
            let error = result.map(drop).expect_err(cases).to_string();
            assert!(error.contains("more than 5000 operations"), "{error}");
        }
    }
}

/// A closed loop's operation count depends on latency, so the limit has to be enforced at run time.
#[test]
fn closed_loops_count_toward_operation_limit() {
    let scenario = load(indoc! {"
        trials = 10
        duration = '1h'
        limits.operations = 100000
        namespace.kv = { keys.count = 1, replicas = ['FRA'], replication.single = {} }
        [client.users]
        at = 'FRA'
        namespace = 'kv'
        arrivals.closed = { clients = 1, think = '1ns' }"});

    let Err(error) = experiment::run(&scenario.cases, 2, Execution::Partitioned, &|_| true) else {
        panic!("the run was not stopped")
    };
    assert_text(
        error.to_string(),
        str![[r#"
trial 0 was stopped at 0 s of simulated time: closed loops began more than 10000 operations, a trial's share of the limit
  = help: lengthen `think`, shorten the duration, or raise the limit: [limits] operations = …
"#]],
    );
}

/// Cancellation must work while a trial is only drawing random numbers, as with one write per
/// 100,000 operations or a single read-only key. Each run must call the progress callback at least
/// ten times and stop promptly once it returns `false`.
#[test]
fn long_random_generation_can_be_interrupted() {
    for clients in [
        "arrivals.poisson = \"10/s\"\nmix = { read = 0.99999, write = 0.00001 }",
        r#"arrivals.poisson = "0.8/s""#,
    ] {
        let scenario = load(&formatdoc! {r#"
            trials = 1
            duration = "1000000s"
            locations.edges = ["FRA"]
            [namespace.kv]
            keys.count = 1
            replicas = ["IAD"]
            replication.single = {{}}
            visibility.writes = 0
            [client.users]
            at = "FRA"
            namespace = "kv"
            {clients}
        "#});

        let calls = AtomicU32::new(0);
        let cancellations = AtomicU32::new(0);
        let on_progress = |_| {
            let should_continue = calls.fetch_add(1, Ordering::Relaxed) < 10;
            cancellations.fetch_add(u32::from(!should_continue), Ordering::Relaxed);
            should_continue
        };
        let _ = experiment::run(&scenario.cases, 1, Execution::Partitioned, &on_progress);
        let cancellations = cancellations.into_inner();
        assert!(
            (1..10).contains(&cancellations),
            "{cancellations}: {clients}"
        );
    }
}

/// The replicas get 120 writes in 6 s and need 30 s for each, so the last one waits for an hour.
/// Retrying each write every 100 ms until it's stored would take 120 × 1,800 s / 100 ms = 2 million
/// timers, 20 times the limit.
#[test]
fn writes_in_a_backlog_are_not_retried() {
    for policy in [
        "gossip.every = '100ms'",
        "gossip = { every = '100ms', direction = 'pull' }",
        "quorum = { r = 1, w = 1, anti_entropy.every = '100ms' }",
        "quorum = { r = 1, w = 1, hints.retry = '100ms' }",
    ] {
        let system = format!(
            "replication.{policy}\n\
             [site.slow]\nat = ['IAD', 'SIN']\nconcurrency = 1\nservice.write = '30s'"
        );
        let scenario = load(&write_scenario(&system, ""));
        assert!(
            finishes(&scenario.cases[0], 100_000, Execution::Sequential, 1),
            "{policy}"
        );
    }
}

/// FRA deletes the key at 1 s and forgets the tombstone at 2 s. SIN takes 5 s to store the delete, so
/// it still has the old value then, and gossips it back. FRA's reads are stale from about 2 s on.
#[test]
fn tombstone_expires_while_its_delete_is_in_a_backlog() {
    let scenario = load(indoc! {r#"
        trials = 1
        duration = "5s"
        start = "cold"
        network.rtt.constant = "20ms"
        site.slow = { at = "SIN", concurrency = 1, service.write = "5s" }
        client.users = { at = "FRA", reads = "100/s" }
        [client.cleaner]
        at = "FRA"
        arrivals.bursts = { at = ["1s"], for = "100ms", rate = "50/s" }
        mix.delete = 1
        [namespace.kv]
        keys = { count = 1, existing = 1 }
        replicas = ["FRA", "SIN"]
        replication.gossip = { every = "100ms", tombstones = "1s" }
    "#});

    let (_, history) = record_trial(&scenario.cases[0], 0).unwrap();
    let mut reads = history.records;
    reads.retain(|read| (2.5..5.0).contains(&read.started_at.as_secs_f64()));
    assert!(reads.len() > 200);
    assert!(reads.iter().all(|read| read.staleness().is_some()));
}
