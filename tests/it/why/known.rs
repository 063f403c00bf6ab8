//! A worked example with a complete explanation.

use indoc::indoc;

use crate::edgelag::Folder;

/// One key and one replica in IAD, where a client writes every 20 s. A client in SIN reads every
/// 4 s through a cache with a TTL of 10 s. A round trip between the locations takes 100 ms.
const BY_HAND: &str = r#"horizon = "20s"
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

fn instant(nanos: u64) -> String {
    let millis = (nanos + 500_000) / 1_000_000;
    format!("{}.{:03} s", millis / 1_000, millis % 1_000)
}

/// The start of a client's first operation.
pub(super) fn begin(folder: &Folder, seed: u64, client: &str) -> u64 {
    let history = folder
        .edgelag(&format!("history export hand.toml --seed {seed}"))
        .run()
        .exits(0)
        .stdout();
    let line = history
        .lines()
        .find(|line| line.starts_with(client))
        .unwrap()
        .to_owned();
    line.split(',').nth(4).unwrap().parse().unwrap()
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
    let begin = |seed, client: &str| begin(&folder, seed, client);
    let fits = |&seed: &u64| {
        let w = begin(seed, "writer/IAD/0");
        let p = begin(seed, "reader/SIN/0");
        w > p + 4_050_000_000 && w < p + 8_000_000_000
    };
    let seed = (1..60).find(fits).expect("one in five fits");
    let w = begin(seed, "writer/IAD/0");
    let p = begin(seed, "reader/SIN/0");
    let read = p + 8_000_000_000;
    let millis = 1_000_000;
    folder
        .edgelag(&format!("why hand.toml --seed {seed}"))
        .run()
        .exits(0);

    let table = folder.text("results/hand/why.csv");
    let rows: Vec<csv::StringRecord> = csv::Reader::from_reader(table.as_bytes())
        .records()
        .map(Result::unwrap)
        .collect();
    let sentences: Vec<&str> = rows.iter().map(|row| &row[5]).collect();
    let span = |nanos: u64| {
        let (value, unit) = if nanos < 1_000 * millis {
            (nanos as f64 / 1e6, "ms")
        } else {
            (nanos as f64 / 1e9, "s")
        };
        let places = (2 - value.log10().floor() as i32).max(0) as usize;
        let digits = format!("{value:.places$}");
        let digits = if places > 0 {
            digits.trim_end_matches('0').trim_end_matches('.')
        } else {
            &digits
        };
        format!("{digits} {unit}")
    };

    let t = instant(read);
    let overdue = span(read - w);
    let expected = [
        format!(
            "The only stale read: SIN at {t}, key 0: version 0 instead of version 1, 1 version \
             behind, overdue by {overdue} (valid entry of the edge cache)"
        ),
        format!(
            "A client wrote version 1 of key 0 in IAD at {}.",
            instant(w)
        ),
        format!(
            "It committed at {0}, when the coordinator in IAD had stored it; the client received \
             the answer at {0}.",
            instant(w)
        ),
        format!(
            "Version 0 was read from the replica in IAD at {}, {} before the write committed.",
            instant(p + 50 * millis),
            span(w - p - 50 * millis)
        ),
        format!(
            "The edge cache in SIN stored version 0 at {}, valid until {}.",
            instant(p + 100 * millis),
            instant(p + 10_100 * millis)
        ),
        format!(
            "The read in SIN began at {t} and was answered by the edge cache; the answer arrived \
             at {t}."
        ),
        format!(
            "It returned version 0: 1 version behind, overdue by {overdue}. Version 0 is the \
             initial value."
        ),
        format!(
            "The first later read of the key in SIN that returned version 1 or newer began at \
             {}, 4 s after this one.",
            instant(p + 12_000 * millis)
        ),
    ];

    assert_eq!(sentences[..expected.len()], expected);
    let header = table.lines().next().unwrap();
    assert_eq!(
        header,
        "case,namespace,pick,number,kind,sentence,outcome,settings"
    );

    let kinds: Vec<(&str, &str)> = rows.iter().map(|row| (&row[2], &row[4])).collect();
    assert_eq!(
        [kinds[0], kinds[1], kinds[8], kinds[9]],
        [
            ("worst", "heading"),
            ("worst", "sentence"),
            ("", "verdict"),
            ("", "remedy")
        ]
    );
}

/// Readers at two further locations: one in FRA (f), also every 4 s, and one in GRU (g), only once.
/// When the read in SIN begins at p + 8 s, FRA still has the state of the replica at f + 50 ms if
/// p + 8 s < f + 10.1 s. That state is older than the write, because f < 4 s < w. If g is later,
/// GRU has no entry yet and asks the replica, which has the write.
#[test]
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
    let second = 1_000_000_000;
    let fits = |&seed: &u64| {
        let [w, p, f, g] = ["writer/IAD/0", "reader/SIN/0", "near/FRA/0", "far/GRU/0"]
            .map(|client| begin(&folder, seed, client));
        (w > p + 4 * second && w < p + 8 * second && w > 5 * second)
            && p < f + 2 * second
            && g > p + 9 * second
    };

    let seed = (1..100).find(fits).expect("one in fifteen fits");
    let at = begin(&folder, seed, "reader/SIN/0") + 8 * second;
    folder
        .edgelag(&format!(
            "why hand.toml --seed {seed} --location SIN --at {at}ns"
        ))
        .run()
        .exits(0);

    let table = folder.text("results/hand/why.csv");
    let probes = "Probes at other locations at the same moment: fresh in GRU; stale in FRA.";
    assert!(table.contains(probes), "{table}");

    let page = folder.text("results/hand/run.json");
    assert!(
        page.contains(&format!("--location SIN --at {}.", at / second)),
        "{page}"
    );
}

/// A local cache with a TTL of 5 s in front of the edge cache. It stores the value at p + 100 ms
/// and answers the read at p + 4 s. The read at p + 8 s comes from the edge cache, whose entry ends
/// at p + 10.1 s, and is stored locally until p + 13 s. So the read at p + 12 s is the only stale
/// one if w lies between p + 8 s and p + 12 s.
#[test]
fn a_local_cache_is_part_of_the_explanation() {
    let text = BY_HAND.replace("cache.edge", "cache.local.ttl = \"5s\"\ncache.edge");
    let folder = Folder::empty().file("hand.toml", text);
    let second = 1_000_000_000;
    let begins =
        |seed: u64| ["writer/IAD/0", "reader/SIN/0"].map(|client| begin(&folder, seed, client));
    let fits = |&seed: &u64| {
        let [w, p] = begins(seed);
        w > p + 8 * second && w < p + 12 * second
    };
    let seed = (1..60).find(fits).expect("one in five fits");
    let [_, p] = begins(seed);
    folder
        .edgelag(&format!("why hand.toml --seed {seed}"))
        .run()
        .exits(0);

    let table = folder.text("results/hand/why.csv");
    let read = instant(p + 12 * second);
    for expected in [
        "(valid entry of the local cache)".to_owned(),
        format!(
            "The edge cache in SIN stored version 0 at {}, valid until {}.",
            instant(p + second / 10),
            instant(p + 10 * second + second / 10)
        ),
        format!(
            "A local cache in SIN stored version 0 at {}, from the edge cache, valid until {}.",
            instant(p + 8 * second),
            instant(p + 13 * second)
        ),
        format!(
            "The read in SIN began at {read} and was answered by a local cache; the answer \
             arrived at {read}."
        ),
        "--set namespace.kv.cache.local.ttl=".to_owned(),
    ] {
        assert!(table.contains(&expected), "{expected}\n{table}");
    }
}
