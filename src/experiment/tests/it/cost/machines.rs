//! The machines that are billed are the machines that are simulated, at the prices of their regions.

use indoc::{formatdoc, indoc};

use edgelag_experiment::{self as experiment, Summary};
use edgelag_model::price::price_lists;
use edgelag_model::topology;
use edgelag_scenario as scenario;
use edgelag_sim::Execution;
use edgelag_test_support::cards;
use edgelag_test_support::lab::{load, load_with};

use super::{cost, run};

const BRIEFLY: &str = "trials = 2\nwarmup = '0s'\nduration = '100ms'\n";

fn summary(text: &str, settings: &[String]) -> Summary {
    let scenario = load_with(&format!("{BRIEFLY}{text}"), settings);
    experiment::summarize(&run(&scenario, Execution::Direct))
}

#[track_caller]
fn assert_dollars(found: f64, expected: f64) {
    assert!(
        (found - expected).abs() < 0.005,
        "{found} USD, by hand {expected} USD"
    );
}

/// A namespace with replicas at these locations and with these prices, and its clients.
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

/// By hand, from the hourly price of the machine in us-east-1 for 720 hours, and from the hourly
/// prices of an m5.2xlarge in the regions: 0.384 USD in Ashburn, 0.460 in Frankfurt, 0.480 in
/// Singapore, and 0.384 in Oregon.
#[test]
fn presets_cost_their_machines_in_their_regions() {
    let m5_2xlarge = |hourly: &[f64]| 720.0 * hourly.iter().sum::<f64>();
    let three_continents = (0.384 + 0.460 + 0.480) / 0.384;

    for (preset, dollars) in [
        ("postgres-async", 720.0 * 0.145 * three_continents),
        ("redis-replicas", 720.0 * 0.156 * three_continents),
        ("cassandra-local-quorum", 3.0 * m5_2xlarge(&[0.384, 0.460])),
        // South Carolina is nearest to Ashburn or Ohio, and Belgium to Paris: 0.448 USD.
        ("cockroachdb", m5_2xlarge(&[0.384, 0.384, 0.448])),
    ] {
        let found = summary(&format!("extends = 'cards/{preset}.toml'"), &[]);
        assert_dollars(cost(&found, "kv", "machines"), dollars);
    }
}

/// No preset bills a replica that serves any load, and twice the machines cost twice as much.
#[test]
#[ignore = "slow"]
fn each_preset_bills_the_machines_that_it_simulates() {
    let mut billed = 0;
    for preset in scenario::presets() {
        let case = &load(&cards::workload(preset.name)).cases[0];
        if !case.namespaces[0].pays_for_machines() {
            continue;
        }
        billed += 1;

        for &at in &case.namespaces[0].placement.at {
            assert_eq!(
                case.replica_stations(&case.namespaces[0], at).len(),
                1,
                "{}",
                preset.name
            );
        }

        let twice = "namespace.kv = { machines = 2, shardable = true }";
        let base = format!("extends = 'cards/{}.toml'\nfault = 'off'\n", preset.name);
        let usual = cost(&summary(&base, &[]), "kv", "machines");
        let doubled = cost(&summary(&format!("{base}{twice}"), &[]), "kv", "machines");
        assert_dollars(doubled, 2.0 * usual);
    }

    assert!(billed >= 10, "{billed} presets");
}

/// Each replica is one machine, whatever its concurrency. A price without a list
/// is the same everywhere.
#[test]
fn a_replica_without_capacity_is_one_machine_and_gets_a_warning() {
    let kv = namespace("kv", "['IAD', 'FRA', 'SIN']", "machine_per_month = 10");
    let text = format!("{NETWORK}{kv}{SITES}");
    assert_dollars(cost(&summary(&text, &[]), "kv", "machines"), 30.0);

    let warning = "the replica of `kv` in SIN is billed as one machine, but has unlimited \
                   capacity; set `concurrency` and `service` in the namespace";
    let warns = |text: &str| {
        let warnings = load(&format!("{BRIEFLY}{text}")).warnings_besides_summary();
        warnings.iter().any(|found| found == warning)
    };
    assert!(warns(&text));
    assert!(!warns(&text.replace("at = 'FRA'", "at = ['FRA', 'SIN']")));
    assert!(!warns(&text.replace("machine_per_month", "base_per_month")));
}

/// The first namespace pays for the machine in IAD, so the second has only the one in FRA.
#[test]
fn shared_machines_are_billed_once() {
    let first = namespace("first", "['IAD']", "machine_per_month = 10");
    let second = namespace("second", "['IAD', 'FRA']", "machine_per_month = 10");
    let found = summary(&format!("{NETWORK}{first}{second}{SITES}"), &[]);

    assert_dollars(cost(&found, "first", "machines"), 10.0);
    assert_dollars(cost(&found, "second", "machines"), 10.0);
    assert_dollars(cost(&found, "*", "machines"), 20.0);
}

/// Each namespace pays for its own machines, even at the same location and price.
#[test]
fn own_machines_are_billed_to_their_namespace() {
    let with_machines = |name, machines| {
        let own = format!("machines = {machines}\nconcurrency = 8\nservice = '1ms'\nprice =");
        namespace(name, "['IAD', 'FRA']", "machine_per_month = 10").replace("price =", &own)
    };
    let text = format!(
        "{NETWORK}{}{}",
        with_machines("first", 3),
        with_machines("second", 4)
    );
    let found = summary(&text, &[]);

    assert_dollars(cost(&found, "first", "machines"), 60.0);
    assert_dollars(cost(&found, "second", "machines"), 80.0);
}

/// A different price means different machines, so the second namespace pays for both.
#[test]
fn machines_with_different_prices_are_not_shared() {
    let first = namespace("first", "['IAD']", "machine_per_month = 10");
    let second = namespace("second", "['IAD', 'FRA']", "machine_per_month = 20");
    let found = summary(&format!("{NETWORK}{first}{second}{SITES}"), &[]);

    assert_dollars(cost(&found, "first", "machines"), 10.0);
    assert_dollars(cost(&found, "second", "machines"), 40.0);
}

/// An m5.2xlarge costs 0.384 USD an hour in us-east-1, 0.508 in Cape Town, the nearest region to
/// Johannesburg, and 0.480 in Sydney, the nearest to Auckland. Each replica has one machine, and
/// stores 1 GB.
#[test]
fn a_replica_costs_what_it_does_in_the_nearest_region() {
    for (location, factor) in [
        ("aws:us-east-1", 1.0),
        ("JNB", 0.508 / 0.384),
        ("AKL", 0.480 / 0.384),
        ("nowhere", 1.0),
    ] {
        let price = "list = 'ec2-m5', machine_per_month = 100, storage = { each_gb = 10, \
                     each_region = true }, base_per_month = 7";
        let kv = namespace("kv", &format!("['{location}']"), price);
        let found = summary(&format!("{NETWORK}locations.own.nowhere = {{}}\n{kv}"), &[]);

        assert_dollars(cost(&found, "kv", "machines"), 100.0 * factor);
        assert_dollars(cost(&found, "kv", "storage"), 10.0 * factor);
        assert_dollars(cost(&found, "kv", "base"), 7.0);
    }
}

/// Loading a scenario relies on this.
#[test]
fn lists_of_machines_and_of_dynamodb_have_built_in_regions() {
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
