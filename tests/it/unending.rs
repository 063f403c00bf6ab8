//! Trials that would run forever: they end, are stopped, or can be interrupted.

use std::sync::atomic::{AtomicU32, Ordering};

use indoc::{formatdoc, indoc};
use snapbox::str;

use edgelag_experiment as experiment;
use edgelag_model::case::Case;
use edgelag_model::workload::OpKind;
use edgelag_sim::{Execution, TrialError, record_trial, record_trial_while, run_trial};

use crate::edgelag::Folder;
use crate::lab::{load, trial};
use crate::snapshot::assert_text;

/// SIN is cut off from the start for this time.
fn cut_off(time: &str) -> String {
    formatdoc! {"
        [fault.cut]
        what.cut-off.at = 'SIN'
        at = '0s'
        for = '{time}'
    "}
}

/// SIN loses its disk after a second.
const LOST_DISK: &str = indoc! {"
    [fault.disk]
    what.site-down = { at = 'SIN', disk = 'lost' }
    at = '1s'
    for = '1s'
"};

/// One location writes to three replicas.
fn writes(policy: &str, clients: &str) -> String {
    formatdoc! {r#"
        trials = 1
        horizon = "6s"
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

/// Some of 120 clients have messages that travel for a century. Their writes are ordered and
/// propagated like others, and the trial ends.
#[test]
fn writes_may_come_a_century_after_the_horizon() {
    let late = r#"access.lognormal = { median = "3s", sigma = 10 }"#;
    for policy in [
        r#"replication.gossip.every = "200ms""#,
        r#"replication.quorum = { r = 1, w = 2, anti_entropy.every = "200ms", hints = {} }"#,
        r#"replication.primary-backup = { primary = "IAD", fan_out.pull = "700ms" }"#,
        "replication.quorum = { r = 1, w = 2 }\nconflicts.clock.skew.normal = \"1ms\"",
        "replication.quorum = { r = 1, w = 2 }\nconflicts.hybrid-clock.skew.normal = \"1ms\"",
    ] {
        let answered = trial(&writes(policy, late)).namespaces[0]
            .all
            .op(OpKind::Write)
            .latency
            .count();
        assert!(answered > 80, "{answered}: {policy}");
    }
}

/// Ten writes, whose hints are retried each nanosecond.
const ENDLESS_RETRIES: &str = r#"horizon = "10s"
locations.edges = ["FRA"]
network.rtt.constant = "10ms"
[namespace.kv]
keys.count = 1
replicas = ["FRA", "IAD", "SIN"]
replication.quorum = { r = 1, w = 2, hints = { after = "1s", retry = "1ns" } }
timeout = "1s"
[client.users]
at = "FRA"
namespace = "kv"
arrivals.poisson = "1/s"
mix = { write = 1 }
[fault.x]
what.cut-off.at = "SIN"
at = "0s"
for = "10s"
"#;

/// The default limit is 10,000,000, plus 10,000 for each of ten operations.
#[test]
fn endless_retries_are_an_error_that_names_their_key() {
    let folder = Folder::empty().file("s.toml", ENDLESS_RETRIES);

    for command in ["run s.toml", "why s.toml"] {
        let ran = folder.edgelag(command).cpu_limit(60).run();
        let said = ran.exits(2).stderr();
        let expected = "timers fired more than 10100000 times, most often to deliver hints in \
                        namespace `kv`\n  = help: lengthen \
                        `namespace.kv.replication.quorum.hints.retry`, or raise the limit: \
                        [limits] timers = …";
        assert!(said.contains(expected), "{command}: {said}");
    }
}

/// Asserts that a limit of 50,000 timers stops a trial in every execution, with this advice.
#[track_caller]
fn assert_stopped_with(remedy: &str, system: &str, faults: &str) {
    let scenario = load(&formatdoc! {"
        horizon = '1000h'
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
        run_trial(case, 0, Execution::Direct, 2, &|_| true).map(drop),
        run_trial(case, 0, Execution::General, 1, &|_| true).map(drop),
        record_trial(case, 0).map(drop),
    ] {
        let error = result.expect_err(system).to_string();
        assert!(error.contains(remedy), "{system}: {error}");
    }
}

/// Each timer that repeats fires at least 100,000 times here.
#[test]
fn every_repeating_timer_is_limited() {
    let cut_off = cut_off("1000h");
    for key in ["hints.retry", "anti_entropy.every"] {
        let system = format!("replication.quorum = {{ r = 1, w = 2, {key} = '1us' }}");
        let remedy = format!("lengthen `namespace.kv.replication.quorum.{key}`");
        assert_stopped_with(&remedy, &system, &cut_off);
    }

    let remedy = "lengthen `namespace.kv.replication.gossip.every`";
    assert_stopped_with(remedy, "replication.gossip.every = '100ns'", "");

    let quorum = "replication.quorum = { r = 1, w = 1 }";
    for tier in ["local", "edge"] {
        let system = format!("{quorum}\ncache.{tier} = {{ ttl = '1h', refresh_every = '1ms' }}");
        let remedy = format!("lengthen `namespace.kv.cache.{tier}.refresh_every`");
        assert_stopped_with(&remedy, &system, "");
    }

    assert_stopped_with("shorten the faults", quorum, &(cut_off + LOST_DISK));
}

/// Whether the first trial finishes within this limit of timers.
fn finishes(case: &Case, limit: u64, execution: Execution, threads: usize) -> bool {
    let mut case = case.clone();
    case.limits.timers = Some(limit);
    run_trial(&case, 0, execution, threads, &|_| true).is_ok()
}

/// The least limit that lets the general execution finish is also the least for the direct one,
/// whether its threads share locations or, with faults, keys. Every group of keys simulates the
/// same rebuild, which must count once.
#[test]
fn the_limit_of_timers_holds_for_a_trial_on_any_number_of_threads() {
    let quorum = "replication.quorum = { r = 1, w = 1 }";
    let refresh = "cache.edge = { ttl = '60s', refresh_every = '1s' }";
    let cut_off = cut_off("10s");

    for system in [
        format!("{quorum}\n{refresh}"),
        format!("replication.gossip.every = '100ms'\n{refresh}"),
        format!("{quorum}\n{refresh}\n{cut_off}{LOST_DISK}"),
        format!("replication.quorum = {{ r = 1, w = 2, hints.retry = '1s' }}\n{cut_off}"),
    ] {
        let scenario = load(&formatdoc! {"
            horizon = '20s'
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
        let least = limits.partition_point(|&limit| !finishes(case, limit, Execution::General, 1));
        assert!((1..limits.len()).contains(&least), "{system}: {least}");

        for threads in [1, 2, 4] {
            let below = finishes(case, limits[least - 1], Execution::Direct, threads);
            assert!(!below, "{system}: {threads} threads");

            let at_least = finishes(case, limits[least], Execution::Direct, threads);
            assert!(at_least, "{system}: {threads} threads");
        }
    }
}

/// A recording of 1,000 hours of a closed loop would not fit into any memory.
#[test]
fn a_recording_can_be_cancelled() {
    let scenario = load(indoc! {"
        horizon = '1000h'
        trials = 1
        namespace.kv = { keys.count = 1, replicas = ['FRA'], replication.single = {} }
        [client.users]
        at = 'FRA'
        namespace = 'kv'
        arrivals.closed = { clients = 1, think = '10ms' }"});

    let questions = AtomicU32::new(0);
    let is_wanted = || questions.fetch_add(1, Ordering::Relaxed) < 3;
    let result = record_trial_while(&scenario.cases[0], 0, &is_wanted);
    assert_eq!(result.err(), Some(TrialError::Cancelled));
}

/// By hand: 2 cases of 10 trials share 100,000 operations, so each trial has 5,000.
#[test]
fn all_cases_share_the_limit_of_operations() {
    for cases in [
        "sweep.seed = [1, 2]",
        "variant = { a = {}, b.namespace.kv.keys.count = 2 }",
    ] {
        let scenario = load(&formatdoc! {"
            horizon = '1h'
            trials = 10
            limits.operations = 100000
            {cases}
            namespace.kv = {{ keys.count = 1, replicas = ['FRA'], replication.single = {{}} }}
            [client.users]
            at = 'FRA'
            namespace = 'kv'
            arrivals.closed = {{ clients = 1, think = '1ns' }}"});

        for case in &scenario.cases {
            let result = run_trial(case, 0, Execution::Direct, 1, &|_| true);
            let error = result.map(drop).expect_err(cases).to_string();
            assert!(error.contains("more than 5000 operations"), "{error}");
        }
    }
}

/// How many operations a closed loop begins depends on latencies, so only its trial can tell.
#[test]
fn closed_loops_count_in_the_limit_of_operations() {
    let scenario = load(indoc! {"
        horizon = '1h'
        limits.operations = 100000
        namespace.kv = { keys.count = 1, replicas = ['FRA'], replication.single = {} }
        [client.users]
        at = 'FRA'
        namespace = 'kv'
        arrivals.closed = { clients = 1, think = '1ns' }"});

    let Err(error) = experiment::run(&scenario.cases, 2, Execution::Direct, &|_| true) else {
        panic!("the run was not stopped")
    };
    assert_text(
        error.to_string(),
        str![[r#"
trial 0 was stopped at 0 s of simulated time: closed loops began more than 10000 operations, a trial's share of the limit
  = help: lengthen `think`, shorten the horizon, or raise the limit: [limits] operations = …
"#]],
    );
}

/// By hand: the last minute has 3e9 operations, which are 833,400 a second over the hour.
/// A peak that is ten times as long exceeds the limit of 2e10 operations.
#[test]
fn a_late_peak_counts_in_the_size_of_a_run() {
    let text = r#"trials = 4
sample = "off"
horizon = "1h"
[namespace.kv]
keys.count = 100
replicas = ["IAD"]
replication.single = {}
[client.users]
at = "IAD"
namespace = "kv"
arrivals.poisson = "50/s"
[peak.sale]
at = "59min"
for = "1min"
factor = 1e6
"#;
    let folder = Folder::empty().file("s.toml", text);

    let check = folder.edgelag("check s.toml").run();
    let said = check.exits(0).stdout();
    assert!(said.contains("833,400 operations/s in total"), "{said}");

    let longer = "check s.toml --set peak.sale.at=50min --set peak.sale.for=10min";
    let said = folder.edgelag(longer).run().exits(2).stderr();
    assert!(
        said.contains("the run would have 1.2e11 operations"),
        "{said}"
    );
}

/// These scenarios only generate random numbers: reads of which one in 100,000 is a write, and
/// reads of one key. Each asks at least ten times whether to continue. After the first refusal, it
/// must end.
#[test]
fn long_random_generation_can_be_interrupted() {
    for clients in [
        "arrivals.poisson = \"10/s\"\nmix = { read = 0.99999, write = 0.00001 }",
        r#"arrivals.poisson = "0.8/s""#,
    ] {
        let scenario = load(&formatdoc! {r#"
            trials = 1
            horizon = "1000000s"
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

        let questions = AtomicU32::new(0);
        let refusals = AtomicU32::new(0);
        let on_progress = |_| {
            let continues = questions.fetch_add(1, Ordering::Relaxed) < 10;
            refusals.fetch_add(u32::from(!continues), Ordering::Relaxed);
            continues
        };
        let _ = experiment::run(&scenario.cases, 1, Execution::Direct, &on_progress);
        let refusals = refusals.into_inner();
        assert!((1..10).contains(&refusals), "{refusals}: {clients}");
    }
}

/// The means of random times are estimated once. When each use estimated them again, the check took
/// four minutes.
#[test]
fn thousands_of_client_populations_are_checked_quickly() {
    let edges: Vec<_> = edgelag_model::topology::names().take(16).collect();
    let access = r#"access.lognormal = { median = "0.2ms", sigma = 0.5 }"#;
    let clients: String = (0..1900)
        .map(|number| {
            formatdoc! {r#"
                [client.c{number}]
                at = "edges"
                namespace = "kv"
                arrivals.poisson = "1/s"
                mix = {{ read = 0.9, write = 0.1 }}
                {access}
            "#}
        })
        .collect();

    let scenario = formatdoc! {r#"
        trials = 1
        horizon = "20s"
        locations.edges = {edges:?}
        [namespace.kv]
        keys.count = 5
        replicas = ["FRA", "IAD", "SIN"]
        replication.quorum = {{ r = 2, w = 2 }}
        [site.s]
        at = "replicas"
        service.replica_read.lognormal = {{ median = "1us", sigma = 1 }}
        {clients}"#};

    Folder::empty()
        .file("s.toml", scenario)
        .edgelag("check s.toml")
        .cpu_limit(60)
        .run()
        .exits(0);
}

/// Only the first unknown names are compared with all known ones. Otherwise this took 18 s.
#[test]
fn many_unknown_locations_are_reported_quickly() {
    let mut clients = String::new();
    for client in 0..40 {
        let places: Vec<String> = (0..1900)
            .map(|place| format!("zz{}", client * 10_000 + place))
            .collect();
        clients += &formatdoc! {r#"
            [client.c{client}]
            at = {places:?}
            namespace = "kv"
            arrivals.poisson = "1/s"
            mix.read = 1
        "#};
    }

    let scenario = formatdoc! {r#"
        horizon = "1s"
        network.rtt.constant = "0s"
        [namespace.kv]
        keys.count = 5
        replicas = ["IAD"]
        replication.single = {{}}
        {clients}
    "#};

    let check = Folder::empty()
        .file("s.toml", scenario)
        .edgelag("check s.toml")
        .cpu_limit(25)
        .run();

    // Of 40 × 1900 errors, 20 are shown.
    let errors = check.exits(2).stderr();
    assert!(errors.ends_with("and 75980 more errors\n"), "{errors}");
}

/// 66,000 faults in a trial. Each is compared only with faults at similar times; comparing all
/// pairs took 16 s.
#[test]
fn time_grows_linearly_with_the_number_of_faults() {
    let own: String = (0..7).map(|at| format!("r{at} = {{}}\n")).collect();
    let replicas = ["r0", "r1", "r2", "r3", "r4", "r5", "r6"];
    let scenario = formatdoc! {r#"
        trials = 1
        warmup = "30min"
        horizon = "50h"
        network.rtt.constant = "0s"
        [locations.own]
        here = {{}}
        {own}[namespace.kv]
        keys.count = 1
        replicas = {replicas:?}
        replication.quorum = {{ r = 4, w = 1, coordinator = "local" }}
        visibility.writes = 0
        timeout = "1us"
        [client.users]
        at = "here"
        namespace = "kv"
        arrivals.poisson = "0.1/s"
        [fault.down]
        what.site-down.at = {replicas:?}
        each = true
        rate = "3.16/min"
        for.exponential.mean = "1s"
    "#};

    Folder::empty()
        .file("s.toml", scenario)
        .edgelag("run s.toml")
        .cpu_limit(20)
        .run()
        .exits(0);
}
