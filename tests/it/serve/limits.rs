//! Tests that the server stays responsive with slow clients, broken clients, and many open
//! connections.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::thread;

use snapbox::str;

use super::SCENARIO;
use super::server::{MANUAL, Server, json};
use crate::edgelag::TestDir;

fn connect(server: &Server) -> TcpStream {
    TcpStream::connect(server.address.strip_prefix("http://").unwrap()).unwrap()
}

/// Eight concurrent clients use disjoint keys, so a misrouted response shows up as a wrong value.
#[test]
#[ignore = "slow"]
fn concurrent_requests_get_matching_responses() {
    // At 1000x, the default one-day session would end after 86 s of wall-clock time.
    let server = Server::start("--clock 1000x --duration 100d --no-traffic");
    thread::scope(|scope| {
        for client in 0..8 {
            let server = &server;
            scope.spawn(move || {
                for number in 0..50 {
                    let key = format!("{client}-{number}");
                    server.put("CDG", &key, &key);
                    assert_eq!(server.get("NRT", &key).as_str().unwrap(), key);
                }
            });
        }
    });

    let log = json(&server.call("GET", "/edgelag/log"));
    assert_eq!(
        log.as_array().unwrap().len(),
        8 * 50 * 2,
        "nothing is lost and nothing is executed twice"
    );
}

/// Ties up 200 connections with partial requests, unread responses, and garbage, then checks that a
/// well-behaved client still gets through.
#[test]
#[ignore = "slow"]
fn broken_clients_do_not_block_others() {
    let server = Server::start(MANUAL);
    server.put("CDG", "large", &"x".repeat(20 << 20));
    let broken: Vec<TcpStream> = (0..200)
        .map(|number| {
            let mut stream = connect(&server);
            let request: &[u8] = match number % 4 {
                0 => b"GET /la",
                1 => b"PUT /k HTTP/1.1\r\nEL-Location: CDG\r\nContent-Length: 100\r\n\r\nhalf",
                2 => b"GET /large HTTP/1.1\r\nEL-Location: CDG\r\n\r\n",
                _ => b"\x16\x03\x01 this is not HTTP\r\n\r\n",
            };
            stream.write_all(request).unwrap();
            stream
        })
        .collect();

    server.put("CDG", "k", "whole");
    assert_eq!(server.get("CDG", "k").as_str().unwrap(), "whole");
    drop(broken);
}

#[test]
#[ignore = "slow"]
fn idle_connections_stay_open_without_blocking_others() {
    let server = Server::start(MANUAL);
    let mut idle: Vec<TcpStream> = (0..700).map(|_| connect(&server)).collect();
    server.put("CDG", "k", "value");
    for index in [0, 699] {
        let stream = &mut idle[index];
        stream
            .write_all(b"GET /k HTTP/1.1\r\nEL-Location: CDG\r\n\r\n")
            .unwrap();
        let mut response = [0; 12];
        stream.read_exact(&mut response).unwrap();
        assert_eq!(&response, b"HTTP/1.1 200");
    }
}

#[test]
fn rejects_oversized_headers() {
    let server = Server::start(MANUAL);
    let mut stream = connect(&server);
    let head = format!("GET /k HTTP/1.1\r\nA: {}\r\n\r\n", "a".repeat(200 << 10));
    // The write can fail if the server closes the connection early.
    let _ = stream.write_all(head.as_bytes());
    let mut response = [0; 12];
    let _ = stream.read_exact(&mut response);
    assert!(
        matches!(&response, b"HTTP/1.1 431" | b"HTTP/1.1 400" | [0, ..]),
        "{response:?}"
    );
    assert_eq!(server.get("CDG", "k").status_code, 404);
}

#[test]
fn reports_invalid_arguments_and_unsupported_scenarios() {
    let dir = TestDir::with_small();
    dir
        .edgelag("serve small.toml --clock fast")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: invalid value 'fast' for '--clock <PACE>': use `manual`, `real`, or a factor from 0.001x to 10000x

For more information, try '--help'.

"#]]);

    let sweep = dir
        .edgelag("serve small.toml")
        .set("sweep.seed=[1,2]")
        .run()
        .exits(2);
    sweep.stderr_eq(str![[r#"
error: `serve` needs a single system, but the scenario has 2 cases
  = help: use a scenario without `sweep`, `variant` and `compare`, and give each incident one place and a `start`

"#]]);
}

/// A session's simulated clients issue only single-key reads. `serve` drops their writes and any
/// follow-up operations, and it rejects flows outright.
#[test]
fn rejects_flows_as_background_traffic() {
    let flow = SCENARIO.replace(
        r#"namespace = "kv""#,
        r#"steps = [{ write = "kv" }, { read = "kv" }]"#,
    );
    let flow = format!("minimize = 'flow_time.p99{{client=\"users\"}}'\n{flow}");
    let dir = TestDir::empty().file("s.toml", &flow);
    let output = dir.edgelag("serve s.toml").run().exits(2);
    output.stderr_eq(str![[r#"
error: clients `users` have `steps`, which `serve` does not simulate
  = help: remove all simulated clients: --no-traffic

"#]]);
    Server::new(&flow, MANUAL);
}

/// A 100 ms put must get a response even if the session has only 10 ms left.
#[test]
#[ignore = "slow"]
fn operation_spanning_session_end_gets_response() {
    let server = Server::start("--clock manual --no-traffic --duration 100s");
    server.advance(99.99);
    server.call("POST", "/edgelag/clock?pace=0.01x");
    let status = server
        .key_request("NRT", "PUT", "k")
        .send()
        .unwrap()
        .status_code;
    assert!(
        [200, 503].contains(&status),
        "503 if the request comes late, not {status}"
    );
}
