//! `edgelag serve`: a store for Workers that returns stale values when the simulation does.

mod analysis;
mod attacks;
mod binding;
mod bounds;
mod damaged;
mod isolation;
mod limits;
mod replay;
mod rest_api;
mod server;
mod workerd;

use indoc::indoc;
use server::{MANUAL, Server, json};

/// One replica, in Paris. A message between the locations takes 50 ms, and edge caches keep values
/// for a minute.
pub(crate) const SCENARIO: &str = r#"
duration = "10min"
network.rtt.constant = "100ms"

[namespace.kv]
keys.count = 100
replicas = ["CDG"]
replication.quorum = { r = 1, w = 1 }
cache.edge.ttl = "60s"

[client.users]
at = ["CDG", "NRT"]
per_location = true
namespace = "kv"
arrivals.poisson = "1/s"
"#;

/// [`SCENARIO`] with a further line in the table of its namespace.
fn with_namespace_line(line: &str) -> String {
    SCENARIO.replace("keys.count", &format!("{line}\nkeys.count"))
}

/// By hand: Tokyo fetches the value in 100 ms and keeps it for 60 s from then on. So it returns the
/// old value until 60 s after the fetch, while Paris, where nobody has read before, returns the new
/// one.
#[test]
fn write_becomes_visible_when_remote_entry_expires() {
    let server = Server::start(MANUAL);
    server.put("CDG", "user123", "light");
    let first = server.get("NRT", "user123");
    assert_eq!(first.as_str().unwrap(), "light");
    assert_eq!(first.header("EL-Latency-Ms"), Some("100"));

    server.put("CDG", "user123", "dark");
    let stale = server.get("NRT", "user123");
    assert_eq!(stale.as_str().unwrap(), "light");
    assert_eq!(stale.header("EL-Latency-Ms"), Some("0"));
    assert_eq!(stale.header("EL-Stale"), Some("edge-cache"));
    assert_eq!(stale.header("EL-Version"), Some("1"));

    assert_eq!(first.header("CF-Cache-Status"), Some("MISS"));
    assert_eq!(
        stale.header("CF-Cache-Status"),
        Some("HIT; stale=edge-cache")
    );

    let fresh = server.get("CDG", "user123");
    assert_eq!(fresh.as_str().unwrap(), "dark");
    assert_eq!(fresh.header("EL-Stale"), None);

    server.advance(59.0);
    assert_eq!(server.get("NRT", "user123").as_str().unwrap(), "light");
    server.advance(1.1);
    assert_eq!(server.get("NRT", "user123").as_str().unwrap(), "dark");
}

/// While the store answers with errors, a read that no cache answers gets one, and a put has no
/// effect.
#[test]
fn store_errors_return_500() {
    let fault = indoc! {"
        [fault.errors]
        what.store-errors.namespaces = ['kv']
        start = '10s'
        for = '10s'"};
    let text = format!("{SCENARIO}{fault}");
    let server = Server::new(&text, MANUAL);
    server.put("CDG", "user123", "light");

    server.advance(11.0);
    assert_eq!(server.get("NRT", "user123").status_code, 500);
    let put = server
        .key_request("CDG", "PUT", "user123")
        .with_body("dark");
    assert_eq!(put.send().unwrap().status_code, 500);

    server.advance(10.0);
    assert_eq!(server.get("NRT", "user123").as_str().unwrap(), "light");
}

/// A missing key is cached like a value: after the put, Tokyo still answers 404 for the rest of the
/// minute.
#[test]
fn not_found_is_cached() {
    let server = Server::start(MANUAL);
    assert_eq!(server.get("NRT", "new").status_code, 404);
    server.put("CDG", "new", "here");
    let stale = server.get("NRT", "new");
    assert_eq!(stale.status_code, 404);
    assert_eq!(stale.header("EL-Stale"), Some("negative-entry"));
    server.advance(61.0);
    assert_eq!(server.get("NRT", "new").status_code, 200);
}

/// Simulated clients read all 100 keys in each location, one per second. They do not ask for keys
/// before these are put; otherwise half of the new keys would be "not found" in Tokyo.
#[test]
fn simulated_clients_skip_unwritten_keys() {
    let server = Server::start("--clock manual");
    server.advance(100.0);
    for key in 0..20 {
        server.put("CDG", &key.to_string(), "new");
        assert_eq!(server.get("NRT", &key.to_string()).status_code, 200);
    }
}

/// The log checks each read against the definitions: `behind` counts the newer versions that had
/// committed when the read began, and `overdue` is the time since the first of them had. The two
/// puts are 10 s apart, and the read 20 s later.
#[test]
fn log_includes_read_checks() {
    let server = Server::start(MANUAL);
    server.put("CDG", "k", "1");
    server.get("NRT", "k");
    server.put("CDG", "k", "2");
    server.advance(10.0);
    server.put("CDG", "k", "3");
    server.advance(20.0);
    server.get("NRT", "k");

    let log = json(&server.call("GET", "/edgelag/log?since=4"));
    let read = &log[0];
    assert_eq!(read["operation"], "get");
    assert_eq!(read["location"], "NRT");
    assert_eq!(read["key"], "k");
    assert_eq!(read["version"], 1);
    assert_eq!(read["newest"], 3);
    assert_eq!(read["behind"], 2);
    assert_eq!(read["stale"], true);
    assert_eq!(read["cause"], "edge-cache");

    let stale_by = read["overdue"].as_f64().unwrap();
    assert!((stale_by - 30.0).abs() < 1e-6, "{stale_by}");
}

fn manual_session_log() -> Vec<u8> {
    let server = Server::start("--clock manual");
    for round in 0..20 {
        let writer = if round % 3 == 0 { "CDG" } else { "NRT" };
        server.put(writer, "k", &round.to_string());
        server.get("NRT", "k");
        server.get("CDG", "k");
        server.advance(7.0);
    }

    server.call("GET", "/edgelag/log").into_bytes()
}

/// With a manual clock, nothing depends on real time: two sessions return the same bytes.
#[test]
fn manual_clock_sessions_are_deterministic() {
    let log = manual_session_log();
    assert_eq!(log, manual_session_log());
    assert!(
        String::from_utf8(log).unwrap().contains("\"stale\":true"),
        "the session has stale reads"
    );
}

/// With a clock at ten times real time, the 100 ms of a fetch take 10 ms, or longer on a busy
/// machine.
#[test]
fn responses_are_delayed_by_simulated_latency() {
    let server = Server::start("--clock 10x --no-traffic");
    #[allow(
        clippy::disallowed_methods,
        reason = "how long it takes is what is tested"
    )]
    let started_at = std::time::Instant::now();
    for key in 0..20 {
        server.get("NRT", &key.to_string());
    }
    assert!(
        started_at.elapsed().as_millis() >= 200,
        "{:?}",
        started_at.elapsed()
    );
}
