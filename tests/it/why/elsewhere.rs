//! Worked examples of reads served at another location than the client's.

use indoc::formatdoc;
use serde_json::Value;

use crate::edgelag::Folder;
use crate::report::pictures::words;

/// One key and one replica in IAD. A client in GRU writes once. Clients in FRA and SIN read every
/// 4 s through caches with a TTL of 11.5 s. Round trips between any two locations take 100 ms, and
/// none within a location. A fault lasts from 12 s to 17 s.
const BASE: &str = r#"seed = 12
start = "cold"
horizon = "20s"
trials = 2
network.rtt.constant = "100ms"
[namespace.kv]
keys.count = 1
replicas = ["IAD"]
replication.quorum = { r = 1, w = 1 }
cache.edge.ttl = "11500ms"
[client.reader]
at = ["FRA", "SIN"]
namespace = "kv"
arrivals.every = "4s"
[client.writer]
at = "GRU"
namespace = "kv"
arrivals.every = "20s"
mix = { write = 1 }
"#;

/// The caches in SIN are down, and its clients notice immediately. Among locations at equal
/// distance, the first in the list is used.
const AWAY: &str = r#"[fault.outage]
what.site-down = { at = "SIN", caches_only = true, clients = "next-nearest" }
at = "12s"
for = "5s"
noticed_after = "0s"
"#;

/// The way from SIN to the replica takes one second longer, so its clients hedge.
const HEDGED: &str = r#"[client.reader.hedge]
after = "200ms"
[fault.outage]
what.link-slow = { from = "SIN", to = "IAD", added = "1s" }
at = "12s"
for = "5s"
"#;

const MILLIS: u64 = 1_000_000;
const SECOND: u64 = 1_000 * MILLIS;

fn instant(nanos: u64) -> String {
    let millis = (nanos + 500_000) / MILLIS;
    format!("{}.{:03} s", millis / 1_000, millis % 1_000)
}

/// An operation of a client in the history: start, end, and the returned version, if any.
fn operation(folder: &Folder, client: &str) -> (u64, u64, Option<u64>) {
    let history = folder
        .edgelag("history export hand.toml")
        .run()
        .exits(0)
        .stdout();
    let line = history
        .lines()
        .find(|line| line.starts_with(client))
        .unwrap();
    let cells: Vec<&str> = line.split(',').collect();
    (
        cells[4].parse().unwrap(),
        cells[5].parse().unwrap(),
        cells[7].parse().ok(),
    )
}

/// Start times of the readers in SIN (p) and FRA (f) and of the writer (w), chosen so that the
/// following holds. FRA's cache is filled at f + 100 ms with the state of the replica at f + 50 ms,
/// before the write arrives there at w + 50 ms, and uses the entry until f + 11.6 s. The fourth
/// read in SIN begins at r = p + 12 s, after the write and during the fault; the next one at p +
/// 16 s does not meet the fault. At r the entry in SIN has expired.
fn read_in_sin(folder: &Folder) -> u64 {
    let [p, f, w] =
        ["reader/SIN/0", "reader/FRA/0", "writer/GRU/0"].map(|client| operation(folder, client).0);
    assert!(p > SECOND && f > p + 650 * MILLIS && f < 4 * SECOND);
    assert!(w > f && w + 50 * MILLIS < p + 12 * SECOND);
    p + 12 * SECOND
}

/// The complete explanation of the read in SIN: table, chart and JSON.
fn explain(folder: &Folder, read: u64) -> (Vec<String>, String, Value) {
    let command = format!("why hand.toml --location SIN --at {read}ns");
    folder.edgelag(&command).run().exits(0);
    let table = folder.text("results/hand/why.csv");
    let rows = csv::Reader::from_reader(table.as_bytes()).into_records();
    let lines = rows.map(|row| row.unwrap()[5].to_owned()).collect();
    let page = folder.text("results/hand/report.html");
    assert!(page.contains("served in FRA"));

    let json = folder
        .edgelag(&format!("{command} --format json"))
        .run()
        .exits(0)
        .stdout();
    let all: Value = serde_json::from_str(&json).unwrap();
    (
        lines,
        folder.text("results/hand/why-1.svg"),
        all["reads"][0].clone(),
    )
}

#[track_caller]
fn says(lines: &[String], wanted: &str) {
    assert!(
        lines.iter().any(|line| line.contains(wanted)),
        "no `{wanted}` in {lines:#?}"
    );
}

/// The read reaches FRA at r + 50 ms, where the entry is valid until f + 11.6 s > r + 50 ms, and
/// returns at r + 100 ms. Without the fault, SIN's cache reaches the replica at r + 50 ms, which
/// has the write. At r + 4 s the cache in SIN is up again and empty.
#[test]
fn a_redirected_read_is_explained() {
    let folder = Folder::empty().file("hand.toml", format!("{BASE}{AWAY}"));
    let read = read_in_sin(&folder);
    let filled = operation(&folder, "reader/FRA/0").1;
    assert_eq!(
        operation(&folder, "reader/SIN/3"),
        (read, read + 100 * MILLIS, Some(0))
    );

    let (lines, svg, json) = explain(&folder, read);
    let t = instant(read);
    says(
        &lines[..1],
        &format!(
            "SIN, served in FRA, at {t}, key 0: version 0 instead of version 1, 1 version behind"
        ),
    );

    let since = instant(filled);
    let until = instant(filled + 11_500 * MILLIS);
    says(
        &lines,
        &format!("The edge cache in FRA stored version 0 at {since}, valid until {until}."),
    );

    let came = instant(read + 50 * MILLIS);
    says(
        &lines,
        &format!(
            "The caches in SIN had been down since 12.000 s (fault `outage`), so the read was \
             routed to FRA, where it arrived at {came}."
        ),
    );

    let back = instant(read + 100 * MILLIS);
    says(
        &lines,
        &format!(
            "The read in SIN began at {t} and was answered by the edge cache in FRA; the answer \
             arrived at {back}."
        ),
    );
    says(
        &lines,
        &format!(
            "version 1 or newer began at {}, 4 s after",
            instant(read + 4 * SECOND)
        ),
    );
    says(&lines, "(--set 'fault={}').");

    assert!(
        words(&svg).contains("An outage redirects the read to Frankfurt."),
        "{svg}"
    );
    assert_eq!(json["served_at"], "FRA");
    assert_eq!(json["location"], "SIN");

    let detour = &json["detours"][0];
    assert_eq!(
        (&detour["why"], &detour["fault"], &detour["down_since_ns"]),
        (&"down".into(), &"outage".into(), &(12 * SECOND).into())
    );
    assert_eq!(
        (&detour["sent_ns"], &detour["came_ns"]),
        (&read.into(), &(read + 50 * MILLIS).into())
    );
}

/// The hedged read is sent at r + 200 ms, reaches FRA at r + 250 ms, before f + 11.6 s, and returns
/// at r + 300 ms. The original read reaches the replica, which has the write, at r + 1.05 s, and
/// its answer would return at r + 2.1 s.
#[test]
fn a_hedged_read_is_explained() {
    let folder = Folder::empty().file("hand.toml", format!("{BASE}{HEDGED}"));
    let read = read_in_sin(&folder);
    assert_eq!(
        operation(&folder, "reader/SIN/3"),
        (read, read + 300 * MILLIS, Some(0))
    );

    let (lines, svg, json) = explain(&folder, read);
    let [t, sent, came, back] = [0, 200, 250, 300].map(|later| instant(read + later * MILLIS));
    says(
        &lines[..1],
        &format!(
            "SIN, served in FRA, at {t}, key 0: version 0 instead of version 1, 1 version behind"
        ),
    );
    says(
        &lines,
        &format!(
            "The read had no answer by {sent}, so the client in SIN sent a hedged read to FRA. \
             It arrived at {came} and was answered first."
        ),
    );
    says(
        &lines,
        &format!(
            "The read in SIN began at {t} and was answered by the edge cache in FRA; the answer \
             arrived at {back}."
        ),
    );
    says(&lines, "(--set 'client.reader={");

    assert!(
        words(&svg).contains("Its hedged read to Frankfurt is answered first."),
        "{svg}"
    );
    assert_eq!(
        (&json["served_at"], &json["detours"][0]["why"]),
        (&"FRA".into(), &"hedged".into())
    );
}

/// Additional faults between SIN and FRA from 10 s to 19 s. A link that is slower by 30 ms delays
/// the answer by 60 ms. A link that loses the request or the answer makes the read fail after the
/// timeout of 5 s. If clients know that FRA cannot answer, they use GRU, whose cache asks the
/// replica: 100 ms more.
#[test]
fn redirected_reads_are_subject_to_link_faults() {
    for (fault, later, version) in [
        (
            r#"what.link-slow = { from = "SIN", to = "FRA", added = "30ms" }"#,
            160,
            Some(0),
        ),
        (
            r#"what.link-lossy = { from = "SIN", to = "FRA", one_way = true, share = 1 }"#,
            5_000,
            None,
        ),
        (
            "what.link-down = { from = \"FRA\", to = \"SIN\", one_way = true }\n\
             noticed_after = \"5s\"",
            5_000,
            None,
        ),
        (
            "what.link-down = { from = \"FRA\", to = \"SIN\", one_way = true }\n\
             noticed_after = \"1s\"",
            200,
            Some(1),
        ),
    ] {
        let text = formatdoc! {r#"
            {BASE}{AWAY}[fault.link]
            {fault}
            at = "10s"
            for = "9s"
        "#};
        let folder = Folder::empty().file("hand.toml", text);
        let read = read_in_sin(&folder);
        assert_eq!(
            operation(&folder, "reader/SIN/3"),
            (read, read + later * MILLIS, version),
            "{fault}"
        );
    }
}
