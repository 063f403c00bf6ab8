//! Tests that setting any scenario key to `"off"` is equivalent to omitting it.

use indoc::indoc;
use toml::Table;

use edgelag_test_support::lab::{load, load_with_file, try_load};
use edgelag_test_support::snapshot::{Transcript, stored};

use crate::edgelag::TestDir;

/// A scenario that uses a wide variety of optional tables.
const TABLES: &str = r#"
    seed = 7
    duration = "60s"
    locations.own = { here = { latitude = 5, longitude = 5 } }
    network = { jitter.constant = "1ms", link = [{ from = "FRA", legs.read_request.constant = "9ms" }] }
    limits.cases = 50
    require = ['stale_rate < 50%']
    [namespace.kv]
    keys = { count = 50, popularity.zipf = 0.9, size.constant = "2kB", existing = 0.9 }
    replicas = ["FRA", "IAD"]
    replication.primary-backup = { primary = "IAD", lag.constant = "50ms", bounds.age = "1s" }
    cache = { edge = { ttl = "5s", purge = { delay.constant = "1s" } }, upper = { ttl = "9s", at = ["IAD"] } }
    visibility = { delays = ["1s"], writes = 0.5 }
    quota.writes_per_key = "1/s"
    [fault.outage]
    what.replica-down.at = "FRA"
    start = "9s"
    for = "5s"
    [client.users]
    at = ["FRA", "here"]
    per_location = true
    namespace = "kv"
    arrivals.poisson = "20/s"
    mix = { read = 0.9, write = 0.1 }
    flash.sale = { key = 3, start = "10s", for = "5s", extra = "50/s" }
    sessions = { users = 5, route_change = 0.1 }
    retries = { retries = 2 }
    [client.jobs]
    at = "IAD"
    namespace = "kv"
    arrivals.poisson = "1/s"
    [fault.cut]
    what.partition.at = "FRA"
    start = "20s"
    for = "5s"
    [site.store]
    at = "IAD"
    concurrency = 5
    service.read.constant = "1ms"
    "#;

/// A scenario without optional tables.
const PLAIN: &str = indoc! {"
    duration = '1s'
    namespace.kv = { keys.count = 1, replicas = ['FRA'], replication.single = {} }
    client.u = { at = 'SIN', namespace = 'kv', arrivals.poisson = '3/s' }
"};

/// The tables that expand a scenario into multiple cases, as (name, valid entries) pairs.
const MULTI_CASE_TABLES: [(&str, &str); 2] = [
    ("sweep", "seed = [1, 2]"),
    ("variant", "a = {}, b.namespace.kv.keys.count = 2"),
];

/// Recursively collects the path to every key in `table`.
fn key_paths(table: &Table) -> Vec<Vec<String>> {
    let mut paths = Vec::new();
    for (key, value) in table {
        paths.push(vec![key.clone()]);
        for mut path in value.as_table().map_or_default(key_paths) {
            path.insert(0, key.clone());
            paths.push(path);
        }
    }
    paths
}

fn table_at<'t>(mut table: &'t mut Table, path: &[String]) -> &'t mut Table {
    for key in path {
        table = table[key].as_table_mut().unwrap();
    }
    table
}

/// Returns the `Debug` output for the resolved cases with source spans stripped, or `None` if the
/// scenario is invalid.
fn dump_cases(scenario: &Table) -> Option<String> {
    let loaded = try_load(&scenario.to_string(), "").ok()?;
    let text = format!("{:?}", loaded.cases);
    let parts = text
        .split("span: ")
        .map(|part| part.split_once(", value: ").map_or(part, |(_, rest)| rest));
    Some(parts.collect())
}

#[test]
fn off_equals_missing_key() {
    let scenario: Table = TABLES.parse().unwrap();
    assert!(
        dump_cases(&scenario).is_some(),
        "{:?}",
        try_load(TABLES, "").err()
    );

    let mut valid_count = 0;
    for path in key_paths(&scenario) {
        let (last, parents) = path.split_last().unwrap();
        let mut off = scenario.clone();
        table_at(&mut off, parents).insert(last.clone(), "off".into());
        let mut without = scenario.clone();
        table_at(&mut without, parents).remove(last);

        let without = dump_cases(&without);
        valid_count += usize::from(without.is_some());
        assert_eq!(dump_cases(&off), without, "{path:?}");
    }

    assert!(valid_count > 30, "{valid_count}");
}

#[test]
fn only_existing_settings_can_be_disabled() {
    let dir = TestDir::empty().file("s.toml", TABLES);

    let mut messages = Transcript::default();
    for setting in [
        "fault.ct=off",
        "site.stores=off",
        "namespace.kv.cache.egde=off",
        "namespace=off",
    ] {
        dir.edgelag(&format!("check s.toml --set {setting}"))
            .run()
            .exits(2)
            .add_stderr_to(&mut messages, setting);
    }

    messages.assert_eq(stored("switched_off/only_what_exists_can_be_switched_off"));
}

/// Returns whether extending `base` with `overrides` yields a single case with no faults, peaks, or
/// queueing stations.
fn is_plain(base: &str, overrides: &str) -> bool {
    let scenario = load_with_file(&format!("extends = 'base.toml'\n{overrides}"), base);
    let [case] = &scenario.cases[..] else {
        return false;
    };
    case.faults.is_empty() && case.peaks.is_empty() && case.stations.is_empty()
}

/// Overriding an inherited table with `{}` or `"off"` drops all of its entries.
#[test]
fn empty_collection_clears_inherited_entries() {
    let others = [
        (
            "fault",
            "x = { what.partition.at = 'SIN', start = '0s', for = '1s' }",
        ),
        ("peak", "x = { start = '0s', for = '1s', factor = 2 }"),
        ("site", "x = { at = 'FRA', service.read.constant = '1ms' }"),
    ];

    for (key, entries) in [&MULTI_CASE_TABLES[..], &others].concat() {
        let base = format!("{PLAIN}{key} = {{ {entries} }}");
        assert!(!is_plain(&base, ""), "{key}");
        for empty_value in ["{}", "'off'"] {
            let overrides = format!("{key} = {empty_value}");
            assert!(is_plain(&base, &overrides), "{overrides}");
        }
    }
}

/// A multi-case table can be `"off"` even without `extends`: in a file, in `--set`, or on one side
/// of a comparison.
#[test]
#[ignore = "slow"]
fn multi_case_tables_can_be_off_without_base() {
    for (key, entries) in MULTI_CASE_TABLES {
        let off = format!("{PLAIN}{key} = 'off'");
        assert_eq!(load(&off).cases.len(), 1, "{key}");

        let dir = TestDir::empty()
            .file("plain.toml", PLAIN)
            .file("off.toml", off)
            .file("on.toml", format!("{PLAIN}{key} = {{ {entries} }}"));
        for command in [
            format!("check on.toml --set {key}=off"),
            "run plain.toml off.toml".to_owned(),
        ] {
            dir.edgelag(&command).run().exits(0);
        }
    }
}
