//! Tests ambiguous input. Calibration must either resolve the ambiguity from the file's contents or
//! report its assumption.

use serde_json::{Value, json};

use edgelag_measure::{LocationAliases, MeasurementFile, ReadPurpose, fragment};
use edgelag_test_support::measurement_files::line;
use edgelag_test_support::phrases::assert_contains_all;

use super::{calibrate, try_calibrate};

/// Calibrates from the given file contents and returns the warnings, one per line.
#[track_caller]
fn warnings(texts: &[&str]) -> String {
    let read = |text: &&str| MeasurementFile::read("a", text.as_bytes(), ReadPurpose::Calibration);
    let files = texts.iter().map(|text| read(text).unwrap()).collect();
    let aliases = [("10.0.0.1", "FRA"), ("10.0.0.2", "SIN")]
        .into_iter()
        .filter(|(address, _)| texts.concat().contains(address))
        .map(|(address, location)| (address.to_owned(), location.to_owned()));
    fragment(files, &aliases.collect::<LocationAliases>())
        .unwrap()
        .warnings
        .join("\n")
}

/// Builds a 20 s access log with 10 requests per second. `extra_fields` maps a request's index to
/// its trailing fields.
fn log(extra_fields: impl Fn(usize) -> String) -> String {
    (0..200)
        .map(|index| line("10.0.0.1", 21, index / 10, &extra_fields(index)))
        .collect()
}

#[test]
fn field_with_time_unit_is_latency() {
    for text in [
        log(|index| format!(r#"{} "r@docker" "http://10.0.0.1:80" 12ms"#, 1000 + index)),
        log(|index| format!("12000us {}", 1000 + index)),
        log(|index| format!("took=0.012s ttl=60s {}", 1000 + index)),
        log(|index| format!("0.012 {}", 1000 + index)),
    ] {
        assert_contains_all(&calibrate("a", &text), &[r#"read = "12ms""#]);
        assert_eq!(warnings(&[&text]), "");
    }
}

#[test]
fn warns_when_guessing_integer_is_latency() {
    let sizes = log(|index| format!("452 {}", 6000 + index));
    assert_contains_all(&warnings(&[&sizes]), &["the times are a guess: field 1 "]);

    let times = log(|_| "0.012".to_owned());
    assert_contains_all(&warnings(&[&times, &sizes]), &["the times are a guess"]);

    let named = log(|index| format!("request_length={}", 6000 + index));
    assert_contains_all(&calibrate("a", &named), &["this log has no times"]);
}

#[test]
fn infers_decimal_separator_from_table() {
    for (rows, median) in [
        ("read;1,200 ms;2,400.5 ms;", "1.2s"),
        ("read;1,200 ms;2.5 s;", "1.2s"),
        ("read;1,200 ms;2,400 ms;30,000", "1.2s"),
        ("read;1,200 ms;2,4 ms;", "1.2ms"),
        ("read;1.200 ms;2,4 s;", "1.2s"),
        ("read;1.200 ms;2.400 ms;", "1.2ms"),
        ("read;0,120 ms;2,400 ms;", "120us"),
        ("read;1,200 ms;2,400 ms;\nwrite;0.5 ms;3 ms;", "1.2s"),
    ] {
        let text = calibrate("a", &format!("operation;p50;p99;count\n{rows}\n"));
        assert_contains_all(&text, &[&format!(r#"read = {{ p50 = "{median}""#)]);
    }

    for row in ["read;1,200 ms;2,400 ms;", "read;1 ms;2 ms;1,200 req/s"] {
        let error = try_calibrate("a", &format!("operation;p50;p99;count\n{row}\n"));
        assert_contains_all(&error.unwrap_err().to_string(), &["is ambiguous", "1.200"]);
    }
}

/// Builds Prometheus bucket series in which every request falls below `bound`. `counts` holds one
/// sample per minute.
fn histogram(labels: &Value, bound: &str, counts: &[usize]) -> [Value; 2] {
    let samples = counts.iter().enumerate();
    let values: Vec<Value> = samples
        .map(|(minute, count)| json!([60 * minute, count.to_string()]))
        .collect();
    [bound, "+Inf"].map(|bound| {
        let mut labels = labels.clone();
        labels["le"] = bound.into();
        json!({ "metric": labels, "values": values })
    })
}

fn response(series: &[Value]) -> String {
    json!({ "data": { "resultType": "matrix", "result": series } }).to_string()
}

/// Checks that the rate stays at 100 requests per second when one of several summed counters
/// resets, so that the sum drops without reaching zero.
#[test]
fn handles_partial_reset_in_summed_counters() {
    for lost in [0, 10_000, 500_000, 1_000_000] {
        let counts: Vec<usize> = (0..11)
            .map(|minute| 1_000_000 + 6000 * minute - if minute > 5 { lost } else { 0 })
            .collect();
        let text = response(&histogram(&json!({}), "0.1", &counts));
        assert_contains_all(&calibrate("a", &text), &["\"100/s\""]);
        assert_eq!(warnings(&[&text]).contains("1 restart"), lost > 0);
    }

    let increases = [3600, 3700, 3500, 3600, 3650, 3550];
    let text = response(&histogram(&json!({}), "0.1", &increases));
    assert_contains_all(&calibrate("a", &text), &["\"1/s\"", "increase(…[1h])"]);
}

#[test]
fn histogram_hits_affect_rate_but_not_service_time() {
    let series_for = |status: &str, bound: &str| {
        let labels = json!({ "__name__": "a_seconds_bucket", "cache_status": status });
        histogram(&labels, bound, &[0, 6000, 12_000])
    };
    let text = response(&[series_for("HIT", "0.001"), series_for("MISS", "0.1")].concat());
    assert_contains_all(
        &calibrate("a", &text),
        &[
            "\"200/s\"",
            "12000 samples: p50 50ms",
            "a cache served 12000",
        ],
    );
}

#[test]
fn warns_when_assuming_bucket_unit() {
    for (labels, bound, assumed) in [
        (json!({}), "50", Some("seconds")),
        (json!({}), "5000", Some("milliseconds")),
        (json!({ "__name__": "a_bucket" }), "50", Some("seconds")),
        (json!({ "__name__": "a_ms_bucket" }), "50", None),
    ] {
        let output = warnings(&[&response(&histogram(&labels, bound, &[0, 60, 120]))]);
        let unit = output.split_once("bucket unit; edgelag assumes ");
        assert_eq!(unit.and_then(|(_, rest)| rest.lines().next()), assumed);
    }
}

#[test]
fn warns_that_cloudfront_keys_omit_query() {
    for (query, should_warn) in [("key=1", true), ("-", false)] {
        let text = format!(
            "#Fields: date time x-edge-location cs-method cs-uri-stem cs-uri-query sc-status\n\
             2026-01-05\t10:00:00\tFRA56-C1\tGET\t/kv\t{query}\t200\n"
        );
        assert_eq!(warnings(&[&text]).contains("`cs-uri-query`"), should_warn);
    }
}

/// Builds an access log with 10 requests from `address` in each of the given seconds.
fn requests(address: &str, seconds: impl Iterator<Item = usize>) -> String {
    seconds
        .map(|second| line(address, 21, second, "0.010").repeat(10))
        .collect()
}

#[test]
fn warns_on_disjoint_recording_windows() {
    let first = requests("10.0.0.1", 0..200);
    for later in [200..400, 3000..3200] {
        assert_contains_all(
            &warnings(&[&first, &requests("10.0.0.2", later)]),
            &["10.0.0.1 has 5/s instead of 10/s, 10.0.0.2 has 5/s instead of 10/s"],
        );
    }
    assert_eq!(warnings(&[&first, &requests("10.0.0.2", 0..200)]), "");
}

#[test]
fn bursts_are_reported() {
    let bursts = requests("10.0.0.1", (0..3600).filter(|second| second % 300 < 10));
    assert_contains_all(
        &warnings(&[&bursts]),
        &["between 11 pauses, the requests came at 10/s, but the mean is 0.363/s"],
    );

    let steady: String = (0..120)
        .map(|index| line("10.0.0.1", 21, 30 * index, "0.010"))
        .collect();
    assert_eq!(warnings(&[&steady]), "");
}

#[test]
fn rejects_latency_with_zero_count() {
    for (row, should_fail) in [("SIN,0,900", true), ("SIN,0,0", false), ("SIN,0,", false)] {
        let text = format!("location,count,p50_ms\nFRA,1000,100\n{row}\n");
        let file = MeasurementFile::read("a", text.as_bytes(), ReadPurpose::Validation);
        assert_eq!(file.is_err(), should_fail, "{row}");
    }
}

#[test]
fn converts_and_sums_instance_rates() {
    for table in [
        "requests_per_minute,p50_ms\n600,5",
        "requests/day,p50_ms\n864k,5",
        "instance,rps,p50_ms\na,4,5\nb,6,5",
        "method,rps,p50_ms\nGET,9,5\nHEAD,1,5",
        "operation,rps,p50_ms\nread,9,5\nwrite,1,5\ntotal,10,5",
        "rps,read_p50_ms,write_p50_ms\n10,5,5",
        "time,pod,rps,p50_ms\n1,a,4,5\n1,b,4,5\n2,a,6,5\n2,c,6,5",
    ] {
        assert_contains_all(&calibrate("a", table), &["\"10/s\""]);
    }

    for ambiguous_table in [
        "rps,p50_ms\n4,5\n6,5",
        "time,pod,rps,p50_ms\n1,a,4,5\n1,a,4,5",
        "time,pod,rps,p50_ms\n1,a,4,5\n1,b,4,5\n2,c,4,5",
        "location,rps,p50_ms\nFRA,4,5\nall,4,5",
        "operation,p50_ms,read_p50_ms\nread,900,10",
        "time,pod,rps,p50_ms\n1,a,4,5\n2,b,6,5",
    ] {
        assert!(
            try_calibrate("a", ambiguous_table).is_err(),
            "{ambiguous_table}"
        );
    }
}

#[test]
fn ignores_partially_recognized_column_names() {
    let table = |name: &str| format!("operation,p50_ms,{name}\nread,5,900\n");
    for (name, percentile) in [
        ("p99_9_ms", "p99.9"),
        ("p99_99_ms", "p99.99"),
        ("p999_ms", "p99.9"),
        ("99_9th percentile (ms)", "p99.9"),
        ("latency_ms_quantile_0_999", "p99.9"),
    ] {
        assert_contains_all(
            &calibrate("a", &table(name)),
            &[&format!("\"{percentile}\" = \"900ms\"")],
        );
    }

    for name in [
        "p99-9 ms",
        "queue_p99_ms",
        "avg_p99_ms",
        "p99_s_ms",
        "retry_rate",
        "hit_bytes",
    ] {
        assert_contains_all(
            &warnings(&[&table(name)]),
            &[&format!("not used: `{name}`")],
        );
    }
}

#[test]
fn ignores_non_latency_means() {
    let warnings_for = |name: &str| warnings(&[&format!("p50_ms,p99_ms,{name}\n10,90,20ms\n")]);
    for name in ["avg_cpu", "mean connections"] {
        assert_contains_all(&warnings_for(name), &[&format!("not used: `{name}`")]);
    }
    for name in ["avg", "mean_ms", "average latency"] {
        assert!(!warnings_for(name).contains("not used"), "{name}");
    }
}

#[test]
fn rejects_unitless_latencies() {
    for (text, should_fail) in [
        ("p50,p99\n0.35,0.9\n", true),
        ("p50,p99\n0.35s,0.9s\n", false),
        ("p50_s,p99_s\n0.35,0.9\n", false),
    ] {
        assert_eq!(try_calibrate("a", text).is_err(), should_fail, "{text}");
    }
}

#[test]
fn finds_typical_rtt_in_any_column() {
    for (names, cells) in [
        ("stddev_ms,mean_ms", "4,160"),
        ("jitter_ms,loss,rtt_ms", "3,0,160"),
        ("timeout_ms,rtt_ms", "5000,160"),
        ("min_rtt_ms,avg_rtt_ms,max_rtt_ms", "100,160,300"),
    ] {
        let text = format!("source,destination,{names}\nFRA,SIN,{cells}\n");
        assert_contains_all(&calibrate("rtt.csv", &text), &["\"160ms\""]);
    }
}
