//! Tests for `edgelag serve`, which exposes a simulated store, stale reads included, to Cloudflare
//! Workers.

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

/// A scenario with a single replica in Paris, 50 ms one-way latency, and a 60 s edge cache TTL.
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

/// Returns [`SCENARIO`] with `line` added to its namespace table.
fn with_namespace_line(line: &str) -> String {
    SCENARIO.replace("keys.count", &format!("{line}\nkeys.count"))
}

/// Tokyo must serve the old value, fetched in 100 ms, until its 60 s TTL expires. Paris has nothing
/// cached, so it sees the write immediately.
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

/// During a `store-errors` fault, cache misses fail, and puts fail without taking effect.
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

/// Negative caching keeps Tokyo returning 404 after the put, until the 60 s TTL expires.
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

/// Simulated clients (1 read/s per location, 100 keys) must not read unwritten keys. Otherwise,
/// negative caching would hide half of the newly written keys in Tokyo.
#[test]
fn simulated_clients_skip_unwritten_keys() {
    let server = Server::start("--clock manual");
    server.advance(100.0);
    for key in 0..20 {
        server.put("CDG", &key.to_string(), "new");
        assert_eq!(server.get("NRT", &key.to_string()).status_code, 200);
    }
}

/// Checks that the log reports how many commits a read missed (`behind`) and the age of the oldest
/// one (`overdue`). The read misses puts from 30 s and 20 s earlier.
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

/// Two identical sessions on a manual clock must produce byte-identical logs.
#[test]
fn manual_clock_sessions_are_deterministic() {
    let log = manual_session_log();
    assert_eq!(log, manual_session_log());
    assert!(
        String::from_utf8(log).unwrap().contains("\"stale\":true"),
        "the session has stale reads"
    );
}

/// At 10× speed, each 100 ms fetch takes 10 ms of wall-clock time, or more on a loaded machine.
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
