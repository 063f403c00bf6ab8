//! A recorded session is a scenario that gives the same answers.

use edgelag_core::case::Case;
use edgelag_core::model::workload::OpKind;
use edgelag_scenario as scenario;
use edgelag_world::{Outcome, Record, record_trial};
use serde_json::Value;

use super::SCENARIO;
use super::server::Server;
use crate::edgelag::Folder;

/// Many simulated clients, which read the keys that were put.
fn busy_scenario() -> String {
    SCENARIO.replace("\"1/s\"", "\"200/s\"")
}

/// The log of a session and its recording. The puts and gets at two locations include stale reads
/// and a `cacheTtl`.
fn recorded_session(options: &str) -> (Vec<Value>, Folder) {
    let server = Server::of(
        &busy_scenario(),
        &format!("--clock manual --log log.jsonl --record session {options}"),
    );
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
    let folder = server.stop();
    let log = folder.text("log.jsonl");
    (
        log.lines()
            .map(|line| serde_json::from_str(line).unwrap())
            .collect(),
        folder,
    )
}

fn load(folder: &Folder) -> Case {
    let text = folder.bytes("session/scenario.toml");
    let files = |name: &str| Ok(folder.bytes(&format!("session/{name}")).into());
    let loaded = scenario::load("scenario.toml", &text, &[], &files);
    loaded
        .unwrap_or_else(|error| panic!("{error}"))
        .cases
        .remove(0)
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
    let (with, without) = (
        assert_replay_is_equal(""),
        assert_replay_is_equal("--no-traffic"),
    );
    assert_ne!(with, without, "the clients change what others read");
}

/// Compares the log of a session with its replay. Returns the version and the latency of each
/// operation.
fn assert_replay_is_equal(options: &str) -> Vec<(Value, Value)> {
    let (log, folder) = recorded_session(options);
    let replayed = operations(&load(&folder), "outside kv");
    assert_eq!(replayed.len(), log.len());
    let mut stale = 0;
    for (logged, record) in log.iter().zip(&replayed) {
        let kind = match logged["operation"].as_str().unwrap() {
            "get" => OpKind::Read,
            "put" => OpKind::Write,
            _ => OpKind::Delete,
        };
        let latency_ms = record.ended.since(record.begun).as_nanos() as f64 / 1e6;
        assert_eq!(
            (kind, logged["at"].as_f64()),
            (record.kind, Some(record.begun.as_secs_f64())),
            "{logged}"
        );
        assert_eq!(logged["latency_ms"].as_f64(), Some(latency_ms), "{logged}");
        assert_eq!(logged["version"], record.version.number(), "{logged}");
        if let Outcome::Read { behind, .. } = record.outcome {
            let cause = record.cause.map(|cause| cause.name().replace('_', "-"));
            assert_eq!(
                (&logged["behind"], logged["cause"].as_str()),
                (&behind.into(), cause.as_deref())
            );
            stale += u32::from(behind > 0);
        }
    }
    assert!(stale > 0, "the session has stale reads");
    log.iter()
        .map(|entry| (entry["version"].clone(), entry["latency_ms"].clone()))
        .collect()
}

/// The folder of a session has the results that its replay writes, on any number of threads, and
/// the values.
#[test]
fn a_recording_has_results_and_values() {
    let (log, folder) = recorded_session("");
    let tables = |name: &str| -> Vec<(String, Vec<u8>)> {
        folder
            .results(name)
            .into_iter()
            .filter(|(file, _)| file.ends_with(".csv"))
            .collect()
    };
    let written = tables("session/results");
    assert!(written.len() > 3);
    for threads in [1, 2] {
        let again = format!("run session/scenario.toml -o again{threads} -q --threads {threads}");
        folder.edgelag(&again).run().exits(0);
        assert!(
            tables(&format!("again{threads}")) == written,
            "{threads} threads"
        );
    }
    let values = folder.text("session/values.jsonl");
    let puts = log.iter().filter(|entry| entry["operation"] == "put");
    assert_eq!(values.lines().count(), puts.count());
    let first: Value = serde_json::from_str(values.lines().next().unwrap()).unwrap();
    assert_eq!(
        (&first["key"], &first["value"], &first["location"]),
        (&"k 0".into(), &"x".into(), &"CDG".into())
    );
}

/// Simulated clients have their own random numbers. In Paris, where the replica is, reads from
/// outside in Tokyo change nothing for them.
#[test]
fn operations_from_outside_do_not_change_the_random_numbers_of_clients() {
    let rows: String = (0..100)
        .map(|second| format!("{second},k{},NRT\n", second % 10))
        .collect();
    let trace = format!("time,key,location\n{rows}");
    let outside = "\n[client.\"outside kv\"]\nat = [\"CDG\", \"NRT\"]\nnamespace = \"kv\"\ntrace.file = \"t.csv\"\n";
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
