//! Files that can be read in two ways. The file decides, or the terminal says what was assumed.

use serde_json::{Value, json};

use edgelag_measure::{LocationAliases, MeasurementFile, Purpose, fragment};
use edgelag_test_support::measurement_files::line;
use edgelag_test_support::phrases::assert_says;

use super::{calibrated, try_calibrate};

/// The warnings of a calibration with these files, one in each line.
#[track_caller]
fn warnings(texts: &[&str]) -> String {
    let read = |text: &&str| MeasurementFile::read("a", text.as_bytes(), Purpose::Calibration);
    let files = texts.iter().map(|text| read(text).unwrap()).collect();
    let aliases = [("10.0.0.1", "FRA"), ("10.0.0.2", "SIN")]
        .into_iter()
        .filter(|(address, _)| texts.concat().contains(address))
        .map(|(address, at)| (address.to_owned(), at.to_owned()));
    fragment(files, &aliases.collect::<LocationAliases>())
        .unwrap()
        .warnings
        .join("\n")
}

/// 10 requests a second for 20 s, each with the fields that its number gives.
fn log(own: impl Fn(usize) -> String) -> String {
    (0..200)
        .map(|at| line("10.0.0.1", 21, at / 10, &own(at)))
        .collect()
}

#[test]
fn a_field_with_a_unit_is_the_time() {
    for text in [
        log(|at| format!(r#"{} "r@docker" "http://10.0.0.1:80" 12ms"#, 1000 + at)),
        log(|at| format!("12000us {}", 1000 + at)),
        log(|at| format!("took=0.012s ttl=60s {}", 1000 + at)),
        log(|at| format!("0.012 {}", 1000 + at)),
    ] {
        assert_says(&calibrated("a", &text), &[r#"read = "12ms""#]);
        assert_eq!(warnings(&[&text]), "");
    }
}

#[test]
fn a_whole_number_is_only_guessed_to_be_a_time() {
    let sizes = log(|at| format!("452 {}", 6000 + at));
    assert_says(&warnings(&[&sizes]), &["the times are a guess: field 1 "]);

    let times = log(|_| "0.012".to_owned());
    assert_says(&warnings(&[&times, &sizes]), &["the times are a guess"]);

    let named = log(|at| format!("request_length={}", 6000 + at));
    assert_says(&calibrated("a", &named), &["this log has no times"]);
}

#[test]
fn a_table_decides_what_its_commas_mean() {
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
        let text = calibrated("a", &format!("operation;p50;p99;count\n{rows}\n"));
        assert_says(&text, &[&format!(r#"read = {{ p50 = "{median}""#)]);
    }

    for row in ["read;1,200 ms;2,400 ms;", "read;1 ms;2 ms;1,200 req/s"] {
        let error = try_calibrate("a", &format!("operation;p50;p99;count\n{row}\n"));
        assert_says(&error.unwrap_err().to_string(), &["is ambiguous", "1.200"]);
    }
}

/// A histogram with these labels and one count a minute, whose requests are all below `bound`.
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

/// 100 requests a second. One of the summed counters restarts.
#[test]
fn a_sum_of_counters_does_not_restart_from_zero() {
    for lost in [0, 10_000, 500_000, 1_000_000] {
        let counts: Vec<usize> = (0..11)
            .map(|minute| 1_000_000 + 6000 * minute - if minute > 5 { lost } else { 0 })
            .collect();
        let text = response(&histogram(&json!({}), "0.1", &counts));
        assert_says(&calibrated("a", &text), &["\"100/s\""]);
        assert_eq!(warnings(&[&text]).contains("1 restart"), lost > 0);
    }

    let increases = [3600, 3700, 3500, 3600, 3650, 3550];
    let text = response(&histogram(&json!({}), "0.1", &increases));
    assert_says(&calibrated("a", &text), &["\"1/s\"", "increase(…[1h])"]);
}

#[test]
fn hits_in_a_histogram_are_traffic_but_not_the_store() {
    let of = |status: &str, bound: &str| {
        let labels = json!({ "__name__": "a_seconds_bucket", "cache_status": status });
        histogram(&labels, bound, &[0, 6000, 12_000])
    };
    let text = response(&[of("HIT", "0.001"), of("MISS", "0.1")].concat());
    assert_says(
        &calibrated("a", &text),
        &[
            "\"200/s\"",
            "12000 samples: p50 50ms",
            "a cache served 12000",
        ],
    );
}

#[test]
fn the_unit_of_buckets_is_named_or_said_to_be_assumed() {
    for (labels, bound, assumed) in [
        (json!({}), "50", Some("seconds")),
        (json!({}), "5000", Some("milliseconds")),
        (json!({ "__name__": "a_bucket" }), "50", Some("seconds")),
        (json!({ "__name__": "a_ms_bucket" }), "50", None),
    ] {
        let said = warnings(&[&response(&histogram(&labels, bound, &[0, 60, 120]))]);
        let unit = said.split_once("bucket unit; edgelag assumes ");
        assert_eq!(unit.and_then(|(_, rest)| rest.lines().next()), assumed);
    }
}

#[test]
fn cloudfront_says_that_queries_are_no_keys() {
    for (query, is_said) in [("key=1", true), ("-", false)] {
        let text = format!(
            "#Fields: date time x-edge-location cs-method cs-uri-stem cs-uri-query sc-status\n\
             2026-01-05\t10:00:00\tFRA56-C1\tGET\t/kv\t{query}\t200\n"
        );
        assert_eq!(warnings(&[&text]).contains("`cs-uri-query`"), is_said);
    }
}

/// 10 requests a second in each of these seconds.
fn requests(address: &str, seconds: impl Iterator<Item = usize>) -> String {
    seconds
        .map(|second| line(address, 21, second, "0.010").repeat(10))
        .collect()
}

#[test]
fn locations_that_were_recorded_at_different_times_are_reported() {
    let first = requests("10.0.0.1", 0..200);
    for later in [200..400, 3000..3200] {
        assert_says(
            &warnings(&[&first, &requests("10.0.0.2", later)]),
            &["10.0.0.1 has 5/s instead of 10/s, 10.0.0.2 has 5/s instead of 10/s"],
        );
    }
    assert_eq!(warnings(&[&first, &requests("10.0.0.2", 0..200)]), "");
}

#[test]
fn bursts_are_reported() {
    let bursts = requests("10.0.0.1", (0..3600).filter(|second| second % 300 < 10));
    assert_says(
        &warnings(&[&bursts]),
        &["between 11 pauses, the requests came at 10/s, but the mean is 0.363/s"],
    );

    let steady: String = (0..120)
        .map(|at| line("10.0.0.1", 21, 30 * at, "0.010"))
        .collect();
    assert_eq!(warnings(&[&steady]), "");
}

#[test]
fn values_of_no_requests_are_reported() {
    for (row, is_said) in [("SIN,0,900", true), ("SIN,0,0", false), ("SIN,0,", false)] {
        let text = format!("location,count,p50_ms\nFRA,1000,100\n{row}\n");
        let file = MeasurementFile::read("a", text.as_bytes(), Purpose::Validation);
        assert_eq!(file.is_err(), is_said, "{row}");
    }
}

#[test]
fn rates_are_converted_and_added_over_instances() {
    for table in [
        "requests_per_minute,p50_ms\n600,5",
        "requests/day,p50_ms\n864k,5",
        "instance,rps,p50_ms\na,4,5\nb,6,5",
        "method,rps,p50_ms\nGET,9,5\nHEAD,1,5",
        "operation,rps,p50_ms\nread,9,5\nwrite,1,5\ntotal,10,5",
        "rps,read_p50_ms,write_p50_ms\n10,5,5",
        "time,pod,rps,p50_ms\n1,a,4,5\n1,b,4,5\n2,a,6,5\n2,c,6,5",
    ] {
        assert_says(&calibrated("a", table), &["\"10/s\""]);
    }

    for unclear in [
        "rps,p50_ms\n4,5\n6,5",
        "time,pod,rps,p50_ms\n1,a,4,5\n1,a,4,5",
        "time,pod,rps,p50_ms\n1,a,4,5\n1,b,4,5\n2,c,4,5",
        "location,rps,p50_ms\nFRA,4,5\nall,4,5",
        "operation,p50_ms,read_p50_ms\nread,900,10",
        "time,pod,rps,p50_ms\n1,a,4,5\n2,b,6,5",
    ] {
        assert!(try_calibrate("a", unclear).is_err(), "{unclear}");
    }
}

#[test]
fn a_column_name_is_parsed_whole_or_not_used() {
    let table = |name: &str| format!("operation,p50_ms,{name}\nread,5,900\n");
    for (name, percentile) in [
        ("p99_9_ms", "p99.9"),
        ("p99_99_ms", "p99.99"),
        ("p999_ms", "p99.9"),
        ("99_9th percentile (ms)", "p99.9"),
        ("latency_ms_quantile_0_999", "p99.9"),
    ] {
        assert_says(
            &calibrated("a", &table(name)),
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
        assert_says(
            &warnings(&[&table(name)]),
            &[&format!("not used: `{name}`")],
        );
    }
}

#[test]
fn only_a_mean_of_times_is_a_latency() {
    let said = |name: &str| warnings(&[&format!("p50_ms,p99_ms,{name}\n10,90,20ms\n")]);
    for name in ["avg_cpu", "mean connections"] {
        assert_says(&said(name), &[&format!("not used: `{name}`")]);
    }
    for name in ["avg", "mean_ms", "average latency"] {
        assert!(!said(name).contains("not used"), "{name}");
    }
}

#[test]
fn times_without_a_unit_are_rejected() {
    for (text, is_said) in [
        ("p50,p99\n0.35,0.9\n", true),
        ("p50,p99\n0.35s,0.9s\n", false),
        ("p50_s,p99_s\n0.35,0.9\n", false),
    ] {
        assert_eq!(try_calibrate("a", text).is_err(), is_said, "{text}");
    }
}

#[test]
fn the_round_trip_is_the_typical_time_in_any_column() {
    for (names, cells) in [
        ("stddev_ms,mean_ms", "4,160"),
        ("jitter_ms,loss,rtt_ms", "3,0,160"),
        ("timeout_ms,rtt_ms", "5000,160"),
        ("min_rtt_ms,avg_rtt_ms,max_rtt_ms", "100,160,300"),
    ] {
        let text = format!("source,destination,{names}\nFRA,SIN,{cells}\n");
        assert_says(&calibrated("rtt.csv", &text), &["\"160ms\""]);
    }
}
