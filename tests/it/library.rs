//! Tests the public API as a downstream crate would, using the exports at the `edgelag` crate root.

use std::sync::atomic::{AtomicU32, Ordering};

use indoc::{formatdoc, indoc};
use snapbox::str;

use edgelag::{Error, Estimate, Metric, Op, Options, Results, Stage, Stat, Status, run};
use edgelag_test_support::fixtures::flows::CACHED_SITE;
use edgelag_test_support::lab::assert_near;
use edgelag_test_support::snapshot::assert_text;

use crate::edgelag::TestDir;

const SCENARIO: &str = r#"
title = "Two readers"
duration = "60s"
trials = 3
require = ['stale_rate{op="read"} < 90%']

[namespace.settings]
keys.count = 10
replicas = ["FRA"]
replication.quorum = { r = 1, w = 1 }
cache.edge.ttl = "5s"

[client.users]
at = ["FRA", "SIN"]
per_location = true
namespace = "settings"
arrivals.poisson = "10/s"
mix = { read = 0.9, write = 0.1 }
"#;

fn results(options: &Options) -> Results {
    run(SCENARIO, options).unwrap_or_else(|error| panic!("{error}"))
}

/// Asserts that the library and `edgelag run` produce byte-identical JSON and result files for the
/// scenario `text`.
fn assert_matches_cli(text: &str) {
    let dir = TestDir::empty().file("small.toml", text);
    let args = "run small.toml --seed 3 --set namespace.settings.cache.edge.ttl=2s --format json \
                --out out";
    let stdout = dir.edgelag(args).run().exits(0).stdout();
    let options = Options::new()
        .name("small")
        .seed(3)
        .set("namespace.settings.cache.edge.ttl=2s");
    let results = run(text, &options).unwrap_or_else(|error| panic!("{error}"));

    assert_eq!(
        serde_json::to_string_pretty(&results).unwrap() + "\n",
        stdout
    );

    let mut names: Vec<&str> = results.files().map(|(name, _)| name).collect();
    names.sort_unstable();
    let mut cli_names = dir.file_names("out");
    cli_names.retain(|name| !name.starts_with('.') && !name.ends_with(".trials"));
    assert_eq!(names, cli_names);

    for (name, content) in results.files() {
        assert!(
            content == dir.bytes(&format!("out/{name}")),
            "{name} differs"
        );
    }
}

#[test]
#[ignore = "slow"]
fn library_output_matches_cli() {
    assert_matches_cli(SCENARIO);
    assert_matches_cli(&formatdoc! {r#"
        {SCENARIO}
        [sweep]
        "namespace.settings.keys.count" = [1, 10]
    "#});

    let variants = indoc! {r#"
        [variant.one]
        "namespace.settings.keys.count" = 1
        [variant.ten]
    "#};
    assert_matches_cli(&format!("{SCENARIO}\n{variants}"));
    assert_matches_cli(&formatdoc! {r#"
        minimize = "stale_rate"
        {SCENARIO}
        [sweep]
        "namespace.settings.keys.count" = [1, 10]
    "#});
}

#[track_caller]
fn error_message(estimate: Result<Estimate, Error>) -> String {
    estimate.unwrap_err().to_string()
}

#[test]
fn query_returns_one_estimate_or_descriptive_error() {
    let results = results(&Options::new().threads(1));
    let stale = results.metric(Metric::StaleRate);
    let everywhere = stale.clone().op(Op::Read).estimate().unwrap();
    let in_singapore = stale
        .clone()
        .op(Op::Read)
        .at("SIN")
        .in_namespace("settings")
        .in_case("")
        .estimate()
        .unwrap();

    assert_eq!(everywhere.location.as_str(), "*");
    assert_eq!(in_singapore.location.as_str(), "SIN");
    let (low, high) = in_singapore.interval().unwrap();
    assert!(low < in_singapore.value && in_singapore.value < high);
    assert!(in_singapore.to_string().contains('–'), "{in_singapore}");

    let expected_error = "the results have no estimate of `stale_rate` for the location `FRB`";
    assert_eq!(error_message(stale.at("FRB").estimate()), expected_error);

    let latency = results.metric(Metric::Latency).stat(Stat::P99);
    assert_eq!(latency.estimates().len(), 2);
    assert_eq!(
        error_message(latency.estimate()),
        "2 estimates of `latency` match; select one with `op`"
    );
    assert_eq!(
        error_message(results.metric(Metric::Cost).estimate()),
        "the results have no estimate of `cost`"
    );
}

fn fault(name: &str, at: &str) -> String {
    formatdoc! {r#"
        [fault.{name}]
        what.partition.at = ["SIN"]
        start = "{at}"
        for = "10s"
    "#}
}

/// Finds the global read p99 for `phase` by scanning all estimates, as a cross-check on the query
/// API.
fn scan_read_p99(results: &Results, phase: &str) -> Estimate {
    results
        .estimates()
        .filter(|row| row.phase == phase && row.location == "*")
        .find(|row| row.metric == "latency" && row.op == "read" && row.stat == "p99")
        .unwrap()
}

/// A phase query must return the estimate that `summary.csv` lists for that phase.
#[test]
fn query_selects_phase() {
    let one_fault = format!("{SCENARIO}{}", fault("first", "40s"));
    let two_faults = format!("{one_fault}{}", fault("second", "70s"));

    // Extend the 60 s scenario to cover the second fault.
    let options = Options::new().duration("90s");
    for (text, incident, column) in [
        (&one_fault, "first", "during"),
        (&two_faults, "second", "during:second"),
    ] {
        let results = run(text, &options).unwrap_or_else(|error| panic!("{error}"));
        let latency = results.metric(Metric::Latency).op(Op::Read).stat(Stat::P99);
        let worst = latency.estimate().unwrap();
        assert_eq!(worst, scan_read_p99(&results, &worst.phase));
        assert_eq!(results.get("read.p99").unwrap(), [worst]);

        let before = latency.clone().phase(Stage::Before);
        assert_eq!(
            before.estimate().unwrap(),
            scan_read_p99(&results, "before")
        );
        let during = latency.clone().phase_of(Stage::During, incident);
        assert_eq!(during.estimate().unwrap(), scan_read_p99(&results, column));

        let unknown = latency.phase_of(Stage::After, "third").estimate();
        assert_eq!(
            error_message(unknown),
            "the results have no estimate of `latency` for the phase `after:third`"
        );
    }
}

#[test]
fn results_expose_threshold_checks() {
    let results = results(&Options::new());
    assert_eq!(results.status(), Some(Status::Pass));
    assert_eq!(
        results
            .thresholds()
            .map(|threshold| threshold.threshold)
            .collect::<Vec<_>>(),
        [r#"stale_rate{op="read"} < 90%"#]
    );
}

#[test]
fn errors_quote_scenario() {
    let error = run(
        &format!("warmup = 5\n{SCENARIO}"),
        &Options::new().name("mine"),
    )
    .unwrap_err();
    let Error::Scenario(scenario_error) = &error else {
        panic!("{error}");
    };
    let diagnostic = &scenario_error.diagnostics[0];
    let position = format!(
        "{}:{}:{}",
        diagnostic.source, diagnostic.line, diagnostic.column
    );
    assert!(error.to_string().contains(&position), "{position}: {error}");
    assert_text(
        error.to_string(),
        str![[r#"
error: `5` has no unit
 --> mine.toml:1:10
  |
1 | warmup = 5
  |          ^ the value of `warmup`
  |
  = help: use "5s", or a time with a unit, such as "250ms", "60s" or "1h30m"

"#]],
    );

    let error = run(SCENARIO, &Options::new().set(r#"duraton="1s""#)).unwrap_err();
    assert_text(
        error.to_string(),
        str![[r#"
error: the scenario has no key `duraton`
 --> --set:1:1
  |
1 | duraton="1s"
  | ^^^^^^^
  |
  = help: did you mean `duration`?

"#]],
    );
}

#[test]
fn progress_callback_can_stop_run() {
    let calls = AtomicU32::new(0);
    let stop = |_| {
        calls.fetch_add(1, Ordering::Relaxed);
        false
    };
    assert_eq!(
        run(SCENARIO, &Options::new().on_progress(stop)).unwrap_err(),
        Error::Stopped
    );
    assert_eq!(calls.into_inner(), 1);
    let results = results(
        &Options::new()
            .threads(1)
            .on_progress(|progress| progress < 0.5),
    );
    assert!(results.is_partial());
}

#[test]
fn caller_provides_files() {
    let text = SCENARIO.replace(
        "[namespace",
        "[network]\nrtt.matrix = \"rtt.csv\"\n[namespace",
    );
    let error = run(&text, &Options::new()).unwrap_err();
    assert_text(
        error.to_string(),
        str![[r#"
error: cannot read `rtt.csv`: no such file is provided
 --> scenario.toml:8:1
  |
8 | rtt.matrix = "rtt.csv"
  | ^^^

"#]],
    );

    let matrix = "from,to,rtt_ms\nFRA,SIN,160\n";
    run(&text, &Options::new().file("rtt.csv", matrix)).unwrap();
    run(&text, &Options::new().read_files(|_| Ok(matrix.into()))).unwrap();
}

/// Public types must be thread-safe so that callers can run scenarios on their own threads.
#[test]
fn public_types_are_send_and_sync() {
    fn assert_send_sync<T: Send + Sync + 'static>() {}
    assert_send_sync::<Results>();
    assert_send_sync::<Options>();
    assert_send_sync::<Error>();
}

#[test]
fn query_selects_flow_by_client() {
    let results = run(CACHED_SITE, &Options::new().threads(1)).unwrap();
    let times = results.metric(Metric::FlowTime);

    assert_near(
        times.clone().client("deploy").estimate().unwrap().value,
        5.0,
    );
    assert_eq!(times.estimate().unwrap().namespace, "client.visitors");
}
