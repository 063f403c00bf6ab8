//! Which charts a run gets, and that their numbers are right.

use indoc::indoc;
use serde_json::Value;

use edgelag_test_support::pictures;

use crate::answers::stored_summary;
use crate::edgelag::Folder;

/// One store whose reads take an exponential time of 10 ms on average, and whose writes take 30 ms.
const EXPONENTIAL: &str = r#"
trials = 4
duration = "200s"
[namespace.kv]
keys.count = 5
replicas = ["FRA"]
replication.single = {}
[site.store]
at = "FRA"
servers = 1000
service.read.exponential.mean = "10ms"
service.write = "30ms"
[client.users]
at = "FRA"
namespace = "kv"
reads = "100/s"
writes = "1/s"
"#;

fn run(scenario: &str, options: &str) -> Folder {
    let folder = Folder::empty().file("s.toml", scenario);
    let command = format!("run s.toml -o out -q {options}");
    folder.edgelag(&command).run().exits(0);
    folder
}

fn illustrations(folder: &Folder) -> Value {
    let mut manifest = folder.json("out/run.json");
    manifest["illustrations"].take()
}

fn items(list: &Value) -> &[Value] {
    list.as_array().expect("it is a list")
}

fn names(illustrations: &Value) -> Vec<&str> {
    let charts = items(&illustrations["charts"]).iter();
    charts
        .map(|chart| chart["name"].as_str().unwrap())
        .collect()
}

/// The data of the chart with this name.
fn plot<'a>(illustrations: &'a Value, name: &str) -> &'a Value {
    let mut charts = items(&illustrations["charts"]).iter();
    let chart = charts.find(|chart| chart["name"] == name).expect(name);
    chart["plot"].as_object().unwrap().values().next().unwrap()
}

/// The share of the reads up to a time t is 1 − exp(−t / 10 ms). Four standard errors of 80,000 reads
/// are at most 0.7 points, and the buckets of the histogram move an end by less than 1 % of it.
#[test]
fn the_classes_of_latency_have_the_shares_of_its_distribution() {
    let all = illustrations(&run(EXPONENTIAL, ""));
    let [reads, writes] = items(&plot(&all, "latency")["histograms"]) else {
        panic!("{all:#}");
    };

    let mut so_far = 0.0;
    for class in items(&reads["classes"]) {
        so_far += class["share"]["number"].as_f64().unwrap();
        let end = class["up_to"].as_str().map_or(f64::INFINITY, |text| {
            text.strip_suffix(" ms").unwrap().parse().unwrap()
        });
        let expected = 1.0 - (-end / 10.0).exp();
        assert!((so_far - expected).abs() < 0.011, "{so_far} up to {end} ms");
    }

    assert!((so_far - 1.0).abs() < 0.001, "{so_far}");
    assert!(
        (5..=7).contains(&items(&reads["classes"]).len()),
        "{reads:#}"
    );

    let mut classes = items(&writes["classes"]).iter();
    let all_writes = classes.find(|class| class["share"]["text"] == "100%");
    assert_eq!(all_writes.unwrap()["up_to"], "50 ms");
}

/// One copy is never stale, so a curve would only be a line at 100 %.
#[test]
fn a_chart_whose_values_do_not_differ_is_a_sentence() {
    let all = illustrations(&run(EXPONENTIAL, "--duration 30s"));

    assert_eq!(names(&all), ["latency"]);
    assert_eq!(
        items(&all["sentences"]),
        ["In these trials, no old value was seen after a commit."]
    );
}

/// A write meets an entry of any age, so after t, the share t / TTL of the caches has expired. An entry
/// is absent for 0.2 s of 10.2 s, and 2,000 writes leave four standard errors of 4 points.
#[test]
fn old_values_fade_in_a_straight_line_on_a_linear_axis() {
    let folder = run(include_str!("illustrations/straight-line.toml"), "");
    let all = illustrations(&folder);

    let curve = items(&plot(&all, "visibility")["curve"]);
    assert!(curve.len() > 10, "{curve:?}");
    for sample in curve {
        let expected = ((sample["x"].as_f64().unwrap() + 0.2) / 10.2).min(1.0);
        let share = sample["y"].as_f64().unwrap();
        assert!((share - expected).abs() < 0.05, "{sample}");
    }

    let words = pictures::words(&folder.text("out/visibility.svg"));
    assert!(words.contains("0 2 s 4 s 6 s 8 s 10 s"), "{words}");
}

/// By hand: with fewer than 99 % of hits, p99 is the round trip to the store with or without a cache.
/// Only the median shows that a hit takes about 4 ms.
#[test]
fn a_cache_does_not_look_slow() {
    let scenario = include_str!("illustrations/cache-looks-slow.toml");
    let lines = stored_summary(&run(scenario, "")).lines;
    assert!(
        lines[1].starts_with("Read latency p50: ") && lines[1].contains(" 4."),
        "{lines:#?}"
    );

    let further = indoc! {"
        [variant.longer]
        'namespace.kv.cache.edge.ttl' = '15s'
        [variant.shorter]
        'namespace.kv.cache.edge.ttl' = '5s'
        [variant.near]
        'namespace.kv.replicas' = ['SIN']
    "};
    let all = illustrations(&run(&format!("{scenario}{further}"), ""));
    assert_eq!(names(&all), ["trade-off", "trade-off-median"]);

    let mut dots = items(&plot(&all, "trade-off-median")["cases"]).iter();
    let cached = dots.find(|dot| dot["name"] == "cached").unwrap();
    assert!(cached["y"]["number"].as_f64() < Some(0.005), "{cached}");
}

/// By hand: while the only replica is down, every read and every write fails.
#[test]
fn a_timeline_has_failed_reads_and_failed_writes_apart() {
    let fault = indoc! {"
        [fault.down]
        what.site-down.at = 'FRA'
        start = '60s'
        for = '60s'
    "};
    let scenario = EXPONENTIAL.replace(
        "at = \"FRA\"\nnamespace",
        "at = \"LHR\"\ntimeout = \"1s\"\nnamespace",
    );
    let all = illustrations(&run(&format!("{scenario}{fault}"), ""));
    assert_eq!(names(&all)[0], "timeline");

    let course = &plot(&all, "timeline")["cases"][0];
    assert_eq!(course["incidents"], serde_json::json!([[60.0, 120.0]]));
    let lines = items(&course["lines"]);
    let line_names: Vec<&Value> = lines.iter().map(|line| &line["name"]).collect();
    assert_eq!(line_names, ["write errors", "read errors"]);

    for point in lines.iter().flat_map(|line| items(&line["points"])) {
        match point[0].as_f64().unwrap() {
            ..55.0 | 125.0.. => assert_eq!(point[1], 0.0, "{point}"),
            65.0..115.0 => assert_eq!(point[1], 1.0, "{point}"),
            _ => {}
        }
    }
}

/// By hand: no old value lasts an hour, but only the store in the users' own city answers in 50 ms.
#[test]
fn a_trade_off_shows_the_goal_that_rejects_cases() {
    let further = indoc! {"
        [variant.longer]
        'namespace.kv.cache.edge.ttl' = '15s'
        [variant.shorter]
        'namespace.kv.cache.edge.ttl' = '5s'
        [variant.near]
        'namespace.kv.replicas' = ['SYD']
    "};
    let scenario = include_str!("illustrations/cache-looks-slow.toml").to_owned() + further;
    let goals = "--require staleness.max<1h --require read.p99<50ms --minimize write.p99";
    let all = illustrations(&run(&scenario, goals));

    assert_eq!(
        all["charts"][0]["title"],
        "The cases by read latency p99 and write latency p99"
    );
}

/// A TTL of zero has no logarithm, and once made the axis linear, with all other values on top of it.
#[test]
fn a_setting_has_room_for_each_value_and_the_limit_that_decides() {
    let options =
        "--vary ttl=0s,1s,10s,1h --require staleness.max<2h --require staleness.max<5s --trials 2";
    let folder = run(include_str!("illustrations/straight-line.toml"), options);

    let words = pictures::words(&folder.text("out/setting-1.svg"));
    for expected in [
        "0 s",
        "1 s",
        "10 s",
        "1 h",
        "TTL, logarithmic",
        "must be < 5 s",
    ] {
        assert!(words.contains(expected), "{expected}: {words}");
    }
}
