//! Tests city name resolution, population weighting, and `edgelag list locations`.

use std::collections::BTreeMap;

use snapbox::str;

use edgelag_test_support::lab::load_with;
use edgelag_test_support::scenario_text::SMALL;
use edgelag_test_support::snapshot::assert_text;

use crate::edgelag::TestDir;

/// The small scenario's `edges` line, for tests to replace.
const EDGES: &str = r#"edges = ["FRA", "SIN"]"#;

/// Loads the small scenario with `settings` applied, and returns the client locations and their
/// rates in operations per second.
fn locations_and_rates(settings: &[&str]) -> (Vec<String>, Vec<f64>) {
    let settings: Vec<String> = settings.iter().map(|&setting| setting.to_owned()).collect();
    let case = load_with(SMALL, &settings).cases.remove(0);

    let mut locations = Vec::new();
    let mut rates = Vec::new();
    for stream in &case.client_groups[0].streams {
        locations.push(case.locations[stream.location].name.clone());
        rates.push(stream.per_second);
    }
    (locations, rates)
}

/// City names, metro area codes, and secondary airport codes work anywhere a scenario expects a
/// location.
#[test]
fn resolves_location_aliases() {
    let (locations, rates) = locations_and_rates(&[
        "locations.edges = ['london', 'nyc', 'HND']",
        "namespace.kv.replicas = ['Frankfurt', 'Washington', 'Singapore']",
        "namespace.kv.replication = { primary-backup = { primary = 'Frankfurt' } }",
        "client.users.at = { LON = 1, 'New York' = 2, NRT = 1 }",
        r#"require = ['stale_rate{location="Tokyo"} < 10%']"#,
    ]);

    assert_eq!(locations, ["LHR", "JFK", "NRT"]);
    assert_eq!(rates, [10.0, 20.0, 10.0]);
}

/// Japan gets 30 of the 40 operations per second and splits them by population. The UN's 2020
/// estimates are 37,393,000 for Tokyo and 19,165,000 for Osaka.
#[test]
fn country_weight_splits_by_population() {
    let (locations, rates) =
        locations_and_rates(&["client.users.at = { Japan = 3, 'us-east-1' = 1 }"]);

    assert_eq!(locations, ["NRT", "KIX", "FUK", "OKA", "aws:us-east-1"]);
    assert!((rates[0] / rates[1] - 37_393.0 / 19_165.0).abs() < 1e-9);
    assert!((rates[..4].iter().sum::<f64>() - 30.0).abs() < 1e-9);
    assert!((rates[4] - 10.0).abs() < 1e-9);
}

/// The summary echoes the user's location names, but the choice of alias must not affect the
/// results.
#[test]
fn aliases_change_only_summary_names() {
    let run = |replicas: &str| {
        let dir = TestDir::empty().file("s.toml", SMALL);
        let command = dir.edgelag("run s.toml --out out --regions").arg(replicas);
        let summary = command.run().exits(0).stdout();
        (summary, dir.text("out/summary.csv"))
    };
    let (by_name, table_by_name) = run("Virginia,Frankfurt,eu-west-1");
    let (by_code, table_by_code) = run("aws:us-east-1,fra,aws:eu-west-1");

    assert_eq!(table_by_name, table_by_code);
    for name in ["Virginia", "Frankfurt", " eu-west-1"] {
        assert!(by_name.contains(name), "{by_name}");
    }
    for name in ["aws:us-east-1", "Frankfurt"] {
        assert!(by_code.contains(name), "{by_code}");
    }
}

/// `top = 5` must select the UN's five largest urban areas: Tokyo, Delhi, Shanghai, São Paulo, and
/// Mexico City.
#[test]
fn top_selects_largest_cities() {
    let (locations, _) = locations_and_rates(&["locations.edges = { top = 5 }"]);
    assert_eq!(locations, ["NRT", "DEL", "PVG", "GRU", "MEX"]);
}

fn errors_with_edges(edges: &str) -> String {
    let dir = TestDir::empty().file("s.toml", SMALL.replace(EDGES, edges));
    dir.edgelag("check s.toml").run().exits(2).stderr()
}

#[test]
fn invalid_cities_are_reported() {
    assert_text(
        errors_with_edges("edges = { top = 0 }"),
        str![[r#"
error: `top` is 0; it must be from 1 to 340
 --> s.toml:6:9
  |
6 | edges = { top = 0 }
  |         ^^^^^^^^^^^

"#]],
    );
    assert_text(
        errors_with_edges("edges = { tops = 4 }"),
        str![[r#"
error: unknown key `tops`
 --> s.toml:6:11
  |
6 | edges = { tops = 4 }
  |           ^^^^ not a key of `locations.edges`
  |
  = help: did you mean `top`?

"#]],
    );
}

/// Runs `edgelag list locations <filter>` and returns its stdout.
fn list_locations(filter: &str) -> String {
    TestDir::empty()
        .edgelag(&format!("list locations {filter}"))
        .run()
        .exits(0)
        .stdout()
}

/// Returns the location codes (the first column) that `edgelag list locations <filter>` prints.
fn listed_codes(filter: &str) -> Vec<String> {
    list_locations(filter)
        .lines()
        .skip(1)
        .map_while(|row| row.split_whitespace().next())
        .map(str::to_owned)
        .collect()
}

/// The filter prefers exact cell matches and falls back to substring matching.
#[test]
fn lists_and_filters_locations() {
    assert_eq!(listed_codes("").len(), 344 + 108);
    assert_eq!(listed_codes("nyc"), ["JFK"]);
    assert!(listed_codes("london").contains(&"LHR".to_owned()));
    assert!(
        !listed_codes("DE").contains(&"ADL".to_owned()),
        "Adelaide is not in Germany"
    );

    assert!(list_locations("FRA").contains(" ~1.9 M  Frankfurt am Main, Frankfurt\n"));
    assert!(list_locations("us-east-1").contains("Ashburn, Virginia"));
    assert!(list_locations("Japan").contains("%  Osaka\n"));
    assert!(list_locations("GND").contains(" ~4 k  "));

    TestDir::empty()
        .edgelag("list locations atlantis")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: no built-in location matches `atlantis`
  = help: search by all or part of a code, city, country (DE) or continent (Europe)

"#]]);
}

fn why_at(dir: &TestDir, location: &str) -> String {
    dir.edgelag("why small.toml --format json --location")
        .arg(location)
        .run()
        .exits(0)
        .stdout()
}

/// `--location` accepts the same names as a scenario.
#[test]
#[ignore = "slow"]
fn why_accepts_city_names() {
    let dir = TestDir::with_small();

    assert_eq!(why_at(&dir, "frankfurt"), why_at(&dir, "FRA"));
    dir.edgelag("why small.toml --location London")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: unknown location `London`
  = help: available: FRA, IAD, SIN

"#]]);
}

fn export_trace_history(rows: &str) -> String {
    let poisson = "arrivals.poisson = \"40/s\"\nmix = { read = 0.9, write = 0.1 }";
    let text = SMALL.replace(poisson, r#"trace.file = "t.csv""#);
    let dir = TestDir::empty()
        .file("s.toml", text)
        .file("t.csv", format!("time,location,key\n{rows}"));
    dir.edgelag("history export s.toml").run().exits(0).stdout()
}

#[test]
fn traces_accept_cities() {
    assert_eq!(
        export_trace_history("6,Frankfurt,a\n7,singapore,b\n8,fra,a\n"),
        export_trace_history("6,FRA,a\n7,SIN,b\n8,FRA,a\n")
    );
}

/// The global median must be close to some location's median. Latency is bimodal: at most 62 ms in
/// five locations and at least 118 ms in the other five. Averaging the per-trial medians used to
/// give 103 ms for reads and 60 ms for writes.
#[test]
#[ignore = "slow"]
fn global_median_matches_some_location() {
    let text = r#"
        trials = 3
        duration = "30s"
        locations.edges = ["New York", "San Francisco", "Chicago", "London", "Frankfurt",
                           "Sao Paulo", "Mumbai", "Singapore", "Tokyo", "Sydney"]
        network.rtt.geo.profile = "backbone"
        namespace.kv.keys = { count = 30_000, size = "500B" }
        [client.users]
        at = "edges"
        per_location = true
        namespace = "kv"
        arrivals.poisson = "30/s"
        mix = { read = 9, write = 1 }
    "#;

    let dir = TestDir::empty().file("s.toml", text);
    dir.edgelag("run s.toml --on dynamodb-mrec,cassandra-local-quorum -q -o out")
        .run()
        .exits(0);

    let mut medians: BTreeMap<[String; 2], BTreeMap<String, f64>> = BTreeMap::new();
    let summary = dir.bytes("out/summary.csv");
    for row in csv::Reader::from_reader(&summary[..]).deserialize() {
        let row: BTreeMap<String, String> = row.unwrap();
        if row["metric"] == "latency" && row["stat"] == "p50" {
            let key = [row["case"].clone(), row["op"].clone()];
            let by_location = medians.entry(key).or_default();
            by_location.insert(row["location"].clone(), row["value"].parse().unwrap());
        }
    }

    assert_eq!(medians.len(), 4);
    for (key, mut by_location) in medians {
        // Allow some slack, because service time varies by a few milliseconds within a location.
        let overall = by_location.remove("*").unwrap();
        let matches_location = by_location
            .values()
            .any(|city| (city - overall).abs() < 0.015);
        assert!(matches_location, "{key:?}: {overall} for {by_location:?}");
    }
}
