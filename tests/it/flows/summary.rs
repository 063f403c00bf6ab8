//! Tests how flows appear in a run's summary and verdict.

use indoc::indoc;

use crate::edgelag::TestDir;
use crate::summaries::{cell, run_summary, setup};

/// A website with hourly deployments, where a stale cached page can reference deleted assets.
///
/// The page has a TTL of T = 600 s. Assets are uncached, and old versions are retained for R
/// seconds. Each edge sees λ = 0.1 visits/s, or 360 per hour, and a deployment breaks λ²(T − R)² /
/// (2(1 + λT)) of them. That gives a failure rate of 2.277e-7 (600 − R)². A run covers more than
/// 100 deployments.
const DEPLOYMENT: &str = r#"
trials = 10
duration = "13h"
[namespace.pages]
keys.count = 1
replicas = ["IAD"]
replication.single = {}
cache.edge.ttl = "10min"
[namespace.assets]
keys.count = 1
replicas = ["IAD"]
replication.single = {}
[client.deploy]
at = "IAD"
arrivals.every = "1h"
steps = [{ write = "assets" }, { write = "pages" }]
[client.visitors]
at = ["SJC", "FRA", "NRT"]
per_location = true
arrivals.poisson = "6/min"
steps = [{ read = "pages" }, { read = "assets", keep = "1min" }]
"#;

/// A signup flow that reads its own write from a lagging backup. The primary acknowledges the write
/// immediately, and Frankfurt receives it after 4.01 s of lag plus under 80 ms in transit.
const SIGNUP: &str = r#"
trials = 4
duration = "200s"
[namespace.db]
keys.count = 10_000
replicas = ["IAD", "FRA"]
[namespace.db.replication.primary-backup]
primary = "IAD"
mode = "asynchronous"
read_from = "nearest"
lag = "4.01s"
[client.signup]
at = "IAD"
arrivals.poisson = "1/s"
steps = [{ write = "db" }, { read = "db", at = "FRA", after = "200ms" }]
"#;

#[test]
fn unexercised_flows_do_not_pass() {
    let no_requirement = DEPLOYMENT.replace(r#"keep = "1min""#, r#"requires = "nothing""#);
    let no_deployments = DEPLOYMENT.replace(
        r#"arrivals.every = "1h""#,
        r#"arrivals.poisson = "0.000001/h""#,
    );

    for (scenario, code) in [(no_requirement, 2), (no_deployments, 3)] {
        let summary = run_summary(&scenario, "--trials 2", 0).to_text(&[]);
        assert!(!summary.contains("Failed flows"), "{summary}");
        TestDir::empty()
            .file("s.toml", &scenario)
            .edgelag("run s.toml --trials 2 --require flow_failures<1%")
            .run()
            .exits(code);
    }
}

/// Each flow counts as one write and three reads, all attributed to the location where the flow
/// starts.
#[test]
fn steps_add_operations_but_not_users() {
    let scenario = SIGNUP.replace(r#"at = "FRA", after"#, r#"keys = 3, at = "FRA", after"#);
    let summary = run_summary(&scenario, "", 0);

    assert!(setup(&summary, "Traffic").starts_with("3 reads/s · 1 write/s · from Washington · "));
    assert_eq!(
        setup(&summary, "Flow"),
        "signup: from Washington, write db, then read db in Frankfurt after 200 ms (3 keys)"
    );
}

/// A log-shipping scenario with correlated flow failures: a lag spike lasts for seconds and fails
/// every flow in that time.
///
/// Replay lag is log-normal with σ = ln 20 / 2.326, so 0.1% of flows see a lag above 0.1 s ×
/// exp(3.09 σ) = 5.35 s.
const LOG_SHIPPING: &str = r#"
require = ["flow_failures < 0.1%"]
trials = 5
warmup = "10s"
duration = "130s"
[namespace.db]
keys.count = 10_000
replicas = ["IAD", "FRA"]
[namespace.db.replication.primary-backup]
primary = "IAD"
read_from = "nearest"
fan_out = "log"
replay_lag = { p50 = "100ms", p99 = "2s" }
[client.users]
at = "IAD"
arrivals.poisson = "3/s"
steps = [{ write = "db" }, { read = "db", at = "FRA", after = "50ms" }]
"#;

/// The threshold check must report too few samples. Flows that hit the same lag spike count as one
/// sample, and passing a 0.1% threshold takes 3,000 samples (the rule of three). At 1 to 6 s per
/// sample, that means 25 to 150 trials, and the scenario has only 5.
#[test]
#[ignore = "slow"]
fn flows_within_lag_episode_are_correlated() {
    let dir = TestDir::empty().file("s.toml", LOG_SHIPPING);
    let _ = dir.edgelag("run s.toml -o out -q --set after=30s").run();
    assert!(dir.text("out/thresholds.csv").contains("too_few_samples"));
}

/// The summary must report the `users` group's flow failures even when many `editor` flows fail on
/// the Workers KV limit of one write per key per second.
#[test]
fn writer_errors_do_not_hide_reader_failures() {
    let scenario = r#"
extends = "cards/workers-kv.toml"
trials = 2
[client.editor]
at = "IAD"
arrivals.poisson = "3/s"
steps = [{ write = "kv", key = "product" }, { write = "kv", key = "index" }]
[client.users]
at = "edges"
per_location = true
arrivals.poisson = "0.5/s"
steps = [{ read = "kv", key = "index" }, { read = "kv", key = "product", by_version = true, keep = "1h" }]
"#;
    let summary = run_summary(scenario, "", 0);
    assert_eq!(
        cell(&summary, "Failed flows of editor", "Main cause"),
        "request error"
    );
    assert_ne!(cell(&summary, "Failed flows of users", ""), "");
}

#[test]
#[ignore = "slow"]
fn fault_phase_reports_its_own_failure_cause() {
    let fault = indoc! {r#"
        [fault.down]
        what.replica-down.namespaces = ["assets"]
        start = "2h"
        for = "10min""#};
    let lines = run_summary(&format!("{DEPLOYMENT}{fault}"), "", 0).lines;
    assert!(
        lines[1].starts_with("~100% of flows of deploy fail during the fault")
            && lines[1].ends_with("(cause: request error)"),
        "{lines:#?}"
    );
}

/// A 3 h run must detect the flow failures that begin when never-expiring pages outlive the 50 h
/// asset retention. That requires a 50 h warm-up.
#[test]
#[ignore = "slow"]
fn short_run_detects_failures_after_retention_ends() {
    let options = "--set ttl=never --set keep=50h --duration 3h --require flow_failures<50%";
    run_summary(DEPLOYMENT, options, 1);
}
