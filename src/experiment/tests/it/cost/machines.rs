//! Checks that a scenario is billed for exactly the machines it simulates, at regional prices.

use indoc::{formatdoc, indoc};

use edgelag_experiment::{self as experiment, Summary};
use edgelag_model::price::price_lists;
use edgelag_model::topology;
use edgelag_scenario as scenario;
use edgelag_sim::Execution;
use edgelag_test_support::cards;
use edgelag_test_support::lab::{load, load_with};

use super::{cost, run};

const SHORT_RUN: &str = "trials = 2\nwarmup = '0s'\nduration = '100ms'\n";

fn summary(text: &str, settings: &[String]) -> Summary {
    let scenario = load_with(&format!("{SHORT_RUN}{text}"), settings);
    experiment::summarize(&run(&scenario, Execution::Partitioned))
}

#[track_caller]
fn assert_dollars(actual: f64, expected: f64) {
    assert!(
        (actual - expected).abs() < 0.005,
        "{actual} USD, by hand {expected} USD"
    );
}

/// Builds the TOML for a namespace with the given replicas and prices, plus a client group.
fn namespace(name: &str, replicas: &str, price: &str) -> String {
    formatdoc! {"
        [namespace.{name}]
        keys = {{ count = 1000, size.constant = '1MB' }}
        replicas = {replicas}
        replication.quorum = {{ r = 1, w = 1 }}
        price = {{ {price} }}
        [client.{name}]
        at = 'IAD'
        namespace = '{name}'
        arrivals.poisson = '1/s'
    "}
}

const NETWORK: &str = "network.rtt.constant = '10ms'\n";

const SITES: &str = indoc! {"
    [site.large]
    at = 'IAD'
    concurrency = 5
    service.read = '1ms'
    [site.small]
    at = 'FRA'
    concurrency = 2
    service.write = '1ms'
"};

/// Each machine costs its us-east-1 hourly price × 720 hours, scaled by the region's m5.2xlarge
/// price: 0.384 USD/h in Ashburn and Oregon, 0.460 in Frankfurt, and 0.480 in Singapore.
#[test]
fn presets_use_regional_machine_prices() {
    let m5_2xlarge = |hourly: &[f64]| 720.0 * hourly.iter().sum::<f64>();
    let three_continents = (0.384 + 0.460 + 0.480) / 0.384;

    for (preset, dollars) in [
        ("postgres-async", 720.0 * 0.145 * three_continents),
        ("redis-replicas", 720.0 * 0.156 * three_continents),
        ("cassandra-local-quorum", 3.0 * m5_2xlarge(&[0.384, 0.460])),
        // South Carolina uses Ashburn or Ohio prices, and Belgium uses Paris prices (0.448 USD/h).
        ("cockroachdb", m5_2xlarge(&[0.384, 0.384, 0.448])),
    ] {
        let results = summary(&format!("extends = 'cards/{preset}.toml'"), &[]);
        assert_dollars(cost(&results, "kv", "machines"), dollars);
    }
}

/// Every billed replica must have finite capacity, and doubling the machine count must double the
/// cost.
#[test]
#[ignore = "slow"]
fn presets_bill_simulated_machines() {
    let mut billed_presets = 0;
    for preset in scenario::presets() {
        let case = &load(&cards::workload(preset.name)).cases[0];
        if !case.namespaces[0].pays_for_machines() {
            continue;
        }
        billed_presets += 1;

        for &at in &case.namespaces[0].placement.at {
            assert_eq!(
                case.replica_stations(&case.namespaces[0], at).len(),
                1,
                "{}",
                preset.name
            );
        }

        let two_machines = "namespace.kv = { machines = 2, shardable = true }";
        let base = format!("extends = 'cards/{}.toml'\nfault = 'off'\n", preset.name);
        let base_cost = cost(&summary(&base, &[]), "kv", "machines");
        let doubled_cost = cost(
            &summary(&format!("{base}{two_machines}"), &[]),
            "kv",
            "machines",
        );
        assert_dollars(doubled_cost, 2.0 * base_cost);
    }

    assert!(billed_presets >= 10, "{billed_presets} presets");
}

/// Checks that a replica with unlimited concurrency is billed as one machine and triggers a
/// warning. The namespace uses no price list, so every region costs the same.
#[test]
fn unlimited_replica_bills_one_machine_and_warns() {
    let kv = namespace("kv", "['IAD', 'FRA', 'SIN']", "machine_per_month = 10");
    let text = format!("{NETWORK}{kv}{SITES}");
    assert_dollars(cost(&summary(&text, &[]), "kv", "machines"), 30.0);

    let warning = "the replica of `kv` in SIN is billed as one machine, but has unlimited \
                   capacity; set `concurrency` and `service` in the namespace";
    let warns = |text: &str| {
        let warnings = load(&format!("{SHORT_RUN}{text}")).run_warnings();
        warnings.iter().any(|message| message == warning)
    };
    assert!(warns(&text));
    assert!(!warns(&text.replace("at = 'FRA'", "at = ['FRA', 'SIN']")));
    assert!(!warns(&text.replace("machine_per_month", "base_per_month")));
}

/// `first` pays for the shared IAD machine, so `second` only pays for FRA.
#[test]
fn shared_machines_are_billed_once() {
    let first = namespace("first", "['IAD']", "machine_per_month = 10");
    let second = namespace("second", "['IAD', 'FRA']", "machine_per_month = 10");
    let results = summary(&format!("{NETWORK}{first}{second}{SITES}"), &[]);

    assert_dollars(cost(&results, "first", "machines"), 10.0);
    assert_dollars(cost(&results, "second", "machines"), 10.0);
    assert_dollars(cost(&results, "*", "machines"), 20.0);
}

/// Dedicated machines are never shared, even if their location and price match.
#[test]
fn dedicated_machines_are_billed_per_namespace() {
    let with_machines = |name, machines| {
        let settings = format!("machines = {machines}\nconcurrency = 8\nservice = '1ms'\nprice =");
        namespace(name, "['IAD', 'FRA']", "machine_per_month = 10").replace("price =", &settings)
    };
    let text = format!(
        "{NETWORK}{}{}",
        with_machines("first", 3),
        with_machines("second", 4)
    );
    let results = summary(&text, &[]);

    assert_dollars(cost(&results, "first", "machines"), 60.0);
    assert_dollars(cost(&results, "second", "machines"), 80.0);
}

/// Both namespaces run in IAD, but their machine prices differ, so each pays in full.
#[test]
fn machines_with_different_prices_are_not_shared() {
    let first = namespace("first", "['IAD']", "machine_per_month = 10");
    let second = namespace("second", "['IAD', 'FRA']", "machine_per_month = 20");
    let results = summary(&format!("{NETWORK}{first}{second}{SITES}"), &[]);

    assert_dollars(cost(&results, "first", "machines"), 10.0);
    assert_dollars(cost(&results, "second", "machines"), 40.0);
}

/// Johannesburg must use Cape Town's prices and Auckland must use Sydney's: 0.508 and 0.480 USD/h
/// for an m5.2xlarge, versus 0.384 in us-east-1. Each replica is one machine storing 1 GB.
#[test]
fn replica_uses_nearest_region_price() {
    for (location, factor) in [
        ("aws:us-east-1", 1.0),
        ("JNB", 0.508 / 0.384),
        ("AKL", 0.480 / 0.384),
        ("nowhere", 1.0),
    ] {
        let price = "list = 'ec2-m5', machine_per_month = 100, storage = { each_gb = 10, \
                     each_region = true }, base_per_month = 7";
        let kv = namespace("kv", &format!("['{location}']"), price);
        let results = summary(&format!("{NETWORK}locations.own.nowhere = {{}}\n{kv}"), &[]);

        assert_dollars(cost(&results, "kv", "machines"), 100.0 * factor);
        assert_dollars(cost(&results, "kv", "storage"), 10.0 * factor);
        assert_dollars(cost(&results, "kv", "base"), 7.0);
    }
}

/// The scenario loader assumes that every region in a price list is a built-in location.
#[test]
fn machine_and_dynamodb_price_lists_use_built_in_regions() {
    for (name, list) in price_lists() {
        let factors = list.region_factors();
        let has_regions = list.price.machine_per_month.is_some() || name.starts_with("dynamodb");
        assert_eq!(!factors.is_empty(), has_regions, "{name}");

        for (region, factor) in factors {
            assert!(topology::find(region).is_some(), "{name}: {region}");
            assert!((1.0..2.0).contains(&factor), "{name}: {region}");
        }
    }
}
