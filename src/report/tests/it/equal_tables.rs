//! Checks that equivalent scenarios produce byte-identical tables.

use edgelag_experiment::ExperimentResults;
use edgelag_report::Bundle;
use edgelag_test_support::generator::part::{self, all, one_of, set};
use edgelag_test_support::generator::{
    ALL_OPERATIONS, Feature, GeneratedScenario, READS_AND_WRITES, Scenarios,
};
use edgelag_test_support::repository::has_extension;

/// Runs the scenario and returns every CSV table except `faults.csv`.
fn tables(sample: &GeneratedScenario) -> Vec<(String, Vec<u8>)> {
    let trials = sample.run(1);
    let results = ExperimentResults::new(&trials);
    let report = Bundle::new(sample.scenario(), &results).report();
    let mut files = report.tables();
    files.retain(|(name, _)| has_extension(name, "csv") && name != "faults.csv");
    files
}

/// `replica-down` and `site-down` are equivalent at a location that hosts only a replica.
#[test]
#[ignore = "slow"]
fn replica_down_matches_site_down_for_lone_replica() {
    let period = all([
        set("start", part::millis(1_000..=8_000)),
        set("for", one_of(["300ms", "2s", "1h"])),
        set("detection_time", one_of(["0s", "50ms", "1s", "1h"])),
    ]);
    let scenarios = Scenarios::any_policy()
        .mixes(&[READS_AND_WRITES])
        .with(set("namespace.kv.timeout", "700ms"))
        .with(set("fault.same", period))
        // Don't pin the coordinator, since `site-down` could kill it and `replica-down` can't.
        .without("namespace.kv.replication.quorum.coordinator.at");

    let site_down = scenarios.with_in_context(|context| {
        let replica = context.replicas[0];
        let mut edges = context.edges.clone();
        edges.retain(|&edge| edge != replica);
        all([
            set("locations.edges", edges),
            set("fault.same.what.site-down.at", vec![replica]),
        ])
    });
    site_down.check(60, |sample| {
        let at = sample.locations("fault.same.what.site-down.at");
        let replica_down = sample
            .without("fault.same.what")
            .with(&format!("fault.same.what.replica-down.at = {at:?}"));

        for ((name, expected), (_, actual)) in tables(sample).iter().zip(&tables(&replica_down)) {
            assert!(expected == actual, "{name} differs");
        }
    });
}

/// Runs the scenario on `threads` threads and returns the name and contents of each result table.
#[track_caller]
fn files(sample: &GeneratedScenario, threads: usize) -> Vec<(String, Vec<u8>)> {
    let trials = sample.run(threads);
    Bundle::new(sample.scenario(), &ExperimentResults::new(&trials))
        .report()
        .tables()
}

/// The output depends only on the scenario text and the seed, never on the thread count.
#[test]
#[ignore = "slow"]
fn same_seed_produces_identical_output() {
    let cached = Scenarios::simple().always(Feature::Caches);
    cached.mixes(&[ALL_OPERATIONS]).check(12, |sample| {
        let baseline = files(sample, 1);
        assert!(baseline == files(sample, 2), "threads change the files");

        let reseeded = sample.with(&format!("seed = {}", sample.number("seed") + 1));
        assert!(baseline != files(&reseeded, 1), "the seed changes nothing");
    });
}
