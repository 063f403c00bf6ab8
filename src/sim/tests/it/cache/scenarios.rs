//! End-to-end tests for bounded caches.

use edgelag_experiment::{self as experiment, CaseTrials, SummaryRow};
use edgelag_model::cache::EvictionSpec;
use edgelag_model::case::MetricName;
use edgelag_sim::Execution;
use edgelag_sim::counters::TrialResult;
use edgelag_test_support::generator::part::{all, fields, one_of, set};
use edgelag_test_support::generator::{Feature, Scenarios};
use edgelag_test_support::lab::{self, all_rows, load, metric_named};

/// A run's summary rows, plus per-trial fingerprints and event counts for detecting divergence.
#[derive(PartialEq)]
struct Run {
    rows: Vec<SummaryRow>,
    fingerprints: Vec<u64>,
    events: Vec<u64>,
}

fn run(text: &str) -> Run {
    let scenario = load(text);
    let results: Vec<CaseTrials> =
        experiment::run(&scenario.cases, 2, Execution::Sequential, &|_| true).expect("it applies");

    let trials = &results[0].trials;
    Run {
        rows: all_rows(&results),
        fingerprints: trials.iter().map(|trial| trial.fingerprint).collect(),
        events: trials.iter().map(|trial| trial.events).collect(),
    }
}

const CAPACITY_METRICS: [&str; 4] = [
    "byte_hit_ratio",
    "evictions",
    "cache_entries",
    "cache_bytes",
];

/// A cache that never fills up must behave like an unbounded cache under every eviction policy.
#[test]
#[ignore = "slow"]
fn oversized_cache_matches_unbounded_cache() {
    let evictions = EvictionSpec::ALL
        .map(EvictionSpec::name)
        .map(|policy| fields(&format!("capacity.eviction = '{policy}'")));
    let site = all([
        fields("at = 'edges', capacity.entries = 1_000_000"),
        one_of(evictions),
    ]);
    let scenarios = Scenarios::simultaneous_events()
        .always(Feature::Caches)
        .never(Feature::SecondNamespace)
        .never(Feature::Capacity)
        .with(set("client.users.at", "edges"))
        .replace("site.all", site);

    let mut bounded_runs = 0;
    scenarios.check(60, |sample| {
        let mut bounded = run(&sample.text());
        let rows = &mut bounded.rows;
        for row in rows.iter() {
            if row.metric().name().ends_with("evictions") {
                assert_eq!(row.estimate.value, 0.0);
            }
        }
        if rows
            .iter()
            .any(|row| row.metric() == MetricName::CacheEntries)
        {
            bounded_runs += 1;
        }

        rows.retain(|row| !CAPACITY_METRICS.contains(&row.metric().name()));
        let unbounded = run(&sample.without("site").text());
        assert!(bounded == unbounded, "the capacity changes the results");
    });
    assert!(bounded_runs > 20, "{bounded_runs}");
}

/// Scenarios disable caching at a single location by setting its capacity to 0.
#[test]
fn zero_capacity_location_has_no_hits() {
    let text = r#"
        trials = 2
        duration = "20s"
        locations.edges = ["FRA", "SIN"]
        [namespace.kv]
        keys.count = 1
        replicas = ["FRA"]
        replication.single = {}
        cache.edge = { ttl = "5s", sub_caches = 2, write_through = 0.5 }
        [client.users]
        at = "edges"
        namespace = "kv"
        reads = "40/s"
        writes = "1/s"
        [site.store]
        at = "FRA"
    "#;

    for limit in ["entries = 0", "bytes = '0B'"] {
        for policy in EvictionSpec::ALL.map(EvictionSpec::name) {
            let cache = format!("capacity = {{ {limit}, eviction = '{policy}' }}");
            let rows = run(&format!("{text}{cache}")).rows;
            let hit_ratio = |city| {
                let mut city_rows = rows
                    .iter()
                    .filter(|row| row.scope().location() == Some(city));
                let row = city_rows.find(|row| row.metric() == MetricName::HitRatio);
                row.expect("the city has reads").estimate.value
            };

            assert_eq!(hit_ratio("FRA"), 0.0, "{cache}");
            assert!(hit_ratio("SIN") > 0.8, "{cache}");
        }
    }
}

/// A scenario in which two namespaces compete for 40 kB caches at three edges and one upper tier
/// location. It also exercises write-through, tag purges, updates, and sessions.
const SHARED: &str = r#"
    seed = 3
    trials = 2
    warmup = "20s"
    duration = "200s"
    locations.edges = ["FRA", "SIN", "GRU"]
    [namespace.small]
    keys = { count = 500, popularity.zipf = 0.9, size.lognormal = { median = "1kB", sigma = 1.0 } }
    replicas = ["IAD", "FRA", "SIN"]
    replication.quorum = { r = 1, w = 2 }
    cache.edge = { ttl = "60s", write_through = 0.5, refresh_ahead = "1s", stale_if_error = "10s" }
    cache.upper = { ttl = "60s", at = ["FRA"], purge = { by.tags = 7 } }
    timeout = "150ms"
    [namespace.large]
    keys = { count = 50, size.uniform = { min = "1kB", max = "30kB" } }
    replicas = ["IAD"]
    replication.single = {}
    cache.edge = { ttl = "10s", stale_while_revalidate = "5s", purge = {} }
    cache.upper = { ttl = "30s", at = ["FRA"] }
    [client.small]
    at = "edges"
    per_location = true
    namespace = "small"
    arrivals.poisson = "50/s"
    mix = { read = 0.9, write = 0.05, update = 0.05 }
    sessions = { users = 20 }
    [client.large]
    at = "edges"
    per_location = true
    namespace = "large"
    arrivals.poisson = "20/s"
    mix = { read = 0.98, write = 0.02 }
    [site.all]
    at = "edges"
    capacity = { bytes = "40kB", eviction = 'POLICY' }
"#;

/// Returns the bytes cached in `tier` at `location`, summed over all namespaces.
fn cached_bytes(trial: &TrialResult, tier: usize, location: usize) -> u128 {
    let mut bytes = 0;
    for namespace in &trial.namespaces {
        if let Some(cache) = namespace.bounded_caches[tier].get(location) {
            bytes += cache.bytes;
        }
    }
    bytes
}

/// Combined usage must fit in the 40 kB capacity and leave at most one object's worth (30 kB) free.
#[test]
#[ignore = "slow"]
fn namespaces_share_location_capacity() {
    for policy in EvictionSpec::ALL.map(EvictionSpec::name) {
        let scenario = load(&SHARED.replace("POLICY", policy));
        let results = lab::run_cases(&scenario);
        for trial in &results[0].trials {
            for (tier, locations) in [(0, 3), (1, 1)] {
                let usage: Vec<u128> = (0..results[0].case.locations.len())
                    .map(|location| cached_bytes(trial, tier, location))
                    .filter(|&bytes| bytes > 0)
                    .collect();
                assert_eq!(usage.len(), locations, "{policy}");
                assert!(
                    usage
                        .iter()
                        .all(|&bytes| (10_000..=40_000).contains(&bytes)),
                    "{policy}: {usage:?}"
                );
            }

            for namespace in &trial.namespaces {
                let caches = namespace.bounded_caches.iter().flatten();
                let evictions: u64 = caches.map(|cache| cache.evictions).sum();
                assert!(evictions > 100, "{policy}");
            }
        }
    }
}

/// A cache can't admit values that exceed its capacity, so its hit ratio and entry count must be 0.
#[test]
fn cache_smaller_than_any_value_stays_empty() {
    let rows = run(TINY_CACHE).rows;
    for metric in ["hit_ratio", "byte_hit_ratio", "cache_entries"] {
        let row = rows.iter().find(|row| row.metric() == metric_named(metric));
        assert_eq!(row.expect(metric).estimate.value, 0.0, "{metric}");
    }
}

const TINY_CACHE: &str = r#"
    duration = "100s"
    trials = 2
    [namespace.kv]
    keys = { count = 10, size = "1kB" }
    replicas = ["FRA"]
    replication.single = {}
    cache.edge = { ttl = "60s" }
    [client.users]
    at = ["SIN"]
    namespace = "kv"
    arrivals.poisson = "20/s"
    [site.edge]
    at = "SIN"
    capacity = { bytes = "500B" }
"#;
