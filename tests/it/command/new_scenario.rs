//! The scenario of `edgelag new`, on every preset.

use snapbox::str;

use edgelag_model::workload::OpKind;
use edgelag_scenario::presets;
use edgelag_test_support::lab::{count_stale, load, load_with, trials};

use crate::edgelag::Folder;

fn new_scenario(options: &str) -> String {
    let command = format!("new {options}");
    Folder::empty()
        .edgelag(command.trim())
        .run()
        .exits(0)
        .stdout()
}

#[test]
fn it_describes_only_the_workload() {
    Folder::empty()
        .edgelag("new --on workers-kv")
        .run()
        .exits(0)
        .stdout_eq(str![[r##"
#:schema scenario.schema.json
extends = "preset:workers-kv"
title = "My workload"
horizon = "5min"  # simulated time of each trial
trials = 5
# require = ["stale_for < 5s", "read.p99 < 300ms"]

[locations]
edges = ["San Francisco", "New York", "London", "Frankfurt", "Singapore", "Tokyo"]

[namespace.kv]
# The number of keys and their popularity decide the cache hits, and so the load of the store.
keys = { count = 10000, size = "500B", popularity.zipf = 0.9 }

[client.users]
at = "edges"
namespace = "kv"
reads = "500/s"  # in all cities together
writes = "1/s"
write_keys.popularity = "uniform"  # all keys are written equally often
# timeout = "1s"  # without one, users wait, and slow reads do not count as failed
# sessions = { users = 1_000, read_back.after = "100ms" }  # do users see their own writes?

# A flow: do users who save in London see it in Tokyo a second later?
# [client.editors]
# at = "London"
# arrivals.poisson = "1/s"
# keys.popularity = "uniform"
# steps = [{ write = "kv" }, { read = "kv", at = "Tokyo", after = "1s" }]

# In the guide (docs/src/how-to): find-capacity.md adds servers with [site] and a rush with [peak];
# place-replicas.md finds the best regions with replicas = { choose = 3, from = [...] }.

"##]]);
}

/// No warning means that caches have filled, writes can be followed, servers are not overloaded,
/// and no limit of the system is exceeded.
#[test]
#[ignore = "slow"]
fn it_fits_every_preset() {
    let mut options = vec![String::new()];
    options.extend(
        presets()
            .iter()
            .map(|preset| format!("--on {}", preset.name)),
    );

    let mut warnings = Vec::new();
    for options in options {
        let scenario = load(&new_scenario(&options));
        for warning in scenario.warnings() {
            warnings.push(format!("{options}: {warning}"));
        }

        let case = &scenario.cases[0];
        let operations = case.operations() * f64::from(case.trials);
        assert!(operations < 4e6, "{options}: {operations}");
        assert!(case.populations[0].writes_per_second() > 0.0);
    }

    assert!(warnings.is_empty(), "{warnings:#?}");
}

/// The presets of incidents name the replica that fails, which other systems may not have.
#[test]
#[ignore = "slow"]
fn it_runs_on_other_systems() {
    let systems = ["compare.systems=['etcd', 'dynamodb-mrec', 'workers-kv']".to_owned()];
    assert_eq!(load_with(&new_scenario(""), &systems).cases.len(), 3);

    for preset in presets() {
        let text = new_scenario(&format!("--on {}", preset.name));
        if load(&text).cases[0].faults.is_empty() {
            assert_eq!(load_with(&text, &systems).cases.len(), 3);
        }
    }
}

/// Workers KV refuses a second write of a key within a second.
#[test]
#[ignore = "slow"]
fn no_write_fails_on_workers_kv() {
    for trial in trials(&new_scenario("--on workers-kv")) {
        let tally = &trial.namespaces[0];
        let failed: u64 = tally
            .timeline
            .iter()
            .map(|slice| slice.counts.failed())
            .sum();
        assert_eq!(failed, 0);
        assert!(tally.all.op(OpKind::Write).latency.count() > 200);

        let (_, stale) = count_stale(tally);
        assert!(stale > 0);
    }
}

#[test]
fn its_commented_sessions_work() {
    let text = new_scenario("--on postgres-async").replace("# sessions", "sessions");
    let case = &load(&text).cases[0];
    assert!(case.reads_own_writes(case.populations[0].namespace));
}

#[test]
fn its_commented_flow_works() {
    let text = new_scenario("--on workers-kv");
    let (before, rest) = text.split_once("# [client.editors]").unwrap();
    let (flow, _) = rest.split_once("\n\n").unwrap();

    let scenario = load(&format!(
        "{before}[client.editors]{}",
        flow.replace("\n# ", "\n")
    ));
    assert_eq!(scenario.cases[0].reported_flows().count(), 1);
    assert_eq!(scenario.warnings(), [""; 0]);
}

#[test]
fn its_commented_timeout_works() {
    let text = new_scenario("").replace("# timeout", "timeout");
    assert!(load(&text).cases[0].populations[0].timeout.is_some());
}

#[test]
fn it_needs_one_system_that_runs_any_workload() {
    let folder = Folder::empty();
    folder
        .edgelag("new --on etcd,consul")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: a new scenario starts on one system
  = help: name one, and compare them later: edgelag run my.toml --on etcd,consul

"#]]);
    folder
        .edgelag("new --on object-feeds-kv")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: `object-feeds-kv` has several stores with clients of their own, so it cannot run another workload
  = help: to change it, start a file with: extends = "preset:object-feeds-kv"

"#]]);
}
