//! A test harness that spawns `edgelag serve` and talks to it the way a Worker's KV binding does.

use std::io::{BufRead, BufReader};
use std::process::Child;

use minreq::{Method, Request, Response};
use serde_json::Value;

use super::SCENARIO;
use crate::edgelag::{TestDir, signal};

/// Server flags that give the test full control over the clock and the traffic.
pub(crate) const MANUAL: &str = "--clock manual --no-traffic";

/// A running `edgelag serve` process that is killed on drop.
pub(crate) struct Server {
    pub(crate) dir: TestDir,
    pub(crate) address: String,
    /// Per-location addresses, in scenario order. Empty without `--port-per-location`.
    pub(crate) location_addresses: Vec<String>,
    child: Child,
}

impl Server {
    /// Starts a server with the default test scenario.
    pub(crate) fn start(options: &str) -> Server {
        Server::new(SCENARIO, options)
    }

    /// Starts a server for `scenario` on ephemeral ports and waits until it's listening.
    pub(crate) fn new(scenario: &str, options: &str) -> Server {
        let dir = TestDir::empty().file("live.toml", scenario);
        let command = dir.edgelag(&format!("serve live.toml --address 127.0.0.1:0 {options}"));
        let mut child = command.spawn();
        let mut output = BufReader::new(child.stdout.take().expect("it is a pipe")).lines();
        let first_line = output.next().and_then(Result::ok).unwrap_or_default();
        let Some(address) = first_line
            .trim_start_matches("# ")
            .strip_prefix("listening on ")
            .map(str::to_owned)
        else {
            let output = child.wait_with_output().unwrap();
            panic!("{first_line}\n{}", String::from_utf8_lossy(&output.stderr));
        };

        let mut location_addresses = Vec::new();
        if options.contains("--port-per-location") {
            for line in output.map_while(Result::ok) {
                if line == "  sockets = [" {
                    break;
                }
                if let Some((_, rest)) = line.split_once("address = \"") {
                    location_addresses.push(rest.split('"').next().unwrap().to_owned());
                }
            }
        }

        Server {
            dir,
            address,
            location_addresses,
            child,
        }
    }

    pub(crate) fn request(&self, method: &str, path: &str) -> Request {
        let method = match method {
            "GET" => Method::Get,
            "PUT" => Method::Put,
            "POST" => Method::Post,
            "DELETE" => Method::Delete,
            other => Method::Custom(other.to_owned()),
        };
        // The timeout is only a backstop against hung tests.
        Request::new(method, format!("{}{path}", self.address)).with_timeout(300)
    }

    /// Builds a request that originates from `location`.
    pub(crate) fn request_from(&self, location: &str, method: &str, path: &str) -> Request {
        self.request(method, path)
            .with_header("EL-Location", location)
    }

    /// Sends a request with an empty body.
    pub(crate) fn call(&self, method: &str, path: &str) -> Response {
        self.request(method, path)
            .send()
            .expect("the server answers")
    }

    /// Sends a request from `location` with an empty body.
    pub(crate) fn call_from(&self, location: &str, method: &str, path: &str) -> Response {
        self.request_from(location, method, path)
            .send()
            .expect("the server answers")
    }

    /// Builds the request that a KV binding at `location` would send for `key`.
    pub(crate) fn key_request(&self, location: &str, method: &str, key: &str) -> Request {
        self.request_from(location, method, &format!("/{key}?urlencoded=true"))
    }

    pub(crate) fn get(&self, location: &str, key: &str) -> Response {
        self.key_request(location, "GET", key)
            .send()
            .expect("the server answers")
    }

    #[track_caller]
    pub(crate) fn put(&self, location: &str, key: &str, value: &str) {
        let response = self
            .key_request(location, "PUT", key)
            .with_body(value)
            .send()
            .expect("the server answers");
        assert_eq!(response.status_code, 200, "{}", response.reason_phrase);
    }

    pub(crate) fn advance(&self, seconds: f64) {
        let path = format!("/edgelag/advance?seconds={seconds}");
        assert_eq!(self.call("POST", &path).status_code, 200);
    }

    /// Kills the server without letting it clean up and returns its stderr output.
    pub(crate) fn kill(&mut self) -> String {
        self.child.kill().unwrap();
        std::io::read_to_string(self.child.stderr.take().expect("it is a pipe")).unwrap()
    }

    /// Stops the server with SIGINT, as Ctrl-C would, and returns its working directory.
    pub(crate) fn stop(mut self) -> TestDir {
        signal(self.child.id(), "-INT");
        assert_eq!(self.child.wait().unwrap().code(), Some(130));
        std::mem::replace(&mut self.dir, TestDir::empty())
    }
}

/// Parses the response body as JSON. Returns `null` if parsing fails.
pub(crate) fn json(response: &Response) -> Value {
    serde_json::from_slice(response.as_bytes()).unwrap_or_default()
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
