//! Snapshot tests of the full output for each kind of run that `results/published/` doesn't cover.
//!
//! Snapshots catch changes but don't prove that the numbers are right. When one changes, skim it
//! the way a new user would, and check that the verdict agrees with the table.

use edgelag_test_support::repository::root;
use edgelag_test_support::snapshot::stored;

use crate::edgelag::TestDir;

/// The directory holding test-only scenarios.
const FIXTURES: &str = "tests/it/summaries/examples";

/// Runs a scenario from `dir` (relative to the repository root) and checks stdout against the
/// snapshot called `name`.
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

/// One [`assert_output`] call per entry: `(snapshot name, directory, arguments, exit code)`.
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
    (
        "too_few_trials",
        FIXTURES,
        "peak-steady.toml --trials 3 --require write.error_rate<0.001%",
        3,
    ),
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
