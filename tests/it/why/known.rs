//! Checks a complete `why` explanation against a timeline worked out by hand.

use indoc::indoc;

use crate::edgelag::TestDir;

/// A scenario with one key and one replica in IAD. An IAD client writes every 20 s, and a SIN
/// client reads every 4 s through a cache with a 10 s TTL. The RTT is 100 ms.
const BY_HAND: &str = r#"duration = "20s"
start = "cold"
trials = 2
network.rtt.constant = "100ms"
[namespace.kv]
keys.count = 1
replicas = ["IAD"]
replication.quorum = { r = 1, w = 1 }
cache.edge.ttl = "10s"
[client.writer]
at = "IAD"
namespace = "kv"
arrivals.every = "20s"
mix = { write = 1 }
[client.reader]
at = "SIN"
namespace = "kv"
arrivals.every = "4s"
"#;

// Times are in nanoseconds.
pub(super) const MILLISECOND: u64 = 1_000_000;
pub(super) const SECOND: u64 = 1_000 * MILLISECOND;

const WRITER: &str = "writer/IAD/0";
const READER: &str = "reader/SIN/0";

/// Formats a duration the way `why` does: three significant digits, with trailing decimal zeros
/// trimmed.
fn format_duration(nanos: u64) -> String {
    let (value, unit) = if nanos < SECOND {
        (nanos as f64 / 1e6, "ms")
    } else {
        (nanos as f64 / 1e9, "s")
    };

    let decimals = (2 - value.log10().floor() as i32).max(0) as usize;
    let digits = format!("{value:.decimals$}");
    if decimals == 0 {
        return format!("{digits} {unit}");
    }
    format!(
        "{} {unit}",
        digits.trim_end_matches('0').trim_end_matches('.')
    )
}

/// Returns the start time of `client`'s first operation, in nanoseconds.
fn first_op_start(dir: &TestDir, seed: u64, client: &str) -> u64 {
    let history = dir
        .edgelag(&format!("history export hand.toml --seed {seed}"))
        .run()
        .exits(0)
        .stdout();
    let line = history.lines().find(|line| line.starts_with(client));
    let start_ns = line.unwrap().split(',').nth(4).unwrap();
    start_ns.parse().unwrap()
}

/// Finds the first seed for which the write starts between `earliest` and `latest` nanoseconds
/// after the first read.
fn seed_with_write_between(dir: &TestDir, earliest: u64, latest: u64) -> u64 {
    for seed in 1..60 {
        let write = first_op_start(dir, seed, WRITER);
        let first_read = first_op_start(dir, seed, READER);
        if first_read + earliest < write && write < first_read + latest {
            return seed;
        }
    }
    panic!("one seed in five fits");
}

/// Runs `why` and returns the contents of `why.csv`.
#[track_caller]
fn explain(dir: &TestDir, options: &str) -> String {
    dir.edgelag(&format!("why hand.toml {options}"))
        .run()
        .exits(0);
    dir.text("results/hand/why.csv")
}

/// Let w and p be the writer's and reader's start times. The cache reads the replica at p + 50 ms
/// and holds that value from p + 100 ms to p + 10.1 s. The reads at p + 4 s and p + 8 s hit, and
/// the read at p + 12 s fetches the new value.
///
/// The read at p + 8 s is stale if p + 50 ms < w < p + 8 s, and is the only stale read if w > p +
/// 4.05 s. A TTL up to 3.9 s would turn both hits into misses, a TTL up to 7.9 s only the second,
/// and any longer TTL leaves the read stale.
#[test]
fn explanation_matches_hand_calculation() {
    let dir = TestDir::empty().file("hand.toml", BY_HAND);
    let seed = seed_with_write_between(&dir, 4_050 * MILLISECOND, 8 * SECOND);
    let write = first_op_start(&dir, seed, WRITER);
    let first_read = first_op_start(&dir, seed, READER);

    let table = explain(&dir, &format!("--seed {seed}"));
    let rows = dir.table("results/hand/why.csv");
    let sentences: Vec<&str> = rows.iter().map(|row| row["sentence"].as_str()).collect();

    let filled_at = first_read + 100 * MILLISECOND;
    let expected = [
        "Reads are stale because an edge cache still has the old value",
        "0 s: Edge cache in Singapore stores the old value",
        &format!(
            "{}: Writer in Washington writes a new value",
            format_duration(write - filled_at)
        ),
        "7.9 s: Reader in Singapore gets the old value",
        "10 s: Edge cache in Singapore reaches its TTL",
    ];
    assert_eq!(sentences[..expected.len()], expected);

    let header = table.lines().next().unwrap();
    assert_eq!(
        header,
        "case,namespace,pick,number,kind,sentence,outcome,settings"
    );

    assert_eq!(rows[0]["pick"], "typical");
    assert_eq!(rows[0]["kind"], "heading");
    assert_eq!(rows[1]["pick"], "typical");
    assert_eq!(rows[1]["kind"], "sentence");
    assert_eq!(rows[5]["pick"], "");
    assert_eq!(rows[5]["kind"], "summary");
    assert_eq!(rows.last().unwrap()["kind"], "fix");
}

fn seed_with_fra_stale_and_gru_fresh(dir: &TestDir) -> u64 {
    for seed in 1..100 {
        let write = first_op_start(dir, seed, WRITER);
        let first_read = first_op_start(dir, seed, READER);
        let near_read = first_op_start(dir, seed, "near/FRA/0");
        let far_read = first_op_start(dir, seed, "far/GRU/0");

        let read_is_stale = first_read + 4 * SECOND < write && write < first_read + 8 * SECOND;
        let near_is_stale = write > 5 * SECOND && first_read < near_read + 2 * SECOND;
        let far_has_no_entry = far_read > first_read + 9 * SECOND;
        if read_is_stale && near_is_stale && far_has_no_entry {
            return seed;
        }
    }
    panic!("one seed in fifteen fits");
}

/// Checks the probe results for FRA, which reads every 4 s from time f, and GRU, which reads once.
/// The write starts at w and the stale SIN read at r.
///
/// If r < f + 10.1 s, FRA still holds the value it fetched at f + 50 ms, which is stale because f <
/// 4 s < w. GRU reads after r, so its cache is still empty and a probe gets the new value from the
/// replica.
#[test]
#[ignore = "slow"]
fn probes_at_other_locations_match_hand_calculation() {
    let extra_readers = indoc! {r#"
        [client.near]
        at = "FRA"
        namespace = "kv"
        arrivals.every = "4s"
        [client.far]
        at = "GRU"
        namespace = "kv"
        arrivals.every = "20s"
    "#};

    let dir = TestDir::empty().file("hand.toml", format!("{BY_HAND}{extra_readers}"));
    let seed = seed_with_fra_stale_and_gru_fresh(&dir);
    let at = first_op_start(&dir, seed, READER) + 8 * SECOND;

    let command = format!("why hand.toml --format json --seed {seed} --location SIN --at {at}ns");
    let json = dir.edgelag(&command).run().exits(0).json();
    for (location, behind) in [("FRA", 1), ("GRU", 0)] {
        let mut probes = json["reads"][0]["elsewhere"].as_array().unwrap().iter();
        assert_eq!(
            probes.find(|probe| probe["location"] == location).unwrap()["behind"],
            behind
        );
    }

    let manifest = dir.text("results/hand/run.json");
    assert!(
        manifest.contains(&format!("--location SIN --at {}.", at / SECOND)),
        "{manifest}"
    );
}

/// Puts a local cache with a 5 s TTL in front of the edge cache. With the first read at time p, the
/// local cache fills at p + 100 ms and serves the read at p + 4 s. At p + 8 s, it refills from the
/// edge entry, which expires at p + 10.1 s, and keeps that value until p + 13 s. A write between
/// p + 8 s and p + 12 s therefore makes only the read at p + 12 s stale.
#[test]
#[ignore = "slow"]
fn explanation_includes_local_cache() {
    let text = BY_HAND.replace("cache.edge", "cache.local.ttl = \"5s\"\ncache.edge");
    let dir = TestDir::empty().file("hand.toml", text);
    let seed = seed_with_write_between(&dir, 8 * SECOND, 12 * SECOND);

    let table = explain(&dir, &format!("--seed {seed}"));
    for expected in [
        "a local cache still has the old value",
        "0 s: Edge cache in Singapore stores the old value",
        "7.9 s: Local cache in Singapore stores the old value",
        "11.9 s: Reader in Singapore gets the old value",
        "12.9 s: Local cache in Singapore reaches its TTL",
        "--set namespace.kv.cache.local.ttl=",
    ] {
        assert!(table.contains(expected), "{expected}\n{table}");
    }
}
