//! Tests that `serve` and `play` resist browser-based attacks (CSRF, DNS rebinding, and XSS), and
//! that the session log survives a kill.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;

use super::server::Server;
use crate::edgelag::TestDir;

/// Sends a raw HTTP request so that the caller controls `Host` and `Origin`. Returns the raw
/// response.
fn send(address: &str, request: &str, headers: &str) -> String {
    let mut stream = TcpStream::connect(address.trim_start_matches("http://")).unwrap();
    write!(
        stream,
        "{request} HTTP/1.1\r\n{headers}\r\nEL-Location: CDG\r\nConnection: close\r\n\r\n"
    )
    .unwrap();
    let mut response = String::new();
    stream.read_to_string(&mut response).unwrap();
    response
}

// These header sets mimic real browsers. See the W3C spec "Fetch Metadata Request Headers."
const ALLOWED: [&str; 5] = [
    "Host: 127.0.0.1:9",
    "Host: [::1]:9",
    "Host: LocalHost:9\r\nOrigin: http://localhost:9\r\nSec-Fetch-Site: same-origin",
    "Host: localhost:9\r\nSec-Fetch-Site: none",
    "Host: allowed.example:9",
];
const REJECTED: [&str; 8] = [
    // DNS rebinding makes the attacker's page same-origin with the server.
    "Host: evil.example:9\r\nOrigin: http://evil.example:9\r\nSec-Fetch-Site: same-origin",
    "Host: localhost.evil.example",
    // These addresses also reach localhost, but browsers omit `Sec-Fetch-Site` for them.
    "Host: 0.0.0.0:9",
    "Host: [::ffff:7f00:1]:9",
    // Image requests don't carry an `Origin` header.
    "Host: 127.0.0.1:9\r\nSec-Fetch-Site: cross-site\r\nSec-Fetch-Dest: image",
    "Host: 127.0.0.1:9\r\nSec-Fetch-Site: same-site\r\nSec-Fetch-Dest: iframe",
    "Host: 127.0.0.1:9\r\nOrigin: http://127.0.0.1:10",
    "Host: 127.0.0.1:9\r\nOrigin: null",
];
const CROSS_SITE_LINK: &str =
    "Host: 127.0.0.1:9\r\nSec-Fetch-Site: cross-site\r\nSec-Fetch-Dest: document";

fn is_rejected(address: &str, request: &str, headers: &str) -> bool {
    send(address, request, headers).starts_with("HTTP/1.1 403")
}

/// Asserts that `page` and `endpoints` accept trusted requests and reject cross-site ones. The one
/// exception is a cross-site link to `page`, which must work.
fn assert_blocks_cross_site(address: &str, page: Option<&str>, endpoints: &[&str]) {
    for &request in endpoints.iter().chain(&page) {
        for headers in ALLOWED {
            assert!(
                !is_rejected(address, request, headers),
                "{request}\n{headers}"
            );
        }
        for headers in REJECTED {
            assert!(
                is_rejected(address, request, headers),
                "{request}\n{headers}"
            );
        }

        let is_page = Some(request) == page;
        assert_eq!(
            is_rejected(address, request, CROSS_SITE_LINK),
            !is_page,
            "{request}"
        );
    }

    assert!(
        send(address, endpoints[0], "Host: evil.example:9").contains("--allow-host evil.example")
    );
}

#[test]
fn store_rejects_cross_site_requests() {
    let server = Server::start("--clock manual --allow-host allowed.example");
    let value = "GET /client/v4/accounts/a/storage/kv/namespaces/kv/values/k";
    let endpoints = [
        "GET /k",
        "DELETE /k",
        value,
        "GET /edgelag/log",
        "POST /edgelag/reset?session=a",
    ];
    assert_blocks_cross_site(&server.address, None, &endpoints);
}

#[test]
fn playground_rejects_cross_site_requests() {
    let dir = TestDir::empty();
    let mut play = dir
        .edgelag("play --address 127.0.0.1:0 --allow-host allowed.example")
        .spawn();
    let line = BufReader::new(play.stdout.take().unwrap())
        .lines()
        .next()
        .unwrap()
        .unwrap();
    let result = std::panic::catch_unwind(|| {
        assert_blocks_cross_site(
            line.trim_start_matches("open "),
            Some("GET /"),
            &["POST /answer"],
        );
    });
    play.kill().unwrap();
    play.wait().unwrap();
    result.unwrap();
}

#[test]
fn stored_html_is_not_executable() {
    let server = Server::start("--clock manual");
    server.put("CDG", "k", "<!doctype html><script>alert(1)</script>");
    for path in [
        "/k",
        "/client/v4/accounts/a/storage/kv/namespaces/kv/values/k",
    ] {
        let response = send(&server.address, &format!("GET {path}"), "Host: localhost");
        let headers = [
            "200 OK",
            "content-type: application/octet-stream",
            "x-content-type-options: nosniff",
        ];
        assert!(
            headers.iter().all(|header| response.contains(header)),
            "{response}"
        );
    }
}

/// All four operations (two writes and two reads) must be in the log after the server is killed.
/// Stderr must also report Tokyo's stale read.
#[test]
fn log_survives_kill() {
    let mut server = super::analysis::session_with_stale_read("--no-traffic --log log");
    let messages = server.kill();
    let link = format!(
        r#"stale read of "user123" at NRT (edge-cache): {}/edgelag/why?id=3"#,
        server.address
    );
    assert!(messages.contains(&link), "{messages}");
    assert_eq!(server.dir.text("log").lines().count(), 4);
}
