//! Tests `/edgelag/why`, which explains stale reads in a live session.

use super::server::{MANUAL, Server, json};
use super::with_namespace_line;

/// Starts a session in which Paris overwrites a value that Tokyo has cached. Tokyo's next read
/// (operation ID 3) is stale.
pub(super) fn session_with_stale_read(options: &str) -> Server {
    let server = Server::start(&format!("--clock manual {options}"));
    server.put("CDG", "user123", "light");
    server.get("NRT", "user123");
    server.put("CDG", "user123", "dark");
    assert_eq!(
        server.get("NRT", "user123").header("EL-Stale"),
        Some("edge-cache")
    );
    server
}

/// The explanation must blame Tokyo's 60 s edge cache and suggest a fix, such as a shorter TTL.
#[test]
fn explains_stale_read() {
    for options in ["", "--no-traffic"] {
        let server = session_with_stale_read(options);
        let why = json(&server.call("GET", "/edgelag/why?id=3"));
        assert_eq!(
            why["heading"],
            "Reads are stale because an edge cache still has the old value"
        );
        assert!(why["diagram"].to_string().contains("key user123 in Tokyo"));
        assert!(!why["events"].as_array().unwrap().is_empty());
        assert!(!why["changes"].as_array().unwrap().is_empty());
        assert!(why["diagram"].as_str().unwrap().contains("<svg"));

        let fresh = server.call("GET", "/edgelag/why?id=1");
        assert_eq!(fresh.status_code, 404);
    }
}

/// Suggested fixes must be ones a customer can apply. The modeled service allows any TTL of 30 s or
/// more, but offers no control over purging or replicas.
#[test]
fn advice_respects_managed_service_limits() {
    let limits = "limits = { min_ttl = '30s', adjustable = ['ttl'], source = 'made up' }";
    let server = Server::new(&with_namespace_line(limits), MANUAL);
    server.put("CDG", "k", "old");
    server.get("NRT", "k");
    server.put("CDG", "k", "new");
    server.advance(35.0);
    server.get("NRT", "k");

    let why = json(&server.call("GET", "/edgelag/why?id=3"));
    let changes = why["changes"].to_string();
    let advice = why["advice"].to_string();
    assert!(
        changes.contains("TTL 30 s") && !changes.contains("purge") && !changes.contains("TTL 6 s"),
        "{changes}"
    );
    assert!(
        advice.contains("Durable Object") && advice.contains("service minimum is 30 s"),
        "{advice}"
    );
}

#[test]
fn self_hosted_store_gets_all_fixes_and_no_advice() {
    let why = json(&session_with_stale_read("").call("GET", "/edgelag/why?id=3"));
    assert!(why["changes"].to_string().contains("purge"), "{why}");
    assert_eq!(why["advice"], serde_json::json!([]));
}

/// Checks that `why` avoids three pitfalls when it replays the session:
///
/// - The rejected bulk write must not allocate a key ID, or live and replayed IDs would diverge.
///   The ID determines which two of the three replicas store the key.
/// - The trace stores the key encoded, so the diagram has to decode it.
/// - The read sets its own `cache_ttl`, so changing a scenario TTL can't fix it.
#[test]
fn explanation_uses_correct_key_and_skips_irrelevant_fixes() {
    let scenario = super::SCENARIO
        .replace(r#"["CDG"]"#, r#"["CDG", "IAD", "SIN"]"#)
        .replace("r = 1", "n = 2, r = 1");
    let server = Server::new(&scenario, MANUAL);
    let bulk = server.request("PUT", "/client/v4/accounts/a/storage/kv/namespaces/kv/bulk");
    let body = r#"[{"key":"a","value":"1"},{"key":"b","value":"1","expiration_ttl":1}]"#;
    assert_eq!(bulk.with_body(body).send().unwrap().status_code, 400);

    server.put("CDG", "user:1", "old");
    server.advance(5.0);
    server.call_from("NRT", "GET", "/user:1?cache_ttl=3600");
    server.put("CDG", "user:1", "new");
    server.advance(200.0);
    server.get("NRT", "user:1");

    let why = json(&server.call("GET", "/edgelag/why?id=3"));
    assert!(
        why["diagram"].to_string().contains("key user:1 in"),
        "{why}"
    );
    assert!(
        !why["changes"].to_string().contains("TTL"),
        "{}",
        why["changes"]
    );
}
