//! Fuzzes a private `edgelag serve` instance with malformed HTTP requests over loopback.

use std::io::{self, Read, Write};
use std::net::{Shutdown, TcpStream};
use std::time::Duration;

use rand::RngExt;

use edgelag_base::Rng;
use edgelag_fuzz_support::{corrupt_text, for_each_seed, one_of};

use super::server::{MANUAL, Server};

/// Valid `(request line, body)` templates. `@` expands to a random value, and `#` expands to the
/// REST API's namespace path.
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

/// Timeout for requests that must get a response.
const RESPONSE_TIMEOUT: Duration = Duration::from_mins(1);
/// Timeout for fuzzed requests. It's short because a truncated request leaves the server waiting
/// for more input.
const FUZZ_TIMEOUT: Duration = Duration::from_millis(200);

#[test]
#[ignore = "slow"]
fn fuzzed_requests_never_cause_500_or_end_session() {
    for_each_seed(60, |rng| {
        let server = Server::new("extends = 'cards/workers-kv.toml'", MANUAL);
        let address = server.address.trim_start_matches("http://");

        for _ in 0..rng.random_range(1..=20) {
            let bytes = random_request(rng);
            let response = send(address, &bytes, FUZZ_TIMEOUT);
            let clock = send(
                address,
                &request("GET /edgelag/clock", "", "FRA"),
                RESPONSE_TIMEOUT,
            );

            let escaped_request = bytes.escape_ascii();
            assert!(
                !response.starts_with("HTTP/1.1 500"),
                "{escaped_request}\n{response}"
            );
            assert!(
                clock.starts_with("HTTP/1.1 200"),
                "after {escaped_request}\n{clock}"
            );
        }
    });
}

/// Sends `request` and returns whatever arrives before the timeout, which may be nothing.
fn send(address: &str, request: &[u8], timeout: Duration) -> String {
    let mut response = Vec::new();
    // Ignore I/O errors. The caller sees them as a missing response.
    let _ = try_send(address, request, timeout, &mut response);
    String::from_utf8_lossy(&response).into_owned()
}

fn try_send(
    address: &str,
    request: &[u8],
    timeout: Duration,
    response: &mut Vec<u8>,
) -> io::Result<()> {
    let mut stream = TcpStream::connect(address)?;
    stream.set_read_timeout(Some(timeout))?;
    stream.write_all(request)?;
    stream.read_to_end(response)?;
    stream.shutdown(Shutdown::Both)
}

/// Builds a request from a random template and corrupts it 30% of the time.
fn random_request(rng: &mut Rng) -> Vec<u8> {
    let (line, body) = *one_of(&REQUESTS, rng);
    let line = fill_template(line, rng);
    let body = fill_template(body, rng);
    let location = *one_of(&LOCATIONS, rng);

    let mut bytes = request(&line, &body, location);
    if rng.random_bool(0.3) {
        corrupt_text(&mut bytes, rng);
    }
    bytes
}

/// Substitutes a random entry from `VALUES` for each `@`.
fn fill_template(template: &str, rng: &mut Rng) -> String {
    let mut text = template.to_owned();
    while text.contains('@') {
        let value = *one_of(&VALUES, rng);
        text = text.replacen('@', value, 1);
    }
    text
}

fn request(line: &str, body: &str, location: &str) -> Vec<u8> {
    let line = line.replace('#', "/client/v4/accounts/a/storage/kv/namespaces/kv");
    let length = body.len();
    format!(
        "{line} HTTP/1.1\r\n\
         Connection: close\r\n\
         CF-KV-Metadata: {{}}\r\n\
         Content-Type: multipart/form-data; boundary=b\r\n\
         EL-Location: {location}\r\n\
         Content-Length: {length}\r\n\
         \r\n\
         {body}"
    )
    .into_bytes()
}
