//! The results of the engine that the page contains: `stored.json` must be what the engine gives
//! today.

use std::collections::BTreeMap;
use std::fs;

use serde::Serialize;

use edgelag_model::case::Case;
use edgelag_test_support::repository::{assert_generated, root};

use super::engine::{self, COMPARISON, Cost};
use crate::edgelag::Folder;

/// The positions of the page's sliders, in seconds.
const TTLS: [u32; 11] = [0, 1, 2, 5, 10, 20, 30, 45, 60, 90, 120];

/// The store of the game: one copy in Paris, and a cache in each city.
const YOUR_NAMESPACE: &str = r#"[namespace.kv]
replicas = ["CDG"]
replication.single = {}
cache.edge.ttl = "60s""#;

/// A point of the last chart.
#[derive(Debug, Serialize)]
struct Store {
    /// In seconds; `None` unless the store is a cache whose copies only expire.
    ttl: Option<f64>,
    #[serde(flatten)]
    cost: Cost,
}

/// Expected: the engine, and for real systems their presets.
#[test]
#[ignore = "slow"]
fn the_page_contains_what_the_engine_gives() {
    let comparison = fs::read_to_string(root().join(COMPARISON)).unwrap();
    let reads = serde_json::to_string(&engine::read_times()).unwrap();
    let systems = serde_json::to_string(&real_systems(&comparison)).unwrap();
    let yours = serde_json::to_string(&your_stores(&comparison)).unwrap();

    let stored =
        format!("{{\n\"reads\": {reads},\n\"systems\": {systems},\n\"yours\": {yours}\n}}\n");
    assert_generated("src/teach/pages/catch/stored.json", &stored);
}

fn real_systems(comparison: &str) -> BTreeMap<String, Store> {
    let no_files = |_: &str| Ok("".into());
    let scenario = edgelag_scenario::load(COMPARISON, comparison.as_bytes(), &[], &no_files);
    let scenario = scenario.unwrap_or_else(|error| panic!("{error}"));
    let costs = engine::costs_of_presets();

    let mut systems = BTreeMap::new();
    for case in &scenario.cases {
        let store = Store {
            ttl: ttl_without_purges(case),
            cost: costs[&case.label],
        };
        systems.insert(case.label.clone(), store);
    }
    systems
}

/// Where writes purge copies, the TTL says little about how long an old one stays.
fn ttl_without_purges(case: &Case) -> Option<f64> {
    let cache = case.namespaces[0].edge.as_ref()?;
    if cache.purge.is_some() {
        return None;
    }
    Some(cache.ttl.mean.as_secs_f64())
}

/// The player's store at each TTL, with the users and the network of the comparison.
fn your_stores(comparison: &str) -> Vec<Store> {
    let (workload, _systems) = comparison.split_once("[sweep]").unwrap();
    let scenario = workload.replace("[namespace.kv]", YOUR_NAMESPACE);
    let ttls = TTLS.map(|ttl| format!("{ttl}s"));
    let sweep = format!("[sweep]\n\"namespace.kv.cache.edge.ttl\" = {ttls:?}\n");

    let folder = Folder::empty().file("yours.toml", scenario + &sweep);
    let command = folder.edgelag("run yours.toml --trials 2 -o out -q");
    command.run().exits(0);
    let costs = engine::costs(&folder.text("out/summary.csv"));
    assert_eq!(costs.len(), TTLS.len());

    let mut stores = Vec::new();
    for (ttl, (_label, cost)) in TTLS.into_iter().zip(costs) {
        let ttl = Some(f64::from(ttl));
        stores.push(Store { ttl, cost });
    }
    stores
}
