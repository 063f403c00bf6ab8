//! Scenarios that mean the same give the same tables.

use edgelag_experiment::Results;
use edgelag_report::Bundle;
use edgelag_test_support::generator::part::{self, all, one_of, set};
use edgelag_test_support::generator::{
    ALL_OPERATIONS, Feature, READS_AND_WRITES, Sample, Scenarios,
};
use edgelag_test_support::repository::has_extension;

/// All tables except those that list faults.
fn tables(sample: &Sample) -> Vec<(String, Vec<u8>)> {
    let outcomes = sample.run(1);
    let results = Results::of(&outcomes);
    let report = Bundle::new(sample.scenario(), &results).report();
    let mut files = report.tables();
    files.retain(|(name, _)| {
        has_extension(name, "csv") && name != "faults.csv" && name != "recovery.csv"
    });
    files
}

/// An outage of all replicas equals a `store-down` fault. An outage of a replica at a location
/// without anything else equals a `site-down` fault.
#[test]
#[ignore = "slow"]
fn an_outage_equals_the_corresponding_fault() {
    let period = all([
        set("at", part::millis(1_000..=8_000)),
        set("for", one_of(["300ms", "2s", "1h"])),
        set("noticed_after", one_of(["0s", "50ms", "1s", "1h"])),
    ]);
    let scenarios = Scenarios::any_policy()
        .mixes(&[READS_AND_WRITES])
        .with(set("namespace.kv.timeout", "700ms"))
        .with(set("fault.same", period))
        // A coordinator would fail with its site, but not with the replica there.
        .without("namespace.kv.replication.quorum.coordinator.at");

    let store_down = set("fault.same.what.store-down.namespaces", vec!["kv"]);
    scenarios.clone().with(store_down).check(60, |sample| {
        assert_equals_outage(sample, &sample.locations("namespace.kv.replicas"));
    });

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
        assert_equals_outage(sample, &sample.locations("fault.same.what.site-down.at"));
    });
}

/// Replaces the fault `same` by an outage of these replicas, and compares the tables.
fn assert_equals_outage(with_fault: &Sample, replicas: &[&str]) {
    let mut outage = format!("replicas = {replicas:?}");
    for key in ["at", "for", "noticed_after"] {
        let time = with_fault
            .get(&format!("fault.same.{key}"))
            .expect("it is set");
        outage += &format!(", {key} = {time}");
    }
    let with_outage = with_fault
        .without("fault")
        .with(&format!("namespace.kv.outages = [{{ {outage} }}]"));

    for ((name, expected), (_, found)) in tables(with_fault).iter().zip(&tables(&with_outage)) {
        assert!(expected == found, "{name} differs");
    }
}

/// All files of a run with this number of threads.
#[track_caller]
fn files(sample: &Sample, threads: usize) -> Vec<(String, Vec<u8>)> {
    let outcomes = sample.run(threads);
    Bundle::new(sample.scenario(), &Results::of(&outcomes))
        .report()
        .tables()
}

/// The text of the scenario and the seed determine every byte of the results, independent of
/// threads.
#[test]
fn equal_seeds_give_equal_bytes() {
    let cached = Scenarios::simple().always(Feature::Caches);
    cached.mixes(&[ALL_OPERATIONS]).check(12, |sample| {
        let once = files(sample, 1);
        assert!(once == files(sample, 2), "threads change the files");

        let reseeded = sample.with(&format!("seed = {}", sample.number("seed") + 1));
        assert!(once != files(&reseeded, 1), "the seed changes nothing");
    });
}
