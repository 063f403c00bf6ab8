//! The replay of a session, which explains its stale reads, gives the same answers.

use edgelag_core::case::Case;
use edgelag_scenario as scenario;
use edgelag_world::{Record, record_trial};
use indoc::indoc;
use serde_json::Value;

use super::SCENARIO;
use super::server::{Server, json};

/// Many simulated clients, which read the keys that were put.
fn busy_scenario() -> String {
    SCENARIO.replace("\"1/s\"", "\"200/s\"")
}

/// A session whose puts and gets at two locations include stale reads and a `cacheTtl`.
fn busy_session(options: &str) -> Server {
    let server = Server::of(&busy_scenario(), &format!("--clock manual {options}"));
    for round in 0..30 {
        server.put(
            if round % 3 == 0 { "CDG" } else { "NRT" },
            &format!("k%20{}", round % 4),
            "x",
        );
        server.get("NRT", "k%200");

        let long = server
            .request("GET", "/k%201?cache_ttl=300")
            .with_header("EL-Location", "NRT");
        assert!(matches!(long.send().unwrap().status_code, 200 | 404));

        server.get("CDG", "k%201");
        if round % 7 == 0 {
            server.at("CDG", "DELETE", "k%200").send().unwrap();
        }
        server.advance(9.0);
    }

    server
}

/// The operations of one population in a trial.
fn operations(case: &Case, clients: &str) -> Vec<Record> {
    let (_, history) = record_trial(case, 0).unwrap();
    let is_wanted = |record: &Record| case.populations[record.client.population].name == clients;
    history.records.into_iter().filter(is_wanted).collect()
}

#[test]
fn a_replayed_session_returns_the_same_versions_and_verdicts() {
    assert_replay_is_equal("--no-traffic");
}

/// The reads of simulated clients keep caches warm, so the recording contains them, too.
#[test]
fn simulated_clients_are_replayed_with_the_session() {
    let with = assert_replay_is_equal("");
    let without = assert_replay_is_equal("--no-traffic");
    assert_ne!(with, without, "the clients change what others read");
}

/// Compares the last stale reads in the log of a session with their explanations, which come from
/// the replay. Returns the version and the latency of each operation.
fn assert_replay_is_equal(options: &str) -> Vec<(Value, Value)> {
    let server = busy_session(options);
    let log = json(&server.request("GET", "/edgelag/log").send().unwrap());
    let log = log.as_array().unwrap();

    let old_values: Vec<&Value> = log
        .iter()
        .filter(|entry| entry["stale"] == true && entry["found"] == true)
        .collect();
    assert!(old_values.len() >= 3, "the session has stale reads");

    for read in old_values.iter().rev().take(3) {
        let path = format!("/edgelag/why?id={}", read["id"]);
        let why = json(&server.request("GET", &path).send().unwrap());
        let heading = why["heading"].as_str().unwrap_or_default();
        let versions = format!(
            "version {} instead of version {}",
            read["version"], read["newest"]
        );
        assert!(heading.contains(&versions), "{read}\n{why}");
    }

    log.iter()
        .map(|entry| (entry["version"].clone(), entry["latency_ms"].clone()))
        .collect()
}

/// Simulated clients have their own random numbers. In Paris, where the replica is, reads from
/// outside in Tokyo change nothing for them.
#[test]
fn operations_from_outside_do_not_change_the_random_numbers_of_clients() {
    let rows: String = (0..100)
        .map(|second| format!("{second},k{},NRT\n", second % 10))
        .collect();
    let trace = format!("time,key,location\n{rows}");
    let outside = indoc! {r#"

        [client."outside kv"]
        at = ["CDG", "NRT"]
        namespace = "kv"
        trace.file = "t.csv"
    "#};

    let clients_in_paris = |text: &str| -> Vec<String> {
        let loaded = scenario::load("live.toml", text.as_bytes(), &[], &|_| {
            Ok(trace.as_str().into())
        });
        let case = loaded
            .unwrap_or_else(|error| panic!("{error}"))
            .cases
            .remove(0);
        let records = operations(&case, "users").into_iter();
        records
            .filter(|record| record.location.index() == 0)
            .map(|record| format!("{record:?}"))
            .collect()
    };

    let alone = clients_in_paris(SCENARIO);
    assert!(alone.len() > 500);
    assert_eq!(clients_in_paris(&format!("{SCENARIO}{outside}")), alone);
}
