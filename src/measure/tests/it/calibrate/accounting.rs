//! Regression tests for inputs that used to skew calibration. Each synthetic log has known rates
//! and latencies.

use edgelag_test_support::measurement_files::{line, log};
use edgelag_test_support::phrases::assert_contains_all;

use super::{calibrate, try_calibrate};

#[test]
fn stray_old_line_does_not_extend_duration() {
    let text = line("10.0.0.1", 1, 0, "0.010") + &log();
    assert_contains_all(
        &calibrate("log", &text),
        &[
            "2001 requests in 201 s",
            "1 gap without requests, 19days 23h 59m 59s in all",
        ],
    );
}

#[test]
fn rejects_mostly_unreadable_log() {
    let text = log().replace('\n', &format!("\n{}", "{\"remote\":1}\n".repeat(9)));
    let error = try_calibrate("log", &text).unwrap_err().to_string();
    assert_contains_all(&error, &["18000 of", "line 2"]);
}

/// Checks that requests on both sides of a counter reset are counted. Prometheus treats any
/// decrease as a reset, so this series represents 330,000 requests in one hour.
#[test]
fn counter_reset_loses_no_traffic() {
    let counts = [1, 61, 121, 181, 241, 301, 30].iter().enumerate();
    let values: Vec<String> = counts
        .map(|(index, count)| format!(r#"[{},"{count}000"]"#, index * 600))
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
    assert_contains_all(&calibrate("query", &text), &["\"91.7/s\"", "1 restart"]);
}

/// Checks that a bimodal log (180 requests at 0 ms, 20 at 80 ms) yields a sharp step in the
/// quantile table, and that the fast requests are excluded when marked as cache hits.
#[test]
fn service_time_keeps_ties_and_excludes_cache_hits() {
    let log = |hit: &str, miss: &str| -> String {
        (0..200)
            .map(|second| {
                line(
                    "10.0.0.1",
                    21,
                    second,
                    if second % 10 == 9 { miss } else { hit },
                )
            })
            .collect()
    };
    assert_contains_all(
        &calibrate("log", &log("0.000", "0.080")),
        &[
            "p50 0ns, p90 0ns, p95 80ms, mean 8ms",
            r#"{ at = 0.9, value = "0ns" }, { at = 0.9000001, value = "80ms" }"#,
        ],
    );
    assert_contains_all(
        &calibrate("log", &log("HIT 0.000", "MISS 0.080")),
        &["20 samples", r#"read = "80ms""#],
    );
}

/// Checks that each CDN edge becomes its own client group. Two edges each serve one hit and one
/// miss per second for 10 s.
#[test]
fn cdn_logs_keep_edge_locations() {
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
            "50.0%",
            r#"read = "100ms""#,
        ];
        assert_contains_all(&calibrate("log", &text), &parts);
    }
}

/// Cloudflare's cache key includes both host and path, so ten hosts with one page each are
/// equivalent to one host with ten pages.
#[test]
fn key_includes_host() {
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
        calibrate("log", &log)
    };

    assert_eq!(
        fragment_with_ten("ClientRequestHost"),
        fragment_with_ten("ClientRequestURI")
    );
}
