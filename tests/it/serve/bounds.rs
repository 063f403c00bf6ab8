//! Tests that requests can't consume unbounded time or memory, and that a disconnect cancels the
//! client's work.

use std::io::Write;
use std::net::TcpStream;

use super::SCENARIO;
use super::server::{MANUAL, Server, json};
use crate::edgelag::wait_until;

const MIB: usize = 1 << 20;
const MAIN_SESSION: &str = "";

/// Sends a full or partial request without waiting for a response. Drop the stream to cancel the
/// request.
fn start_request(server: &Server, request: &str) -> TcpStream {
    let mut stream = TcpStream::connect(server.address.trim_start_matches("http://")).unwrap();
    stream.write_all(request.as_bytes()).unwrap();
    stream
}

/// Returns the main session's simulated time in seconds.
fn now(server: &Server) -> f64 {
    let clock = server.call("GET", "/edgelag/clock");
    json(&clock)["now"].as_f64().unwrap()
}

/// Starts a server with 20,000 background reads per second, enough that simulating a day takes many
/// minutes.
fn busy_server() -> Server {
    Server::new(
        &SCENARIO.replace("\"1/s\"", "\"10000/s\""),
        "--clock manual",
    )
}

fn server_with_memory(limit: &str) -> Server {
    Server::new(&format!("limits.memory = '{limit}'\n{SCENARIO}"), MANUAL)
}

/// Writes a value that is `bytes` long to `session` and returns the status code.
fn put(server: &Server, session: &str, key: &str, bytes: usize) -> u16 {
    server
        .key_request("CDG", "PUT", key)
        .with_header("EL-Session", session)
        .with_body(vec![b'x'; bytes])
        .send()
        .unwrap()
        .status_code
}

/// Asserts that the server has room for exactly `count` values of size `bytes`. Writes each value
/// to its own session, then expects HTTP 507 for one more write in the session named `further`.
#[track_caller]
fn assert_capacity(server: &Server, count: usize, bytes: usize) {
    for session in 0..count {
        assert_eq!(put(server, &session.to_string(), "k", bytes), 200);
    }
    assert_eq!(put(server, "further", "k", bytes), 507);
}

#[track_caller]
fn assert_out_of_memory(response: &minreq::Response) {
    let reason = &response.reason_phrase;
    assert_eq!(response.status_code, 503, "{reason}");
    assert!(reason.contains("limits.memory"), "{reason}");
}

fn reset(server: &Server, session: &str) {
    let path = format!("/edgelag/reset?session={session}");
    assert_eq!(server.call("POST", &path).status_code, 200);
}

/// Writes 100 keys, advances the clock by `seconds`, and overwrites one key. Returns the `why`
/// response for the resulting stale read in Tokyo.
fn explain_stale_read_after(server: &Server, seconds: f64) -> minreq::Response {
    for key in 0..100 {
        server.put("CDG", &key.to_string(), "old");
    }
    server.advance(seconds);
    server.put("CDG", "0", "new");
    let stale = server.get("NRT", "0");

    let path = format!("/edgelag/why?id={}", stale.header("EL-Id").unwrap());
    server.call("GET", &path)
}

/// Starts an 80,000 s clock advance and returns once the first second has been simulated.
fn start_long_advance(server: &Server) -> TcpStream {
    let request = "POST /edgelag/advance?seconds=80000 HTTP/1.1\r\n\r\n";
    let advance = start_request(server, request);
    wait_until("time advances", || now(server) > 1.0);
    advance
}

#[test]
fn long_advance_does_not_block_requests_or_shutdown() {
    let server = busy_server();
    server.put("CDG", "k", "value");
    let _advance = start_long_advance(&server);

    assert_eq!(server.get("NRT", "k").as_str().unwrap(), "value");
    assert!(now(&server) < 40_000.0);
    server.stop();
}

#[test]
fn disconnect_cancels_remaining_advance() {
    let server = busy_server();
    server.put("CDG", "k", "value");
    let advance = start_long_advance(&server);
    drop(advance);

    wait_until("time stops", || {
        let before = now(&server);
        now(&server) == before
    });
    let stopped_at = now(&server);
    assert!(stopped_at < 80_000.0, "{stopped_at}");

    server.advance(1.0);
    assert!((now(&server) - stopped_at - 1.0).abs() < 1e-6);
}

#[test]
fn huge_advance_is_rejected_or_instant() {
    let decades = "/edgelag/advance?seconds=1e9";
    let one_day = Server::start("--clock manual");
    assert_eq!(one_day.call("POST", decades).status_code, 503);
    assert_eq!(now(&one_day), 0.0);

    let idle = Server::start(&format!("{MANUAL} --duration 20000d"));
    idle.put("CDG", "k", "value");
    assert_eq!(idle.call("POST", decades).status_code, 200);
    assert_eq!(idle.get("NRT", "k").as_str().unwrap(), "value");
}

/// Checks for head-of-line blocking. The stalled uploads must still be connected when the put
/// finishes, which proves that it didn't wait for them to time out.
#[test]
fn stalled_uploads_do_not_block_other_puts() {
    for length in ["Content-Length: 20000000", "Transfer-Encoding: chunked"] {
        let server = Server::start(MANUAL);
        let head =
            format!("PUT /stalled HTTP/1.1\r\nEL-Location: CDG\r\n{length}\r\n\r\nffff\r\nx");
        let stalled: Vec<TcpStream> = (0..16).map(|_| start_request(&server, &head)).collect();
        // Use a round trip as a barrier: once the server responds, it has seen the uploads.
        now(&server);

        assert_eq!(put(&server, MAIN_SESSION, "k", 2 * MIB), 200);
        for stream in stalled {
            stream.set_nonblocking(true).unwrap();
            assert!(
                stream.peek(&mut [0]).is_err(),
                "{length}: an upload has ended"
            );
        }
    }
}

/// Stored values get half the memory limit, up to 1 GiB. Here that's 50 MiB, which holds twelve 4
/// MiB values.
#[test]
fn sessions_share_value_budget() {
    let server = server_with_memory("100MiB");
    assert_capacity(&server, 12, 4 * MIB);
    assert_eq!(put(&server, "further", "small", 1), 200);

    reset(&server, "0");
    wait_until("room", || put(&server, "further", "k", 4 * MIB) == 200);
}

/// The server must fill up at forty 25 MiB values.
#[test]
#[ignore = "slow"]
fn total_value_size_is_capped_at_1_gib() {
    let server = Server::start(MANUAL);
    assert_capacity(&server, 40, 25 * MIB);
}

/// Bulk-reads 100 keys, each about 500 bytes long, in the `reads` session. Key names are unique to
/// `round`.
fn read_long_keys(server: &Server, round: usize) -> minreq::Response {
    let keys: Vec<String> = (0..100).map(|key| format!("{round}-{key:0>500}")).collect();
    server
        .request_from("CDG", "POST", "/bulk/get?session=reads")
        .with_body(serde_json::json!({ "keys": keys }).to_string())
        .send()
        .unwrap()
}

/// Reads don't store values, but they still use memory because logs and recordings retain their
/// keys.
#[test]
#[ignore = "slow"]
fn reads_cannot_exhaust_memory() {
    let server = server_with_memory("20MiB");
    let rejection = (0..400)
        .map(|round| read_long_keys(&server, round))
        .find(|response| response.status_code != 200)
        .expect("the limit holds");
    assert_out_of_memory(&rejection);

    reset(&server, "reads");
    wait_until("room", || put(&server, MAIN_SESSION, "k", 1) == 200);
}

/// Mimics a slow-read attack: each 100-byte request produces a 5 MB response that the client never
/// consumes.
#[test]
#[ignore = "slow"]
fn unread_responses_cannot_exhaust_memory() {
    let server = server_with_memory("60MiB");
    assert_eq!(put(&server, MAIN_SESSION, "k", 5_000_000), 200);

    let request = "POST /bulk/get HTTP/1.1\r\nEL-Location: CDG\r\nContent-Length: 14\r\n\r\n\
                   {\"keys\":[\"k\"]}";
    let mut unread = Vec::new();
    let mut is_rejected = false;
    while !is_rejected && unread.len() < 100 {
        let stream = start_request(&server, request);
        let mut status = [0; 12];
        stream.peek(&mut status).unwrap();
        is_rejected = &status == b"HTTP/1.1 503";
        unread.push(stream);
    }
    assert!(is_rejected);

    drop(unread);
    wait_until("room", || put(&server, MAIN_SESSION, "small", 1) == 200);
}

/// An explanation must fail cleanly at the memory limit. Its replay records 300,000 closed-loop
/// operations that the live session doesn't.
#[test]
fn explanation_cannot_exhaust_memory() {
    let closed_loops = SCENARIO.replace(
        r#"arrivals.poisson = "1/s""#,
        "arrivals.closed = { clients = 100, think = '10ms' }",
    );
    let server = Server::new(
        &format!("limits.memory = '20MiB'\n{closed_loops}"),
        "--clock manual",
    );

    let rejection = explain_stale_read_after(&server, 30.0);
    assert_out_of_memory(&rejection);

    assert_eq!(put(&server, MAIN_SESSION, "1", 1), 200);
}

/// Background traffic on the 100 keys adds about 220,000 reads in 11 s. That's too many to evaluate
/// fixes, but `why` must still explain the stale read.
#[test]
#[ignore = "slow"]
fn long_session_explanation_skips_fixes() {
    let why = json(&explain_stale_read_after(&busy_server(), 11.0));
    let heading = why["heading"].to_string();
    assert!(heading.contains("an edge cache"), "{why}");
    let changes = why["changes"].to_string();
    assert!(changes.contains("No other settings were tested"), "{why}");
}
