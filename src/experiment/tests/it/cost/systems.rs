//! Checks presets' monthly costs against hand calculations from provider prices.

use indoc::formatdoc;

use edgelag_experiment as experiment;
use edgelag_test_support::lab::{self, load_with};

use super::cost;

/// Asserts a preset's itemized monthly costs in USD.
///
/// The workload is 10 reads/s, 1 write/s, and 0.1 deletes/s for 1,000 s. Scaled by 2,592 to a
/// month, that's 25.92 million reads, 2.592 million writes, and 259,200 deletes.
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

/// Prices are in USD, from aws.amazon.com/dynamodb/pricing/on-demand (2026-09-11). A million
/// replicated write units cost 0.625 (Ashburn) + 0.705 (Ireland) + 0.715 (Tokyo) = 2.045. In
/// Ashburn, a million read units cost 0.125, and storage is 0.25 per GB after 25 free GB per
/// region. With 1 kB values, a write uses one unit and an eventually consistent read uses half a
/// unit.
///
/// - Reads: 25.92 × 0.5 × 0.125 = 1.62.
/// - Writes: 2.592 × 2.045 = 5.301.
/// - Deletes: 0.2592 × 2.045 = 0.530.
/// - Transfer to two other regions at 0.02 per GB: 2.592 × 2 × 0.02 = 0.10368.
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

/// Reads in Tokyo are billed at Tokyo prices: 25.92 × 0.5 × 0.125 × 0.715 / 0.625 = 1.853 USD.
#[test]
fn dynamodb_bills_reads_in_reader_region() {
    let keys = "namespace.kv.keys={ count = 1000, size.constant = '1kB' }";
    let expected = [("origin_requests", 1.853), ("writes", 5.301)];
    assert_costs("dynamodb-mrec", "aws:ap-northeast-1", keys, &expected);
}

/// São Paulo charges 0.9375 USD per million write units and 0.1875 per million read units. Writes
/// cost 2.592 × 0.9375 = 2.43, and reads cost 25.92 × 0.5 × 0.1875 = 2.43.
#[test]
fn dynamodb_table_uses_regional_prices() {
    let namespace = "namespace.kv={ keys = { count = 1000, size.constant = '1kB' }, \
                     replicas = ['GRU'], price.list = 'dynamodb' }";
    let expected = [("origin_requests", 2.43), ("writes", 2.43)];
    assert_costs("dynamodb-mrec", "GRU", namespace, &expected);
}

/// The six nodes span two regions, so each write incurs one cross-region transfer: 2.592 million ×
/// 100 kB × 0.02 USD/GB = 5.184 USD.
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

/// A 2 kB value must be billed as two 1,024-byte write units.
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

/// Each of the three regions stores 250,000 × 400 kB = 100 GB. Storage uses the same regional
/// multipliers as writes: (100 − 25) × 0.25 × 2.045 / 0.625 = 61.35 USD.
#[test]
fn dynamodb_bills_storage_per_region() {
    let keys = "namespace.kv.keys={ count = 250000, size.constant = '400kB', existing = 1 }";
    assert_costs(
        "dynamodb-mrec",
        "aws:us-east-1",
        keys,
        &[("storage", 61.35)],
    );
}

/// Cosmos DB autoscale charges 0.012 USD/h for 100 request units (RU) per second, or 0.0333 USD per
/// million RU. A month has 25.92 million reads and 2.592 million writes.
///
/// - Eventual 1 kB reads use 1 RU: 25.92 × 0.0333 = 0.863.
/// - Strong reads use 2 RU: 25.92 × 0.0667 = 1.729.
/// - Writes use 11 RU per region: 2.592 × 0.3667 = 0.950, or 2.851 for three regions.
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

/// Three regions each store 1,000 × 1 MB, for a total of 3 GB at 0.25 USD/GB.
#[test]
fn cosmos_db_bills_storage_per_region() {
    let keys = "namespace.kv.keys={ count = 1000, size.constant = '1MB', existing = 1 }";
    assert_costs("cosmos-strong", "azure:eastus", keys, &[("storage", 0.75)]);
}
