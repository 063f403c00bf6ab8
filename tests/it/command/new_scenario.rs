//! Tests that the starter scenario from `edgelag new` works on every preset.

use snapbox::str;

use edgelag_model::workload::OpKind;
use edgelag_scenario::presets;
use edgelag_test_support::lab::{count_stale, load, load_with, trials};

use crate::edgelag::TestDir;

fn new_scenario(options: &str) -> String {
    let command = format!("new {options}");
    TestDir::empty()
        .edgelag(command.trim())
        .run()
        .exits(0)
        .stdout()
}

#[test]
fn describes_only_workload() {
    TestDir::empty()
        .edgelag("new --on workers-kv")
        .run()
        .exits(0)
        .stdout_eq(str![[r##"
#:schema scenario.schema.json
# require = ["stale_rate < 1%", "read.p99 < 300ms"]

[namespace.kv]
keys = 1000  # equally popular; for hot keys: { count = 1000, popularity.zipf = 0.9 }
system = "workers-kv"
# To describe your own store, replace `system` with:
# replicas = ["Virginia", "Frankfurt"]
# replication = "quorum"
# cache.edge.ttl = "60s"

[client.users]
at = "world"  # or ["London", "us-east-1"], or { US = 60, Europe = 40 }
reads = "500/s"  # all locations together
writes = "0.1/s"

# [peak.sale]
# factor = 3
# for = "10min"

# [fault.outage]
# what.replica-down.at = "IAD"
# for = "60s"

"##]]);
}

/// The absence of warnings implies that caches are warm, writes can be tracked, no server is
/// overloaded, and the workload is within the system's limits.
#[test]
#[ignore = "slow"]
fn loads_without_warnings_on_every_preset() {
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
        let operations = case.simulated_operations() * f64::from(case.plan.rounds.first());
        assert!(operations < 4e7, "{options}: {operations}");
        assert!(case.client_groups[0].writes_per_second() > 0.0);
    }

    assert!(warnings.is_empty(), "{warnings:#?}");
}

/// Every commented-out example must work as written, whichever preset the file starts from.
#[test]
#[ignore = "slow"]
fn examples_are_valid_on_every_preset() {
    let uncomment = |text: &str, keys: &[&str]| {
        keys.iter().fold(text.to_owned(), |text, key| {
            assert!(text.contains(&format!("# {key}")), "no `{key}` in {text}");
            text.replace(&format!("# {key}"), key)
        })
    };

    for preset in presets() {
        let starter = new_scenario(&format!("--on {}", preset.name));
        let bad_day = uncomment(&starter, &["require", "[", "factor", "for", "what"]);
        let own_store = uncomment(&bad_day, &["replicas", "replication", "cache"])
            .replace("system =", "# system =");

        let dir = TestDir::empty().file("s.toml", bad_day);
        let output = dir.edgelag("check s.toml").run().exits(0);
        assert!(
            !output.stderr().contains("no result"),
            "{}",
            output.stderr()
        );

        // The example fault names one of the preset's replicas, which the new store may lack.
        load(own_store.split("[fault").next().unwrap());
    }
}

/// Each preset's starter scenario must also load on other systems. Presets with faults are skipped,
/// because a fault targets a specific replica that other systems may lack.
#[test]
#[ignore = "slow"]
fn loads_on_other_systems() {
    let systems = ["sweep.system=['etcd', 'dynamodb-mrec', 'workers-kv']".to_owned()];
    assert_eq!(load_with(&new_scenario(""), &systems).cases.len(), 3);

    for preset in presets() {
        let text = new_scenario(&format!("--on {}", preset.name));
        if load(&text).cases[0].faults.is_empty() {
            assert_eq!(load_with(&text, &systems).cases.len(), 3);
        }
    }
}

/// The starter workload must stay within Workers KV's limit of one write per key per second.
#[test]
#[ignore = "slow"]
fn no_write_fails_on_workers_kv() {
    let mut writes = 0;
    for trial in trials(&format!("trials = 10\n{}", new_scenario("--on workers-kv"))) {
        let counters = &trial.namespaces[0];
        let failed: u64 = counters
            .timeline
            .iter()
            .map(|slice| slice.counts.failed())
            .sum();
        assert_eq!(failed, 0);
        writes += counters.all.op(OpKind::Write).latency.count();

        let (_, stale) = count_stale(counters);
        assert!(stale > 0);
    }
    assert!(writes > 200, "{writes}");
}

#[test]
fn rejects_multiple_systems() {
    let dir = TestDir::empty();
    dir.edgelag("new --on etcd,zookeeper")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: a new scenario starts on one system
  = help: pick one and compare them later: edgelag run my.toml --on etcd,zookeeper

"#]]);
}
