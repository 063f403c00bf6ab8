//! What the engine says about the world of the maps, and about the stores of the last chart.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::fs;

use serde::{Deserialize, Serialize};

use crate::edgelag::Folder;
use crate::repository::root;

const CITIES: &str = include_str!("cities.toml");

/// The time of the dog in `change.csv`.
const CHANGE_MS: i64 = 130_000;

/// A cut begins with the change, and lasts this long.
pub(super) const CUT_MS: i64 = 10_000;

/// The scenario whose users, network and systems the last chart shows.
pub(super) const COMPARISON: &str = "scenarios/policies-side-by-side.toml";

pub(super) type Row = BTreeMap<String, String>;

pub(super) fn rows(csv_text: &str) -> Vec<Row> {
    let mut reader = csv::Reader::from_reader(csv_text.as_bytes());
    reader.deserialize().map(Result::unwrap).collect()
}

#[derive(Clone, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd)]
pub(super) struct Read {
    /// Since the change.
    pub(super) ms: i64,
    /// "cat", "dog", or "none" if the read failed.
    pub(super) picture: String,
}

/// The reads of each city in their order, from its first fetch of the cat.
pub(super) type Trial = BTreeMap<String, Vec<Read>>;

/// The trial of the first scenes, in which cities remember for a minute.
pub(super) fn trial() -> Trial {
    simulate(CITIES, "")
}

/// What a city does if it cannot reach Paris.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Policy {
    Answer,
    Refuse,
}

impl Policy {
    /// Its name on the page, and the id of its button.
    pub(super) fn id(self) -> &'static str {
        match self {
            Policy::Answer => "answer",
            Policy::Refuse => "refuse",
        }
    }

    fn cache(self) -> &'static str {
        match self {
            Policy::Answer => r#"{ ttl = "0s", stale_if_error = "1h" }"#,
            Policy::Refuse => r#"{ ttl = "0s" }"#,
        }
    }
}

/// The reads of a trial again, while cities ask Paris every time and one of them is cut off.
pub(super) fn trial_with_cut(trial: &Trial, city: &str, policy: Policy) -> Trial {
    // The warm-up depends on the cache, and the random reads depend on the warm-up. A trace keeps
    // them the same.
    let replay = r#"trace = { file = "reads.csv", unit = "ms", start = "0" }"#;
    let scenario = CITIES
        .replace(r#"arrivals.poisson = "1/s""#, replay)
        .replace(r#"{ ttl = "60s" }"#, policy.cache())
        // On the page a failed fetch takes no time. Otherwise reads after the cut would join it,
        // and fail with it.
        .replace(r#"timeout = "2s""#, r#"timeout = "1ms""#);

    let fault = format!(
        r#"
        [fault.cable]
        what.cut-off.at = ["{city}"]
        at = "{CHANGE_MS}ms"
        for = "{CUT_MS}ms"
        noticed_after = "0s"
        "#
    );
    simulate(&(scenario + &fault), &trace_of(trial))
}

fn trace_of(trial: &Trial) -> String {
    let mut reads = Vec::new();
    for (city, of_city) in trial {
        reads.extend(of_city.iter().map(|read| (read.ms + CHANGE_MS, city)));
    }
    reads.sort();

    let mut trace = String::from("time,location,key\n");
    for (ms, city) in reads {
        writeln!(trace, "{ms},{city},picture").unwrap();
    }
    trace
}

/// `trace` is the file `reads.csv`.
fn simulate(scenario: &str, trace: &str) -> Trial {
    let folder = Folder::empty()
        .file("cities.toml", scenario)
        .file("change.csv", include_str!("change.csv"))
        .file("reads.csv", trace);
    let export = folder.edgelag("history export cities.toml").run().exits(0);

    let mut trial = Trial::new();
    for row in rows(&export.stdout()) {
        if let Some(read) = read_of(&row) {
            let city = row["client"].split('/').nth(1).unwrap();
            trial.entry(city.to_owned()).or_default().push(read);
        }
    }
    for reads in trial.values_mut() {
        reads.sort();
    }
    trial
}

/// `None` for a write, and for a read of the value before the cat.
fn read_of(row: &Row) -> Option<Read> {
    if row["op"] != "read" {
        return None;
    }
    let picture = match (row["ok"].as_str(), row["version"].as_str()) {
        ("ok", "0") => return None,
        ("ok", "1") => "cat",
        ("ok", _) => "dog",
        _ => "none",
    };

    let start_ns: i64 = row["start_ns"].parse().unwrap();
    Some(Read {
        ms: start_ns / 1_000_000 - CHANGE_MS,
        picture: picture.to_owned(),
    })
}

/// The two figures of a store on the last chart.
#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
pub(super) struct Cost {
    /// The mean latency of reads.
    pub(super) ms: f64,
    /// The share of stale reads.
    pub(super) stale: f64,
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

/// By preset, the published results of [`COMPARISON`].
pub(super) fn published_costs() -> BTreeMap<String, Cost> {
    let summary = root().join("results/published/policies-side-by-side/summary.csv");
    let summary = fs::read_to_string(summary).unwrap();
    costs(&summary).into_iter().collect()
}
