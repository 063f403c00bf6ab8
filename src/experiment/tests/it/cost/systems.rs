//! Monthly costs of systems in presets, calculated by hand from the prices of their providers.

use indoc::formatdoc;

use edgelag_experiment as experiment;
use edgelag_test_support::lab::{self, load_with};

use super::cost;

/// The monthly cost of parts of a preset with ten reads and one write per second, and a deletion
/// every ten seconds, measured for 1,000 s. A month is 2,592 times as long: 25.92 million reads,
/// 2.592 million writes, 259,200 deletions.
#[track_caller]
fn assert_costs(preset: &str, location: &str, keys: &str, expected: &[(&str, f64)]) {
    let text = formatdoc! {"
        extends = 'cards/{preset}.toml'
        [client.writers]
        at = '{location}'
        namespace = 'kv'
        arrivals.every = '1s'
        mix = {{ write = 1 }}
        [client.deleters]
        at = '{location}'
        namespace = 'kv'
        arrivals.every = '10s'
        mix = {{ delete = 1 }}
    "};
    let settings = [
        "trials=1",
        "warmup=10s",
        "duration=1010s",
        &format!("client.users.at='{location}'"),
        "client.users.arrivals={ every = '100ms' }",
        "client.users.mix={ read = 1 }",
        keys,
    ];

    let scenario = load_with(&text, &settings.map(str::to_owned));
    let trials = lab::run_cases(&scenario);
    let summary = experiment::summarize(&trials);
    for &(item, dollars) in expected {
        let actual = cost(&summary, "kv", item);
        assert!(
            (actual - dollars).abs() < 0.005,
            "{preset} {item}: {actual} USD, by hand {dollars} USD"
        );
    }
}

/// aws.amazon.com/dynamodb/pricing/on-demand, 2026-09-11, 0.625 USD per million replicated write
/// units in Ashburn, 0.705 in Ireland and 0.715 in Tokyo, together 2.045. In Ashburn,
/// 0.125 USD per million read units, of which an
/// eventually consistent read takes half; 0.25 USD per GB, of which 25 are free in each region.
/// Here values have 1 KB, so a write takes one unit.
///
/// Reads: 25.92 × 0.5 × 0.125 = 1.62. Writes: 2.592 × 2.045 = 5.301. Deletions: 0.2592 × 2.045 =
/// 0.530. Each written value is sent to two other regions at 0.02 USD per GB: 2.592 × 2 ×
/// 0.02 = 0.10368.
#[test]
fn dynamodb_bills_writes_per_region() {
    let expected = [
        ("origin_requests", 1.62),
        ("writes", 5.301),
        ("deletes", 0.530),
        ("storage", 0.0),
        ("transfer", 0.104),
        ("*", 7.554),
    ];
    let keys = "namespace.kv.keys={ count = 1000, size.constant = '1kB' }";
    assert_costs("dynamodb-mrec", "aws:us-east-1", keys, &expected);
}

/// A reader in Tokyo pays the price of its own region: 25.92 × 0.5 × 0.125 × 0.715 / 0.625 = 1.853.
#[test]
fn dynamodb_bills_reads_in_reader_region() {
    let keys = "namespace.kv.keys={ count = 1000, size.constant = '1kB' }";
    let expected = [("origin_requests", 1.853), ("writes", 5.301)];
    assert_costs("dynamodb-mrec", "aws:ap-northeast-1", keys, &expected);
}

/// In São Paulo, a million write units cost 0.9375 USD and a million read units 0.1875: 2.592 ×
/// 0.9375 = 2.43, and 25.92 × 0.5 × 0.1875 = 2.43.
#[test]
fn dynamodb_table_uses_regional_prices() {
    let namespace = "namespace.kv={ keys = { count = 1000, size.constant = '1kB' }, \
                     replicas = ['GRU'], price.list = 'dynamodb' }";
    let expected = [("origin_requests", 2.43), ("writes", 2.43)];
    assert_costs("dynamodb-mrec", "GRU", namespace, &expected);
}

/// Six nodes stand in two regions, so each value crosses once: 2.592 million × 100 kB × 0.02 USD
/// per GB = 5.184.
#[test]
fn transfer_is_billed_across_regions_not_zones() {
    let keys = "namespace.kv.keys={ count = 1000, size.constant = '100kB' }";
    assert_costs(
        "cassandra-local-quorum",
        "IAD",
        keys,
        &[("transfer", 5.184)],
    );
}

/// A unit of writing has 1,024 bytes, so 2 kB are two units.
#[test]
fn dynamodb_bills_large_values_as_multiple_units() {
    let keys = "namespace.kv.keys={ count = 1000, size.constant = '2kB' }";
    let expected = [
        ("origin_requests", 1.62),
        ("writes", 10.601),
        ("deletes", 1.060),
        ("transfer", 0.207),
    ];
    assert_costs("dynamodb-mrec", "aws:us-east-1", keys, &expected);
}

/// 250,000 values of 400 KB are 100 GB in each of three regions, at the factors of the
/// writes: (100 − 25) × 0.25 × 2.045 / 0.625 = 61.35.
#[test]
fn dynamodb_bills_storage_per_region() {
    let keys = "namespace.kv.keys={ count = 250000, size.constant = '400kB' }";
    assert_costs(
        "dynamodb-mrec",
        "aws:us-east-1",
        keys,
        &[("storage", 61.35)],
    );
}

/// Cosmos DB with autoscale: 0.012 USD an hour for 100 request units per second, so 0.0333 USD for
/// a million units. A read of 1 kB takes one unit, or two at the strong level: 25.92 × 0.0333 =
/// 0.863 and 25.92 × 0.0667 = 1.729. A write takes 11 units in each region: 2.592 × 0.3667 = 0.950
/// in one, 2.851 in three.
#[test]
fn cosmos_db_bills_by_request_units() {
    let keys = "namespace.kv.keys={ count = 1000, size.constant = '1kB' }";
    assert_costs(
        "cosmos-eventual",
        "azure:eastus",
        keys,
        &[("origin_requests", 0.863), ("writes", 2.851)],
    );
    assert_costs(
        "cosmos-strong",
        "azure:eastus",
        keys,
        &[("origin_requests", 1.729), ("writes", 2.851)],
    );
}

/// 1,000 values of 1 MB in three regions are 3 GB at 0.25 USD.
#[test]
fn cosmos_db_bills_storage_per_region() {
    let keys = "namespace.kv.keys={ count = 1000, size.constant = '1MB' }";
    assert_costs("cosmos-strong", "azure:eastus", keys, &[("storage", 0.75)]);
}
