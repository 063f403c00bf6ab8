//! Tests file quirks, such as encodings, and measurement artifacts that could skew calibration,
//! such as warm-up and saturation.

use indoc::indoc;
use snapbox::str;

use edgelag_measure::{LocationAliases, MeasurementFile, ReadPurpose, fragment};
use edgelag_test_support::measurement_files::{lines, millis, samples};
use edgelag_test_support::snapshot::{Transcript, assert_text, stored};

use super::calibrate;
use super::specimens::specimens;

/// Covers CRLF line endings from a Windows spreadsheet, a byte order mark from an editor, and
/// truncation from a full disk.
#[test]
#[ignore = "slow"]
fn tolerates_crlf_bom_and_truncation() {
    for (name, text) in samples() {
        let expected = calibrate(name, &text);
        let with_crlf = calibrate(name, &text.replace('\n', "\r\n"));
        let with_bom = calibrate(name, &format!("\u{feff}{text}"));
        let truncated = calibrate(name, &text[..text.len() - 20]);

        assert_eq!(with_crlf, expected, "{name}");
        assert_eq!(with_bom, expected, "{name}");
        assert!(truncated.contains(" samples: "), "{name}");
    }
}

#[track_caller]
fn fragment_or_error(name: &str, bytes: &[u8]) -> String {
    let file = MeasurementFile::read(name, bytes, ReadPurpose::Calibration).expect(name);
    match fragment(vec![file], &LocationAliases::new()) {
        Ok(fragment) => fragment.text,
        Err(error) => error.to_string(),
    }
}

/// Checks that UTF-16 (from PowerShell) and a byte order mark (from Excel) don't change the result.
#[test]
#[ignore = "slow"]
fn encoding_does_not_affect_result() {
    for (name, text) in specimens() {
        let expected = fragment_or_error(name, text.as_bytes());

        let with_bom = format!("\u{feff}{}", text.replace('\n', "\r\n"));
        assert_eq!(
            fragment_or_error(name, with_bom.as_bytes()),
            expected,
            "{name}"
        );
        for to_bytes in [u16::to_le_bytes, u16::to_be_bytes] {
            let bytes: Vec<u8> = with_bom.encode_utf16().flat_map(to_bytes).collect();
            assert_eq!(fragment_or_error(name, &bytes), expected, "{name}");
        }
    }
}

/// Checks that a 5 s warm-up is reported and its latencies are excluded. The log has 200
/// transactions at 10 per second, and the first 50 are about 60 ms slower.
#[test]
fn excludes_warmup() {
    let mut log = String::new();
    for (number, time) in millis().chain(millis()).enumerate() {
        let base_millis = if number < 50 { 60 } else { 1 };
        let latency_micros = (base_millis + time % 10) * 1000;
        let second = 1_800_000_000 + number / 10;
        let micros = number % 10 * 100_000;
        log += &format!("0 {number} {latency_micros} 0 {second} {micros}\n");
    }

    let text = calibrate("pgbench", &log);
    assert!(
        text.contains("were slower than the rest (warm-up)"),
        "{text}"
    );
    assert!(!text.contains("60ms"), "{text}");
    assert!(
        text.contains("arrivals.poisson = \"10.1/s\"    # 200 requests"),
        "{text}"
    );
    assert_text(text, stored("calibrate/a_warm_up_is_left_out"));
}

/// Checks that latencies dominated by queueing aren't used as service times. The log models ten
/// closed-loop workers and a 10 ms service time. The first request doesn't queue, but from the
/// tenth on, each waits behind nine others. The last request is fast because the other workers have
/// finished.
#[test]
fn rejects_saturated_server_latencies() {
    let mut text = "response-time,offset\n".to_owned();
    for request in 0..400u32 {
        let in_system = if request == 399 {
            1
        } else {
            request.min(9) + 1
        };
        let latency = f64::from(in_system) * 0.01;
        let start = f64::from(request.saturating_sub(9)) * 0.01;
        text += &format!("{latency:.3},{start:.3}\n");
    }

    assert_text(
        calibration_error(&text),
        str![[r#"
cannot read file: no usable times or requests (format: hey)
  = note: the server was saturated: after the first requests, all had to wait. Their times are excluded. It serves 103/s; measure again with fewer workers
  = note: a fixed number of workers sent the requests, so the rate does not reflect user demand
"#]],
    );
}

/// Returns the error message from calibrating `text`. Panics if calibration succeeds.
#[track_caller]
fn calibration_error(text: &str) -> String {
    super::try_calibrate("file", text)
        .expect_err(text)
        .to_string()
}

/// Builds a Prometheus instant query response from `(labels, value)` pairs.
fn prometheus(series: &[(&str, &str)]) -> String {
    let series: Vec<String> = series
        .iter()
        .map(|(labels, value)| format!(r#"{{"metric":{{{labels}}},"value":[1,"{value}"]}}"#))
        .collect();
    let series = series.join(",");
    format!(r#"{{"status":"success","data":{{"resultType":"vector","result":[{series}]}}}}"#)
}

#[test]
fn rejects_files_without_usable_data() {
    let nan_response = prometheus(&[(r#""le":"0.1""#, "NaN"), (r#""le":"+Inf""#, "NaN")]);

    let mut messages = Transcript::default();
    for text in [
        &prometheus(&[])[..],
        &nan_response,
        &nan_response[..nan_response.len() - 9],
        "PING b.example (10.0.0.1) 56(84) bytes of data.\n\n3 packets transmitted, 0 received",
        "HOST: vm  Loss%   Snt   Avg  Best\n 1.|-- 10.1.1.1 0.0%  60  9.0 9.0\n 2.|-- ???  \
         100.0  60  0.0 0.0\n",
        "Running 20s test @ http://h\n  Thread Stats\n     50%   17.08ms\n     99%  709.05ms\n",
    ] {
        messages.add(text, calibration_error(text));
    }

    messages.assert_eq(stored(
        "calibrate/variations/files_without_usable_numbers_are_refused",
    ));
}

/// Labels, location names, and file names are untrusted input, so the fragment must escape them.
#[test]
fn prevents_toml_injection() {
    let label = r#""method":"GET\n[limits]\nmemory = \"1kB\"\n#""#;
    let query = prometheus(&[
        (label, "0.2"),
        (r#""le":"0.1""#, "9"),
        (r#""le":"+Inf""#, "9"),
    ]);
    let matrix = indoc! {r#"
        from,to,rtt_ms
        "a
        [limits]
        b",SIN,5
    "#};

    for text in [&query, matrix] {
        let text = calibrate("file\n[limits]\nmemory = \"1kB\"", text);
        assert!(!text.contains("\n[limits]"), "{text}");
        assert!(text.contains("\\u{a}[limits]"), "{text}");
    }
}

/// The two Frankfurt hosts must share one `[site.FRA]` table, and the unknown `dc-one` must be
/// declared as a custom location.
#[test]
fn merges_hosts_and_declares_unknown_locations() {
    let series = [
        (r#""le":"0.1","region":"fra.a""#, "9"),
        (r#""le":"0.1","region":"fra.b""#, "9"),
        (r#""le":"0.1","region":"dc-one""#, "9"),
        (r#""le":"+Inf","region":"fra.a""#, "9"),
        (r#""le":"+Inf","region":"fra.b""#, "9"),
        (r#""le":"+Inf","region":"dc-one""#, "9"),
    ];
    let text = calibrate("file", &prometheus(&series));

    assert_eq!(text.matches("[site.FRA]").count(), 1, "{text}");
    assert!(text.contains("own.dc-one = {}"), "{text}");
    assert_text(
        text,
        stored("calibrate/sites_are_unique_and_have_known_locations"),
    );
}

/// Builds a 10,000-sample Prometheus histogram with cumulative counts of 1,000 at `low` and
/// `below_high` at `high`.
fn two_buckets(name: &str, low: &str, high: &str, below_high: &str) -> String {
    let low = format!(r#"{name}"le":"{low}""#);
    let high = format!(r#"{name}"le":"{high}""#);
    let all = format!(r#"{name}"le":"+Inf""#);
    prometheus(&[(&low, "1000"), (&high, below_high), (&all, "10000")])
}

/// Checks that percentiles in the `+Inf` bucket are reported as "above 100ms", the highest finite
/// bound. That bucket holds 80% of the samples in the first two histograms and 1% in the third.
#[test]
fn overflow_bucket_yields_only_lower_bounds() {
    let name = r#""__name__":"http_request_duration_milliseconds_bucket","#;
    assert_text(
        calibration_error(&two_buckets(name, "10", "100", "2000")),
        str![[r#"
cannot read file: no usable times or requests (format: Prometheus query)
  = note: counters at one instant have no duration, so there is no rate; query increase(…[1h])
  = note: 10000 samples: p50 above 100ms, p90 above 100ms, p95 above 100ms, p99 above 100ms, p99.9 above 100ms
"#]],
    );

    let most_above = calibrate("file", &two_buckets("", "0.01", "0.1", "2000"));
    assert!(most_above.contains("p50 above 100ms"), "{most_above}");
    assert!(!most_above.contains("service.read"), "{most_above}");

    let few_above = calibrate("file", &two_buckets(name, "10", "100", "9900"));
    assert!(
        few_above.contains("p99 100ms (bucket 10ms to 100ms), p99.9 above 100ms"),
        "{few_above}"
    );
}

/// Checks that failures are detected from the HTTP status alone, since k6 didn't emit
/// `expected_response` until version 0.31.
#[test]
fn detects_k6_failures_by_status() {
    let text = indoc! {"
        metric_name,timestamp,metric_value,method,status
        http_req_duration,1,221.9,GET,200
        http_req_duration,2,1.9,GET,500
        http_req_duration,3,0,GET,0
    "};
    let text = calibrate("file", text);
    assert!(text.contains("2 of 3 requests failed"), "{text}");
    assert!(text.contains(r#"read = "221.9ms""#), "{text}");
    assert_text(
        text,
        stored("calibrate/the_status_tells_which_requests_of_k6_failed"),
    );
}

/// Calibration must subtract the 4 ms connect time from the 24 ms latency to get a 20 ms service
/// time, ignoring failed requests.
#[test]
fn subtracts_rtt_from_client_latency() {
    let text = lines(
        "metric_name,timestamp,metric_value,expected_response,method\n",
        |at, _| {
            let connecting = format!("http_req_connecting,{at},4.0,true,GET");
            let failed = format!("http_req_duration,{at},1.0,false,GET");
            format!("{connecting}\n{failed}\nhttp_req_duration,{at},24.0,true,GET")
        },
    );

    let text = calibrate("k6", &text);
    assert!(text.contains("p50 24ms"), "{text}");
    assert!(text.contains(r#"service.read = "20ms""#), "{text}");
    assert!(text.contains("100 of 200 requests failed"), "{text}");
    assert_text(
        text,
        stored("calibrate/a_client_time_is_reduced_by_the_round_trip"),
    );
}
