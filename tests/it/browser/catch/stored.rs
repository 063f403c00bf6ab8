//! The results of the engine that the page contains: `stored.json` must be what the engine gives
//! today.

use std::collections::BTreeMap;
use std::fs;

use serde_json::{Value, json};

use crate::edgelag::Folder;
use crate::repository::{assert_generated, root};

pub(super) const CITIES: &str = include_str!("cities.toml");

/// The time of the dog in change.csv, and the versions.
pub(super) const CHANGE_S: i64 = 130;
const PICTURES: [&str; 3] = ["before the cat", "cat", "dog"];

/// The positions of the page's sliders, in seconds.
const TTLS: [u32; 11] = [0, 1, 2, 5, 10, 20, 30, 45, 60, 90, 120];

pub(super) type Row = BTreeMap<String, String>;

pub(super) fn rows(text: &str) -> Vec<Row> {
    csv::Reader::from_reader(text.as_bytes())
        .deserialize()
        .map(Result::unwrap)
        .collect()
}

/// The reads of each city in a trial, from its first fetch of the cat: milliseconds since the
/// change, and the picture. `trace` is the file reads.csv.
pub(super) fn reads(scenario: &str, trace: &str) -> BTreeMap<String, Vec<(i64, &'static str)>> {
    let folder = Folder::empty()
        .file("cities.toml", scenario)
        .file("change.csv", include_str!("change.csv"));
    let folder = folder.file("reads.csv", trace);
    let history = folder
        .edgelag("history export cities.toml")
        .run()
        .exits(0)
        .stdout();
    let mut cities: BTreeMap<String, Vec<_>> = BTreeMap::new();
    for row in rows(&history).iter().filter(|row| row["op"] == "read") {
        let picture = if row["ok"] == "ok" {
            PICTURES[row["version"].parse::<usize>().unwrap()]
        } else {
            "none"
        };
        let ms = row["start_ns"].parse::<i64>().unwrap() / 1_000_000 - CHANGE_S * 1000;
        if picture != PICTURES[0] {
            cities
                .entry(row["client"].split('/').nth(1).unwrap().to_owned())
                .or_default()
                .push((ms, picture));
        }
    }
    for reads in cities.values_mut() {
        reads.sort_unstable();
    }
    cities
}

/// Mean latency of reads and share of stale reads, for each case of a summary, in its order.
fn costs(summary: &str) -> Vec<(String, Value)> {
    let rows = rows(summary);
    let values = |metric: &'static str, stat: &'static str| {
        let wanted = [
            ("location", "*"),
            ("op", "read"),
            ("metric", metric),
            ("stat", stat),
        ];
        let found = rows
            .iter()
            .filter(move |row| wanted.iter().all(|(column, value)| row[*column] == *value));
        found.map(|row| (row["case"].clone(), row["value"].parse::<f64>().unwrap()))
    };
    let stale: BTreeMap<String, f64> = values("stale_rate", "rate").collect();
    let cost = |(case, seconds): (String, f64)| {
        let cost = json!({ "ms": (seconds * 1e4).round() / 10.0, "stale": (stale[&case] * 1e4).round() / 1e4 });
        (case, cost)
    };
    values("latency", "mean").map(cost).collect()
}

/// The player's store, with the users, the network and the fault of the published comparison.
fn yours(published: &str) -> Vec<Value> {
    let (workload, _) = published.split_once("[compare]").unwrap();
    let store =
        "[namespace.kv]\nreplicas = [\"CDG\"]\nreplication.single = {}\ncache.edge.ttl = \"60s\"";
    let ttls = TTLS.map(|ttl| format!("{ttl}s"));
    let sweep = format!("[sweep]\n\"namespace.kv.cache.edge.ttl\" = {ttls:?}\n");
    let folder = Folder::empty().file(
        "yours.toml",
        workload.replace("[namespace.kv]", store) + &sweep,
    );
    folder
        .edgelag("run yours.toml --trials 2 -o out -q")
        .run()
        .exits(0);
    let costs = costs(&folder.text("out/summary.csv"));
    assert_eq!(costs.len(), TTLS.len());
    let with_ttl = |((_, cost), ttl): (&(_, Value), _)| json!({ "ttl": ttl, "ms": cost["ms"], "stale": cost["stale"] });
    costs.iter().zip(TTLS).map(with_ttl).collect()
}

/// Expected: the engine, and for real systems the published results.
#[test]
fn the_page_contains_what_the_engine_gives() {
    let text = |name: &str| fs::read_to_string(root().join(name)).unwrap();
    let times =
        |(city, reads): (String, Vec<(i64, _)>)| (city, reads.iter().map(|read| read.0).collect());
    let reads: BTreeMap<String, Value> = reads(CITIES, "").into_iter().map(times).collect();
    let systems = BTreeMap::from_iter(costs(&text(
        "results/published/policies-side-by-side/summary.csv",
    )));
    let yours = yours(&text("scenarios/policies-side-by-side.toml"));
    let now = format!(
        "{{\n\"reads\": {},\n\"systems\": {},\n\"yours\": {}\n}}\n",
        json!(reads),
        json!(systems),
        json!(yours)
    );
    assert_generated("src/classroom/catch/stored.json", &now);
}
