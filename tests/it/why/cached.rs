//! Reads that a cache answered: a change of the replication helps only if the cache would have
//! fetched a newer value.

use super::known::begin;
use crate::edgelag::Folder;

/// One key and three replicas. A client in SIN reads every 5 s through a cache, a client in IAD
/// writes once. A round trip takes no time within a location, and the same time between any two.
fn scenario(round_trip: &str, ttl: &str) -> String {
    format!(
        r#"horizon = "20s"
start = "cold"
network.rtt.constant = "{round_trip}"
[namespace.kv]
keys.count = 1
replicas = ["IAD", "FRA", "SIN"]
replication.quorum = {{ r = 1, w = 1 }}
cache.edge.ttl = "{ttl}"
[client.writer]
at = "IAD"
namespace = "kv"
arrivals.every = "20s"
mix = {{ write = 1 }}
[client.reader]
at = "SIN"
namespace = "kv"
arrivals.every = "5s"
"#
    )
}

const MILLIS: u64 = 1_000_000;

/// The first seed at which the write begins in the given time after the first read, in
/// milliseconds.
fn seed(folder: &Folder, after: std::ops::Range<u64>) -> u64 {
    let fits = |&seed: &u64| {
        let [write, read] =
            ["writer/IAD/0", "reader/SIN/0"].map(|client| begin(folder, seed, client));
        (after.start * MILLIS..after.end * MILLIS).contains(&write.saturating_sub(read))
    };
    (1..200).find(fits).expect("one in twenty fits")
}

/// The read at 15 s after the first one. Returns the verdict, and the sentence about R = 3.
fn explain(folder: &Folder, seed: u64) -> (String, String) {
    let at = begin(folder, seed, "reader/SIN/0") + 15_000 * MILLIS;
    folder
        .edgelag(&format!("why hand.toml --seed {seed} --at {at}ns"))
        .run()
        .exits(0);
    let table = folder.text("results/hand/why.csv");
    let rows = csv::Reader::from_reader(table.as_bytes()).into_records();
    let sentences: Vec<String> = rows.map(|row| row.unwrap()[5].to_owned()).collect();
    let with_r = sentences
        .iter()
        .find(|line| line.starts_with("With R = 3"))
        .expect("R = 3 is tested");
    (sentences[0].clone(), with_r.clone())
}

/// The cache in SIN fetches the key at 0 s and 10 s from the replica there, and the write begins
/// between 10 and 15 s. So no R could make the read at 15 s fresh. But with R = 3 each fetch takes
/// 100 ms, so the first entry lives until 10.05 s, the cache fetches the key at 15 s, and the same
/// read is fresh by chance.
#[test]
fn replication_does_not_help_if_the_cache_had_fetched_the_value_before_the_write() {
    let folder = Folder::empty().file("hand.toml", scenario("100ms", "9950ms"));
    let seed = seed(&folder, 10_100..14_800);
    let export =
        format!("history export hand.toml --seed {seed} --set namespace.kv.replication.quorum.r=3");
    let history = folder.edgelag(&export).run().exits(0).stdout();
    let read = history
        .lines()
        .find(|line| line.starts_with("reader/SIN/3"))
        .unwrap();
    assert!(read.ends_with(",1"), "fresh by chance: {read}");
    let (verdict, with_r) = explain(&folder, seed);
    assert!(
        with_r.starts_with("With R = 3: still stale in all 10 repetitions of the fetch"),
        "{with_r}"
    );
    let (fresh, stale) = verdict.split_once("; still stale ").unwrap();
    assert!(
        !fresh.contains("R = ") && stale.contains("with R = 3"),
        "{verdict}"
    );
}

/// The write reaches the replica in SIN 2 s after its commit. The cache fetches the key at 10 s, in
/// between. With R = 3 it would have waited for the replica in IAD, which has the write.
#[test]
fn replication_helps_if_the_cache_had_fetched_the_value_after_the_write() {
    let folder = Folder::empty().file("hand.toml", scenario("4s", "9950ms"));
    let seed = seed(&folder, 8_100..9_900);
    let (verdict, with_r) = explain(&folder, seed);
    assert!(
        with_r.starts_with("With R = 3: fresh in all 10 repetitions of the fetch"),
        "{with_r}"
    );
    assert!(
        verdict
            .split("; still stale")
            .next()
            .unwrap()
            .contains("with R = 3"),
        "{verdict}"
    );
}

/// A purge arrives before the answer of a fetch that had read the old value, so the cache stores
/// this value after the purge. With a lease it does not.
#[test]
fn a_lease_helps_if_a_purge_overtakes_a_fetch() {
    let text = r#"horizon = "60s"
locations.own = { app = {}, db = {} }
network = { rtt.constant = "0s", legs.response.exponential.mean = "50ms" }
[namespace.kv]
keys.count = 100
replicas = ["db"]
replication.single = {}
cache.edge = { ttl = "1d", purge = {} }
[client.readers]
at = ["app"]
namespace = "kv"
arrivals.poisson = "500/s"
[client.writer]
at = ["db"]
namespace = "kv"
arrivals.poisson = "10/s"
mix.write = 1
"#;
    let folder = Folder::empty().file("race.toml", text);
    let output = folder
        .edgelag("why race.toml --format json")
        .run()
        .exits(0)
        .stdout();
    let found: serde_json::Value = serde_json::from_str(&output).unwrap();
    let tried = found["reads"][0]["counterfactuals"].as_array().unwrap();
    let lease = tried
        .iter()
        .find(|it| it["what"] == "purge_lease")
        .expect("it is tested");
    assert_eq!(lease["trials"][0]["outcome"], "fresh");
}
