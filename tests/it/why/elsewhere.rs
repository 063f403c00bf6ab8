//! Worked examples in which failover or hedging sends a read to another location.

use indoc::formatdoc;
use serde_json::Value;

use edgelag_test_support::pictures::words;

use super::known::{MILLISECOND, SECOND};
use crate::edgelag::TestDir;

/// A scenario with one key and one replica in IAD. A GRU client writes once, while FRA and SIN
/// clients read every 4 s through caches with an 11.5 s TTL. The RTT is 100 ms between locations
/// and zero within one. Each test adds a fault from 12 s to 17 s.
const BASE: &str = r#"seed = 12
start = "cold"
duration = "20s"
trials = 2
network.rtt.constant = "100ms"
[namespace.kv]
keys.count = 1
replicas = ["IAD"]
replication.quorum = { r = 1, w = 1 }
cache.edge.ttl = "11500ms"
[client.reader]
at = ["FRA", "SIN"]
per_location = true
namespace = "kv"
arrivals.every = "4s"
[client.writer]
at = "GRU"
namespace = "kv"
arrivals.every = "20s"
mix = { write = 1 }
"#;

/// A cache outage in SIN that clients detect immediately. They fail over to the nearest location,
/// with ties broken by list order.
const AWAY: &str = r#"[fault.outage]
what.site-down = { at = "SIN", caches_only = true, clients = "next-nearest" }
start = "12s"
for = "5s"
detection_time = "0s"
"#;

/// A fault that adds 1 s of latency between SIN and the replica, enough to trigger a hedged read.
const HEDGED: &str = r#"[client.reader.hedge]
after = "200ms"
[fault.outage]
what.link-slow = { from = "SIN", to = "IAD", added = "1s" }
start = "12s"
for = "5s"
"#;

/// One row of the exported history, with times in nanoseconds.
#[derive(Debug, PartialEq)]
struct Operation {
    start: u64,
    end: u64,
    /// The version read or written, or `None` if the operation failed.
    version: Option<u64>,
}

impl Operation {
    fn with_latency(latency_ms: u64, start: u64, version: Option<u64>) -> Operation {
        let end = start + latency_ms * MILLISECOND;
        Operation {
            start,
            end,
            version,
        }
    }
}

/// Returns the first operation for `client` in the exported history.
fn first_operation(dir: &TestDir, client: &str) -> Operation {
    let history = dir
        .edgelag("history export hand.toml")
        .run()
        .exits(0)
        .stdout();
    let line = history
        .lines()
        .find(|line| line.starts_with(client))
        .unwrap();
    let cells: Vec<&str> = line.split(',').collect();
    Operation {
        start: cells[4].parse().unwrap(),
        end: cells[5].parse().unwrap(),
        version: cells[7].parse().ok(),
    }
}

/// Returns r, the start time of SIN's fourth read, after checking the timing that the tests rely
/// on.
///
/// Let p, f, and w be the start times of the SIN reader, the FRA reader, and the writer. The seed
/// is chosen so that:
///
/// - FRA's fetch reaches the replica at f + 50 ms, before the write does at w + 50 ms. FRA caches
///   the old value from f + 100 ms to f + 11.6 s.
/// - The read at r = p + 12 s starts after the write, after SIN's entry expires, and during the
///   fault.
/// - The next read, at p + 16 s, starts after the fault ends.
fn sin_read_start(dir: &TestDir) -> u64 {
    let first_in_sin = first_operation(dir, "reader/SIN/0").start;
    let first_in_fra = first_operation(dir, "reader/FRA/0").start;
    let write = first_operation(dir, "writer/GRU/0").start;
    let read = first_in_sin + 12 * SECOND;

    assert!(first_in_sin > SECOND);
    assert!(first_in_sin + 650 * MILLISECOND < first_in_fra && first_in_fra < 4 * SECOND);
    assert!(first_in_fra < write && write + 50 * MILLISECOND < read);
    read
}

/// The `why` output for the SIN read: sentences, chart text, and JSON.
struct Explanation {
    sentences: Vec<String>,
    chart: String,
    json: Value,
}

impl Explanation {
    /// Runs `why` on the stale SIN read that starts at `start_ns` and asserts that FRA served it.
    #[track_caller]
    fn new(dir: &TestDir, start_ns: u64) -> Explanation {
        let command = format!("why hand.toml --location SIN --at {start_ns}ns");
        dir.edgelag(&command).run().exits(0);
        let page = dir.text("results/hand/report.html");
        assert!(page.contains("Edge cache in Frankfurt"));

        let table = dir.table("results/hand/why.csv");
        let sentences: Vec<String> = table.iter().map(|row| row["sentence"].clone()).collect();

        let output = dir
            .edgelag(&format!("{command} --format json"))
            .run()
            .exits(0)
            .json();
        let json = output["reads"][0].clone();
        assert_eq!(json["location"], "SIN");
        assert_eq!(json["served_at"], "FRA");

        let chart = words(&dir.text("results/hand/why-1.svg"));
        Explanation {
            sentences,
            chart,
            json,
        }
    }

    #[track_caller]
    fn assert_text_contains(&self, expected: &str) {
        let sentences = &self.sentences;
        let has_match = sentences.iter().any(|sentence| sentence.contains(expected));
        assert!(has_match, "no `{expected}` in {sentences:#?}");
    }

    #[track_caller]
    fn assert_chart_contains(&self, expected: &str) {
        assert!(self.chart.contains(expected), "{}", self.chart);
    }
}

/// A SIN read at time r fails over to FRA, hits its unexpired entry at r + 50 ms (see
/// `sin_read_start`), and returns stale at r + 100 ms. Without the fault, SIN's cache would have
/// fetched the new value at r + 50 ms. By r + 4 s, SIN's cache is back up and empty.
#[test]
#[ignore = "slow"]
fn explains_redirected_read() {
    let dir = TestDir::empty().file("hand.toml", format!("{BASE}{AWAY}"));
    let read = sin_read_start(&dir);
    assert_eq!(
        first_operation(&dir, "reader/SIN/3"),
        Operation::with_latency(100, read, Some(0))
    );

    let filled_at = first_operation(&dir, "reader/FRA/0").end;
    let explanation = Explanation::new(&dir, read);
    explanation.assert_text_contains("0 s: Edge cache in Frankfurt stores the old value");
    explanation.assert_text_contains("Reader in Singapore fails over to Frankfurt");
    explanation.assert_text_contains("11.5 s: Edge cache in Frankfurt reaches its TTL");
    explanation.assert_chart_contains("fails over to Frankfurt");
    assert_eq!(explanation.json["edge_entry"]["since_ns"], filled_at);
    assert_eq!(explanation.json["next_fresh_read_ns"], read + 4 * SECOND);

    let detour = &explanation.json["detours"][0];
    assert_eq!(detour["why"], "down");
    assert_eq!(detour["fault"], "outage");
    assert_eq!(detour["down_since_ns"], 12 * SECOND);
    assert_eq!(detour["sent_ns"], read);
    assert_eq!(detour["came_ns"], read + 50 * MILLISECOND);
}

/// For a read that starts at time r, the hedge goes out at r + 200 ms, hits FRA's unexpired entry
/// at r + 250 ms, and returns at r + 300 ms. The original request finds the new value on the
/// replica at r + 1.05 s, but wouldn't return until r + 2.1 s.
#[test]
#[ignore = "slow"]
fn explains_hedged_read() {
    let dir = TestDir::empty().file("hand.toml", format!("{BASE}{HEDGED}"));
    let read = sin_read_start(&dir);
    assert_eq!(
        first_operation(&dir, "reader/SIN/3"),
        Operation::with_latency(300, read, Some(0))
    );
    let explanation = Explanation::new(&dir, read);
    let detour = &explanation.json["detours"][0];
    assert_eq!(detour["sent_ns"], read + 200 * MILLISECOND);
    assert_eq!(detour["came_ns"], read + 250 * MILLISECOND);
    explanation.assert_text_contains("no hedged reads");
    explanation.assert_chart_contains("hedges the read to Frankfurt");
    assert_eq!(detour["why"], "hedged");
}

/// Adds a second fault, on the link between SIN and FRA, from 10 s to 19 s:
///
/// - An extra 30 ms each way delays the response by 60 ms.
/// - A dropped request or response fails the read at the 5 s timeout.
/// - Clients that detect the broken link use GRU instead, where a cache miss adds 100 ms.
#[test]
fn link_faults_affect_redirected_reads() {
    let slow = "what.link-slow = { from = 'SIN', to = 'FRA', added = '30ms' }";
    let lossy = "what.link-lossy = { from = 'SIN', to = 'FRA', one_way = true, share = 1 }";
    let down = "what.link-down = { from = 'FRA', to = 'SIN', one_way = true }";
    let undetected = format!("{down}\ndetection_time = '5s'");
    let detected = format!("{down}\ndetection_time = '1s'");

    for (fault, latency_ms, version) in [
        (slow, 160, Some(0)),
        (lossy, 5_000, None),
        (&undetected, 5_000, None),
        (&detected, 200, Some(1)),
    ] {
        let text = formatdoc! {r#"
            {BASE}{AWAY}[fault.link]
            {fault}
            start = "10s"
            for = "9s"
        "#};
        let dir = TestDir::empty().file("hand.toml", text);
        let read = sin_read_start(&dir);
        assert_eq!(
            first_operation(&dir, "reader/SIN/3"),
            Operation::with_latency(latency_ms, read, version),
            "{fault}"
        );
    }
}
