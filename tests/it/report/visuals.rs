//! Tests chart selection and the values that each chart plots.

use indoc::indoc;
use serde_json::Value;

use edgelag_test_support::pictures;

use crate::edgelag::TestDir;
use crate::summaries::{cell, stored_summary};

/// A single-replica store with exponential read times (mean 10 ms) and constant 30 ms writes.
const EXPONENTIAL: &str = r#"
trials = 4
duration = "200s"
[namespace.kv]
keys.count = 5
replicas = ["FRA"]
replication.single = {}
[site.store]
at = "FRA"
concurrency = 1000
service.read.exponential.mean = "10ms"
service.write = "30ms"
[client.users]
at = "FRA"
namespace = "kv"
reads = "100/s"
writes = "1/s"
"#;

fn run(scenario: &str, options: &str) -> TestDir {
    run_with_exit_code(scenario, options, 0)
}

fn run_with_exit_code(scenario: &str, options: &str, code: i32) -> TestDir {
    let dir = TestDir::empty().file("s.toml", scenario);
    let command = format!("run s.toml -o out -q {options}");
    dir.edgelag(&command).run().exits(code);
    dir
}

fn load_visuals(dir: &TestDir) -> Value {
    let mut manifest = dir.json("out/run.json");
    manifest["illustrations"].take()
}

fn items(list: &Value) -> &[Value] {
    list.as_array().expect("it is a list")
}

/// Collects the string `field` from each object in a JSON array.
fn pluck<'a>(list: &'a Value, field: &str) -> Vec<&'a str> {
    items(list)
        .iter()
        .map(|item| item[field].as_str().unwrap())
        .collect()
}

fn chart_names(visuals: &Value) -> Vec<&str> {
    pluck(&visuals["charts"], "name")
}

/// Returns the plot data for the chart called `name`.
fn plot<'a>(visuals: &'a Value, name: &str) -> &'a Value {
    let mut charts = items(&visuals["charts"]).iter();
    let chart = charts.find(|chart| chart["name"] == name).expect(name);
    chart["plot"].as_object().unwrap().values().next().unwrap()
}

/// Returns each line's `(x, y)` points from a single-panel chart.
fn lines(visuals: &Value, name: &str) -> Vec<Vec<(f64, f64)>> {
    let point = |sample: &Value| (sample["x"].as_f64().unwrap(), sample["y"].as_f64().unwrap());
    let series = items(&plot(visuals, name)["facets"][0]["lines"]).iter();
    series
        .map(|line| items(&line["samples"]).iter().map(point).collect())
        .collect()
}

/// The exact read latency at quantile q is −10 ms × ln(1 − q). The tolerance covers four standard
/// errors (at most 6.5% with 80,000 reads) plus histogram bucketing error (under 1%).
#[test]
fn latency_chart_matches_exponential_quantiles() {
    let visuals = load_visuals(&run(EXPONENTIAL, ""));
    let [reads, writes] = &lines(&visuals, "latency")[..] else {
        panic!("{visuals:#}");
    };

    assert!(
        reads.len() > 70 && reads.last().unwrap().0 == 0.999,
        "{reads:?}"
    );
    for (quantile, seconds) in reads {
        let expected = -0.01 * (1.0 - quantile).ln();
        assert!(
            (seconds / expected - 1.0).abs() < 0.075,
            "{seconds} at {quantile}"
        );
    }
    assert!(
        writes
            .iter()
            .all(|(_, seconds)| (seconds - 0.03).abs() < 3e-4)
    );

    // A single replica is never stale, so the run gets no staleness chart.
    assert_eq!(chart_names(&visuals), ["map", "latency"]);
}

/// The stale fraction must fall linearly after a write. Cache entry ages are uniformly distributed,
/// so a fraction t / TTL of the entries expire within t seconds. The expected value also accounts
/// for the key being uncached for 0.2 s of every 10.2 s cycle. With 2,000 writes, four standard
/// errors come to 4 percentage points.
#[test]
fn staleness_decays_linearly_on_linear_axis() {
    let dir = run(include_str!("visuals/straight-line.toml"), "");
    let visuals = load_visuals(&dir);

    let curve = &lines(&visuals, "staleness")[0];
    assert!(curve.len() > 10, "{curve:?}");
    for (seconds, fraction) in curve {
        let expected = 1.0 - ((seconds + 0.2) / 10.2).min(1.0);
        assert!(
            (fraction - expected).abs() < 0.05,
            "{fraction} after {seconds} s"
        );
    }

    let words = pictures::words(&dir.text("out/staleness.svg"));
    assert!(words.contains("0 2 s 4 s 6 s 8 s 10 s"), "{words}");
}

/// Below a 99% hit ratio, p99 is a round trip to the store whether or not there's a cache. The
/// report has to use the median to show that a hit takes about 4 ms.
#[test]
fn report_uses_median_to_show_cache_benefit() {
    let scenario = include_str!("visuals/cache-looks-slow.toml");
    let summary = stored_summary(&run(scenario, ""));
    assert!(cell(&summary, "Read latency p50", "cached").starts_with("4."));

    let extra_variants = indoc! {"
        [variant.longer]
        'namespace.kv.cache.edge.ttl' = '15s'
        [variant.shorter]
        'namespace.kv.cache.edge.ttl' = '5s'
        [variant.near]
        'namespace.kv.replicas' = ['SIN']
    "};
    let visuals = load_visuals(&run(&format!("{scenario}{extra_variants}"), ""));

    let mut dots = items(&plot(&visuals, "trade-off")["cases"]).iter();
    let cached = dots.find(|dot| dot["name"] == "cached").unwrap();
    assert!(cached["y"]["number"].as_f64() < Some(0.005), "{cached}");
}

/// The timeline must show both read and write errors at 100% while the only replica is down.
#[test]
fn timeline_separates_read_and_write_errors() {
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
    let visuals = load_visuals(&run(&format!("{scenario}{fault}"), ""));

    let timeline = plot(&visuals, "timeline");
    assert_eq!(
        timeline["facets"][0]["bands"],
        serde_json::json!([{ "name": "down", "from": 60.0, "to": 120.0 }])
    );
    assert_eq!(
        pluck(&timeline["series"], "text"),
        ["write errors", "read errors"]
    );

    for (seconds, fraction) in lines(&visuals, "timeline").concat() {
        match seconds {
            ..55.0 | 125.0.. => assert_eq!(fraction, 0.0, "{seconds}"),
            65.0..115.0 => assert_eq!(fraction, 1.0, "{seconds}"),
            _ => {}
        }
    }
}

/// The slices are 3.33 s long, so these faults start at the beginning of one, and in its two halves.
#[test]
fn nothing_rises_before_its_fault_starts() {
    for start in [60.0, 61.0, 63.0] {
        let fault =
            format!("[fault.outage]\nwhat.replica-down = {{}}\nstart = '{start}s'\nfor = '20s'");
        let scenario = EXPONENTIAL.replace("[site.store]", "timeout = '1s'\n[site.store]");
        let dir = run(&format!("{scenario}{fault}"), "");

        // Requests count by their start, so the few that the fault finds in flight come earlier.
        let points = lines(&load_visuals(&dir), "timeline").concat();
        let is_raised = |&&(_, fraction): &&(f64, f64)| fraction > 0.05;
        let rises_at = points
            .iter()
            .filter(is_raised)
            .map(|&(seconds, _)| seconds)
            .fold(f64::MAX, f64::min);
        assert!(
            (start..start + 0.5).contains(&rises_at),
            "{rises_at} for {start}"
        );
        assert!(pictures::words(&dir.text("out/timeline.svg")).contains("outage"));
    }
}

/// Misses are 2,000/s × exp(-t / 5 s), and the capacity is 3,200/s.
#[test]
fn load_chart_has_the_resolution_of_its_caption() {
    let scenario = indoc! {"
        start = 'cold'
        trials = 2
        duration = '120s'
        namespace.db = { keys = 10_000, replicas = ['FRA'], concurrency = 64, service = '20ms', cache.edge.ttl = '120s' }
        client.app = { at = 'FRA', reads = '2000/s' }
    "};
    let dir = run(scenario, "");
    assert!(pictures::words(&dir.text("out/load.svg")).contains("Each step covers 2"));

    let steps = lines(&load_visuals(&dir), "load").concat();
    for (step, expected) in steps.chunks(2).zip([0.515, 0.345, 0.231]) {
        assert!((step[0].1 - expected).abs() < 0.03, "{steps:?}");
    }
}

#[test]
fn daily_curve_gets_a_load_chart_that_names_the_busiest_hour() {
    let scenario = indoc! {"
        trials = 2
        namespace.db = { keys = 100, replicas = ['LHR'], concurrency = 1, service = '1s' }
        client.app = { at = 'LHR', reads = '0.2/s', day.sine = { peak = '20h', night = 0.2 } }
    "};
    let words = pictures::words(&run(scenario, "").text("out/load.svg"));
    assert!(words.contains("busiest hour, from 19:"), "{words}");
}

/// A quorum hides the loss of one of three replicas.
#[test]
fn fault_that_clients_barely_notice_gets_no_impact_table() {
    let visuals = visuals_with_fault("replica-down.at = 'FRA'", "--set fault.f.detection_time=0s");
    assert_eq!(visuals["impacts"], serde_json::json!([]));
}

/// The same error rate must get the same bar, whichever side or operation it describes.
#[test]
fn columns_of_one_metric_share_a_scale() {
    let options = "--vary replication=consensus,multi-primary --show error_rate";
    let visuals = visuals_with_fault("partition.at = ['SIN', 'NRT']", options);

    let mut scales = Vec::new();
    for cell in items(&plot(&visuals, "comparison")["rows"][0]["cells"]) {
        let text = cell["text"].as_str().unwrap().trim_start_matches('~');
        let percent = text
            .strip_suffix('%')
            .and_then(|text| text.parse::<f64>().ok());
        if let Some(percent) = percent.filter(|&percent| percent > 0.0) {
            scales.push((percent, cell["gauge"]["value"].as_f64().unwrap()));
        }
    }
    assert!(scales.len() >= 2, "{scales:?}");
    for (percent, length) in scales {
        assert!(
            (percent - 100.0 * length).abs() < 5.0,
            "{percent}% gets {length}"
        );
    }
}

#[test]
fn random_ttl_is_described_by_its_range() {
    let scenario = GLOBAL.replace(
        "timeout = \"1s\"",
        "cache.edge.ttl.uniform = { min = '6s', max = '9s' }",
    );
    let setup = stored_summary(&run(&scenario, "")).setup;
    assert!(
        setup
            .iter()
            .any(|line| line.text.contains("TTL 6 s to 9 s")),
        "{setup:?}"
    );
}

/// Every case passes the one-hour staleness threshold, but only the store colocated with the users
/// responds within 50 ms. The chart should therefore plot read latency.
#[test]
fn trade_off_plots_binding_threshold() {
    let extra_variants = indoc! {"
        [variant.longer]
        'namespace.kv.cache.edge.ttl' = '15s'
        [variant.shorter]
        'namespace.kv.cache.edge.ttl' = '5s'
        [variant.near]
        'namespace.kv.replicas' = ['SYD']
        [variant.halfway]
        'namespace.kv.replicas' = ['SIN']
    "};
    let scenario = include_str!("visuals/cache-looks-slow.toml").to_owned() + extra_variants;
    let thresholds = "--require staleness.max<1h --require read.p99<50ms --minimize write.p99";
    let visuals = load_visuals(&run(&scenario, thresholds));

    let axes = ["x", "y"].map(|axis| &plot(&visuals, "trade-off")[axis]["name"]);
    assert_eq!(axes, ["Write latency p99", "Read latency p99"]);
}

/// Regression test: log(0) is undefined, so a zero TTL used to force a linear axis, which bunched
/// the other values up against zero.
#[test]
fn sweep_chart_shows_every_value_and_binding_threshold() {
    let options =
        "--vary ttl=0s,1s,10s,1h --require staleness.max<2h --require staleness.max<5s --trials 2";
    let dir = run_with_exit_code(include_str!("visuals/straight-line.toml"), options, 1);

    let words = pictures::words(&dir.text("out/comparison-1.svg"));
    for expected in [
        "0 s",
        "1 s",
        "10 s",
        "1 h",
        "TTL (log scale)",
        "must be < 5 s",
    ] {
        assert!(words.contains(expected), "{expected}: {words}");
    }
}

/// A three-region quorum store with clients near each replica.
const GLOBAL: &str = r#"
trials = 4
duration = "60s"
[namespace.kv]
keys = 10
replicas = ["IAD", "FRA", "SIN"]
replication.quorum = { r = 2, w = 2 }
timeout = "1s"
[client.users]
at = ["IAD", "LHR", "SIN", "NRT"]
reads = "80/s"
writes = "20/s"
"#;

fn visuals_with_fault(kind: &str, options: &str) -> Value {
    let fault = format!("[fault.f]\nwhat.{kind}\nstart = '20s'\nfor = '30s'\n");
    load_visuals(&run(&format!("{GLOBAL}{fault}"), options))
}

/// Returns the map's links as sorted strings like `Frankfurt route London`.
fn links(visuals: &Value) -> Vec<String> {
    let map = plot(visuals, "map");
    let names = pluck(&map["locations"], "name");

    let mut links = Vec::new();
    for link in items(&map["links"]) {
        let [a, b] = [0, 1].map(|end| names[link["ends"][end].as_u64().unwrap() as usize]);
        links.push(format!(
            "{} {} {}",
            a.min(b),
            link["kind"].as_str().unwrap(),
            a.max(b)
        ));
    }
    links.sort();
    links
}

/// Returns `(locations, read error rate)` for each group in the first incident's impact table.
fn read_errors(visuals: &Value) -> Vec<(&str, f64)> {
    let impact = &visuals["impacts"][0];
    let outcomes = items(&impact["rows"][0]["outcomes"]).iter();
    let rates = outcomes.map(|outcome| outcome["read_errors"]["number"].as_f64().unwrap());
    pluck(&impact["groups"], "locations")
        .into_iter()
        .zip(rates)
        .collect()
}

#[test]
fn partition_appears_on_map_and_splits_impact_by_side() {
    let visuals = visuals_with_fault("partition.at = ['SIN', 'NRT']", "");

    let expected = [
        "Frankfurt faulty Singapore",
        "Frankfurt replication Washington",
        "Frankfurt route London",
        "Singapore faulty Washington",
        "Singapore route Tokyo",
    ];
    assert_eq!(links(&visuals), expected);

    let [
        ("Singapore and Tokyo", asia),
        ("Washington and London", 0.0),
    ] = read_errors(&visuals)[..]
    else {
        panic!("{:?}", read_errors(&visuals));
    };
    assert!(asia > 0.95, "{asia}");
}

/// The chart must show the total outage at the leader's location, even though the election briefly
/// affects every client.
#[test]
fn minor_global_impact_does_not_hide_local_outage() {
    let visuals = visuals_with_fault(
        "site-down = { at = 'IAD', clients = 'fail' }",
        "--set replication=consensus",
    );

    let [("Washington", 1.0), (_, others)] = read_errors(&visuals)[..] else {
        panic!("{:?}", read_errors(&visuals));
    };
    assert!(0.0 < others && others < 0.5, "{others}");
}

#[test]
fn random_noise_does_not_split_clients() {
    for seed in 1..=5 {
        let visuals = visuals_with_fault(
            "store-errors = { namespaces = ['kv'], share = '30%' }",
            &format!("--seed {seed}"),
        );
        assert_eq!(
            pluck(&visuals["impacts"][0]["groups"], "name"),
            ["All clients"]
        );
    }
}

#[test]
fn single_region_renders_as_node_diagram() {
    let scenario = GLOBAL
        .replace(r#"["IAD", "FRA", "SIN"]"#, "{ FRA = 3 }")
        .replace(r#"["IAD", "LHR", "SIN", "NRT"]"#, "'FRA'");
    let visuals = load_visuals(&run(&scenario, "--set replication=primary-backup"));

    let expected = [
        "Frankfurt route Frankfurt.1",
        "Frankfurt route Frankfurt.2",
        "Frankfurt route Frankfurt.3",
        "Frankfurt.1 replication Frankfurt.2",
        "Frankfurt.1 replication Frankfurt.3",
    ];
    assert_eq!(links(&visuals), expected);
    assert!(plot(&visuals, "map")["locations"][0]["coordinates"].is_null());
}

/// Each of 4 locations reads each of 10 keys twice per second. With a 2 s TTL, the first tier
/// refetches a key every 2.5 s plus a round trip (up to 0.25 s). The edge tier's TTL is negligible,
/// so it forwards the same rate to the store.
#[test]
fn request_path_shows_rate_per_tier() {
    let caches = "cache.local = { ttl = '2s', coalesce = true }\ncache.edge.ttl = '1ms'";
    let visuals = load_visuals(&run(&GLOBAL.replace("timeout = \"1s\"", caches), ""));

    let hops = items(&visuals["request_paths"][0]["hops"]);
    assert_eq!(hops.len(), 3);
    for (hop, expected) in hops.iter().zip([77.5..82.5, 14.3..16.2, 14.3..16.2]) {
        assert!(
            expected.contains(&hop["per_second"].as_f64().unwrap()),
            "{hop}"
        );
    }
}

#[test]
fn grid_shows_never_iff_quorums_overlap() {
    let visuals = load_visuals(&run(GLOBAL, "--vary r=1,2,3 --vary w=1,2,3"));

    let grid = plot(&visuals, "comparison-1");
    for (r, w) in (1..=3).flat_map(|r| [(r, 1), (r, 2), (r, 3)]) {
        assert_eq!(
            grid["cells"][r - 1][w - 1]["is_never"],
            r + w > 3,
            "R={r}, W={w}"
        );
    }
}

/// The curves must mark the 5 s staleness limit and the best TTL. That TTL is near 4 s, since a
/// worst-case write and fetch add about 1 s.
#[test]
#[ignore = "slow"]
fn search_curves_show_threshold_and_solution() {
    let scenario = GLOBAL.replace("timeout", "cache.edge.ttl");
    let visuals = load_visuals(&run(
        &scenario,
        "--vary r=1,2 --maximize ttl --require staleness.max<5s",
    ));

    for name in ["comparison-1", "comparison-2"] {
        let curve = plot(&visuals, name);
        let solution = items(&curve["points"])
            .iter()
            .find(|point| point["is_chosen"] == true);
        assert_eq!(curve["limit"]["at"], 5.0);
        assert!(
            (3.0..5.0).contains(&solution.unwrap()["at"].as_f64().unwrap()),
            "{curve}"
        );
    }
}

#[test]
fn worst_fault_is_listed_first() {
    let mut scenario = GLOBAL.to_owned();
    for (start, at) in [
        (10, "IAD"),
        (18, "FRA"),
        (26, "SIN"),
        (34, "IAD"),
        (42, "FRA', 'SIN"),
    ] {
        scenario += &format!(
            "[fault.at-{start}]\nwhat.replica-down.at = ['{at}']\nstart = '{start}s'\nfor = '5s'\n"
        );
    }
    let visuals = load_visuals(&run(&scenario, ""));
    assert_eq!(
        pluck(&visuals["impacts"], "title")[0],
        "Replica in Frankfurt and Singapore down"
    );
}

#[test]
fn map_shows_failed_link_to_remote_primary() {
    let visuals = visuals_with_fault(
        "link-down = { from = 'NRT', to = 'IAD' }",
        "--set replication=primary-backup",
    );
    assert!(links(&visuals).contains(&"Tokyo faulty Washington".to_owned()));
}

/// The impact table must list Tokyo separately, since the fault adds 200 ms each way to its 100 ms
/// RTT.
#[test]
fn slow_link_splits_impact_by_latency() {
    let scenario = r#"
        network.rtt.constant = "100ms"
        namespace.kv = { keys = 10, replicas = ["FRA"] }
        client.users = { at = ["IAD", "LHR", "NRT"], reads = "60/s", updates = "6/s" }
        fault.f = { what.link-slow = { from = "NRT", to = "FRA", added = "200ms" }, start = "200s", for = "600s" }
    "#;
    let impact = &load_visuals(&run(scenario, "--trials 4"))["impacts"][0];
    assert_eq!(
        pluck(&impact["groups"], "locations"),
        ["Tokyo", "Washington and London"]
    );

    let outcomes = &impact["rows"][0]["outcomes"];
    assert_eq!(outcomes[0]["latencies"][0], "100 ms → 500 ms");
    assert_eq!(
        outcomes[1]["latencies"],
        serde_json::json!(["100 ms → 100 ms", "200 ms → 200 ms"])
    );
}

#[test]
fn map_shows_change_stream() {
    let scenario = r#"
        namespace.db = { keys = 10, replicas = ["IAD"] }
        namespace.kv = { keys = 10, replicas = ["SIN"], source.namespace = "db" }
        client.writers = { namespace = "db", at = "IAD", writes = "1/s" }
        client.readers = { namespace = "kv", at = "SIN", reads = "10/s" }
    "#;
    let visuals = load_visuals(&run(scenario, "--trials 2"));
    assert_eq!(links(&visuals), ["Singapore replication Washington"]);
}

/// Latency must not appear to improve when a partition fails all of Asia's requests, which are the
/// slowest (survivorship bias).
#[test]
fn partition_does_not_appear_to_improve_latency() {
    let fault = "[fault.f]\nwhat.partition.at = ['SIN', 'NRT']\nstart = '20s'\nfor = '30s'";
    let dir = run(&(GLOBAL.replace("writes = \"20/s\"", "") + fault), "");

    let lines = stored_summary(&dir).lines;
    assert!(
        lines[0].starts_with("Reads are down for 30 s"),
        "{lines:#?}"
    );
    assert!(!lines.concat().contains("down from"), "{lines:#?}");
}

#[test]
fn lead_visual_matches_run_type() {
    let outage = "fault.down = { what.replica-down = {}, start = '60s', for = '20s' }\n";
    for (extra_toml, options, lead) in [
        ("", "", "map"),
        (outage, "", "timeline"),
        ("", "--vary client.users.writes=1/s,2/s,3/s", "sweep"),
        ("", "--vary client.users.writes=1/s,2/s", "table"),
        ("variant = { a = {}, b = {} }\n", "", "table"),
    ] {
        let dir = run(&format!("{extra_toml}{EXPONENTIAL}"), options);
        assert_eq!(load_visuals(&dir)["lead"], lead);
    }
}

/// Writes take 30 ms and 60 ms, so the bar lengths are 0.5 and 1. The threshold tick sits at 45 /
/// 60 = 0.75.
#[test]
fn bars_and_ticks_use_same_scale() {
    let cases = "variant = { fast = {}, slow.site.store.service.write = '60ms' }\n";
    let dir = run_with_exit_code(
        &format!("{cases}{EXPONENTIAL}"),
        "--require write.p50<45ms",
        1,
    );

    let visuals = load_visuals(&dir);
    let rows = items(&plot(&visuals, "comparison")["rows"]);
    for (row, length, fails) in [(&rows[0], 0.5, false), (&rows[1], 1.0, true)] {
        let cell = &row["cells"][0];
        assert_eq!(
            cell["gauge"],
            serde_json::json!({ "value": length, "threshold": 0.75 })
        );
        assert_eq!(cell["fails"], fails);
    }
}
