//! Property tests that catch miscounting under updates, retries, faults, and warm-ups. Every
//! reported fraction must lie in [0, 1] and inside its confidence interval, and every operation
//! must be counted exactly once.

use edgelag_base::Failure;
use edgelag_experiment as experiment;
use edgelag_model::case::Stat;
use edgelag_model::workload::OpKind;
use edgelag_test_support::generator::part::{fields, one_of};
use edgelag_test_support::generator::{
    Feature, GeneratedScenario, READS_AND_UPDATES, READS_AND_WRITES, Scenarios,
};
use edgelag_test_support::lab::{FindByName, first_history};

use crate::locations::tables::{Row, Tables};

/// A table's file name, its estimate column, and a predicate that selects the rows holding
/// fractions.
type EstimateTable = (&'static str, &'static str, fn(&Row) -> bool);

const TABLES: [EstimateTable; 6] = [
    ("summary.csv", "value", |row| {
        row.text("unit") == "1" && Stat::from_name(row.text("stat")).is_some_and(Stat::is_rate)
    }),
    ("latency.csv", "latency_s", |_| false),
    ("staleness.csv", "share_of_reads", |_| true),
    ("visibility.csv", "p_fresh", |_| true),
    ("causes.csv", "share_of_reads", |_| true),
    ("timeline.csv", "value", |row| {
        row.text("unit") == "1" && row.text("metric") != "queue_length"
    }),
];

/// Asserts that every estimate lies inside its interval and every fraction lies in [0, 1]. Returns
/// the number of fractions checked.
fn assert_fractions_in_range(text: &str) -> usize {
    let tables = Tables::new(text);
    let mut fractions = 0;
    for (table, column, is_fraction) in TABLES {
        for row in tables.all(table) {
            let value = row.number(column);
            let (low, high) = match row.text("ci_lo") {
                "" => (value, value),
                _ => (row.number("ci_lo"), row.number("ci_hi")),
            };

            assert!(low <= value && value <= high, "{table}: {row:?} in\n{text}");
            if is_fraction(&row) {
                assert!(low >= 0.0 && high <= 1.0, "{table}: {row:?} in\n{text}");
                fractions += 1;
            }
        }
    }

    fractions
}

#[test]
#[ignore = "slow"]
fn fractions_and_intervals_stay_in_range() {
    let scenarios = Scenarios::any_policy()
        .trials(2..=2)
        .replicas(2..=4)
        .mixes(&[
            READS_AND_UPDATES,
            "update = 1",
            "read = 0.4, write = 0.2, update = 0.3, delete = 0.1",
        ])
        .allow(&[Feature::Timeouts, Feature::Faults])
        .sometimes(Feature::Caches, 33)
        .sometimes(Feature::WriteQuotas, 33)
        .sometimes(Feature::Retries, 33)
        .sometimes(Feature::Sessions, 33)
        .replace("warmup", one_of(["0s", "2s", "9s"]));

    let mut fractions = 0;
    scenarios.check(150, |sample| {
        fractions += assert_fractions_in_range(&sample.text());
    });
    assert!(fractions > 10_000, "{fractions}");
}

/// Regression test for fractions above 100%. One bug reported that 413% of increments were
/// preserved when writes reached only one of two replicas. Another counted lost updates that had
/// committed during warm-up.
#[test]
fn fractions_stay_in_range_in_regression_scenarios() {
    let uncommitted = r#"
        trials = 3
        duration = "60s"
        warmup = "10s"
        [locations]
        edges = ["FRA", "SIN"]
        [network]
        rtt.constant = "20ms"
        [namespace.kv]
        keys.count = 1
        replicas = ["FRA", "IAD"]
        replication.quorum = { r = 1, w = 2 }
        timeout = "500ms"
        [client.users]
        at = "edges"
        per_location = true
        namespace = "kv"
        arrivals.poisson = "1/s"
        mix.update = 1
        retries.retries = 2
        [fault.y]
        what.site-down = { at = "IAD", disk = "lost" }
        start = "20s"
        for = "30s"
        "#;

    let slow_clients = r#"
        trials = 3
        warmup = "10s"
        duration = "7min"
        [locations]
        edges = ["DFW", "GRU", "HKG"]
        [namespace.kv]
        keys.count = 1
        replicas = ["FRA"]
        replication.stores.ack = "all"
        [client.users]
        at = "edges"
        per_location = true
        namespace = "kv"
        arrivals.poisson = "1/s"
        mix.update = 1
        access.constant = "1s"
        "#;

    let short = r#"
        seed = 4
        trials = 2
        warmup = "2s"
        duration = "4s"
        network.rtt.constant = "1s"
        [namespace.kv]
        keys.count = 1
        replicas = ["FRA"]
        replication.single = {}
        [client.u]
        at = ["SIN", "IAD"]
        per_location = true
        namespace = "kv"
        arrivals.poisson = "3/s"
        mix.update = 1
        "#;

    for text in [uncommitted, slow_clients, short] {
        assert!(assert_fractions_in_range(text) > 0);
    }
}

/// The summary's error rates must match the history. In the first set of scenarios, a read fails
/// only if the replica takes over 100 ms to catch up to the session token. The second set covers
/// faults, timeouts, and quotas.
#[test]
#[ignore = "slow"]
fn every_operation_succeeds_or_fails() {
    let scenarios = Scenarios::any_policy()
        .replicas(2..=4)
        .mixes(&[READS_AND_WRITES, "read = 0.6, write = 0.2, delete = 0.2"]);
    let waiting_for_tokens = scenarios
        .clone()
        .policies(&[|_| fields("replication.multi-primary.lag.constant = '2s'")])
        .always(Feature::Sessions)
        .replace(
            "namespace.kv.token",
            fields("when_behind = 'wait', timeout = '100ms'"),
        );

    let failing = scenarios
        .allow(&[Feature::Faults])
        .sometimes(Feature::Timeouts, 33)
        .sometimes(Feature::WriteQuotas, 33);

    let mut failures = 0;
    waiting_for_tokens.check(50, |sample| {
        failures += assert_error_rates_match_history(sample);
    });
    failing.check(100, |sample| {
        failures += assert_error_rates_match_history(sample);
    });
    assert!(failures > 1_000, "{failures}");
}

/// Checks the summary's operation counts and error rates against the history. Returns the number of
/// failed operations.
fn assert_error_rates_match_history(sample: &GeneratedScenario) -> usize {
    let summary = experiment::summarize(&sample.run(1));
    let history = first_history(sample.case());

    let mut total_failures = 0;
    for kind in OpKind::ALL {
        let name = kind.name();
        let records = history
            .records
            .iter()
            .filter(|record| record.kind == kind && record.measured);
        let op_count = records.clone().count();
        let failure_count = records.filter(|record| record.failure().is_some()).count();
        if op_count == 0 {
            continue;
        }

        let Some(errors) = summary.find("kv", name, "error_rate", "rate") else {
            assert_eq!(failure_count, 0, "no row reports the failures of {name}");
            continue;
        };
        assert_eq!(errors.n, op_count as u64);
        let expected_rate = failure_count as f64 / op_count as f64;
        assert!(
            (errors.value - expected_rate).abs() < 1e-9,
            "{errors:?} for {expected_rate}"
        );

        let failures = Failure::ALL
            .into_iter()
            .filter_map(|failure| summary.find("kv", name, "error_rate", failure.name()));
        let sum = failures.map(|failure| failure.value).sum::<f64>();
        assert!((sum - errors.value).abs() < 1e-9, "{sum} of {name}");

        total_failures += failure_count;
    }

    total_failures
}
