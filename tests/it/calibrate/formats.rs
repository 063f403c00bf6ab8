//! Each format with times of 1 to 100 ms: their median is 50.5 ms, and 90 % are below 90.5 ms.

use std::fmt::Write;

use indoc::indoc;

use super::calibrated;
use crate::snapshot::{Transcript, stored};

/// All times in ms, not sorted: multiples of 37 reach each remainder of 101 once.
pub(super) fn millis() -> impl Iterator<Item = u64> {
    (1..=100).map(|i| i * 37 % 101)
}

/// A text with a line for each time, the number of the line and the time.
pub(super) fn lines(head: &str, line: impl Fn(usize, u64) -> String) -> String {
    millis()
        .enumerate()
        .fold(head.to_owned(), |text, (at, time)| {
            text + &line(at, time) + "\n"
        })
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
    let k6_json = |at: usize, time: u64| {
        format!(
            "{{\"metric\":\"http_req_duration\",\"type\":\"Point\",\
             \"data\":{{\"time\":\"2026-12-21T01:00:{:02}.5Z\",\"value\":{time},\
             \"tags\":{{\"method\":\"GET\",\"url\":\"/{}\"}}}}}}",
            at % 60,
            at % 7
        )
    };

    let span = |at: usize, time: u64| {
        let start = 1_797_811_200_000_000_000 + at as u64 * 100_000_000;
        format!(
            "{{\"resourceSpans\":[{{\"scopeSpans\":[{{\"spans\":[{{\"spanId\":\"{at}\",\
             \"parentSpanId\":\"x\",\"name\":\"SELECT \
             t\",\"kind\":3,\"startTimeUnixNano\":\"{start}\",\
             \"endTimeUnixNano\":\"{}\"}}]}}]}}]}}",
            start + time * 1_000_000
        )
    };

    vec![
        (
            "k6.csv",
            lines(
                "timestamp,metric_name,method,metric_value,url\n",
                |at, time| {
                    format!(
                        "{},http_req_duration,GET,{time}.0,/{}",
                        1_800_000_000 + at,
                        at % 7
                    )
                },
            ),
        ),
        ("k6.json", lines("", k6_json)),
        (
            "hey",
            lines("offset,response-time,status-code\n", |at, time| {
                format!("{at},{:.4},200", time as f64 / 1e3)
            }),
        ),
        (
            "pgbench",
            lines("", |at, time| {
                format!(
                    "0 {at} {} 0 {} 0 1000",
                    time * 1000 + 1000,
                    1_800_000_000 + at
                )
            }),
        ),
        ("spans", lines("", span)),
    ]
}

/// Logs of web servers.
fn access_logs() -> Vec<(&'static str, String)> {
    let access = |at: usize, time: &str| {
        format!(
            "10.0.0.{} - - [21/Dec/2026:08:40:{:02} +0530] \"GET /{at} HTTP/1.1\" 200 512 \"-\" \
             \"a b\" {time}",
            at % 2,
            at % 60
        )
    };

    vec![
        (
            "nginx",
            lines("", |at, time| {
                access(at, &format!("rt=9.000 urt=\"{:.3}\"", time as f64 / 1e3))
            }),
        ),
        (
            "apache",
            lines("", |at, time| access(at, &(time * 1000).to_string())),
        ),
        (
            "nginx-ingress",
            lines("", |at, time| {
                access(
                    at,
                    &format!("[kv] 10.0.0.1:80 0.000, {:.3} 200 \"-\"", time as f64 / 1e3),
                )
            }),
        ),
        (
            "apache-host",
            lines("", |at, time| {
                access(at, &format!("{} kv.example", time * 1000))
            }),
        ),
    ]
}

/// Output of tools that measure round trips.
fn round_trip_samples() -> Vec<(&'static str, String)> {
    vec![
        (
            "ping",
            lines(
                "PING b.example (10.0.0.1) 56(84) bytes of data.\n",
                |at, time| {
                    format!(
                        "64 bytes from b.example: icmp_seq={} ttl=61 time={time}.0 ms",
                        at + 1
                    )
                },
            ),
        ),
        (
            "ping-windows",
            lines(
                "\nPing wird ausgeführt für b.example [10.0.0.1] mit 32 Bytes Daten:\n",
                |_, time| format!("Antwort von 10.0.0.1: Bytes=32 Zeit={time}ms TTL=61"),
            ),
        ),
        (
            "fping-c",
            lines("", |at, time| {
                format!("b.example : [{at}], 64 bytes, {time}.0 ms (50.5 avg, 0% loss)")
            }),
        ),
        (
            "fping",
            millis().fold("b.example :".to_owned(), |text, time| {
                format!("{text} {time}.00")
            }) + "\n",
        ),
        (
            "curl",
            lines("time_connect;pop;time_namelookup\n", |_, time| {
                format!("{:.3};b;0.000", time as f64 / 1e3)
            }),
        ),
        (
            "curl-names",
            lines("", |_, time| {
                format!(
                    "time_namelookup: 0.000\n  time_connect: {:.3}",
                    time as f64 / 1e3
                )
            }),
        ),
    ]
}

#[test]
fn samples_have_their_quantiles() {
    let mut fragments = Transcript::default();
    for (name, text) in samples() {
        let text = calibrated(name, &text);
        let is_known = |quantile: &str, expected: f64| {
            let (_, rest) = text
                .split_once(quantile)
                .unwrap_or_else(|| panic!("{name}: no {quantile}\n{text}"));
            let value: f64 = rest.split("ms").next().unwrap().parse().unwrap();
            assert!(
                (value / expected - 1.0).abs() < 0.01,
                "{name}: {quantile} {value} ms"
            );
        };

        is_known("p50 ", 50.5);
        is_known("p90 ", 90.5);
        assert!(
            !name.contains("ping") || text.contains("b.example"),
            "{name}\n{text}"
        );
        assert!(
            text.contains("100 samples") && text.contains("too few samples for p95"),
            "{name}\n{text}"
        );
        fragments.add(name, text);
    }

    fragments.assert_eq(stored("calibrate/formats/samples_have_their_quantiles"));
}

/// 50 samples up to 10 ms, 40 more up to 100 ms and 10 up to 1 s: p90 is exactly 100 ms, and half
/// of the second bucket is 70 %.
#[test]
fn histograms_are_interpolated_in_their_buckets() {
    // Sorted as text, as Prometheus does.
    let series = [("+Inf", 1000), ("0.01", 500), ("0.1", 900), ("1.0", 1000)].map(|(le, count)| {
        format!(
            "{{\"metric\":{{\"le\":\"{le}\",\"method\":\"GET\",\"region\":\"FRA\"}},\"value\":[1,\
             \"{count}\"]}}"
        )
    });
    let prometheus = format!(
        "{{\"status\":\"success\",\"data\":{{\"resultType\":\"vector\",\"result\":[{}]}}}}",
        series.join(",")
    );
    let point = "{\"attributes\":[{\"key\":\"http.request.method\",\
                 \"value\":{\"stringValue\":\"GET\"}}],\"count\":\"1000\",\"sum\":90.0,\
                 \"bucketCounts\":[\"500\",\"400\",\"100\",\"0\"],\"explicitBounds\":[0.01,0.1,\
                 1]}";
    let otlp = format!(
        "{{\"resourceMetrics\":[{{\"scopeMetrics\":[{{\"metrics\":[{{\"unit\":\"s\",\
         \"histogram\":{{\"dataPoints\":[{point}],\"aggregationTemporality\":2}}}}]}}]}}]}}\n"
    );

    // `rate(…[5m])` has the same samples, divided by 300 s.
    let rates = [
        (500, "1.6666666666666667"),
        (900, "3"),
        (1000, "3.3333333333333335"),
    ];
    let rates = rates
        .iter()
        .fold(prometheus.clone(), |text, (count, rate)| {
            text.replace(&format!("\"{count}\""), &format!("\"{rate}\""))
        });

    let mut fragments = Transcript::default();
    // Cumulative counts are exported again and again.
    for (name, text) in [
        ("prometheus", prometheus),
        ("rates", rates),
        ("otlp", otlp.repeat(3)),
    ] {
        let text = calibrated(name, &text);
        for words in [
            "reads, 1000 samples: p50 10ms (bucket 0ns to 10ms), p90 100ms (bucket 10ms to 100ms)",
            "{ at = 0.5, value = \"10ms\" }, { at = 0.9, value = \"100ms\" }",
        ] {
            assert!(text.contains(words), "{name}: no {words}\n{text}");
        }
        fragments.add(name, text);
    }

    fragments.assert_eq(stored(
        "calibrate/formats/histograms_are_interpolated_in_their_buckets",
    ));
}

/// Files with percentiles become tables of percentiles. What a file cannot tell is missing, and
/// said.
#[test]
fn summaries_give_what_they_have() {
    let cloudwatch = "{\"Datapoints\": [{\"Unit\": \"Seconds\", \"SampleCount\": 3, \
                      \"ExtendedStatistics\": {\"p50\": 0.01, \"p99.9\": 0.2}}, {\"Unit\": \
                      \"Seconds\", \"SampleCount\": 1, \"ExtendedStatistics\": {\"p50\": 0.02, \
                      \"p99.9\": 0.4}}]}";

    let mut hgrm = "       Value     Percentile TotalCount 1/(1-Percentile)\n\n".to_owned();
    for i in 1..=100 {
        let _ = writeln!(
            hgrm,
            "  {i}.000 {:.12}  {}  {:.2}",
            f64::from(i) / 100.0,
            i * 10,
            1.0
        );
    }

    let mut fragments = Transcript::default();
    for (name, text, words) in [
        (
            "a.txt",
            cloudwatch,
            "replica_read = { p50 = \"12.5ms\", \"p99.9\" = \"250ms\" }",
        ),
        (
            "a.csv",
            indoc! {r#"
                "Time","p50","p99","requests"
                1,10 ms,1 s,30 req/s
                2,20 ms,2 s,10 req/s
            "#},
            "p50 = \"12.5ms\", p99 = \"1.25s\"",
        ),
        // 1,200 and 400 requests a second.
        (
            "a.csv",
            "Time;GET p50;GET 99th percentile;PUT p50;requests\n1;10,5 ms;1 s;7 ms;1,2K req/s\n\
             2;20,5 ms;2 s;7 ms;400 req/s\n",
            "replica_read = { p50 = \"13ms\", p99 = \"1.25s\" }",
        ),
        (
            "a.csv",
            indoc! {"
                operation,p50,p99
                read,12 ms,80 ms
                write,20 ms,90 ms
            "},
            "replica_write = { p50 = \"20ms\", p99 = \"90ms\" }",
        ),
        (
            "a.csv",
            "operation,p50,p99\nread,12 ms,80 ms\n",
            "the mean is a guess: any above 6.68ms is possible",
        ),
        (
            "a.csv",
            "\"test\",\"rps\",\"avg_latency_ms\",\"p50_latency_ms\",\"p99_latency_ms\"\n\
             \"GET\",\"9\",\"3\",\"2\",\"9\"\n",
            "replica_read = { p50 = \"2ms\", p99 = \"9ms\", mean = \"3ms\" }",
        ),
        (
            "a.txt",
            "[OVERALL], RunTime(ms), 2000\n[READ], Operations, 30\n\
             [READ], 95thPercentileLatency(us), 900\n[READ], 99thPercentileLatency(us), 1900\n\
             [CLEANUP], Operations, 5\n",
            "p95 = \"900us\", p99 = \"1.9ms\"",
        ),
        (
            "a.txt",
            &hgrm,
            "1000 samples: least 1ms, p50 50ms, p90 90ms, p95 95ms, p99 99ms",
        ),
        (
            "mtr-fra-sin.txt",
            "Start: now\nHOST: vm  Loss%   Snt   Last   Avg  Best  Wrst StDev\n 1.|-- 10.1.1.1 \
             0.0%  60  9.0 9.0 8.0 9.0 1.0\n\
             2.|-- 10.1.1.2 0.0%  60  160.0 162.0 159.0 170.0 1.0\n",
            "FRA.SIN.shifted = { by = \"159ms\", rest.exponential.mean = \"3ms\" }",
        ),
        (
            "from-fra.txt",
            "sin.example : xmt/rcv/%loss = 80/80/0%, min/avg/max = 159/162/170\n",
            "FRA.SIN.shifted = { by = \"159ms\"",
        ),
        (
            "a.log",
            "1800000000 100 5000000 0 10000 90000\n1800000005 100 7000000 0 20000 90000\n",
            "by = \"10ms\", rest.exponential.mean = \"50ms\"",
        ),
    ] {
        let text = calibrated(name, text);
        assert!(text.contains(words), "no {words}\n{text}");
        fragments.add(name, text);
    }

    fragments.assert_eq(stored("calibrate/formats/summaries_give_what_they_have"));
}
