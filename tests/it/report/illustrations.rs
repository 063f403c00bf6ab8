//! Which charts a run gets, and that their numbers are right.

use indoc::indoc;
use serde_json::Value;

use edgelag_test_support::pictures;

use crate::edgelag::Folder;
use crate::summaries::stored_summary;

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
concurrency = 1000
service.read.exponential.mean = "10ms"
service.write = "30ms"
[client.users]
at = "FRA"
namespace = "kv"
reads = "100/s"
writes = "1/s"
"#;

fn run(scenario: &str, options: &str) -> Folder {
    run_with_exit_code(scenario, options, 0)
}

fn run_with_exit_code(scenario: &str, options: &str, code: i32) -> Folder {
    let folder = Folder::empty().file("s.toml", scenario);
    let command = format!("run s.toml -o out -q {options}");
    folder.edgelag(&command).run().exits(code);
    folder
}

fn illustrations(folder: &Folder) -> Value {
    let mut manifest = folder.json("out/run.json");
    manifest["illustrations"].take()
}

fn items(list: &Value) -> &[Value] {
    list.as_array().expect("it is a list")
}

/// One field of each item.
fn texts<'a>(list: &'a Value, field: &str) -> Vec<&'a str> {
    items(list)
        .iter()
        .map(|it| it[field].as_str().unwrap())
        .collect()
}

fn names(illustrations: &Value) -> Vec<&str> {
    texts(&illustrations["charts"], "name")
}

/// The data of the chart with this name.
fn plot<'a>(illustrations: &'a Value, name: &str) -> &'a Value {
    let mut charts = items(&illustrations["charts"]).iter();
    let chart = charts.find(|chart| chart["name"] == name).expect(name);
    chart["plot"].as_object().unwrap().values().next().unwrap()
}

/// The points of the lines of a chart with one panel.
fn lines(illustrations: &Value, name: &str) -> Vec<Vec<(f64, f64)>> {
    let point = |it: &Value| (it["x"].as_f64().unwrap(), it["y"].as_f64().unwrap());
    let all = items(&plot(illustrations, name)["facets"][0]["lines"]).iter();
    all.map(|line| items(&line["samples"]).iter().map(point).collect())
        .collect()
}

/// The quantile q of the reads is −10 ms × ln(1 − q). With 80,000 reads, four standard errors are
/// at most 6.5% of it, and the buckets of the histogram add less than 1%.
#[test]
fn the_latency_chart_has_the_quantiles_of_the_distribution() {
    let all = illustrations(&run(EXPONENTIAL, ""));
    let [reads, writes] = &lines(&all, "latency")[..] else {
        panic!("{all:#}");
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

    // One copy is never stale.
    assert_eq!(names(&all), ["map", "latency"]);
}

/// A write meets an entry of any age, so after t, the share t / TTL of the caches has expired. An
/// entry is absent for 0.2 s of 10.2 s, and 2,000 writes leave four standard errors of 4 points.
#[test]
fn old_values_fade_in_a_straight_line_on_a_linear_axis() {
    let folder = run(include_str!("illustrations/straight-line.toml"), "");
    let all = illustrations(&folder);

    let curve = &lines(&all, "staleness")[0];
    assert!(curve.len() > 10, "{curve:?}");
    for (seconds, share) in curve {
        let expected = 1.0 - ((seconds + 0.2) / 10.2).min(1.0);
        assert!((share - expected).abs() < 0.05, "{share} after {seconds} s");
    }

    let words = pictures::words(&folder.text("out/staleness.svg"));
    assert!(words.contains("0 2 s 4 s 6 s 8 s 10 s"), "{words}");
}

/// By hand: with fewer than 99% of hits, p99 is the round trip to the store with or without a
/// cache. Only the median shows that a hit takes about 4 ms.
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

    let mut dots = items(&plot(&all, "trade-off")["cases"]).iter();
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

    let timeline = plot(&all, "timeline");
    assert_eq!(
        timeline["facets"][0]["incidents"],
        serde_json::json!([[60.0, 120.0]])
    );
    assert_eq!(
        texts(&timeline["series"], "text"),
        ["write errors", "read errors"]
    );

    for (seconds, share) in lines(&all, "timeline").concat() {
        match seconds {
            ..55.0 | 125.0.. => assert_eq!(share, 0.0, "{seconds}"),
            65.0..115.0 => assert_eq!(share, 1.0, "{seconds}"),
            _ => {}
        }
    }
}

/// By hand: no old value lasts an hour, but only the store in the users' own location answers in 50
/// ms.
#[test]
fn a_trade_off_shows_the_threshold_that_rejects_cases() {
    let further = indoc! {"
        [variant.longer]
        'namespace.kv.cache.edge.ttl' = '15s'
        [variant.shorter]
        'namespace.kv.cache.edge.ttl' = '5s'
        [variant.near]
        'namespace.kv.replicas' = ['SYD']
        [variant.halfway]
        'namespace.kv.replicas' = ['SIN']
    "};
    let scenario = include_str!("illustrations/cache-looks-slow.toml").to_owned() + further;
    let thresholds = "--require staleness.max<1h --require read.p99<50ms --minimize write.p99";
    let all = illustrations(&run(&scenario, thresholds));

    let axes = ["x", "y"].map(|axis| &plot(&all, "trade-off")[axis]["name"]);
    assert_eq!(axes, ["Write latency p99", "Read latency p99"]);
}

/// A TTL of zero has no logarithm, and once made the axis linear, with all other values on top of
/// it.
#[test]
fn a_setting_has_room_for_each_value_and_the_limit_that_decides() {
    let options =
        "--vary ttl=0s,1s,10s,1h --require staleness.max<2h --require staleness.max<5s --trials 2";
    let folder = run_with_exit_code(include_str!("illustrations/straight-line.toml"), options, 1);

    let words = pictures::words(&folder.text("out/comparison-1.svg"));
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

/// Three replicas, with clients near each of them.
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

fn with_fault(what: &str, options: &str) -> Value {
    let fault = format!("[fault.f]\nwhat.{what}\nstart = '20s'\nfor = '30s'\n");
    illustrations(&run(&format!("{GLOBAL}{fault}"), options))
}

/// Each link of the map, such as `Frankfurt route London`.
fn links(illustrations: &Value) -> Vec<String> {
    let map = plot(illustrations, "map");
    let names = texts(&map["locations"], "name");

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

/// The locations and the share of failed reads of each group of clients.
fn read_errors(illustrations: &Value) -> Vec<(&str, f64)> {
    let impact = &illustrations["impacts"][0];
    let outcomes = items(&impact["rows"][0]["outcomes"]).iter();
    let shares = outcomes.map(|it| it["read_errors"]["number"].as_f64().unwrap());
    texts(&impact["groups"], "locations")
        .into_iter()
        .zip(shares)
        .collect()
}

#[test]
fn a_partition_is_on_the_map_and_split_by_side() {
    let all = with_fault("partition.at = ['SIN', 'NRT']", "");

    let expected = [
        "Frankfurt faulty Singapore",
        "Frankfurt replication Washington",
        "Frankfurt route London",
        "Singapore faulty Washington",
        "Singapore route Tokyo",
    ];
    assert_eq!(links(&all), expected);

    let [
        ("Singapore and Tokyo", asia),
        ("Washington and London", 0.0),
    ] = read_errors(&all)[..]
    else {
        panic!("{:?}", read_errors(&all));
    };
    assert!(asia > 0.95, "{asia}");
}

/// Everybody notices the election, but only the clients at the leader's site stay without service.
#[test]
fn a_small_harm_everywhere_does_not_hide_an_outage_in_one_location() {
    let all = with_fault(
        "site-down = { at = 'IAD', clients = 'fail' }",
        "--set replication=consensus",
    );

    let [("Washington", 1.0), (_, others)] = read_errors(&all)[..] else {
        panic!("{:?}", read_errors(&all));
    };
    assert!(0.0 < others && others < 0.5, "{others}");
}

#[test]
fn chance_does_not_split_the_clients() {
    for seed in 1..=5 {
        let all = with_fault(
            "store-errors = { namespaces = ['kv'], share = '30%' }",
            &format!("--seed {seed}"),
        );
        assert_eq!(texts(&all["impacts"][0]["groups"], "name"), ["All clients"]);
    }
}

#[test]
fn one_region_is_a_diagram_of_its_nodes() {
    let scenario = GLOBAL
        .replace(r#"["IAD", "FRA", "SIN"]"#, "{ FRA = 3 }")
        .replace(r#"["IAD", "LHR", "SIN", "NRT"]"#, "'FRA'");
    let all = illustrations(&run(&scenario, "--set replication=primary-backup"));

    let expected = [
        "Frankfurt route Frankfurt.1",
        "Frankfurt route Frankfurt.2",
        "Frankfurt route Frankfurt.3",
        "Frankfurt.1 replication Frankfurt.2",
        "Frankfurt.1 replication Frankfurt.3",
    ];
    assert_eq!(links(&all), expected);
    assert!(plot(&all, "map")["locations"][0]["coordinates"].is_null());
}

/// Each of 10 keys is read twice a second at each of 4 locations, so a cache with a TTL of 2 s
/// fetches it every 2.5 s plus a round trip of up to 0.25 s. Later tiers without a TTL pass that
/// on.
#[test]
fn the_request_path_has_the_rate_that_reaches_each_tier() {
    let caches = "cache.local = { ttl = '2s', coalesce = true }\ncache.edge.ttl = '1ms'";
    let all = illustrations(&run(&GLOBAL.replace("timeout = \"1s\"", caches), ""));

    let hops = items(&all["request_paths"][0]["hops"]);
    assert_eq!(hops.len(), 3);
    for (hop, expected) in hops.iter().zip([77.5..82.5, 14.3..16.2, 14.3..16.2]) {
        assert!(
            expected.contains(&hop["per_second"].as_f64().unwrap()),
            "{hop}"
        );
    }
}

#[test]
fn a_grid_has_never_exactly_where_quorums_overlap() {
    let all = illustrations(&run(GLOBAL, "--vary r=1,2,3 --vary w=1,2,3"));

    let grid = plot(&all, "comparison-1");
    for (r, w) in (1..=3).flat_map(|r| [(r, 1), (r, 2), (r, 3)]) {
        assert_eq!(
            grid["cells"][r - 1][w - 1]["is_never"],
            r + w > 3,
            "R={r}, W={w}"
        );
    }
}

/// An old value lasts for one TTL plus the slowest possible write and fetch, which take about a
/// second.
#[test]
fn each_search_has_a_curve_with_its_threshold_and_its_solution() {
    let scenario = GLOBAL.replace("timeout", "cache.edge.ttl");
    let all = illustrations(&run(
        &scenario,
        "--vary r=1,2 --maximize ttl --require staleness.max<5s",
    ));

    for name in ["comparison-1", "comparison-2"] {
        let curve = plot(&all, name);
        let solution = items(&curve["points"])
            .iter()
            .find(|it| it["is_chosen"] == true);
        assert_eq!(curve["limit"]["at"], 5.0);
        assert!(
            (3.0..5.0).contains(&solution.unwrap()["at"].as_f64().unwrap()),
            "{curve}"
        );
    }
}

#[test]
fn of_many_faults_the_worst_comes_first() {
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
    let all = illustrations(&run(&scenario, ""));
    assert_eq!(
        texts(&all["impacts"], "title")[0],
        "Replica in Frankfurt and Singapore down"
    );
}

#[test]
fn a_failed_link_to_a_distant_primary_is_on_the_map() {
    let all = with_fault(
        "link-down = { from = 'NRT', to = 'IAD' }",
        "--set replication=primary-backup",
    );
    assert!(links(&all).contains(&"Tokyo faulty Washington".to_owned()));
}

/// Every round trip takes 100 ms, and the fault adds 200 ms to each direction of one of them.
#[test]
fn a_fault_that_only_slows_requests_is_split_by_latency() {
    let scenario = r#"
        network.rtt.constant = "100ms"
        namespace.kv = { keys = 10, replicas = ["FRA"] }
        client.users = { at = ["IAD", "LHR", "NRT"], reads = "60/s", updates = "6/s" }
        fault.f = { what.link-slow = { from = "NRT", to = "FRA", added = "200ms" }, start = "200s", for = "600s" }
    "#;
    let impact = &illustrations(&run(scenario, "--trials 4"))["impacts"][0];
    assert_eq!(
        texts(&impact["groups"], "locations"),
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
fn a_change_stream_is_on_the_map() {
    let scenario = r#"
        namespace.db = { keys = 10, replicas = ["IAD"] }
        namespace.kv = { keys = 10, replicas = ["SIN"], source.namespace = "db" }
        client.writers = { namespace = "db", at = "IAD", writes = "1/s" }
        client.readers = { namespace = "kv", at = "SIN", reads = "10/s" }
    "#;
    let all = illustrations(&run(scenario, "--trials 2"));
    assert_eq!(links(&all), ["Singapore replication Washington"]);
}

/// Asia has the slowest requests, and they all fail.
#[test]
fn a_partition_does_not_seem_to_lower_the_latency() {
    let fault = "[fault.f]\nwhat.partition.at = ['SIN', 'NRT']\nstart = '20s'\nfor = '30s'";
    let folder = run(&(GLOBAL.replace("writes = \"20/s\"", "") + fault), "");

    let page = folder.text("out/report.html");
    let (first_screen, _) = page.split_once("<table").unwrap();
    assert!(first_screen.contains("Read errors"));
    assert!(!first_screen.contains("Read latency"));
}

#[test]
fn the_answer_comes_first() {
    let outage = "fault.down = { what.replica-down = {}, start = '60s', for = '20s' }\n";
    for (more, options, lead) in [
        ("", "", "map"),
        (outage, "", "timeline"),
        ("", "--vary client.users.writes=1/s,2/s", "sweep"),
        ("variant = { a = {}, b = {} }\n", "", "table"),
    ] {
        let folder = run(&format!("{more}{EXPONENTIAL}"), options);
        assert_eq!(illustrations(&folder)["lead"], lead);
    }
}

/// Writes take 30 and 60 ms, so the first bar is half as long, and the tick is at 45 / 60.
#[test]
fn bars_and_ticks_share_a_scale() {
    let cases = "variant = { fast = {}, slow.site.store.service.write = '60ms' }\n";
    let folder = run_with_exit_code(
        &format!("{cases}{EXPONENTIAL}"),
        "--require write.p50<45ms",
        1,
    );

    let all = illustrations(&folder);
    let rows = items(&plot(&all, "comparison")["rows"]);
    for (row, length, fails) in [(&rows[0], 0.5, false), (&rows[1], 1.0, true)] {
        let cell = &row["cells"][0];
        assert_eq!(
            cell["gauge"],
            serde_json::json!({ "value": length, "threshold": 0.75 })
        );
        assert_eq!(cell["fails"], fails);
    }
}
