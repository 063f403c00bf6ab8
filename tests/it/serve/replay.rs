//! `serve` explains stale reads by replaying the session, so the replay must reproduce the live
//! responses.

use indoc::indoc;
use serde_json::Value;

use edgelag_test_support::lab::{first_history, load_with_file};

use super::SCENARIO;
use super::server::{Server, json};

/// Returns a scenario with heavy background read traffic on the keys that the test writes.
fn busy_scenario() -> String {
    SCENARIO.replace("\"1/s\"", "\"200/s\"")
}

/// Runs a session with puts and gets from two locations, including stale reads and a `cacheTtl`
/// override.
fn busy_session(options: &str) -> Server {
    let server = Server::new(&busy_scenario(), &format!("--clock manual {options}"));
    for round in 0..30 {
        let writer = if round % 3 == 0 { "CDG" } else { "NRT" };
        server.put(writer, &format!("k%20{}", round % 4), "x");
        server.get("NRT", "k%200");

        let long_ttl_read = server.call_from("NRT", "GET", "/k%201?cache_ttl=300");
        std::assert_matches!(long_ttl_read.status_code, 200 | 404);

        server.get("CDG", "k%201");
        if round % 7 == 0 {
            server.key_request("CDG", "DELETE", "k%200").send().unwrap();
        }
        server.advance(9.0);
    }

    server
}

/// Returns the debug-formatted operations that the `users` client group ran in Paris (location 0).
fn paris_user_ops(text: &str, trace: &str) -> Vec<String> {
    let case = &load_with_file(text, trace).cases[0];
    first_history(case)
        .records
        .iter()
        .filter(|record| case.client_groups[record.client.client_group].name == "users")
        .filter(|record| record.location.index() == 0)
        .map(|record| format!("{record:?}"))
        .collect()
}

/// The replay must reproduce the live session's stale reads. Background reads keep caches warm, so
/// the recording has to include them.
#[test]
#[ignore = "slow"]
fn replay_matches_with_and_without_background_traffic() {
    let with_traffic = assert_replay_matches("");
    let without_traffic = assert_replay_matches("--no-traffic");
    assert_ne!(
        with_traffic, without_traffic,
        "the clients change what others read"
    );
}

/// Runs a session and checks that `why` reproduces the timestamps of the last three stale reads
/// that returned a value. Returns each operation's version and latency.
fn assert_replay_matches(options: &str) -> Vec<(Value, Value)> {
    let server = busy_session(options);
    let log = json(&server.call("GET", "/edgelag/log"));
    let log = log.as_array().unwrap();

    let stale_reads: Vec<&Value> = log
        .iter()
        .filter(|entry| entry["stale"] == true && entry["found"] == true)
        .collect();
    assert!(stale_reads.len() >= 3, "the session has stale reads");

    for read in stale_reads.iter().rev().take(3) {
        let path = format!("/edgelag/why?id={}", read["id"]);
        let why = json(&server.call("GET", &path));
        let time = format!(" at {:.3} s", read["at"].as_f64().unwrap());
        assert!(why["diagram"].to_string().contains(&time), "{read}\n{why}");
    }

    log.iter()
        .map(|entry| (entry["version"].clone(), entry["latency_ms"].clone()))
        .collect()
}

/// Simulated clients draw from their own RNG streams. External reads in Tokyo therefore can't
/// affect clients in Paris, where the replica is.
#[test]
fn external_operations_do_not_perturb_client_rng() {
    let rows: String = (0..100)
        .map(|second| format!("{second},k{},NRT\n", second % 10))
        .collect();
    let trace = format!("time,key,location\n{rows}");
    let external_client = indoc! {r#"

        [client."outside kv"]
        at = ["CDG", "NRT"]
        namespace = "kv"
        trace.file = "t.csv"
    "#};

    let baseline = paris_user_ops(SCENARIO, &trace);
    assert!(baseline.len() > 500);
    assert_eq!(
        paris_user_ops(&format!("{SCENARIO}{external_client}"), &trace),
        baseline
    );
}
