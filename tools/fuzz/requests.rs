//! Sends damaged HTTP requests to an `edgelag serve` of its own, on the loopback interface.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Shutdown, TcpStream};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use edgelag_core::base::Rng;
use rand::RngExt;

use crate::judge::Finding;
use crate::mutate::damage_bytes;

/// Valid requests with their bodies. `@` stands for a value, `#` for the path of a namespace in the
/// REST API.
const REQUESTS: [(&str, &str); 18] = [
    ("GET /k@?cache_ttl=@", ""),
    ("GET /k", ""),
    ("PUT /k", "value"),
    ("PUT /k@?expiration=@", "value"),
    ("PUT /k?expiration_ttl=@", "@"),
    ("DELETE /k", ""),
    ("GET /?prefix=@&key_count_limit=@&cursor=@", ""),
    (
        "POST /bulk/get",
        r#"{"keys":["k","@"],"type":"json","withMetadata":true,"cacheTtl":"@"}"#,
    ),
    (
        "PUT #/bulk",
        r#"[{"key":"k","value":"@","base64":true,"expiration_ttl":@,"metadata":@}]"#,
    ),
    ("POST #/bulk/delete", r#"["k","@","k"]"#),
    (
        "PUT #/values/@",
        "--b\r\nContent-Disposition: form-data; name=\"value\"\r\n\r\n@\r\n--b--\r\n",
    ),
    ("GET #/keys?limit=@", ""),
    ("POST /edgelag/advance?seconds=@", ""),
    ("POST /edgelag/clock?pace=@x", ""),
    ("POST /edgelag/reset", ""),
    ("GET /edgelag/log?since=@", ""),
    ("GET /edgelag/why?id=@", ""),
    ("GET /edgelag/map?key=@&namespace=@", ""),
];
const VALUES: [&str; 14] = [
    "",
    "0",
    "1",
    "3",
    "60",
    "-1",
    "1e9",
    "NaN",
    "4294967296",
    "18446744073709551615",
    "%00",
    "%2F",
    "%22",
    "..",
];
const LOCATIONS: [&str; 3] = ["FRA", "NRT", "Sydney"];

/// A running server.
pub(crate) struct Requests {
    server: Child,
    address: String,
    pub(crate) tried: u64,
}

impl Requests {
    pub(crate) fn new() -> Requests {
        let program = std::env::current_exe()
            .expect("the fuzzer has a path")
            .with_file_name("edgelag");
        let arguments = "serve preset:workers-kv --clock manual --no-traffic --address 127.0.0.1:0";
        let mut command = Command::new(program);
        command
            .args(arguments.split(' '))
            .stdout(Stdio::piped())
            .stderr(Stdio::null());
        let mut server = command
            .spawn()
            .expect("edgelag was built beside the fuzzer");
        let mut line = String::new();
        BufReader::new(server.stdout.take().expect("it is a pipe"))
            .read_line(&mut line)
            .expect("it is text");
        Requests {
            address: line
                .trim()
                .trim_start_matches("listening on http://")
                .to_owned(),
            server,
            tried: 0,
        }
    }

    /// Sends up to twenty requests to a new session. None may cause an internal error or end the
    /// session.
    pub(crate) fn try_session(&mut self, rng: &mut Rng) -> Option<Finding> {
        self.send(&request("POST /edgelag/reset", "", "FRA"));
        for _ in 0..rng.random_range(1..=20) {
            let (line, body) = REQUESTS[rng.random_range(0..REQUESTS.len())];
            let [line, body] = [line, body].map(|text| {
                let parts = text.split('@').map(str::to_owned);
                parts
                    .reduce(|all, part| all + VALUES[rng.random_range(0..VALUES.len())] + &part)
                    .unwrap_or_default()
            });
            let mut bytes = request(
                &line,
                &body,
                LOCATIONS[rng.random_range(0..LOCATIONS.len())],
            );
            if rng.random_bool(0.3) {
                damage_bytes(&mut bytes, rng);
            }
            self.tried += 1;
            let (answer, clock) = (
                self.send(&bytes),
                self.send(&request("GET /edgelag/clock", "", "FRA")),
            );
            if answer.starts_with("HTTP/1.1 500") || !clock.starts_with("HTTP/1.1 200") {
                let what = format!(
                    "{}\n  answer: {answer:?}\n  then: {clock:?}",
                    bytes.escape_ascii()
                );
                return Some(Finding { what });
            }
        }
        None
    }

    /// The answer; empty if there is none.
    fn send(&self, request: &[u8]) -> String {
        let mut answer = Vec::new();
        let _ = TcpStream::connect(&self.address).and_then(|mut stream| {
            // The server waits for the rest of a request that was cut off.
            let is_clock = request.starts_with(b"GET /edgelag/clock HTTP/1.1\r\n")
                && request.ends_with(b"\r\n\r\n");
            stream.set_read_timeout(Some(Duration::from_millis(if is_clock {
                60_000
            } else {
                200
            })))?;
            stream.write_all(request)?;
            stream.read_to_end(&mut answer)?;
            stream.shutdown(Shutdown::Both)
        });
        String::from_utf8_lossy(&answer).into_owned()
    }
}

fn request(line: &str, body: &str, location: &str) -> Vec<u8> {
    let line = line.replace('#', "/client/v4/accounts/a/storage/kv/namespaces/kv");
    let headers =
        "Connection: close\r\nCF-KV-Metadata: {}\r\nContent-Type: multipart/form-data; boundary=b";
    format!(
        "{line} HTTP/1.1\r\n{headers}\r\nEL-Location: {location}\r\nContent-Length: {}\r\n\r\n\
         {body}",
        body.len()
    )
    .into_bytes()
}

impl Drop for Requests {
    fn drop(&mut self) {
        let _ = self.server.kill();
        let _ = self.server.wait();
    }
}
