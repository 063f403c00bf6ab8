//! Tests how incidents, arrival settings, and execution modes affect the files that `run` writes.

use indoc::{formatdoc, indoc};
use serde_json::Value;

use edgelag_test_support::incidents::{TWO_SITES, site_down};
use edgelag_test_support::repository::has_extension;
use edgelag_test_support::scenario_text::{three_cities, with_clients_at};

use crate::edgelag::TestDir;

#[test]
fn csvs_identify_phase_and_failed_op_kind() {
    let faults = site_down("one", "a", 20, 20) + &site_down("two", "b", 50, 10);
    let dir = TestDir::empty().file("s.toml", format!("{TWO_SITES}{faults}"));
    dir.edgelag("run s.toml -o out").run().exits(0);

    let summary = dir.text("out/summary.csv");
    let phases: Vec<&str> = summary
        .lines()
        .filter(|line| line.contains(",kv,*,read,error_rate,rate,"))
        .map(|line| line.rsplit(',').nth(1).unwrap())
        .collect();
    assert_eq!(
        phases,
        ["before", "during", "after", "during:one", "during:two"]
    );

    let timeline = dir.text("out/timeline.csv");
    assert!(timeline.contains(",read.error_rate,0.5,1,"), "{timeline}");
    assert!(!timeline.contains("write.error_rate"), "nothing is written");
}

/// The CSV outputs that depend on the arrival process.
#[derive(PartialEq)]
struct Tables {
    summary: String,
    timeline: String,
    latency: String,
}

impl Tables {
    /// Runs a two-location scenario with Poisson arrivals at `rate` and one extra client `setting`,
    /// and collects its CSVs.
    fn new(rate: &str, setting: &str) -> Tables {
        Tables::with_clients_at("'edges'", rate, setting)
    }

    fn with_clients_at(at: &str, rate: &str, setting: &str) -> Tables {
        let clients = formatdoc! {r#"
            arrivals.poisson = "{rate}"
            {setting}
            mix = {{ read = 0.9, write = 0.1 }}"#};
        let text = with_clients_at(&three_cities(&clients), at)
            .replace("48h", "1000s")
            .replace(r#"["FRA", "SIN", "SJC"]"#, r#"["FRA", "SIN"]"#);

        let dir = TestDir::empty().file("case.toml", text);
        dir.edgelag("run case.toml --quiet --out out")
            .run()
            .exits(0);
        Tables {
            summary: dir.text("out/summary.csv"),
            timeline: dir.text("out/timeline.csv"),
            latency: dir.text("out/latency.csv"),
        }
    }
}

/// Results must be byte-identical with a flat diurnal curve, or with twice the per-location rate
/// split evenly between the two locations. A flash crowd with factor 1 adds before, during, and
/// after phases to the results, so only the timeline has to match.
#[test]
fn rate_neutral_settings_do_not_change_results() {
    let baseline = Tables::new("3/s", "");
    let equal_hours = "day.hourly.weights = [2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2,2]";
    for (rate, setting) in [
        ("3/s", "day.sine = { peak = '20h', night = 1 }"),
        ("3/s", equal_hours),
    ] {
        assert!(Tables::new(rate, setting) == baseline, "{setting}");
    }
    assert!(Tables::with_clients_at("{ FRA = 5, SIN = 5 }", "6/s", "") == baseline);

    let no_crowd = "flash.none = { key = 1, start = '5s', for = '90s', factor = 1 }";
    let timeline = Tables::new("3/s", no_crowd).timeline;
    assert!(timeline == baseline.timeline);

    let crowd = "flash.some = { key = 1, start = '5s', for = '90s', factor = 2 }";
    assert!(Tables::new("3/s", crowd) != baseline);
}

/// Runs the small scenario with `options` and returns the manifest entry for its only case.
fn case_in_manifest(options: &str) -> Value {
    let dir = TestDir::with_small();
    let command = format!("run small.toml --quiet --out out {options}");
    dir.edgelag(&command).run().exits(0);
    dir.json("out/run.json")["cases"][0].clone()
}

#[test]
fn manifest_records_execution_mode() {
    let default_case = case_in_manifest("");
    assert_eq!(default_case["execution"], "partitioned");

    let sequential_case = case_in_manifest("--execution sequential");
    assert_eq!(sequential_case["execution"], "sequential");
}

/// Clients in eight locations write the hottest key about 200 times per second, and every write is
/// tracked for the 10 s that caches can serve an older version. The run should take a second or
/// two. Scanning all tracked writes on every cache fill and replica update would take minutes.
#[test]
#[ignore = "slow"]
fn tracking_all_writes_takes_seconds() {
    let text = indoc! {r#"
        seed = 7
        trials = 1
        warmup = "2s"
        duration = "62s"
        locations.edges = ["FRA", "SIN", "GRU", "NRT", "SYD", "JNB", "LHR", "SJC"]
        network.rtt.constant = "80ms"
        [namespace.kv]
        keys = { count = 1_000, popularity.zipf = 0.99 }
        visibility = { writes = 1, delays = ["0s"] }
        replicas = ["FRA", "IAD", "SIN"]
        replication.quorum = { r = 1, w = 2 }
        cache.edge.ttl = "10s"
        [client.users]
        at = "edges"
        per_location = true
        namespace = "kv"
        arrivals.poisson = "400/s"
        mix = { read = 0.5, write = 0.5 }
    "#};

    let dir = TestDir::empty().file("s.toml", text);
    for execution in ["sequential", "partitioned"] {
        let run = dir.edgelag(&format!(
            "run s.toml -o {execution} --execution {execution}"
        ));
        run.cpu_limit(60).run().exits(0);
    }

    for (name, bytes) in dir.results("sequential") {
        let is_same = bytes == dir.bytes(&format!("partitioned/{name}"));
        assert!(is_same || !has_extension(&name, "csv"), "{name} differs");
    }
}
