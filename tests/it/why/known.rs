//! A worked example with a complete explanation.

use indoc::indoc;

use crate::edgelag::Folder;

/// One key and one replica in IAD, where a client writes every 20 s. A client in SIN reads every
/// 4 s through a cache with a TTL of 10 s. A round trip between the locations takes 100 ms.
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

/// A time as explanations write it.
pub(super) fn instant(nanos: u64) -> String {
    let millis = (nanos + MILLISECOND / 2) / MILLISECOND;
    format!("{}.{:03} s", millis / 1_000, millis % 1_000)
}

/// A duration as explanations write it: with three digits, less zeros at the end.
fn span(nanos: u64) -> String {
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

/// The start of a client's first operation.
fn begin(folder: &Folder, seed: u64, client: &str) -> u64 {
    let history = folder
        .edgelag(&format!("history export hand.toml --seed {seed}"))
        .run()
        .exits(0)
        .stdout();
    let line = history.lines().find(|line| line.starts_with(client));
    let start_ns = line.unwrap().split(',').nth(4).unwrap();
    start_ns.parse().unwrap()
}

/// The first seed with which the write begins in this range of times after the first read.
fn seed_with_write_between(folder: &Folder, earliest: u64, latest: u64) -> u64 {
    for seed in 1..60 {
        let write = begin(folder, seed, WRITER);
        let first_read = begin(folder, seed, READER);
        if first_read + earliest < write && write < first_read + latest {
            return seed;
        }
    }
    panic!("one seed in five fits");
}

/// Runs `why`, and returns `why.csv`.
#[track_caller]
fn explain(folder: &Folder, options: &str) -> String {
    folder
        .edgelag(&format!("why hand.toml {options}"))
        .run()
        .exits(0);
    folder.text("results/hand/why.csv")
}

/// Everything follows from the start times of the writer (w) and the reader (p). The cache is
/// filled at p + 100 ms with the state of the replica at p + 50 ms, and uses it until p + 10.1 s.
/// It answers the reads at p + 4 s and p + 8 s; the read at p + 12 s gets the write. The read at
/// p + 8 s is stale if w lies between p + 50 ms and p + 8 s. With a TTL of at most 3.9 s the reads
/// at p + 4 s and p + 8 s miss, with at most 7.9 s only the latter, and with more it is stale. If
/// w > p + 4.05 s it is the only stale read.
#[test]
fn the_explanation_matches_the_calculation_by_hand() {
    let folder = Folder::empty().file("hand.toml", BY_HAND);
    let seed = seed_with_write_between(&folder, 4_050 * MILLISECOND, 8 * SECOND);
    let write = begin(&folder, seed, WRITER);
    let first_read = begin(&folder, seed, READER);

    let table = explain(&folder, &format!("--seed {seed}"));
    let rows = folder.table("results/hand/why.csv");
    let sentences: Vec<&str> = rows.iter().map(|row| row["sentence"].as_str()).collect();

    let written = instant(write);
    let fetched = instant(first_read + 50 * MILLISECOND);
    let too_early = span(write - first_read - 50 * MILLISECOND);
    let stored = instant(first_read + 100 * MILLISECOND);
    let expired = instant(first_read + 10_100 * MILLISECOND);
    let stale = instant(first_read + 8 * SECOND);
    let overdue = span(first_read + 8 * SECOND - write);
    let fresh = instant(first_read + 12 * SECOND);
    let expected = [
        format!(
            "The only stale read: SIN at {stale}, key 0: version 0 instead of version 1, 1 \
             version behind, overdue by {overdue} (valid entry of the edge cache)"
        ),
        format!(
            "Version 0 was read from the replica in IAD at {fetched}, {too_early} before the \
             write committed."
        ),
        format!("The edge cache in SIN stored version 0 at {stored}, valid until {expired}."),
        format!("A client wrote version 1 of key 0 in IAD at {written}."),
        format!(
            "It committed at {written}, when the coordinator in IAD had stored it; the client \
             received the response at {written}."
        ),
        format!(
            "The read in SIN began at {stale} and was served by the edge cache; the response \
             arrived at {stale}."
        ),
        format!(
            "It returned version 0: 1 version behind, overdue by {overdue}. Version 0 is the \
             initial value."
        ),
        format!(
            "The first later read of the key in SIN that returned version 1 or newer began at \
             {fresh}, 4 s after this one."
        ),
    ];
    assert_eq!(sentences[..expected.len()], expected);

    let header = table.lines().next().unwrap();
    assert_eq!(
        header,
        "case,namespace,pick,number,kind,sentence,outcome,settings"
    );

    assert_eq!(rows[0]["pick"], "worst");
    assert_eq!(rows[0]["kind"], "heading");
    assert_eq!(rows[1]["pick"], "worst");
    assert_eq!(rows[1]["kind"], "sentence");
    assert_eq!(rows[8]["pick"], "");
    assert_eq!(rows[8]["kind"], "summary");
    assert_eq!(rows.last().unwrap()["kind"], "fix");
}

fn seed_with_fra_stale_and_gru_fresh(folder: &Folder) -> u64 {
    for seed in 1..100 {
        let write = begin(folder, seed, WRITER);
        let first_read = begin(folder, seed, READER);
        let near_read = begin(folder, seed, "near/FRA/0");
        let far_read = begin(folder, seed, "far/GRU/0");

        let read_is_stale = first_read + 4 * SECOND < write && write < first_read + 8 * SECOND;
        let near_is_stale = write > 5 * SECOND && first_read < near_read + 2 * SECOND;
        let far_has_no_entry = far_read > first_read + 9 * SECOND;
        if read_is_stale && near_is_stale && far_has_no_entry {
            return seed;
        }
    }
    panic!("one seed in fifteen fits");
}

/// Readers at two further locations: one in FRA (f), also every 4 s, and one in GRU (g), only once.
/// When the read in SIN begins at p + 8 s, FRA still has the state of the replica at f + 50 ms if
/// p + 8 s < f + 10.1 s. That state is older than the write, because f < 4 s < w. If g is later,
/// GRU has no entry yet and asks the replica, which has the write.
#[test]
#[ignore = "slow"]
fn the_state_of_other_locations_matches_the_calculation_by_hand() {
    let more = indoc! {r#"
        [client.near]
        at = "FRA"
        namespace = "kv"
        arrivals.every = "4s"
        [client.far]
        at = "GRU"
        namespace = "kv"
        arrivals.every = "20s"
    "#};

    let folder = Folder::empty().file("hand.toml", format!("{BY_HAND}{more}"));
    let seed = seed_with_fra_stale_and_gru_fresh(&folder);
    let at = begin(&folder, seed, READER) + 8 * SECOND;

    let table = explain(
        &folder,
        &format!("--seed {seed} --location SIN --at {at}ns"),
    );
    let probes = "Probes at other locations at the same moment: fresh in GRU; stale in FRA.";
    assert!(table.contains(probes), "{table}");

    let page = folder.text("results/hand/run.json");
    assert!(
        page.contains(&format!("--location SIN --at {}.", at / SECOND)),
        "{page}"
    );
}

/// A local cache with a TTL of 5 s in front of the edge cache. It stores the value at p + 100 ms
/// and answers the read at p + 4 s. The read at p + 8 s comes from the edge cache, whose entry ends
/// at p + 10.1 s, and is stored locally until p + 13 s. So the read at p + 12 s is the only stale
/// one if w lies between p + 8 s and p + 12 s.
#[test]
#[ignore = "slow"]
fn a_local_cache_is_part_of_the_explanation() {
    let text = BY_HAND.replace("cache.edge", "cache.local.ttl = \"5s\"\ncache.edge");
    let folder = Folder::empty().file("hand.toml", text);
    let seed = seed_with_write_between(&folder, 8 * SECOND, 12 * SECOND);
    let first_read = begin(&folder, seed, READER);

    let table = explain(&folder, &format!("--seed {seed}"));
    let read = instant(first_read + 12 * SECOND);
    for expected in [
        "(valid entry of the local cache)".to_owned(),
        format!(
            "The edge cache in SIN stored version 0 at {}, valid until {}.",
            instant(first_read + 100 * MILLISECOND),
            instant(first_read + 10_100 * MILLISECOND)
        ),
        format!(
            "A local cache in SIN stored version 0 at {}, from the edge cache, valid until {}.",
            instant(first_read + 8 * SECOND),
            instant(first_read + 13 * SECOND)
        ),
        format!(
            "The read in SIN began at {read} and was served by a local cache; the response \
             arrived at {read}."
        ),
        "--set namespace.kv.cache.local.ttl=".to_owned(),
    ] {
        assert!(table.contains(&expected), "{expected}\n{table}");
    }
}
