//! The first six scenes against the engine: the cache rule, the formulas, and what the page says.

use serde::Deserialize;

use super::engine::{self, Read, rows};
use super::stored::TTLS;
use super::{DESK, Page};
use crate::edgelag::Folder;

/// The time of the scene `why`.
const LATER_MS: i64 = 20_000;

/// The latest read of a city: what its people see.
fn read_at(reads: &[Read], ms: i64) -> &Read {
    reads.iter().rfind(|read| read.ms <= ms).unwrap()
}

/// Expected: the history of the engine, read by read.
#[test]
#[ignore = "needs Chromium"]
fn every_answer_on_the_maps_is_that_of_the_engine() {
    let page = Page::open("", DESK);
    let trial = engine::trial();
    assert_eq!(trial.len(), page.value::<usize>("CACHES.length"));

    for (city, reads) in trial {
        let computed = page.reads(&format!("answersUntil({city:?}, Infinity)"));
        assert_eq!(computed, reads, "{city}");
    }
}

/// Expected: the history of the engine, in which all cities have the dog after a minute.
#[test]
#[ignore = "needs Chromium"]
fn cities_that_were_asked_earlier_do_not_keep_their_cat() {
    let page = Page::open("#ask", DESK);
    page.run("performance.now = () => 0");
    page.activate("NRT");
    assert_eq!(page.picture_in("NRT"), "cat");

    page.run("performance.now = () => 69_000");
    page.activate("LOS");
    page.says("Lagos sees the dog. 70 seconds later");
    let trial = engine::trial();
    assert_eq!(
        page.picture_in("NRT"),
        read_at(&trial["NRT"], 70_000).picture
    );
}

/// Expected: the history of the engine. The story rounds to whole seconds.
#[test]
#[ignore = "needs Chromium"]
fn the_story_of_each_cat_is_that_of_the_engine() {
    let page = Page::open("#why", DESK);

    for (city, reads) in engine::trial() {
        let picture = &read_at(&reads, LATER_MS).picture;
        assert_eq!(&page.picture_in(&city), picture, "{city}");
        page.activate(&city);
        if picture == "dog" {
            page.says("has the dog.");
            continue;
        }

        // The story has the numbers: when the cat was stored, 0, 20, and the seconds left.
        let seconds: Vec<i64> =
            page.value(r"document.querySelector('.story').innerText.match(/\d+/g).map(Number)");
        let stored_ms = -1000 * seconds[0];
        let expiry_ms = LATER_MS + 1000 * seconds[3];
        assert_eq!(expiry_ms - stored_ms, 60_000, "{city}");
        assert!(reads.iter().any(|read| (read.ms - stored_ms).abs() <= 500));

        for read in reads.iter().filter(|read| read.ms > stored_ms) {
            if (read.ms - expiry_ms).abs() > 500 {
                assert_eq!(
                    read.picture == "cat",
                    read.ms < expiry_ms,
                    "{city}: {read:?}"
                );
            }
        }
    }
    page.assert_quiet();
}

/// The readers that the chart paints next.
const PAINTED_READERS: &str = "
    const painted = [];
    const { paint } = Readers.prototype;
    Readers.prototype.paint = function (options) {
      Readers.prototype.paint = paint;
      painted.push(...this.all);
      paint.call(this, options);
    };
    current.layOut();

    const simulated = simulation.answers.get(player.ttl);
    return painted.map(({ number, time, answer }) => ({
      time,
      is_dog: answer.picture === 'dog',
      waits: answer.source === 'paris',
      is_simulated: answer === simulated[number],
      line: shareOfDogs(time, player.ttl),
    }));";

#[derive(Debug, Deserialize)]
struct Reader {
    /// Seconds after the change.
    time: f64,
    is_dog: bool,
    waits: bool,
    is_simulated: bool,
    /// The share of dogs by the line of the chart.
    line: f64,
}

/// Expected: the words and the line on the screen. Of 1,000 readers, a count has a standard
/// deviation of at most 16; the tolerance is four standard deviations.
#[test]
#[ignore = "needs Chromium"]
fn the_readers_of_the_engine_fit_the_words_and_the_line() {
    let page = Page::open("", DESK);
    let _served = page.serve("#keep");

    let claims = [
        (
            60,
            "All see the dog after 60 seconds. About 1 reader in 61 waits",
        ),
        (
            10,
            "All see the dog after 10 seconds. About 1 reader in 11 waits",
        ),
        (0, "Nobody sees the cat. Everybody waits"),
    ];
    for (ttl, claim) in claims {
        page.set_ttl(ttl);
        page.says(claim);
        page.browser
            .wait_for(&format!("simulation.answers.has({ttl})"));
        let readers: Vec<Reader> = page.result(PAINTED_READERS);
        assert_eq!(readers.len(), 1000);

        let mut surplus_of_dogs = 0.0;
        let mut waiting = 0.0;
        for reader in &readers {
            assert!(reader.is_simulated);
            assert!(reader.is_dog || reader.time < f64::from(ttl), "{reader:?}");
            surplus_of_dogs += f64::from(reader.is_dog) - reader.line;
            waiting += f64::from(reader.waits);
        }
        assert!(surplus_of_dogs.abs() < 64.0, "TTL {ttl}: {surplus_of_dogs}");

        let share = 1.0 / f64::from(ttl + 1);
        let deviation = (1000.0 * share * (1.0 - share)).sqrt();
        assert!(
            (waiting - 1000.0 * share).abs() <= 4.0 * deviation,
            "TTL {ttl}: {waiting}"
        );
    }
    assert_eq!(page.browser.console(), [""; 0]);
}

/// Expected by hand: the last cat goes after the TTL, and one reader in TTL + 1 waits. So 10 s and
/// 20 s meet both goals, and the slider does not start there.
#[test]
#[ignore = "needs Chromium"]
fn goals_are_done_exactly_when_they_hold() {
    let page = Page::open("#keep", DESK);
    page.shows("#goals", "Goal: all see the dog");

    for ttl in TTLS {
        page.set_ttl(ttl);
        let fresh = if ttl <= 20 { "Done" } else { "Goal" };
        let fast = if ttl >= 9 { "Done" } else { "Goal" };
        assert_eq!(
            page.text("#goals"),
            format!("{fresh}: all see the dog within 20 s {fast}: at most 1 reader in 10 waits")
        );
    }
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

/// The number of readers that a test asks by the rule of the page.
const SAMPLE: f64 = 10_000.0;

/// Expected: probes and hit ratio of the engine. It follows about 9,000 writes, and the page asks
/// 10,000 readers: the standard error of each share is at most 0.0053, and the tolerance is four of
/// them.
#[test]
#[ignore = "needs Chromium"]
fn lines_and_readers_agree_with_the_engine() {
    let page = Page::open("", DESK);

    for ttl in [5, 60] {
        let scenario = MANY_PICTURES.replace("\"60s\"", &format!("\"{ttl}s\""));
        let folder = Folder::empty().file("many.toml", scenario);
        folder.edgelag("run many.toml -o out -q").run().exits(0);

        assert_same_dogs(&page, ttl, &folder.text("out/visibility.csv"));
        assert_same_waiting(&page, ttl, &folder.text("out/summary.csv"));
    }
}

fn assert_same_dogs(page: &Page, ttl: u32, visibility: &str) {
    let mut probes = rows(visibility);
    probes.retain(|row| row["source"] == "probe" && row["location"] == "NRT");
    assert!(probes.len() >= 6, "{probes:?}");

    for probe in probes {
        let time = &probe["t_s"];
        let engine: f64 = probe["p_fresh"].parse().unwrap();
        let line: f64 = page.value(&format!("shareOfDogs({time}, {ttl})"));
        let readers = share_of_readers(page, time, ttl, "answer.picture === 'dog'");

        let context =
            format!("TTL {ttl} at {time}: engine {engine}, line {line}, readers {readers}");
        assert!((line - engine).abs() < 0.021, "{context}");
        assert!((readers - line).abs() < 0.021, "{context}");
    }
}

fn assert_same_waiting(page: &Page, ttl: u32, summary: &str) {
    let summary = rows(summary);
    let hits = summary
        .iter()
        .find(|row| row["metric"] == "hit_ratio" && row["location"] == "*")
        .unwrap();
    let engine = 1.0 - hits["value"].parse::<f64>().unwrap();
    let formula: f64 = page.value(&format!("1 / readsPerFetch({ttl})"));
    let readers = share_of_readers(page, "30", ttl, "answer.source === 'paris'");

    let context = format!("TTL {ttl}: engine {engine}, formula {formula}, readers {readers}");
    assert!((formula / engine - 1.0).abs() < 0.005, "{context}");
    let standard_error = (engine / SAMPLE).sqrt();
    assert!((readers - engine).abs() < 4.0 * standard_error, "{context}");
}

/// The share of readers whose `answer` meets a condition.
fn share_of_readers(page: &Page, time: &str, ttl: u32, condition: &str) -> f64 {
    page.result(&format!(
        "let count = 0;
         for (let number = 0; number < {SAMPLE}; number += 1) {{
           const answer = answerToReader(number, {time}, {ttl});
           if ({condition}) count += 1;
         }}
         return count / {SAMPLE};"
    ))
}
