//! Each format with times of 1 to 100 ms: their median is 50.5 ms, and 90 % are below 90.5 ms.

use indoc::{formatdoc, indoc};

use super::calibrated;
use crate::snapshot::{Transcript, stored};

/// All times in ms, not sorted: multiples of 37 reach each remainder of 101 once.
pub(super) fn millis() -> impl Iterator<Item = u64> {
    (1..=100).map(|i| i * 37 % 101)
}

/// `head`, and a line for each time, which is made from the number of the line and the time.
pub(super) fn lines(head: &str, line: impl Fn(usize, u64) -> String) -> String {
    let mut text = head.to_owned();
    for (number, time) in millis().enumerate() {
        text += &line(number, time);
        text.push('\n');
    }
    text
}

fn seconds(millis: u64) -> f64 {
    millis as f64 / 1e3
}

/// JSON on one line, as programs write it. No string in it may contain a blank.
fn compact(json: &str) -> String {
    json.split_whitespace().collect()
}

/// Written by the crate `hdrhistogram` 7.6: three intervals of 5 s with two digits, in ns.
const HDR_LOG: &str = "#[MaxValueDivisor: 1000000.000]
\"StartTimestamp\",\"Interval_Length\",\"Interval_Max\",\"Interval_Compressed_Histogram\"
Tag=read,0.000,5.000,99.090,HISTFAAAAFZ4nE2IwQ1AQAAE98ZDPLwuHhLxFx8deKEE0Y8ONEAXmpJoQOK4S9jN7my2mBcrqZMXgUaK+mZf1Z7+OEouw2aYGBmonau3cyxZyLdSEuf41w9vz7EKiA==
Tag=read,5.000,5.000,100.139,HISTFAAAAFZ4nE2IqQ2AQBRE588Kgv5BgUdgMGgcoQXqgQ5ogDJwlIOlAZI9s9l5mSPTHacCWBHF1AKYZbwvzF883pa/4SPchZtj4pDo2VCDNS/v2lGFLNsCCI8LDg==
Tag=read,10.000,5.000,98.042,HISTFAAAAFZ4nF2IsQ1AUBiE732KF6X80REDaGygYgOF2io2sIAlJBYwi9YIxEPhvtx9yWXjZJIahfDYSVFbrbPqIxx7zgaLY6Cno/woMNJfjYT4wt/72nMCzDgKhA==
";

/// Formats with single requests or samples, in files that say nothing else.
pub(super) fn samples() -> Vec<(&'static str, String)> {
    let mut samples = request_samples();
    samples.extend(access_logs());
    samples.extend(round_trip_samples());
    samples.push(("log.hlog", HDR_LOG.to_owned()));
    samples
}

/// Files of load generators, and traces.
fn request_samples() -> Vec<(&'static str, String)> {
    let k6_head = "timestamp,metric_name,method,metric_value,url\n";
    let k6_csv = lines(k6_head, |number, time| {
        let timestamp = 1_800_000_000 + number;
        let key = number % 7;
        format!("{timestamp},http_req_duration,GET,{time}.0,/{key}")
    });
    let k6_json = lines("", |number, time| {
        let second = number % 60;
        let key = number % 7;
        compact(&formatdoc! {r#"
            {{"metric": "http_req_duration", "type": "Point", "data": {{
              "time": "2026-12-21T01:00:{second:02}.5Z",
              "value": {time},
              "tags": {{"method": "GET", "url": "/{key}"}}
            }}}}
        "#})
    });
    let hey = lines("offset,response-time,status-code\n", |number, time| {
        format!("{number},{:.4},200", seconds(time))
    });
    let pgbench = lines("", |number, time| {
        let micros = time * 1000 + 1000;
        let timestamp = 1_800_000_000 + number;
        format!("0 {number} {micros} 0 {timestamp} 0 1000")
    });
    let spans = lines("", |number, time| {
        let start = 1_797_811_200_000_000_000 + number as u64 * 100_000_000;
        let end = start + time * 1_000_000;
        let name = format!(r#""spanId":"{number}","parentSpanId":"x","name":"SELECT t","kind":3"#);
        let times = format!(r#""startTimeUnixNano":"{start}","endTimeUnixNano":"{end}""#);
        format!(r#"{{"resourceSpans":[{{"scopeSpans":[{{"spans":[{{{name},{times}}}]}}]}}]}}"#)
    });

    vec![
        ("k6.csv", k6_csv),
        ("k6.json", k6_json),
        ("hey", hey),
        ("pgbench", pgbench),
        ("spans", spans),
    ]
}

/// A log in the combined format. Each line ends with fields that contain the time.
fn access_log(further_fields: impl Fn(u64) -> String) -> String {
    lines("", |number, time| {
        let address = format!("10.0.0.{}", number % 2);
        let date = format!("21/Dec/2026:08:40:{:02} +0530", number % 60);
        let further = further_fields(time);
        format!(r#"{address} - - [{date}] "GET /{number} HTTP/1.1" 200 512 "-" "a b" {further}"#)
    })
}

/// Logs of web servers.
fn access_logs() -> Vec<(&'static str, String)> {
    let nginx = access_log(|time| format!(r#"rt=9.000 urt="{:.3}""#, seconds(time)));
    let apache = access_log(|time| (time * 1000).to_string());
    let ingress =
        access_log(|time| format!(r#"[kv] 10.0.0.1:80 0.000, {:.3} 200 "-""#, seconds(time)));
    let apache_with_host = access_log(|time| format!("{} kv.example", time * 1000));

    vec![
        ("nginx", nginx),
        ("apache", apache),
        ("nginx-ingress", ingress),
        ("apache-host", apache_with_host),
    ]
}

/// Output of tools that measure round trips.
fn round_trip_samples() -> Vec<(&'static str, String)> {
    let ping_head = "PING b.example (10.0.0.1) 56(84) bytes of data.\n";
    let ping = lines(ping_head, |number, time| {
        let sequence = number + 1;
        format!("64 bytes from b.example: icmp_seq={sequence} ttl=61 time={time}.0 ms")
    });
    let windows_head = "\nPing wird ausgeführt für b.example [10.0.0.1] mit 32 Bytes Daten:\n";
    let ping_on_windows = lines(windows_head, |_, time| {
        format!("Antwort von 10.0.0.1: Bytes=32 Zeit={time}ms TTL=61")
    });
    let fping_lines = lines("", |number, time| {
        format!("b.example : [{number}], 64 bytes, {time}.0 ms (50.5 avg, 0% loss)")
    });
    let fping_times: String = millis().map(|time| format!(" {time}.00")).collect();
    let curl_table = lines("time_connect;pop;time_namelookup\n", |_, time| {
        format!("{:.3};b;0.000", seconds(time))
    });
    let curl_names = lines("", |_, time| {
        format!(
            "time_namelookup: 0.000\n  time_connect: {:.3}",
            seconds(time)
        )
    });

    vec![
        ("ping", ping),
        ("ping-windows", ping_on_windows),
        ("fping-c", fping_lines),
        ("fping", format!("b.example :{fping_times}\n")),
        ("curl", curl_table),
        ("curl-names", curl_names),
    ]
}

#[test]
fn samples_have_their_quantiles() {
    let mut fragments = Transcript::default();
    for (name, text) in samples() {
        let text = calibrated(name, &text);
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

/// Prometheus' answer with the cumulative values of the buckets up to 10 ms, 100 ms and 1 s.
fn prometheus_histogram([to_10_ms, to_100_ms, all]: [&str; 3]) -> String {
    // Sorted as text, as Prometheus does.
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

/// 50 samples up to 10 ms, 40 more up to 100 ms and 10 up to 1 s: p90 is exactly 100 ms, and half
/// of the second bucket is 70 %.
#[test]
fn histograms_are_interpolated_in_their_buckets() {
    let counts = prometheus_histogram(["500", "900", "1000"]);
    // `rate(…[5m])` has the same samples, divided by 300 s.
    let rates = prometheus_histogram(["1.6666666666666667", "3", "3.3333333333333335"]);
    // Cumulative counts are exported again and again.
    let otlp = format!("{}\n", compact(OTLP_HISTOGRAM)).repeat(3);

    let mut fragments = Transcript::default();
    for (name, text) in [("prometheus", counts), ("rates", rates), ("otlp", otlp)] {
        let text = calibrated(name, &text);
        for words in [
            "reads, 1000 samples: p50 10ms (bucket 0ns to 10ms), p90 100ms (bucket 10ms to 100ms)",
            r#"{ at = 0.5, value = "10ms" }, { at = 0.9, value = "100ms" }"#,
        ] {
            assert!(text.contains(words), "{name}: no {words}\n{text}");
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

/// With 1,200 and 400 requests a second.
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

/// HdrHistogram's table of percentiles, with ten samples at each millisecond.
fn percentile_table() -> String {
    let mut table = "       Value     Percentile TotalCount 1/(1-Percentile)\n\n".to_owned();
    for time in 1..=100 {
        let share = f64::from(time) / 100.0;
        table += &format!("  {time}.000 {share:.12}  {}  1.00\n", time * 10);
    }
    table
}

/// Files with percentiles become tables of percentiles. What a file cannot tell is missing, and
/// said.
#[test]
fn summaries_give_what_they_have() {
    let mut fragments = Transcript::default();
    let mut gives = |name: &str, file: &str, words: &str| {
        let text = calibrated(name, file);
        assert!(text.contains(words), "no {words}\n{text}");
        fragments.add(name, text);
    };

    gives(
        "a.txt",
        CLOUDWATCH,
        r#"replica_read = { p50 = "12.5ms", "p99.9" = "250ms" }"#,
    );
    gives("a.csv", DASHBOARD, r#"p50 = "12.5ms", p99 = "1.25s""#);
    gives(
        "a.csv",
        DASHBOARD_WITH_COMMAS,
        r#"replica_read = { p50 = "13ms", p99 = "1.25s" }"#,
    );
    gives(
        "a.csv",
        indoc! {"
            operation,p50,p99
            read,12 ms,80 ms
            write,20 ms,90 ms
        "},
        r#"replica_write = { p50 = "20ms", p99 = "90ms" }"#,
    );
    gives(
        "a.csv",
        "operation,p50,p99\nread,12 ms,80 ms\n",
        "the mean is a guess: any above 6.68ms is possible",
    );
    gives(
        "a.csv",
        REDIS_BENCHMARK,
        r#"replica_read = { p50 = "2ms", p99 = "9ms", mean = "3ms" }"#,
    );
    gives("a.txt", YCSB, r#"p95 = "900us", p99 = "1.9ms""#);
    gives(
        "a.txt",
        &percentile_table(),
        "1000 samples: least 1ms, p50 50ms, p90 90ms, p95 95ms, p99 99ms",
    );
    gives(
        "mtr-fra-sin.txt",
        MTR,
        r#"FRA.SIN.shifted = { by = "159ms", rest.exponential.mean = "3ms" }"#,
    );
    gives(
        "from-fra.txt",
        FPING_SUMMARY,
        r#"FRA.SIN.shifted = { by = "159ms""#,
    );
    gives(
        "a.log",
        PGBENCH_INTERVALS,
        r#"by = "10ms", rest.exponential.mean = "50ms""#,
    );

    fragments.assert_eq(stored("calibrate/formats/summaries_give_what_they_have"));
}
