//! The executions differ only in time and memory, not in any byte of the results.

mod settings;

use indoc::{formatdoc, indoc};
use serde_json::Value;

use edgelag_experiment as experiment;
use edgelag_report::{Bundle, Extent};
use edgelag_scenario::Scenario;
use edgelag_sim::Execution;
use edgelag_test_support::generator::Scenarios;
use edgelag_test_support::lab::load;

/// All result files: tables, charts, and `run.json` without what describes the execution.
struct Output {
    files: Vec<(String, Vec<u8>)>,
    manifest: Value,
    events: u64,
}

fn run(scenario: &Scenario, execution: Execution, threads: usize) -> Output {
    let outcomes = experiment::run(&scenario.cases, threads, execution, &|_| true)
        .unwrap_or_else(|why| panic!("{why}"));
    let results = experiment::Results::new(&outcomes);
    let bundle = Bundle::new(scenario, &results);

    let mut manifest = bundle.description(&scenario.cases);
    manifest["summary"] = serde_json::json!(bundle.summary(&bundle.decision(), Extent::Usual));
    for case in manifest["cases"].as_array_mut().expect("there are cases") {
        assert_eq!(case["execution"], execution.name());
        case.as_object_mut()
            .expect("a case is a table")
            .remove("execution");
    }

    let events = outcomes[0].trials.iter().map(|trial| trial.events).sum();
    Output {
        files: bundle.report().tables(),
        manifest,
        events,
    }
}

#[track_caller]
fn assert_same(first: &Output, second: &Output, what: &str) {
    assert_eq!(first.manifest, second.manifest, "{what}");
    for ((name, bytes), (_, other_bytes)) in first.files.iter().zip(&second.files) {
        assert!(bytes == other_bytes, "{name} differs: {what}");
    }
}

/// Each of two crowds needs about 24 of the 44 servers. Only together they make requests wait,
/// which separate threads for their keys would miss.
#[test]
fn all_keys_share_the_servers() {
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
        &run(&scenario, Execution::General, 1),
        &run(&scenario, Execution::Direct, 2),
        text,
    );
}

/// So many operations that some of the same clients begin in the same nanosecond: writes before
/// reads.
#[test]
#[ignore = "slow"]
fn executions_agree_on_operations_of_one_instant() {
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
        let general = run(&scenario, Execution::General, 1);
        assert_same(&general, &run(&scenario, Execution::Direct, 1), &text);
    }
}

/// Every operation gets the same response at the same time, and all counts are equal.
#[test]
#[ignore = "slow"]
fn both_executions_give_the_same_bytes() {
    let mut events = 0;
    Scenarios::simultaneous_events().check(400, |sample| {
        let general = run(sample.scenario(), Execution::General, 1);
        let direct = run(sample.scenario(), Execution::Direct, 1);
        assert_same(&general, &direct, "general and direct execution");
        events += general.events;
    });
    assert!(events > 1_000_000, "{events} events are too few");
}

/// One trial on two threads, which divide the locations.
#[test]
#[ignore = "slow"]
fn results_do_not_depend_on_threads_within_a_trial() {
    Scenarios::simultaneous_events()
        .trials(1..=1)
        .check(60, |sample| {
            let alone = run(sample.scenario(), Execution::Direct, 1);
            let parallel = run(sample.scenario(), Execution::Direct, 2);
            assert_same(&alone, &parallel, "one and two threads");
        });
}
