//! Namespaces and sessions do not share anything, and a session can last.

use super::SCENARIO;
use super::server::{Server, json};

const MANUAL: &str = "--clock manual --no-traffic";

/// The scenario has one namespace, which stands for all. The replay must keep their keys apart,
/// too: its last read misses the first version of its key.
#[test]
fn each_name_of_a_namespace_has_its_own_keys() {
    let server = Server::start(MANUAL);
    let send = |namespace: &str, method: &str, path: &str, body: &str| {
        let request = server
            .request(method, path)
            .with_header("EL-Location", "NRT");
        request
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

    let why = json(&server.request("GET", "/edgelag/why?id=4").send().unwrap());
    let heading = why["heading"].as_str().unwrap_or_default();
    assert!(heading.contains("instead of version 1"), "{why}");
}

#[test]
fn each_session_has_its_own_values_and_clock() {
    let server = Server::start(MANUAL);
    let get = |session: &str| {
        server
            .at("CDG", "GET", "k")
            .with_header("EL-Session", session)
            .send()
            .unwrap()
            .status_code
    };

    let post = |path: &str| {
        json(
            &server
                .request("POST", &format!("/edgelag/{path}"))
                .send()
                .unwrap(),
        )
    };

    server
        .at("CDG", "PUT", "k")
        .with_header("EL-Session", "a")
        .send()
        .unwrap();
    assert_eq!([get("a"), get("b"), get("")], [200, 404, 404]);

    let now = |path: &str| post(path)["now"].as_f64().unwrap().round();
    assert_eq!(
        [
            now("advance?seconds=30&session=a"),
            now("advance?seconds=1&session=b")
        ],
        [30.0, 1.0]
    );

    post("reset?session=a");
    assert_eq!((now("advance?seconds=0&session=a"), get("a")), (0.0, 404));
}

/// 256 named sessions live at most. Tests that never end theirs must not fill the server.
#[test]
fn the_session_that_was_not_used_for_longest_ends() {
    let server = Server::start("--clock manual");
    let at = |session: usize, method: &str| {
        server
            .at("CDG", method, "k")
            .with_header("EL-Session", session.to_string())
            .send()
            .unwrap()
            .status_code
    };

    server.put("CDG", "k", "main");
    for session in 0..256 {
        assert_eq!(at(session, "PUT"), 200);
    }

    assert_eq!(
        [at(0, "GET"), at(256, "PUT"), at(0, "GET"), at(1, "GET")],
        [200, 200, 200, 404]
    );
    assert_eq!(server.get("CDG", "k").status_code, 200);
}

/// The scenario has 100 keys. Each round uses 10 new ones: five expire, five never exist. New keys
/// that take over a number are never "not found" in Tokyo, where simulated clients had read the
/// earlier key. One key stays all the time.
#[test]
fn keys_that_are_gone_do_not_count() {
    let server = Server::of(&SCENARIO.replace("\"1/s\"", "\"5/s\""), "--clock manual");
    server.put("CDG", "lasting", "value");

    // A long time in caches concerns only its key.
    server
        .request("GET", "/lasting?cache_ttl=86400")
        .with_header("EL-Location", "NRT")
        .send()
        .unwrap();

    for round in 0..25 {
        for key in (0..5).map(|number| format!("{round}-{number}")) {
            let put = server
                .request("PUT", &format!("/{key}?expiration_ttl=60"))
                .with_header("EL-Location", "CDG");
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

/// 45 values of 25 MiB exceed the limit of 1 GiB if all are kept. The version that Tokyo has cached
/// must be kept.
#[test]
#[ignore = "slow: 5 s"]
fn replaced_values_do_not_count() {
    let server = Server::start(MANUAL);
    server.put("CDG", "other", "old");
    let long = server
        .request("GET", "/other?cache_ttl=600")
        .with_header("EL-Location", "NRT");
    assert_eq!(long.send().unwrap().status_code, 200);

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

/// A Worker computes `expiration` from `Date.now()`, which does not follow the clock of the
/// session.
#[test]
fn an_expiration_counts_from_the_real_time() {
    let server = Server::start(MANUAL);
    server.advance(10_000.0);
    #[allow(clippy::disallowed_methods, reason = "the real time is what is tested")]
    let now = std::time::SystemTime::now()
        .duration_since(std::time::UNIX_EPOCH)
        .unwrap()
        .as_secs();
    let at_paris = |method: &str, path: &str| {
        server
            .request(method, path)
            .with_header("EL-Location", "CDG")
            .send()
            .unwrap()
    };

    assert_eq!(
        at_paris("PUT", &format!("/k?expiration={}", now + 3_600)).status_code,
        200
    );
    assert_eq!(
        json(&at_paris("GET", "/"))["keys"][0]["expiration"],
        now + 3_600
    );

    server.advance(3_000.0);
    assert_eq!(server.get("CDG", "k").status_code, 200);
    server.advance(601.0);
    assert_eq!(server.get("CDG", "k").status_code, 404);
}

/// Caches keep lists and values for 60 s, and each try takes 0.1 s.
#[test]
fn a_loop_that_waits_for_a_change_ends() {
    for (path, change) in [("/", "second"), ("/first", "first")] {
        let server = Server::start(MANUAL);
        let read = || {
            server
                .request("GET", path)
                .with_header("EL-Location", "NRT")
                .send()
                .unwrap()
                .into_bytes()
        };

        server.put("CDG", "first", "old");
        let old = read();
        server.put("CDG", change, "new");
        let tries = (0..1_000).position(|_| read() != old);
        assert!(matches!(tries, Some(598..=601)), "{path}: {tries:?}");
    }
}
