//! The whole output for one example of each kind of run that `results/published/` lacks.
//!
//! The snapshots show that a text has changed, not that its numbers are right. Read a changed one
//! as a hurried new user would: the verdict has to agree with the table.

use edgelag_test_support::repository::root;
use edgelag_test_support::snapshot::stored;

use crate::edgelag::TestDir;

/// The models that are not published scenarios.
const FIXTURES: &str = "tests/it/summaries/examples";

/// Runs a scenario of a folder of the repository, and compares the output with the snapshot `name`.
#[track_caller]
fn assert_output(name: &str, dir: &str, arguments: &str, exit_code: i32) {
    let (file, options) = arguments.split_once(' ').expect("there are options");
    let results = TestDir::empty();
    results
        .edgelag(&format!("run {options}"))
        .arg(root().join(dir).join(file))
        .run()
        .exits(exit_code)
        .stdout_eq(stored(&format!("summaries/{name}")));
}

/// The arguments of [`assert_output`].
const EXAMPLES: &[(&str, &str, &str, i32)] = &[
    (
        "one_run_with_a_threshold",
        FIXTURES,
        "logout.toml --duration 150s --trials 2 --require staleness.max<5s",
        1,
    ),
    (
        "four_systems",
        FIXTURES,
        "four-systems.toml --trials 3 --on \
         dynamodb-mrec,cassandra-local-quorum,cockroachdb,workers-kv",
        0,
    ),
    (
        "the_cheapest_system",
        FIXTURES,
        "logout.toml --duration 70s --trials 2 --on \
         workers-kv,durable-objects,dynamodb-mrec,d1-replicas,elasticache-global,cdn-purge \
         --require staleness.max<5s --minimize cost",
        0,
    ),
    (
        "variants_with_a_threshold",
        FIXTURES,
        "own-write.toml --trials 5 --require flow_failures.read_your_writes==0",
        1,
    ),
    (
        "one_run_with_faults",
        FIXTURES,
        "patroni.toml --trials 3",
        0,
    ),
    (
        "one_setting_with_a_fault",
        FIXTURES,
        "peak-region-down.toml --trials 2",
        0,
    ),
    ("too_few_trials", FIXTURES, "peak-steady.toml --trials 3", 3),
    (
        "no_placement_meets_the_threshold",
        FIXTURES,
        "regions.toml --trials 5",
        1,
    ),
    (
        "failed_flows",
        "scenarios",
        "chunk-load-error.toml --trials 3",
        0,
    ),
    (
        "own_write",
        "scenarios",
        "job-cannot-find-row.toml --trials 3",
        0,
    ),
    ("no_recovery", "scenarios", "retry-storm.toml --trials 3", 0),
    (
        "not_found",
        FIXTURES,
        "periodic-job.toml --vary expires=1h,5min",
        0,
    ),
    ("two_cases", FIXTURES, "fifty-processes.toml --seed 1", 0),
    (
        "latency_in_a_fault",
        FIXTURES,
        "three-copies.toml --seed 1",
        0,
    ),
    ("closed_loop", FIXTURES, "benchmark.toml --seed 1", 0),
];

#[test]
#[ignore = "slow"]
fn outputs_match_snapshots() {
    for &(name, dir, arguments, exit_code) in EXAMPLES {
        assert_output(name, dir, arguments, exit_code);
    }
}
