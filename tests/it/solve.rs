//! Tests for solving for a setting with `--minimize` and `--maximize`. See `benches/audit/solve.py`
//! for randomized tests.

use indoc::indoc;

use edgelag::{Options, Status};
use edgelag_test_support::snapshot::{Transcript, stored};

use crate::edgelag::{CommandOutput, TestDir, run_and_interrupt};

/// A single cached key with 2 reads/s and 0.1 writes/s. The closed form in `sizing.rs` gives a
/// 15.63% stale rate for a 4 s TTL. Network latency is zero, so the TTL bounds staleness.
const TTL: &str = r#"network.rtt.constant = "0s"
[namespace.kv]
keys = 1
replicas = ["IAD"]
cache.edge.ttl = "60s"
[client.users]
at = "SIN"
reads = "2/s"
writes = "0.1/s"
"#;

/// A scenario whose offered load is 6 servers (600 reads/s × 10 ms).
const QUEUE: &str = r#"require = ["utilization < 70%"]
network.rtt.constant = "0s"
[namespace.kv]
keys = 100
replicas = ["IAD"]
concurrency = 20
service = "10ms"
[client.users]
at = "IAD"
reads = "600/s"
"#;

fn run(scenario: &str, options: &str) -> CommandOutput {
    let dir = TestDir::empty().file("s.toml", scenario);
    dir.edgelag(&format!("run s.toml {options}")).run()
}

/// Runs the search and returns the solution for each variant or sweep point.
fn solve(scenario: &str, options: &str) -> Vec<f64> {
    let results = run(scenario, &format!("{options} --format json"))
        .exits(0)
        .json();
    let solutions = results["solved"].as_array().unwrap().iter();
    solutions
        .map(|solution| solution["value"].as_f64().unwrap())
        .collect()
}

/// Extracts the headline as a single line.
fn summary(output: &CommandOutput) -> String {
    let text = output.stdout();
    let lines = text.lines().skip(2).take_while(|line| !line.is_empty());
    lines.map(str::trim).collect::<Vec<_>>().join(" ")
}

#[test]
#[ignore = "slow"]
fn max_ttl_matches_closed_form() {
    let ttl = solve(
        TTL,
        "--require stale_rate<15.63% --maximize ttl --effort 0.1",
    )[0];
    assert!((3.8..=4.08).contains(&ttl), "{ttl}");
}

#[test]
fn min_concurrency_is_exact() {
    let output = run(QUEUE, "--minimize concurrency").exits(0);
    let expected =
        "Lowest concurrency that passes: 9 With concurrency 8, utilization in Washington is 75%";
    assert!(
        summary(&output).starts_with(expected),
        "{}",
        output.stdout()
    );
}

/// At each sweep point, the solver must find a maximum of 70 reads/s per server (70% utilization).
#[test]
#[ignore = "slow"]
fn solves_each_sweep_point() {
    let factors = solve(
        QUEUE,
        "--maximize traffic --vary concurrency=5,20 --effort 0.1",
    );
    for (factor, servers) in factors.into_iter().zip([5.0, 20.0]) {
        let ratio = factor * 600.0 / (70.0 * servers);
        assert!((0.95..=1.005).contains(&ratio), "{servers}: {factor}");
    }
}

/// Checks that each variant gets its own server count. The load saturates 12 slow or 6 fast
/// servers, so a 70% utilization limit requires 18 or 9.
#[test]
fn solves_each_variant() {
    let variants = "[variant.slow]\nservice = '20ms'\n[variant.fast]\n";
    let solutions = solve(
        &format!("{QUEUE}{variants}"),
        "--minimize concurrency --trials 4",
    );
    assert_eq!(solutions, [18.0, 9.0]);
}

/// The shortest safe wait before reading is 2.05 s, the time for a write to reach FRA (2 s of
/// replication lag plus half an RTT). The one-day cache TTL must not add to it.
#[test]
#[ignore = "slow"]
fn min_wait_excludes_negative_cache_ttl() {
    let upload = r#"require = ["flow_failures < 1%"]
        minimize = "after"
        duration = "10min"
        network.rtt.constant = "100ms"
        [namespace.files]
        keys = { count = 10_000_000, existing = 0 }
        replicas = ["IAD", "FRA"]
        replication.primary-backup.lag = "2s"
        cache.edge.ttl = "1d"
        [client.upload]
        at = "IAD"
        arrivals.poisson = "1/s"
        steps = [{ write = "files" }, { read = "files", at = "FRA", after = "0s" }]
    "#;
    let wait = solve(upload, "--set start=cold")[0];
    assert!((2.05..2.1).contains(&wait), "{wait}");
}

#[test]
fn search_respects_preset_limits() {
    let on_preset = TTL.replace(
        "replicas = [\"IAD\"]\ncache.edge.ttl = \"60s\"",
        "system = 'workers-kv'",
    );
    let output = run(
        &on_preset,
        "--require stale_rate<1% --maximize ttl --trials 4 --duration 10min",
    );
    let summary = summary(&output.exits(1));
    assert!(
        summary.starts_with("FAIL: no tested value of TTL from 30 s to"),
        "{summary}"
    );
    assert!(summary.contains("the minimum is 30s"), "{summary}");
}

#[test]
fn search_reports_when_all_or_no_values_pass() {
    let options = "--minimize concurrency --trials 4 --require";
    let output = run(QUEUE, &format!("{options} read.p50<5ms")).exits(1);
    assert!(
        summary(&output).starts_with("FAIL: no tested value of concurrency"),
        "{}",
        output.stdout()
    );

    let output = run(QUEUE, "--maximize concurrency --trials 4").exits(0);
    assert!(
        summary(&output).starts_with("No limit found"),
        "{}",
        output.stdout()
    );
}

/// The search must solve for settings that the scenario leaves unset. An offered load of 6 needs 9
/// servers (67% utilization), and a backup with 3 s of lag needs a 3 s wait before the read.
#[test]
#[ignore = "slow"]
fn counts_and_durations_need_no_initial_guess() {
    assert_eq!(
        solve(
            &QUEUE.replace("concurrency = 20", ""),
            "--minimize concurrency"
        ),
        [9.0]
    );

    let scenario = indoc! {"
        require = ['flow_failures < 1%']
        network.rtt.constant = '0s'
        namespace.kv = { keys = 1000, replicas = ['IAD', 'FRA'], replication.primary-backup = { lag = '3s', read_from = 'random-backup' } }
        client.users = { at = 'FRA', arrivals.poisson = '1/s', steps = [{ write = 'kv' }, { read = 'kv' }] }"};
    let wait = solve(scenario, "--minimize steps.2.after")[0];
    assert!((3.0..=3.06).contains(&wait), "{wait}");
}

#[test]
fn rejects_invalid_searches() {
    let dir = TestDir::empty().file("s.toml", QUEUE);
    let mut messages = Transcript::default();
    for options in [
        "--minimize concurrency --set require=[]",
        "--minimize concurrency --vary concurrency=4,8",
        "--minimize timeout",
        "--minimize replicas",
        "--minimize seed",
        "--minimize concurrency --trials 4 --shard 1/2",
    ] {
        let output = dir.edgelag(&format!("run s.toml {options}")).run();
        output.exits(2).add_stderr_to(&mut messages, options);
    }
    messages.assert_eq(stored(
        "solve/questions_that_cannot_be_searched_are_refused",
    ));
}

#[test]
fn library_finds_same_solution() {
    let options = Options::new().minimize("concurrency").trials(4);
    let results = edgelag::run(QUEUE, &options).unwrap();

    let solution = &results.solved()[0];
    assert_eq!(solution.status, Status::Pass);
    assert_eq!(
        (solution.value, solution.next_value),
        (Some(9.0), Some(8.0))
    );
}

#[test]
#[ignore = "slow"]
fn interrupted_search_resumes_with_same_results() {
    let command = "run s.toml --require stale_rate<15.63% --maximize ttl --effort 0.1 -o";
    let dir = TestDir::empty().file("s.toml", TTL);
    dir.edgelag(&format!("{command} whole --threads 1"))
        .run()
        .exits(0);

    let resumed = || dir.edgelag(&format!("{command} resumed"));
    run_and_interrupt(resumed, "-INT", "rerun the command to resume");
    dir.edgelag("report resumed -o partial").run().exits(5);
    resumed().run().exits(0);
    assert!(dir.results("whole") == dir.results("resumed"));
}

/// The search must pick the AWS regions in the three client cities, the only placement that keeps
/// every read local.
#[test]
#[ignore = "slow"]
fn finds_best_placement_among_provider_regions() {
    let scenario = indoc! {r#"
        minimize = 'read{location="each"}.p50'
        duration = "20s"
        [namespace.kv]
        keys = 10
        replicas = { choose = 3, from = "aws" }
        replication = "multi-primary"
        [client.users]
        at = ["Sao Paulo", "Mumbai", "Sydney"]
        reads = "30/s"
    "#};

    let output = run(scenario, "").exits(0);
    assert!(
        output.stdout().contains("not exhaustive"),
        "{}",
        output.stdout()
    );
    let summary = summary(&output);
    for region in ["sa-east-1", "ap-south-1", "ap-southeast-2"] {
        assert_eq!(summary.matches(region).count(), 1, "{summary}");
    }
}

/// A utilization threshold must be rejected up front, since utilization is undefined without
/// `concurrency`.
#[test]
fn rejects_uncheckable_threshold_before_search() {
    let error = run(TTL, "--require utilization<80% --maximize traffic")
        .exits(2)
        .stderr();
    assert!(error.contains("can't check `utilization"), "{error}");
}
