//! What the engine says about the world of the maps, and about the stores of the last chart.

use std::collections::BTreeMap;

use serde::Serialize;

use edgelag_test_support::repository::root;

use crate::edgelag::Folder;

/// The scenario behind the maps. The browser tests run it, too.
const CITIES: &str = "tests/browser/game/cities.toml";

/// The time of the dog in `change.csv`.
const CHANGE_MS: i64 = 130_000;

/// The scenario whose users, network and systems the last chart shows.
pub(super) const COMPARISON: &str = "tests/it/game/stores.toml";

type Row = BTreeMap<String, String>;

fn rows(csv_text: &str) -> Vec<Row> {
    let mut reader = csv::Reader::from_reader(csv_text.as_bytes());
    reader.deserialize().map(Result::unwrap).collect()
}

/// When each city reads, in milliseconds since the change, starting with its first fetch of the
/// cat.
pub(super) fn read_times() -> BTreeMap<String, Vec<i64>> {
    let folder = Folder::empty();
    let command = folder.edgelag("history export").arg(root().join(CITIES));
    let history = command.run().exits(0).stdout();

    let mut times: BTreeMap<String, Vec<i64>> = BTreeMap::new();
    for row in rows(&history) {
        // Version 0 is the value before the cat.
        if row["op"] != "read" || row["version"] == "0" {
            continue;
        }
        let city = row["client"].split('/').nth(1).unwrap();
        let start_ns: i64 = row["start_ns"].parse().unwrap();
        let ms = start_ns / 1_000_000 - CHANGE_MS;
        times.entry(city.to_owned()).or_default().push(ms);
    }
    for city_times in times.values_mut() {
        city_times.sort_unstable();
    }
    times
}

/// The two metrics of a store on the last chart.
#[derive(Clone, Copy, Debug, Serialize)]
pub(super) struct Cost {
    /// The mean latency of reads.
    ms: f64,
    /// The share of stale reads.
    stale: f64,
}

/// The label and the cost of each case of a summary, in its order.
pub(super) fn costs(summary: &str) -> Vec<(String, Cost)> {
    let mut reads = rows(summary);
    reads.retain(|row| row["location"] == "*" && row["op"] == "read");

    let mut costs = Vec::new();
    for latency in &reads {
        if latency["metric"] != "latency" || latency["stat"] != "mean" {
            continue;
        }
        let case = &latency["case"];
        let stale = reads
            .iter()
            .find(|row| row["case"] == *case && row["metric"] == "stale_rate")
            .unwrap();

        let cost = Cost {
            ms: ten_thousandths(latency) / 10.0,
            stale: ten_thousandths(stale) / 10_000.0,
        };
        costs.push((case.clone(), cost));
    }
    costs
}

fn ten_thousandths(row: &Row) -> f64 {
    let value: f64 = row["value"].parse().unwrap();
    (value * 10_000.0).round()
}

/// The results of [`COMPARISON`] by preset.
pub(super) fn costs_of_presets() -> BTreeMap<String, Cost> {
    let folder = Folder::empty();
    let command = folder.edgelag("run -o out -q").arg(root().join(COMPARISON));
    command.run().exits(0);
    costs(&folder.text("out/summary.csv")).into_iter().collect()
}
