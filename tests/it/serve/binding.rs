//! Tests the HTTP protocol that workerd uses for KV bindings.

use serde_json::{Value, json};

use super::server::{MANUAL, Server, json};
use super::with_namespace_line;

/// Returns the status code and reason phrase, which a Worker sees as the error message.
fn status_line(response: &minreq::Response) -> (u16, &str) {
    (response.status_code, &response.reason_phrase)
}

/// Writes a value that is `bytes` long and returns the status code.
fn put_bytes(server: &Server, location: &str, key: &str, bytes: usize) -> u16 {
    let request = server
        .key_request(location, "PUT", key)
        .with_body(vec![b'x'; bytes]);
    request.send().unwrap().status_code
}

/// Lists keys from `location` and returns the count.
fn listed_key_count(server: &Server, location: &str) -> usize {
    let list = json(&server.call_from(location, "GET", "/"));
    list["keys"].as_array().unwrap().len()
}

/// Checks metadata and expiration using requests and responses captured from workerd.
#[test]
fn value_keeps_metadata_and_expires() {
    let server = Server::start(MANUAL);
    let put = server
        .request_from("CDG", "PUT", "/a%20b%2Fc?urlencoded=true&expiration_ttl=60")
        .with_header("CF-KV-Metadata", r#"{"name":"Zoë"}"#);
    assert_eq!(put.with_body("value").send().unwrap().status_code, 200);

    let response = server.get("CDG", "a%20b%2Fc");
    assert_eq!(response.status_code, 200);
    assert_eq!(response.as_str().unwrap(), "value");
    assert_eq!(response.header("CF-KV-Metadata"), Some(r#"{"name":"Zoë"}"#));

    server.advance(59.0);
    assert_eq!(server.get("CDG", "a%20b%2Fc").status_code, 200);
    server.advance(1.5);
    assert_eq!(server.get("CDG", "a%20b%2Fc").status_code, 404);
}

/// A 300 s `cacheTtl` takes precedence over the scenario's 60 s TTL.
#[test]
fn read_overrides_cache_ttl() {
    let server = Server::start(MANUAL);
    server.put("CDG", "k", "old");
    let read = server.call_from("NRT", "GET", "/k?urlencoded=true&cache_ttl=300");
    assert_eq!(read.as_str().unwrap(), "old");

    server.put("CDG", "k", "new");
    server.advance(299.0);
    assert_eq!(server.get("NRT", "k").as_str().unwrap(), "old");
    server.advance(1.5);
    assert_eq!(server.get("NRT", "k").as_str().unwrap(), "new");
}

#[test]
fn bulk_get_reads_multiple_keys() {
    let server = Server::start(MANUAL);
    server.put("CDG", "b", r#"{"theme":"dark"}"#);
    let read = |query: Value| {
        let request = server.request_from("CDG", "POST", "/bulk/get");
        request.with_body(query.to_string()).send().unwrap()
    };

    let text = json(&read(json!({ "keys": ["b", "a"], "cacheTtl": "60" })));
    assert_eq!(text.to_string(), r#"{"b":"{\"theme\":\"dark\"}","a":null}"#);

    let parsed = read(json!({ "keys": ["b"], "type": "json", "withMetadata": true }));
    assert_eq!(
        json(&parsed),
        json!({ "b": { "value": { "theme": "dark" }, "metadata": null } })
    );

    let stream = read(json!({ "keys": ["b"], "type": "stream" }));
    assert_eq!(
        stream.status_code, 400,
        "Workers KV reads several keys only as text or JSON"
    );
}

/// Listings are sorted by key name, and a cursor resumes after the last key returned. Metadata
/// comes back as a JSON-encoded string.
#[test]
fn key_listing_is_paginated() {
    let server = Server::start(MANUAL);
    for key in ["user:3", "other", "user:1", "user:2"] {
        server.put("CDG", key, "x");
    }

    server
        .key_request("CDG", "PUT", "user:2")
        .with_header("CF-KV-Metadata", r#"{"a":1}"#)
        .with_body("x")
        .send()
        .unwrap();

    let list = |query: &str| json(&server.call_from("CDG", "GET", &format!("/?{query}")));
    let first = list("prefix=user%3A&key_count_limit=2");
    assert_eq!(
        first["keys"],
        json!([{ "name": "user:1" }, { "name": "user:2", "metadata": r#"{"a":1}"# }])
    );
    assert_eq!(first["list_complete"], false);

    let cursor = first["cursor"].as_str().unwrap();
    let second = list(&format!("prefix=user%3A&key_count_limit=2&cursor={cursor}"));
    assert_eq!(
        second,
        json!({ "keys": [{ "name": "user:3" }], "list_complete": true })
    );
    assert_eq!(
        list("prefix=user%3A&key_count_limit=3")["list_complete"],
        true
    );

    server.key_request("CDG", "DELETE", "other").send().unwrap();
    assert_eq!(list("")["keys"].as_array().unwrap().len(), 3);
}

/// Each location caches listings for the scenario's edge TTL of 60 s.
#[test]
fn cached_listing_omits_new_readable_keys() {
    let server = Server::start(MANUAL);
    server.put("CDG", "a", "x");
    assert_eq!(listed_key_count(&server, "NRT"), 1);

    server.put("CDG", "b", "x");
    server.advance(5.0);
    assert_eq!(listed_key_count(&server, "NRT"), 1);
    assert_eq!(listed_key_count(&server, "CDG"), 2);
    assert_eq!(server.get("NRT", "b").status_code, 200);

    server.advance(56.0);
    assert_eq!(listed_key_count(&server, "NRT"), 2);
}

fn put_with_metadata(
    server: &Server,
    query: &str,
    value_bytes: usize,
    metadata_bytes: usize,
) -> minreq::Response {
    let quoted = format!("\"{}\"", "m".repeat(metadata_bytes - 2));
    server
        .request_from("CDG", "PUT", &format!("/k?{query}"))
        .with_header("CF-KV-Metadata", quoted)
        .with_body(vec![b'x'; value_bytes])
        .send()
        .unwrap()
}

/// The expected values are the published Workers KV limits.
#[test]
fn default_limits_match_workers_kv() {
    let server = Server::start(MANUAL);
    assert_eq!(
        put_with_metadata(&server, "", 25 << 20, 1_024).status_code,
        200
    );
    let large_value = put_with_metadata(&server, "", (25 << 20) + 1, 1_024);
    assert_eq!(large_value.status_code, 413);
    let large_metadata = put_with_metadata(&server, "", 1, 1_025);
    assert_eq!(large_metadata.status_code, 413);

    let short = put_with_metadata(&server, "expiration_ttl=5", 1, 2);
    let reason = "Invalid expiration_ttl of 5. Expiration TTL must be at least 60.";
    assert_eq!(status_line(&short), (400, reason));

    let status = |method: &str, path: &str| server.call_from("CDG", method, path).status_code;
    assert_eq!(status("GET", "/k?cache_ttl=29"), 400);
    assert_eq!(status("GET", "/?key_count_limit=1001"), 400);
    assert_eq!(status("GET", &format!("/{}", "k".repeat(513))), 414);
    assert_eq!(status("PATCH", "/k"), 405);
    assert_eq!(status("GET", "/%zz"), 400);
}

/// Like Workers KV, the scenario allows one write per key per second.
#[test]
fn writes_are_rate_limited_per_key() {
    let server = Server::new(&with_namespace_line("quota.writes_per_key = '1/s'"), MANUAL);
    server.put("CDG", "k", "1");
    let rejected = server
        .key_request("CDG", "PUT", "k")
        .with_body("2")
        .send()
        .unwrap();
    assert_eq!(status_line(&rejected), (429, "Too Many Requests"));

    server.advance(1.0);
    server.put("CDG", "k", "3");
}

#[test]
fn scenario_overrides_workers_kv_limits() {
    let limits = "limits = { value = '1KiB', min_ttl = '5min', source = 'made up' }";
    let server = Server::new(&with_namespace_line(limits), MANUAL);
    assert_eq!(put_bytes(&server, "CDG", "k", 1_024), 200);
    assert_eq!(put_bytes(&server, "CDG", "k", 1_025), 413);

    let short = server.call_from("CDG", "GET", "/k?cache_ttl=299");
    assert_eq!(
        short.reason_phrase,
        "Invalid cache_ttl of 299. Cache TTL must be at least 300."
    );
}

/// `limits.min_expiry` overrides the 60 s Workers KV minimum for both `expiration` and
/// `expiration_ttl`.
#[test]
fn scenario_overrides_min_expiry() {
    let limits = "limits = { min_expiry = '10min', source = 'made up' }";
    let server = Server::new(&with_namespace_line(limits), MANUAL);
    let put = |query: &str| server.call_from("CDG", "PUT", &format!("/k?{query}"));

    assert_eq!(put("expiration_ttl=600").status_code, 200);
    assert_eq!(
        put("expiration_ttl=599").reason_phrase,
        "Invalid expiration_ttl of 599. Expiration TTL must be at least 600."
    );

    let now = std::time::UNIX_EPOCH.elapsed().unwrap().as_secs();
    let soon = put(&format!("expiration={}", now + 590)).reason_phrase;
    assert!(
        soon.ends_with("at least 600 seconds in the future."),
        "{soon}"
    );
    assert_eq!(put(&format!("expiration={}", now + 6_000)).status_code, 200);
}

/// Only live keys count toward `limits.keys`. Overwrites, deleted keys, and reads of missing keys
/// don't.
#[test]
fn full_namespace_rejects_new_keys() {
    let limits = "limits = { keys = 2, source = 'made up' }";
    let server = Server::new(&with_namespace_line(limits), MANUAL);
    assert_eq!(server.get("CDG", "missing").status_code, 404);
    for key in ["a", "b", "a"] {
        server.put("CDG", key, "x");
    }

    let rejected = server
        .key_request("CDG", "PUT", "c")
        .with_body("x")
        .send()
        .unwrap();
    assert_eq!(
        status_line(&rejected),
        (507, "The namespace would have 3 keys; the limit is 2.")
    );

    server.key_request("CDG", "DELETE", "b").send().unwrap();
    server.put("CDG", "c", "x");
}

/// Reads key `a` from Tokyo with a one-hour cache TTL and returns the value's size in bytes.
fn size_in_tokyo(server: &Server) -> usize {
    let response = server.call_from("NRT", "GET", "/a?cache_ttl=3600");
    response.as_bytes().len()
}

/// KV Instant doesn't cache, so it ignores `cacheTtl`. Each namespace is limited to one write per
/// second and 1 MB in total (blog.cloudflare.com/workers-kv-instant, 2026-10-01).
#[test]
fn kv_instant_skips_caching_and_enforces_its_limits() {
    let server = Server::new("extends = 'cards/workers-kv-instant.toml'", MANUAL);
    let put = |key: &str, bytes: usize| put_bytes(&server, "FRA", key, bytes);
    assert_eq!(put("a", 1), 200);
    assert_eq!(put("b", 1), 429);
    server.advance(2.0);
    assert_eq!(size_in_tokyo(&server), 1);

    assert_eq!(put("a", 600_000), 200);
    server.advance(2.0);
    assert_eq!(size_in_tokyo(&server), 600_000);

    assert_eq!(put("a", 1_000_001), 413);
    assert_eq!(put("b", 400_001), 507);
    assert_eq!(put("b", 400_000), 200);
}

/// The server opens one port per location, in scenario order.
#[test]
fn port_selects_location() {
    let server = Server::start("--clock manual --no-traffic --port-per-location");
    assert_eq!(server.location_addresses.len(), 2);
    server.put("CDG", "k", "old");
    for (address, latency) in server.location_addresses.iter().zip(["0", "100"]) {
        let response = minreq::get(format!("http://{address}/k")).send().unwrap();
        assert_eq!(response.header("EL-Latency-Ms"), Some(latency));
    }

    let missing = server.call("GET", "/k");
    assert_eq!(missing.status_code, 400, "no header and no port");
}
