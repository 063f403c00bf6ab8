//! Tests calibration from each input format. The raw sample files hold latencies from 1 to 100 ms,
//! so p50 is 50.5 ms and p90 is 90.5 ms.

use indoc::indoc;

use edgelag_test_support::measurement_files::{compact, samples};
use edgelag_test_support::snapshot::{Transcript, stored};

use super::calibrate;

#[test]
fn raw_samples_yield_expected_quantiles() {
    let mut fragments = Transcript::default();
    for (name, text) in samples() {
        let text = calibrate(name, &text);
        for (quantile, expected) in [("p50 ", 50.5), ("p90 ", 90.5)] {
            let Some((_, rest)) = text.split_once(quantile) else {
                panic!("{name}: no {quantile}\n{text}");
            };
            let value: f64 = rest.split("ms").next().unwrap().parse().unwrap();
            assert!(
                (value / expected - 1.0).abs() < 0.01,
                "{name}: {quantile} {value} ms"
            );
        }

        assert!(
            !name.contains("ping") || text.contains("b.example"),
            "{name}\n{text}"
        );
        assert!(text.contains("100 samples"), "{name}\n{text}");
        assert!(text.contains("too few samples for p95"), "{name}\n{text}");
        fragments.add(name, text);
    }

    fragments.assert_eq(stored("calibrate/formats/samples_have_their_quantiles"));
}

/// Builds a Prometheus response from cumulative values for the 10 ms, 100 ms, and 1 s buckets.
fn prometheus_histogram([to_10_ms, to_100_ms, all]: [&str; 3]) -> String {
    // Prometheus sorts bucket bounds lexicographically.
    let buckets = [
        ("+Inf", all),
        ("0.01", to_10_ms),
        ("0.1", to_100_ms),
        ("1.0", all),
    ];
    let series = buckets.map(|(bound, value)| {
        let labels = format!(r#"{{"le":"{bound}","method":"GET","region":"FRA"}}"#);
        format!(r#"{{"metric":{labels},"value":[1,"{value}"]}}"#)
    });
    let series = series.join(",");
    format!(r#"{{"status":"success","data":{{"resultType":"vector","result":[{series}]}}}}"#)
}

const OTLP_HISTOGRAM: &str = r#"
{"resourceMetrics": [{"scopeMetrics": [{"metrics": [{
  "unit": "s",
  "histogram": {
    "dataPoints": [{
      "attributes": [{"key": "http.request.method", "value": {"stringValue": "GET"}}],
      "count": "1000",
      "sum": 90.0,
      "bucketCounts": ["500", "400", "100", "0"],
      "explicitBounds": [0.01, 0.1, 1]
    }],
    "aggregationTemporality": 2
  }
}]}]}]}"#;

/// Checks the percentiles derived from Prometheus and OTLP histograms. The 10 ms, 100 ms, and 1 s
/// buckets hold 50%, 40%, and 10% of the samples, so p50 is exactly 10 ms and p90 is exactly 100
/// ms.
#[test]
fn interpolates_within_histogram_buckets() {
    let counts = prometheus_histogram(["500", "900", "1000"]);
    // `rate(…[5m])` reports the same counts divided by 300 s.
    let rates = prometheus_histogram(["1.6666666666666667", "3", "3.3333333333333335"]);
    // Every OTLP export repeats the cumulative counts.
    let otlp = format!("{}\n", compact(OTLP_HISTOGRAM)).repeat(3);

    let mut fragments = Transcript::default();
    for (name, text) in [("prometheus", counts), ("rates", rates), ("otlp", otlp)] {
        let text = calibrate(name, &text);
        for expected in [
            "reads, 1000 samples: p50 10ms (bucket 0ns to 10ms), p90 100ms (bucket 10ms to 100ms)",
            r#"{ at = 0.5, value = "10ms" }, { at = 0.9, value = "100ms" }"#,
        ] {
            assert!(text.contains(expected), "{name}: no {expected}\n{text}");
        }
        fragments.add(name, text);
    }

    fragments.assert_eq(stored(
        "calibrate/formats/histograms_are_interpolated_in_their_buckets",
    ));
}

const CLOUDWATCH: &str = concat!(
    r#"{"Datapoints": ["#,
    r#"{"Unit": "Seconds", "SampleCount": 3, "ExtendedStatistics": {"p50": 0.01, "p99.9": 0.2}}, "#,
    r#"{"Unit": "Seconds", "SampleCount": 1, "ExtendedStatistics": {"p50": 0.02, "p99.9": 0.4}}"#,
    "]}"
);

const DASHBOARD: &str = r#""Time","p50","p99","requests"
1,10 ms,1 s,30 req/s
2,20 ms,2 s,10 req/s
"#;

/// A dashboard export with decimal commas. The rows have 1,200 and 400 requests per second.
const DASHBOARD_WITH_COMMAS: &str = "\
Time;GET p50;GET 99th percentile;PUT p50;requests
1;10,5 ms;1 s;7 ms;1,2K req/s
2;20,5 ms;2 s;7 ms;400 req/s
";

const REDIS_BENCHMARK: &str = r#""test","rps","avg_latency_ms","p50_latency_ms","p99_latency_ms"
"GET","9","3","2","9"
"#;

const YCSB: &str = "\
[OVERALL], RunTime(ms), 2000
[READ], Operations, 30
[READ], 95thPercentileLatency(us), 900
[READ], 99thPercentileLatency(us), 1900
[CLEANUP], Operations, 5
";

const MTR: &str = "\
Start: now
HOST: vm  Loss%   Snt   Last   Avg  Best  Wrst StDev
 1.|-- 10.1.1.1 0.0%  60  9.0 9.0 8.0 9.0 1.0
2.|-- 10.1.1.2 0.0%  60  160.0 162.0 159.0 170.0 1.0
";

const FPING_SUMMARY: &str = "sin.example : xmt/rcv/%loss = 80/80/0%, min/avg/max = 159/162/170\n";

const PGBENCH_INTERVALS: &str = "\
1800000000 100 5000000 0 10000 90000
1800000005 100 7000000 0 20000 90000
";

/// Builds an HdrHistogram percentile table with ten samples at each millisecond from 1 to 100.
fn percentile_table() -> String {
    let mut table = "       Value     Percentile TotalCount 1/(1-Percentile)\n\n".to_owned();
    for time in 1..=100 {
        let q = f64::from(time) / 100.0;
        table += &format!("  {time}.000 {q:.12}  {}  1.00\n", time * 10);
    }
    table
}

/// Summary files have statistics but no raw samples. Calibration must use the available statistics
/// and note any that are missing.
#[test]
fn summaries_yield_available_statistics() {
    let mut fragments = Transcript::default();
    let mut check = |name: &str, file: &str, expected: &str| {
        let text = calibrate(name, file);
        assert!(text.contains(expected), "no {expected}\n{text}");
        fragments.add(name, text);
    };

    check(
        "a.txt",
        CLOUDWATCH,
        r#"read = { p50 = "12.5ms", "p99.9" = "250ms" }"#,
    );
    check("a.csv", DASHBOARD, r#"p50 = "12.5ms", p99 = "1.25s""#);
    check(
        "a.csv",
        DASHBOARD_WITH_COMMAS,
        r#"read = { p50 = "13ms", p99 = "1.25s" }"#,
    );
    check(
        "a.csv",
        indoc! {"
            operation,p50,p99
            read,12 ms,80 ms
            write,20 ms,90 ms
        "},
        r#"write = { p50 = "20ms", p99 = "90ms" }"#,
    );
    check(
        "a.csv",
        "operation,p50,p99\nread,12 ms,80 ms\n",
        "the mean is a guess: any above 6.68ms is possible",
    );
    check(
        "a.csv",
        REDIS_BENCHMARK,
        r#"read = { p50 = "2ms", p99 = "9ms", mean = "3ms" }"#,
    );
    check("a.txt", YCSB, r#"p95 = "900us", p99 = "1.9ms""#);
    check(
        "a.txt",
        &(YCSB.replace(", 30", ", 3000")
            + "[READ], MinLatency(us), 200\n[READ], MaxLatency(us), 4000\n"),
        r#""p0.1" = "200us", p95 = "900us", p99 = "1.9ms", "p99.9" = "4ms""#,
    );
    check(
        "a.txt",
        &percentile_table(),
        "1000 samples: least 1ms, p50 50ms, p90 90ms, p95 95ms, p99 99ms",
    );
    check(
        "mtr-fra-sin.txt",
        MTR,
        r#"FRA.SIN.shifted = { by = "159ms", rest.exponential.mean = "3ms" }"#,
    );
    check(
        "mtr-fra-sin.txt",
        &MTR.replace("10.1.1.2 0.0%", "10.1.1.2 25.0%"),
        "45 samples",
    );
    check(
        "from-fra.txt",
        FPING_SUMMARY,
        r#"FRA.SIN.shifted = { by = "159ms""#,
    );
    check(
        "a.log",
        PGBENCH_INTERVALS,
        r#"by = "10ms", rest.exponential.mean = "50ms""#,
    );

    fragments.assert_eq(stored("calibrate/formats/summaries_give_what_they_have"));
}
