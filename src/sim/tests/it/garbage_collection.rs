//! Checks that garbage collection frees old commits without changing any results.

use edgelag_base::GarbageCollection;
use edgelag_model::case::Case;
use edgelag_sim::counters::TrialResult;
use edgelag_sim::inspect::{freed_commits, run_with_garbage_collection};
use edgelag_sim::{Execution, run_trial};
use edgelag_test_support::generator::{Feature, Scenarios};
use edgelag_test_support::lab::{load, load_with};

/// A write-heavy scenario: 500 writes/s across 10 keys for 300 s.
const MANY_WRITES: &str = r#"
duration = "300s"
start = "cold"
network.rtt.constant = "80ms"
[namespace.kv]
keys = { count = 10 }
replicas = ["IAD", "FRA", "SIN"]
replication.primary-backup = { primary = "IAD", lag.exponential.mean = "100ms" }
cache.edge = { ttl = "1s" }
visibility.writes = 0
[client.users]
at = ["FRA", "GRU"]
per_location = true
namespace = "kv"
arrivals.poisson = "300/s"
mix = { read = 1, write = 1, update = 4 }
"#;

fn comparable_bytes(mut trial: TrialResult) -> Vec<u8> {
    trial.events = 0;
    trial.to_bytes()
}

fn run_with_default_gc(case: &Case) -> TrialResult {
    run_trial(case, 0, Execution::Partitioned, 1, &|_| true).expect("it exceeds no limit")
}

fn bytes_without_gc(case: &Case) -> Vec<u8> {
    let trial =
        run_with_garbage_collection(case, 0, Execution::Sequential, GarbageCollection::Never);
    comparable_bytes(trial.expect("it exceeds no limit"))
}

/// The garbage collector retains a version for 11 s (the 1 s TTL plus a 10 s margin), or 22 s at
/// worst. The trial makes about 150,000 commits (standard deviation 400), of which at most 11,000
/// should remain.
#[test]
#[ignore = "slow"]
fn old_commits_are_freed() {
    for setting in [
        "client.users.expires=500ms",
        "namespace.kv.conflicts={ clock.skew.normal = '50ms' }",
    ] {
        let scenario = load_with(MANY_WRITES, &[setting.to_owned()]);
        let case = &scenario.cases[0];

        let freed = freed_commits(case, GarbageCollection::WhenLarge).expect("it exceeds no limit");
        assert!(freed > Some(137_000), "{freed:?} with {setting}");

        assert!(comparable_bytes(run_with_default_gc(case)) == bytes_without_gc(case));
    }
}

/// GC must still free old commits after a failover. Lost and failed writes cut 2,500 of the usual
/// 150,000 commits, and the fault extends retention by 5 s, so up to 16,000 are retained.
#[test]
#[ignore = "slow"]
fn old_commits_are_freed_after_fault() {
    let settings = [
        "namespace.kv.timeout=1s",
        "namespace.kv.replication.primary-backup.promote_after=2s",
        "fault.cut={ what.partition.at = 'IAD', start = '100s', for = '5s' }",
    ];
    let scenario = load_with(MANY_WRITES, &settings.map(str::to_owned));
    let case = &scenario.cases[0];

    let freed = freed_commits(case, GarbageCollection::WhenLarge).expect("it exceeds no limit");
    assert!(freed > Some(129_000), "{freed:?}");

    let trial = run_with_default_gc(case);
    assert!(trial.namespaces[0].lost_writes > 0);
    assert!(comparable_bytes(trial) == bytes_without_gc(case));
}

/// Responses take up to 30 s, so they can refer to commits that have already been freed. The
/// simulator must detect this, rerun the trial, and produce the same results as with no GC.
#[test]
#[ignore = "slow"]
fn premature_gc_reruns_trial() {
    let slow_clients = "access.uniform = { min = '0s', max = '30s' }";
    let text = MANY_WRITES.replace("300s", "150s") + slow_clients;
    let scenario = load(&text);
    let case = &scenario.cases[0];
    assert_eq!(freed_commits(case, GarbageCollection::WhenLarge), Ok(None));

    assert!(comparable_bytes(run_with_default_gc(case)) == bytes_without_gc(case));
}

/// Asserts that aggressive GC gives the same results as no GC.
///
/// Aggressive GC leaves no margin for in-flight messages, so it can free commits prematurely. The
/// premature and safe paths must each occur in at least `min_per_path` trials.
fn assert_gc_preserves_results(scenarios: &Scenarios, cases: usize, min_per_path: usize) {
    let mut safe_trials = 0;
    let mut premature_trials = 0;
    scenarios.check(cases, |sample| {
        // Skip cases shorter than a microsecond, where hinted handoff can retry every few
        // nanoseconds until a multi-second timeout.
        let case = sample.case();
        if case.plan.duration.as_nanos() < 1_000 {
            return;
        }

        let expected = bytes_without_gc(case);
        for execution in [Execution::Sequential, Execution::Partitioned] {
            let trial = run_with_garbage_collection(case, 0, execution, GarbageCollection::Always);
            let actual = comparable_bytes(trial.expect("it has the same queues"));
            assert!(actual == expected, "{execution:?} differs");
        }

        match freed_commits(case, GarbageCollection::Always).expect("it has the same queues") {
            Some(freed) => safe_trials += usize::from(freed > 0),
            None => premature_trials += 1,
        }
    });

    println!("{safe_trials} free in time, {premature_trials} too early");
    assert!(safe_trials >= min_per_path && premature_trials >= min_per_path);
}

#[test]
#[ignore = "slow"]
fn gc_preserves_results() {
    assert_gc_preserves_results(&Scenarios::all_settings(), 400, 5);
}

/// Checks that GC doesn't change results under faults. Excludes trace replay, which disables GC.
#[test]
#[ignore = "slow"]
fn gc_preserves_results_during_faults() {
    let scenarios = Scenarios::all_settings()
        .never(Feature::Traces)
        .always(Feature::Faults)
        .sometimes(Feature::Updates, 60)
        .sometimes(Feature::Clocks, 30);
    assert_gc_preserves_results(&scenarios, 400, 10);
}

/// Checks that GC doesn't change results in fault-free scenarios. Excluding faults and trace replay
/// lets more scenarios free commits before the trial ends.
#[test]
#[ignore = "slow"]
fn gc_preserves_read_checks_and_conflicts() {
    let scenarios = Scenarios::all_settings()
        .never(Feature::Faults)
        .never(Feature::Outages)
        .never(Feature::Traces)
        .sometimes(Feature::Updates, 60)
        .sometimes(Feature::Clocks, 30)
        .sometimes(Feature::ChangeStreams, 60);
    assert_gc_preserves_results(&scenarios, 400, 20);
}
