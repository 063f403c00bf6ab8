//! Tests `any_of` faults, where a result must hold no matter which location fails.

use edgelag_test_support::lab;
use edgelag_test_support::snapshot::{Transcript, stored};

use crate::edgelag::TestDir;

/// Three regions whose clients keep 3, 2, and 1 servers busy. Clients fail over to the nearest
/// replica, so losing `a` or `b` gives the worst-case load of 3 + 2. Only `a` accepts writes.
const REGIONS: &str = r#"trials = 4
locations.own = { a = {}, b = {}, c = {} }
network.rtt.between = { a = { b = "10ms", c = "50ms" }, b.c = "40ms" }
[namespace.kv]
keys = 100
replicas = ["c", "b", "a"]
replication.primary-backup.primary = "a"
concurrency = 10
service = "10ms"
[client.users]
at = { a = 3, b = 2, c = 1 }
reads = "600/s"
writes = "1/s"
[fault.lost]
what.replica-down.any_of = "replicas"
"#;

fn dir() -> TestDir {
    TestDir::empty().file("s.toml", REGIONS)
}

#[test]
fn tables_have_a_column_for_the_failed_location() {
    let dir = dir();
    dir.edgelag("run s.toml -o out --set duration=5s --require utilization<99%")
        .run()
        .exits(0);

    for name in ["out/summary.csv", "out/thresholds.csv"] {
        for row in dir.table(name) {
            assert_eq!(row["case"], format!("lost={}", row["any_of"]));
        }
    }
}

#[test]
#[ignore = "slow"]
fn threshold_must_hold_for_each_location() {
    for (options, code) in [
        ("--require utilization<60%", 0),
        ("--require utilization<40%", 1),
        ("--require utilization<40% --set replica-down.at=c", 0),
        ("--require write.error_rate<50%", 1),
        ("--require write.error_rate<50% --set any_of=['b','c']", 0),
    ] {
        dir()
            .edgelag(&format!("run s.toml {options}"))
            .run()
            .exits(code);
    }
}

#[test]
fn search_plans_for_worst_location() {
    let command = "run s.toml --require utilization<70% --minimize concurrency --format json";
    let results = dir().edgelag(command).run().exits(0).json();
    assert_eq!(results["solved"][0]["value"], 8.0);
}

/// Writes fail in only one of the three outages. The summary must report that even though no
/// threshold covers writes.
#[test]
#[ignore = "slow"]
fn summary_shows_worst_value_per_metric() {
    for options in ["", "--require read.p99<1s", "--vary concurrency=10,20"] {
        let output = dir().edgelag(&format!("run s.toml {options}")).run();
        assert!(
            output.unwrapped_stdout().contains("100% of writes fail"),
            "{}",
            output.stdout()
        );
    }
}

#[test]
#[ignore = "slow"]
fn objective_considers_only_cases_that_survive_every_outage() {
    let command =
        "run s.toml --vary concurrency=6,10,20 --require utilization<70% --maximize utilization";
    let output = dir()
        .edgelag(&format!("{command} --format json"))
        .run()
        .exits(0);
    assert!(
        output.json()["chosen"][0]
            .as_str()
            .unwrap()
            .starts_with("concurrency=10 ")
    );
}

/// A summary row mixes values from different outages, so it must name every location that can fail
/// instead of singling one out.
#[test]
fn summary_names_all_locations_or_none() {
    let variants = "[variant.small]\n[variant.large]\nconcurrency = 20\n";
    let dir = TestDir::empty().file("s.toml", format!("{REGIONS}{variants}"));
    let text = dir.edgelag("run s.toml").run().unwrapped_stdout();
    assert!(!text.contains("lost="), "{text}");
    assert!(text.contains("replica in c, b, or a down"), "{text}");
}

#[test]
fn rejects_ambiguous_faults() {
    let mut messages = Transcript::default();
    for extra in [
        "what.replica-down.at = 'a'",
        "[fault.second]\nwhat.site-down.any_of = ['a', 'b']",
        "[fault.second]\nwhat.site-down = {}",
    ] {
        let dir = TestDir::empty().file("s.toml", format!("{REGIONS}{extra}\n"));
        let output = dir.edgelag("check s.toml").run();
        output.exits(2).add_stderr_to(&mut messages, extra);
    }
    messages.assert_eq(stored("any_of/ambiguous_faults_are_refused"));
}

/// Two regions have three nodes each. A site consists of a region's clients and its nodes.
#[test]
fn sites_fail_with_their_nodes() {
    const RANDOM: &str = "each = true, rate = '1/h', for = '1min'";

    for (fault, expected) in [
        ("what.site-down.any_of = 'replicas'".to_owned(), vec![4; 2]),
        (
            "what.replica-down.any_of = 'replicas'".to_owned(),
            vec![1; 6],
        ),
        (
            format!("what.site-down.at = 'replicas', {RANDOM}"),
            vec![4; 2],
        ),
        (
            format!("what.partition.at = 'replicas', {RANDOM}"),
            vec![4; 2],
        ),
        (
            format!("what.site-down.at = ['IAD.1', 'IAD.2'], {RANDOM}"),
            vec![1; 2],
        ),
    ] {
        let scenario = lab::load(&format!(
            "namespace.kv = {{ system = 'cassandra-local-quorum', keys = 100 }}
             client.users = {{ at = 'replicas', reads = '10/s' }}
             fault.outage = {{ {fault} }}"
        ));

        let mut sizes = Vec::new();
        for case in &scenario.cases {
            sizes.extend(
                case.faults
                    .iter()
                    .map(|fault| case.fault_locations(fault).len()),
            );
        }
        assert_eq!(sizes, expected, "{fault}");
    }
}
