//! Tests redelivery of writes rejected by a replica with a full queue.

use indoc::indoc;

use edgelag_sim::Record;
use edgelag_test_support::lab::{first_history, load_with_file};

const SCENARIO: &str = r#"
seed = 5
trials = 1
duration = "10s"
locations.own = { here = {}, there = {} }
network.rtt.constant = "100ms"
[namespace.kv]
keys.count = 1
replicas = ["here", "there"]
replication.primary-backup = { primary = "here", mode = "asynchronous", read_from = "nearest" }
[client]
users = { at = ["here", "there"], namespace = "kv", trace = { file = "t.csv", start = "0" } }
[site]
backup = { at = "there", concurrency = 1, queue = 0, service.write = "250ms" }
"#;

/// The backup takes 250 ms per write and has no queue:
///
/// - Write 1 arrives at 1.05 s and is stored at 1.3 s.
/// - Write 2 is rejected at 1.15 s, resent at 1.35 s, and stored at 1.6 s.
/// - Write 3 is rejected at 1.4 s and resent at 1.6 s, racing with write 2's completion. If it's
///   rejected again, the backoff equals the write's age (0.25 s), so it's resent at 1.85 s. It's
///   stored at either 1.85 s or 2.1 s.
#[test]
fn writes_rejected_by_full_backup_are_resent() {
    let trace = indoc! {"
        time,location,operation,key
        1,here,set,a
        1.1,here,set,a
        1.25,there,get,a
        1.35,here,set,a
        1.55,there,get,a
        3,there,get,a
    "};

    let history = first_history(&load_with_file(SCENARIO, trace).cases[0]);
    let behind: Vec<u32> = history
        .records
        .iter()
        .filter(|record| !record.is_write())
        .map(Record::versions_behind)
        .collect();
    assert_eq!(behind, [2, 2, 0]);
}
