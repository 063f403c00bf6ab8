//! Logs whose rates and times are known by construction, with what used to distort them.

use std::ops::Range;

use super::{calibrated, try_calibrate};
use crate::edgelag::Folder;

/// A request at this second after 8:00 on a day of December, followed by the user's own fields.
pub(super) fn line(address: &str, day: u32, second: usize, own: &str) -> String {
    format!(
        "{address} - - [{day:02}/Dec/2026:08:{:02}:{:02} +0000] \"GET /k HTTP/1.1\" 200 512 \"-\" \"c\" {own}\n",
        second / 60,
        second % 60
    )
}

/// 10 requests a second for 200 s.
fn log() -> String {
    (0..2000)
        .map(|at| line("10.0.0.1", 21, at / 10, "0.010"))
        .collect()
}

#[track_caller]
pub(super) fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "no {part}\n{text}");
    }
}

#[test]
fn named_places_stay_among_many_clients() {
    let strays: String = (0..30)
        .map(|at| line(&format!("10.0.1.{at}"), 21, at * 6, "0.010"))
        .collect();
    let folder = Folder::empty().file("log", log() + &strays);
    let ran = folder
        .edgelag("calibrate log --place 10.0.0.1=FRA")
        .run()
        .exits(0);

    assert_has(&ran.stdout(), &["[client.FRA]", "\"10/s\"", "\"0.15/s\""]);
    assert_has(&ran.stderr(), &["30 senders without a location"]);
}

#[test]
fn an_old_line_does_not_stretch_the_log() {
    let text = line("10.0.0.1", 1, 0, "0.010") + &log();
    assert_has(
        &calibrated("log", &text),
        &[
            "2001 requests in 201 s",
            "1 gap without requests, 19days 23h 59m 59s in all",
        ],
    );
}

#[test]
fn a_log_that_is_mostly_unreadable_is_refused() {
    let text = log().replace('\n', &format!("\n{}", "{\"remote\":1}\n".repeat(9)));
    let error = try_calibrate("log", &text).unwrap_err().to_string();
    assert_has(&error, &["18000 of", "line 2"]);
}

/// 330,000 requests in an hour, by the rule of Prometheus that a decrease is a restart.
#[test]
fn a_restart_of_counters_loses_no_traffic() {
    let counts = [1, 61, 121, 181, 241, 301, 30].iter().enumerate();
    let values: Vec<String> = counts
        .map(|(at, count)| format!(r#"[{},"{count}000"]"#, at * 600))
        .collect();
    let series = ["0.1", "+Inf"].map(|le| {
        format!(
            r#"{{"metric":{{"__name__":"a_seconds_bucket","le":"{le}"}},"values":[{}]}}"#,
            values.join(",")
        )
    });
    let text = format!(
        r#"{{"data":{{"resultType":"matrix","result":[{}]}}}}"#,
        series.join(",")
    );
    assert_has(&calibrated("query", &text), &["\"91.7/s\"", "1 restart"]);
}

/// 180 requests of 0 ms and 20 of 80 ms.
#[test]
fn equal_times_stay_equal_and_hits_are_not_the_store() {
    let log = |hit: &str, miss: &str| -> String {
        (0..200)
            .map(|at| line("10.0.0.1", 21, at, if at % 10 == 9 { miss } else { hit }))
            .collect()
    };
    assert_has(
        &calibrated("log", &log("0.000", "0.080")),
        &[
            "p50 0ns, p90 0ns, p95 80ms, mean 8ms",
            r#"{ at = 0.9, value = "0ns" }, { at = 0.9000001, value = "80ms" }"#,
        ],
    );
    assert_has(
        &calibrated("log", &log("HIT 0.000", "MISS 0.080")),
        &["20 samples", r#"replica_read = "80ms""#],
    );
}

/// In 10 s, each of two edges has one hit and one miss a second.
#[test]
fn logs_of_cdns_have_their_locations() {
    let mut cloudfront = "#Version: 1.0\n#Fields: date time x-edge-location cs-method cs-uri-stem sc-status x-edge-result-type time-taken\n".to_owned();
    let mut cloudflare = String::new();
    for second in 0..10 {
        for (edge, status, millis) in [
            ("LAX", "Hit", 1),
            ("LAX", "Miss", 100),
            ("SEA", "Hit", 1),
            ("SEA", "Miss", 100),
        ] {
            cloudfront += &format!(
                "2026-01-05\t10:00:0{second}\t{edge}19-C1\tGET\t/a\t200\t{status}\t0.{millis:03}\n"
            );
            let line = serde_json::json!({
                "EdgeStartTimestamp": 1_800_000_000 + second,
                "EdgeColoCode": edge,
                "ClientRequestMethod": "GET",
                "CacheCacheStatus": status.to_lowercase(),
                "EdgeTimeToFirstByteMs": millis,
            });
            cloudflare += &format!("{line}\n");
        }
    }

    for text in [cloudfront, cloudflare] {
        let parts = [
            "[client.LAX]",
            "[client.SEA]",
            "\"2/s\"",
            "50.0 %",
            r#"replica_read = "100ms""#,
        ];
        assert_has(&calibrated("log", &text), &parts);
    }
}

/// Cloudflare caches by host and path, so ten sites with one page each are like one with ten pages.
#[test]
fn equal_paths_of_different_hosts_are_different_keys() {
    let fragment_with_ten = |field: &str| {
        let mut log = String::new();
        for number in 0..200 {
            let mut line = serde_json::json!({
                "EdgeStartTimestamp": 1_800_000_000 + number,
                "EdgeColoCode": "SEA",
                "ClientRequestMethod": "GET",
                "ClientRequestHost": "example.com",
                "ClientRequestURI": "/",
            });
            line[field] = format!("name-{}", number % 10).into();
            log += &format!("{line}\n");
        }
        calibrated("log", &log)
    };

    assert_eq!(
        fragment_with_ten("ClientRequestHost"),
        fragment_with_ten("ClientRequestURI")
    );
}

/// Each of these seconds has 10 requests, each with a key of its own.
fn part_of_log(address: &str, seconds: Range<usize>) -> String {
    (10 * seconds.start..10 * seconds.end)
        .map(|at| line(address, 21, at / 10, "0.010").replace("/k", &format!("/{}", at % 10)))
        .collect()
}

/// What `calibrate` says about two files of one log, in both orders.
#[track_caller]
fn assert_joined(a: &str, b: &str, parts: &[&str]) {
    let folder = Folder::empty().file("a", a).file("b", b);
    for files in ["a b", "b a"] {
        let ran = folder.edgelag(&format!("calibrate {files}")).run().exits(0);
        assert_has(&ran.stdout(), parts);
    }
}

#[test]
fn files_of_one_log_are_joined() {
    let part = |seconds| part_of_log("10.0.0.1", seconds);
    let whole = "\"10/s\"    # 2000 requests in 200 s";

    assert_joined(&part(0..100), &part(100..200), &[whole]);
    assert_joined(&part(0..100), &part(900..1000), &[whole, "1 gap"]);
}

#[test]
fn requests_in_two_files_count_once() {
    let part = |seconds| part_of_log("10.0.0.1", seconds);
    let whole = "\"10/s\"    # 2000 requests in 200 s";

    for (a, b, repeated) in [
        (0..200, 0..200, "2000 requests of"),
        (0..200, 50..100, "500 requests of"),
        (0..150, 100..200, "500 requests of"),
        (0..110, 100..200, "100 requests of"),
    ] {
        assert_joined(&part(a), &part(b), &[whole, repeated, "count once"]);
    }
}

/// Both have answered a request for the key 0 in each second.
#[test]
fn equal_requests_at_two_servers_count_twice() {
    let one = part_of_log("10.0.0.1", 0..200);
    let other = one.replace("GET /", "GET /b").replace("/b0", "/0");
    assert_joined(&one, &other, &["\"20/s\"    # 4000 requests in 200 s"]);
}
