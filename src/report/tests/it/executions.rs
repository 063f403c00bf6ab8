//! Differential tests for sequential and partitioned execution. The two may differ in speed and
//! memory use, but their results must be byte-identical.

mod coverage;
mod settings;

use indoc::{formatdoc, indoc};
use serde_json::Value;

use edgelag_experiment as experiment;
use edgelag_report::{Bundle, Verbosity};
use edgelag_scenario::Scenario;
use edgelag_sim::Execution;
use edgelag_test_support::generator::Scenarios;
use edgelag_test_support::lab::load;

/// A run's result files, event count, and manifest (`run.json` with the `execution` field removed).
struct Output {
    files: Vec<(String, Vec<u8>)>,
    manifest: Value,
    events: u64,
}

fn run(scenario: &Scenario, execution: Execution, threads: usize) -> Output {
    let trials = experiment::run(&scenario.cases, threads, execution, &|_| true)
        .unwrap_or_else(|error| panic!("{error}"));
    let results = experiment::ExperimentResults::new(&trials);
    let bundle = Bundle::new(scenario, &results);

    let mut manifest = bundle.description(&scenario.cases);
    manifest["summary"] = serde_json::json!(bundle.summary(&bundle.decision(), Verbosity::Normal));
    for case in manifest["cases"].as_array_mut().expect("there are cases") {
        assert_eq!(case["execution"], execution.name());
        case.as_object_mut()
            .expect("a case is a table")
            .remove("execution");
    }

    let events = trials[0].trials.iter().map(|trial| trial.events).sum();
    Output {
        files: bundle.report().tables(),
        manifest,
        events,
    }
}

#[track_caller]
fn assert_same(first: &Output, second: &Output, context: &str) {
    assert_eq!(first.manifest, second.manifest, "{context}");
    for ((name, bytes), (_, other_bytes)) in first.files.iter().zip(&second.files) {
        assert!(bytes == other_bytes, "{name} differs: {context}");
    }
}

/// Each flash crowd keeps about 24 of the 44 servers busy (600/s × 40 ms), so requests queue only
/// under the combined load. Simulating each key on its own thread would miss that contention.
#[test]
fn keys_contend_for_shared_servers() {
    let text = indoc! {r#"
        trials = 1
        duration = "100s"
        namespace.kv = { keys.count = 2, replicas = ["FRA"], replication.single = {} }
        site.all = { at = "replicas", concurrency = 44, service.read = "40ms" }
        [client.users]
        at = "FRA"
        namespace = "kv"
        arrivals.poisson = "5/s"
        flash.one = { key = 0, start = "10s", for = "500ms", ramp = "0s", extra = "600/s" }
        flash.two = { key = 1, start = "10s", for = "500ms", ramp = "0s", extra = "600/s" }
    "#};

    let scenario = load(text);
    assert_same(
        &run(&scenario, Execution::Sequential, 1),
        &run(&scenario, Execution::Partitioned, 2),
        text,
    );
}

/// At 400,000 ops/s, some operations from one client group start in the same nanosecond. Both
/// execution modes must break the tie the same way: writes before reads.
#[test]
#[ignore = "slow"]
fn executions_agree_on_simultaneous_operations() {
    for seed in 1..=8 {
        let text = formatdoc! {r#"
            trials = 1
            seed = {seed}
            start = "cold"
            duration = "500ms"
            network.rtt.constant = "10ms"
            [namespace.kv]
            keys.count = 1
            replicas = ["FRA"]
            replication.single = {{}}
            cache.edge.ttl = "20us"
            visibility.writes = 0
            [client.users]
            at = "FRA"
            namespace = "kv"
            arrivals.poisson = "400000/s"
            mix = {{ read = 0.5, write = 0.5 }}
        "#};

        let scenario = load(&text);
        let sequential = run(&scenario, Execution::Sequential, 1);
        assert_same(
            &sequential,
            &run(&scenario, Execution::Partitioned, 1),
            &text,
        );
    }
}

/// Sequential and partitioned execution must produce the same responses, response times, and
/// counters.
#[test]
#[ignore = "slow"]
fn executions_produce_identical_output() {
    let mut events = 0;
    Scenarios::simultaneous_events().check(400, |sample| {
        let sequential = run(sample.scenario(), Execution::Sequential, 1);
        let partitioned = run(sample.scenario(), Execution::Partitioned, 1);
        assert_same(
            &sequential,
            &partitioned,
            "sequential and partitioned execution",
        );
        events += sequential.events;
    });
    assert!(events > 1_000_000, "{events} events are too few");
}

/// Splitting a single trial's locations across two threads must not change its results.
#[test]
#[ignore = "slow"]
fn intra_trial_parallelism_preserves_results() {
    Scenarios::simultaneous_events()
        .trials(1..=1)
        .check(60, |sample| {
            let single_threaded = run(sample.scenario(), Execution::Partitioned, 1);
            let parallel = run(sample.scenario(), Execution::Partitioned, 2);
            assert_same(&single_threaded, &parallel, "one and two threads");
        });
}
