//! Logs whose rates and times are known by construction, with what used to distort them.

use edgelag_test_support::measurement_files::{line, log};
use edgelag_test_support::phrases::assert_says;

use super::{calibrated, try_calibrate};

#[test]
fn an_old_line_does_not_stretch_the_log() {
    let text = line("10.0.0.1", 1, 0, "0.010") + &log();
    assert_says(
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
    assert_says(&error, &["18000 of", "line 2"]);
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
    assert_says(&calibrated("query", &text), &["\"91.7/s\"", "1 restart"]);
}

/// 180 requests of 0 ms and 20 of 80 ms.
#[test]
fn equal_times_stay_equal_and_hits_are_not_the_store() {
    let log = |hit: &str, miss: &str| -> String {
        (0..200)
            .map(|at| line("10.0.0.1", 21, at, if at % 10 == 9 { miss } else { hit }))
            .collect()
    };
    assert_says(
        &calibrated("log", &log("0.000", "0.080")),
        &[
            "p50 0ns, p90 0ns, p95 80ms, mean 8ms",
            r#"{ at = 0.9, value = "0ns" }, { at = 0.9000001, value = "80ms" }"#,
        ],
    );
    assert_says(
        &calibrated("log", &log("HIT 0.000", "MISS 0.080")),
        &["20 samples", r#"read = "80ms""#],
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
            "50.0%",
            r#"read = "100ms""#,
        ];
        assert_says(&calibrated("log", &text), &parts);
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
