//! Runs the simulator to generate the map data for the "Catch the old value" game.

use std::collections::BTreeMap;

use edgelag_test_support::repository::root;

use crate::edgelag::TestDir;

/// The scenario shown on the game's maps, shared with the browser tests.
const CITIES: &str = "tests/browser/game/cities.toml";

/// The time at which `change.csv` overwrites the cat picture with the dog picture.
const CHANGE_MS: i64 = 130_000;

type Row = BTreeMap<String, String>;

fn parse_rows(csv_text: &str) -> Vec<Row> {
    let mut reader = csv::Reader::from_reader(csv_text.as_bytes());
    reader.deserialize().map(Result::unwrap).collect()
}

/// Returns each city's sorted read times, in milliseconds relative to `CHANGE_MS`. Skips reads of
/// the key's initial value.
pub(super) fn read_times() -> BTreeMap<String, Vec<i64>> {
    let dir = TestDir::empty();
    let command = dir.edgelag("history export").arg(root().join(CITIES));
    let history = command.run().exits(0).stdout();

    let mut times: BTreeMap<String, Vec<i64>> = BTreeMap::new();
    for row in parse_rows(&history) {
        // Version 0 is the key's initial value, which predates the cat picture.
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
