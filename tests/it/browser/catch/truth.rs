//! The cache rule and the formulas of the page against the engine.

use serde_json::{Value, json};

use super::stored::{CHANGE_S, CITIES, reads, rows};
use super::{DESK, Page};
use crate::browser::playground::Served;
use crate::edgelag::Folder;

/// Expected: the history of the engine, read by read; without a cut, and with each cable cut under
/// each policy.
#[test]
#[ignore = "needs Chromium"]
fn every_answer_on_the_maps_is_that_of_the_engine() {
    let page = Page::open("", DESK);
    // `stale_if_error` lengthens the warm-up of caches, which gives other ages. A trace keeps the
    // reads the same.
    let mut trace = Vec::new();
    for (city, reads) in reads(CITIES, "") {
        trace.extend(
            reads
                .iter()
                .map(|(ms, _)| (ms + CHANGE_S * 1000, city.clone())),
        );
    }
    trace.sort();
    let trace = trace
        .iter()
        .fold("time,location,key\n".to_owned(), |text, (ms, city)| {
            text + &format!("{ms},{city},picture\n")
        });
    let replay = CITIES.replace(
        "arrivals.poisson = \"1/s\"",
        r#"trace = { file = "reads.csv", unit = "ms", start = "0" }"#,
    );
    // On the page a failed fetch takes no time either. Otherwise reads after the cut would join it,
    // and fail with it.
    let replay = replay.replace("timeout = \"2s\"", "timeout = \"1ms\"");
    let compare = |scenario: &str, outage: Value| {
        let engine = reads(scenario, &trace);
        assert_eq!(engine.len(), 9);
        let answers = format!("answersUntil(city, Infinity, {{ outage: {outage} }})");
        let pairs = format!("{answers}.map((it) => [Math.round(it.time * 1000), it.picture])");
        let shown = page.value(&format!(
            "Object.fromEntries(CACHES.map((city) => [city, {pairs}]))"
        ));
        for (city, reads) in &engine {
            assert_eq!(shown[city], json!(reads), "{city} with {outage}");
        }
    };
    compare(CITIES, Value::Null);
    for cable in page.value("CACHES").as_array().unwrap() {
        let cities = page.value(&format!("citiesBeyond({cable})"));
        // Each cut lasts as long as on the page.
        let until = page.value(&format!("firstStranded({cable}).time + CHOICE_SECONDS"));
        let ms = (until.as_f64().unwrap() * 1000.0).round();
        let fault = format!(
            "[fault.cable]\nwhat.cut-off.at = {cities}\nat = \"{CHANGE_S}s\"\nfor = \"{ms}ms\"\n\
             noticed_after = \"0s\"\n"
        );
        for (policy, cache) in [
            ("refuse", "\"60s\" }"),
            ("answer", "\"60s\", stale_if_error = \"1h\" }"),
        ] {
            let scenario = replay.replace("\"60s\" }", cache) + &fault;
            compare(
                &scenario,
                json!({ "cable": cable, "policy": policy, "until": until }),
            );
        }
    }
}

/// Expected: the formulas, which the next test holds against probes. Of 1,000 readers, a count has
/// a standard deviation of at most 16, and of 3.95 and 11.8 for the 1/61 and 1/6 who wait. The
/// tolerance is four of them.
#[test]
#[ignore = "needs Chromium"]
fn the_engine_answers_the_readers() {
    let page = Page::open("", DESK);
    let served = Served::start(page.folder.edgelag("play --address 127.0.0.1:0"));
    page.browser
        .open_still(&format!("{}#keep", served.address), DESK);
    for (ttl, deviation) in [(60, 3.95), (5, 11.8), (0, 0.0)] {
        page.browser.eval(&format!(
            "byId('ttl').value = TTLS.indexOf({ttl}); byId('ttl').dispatchEvent(new Event('input'))"
        ));
        page.browser
            .wait_for(&format!("simulation.answers.get({ttl})?.length === 1000"));
        let sum = |of: &str| {
            let shown = format!("new Readers(new Chart(), {ttl}).all");
            page.value(&format!(
                "{shown}.reduce((sum, {{ number, time, answer }}) => sum + ({of}), 0)"
            ))
            .as_f64()
            .unwrap()
        };
        assert_eq!(
            sum(&format!("answer === simulation.answers.get({ttl})[number]")),
            1000.0
        );
        let dogs = sum(&format!(
            "(answer.picture === 'dog') - shareOfDogs(time, {ttl})"
        ));
        let waiting = sum(&format!(
            "(answer.source === 'paris') - shareWaiting({ttl})"
        ));
        assert!(
            dogs.abs() < 64.0 && waiting.abs() <= 4.0 * deviation,
            "TTL {ttl}: {dogs}, {waiting}"
        );
        assert_eq!(
            sum(&format!("time > {ttl} && answer.picture === 'cat'")),
            0.0
        );
    }
    assert_eq!(page.browser.console(), [""; 0]);
}

/// One city that reads each of many keys once a second. Writes are rare, and probes follow them.
const MANY_PICTURES: &str = r#"seed = 1
trials = 4
horizon = "20min"
[locations]
edges = ["CDG", "NRT"]
[network]
rtt.constant = "0s"
[namespace.pictures]
keys = { count = 200, existing = 1 }
replicas = ["CDG"]
replication.single = {}
cache.edge.ttl = "60s"
visibility = { delays = ["1s", "4s", "15s", "30s", "55s", "100s"], from = ["NRT"], writes = "100%" }
[client.readers]
at = ["NRT"]
namespace = "pictures"
arrivals.poisson = "200/s"
[client.writers]
at = ["CDG"]
namespace = "pictures"
arrivals.poisson = "2/s"
mix = { write = 1 }
"#;

/// Expected: probes and hit ratio of the engine. It follows about 9,000 writes, and the page asks
/// 10,000 readers: the standard error of each share is at most 0.0053, and the tolerance is four of
/// them.
#[test]
#[ignore = "needs Chromium"]
fn lines_and_readers_agree_with_the_engine() {
    let page = Page::open("", DESK);
    let number = |expression: String| page.value(&expression).as_f64().unwrap();
    let readers = |time: &str, ttl: u32, holds: &str| {
        let all = format!(
            "Array.from({{ length: 1e4 }}, (_, number) => answerToReader(number, {time}, {ttl}))"
        );
        number(format!("{all}.filter((it) => {holds}).length / 1e4"))
    };
    for ttl in [5, 60] {
        let folder = Folder::empty().file(
            "many.toml",
            MANY_PICTURES.replace("\"60s\"", &format!("\"{ttl}s\"")),
        );
        folder.edgelag("run many.toml -o out -q").run().exits(0);
        let mut probes = rows(&folder.text("out/visibility.csv"));
        probes.retain(|row| row["source"] == "probe" && row["location"] == "NRT");
        assert!(probes.len() >= 6, "{probes:?}");
        for row in probes {
            let (time, engine) = (&row["t_s"], row["p_fresh"].parse::<f64>().unwrap());
            let line = number(format!("shareOfDogs({time}, {ttl})"));
            let dogs = readers(time, ttl, "it.picture === 'dog'");
            assert!(
                (line - engine).abs() < 0.021,
                "TTL {ttl} at {time}: line {line}, engine {engine}"
            );
            assert!(
                (dogs - line).abs() < 0.021,
                "TTL {ttl} at {time}: readers {dogs}, line {line}"
            );
        }
        let summary = rows(&folder.text("out/summary.csv"));
        let hits = summary
            .iter()
            .find(|row| row["metric"] == "hit_ratio" && row["location"] == "*")
            .unwrap();
        let misses = 1.0 - hits["value"].parse::<f64>().unwrap();
        let formula = number(format!("shareWaiting({ttl})"));
        assert!(
            (formula / misses - 1.0).abs() < 0.005,
            "TTL {ttl}: formula {formula}, engine {misses}"
        );
        let waiting = readers("30", ttl, "it.source === 'paris'");
        assert!(
            (waiting - misses).abs() < 4.0 * (misses / 1e4).sqrt(),
            "TTL {ttl}: {waiting}, engine {misses}"
        );
    }
}
