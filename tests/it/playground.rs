//! The server of the playground stops requests that are abandoned or too large.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::Child;
use std::time::Duration;

use serde_json::{Value, json};

use edgelag_test_support::scenario_text::SMALL;

use crate::edgelag::Folder;

/// 200 million operations in a trial, whose record would take dozens of gigabytes.
const LARGE: &str = r#"duration = "20h"
trials = 2
sample = "off"
namespace.kv = { keys.count = 1, replicas = ["FRA"], replication.single = {}, cache.edge.ttl = "1s" }
client.u = { at = "SIN", namespace = "kv", arrivals.poisson = "3000/s", mix = { read = 0.9999, write = 0.0001 } }
"#;

struct Server {
    process: Child,
    address: String,
    _folder: Folder,
}

impl Server {
    fn start() -> Server {
        let folder = Folder::empty();
        let process = folder.edgelag("play --address 127.0.0.1:0").start();
        Server::new(process, folder)
    }

    /// Waits until the process has printed its address.
    fn new(mut process: Child, folder: Folder) -> Server {
        let mut lines = BufReader::new(process.stdout.take().unwrap()).lines();
        let line = lines.next().unwrap().unwrap();
        Server {
            process,
            address: line.trim_start_matches("open http://").to_owned(),
            _folder: folder,
        }
    }

    /// Sends a request. It is abandoned if the connection is dropped.
    fn send(&self, request: &Value) -> TcpStream {
        let body = request.to_string();
        let mut stream = TcpStream::connect(&self.address).unwrap();
        write!(
            stream,
            "POST /answer HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n\
             Content-Length: {}\r\nConnection: close\r\n\r\n{body}",
            body.len()
        )
        .unwrap();
        stream
    }

    fn ask(&self, request: &Value) -> Value {
        let mut stream = self.send(request);
        stream
            .set_read_timeout(Some(Duration::from_mins(1)))
            .unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).expect("it answers");
        let (_, body) = response.split_once("\r\n\r\n").unwrap();
        serde_json::from_str(body).unwrap()
    }

    /// The ids of the processes that the server has started.
    #[cfg(target_os = "linux")]
    fn engines(&self) -> Vec<String> {
        let parent = format!("\nPPid:\t{}\n", self.process.id());
        let mut ids = Vec::new();
        for process in std::fs::read_dir("/proc").unwrap().flatten() {
            let status = std::fs::read_to_string(process.path().join("status"));
            if status.is_ok_and(|status| status.contains(&parent)) {
                ids.push(process.file_name().to_string_lossy().into_owned());
            }
        }
        ids
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// The kinds of requests that simulate a scenario.
fn long_requests(text: &str) -> [Value; 3] {
    [
        json!({ "request": "record", "name": "x", "text": text }),
        json!({ "request": "run", "name": "x", "text": text, "trials": 40 }),
        json!({
            "request": "explain", "name": "x", "text": text, "case": "", "trial": 0,
            "namespace": "kv", "key": 0, "location": "SIN", "begun_ns": 0,
        }),
    ]
}

/// The server has four engines, so the last check is answered only if one has stopped.
#[cfg(target_os = "linux")]
#[test]
fn abandoned_requests_stop() {
    use crate::edgelag::until;

    let server = Server::start();
    for request in long_requests(LARGE) {
        let connections: Vec<TcpStream> = (0..5).map(|_| server.send(&request)).collect();
        until("all engines work", || server.engines().len() == 4);
        drop(connections);

        let check = json!({ "request": "check", "name": "x", "text": SMALL });
        assert_eq!(server.ask(&check), ask(&check));
        until("no engine works", || server.engines().is_empty());
    }
}

#[cfg(target_os = "linux")]
#[test]
fn no_engine_outlives_a_killed_server() {
    use crate::edgelag::until;

    let server = Server::start();
    let _connection = server.send(&long_requests(LARGE)[1]);
    until("an engine works", || server.engines().len() == 1);
    let status = format!("/proc/{}/status", server.engines()[0]);

    drop(server);
    until("the engine has ended", || {
        std::fs::read_to_string(&status).map_or(true, |text| text.contains("(zombie)"))
    });
}

#[cfg(target_os = "linux")]
#[test]
fn a_server_answers_after_its_program_is_replaced() {
    use std::process::{Command, Stdio};

    // A link is cheaper than a copy, but has to be on the same file system.
    let installation = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let program = installation.path().join("edgelag");
    std::fs::hard_link(env!("CARGO_BIN_EXE_edgelag"), &program).unwrap();

    let mut play = Command::new(&program);
    play.args(["play", "--address", "127.0.0.1:0"]);
    let process = play.stdout(Stdio::piped()).spawn().unwrap();
    let server = Server::new(process, Folder::empty());

    std::fs::remove_file(&program).unwrap();
    std::fs::write(&program, "another version").unwrap();

    let check = json!({ "request": "check", "name": "x", "text": SMALL });
    assert_eq!(server.ask(&check), ask(&check));
}

#[test]
#[ignore = "slow"]
fn a_recording_stops_at_the_memory_limit_of_its_scenario() {
    let server = Server::start();
    let [record, _, explain] = long_requests(&format!("limits.memory = '50MiB'\n{LARGE}"));

    for request in [record, explain] {
        let answer = server.ask(&request);
        let failure = answer["failure"].as_str().unwrap();
        assert!(failure.contains("needs more memory"), "{failure}");
    }
}

/// The response of the native engine.
pub(crate) fn ask(request: &Value) -> Value {
    let answer = edgelag_teach::playground::answer(request.to_string().as_bytes());
    serde_json::from_slice(&answer).expect("answers are JSON")
}
