//! Tests namespace and session isolation, plus resource reclamation in long-running sessions.

use super::SCENARIO;
use super::server::{MANUAL, Server, json};

/// Sends a request for key `k` in `session` and returns the status code.
fn status_in(server: &Server, session: &str, method: &str) -> u16 {
    let request = server
        .key_request("CDG", method, "k")
        .with_header("EL-Session", session);
    request.send().unwrap().status_code
}

/// Advances a session's clock and returns the new time, rounded to the nearest second.
fn advance_session(server: &Server, session: &str, seconds: u32) -> f64 {
    let path = format!("/edgelag/advance?seconds={seconds}&session={session}");
    let clock = json(&server.call("POST", &path));
    clock["now"].as_f64().unwrap().round()
}

/// The scenario's single namespace backs every namespace name that clients use, but each name has
/// its own keys. The replay behind `why` must also keep them separate, so it should blame the last
/// read on a cached "not found" instead of an old value.
#[test]
fn namespace_names_have_separate_keys() {
    let server = Server::start(MANUAL);
    let send = |namespace: &str, method: &str, path: &str, body: &str| {
        server
            .request_from("NRT", method, path)
            .with_header("EL-Namespace", namespace)
            .with_body(body)
            .send()
            .unwrap()
    };

    send("USERS", "PUT", "/k", "user");
    assert_eq!(send("SESSIONS", "GET", "/k", "").status_code, 404);
    assert_eq!(
        json(&send("SESSIONS", "GET", "/", ""))["keys"],
        serde_json::json!([])
    );

    send("SESSIONS", "PUT", "/k", "session");
    assert_eq!(send("USERS", "GET", "/k", "").as_str().unwrap(), "user");
    assert_eq!(
        send("SESSIONS", "GET", "/k", "").header("EL-Stale"),
        Some("negative-entry")
    );

    let why = json(&server.call("GET", "/edgelag/why?id=4"));
    let heading = why["heading"].as_str().unwrap_or_default();
    assert!(heading.contains("not found"), "{why}");
}

#[test]
fn sessions_have_separate_values_and_clocks() {
    let server = Server::start(MANUAL);

    status_in(&server, "a", "PUT");
    assert_eq!(status_in(&server, "a", "GET"), 200);
    assert_eq!(status_in(&server, "b", "GET"), 404);
    assert_eq!(status_in(&server, "", "GET"), 404);

    assert_eq!(advance_session(&server, "a", 30), 30.0);
    assert_eq!(advance_session(&server, "b", 1), 1.0);

    let reset = server.request("POST", "/edgelag/reset?session=a");
    json(&reset.send().unwrap());
    assert_eq!(advance_session(&server, "a", 0), 0.0);
    assert_eq!(status_in(&server, "a", "GET"), 404);
}

/// The server keeps at most 256 named sessions, so test suites that leak sessions can't fill it up.
#[test]
fn evicts_least_recently_used_session() {
    let server = Server::start("--clock manual");
    server.put("CDG", "k", "main");
    for session in 0..256 {
        assert_eq!(status_in(&server, &session.to_string(), "PUT"), 200);
    }

    // Touch session 0 so that the next new session evicts session 1.
    assert_eq!(status_in(&server, "0", "GET"), 200);
    assert_eq!(status_in(&server, "256", "PUT"), 200);
    assert_eq!(status_in(&server, "0", "GET"), 200);
    assert_eq!(status_in(&server, "1", "GET"), 404);
    assert_eq!(server.get("CDG", "k").status_code, 200);
}

/// The scenario has room for 100 keys, and each round uses 10 new ones: five that expire and five
/// that never exist. A key with a recycled ID must not inherit a "not found" that background reads
/// cached in Tokyo. One long-lived key must survive every round.
#[test]
fn dead_key_ids_are_recycled() {
    let server = Server::new(&SCENARIO.replace("\"1/s\"", "\"5/s\""), "--clock manual");
    server.put("CDG", "lasting", "value");

    // One key's long cache TTL must not delay recycling other keys' IDs.
    server.call_from("NRT", "GET", "/lasting?cache_ttl=86400");

    for round in 0..25 {
        for key in (0..5).map(|number| format!("{round}-{number}")) {
            let put = server.request_from("CDG", "PUT", &format!("/{key}?expiration_ttl=60"));
            assert_eq!(
                put.with_body(&*key).send().unwrap().status_code,
                200,
                "{key}"
            );
            assert_eq!(server.get("NRT", &key).as_str().unwrap(), key);
            assert_eq!(
                server.get("NRT", &format!("no-{key}")).status_code,
                404,
                "{key}"
            );
        }
        server.advance(121.0);
    }

    assert_eq!(server.get("NRT", "lasting").as_str().unwrap(), "value");
}

/// Retaining all 45 versions at 25 MiB each would exceed the 1 GiB limit. Garbage collection must
/// still spare the version that Tokyo has cached.
#[test]
#[ignore = "slow"]
fn overwritten_values_are_freed() {
    let server = Server::start(MANUAL);
    server.put("CDG", "other", "old");
    let cached = server.call_from("NRT", "GET", "/other?cache_ttl=600");
    assert_eq!(cached.status_code, 200);

    server.put("CDG", "other", "new");
    let value = "x".repeat(25 << 20);
    for round in 0..45 {
        server.put("CDG", "k", &value);
        server.advance(130.0);
        assert_eq!(
            server.get("NRT", "other").as_str().unwrap(),
            if round < 4 { "old" } else { "new" }
        );
    }
}

/// `expiration` must use wall-clock time, not simulated time, since Workers derive it from
/// `Date.now()`.
#[test]
fn expiration_is_relative_to_wall_clock() {
    let server = Server::start(MANUAL);
    server.advance(10_000.0);
    #[allow(clippy::disallowed_methods, reason = "the real time is what is tested")]
    let now = std::time::SystemTime::now()
        .duration_since(std::time::UNIX_EPOCH)
        .unwrap()
        .as_secs();
    let expiration = now + 3_600;

    let put = server.call_from("CDG", "PUT", &format!("/k?expiration={expiration}"));
    assert_eq!(put.status_code, 200);
    let list = json(&server.call_from("CDG", "GET", "/"));
    assert_eq!(list["keys"][0]["expiration"], expiration);

    server.advance(3_000.0);
    assert_eq!(server.get("CDG", "k").status_code, 200);
    server.advance(601.0);
    assert_eq!(server.get("CDG", "k").status_code, 404);
}

/// Polling alone must advance the manual clock. Listings and values stay cached for 60 s and each
/// poll takes 0.1 s, so a write becomes visible after about 600 polls.
#[test]
#[ignore = "slow"]
fn polling_loop_terminates() {
    for (path, change) in [("/", "second"), ("/first", "first")] {
        let server = Server::start(MANUAL);
        let read = || server.call_from("NRT", "GET", path).into_bytes();

        server.put("CDG", "first", "old");
        let old = read();
        server.put("CDG", change, "new");
        let polls = (0..1_000).position(|_| read() != old);
        std::assert_matches!(polls, Some(598..=601), "{path}");
    }
}
