//! Percentiles are those of all trials together: one value that occurs, with an interval that
//! covers. All trials have the same network.

use std::collections::BTreeMap;

use edgelag_experiment::{self as experiment, Summary};
use edgelag_model::network::Profile;
use edgelag_sim::Execution;
use edgelag_stats::Estimate;

use crate::edgelag::{Folder, SMALL};
use crate::lab::{FindByName, load, load_with, run};
use crate::places::tables::{Row, Tables};
use crate::places::{REQUEST, round_trip};
use crate::scenario_text::scenario;

const GEOGRAPHIC: &str = "rtt.geo.profile = 'backbone'";

fn summarise(text: &str, settings: &[String]) -> Summary {
    let scenario = load_with(text, settings);
    let outcomes = experiment::run(&scenario.cases, 1, Execution::Direct, &|_| true);
    experiment::summarise(&outcomes.expect("one thread starts"))
}

fn contains(estimate: Estimate, value: f64) -> bool {
    let interval = estimate.interval;
    interval.is_some_and(|(low, high)| low <= value && value <= high)
}

/// Without jitter, each read from Sydney takes the typical round trip, whatever the seed.
#[test]
fn all_trials_and_seeds_have_the_typical_round_trip() {
    for seed in [1, 2] {
        let text = scenario()
            .seed(seed)
            .trials(3)
            .times("0s", "10s")
            .network(&format!("{GEOGRAPHIC}, jitter.constant = '0ms'"))
            .replicas("FRA", "single = {}")
            .readers("SYD", "20/s");
        let tables = Tables::of(&text.text());

        let round_trip = round_trip(&load(&text.text()).cases[0], REQUEST, "SYD", "FRA");
        for row in tables.rows("summary.csv", "metric", "latency") {
            // Coordinator and replica are both in Frankfurt, at most 0.1 ms apart.
            let excess = row.number("value") - round_trip;
            assert!(excess.abs() < 0.000_11, "{row:?} for {round_trip}");
        }
    }
}

#[test]
fn a_case_knows_whether_it_uses_the_formula() {
    let all_legs = "legs = { request = '1ms', response = '1ms', read_request = '1ms', \
                    read_response = '1ms', write_request = '1ms', write_ack = '1ms' }";
    for (network, readers, expected) in [
        (GEOGRAPHIC.to_owned(), "SYD", Some(Profile::Backbone)),
        (GEOGRAPHIC.to_owned(), "FRA", None),
        (format!("{GEOGRAPHIC}, {all_legs}"), "SYD", None),
        ("rtt.constant = '80ms'".to_owned(), "SYD", None),
    ] {
        let text = scenario()
            .times("0s", "10s")
            .network(&network)
            .replicas("FRA", "single = {}")
            .readers(readers, "1/s");

        let found = load(&text.text()).cases[0].network.profile_in_use();
        assert_eq!(found, expected, "{network}, readers at {readers}");
    }
}

/// A change passes two timers of 30 s, whose phases each trial draws once. Its delay is the sum of
/// two uniform times, whose p99 is 60 s − 30 s · √0.02 = 55.76 s. The mean of the trials' p99 is
/// 44.7 s. In the long run, a trial has the 1,000 values that such a mean needed.
#[test]
#[ignore = "slow: 8 s"]
fn a_percentile_does_not_depend_on_the_horizon() {
    let text = r#"
        trials = 200
        horizon = "20min"
        [namespace.last]
        keys.count = 10
        replicas = ["IAD"]
        replication.single = {}
        source = { namespace = "middle", batch = "30s" }
        [namespace.middle]
        keys.count = 10
        replicas = ["IAD"]
        replication.single = {}
        source = { namespace = "kv", batch = "30s" }
        [namespace.kv]
        keys.count = 10
        replicas = ["IAD"]
        replication.single = {}
        [client.readers]
        at = ["IAD"]
        namespace = "last"
        arrivals.poisson = "1/min"
        [client.writers]
        at = ["IAD"]
        namespace = "kv"
        arrivals.poisson = "6/min"
        mix.write = 1
    "#;

    for horizon in ["20min", "200min"] {
        let summary = summarise(text, &[format!("horizon={horizon}")]);
        let p99 = summary.find("last", "read", "stale_for", "p99").unwrap();
        assert!(
            (p99.value - 55.76).abs() < 1.5 && contains(p99, 55.76),
            "{horizon}: {p99:?}"
        );
    }
}

/// Half of the users are beside the replica, where a read takes about 4 ms. The others need more
/// than 250 ms. The mean of the trials' medians was 97 ms.
#[test]
fn a_median_between_two_groups_is_that_of_one_group() {
    for replica in ["FRA", "SYD"] {
        let users = "arrivals.poisson = '20/s', mix = { read = 0.9, write = 0.1 }, \
                     access.lognormal = { median = '2ms', sigma = 0.5 }";
        let text = scenario()
            .seed(3)
            .trials(6)
            .times("0s", "30s")
            .network(GEOGRAPHIC)
            .replicas(replica, "single = {}")
            .clients("users", "FRA SYD", users);

        let median = run(&text.text()).read("latency", "p50");
        assert!(median.value < 0.03 || median.value > 0.25, "{median:?}");
        assert!(contains(median, 0.1), "{median:?}");
    }
}

/// In five of ten cities, operations take 62 ms or less, and in the others 118 ms or more. The
/// means of the trials' medians were 103 ms for reads and 60 ms for writes.
#[test]
fn the_median_of_ten_cities_is_a_latency_of_one_of_them() {
    let text = r#"
        trials = 3
        horizon = "30s"
        locations.edges = ["New York", "San Francisco", "Chicago", "London", "Frankfurt",
                           "Sao Paulo", "Mumbai", "Singapore", "Tokyo", "Sydney"]
        network.rtt.geo.profile = "backbone"
        namespace.kv.keys = { count = 30_000, size = "500B" }
        [client.users]
        at = "edges"
        namespace = "kv"
        arrivals.poisson = "30/s"
        mix = { read = 9, write = 1 }
    "#;

    let folder = Folder::empty().file("s.toml", text);
    folder
        .edgelag("run s.toml --on dynamodb-mrec,cassandra-local-quorum -q -o out")
        .run()
        .exits(0);

    let mut medians: BTreeMap<[String; 2], BTreeMap<String, f64>> = BTreeMap::new();
    let summary = folder.bytes("out/summary.csv");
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
        // The latencies within one city differ by a few milliseconds of service time.
        let overall = by_location.remove("*").unwrap();
        let is_of_a_city = by_location
            .values()
            .any(|city| (city - overall).abs() < 0.015);
        assert!(is_of_a_city, "{key:?}: {overall} for {by_location:?}");
    }
}

/// Law: each percentile of `summary.csv` with ten values beyond it is a point of `latency.csv`,
/// with the same value and interval.
#[test]
fn the_summary_and_the_curve_agree_on_each_percentile() {
    let geographic = SMALL
        .replace(r#"rtt.constant = "80ms""#, GEOGRAPHIC)
        .replace("20/s", "200/s");
    let tables = Tables::of(&geographic);
    let curve = tables.all("latency.csv");

    let mut compared = 0;
    for row in tables.rows("summary.csv", "metric", "latency") {
        let Some(percent) = row.text("stat").strip_prefix('p') else {
            continue;
        };
        let share = percent.parse::<f64>().unwrap() / 100.0;
        if row.number("n") * (1.0 - share) < 10.0 {
            continue;
        }

        let point = point_of(&curve, &row, share);
        assert_same_number(point.text("latency_s"), row.text("value"));
        for column in ["ci_lo", "ci_hi", "n"] {
            assert_same_number(point.text(column), row.text(column));
        }
        compared += 1;
    }

    assert!(compared >= 18, "{compared}");
}

/// Compares two cells, which may both be empty. Curves of single locations have only six digits.
#[track_caller]
fn assert_same_number(of_curve: &str, of_summary: &str) {
    if of_curve != of_summary {
        let ratio = of_curve.parse::<f64>().unwrap() / of_summary.parse::<f64>().unwrap();
        assert!((ratio - 1.0).abs() < 1e-5, "{of_curve} for {of_summary}");
    }
}

/// The point at `share` of the curve that belongs to a row of the summary.
#[track_caller]
fn point_of<'a>(curve: &'a [Row], row: &Row, share: f64) -> &'a Row {
    let point = curve.iter().find(|point| {
        point.text("location") == row.text("location")
            && point.text("op") == row.text("op")
            && (point.number("share") - share).abs() < 1e-9
    });
    point.unwrap_or_else(|| panic!("no point for {row:?}"))
}

/// Eight cities with edge caches, as in the quickstart. The slowest city has an eighth of the
/// writes, so their p90 lies beside a gap.
const EIGHT_CITIES: &str = r#"
    trials = 5
    warmup = "4s"
    horizon = "34s"
    locations.edges = ["SJC", "IAD", "LHR", "FRA", "NRT", "SYD", "GRU", "JNB"]
    network.rtt.geo.profile = "backbone"
    [namespace.kv]
    keys = { count = 10, popularity.zipf = 0.99 }
    replicas = ["IAD", "FRA", "SIN"]
    replication.quorum = { r = 1, w = 2 }
    cache.edge.ttl = "2s"
    visibility = { delays = [], writes = 0 }
    [client.users]
    at = "edges"
    namespace = "kv"
    arrivals.poisson = "16/s"
    mix = { read = 0.9, write = 0.1 }
    access.lognormal = { median = "2ms", sigma = 0.5 }
"#;

/// 920 to 980 of 1,000 runs must have an interval that contains the truth. The truth comes from a
/// run that is 300 times as long, with another seed.
#[test]
#[ignore = "slow: 40 s"]
fn intervals_of_reads_and_writes_contain_the_true_percentiles() {
    const RUNS: u32 = 1_000;
    const PERCENTILES: [(&str, &str); 7] = [
        ("read", "p50"),
        ("read", "p90"),
        ("read", "p99"),
        ("read", "p99.9"),
        ("write", "p50"),
        ("write", "p90"),
        ("write", "p99"),
    ];
    let long_run = summarise(EIGHT_CITIES, &["seed=0".into(), "horizon=9004s".into()]);

    let mut covered: BTreeMap<(&str, &str), u32> = BTreeMap::new();
    for seed in 1..=RUNS {
        let summary = summarise(EIGHT_CITIES, &[format!("seed={seed}")]);
        for (op, stat) in PERCENTILES {
            let truth = long_run.find("kv", op, "latency", stat).unwrap().value;
            let estimate = summary.find("kv", op, "latency", stat).unwrap();
            *covered.entry((op, stat)).or_default() += u32::from(contains(estimate, truth));
        }
    }

    println!("{covered:?}");
    let is_as_promised = covered.values().all(|runs| (920..=980).contains(runs));
    assert!(is_as_promised, "{covered:?}");
}
