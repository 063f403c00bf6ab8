//! Tests that the playground server cancels abandoned and oversized requests.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::Child;
use std::time::Duration;

use serde_json::{Value, json};

use edgelag_test_support::scenario_text::SMALL;

use crate::edgelag::TestDir;

/// A scenario with 200 million operations per trial. Recording one would take tens of gigabytes.
const LARGE: &str = r#"duration = "20h"
trials = 2
sample = "off"
namespace.kv = { keys.count = 1, replicas = ["FRA"], replication.single = {}, cache.edge.ttl = "1s" }
client.u = { at = "SIN", namespace = "kv", arrivals.poisson = "3000/s", mix = { read = 0.9999, write = 0.0001 } }
"#;

struct Server {
    process: Child,
    address: String,
    _dir: TestDir,
}

impl Server {
    fn start() -> Server {
        let dir = TestDir::empty();
        let process = dir.edgelag("play --address 127.0.0.1:0").spawn();
        Server::new(process, dir)
    }

    /// Wraps a server process, blocking until it prints its listen address.
    fn new(mut process: Child, dir: TestDir) -> Server {
        let mut lines = BufReader::new(process.stdout.take().unwrap()).lines();
        let line = lines.next().unwrap().unwrap();
        Server {
            process,
            address: line.trim_start_matches("open http://").to_owned(),
            _dir: dir,
        }
    }

    /// Sends a request without waiting for the response. Dropping the stream abandons the request.
    /// HTTP/1.0 keeps the response free of chunk headers.
    fn send(&self, request: &Value) -> TcpStream {
        let body = request.to_string();
        let mut stream = TcpStream::connect(&self.address).unwrap();
        write!(
            stream,
            "POST /answer HTTP/1.0\r\nHost: localhost\r\nContent-Type: application/json\r\n\
             Content-Length: {}\r\nConnection: close\r\n\r\n{body}",
            body.len()
        )
        .unwrap();
        stream
    }

    fn query(&self, request: &Value) -> Value {
        let mut stream = self.send(request);
        stream
            .set_read_timeout(Some(Duration::from_mins(1)))
            .unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).expect("it answers");
        let (_, body) = response.split_once("\r\n\r\n").unwrap();
        serde_json::from_str(body).unwrap()
    }

    /// Returns the PIDs of the server's child processes.
    #[cfg(target_os = "linux")]
    fn engine_pids(&self) -> Vec<String> {
        let parent = format!("\nPPid:\t{}\n", self.process.id());
        let mut pids = Vec::new();
        for process in std::fs::read_dir("/proc").unwrap().flatten() {
            let status = std::fs::read_to_string(process.path().join("status"));
            if status.is_ok_and(|status| status.contains(&parent)) {
                pids.push(process.file_name().to_string_lossy().into_owned());
            }
        }
        pids
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// Builds one request of each kind that runs a simulation.
fn simulation_requests(text: &str) -> [Value; 3] {
    [
        json!({ "request": "record", "name": "x", "text": text }),
        json!({ "request": "run", "name": "x", "text": text, "trials": 40 }),
        json!({
            "request": "explain", "name": "x", "text": text, "case": "", "trial": 0,
            "namespace": "kv", "key": 0, "location": "SIN", "begun_ns": 0,
        }),
    ]
}

/// The test occupies all four of the server's engine processes, then disconnects. A later `check`
/// request gets a response only if the server stops the abandoned work.
#[cfg(target_os = "linux")]
#[test]
fn abandoned_requests_are_canceled() {
    use crate::edgelag::wait_until;

    let server = Server::start();
    for request in simulation_requests(LARGE) {
        let connections: Vec<TcpStream> = (0..5).map(|_| server.send(&request)).collect();
        wait_until("all engines work", || server.engine_pids().len() == 4);
        drop(connections);

        let check = json!({ "request": "check", "name": "x", "text": SMALL });
        assert_eq!(server.query(&check), native_response(&check));
        wait_until("no engine works", || server.engine_pids().is_empty());
    }
}

#[cfg(target_os = "linux")]
#[test]
fn engines_exit_when_server_is_killed() {
    use crate::edgelag::wait_until;

    let server = Server::start();
    let _connection = server.send(&simulation_requests(LARGE)[1]);
    wait_until("an engine works", || server.engine_pids().len() == 1);
    let status = format!("/proc/{}/status", server.engine_pids()[0]);

    drop(server);
    wait_until("the engine has ended", || {
        std::fs::read_to_string(&status).map_or(true, |text| text.contains("(zombie)"))
    });
}

#[cfg(target_os = "linux")]
#[test]
fn server_survives_binary_replacement() {
    use std::process::{Command, Stdio};

    // A hard link is cheaper than a copy, but it can't cross file systems.
    let install_dir = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let binary = install_dir.path().join("edgelag");
    std::fs::hard_link(env!("CARGO_BIN_EXE_edgelag"), &binary).unwrap();

    let mut play = Command::new(&binary);
    play.args(["play", "--address", "127.0.0.1:0"]);
    let process = play.stdout(Stdio::piped()).spawn().unwrap();
    let server = Server::new(process, TestDir::empty());

    std::fs::remove_file(&binary).unwrap();
    std::fs::write(&binary, "another version").unwrap();

    let check = json!({ "request": "check", "name": "x", "text": SMALL });
    assert_eq!(server.query(&check), native_response(&check));
}

#[test]
#[ignore = "slow"]
fn recording_stops_at_memory_limit() {
    let server = Server::start();
    let [record, _, explain] = simulation_requests(&format!("limits.memory = '50MiB'\n{LARGE}"));

    for request in [record, explain] {
        let response = server.query(&request);
        let failure = response["failure"].as_str().unwrap();
        assert!(failure.contains("needs more memory"), "{failure}");
    }
}

/// Runs `request` in process on the native engine and returns the response.
pub(crate) fn native_response(request: &Value) -> Value {
    let response =
        edgelag_teach::playground::handle_request(request.to_string().as_bytes(), &|| ());
    serde_json::from_slice(&response).expect("answers are JSON")
}
