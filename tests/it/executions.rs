//! The executions differ only in time and memory, not in any byte of the results.

mod settings;
mod shortcuts;

use indoc::{formatdoc, indoc};
use serde_json::Value;

use edgelag_experiment as experiment;
use edgelag_report::{Bundle, Extent};
use edgelag_scenario::Scenario;
use edgelag_sim::Execution;
use edgelag_sim::inspect::run_by_location;

use crate::edgelag::Folder;
use crate::generator::Scenarios;
use crate::lab::{load, without_events};
use crate::repository::has_extension;

/// All result files: tables, charts, and `run.json` without what describes the execution.
struct Output {
    files: Vec<(String, Vec<u8>)>,
    manifest: Value,
    events: u64,
}

fn run(scenario: &Scenario, execution: Execution, threads: usize) -> Output {
    let outcomes = experiment::run(&scenario.cases, threads, execution, &|_| true)
        .unwrap_or_else(|why| panic!("{why}"));
    let results = experiment::Results::of(&outcomes);
    let bundle = Bundle::new(scenario, &results);

    let mut manifest = bundle.description(&scenario.cases);
    manifest["answer"] = serde_json::json!(bundle.answer(&bundle.decision(), Extent::Usual));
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
        horizon = "100s"
        namespace.kv = { keys.count = 2, replicas = ["FRA"], replication.single = {} }
        site.all = { at = "replicas", servers = 44, service.replica_read = "40ms" }
        [client.users]
        at = "FRA"
        namespace = "kv"
        arrivals.poisson = "5/s"
        flash.one = { key = 0, at = "10s", for = "500ms", ramp = "0s", extra = "600/s" }
        flash.two = { key = 1, at = "10s", for = "500ms", ramp = "0s", extra = "600/s" }
    "#};

    let scenario = load(text);
    assert_same(
        &run(&scenario, Execution::General, 1),
        &run(&scenario, Execution::Direct, 2),
        text,
    );
}

/// About ten reads of a location are in progress when it goes down. All fail at once, and the
/// budget allows ten retries, so their order decides which reads are retried.
#[test]
fn executions_agree_on_who_may_retry() {
    let text = indoc! {r#"
        trials = 10
        seed = 1
        horizon = "20s"
        [namespace.kv]
        keys.count = 15
        replicas = ["FRA"]
        replication.single = {}
        [client.users]
        at = ["FRA", "SIN", "SJC"]
        namespace = "kv"
        arrivals.poisson = "60/s"
        retries = { backoff = "100ms", budget = "10%" }
        [fault.some]
        what.site-down = { at = "SJC", clients = "next-nearest" }
        rate = "600/h"
        for = "2s"
        noticed_after = "0s"
    "#};

    settings::assert_executions_agree(&load(text).cases[0]);
}

/// So many operations that some of the same clients begin in the same nanosecond: writes before
/// reads.
#[test]
fn executions_agree_on_operations_of_one_instant() {
    for seed in 1..=8 {
        let text = formatdoc! {r#"
            trials = 1
            seed = {seed}
            start = "cold"
            horizon = "500ms"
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

/// Every operation gets the same answer at the same time, and all counts are equal.
#[test]
#[ignore = "slow: 30 s"]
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
fn results_do_not_depend_on_threads_within_a_trial() {
    Scenarios::simultaneous_events()
        .trials(1..=1)
        .check(60, |sample| {
            let alone = run(sample.scenario(), Execution::Direct, 1);
            let parallel = run(sample.scenario(), Execution::Direct, 2);
            assert_same(&alone, &parallel, "one and two threads");
        });
}

/// What the manifest says about the case of the small scenario.
fn case_in_manifest(options: &str) -> Value {
    let folder = Folder::with_small();
    let command = format!("run small.toml --quiet --out out {options}");
    folder.edgelag(&command).run().exits(0);
    folder.json("out/run.json")["cases"][0].clone()
}

/// The manifest states the execution of each case.
#[test]
fn the_manifest_names_the_execution() {
    let usual = case_in_manifest("");
    assert_eq!(usual["execution"], "direct");

    let general = case_in_manifest("--execution general");
    assert_eq!(general["execution"], "general");
}

/// Eight cities. The most popular key is written about 200 times a second, and every write is
/// sampled for the ten seconds in which caches serve older versions. This takes a second or two;
/// checking all of these writes at every fill and replica would take minutes.
#[test]
#[ignore = "slow: 5 s"]
fn sampling_all_writes_takes_seconds() {
    let text = indoc! {r#"
        seed = 7
        trials = 1
        warmup = "2s"
        horizon = "62s"
        locations.edges = ["FRA", "SIN", "GRU", "NRT", "SYD", "JNB", "LHR", "SJC"]
        network.rtt.constant = "80ms"
        [namespace.kv]
        keys = { count = 1_000, popularity.zipf = 0.99 }
        visibility = { writes = 1, delays = ["0s"] }
        replicas = ["FRA", "IAD", "SIN"]
        replication.quorum = { r = 1, w = 2 }
        cache.edge.ttl = "10s"
        [client.users]
        at = "edges"
        namespace = "kv"
        arrivals.poisson = "400/s"
        mix = { read = 0.5, write = 0.5 }
    "#};

    let folder = Folder::empty().file("s.toml", text);
    for execution in ["general", "direct"] {
        let run = folder.edgelag(&format!(
            "run s.toml -o {execution} --execution {execution}"
        ));
        run.cpu_limit(60).run().exits(0);
    }

    for (name, bytes) in folder.results("general") {
        let is_same = bytes == folder.bytes(&format!("direct/{name}"));
        assert!(is_same || !has_extension(&name, "csv"), "{name} differs");
    }
}

/// Groups of locations with few reads are simulated key by key, others in order of time.
#[test]
#[ignore = "slow: 3 s"]
fn groups_have_the_same_results_by_key_and_in_order_of_time() {
    let mut compared = 0;
    Scenarios::simultaneous_events().check(240, |sample| {
        // Staleness bounds and some reads of a log need the order of time.
        if sample.case().needs_time_order() {
            return;
        }

        let in_time_order = run_by_location(sample.case(), 0, false).expect("it exceeds no limit");
        let by_key = run_by_location(sample.case(), 0, true).expect("it exceeds no limit");
        assert!(
            without_events(&in_time_order) == without_events(&by_key),
            "the counts differ"
        );
        compared += 1;
    });

    assert!(
        compared > 150,
        "only {compared} scenarios have no such order"
    );
}
