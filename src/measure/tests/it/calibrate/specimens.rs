//! Valid sample files in every format, shared by the property tests.

use std::fmt::Write as _;
use std::io::Write as _;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use flate2::Compression;
use flate2::write::ZlibEncoder;
use serde_json::{Value, json};

use edgelag_test_support::measurement_files::{lines, samples};

/// The first timestamp, in seconds since the Unix epoch.
const START: usize = 1_800_000_000;

/// Returns a `(name, contents)` pair for each sample file. Every format has at least one.
pub(super) fn specimens() -> Vec<(&'static str, String)> {
    let mut files = samples();
    files.extend([
        ("access.log", access_log()),
        ("cloudfront.log", cloudfront()),
        ("cloudflare.jsonl", cloudflare()),
        ("traces.jsonl", traces()),
        ("deltas.jsonl", otlp_metrics(1)),
        ("totals.jsonl", otlp_metrics(2)),
        ("counters.json", prometheus()),
        ("cloudwatch.json", cloudwatch()),
        ("panel.csv", panel()),
        ("tags.hlog", hdr_log()),
        ("table.hgrm", hdr_percentiles()),
        ("aggregated.log", aggregated_pgbench()),
        ("ycsb.txt", YCSB.to_owned()),
        ("redis.csv", REDIS.to_owned()),
        ("wrk.txt", WRK.to_owned()),
        ("mtr-fra-sin.txt", MTR.to_owned()),
        ("mtr-fra-sin.json", mtr_json()),
        ("pings-from-fra.txt", pings()),
        ("summary-from-fra.txt", FPING_SUMMARY.to_owned()),
        ("long.csv", LONG_MATRIX.to_owned()),
        ("wide.csv", WIDE_MATRIX.to_owned()),
    ]);
    files
}

/// Returns the HTTP method for line `index`. The periods here (7) and in `edge` (3) are coprime to
/// 10, so corrupting every tenth line affects all methods and edges evenly.
fn method(index: usize) -> &'static str {
    if index % 7 < 2 { "PUT" } else { "GET" }
}

fn edge(index: usize) -> &'static str {
    ["FRA", "SIN", "IAD"][index % 3]
}

fn pretty_json(document: &Value) -> String {
    format!("{document:#}\n")
}

fn access_log() -> String {
    lines("", |index, time| {
        format!(
            "10.0.0.1 - - [21/Dec/2026:08:{:02}:{:02} +0000] \"{} /k HTTP/1.1\" 200 512 \"-\" \
             \"c\" 0.{time:03}",
            index / 60,
            index % 60,
            method(index)
        )
    })
}

fn cloudfront() -> String {
    let header = "#Version: 1.0\n#Fields: date time x-edge-location cs-method sc-status \
                x-edge-result-type time-taken\n";
    lines(header, |index, time| {
        format!(
            "2026-01-05\t10:{:02}:{:02}\t{}19-C1\t{}\t200\tMiss\t0.{time:03}",
            index / 60,
            index % 60,
            edge(index),
            method(index)
        )
    })
}

fn cloudflare() -> String {
    lines("", |index, time| {
        let line = json!({
            "EdgeStartTimestamp": START + index,
            "EdgeColoCode": edge(index),
            "ClientRequestMethod": method(index),
            "CacheCacheStatus": "miss",
            "EdgeTimeToFirstByteMs": time,
        });
        line.to_string()
    })
}

/// Builds OTLP traces. Each line holds a user request span and a child span for the store's work.
fn traces() -> String {
    lines("", |index, time| {
        let start = (START + index) as u64 * 1_000_000_000;
        let span = |id: &str, parent: &str| {
            json!({
                "traceId": index.to_string(),
                "spanId": id,
                "parentSpanId": parent,
                "name": method(index),
                "startTimeUnixNano": start.to_string(),
                "endTimeUnixNano": (start + time * 1_000_000).to_string(),
            })
        };
        let spans = [span("a", ""), span("b", "a")];
        json!({ "resourceSpans": [{ "scopeSpans": [{ "spans": spans }] }] }).to_string()
    })
}

/// Builds OTLP histogram exports. `temporality` is 1 for delta counts and 2 for cumulative counts.
fn otlp_metrics(temporality: u8) -> String {
    lines("", |index, _| {
        let exports = if temporality == 1 { 1 } else { index + 1 };
        let point = json!({
            "bucketCounts": ([60, 30, 10, 0].map(|count| count * exports)),
            "explicitBounds": [0.01, 0.1, 1],
        });
        let metric = json!({
            "unit": "s",
            "histogram": { "dataPoints": [point], "aggregationTemporality": temporality },
        });
        json!({ "resourceMetrics": [{ "scopeMetrics": [{ "metrics": [metric] }] }] }).to_string()
    })
}

/// Builds a Prometheus range query response with one counter sample per line.
fn prometheus() -> String {
    let series = [("0.01", 600), ("0.1", 900), ("+Inf", 1000)].map(|(bound, count)| {
        let samples: Vec<String> = (1..=30)
            .map(|index| format!(r#"  [{}, "{}"]"#, START + 60 * index, count * index))
            .collect();
        format!(
            " {{\"metric\": {{\"__name__\": \"a_seconds_bucket\", \"le\": \"{bound}\"}},\n \
             \"values\": [\n{}\n ]}}",
            samples.join(",\n")
        )
    });
    format!(
        "{{\"data\": {{\"resultType\": \"matrix\", \"result\": [\n{}\n]}}}}\n",
        series.join(",\n")
    )
}

fn cloudwatch() -> String {
    let point = json!({
        "SampleCount": 300,
        "ExtendedStatistics": { "p50": 0.01, "p99": 0.2 },
        "Unit": "Seconds",
    });
    pretty_json(&json!({ "Datapoints": vec![point; 5] }))
}

fn panel() -> String {
    lines("Time,p50,p99,requests\n", |index, _| {
        format!("{},12 ms,80 ms,{} req/s", START + index, 30 + index % 3)
    })
}

/// Encodes a histogram with three significant digits for a `.hlog` file. `counts` must already be
/// V2-encoded.
pub(super) fn hdr_histogram(counts: &[u8]) -> String {
    let mut encoder = ZlibEncoder::new(Vec::new(), Compression::fast());
    for field in [0x1c84_9313, counts.len() as u32, 0, 3] {
        encoder.write_all(&field.to_be_bytes()).unwrap();
    }
    for field in [1, 3_600_000_000, 1f64.to_bits()] {
        encoder.write_all(&field.to_be_bytes()).unwrap();
    }
    encoder.write_all(counts).unwrap();
    let packed = encoder.finish().unwrap();

    let header = [0x1c84_9314, packed.len() as u32].map(u32::to_be_bytes);
    STANDARD.encode([header.as_flattened(), &packed].concat())
}

/// Builds an HdrHistogram log with three tags and 5 s intervals. Each histogram has one sample per
/// millisecond from 0 to 49.
fn hdr_log() -> String {
    let histogram = hdr_histogram(&[2; 50]);
    lines("#[Histogram log format version 1.3]\n", |index, _| {
        let tag = ["read", "write", "get"][index % 3];
        format!("Tag={tag},{}.000,5.000,49.000,{histogram}", index / 3 * 5)
    })
}

fn hdr_percentiles() -> String {
    let header = "  Value  Percentile TotalCount 1/(1-Percentile)\n\n";
    let rows = lines(header, |index, _| {
        let rank = index + 1;
        format!("  {rank}.000 {:.6} {rank}0 1.00", rank as f64 / 100.0)
    });
    rows + "#[Mean    =  50.500, StdDeviation   =  28.866]\n"
}

fn aggregated_pgbench() -> String {
    lines("", |index, _| {
        format!("{} 100 5000000 0 10000 90000", START + 5 * index)
    })
}

fn mtr_json() -> String {
    let hub = |millis: u32| json!({ "host": "a", "Snt": 60, "Best": millis, "Avg": millis + 3 });
    let hubs = [hub(1), hub(9), hub(159)];
    pretty_json(&json!({ "report": { "mtr": { "dst": "sin.example" }, "hubs": hubs } }))
}

/// Builds the concatenated output of two `ping` runs.
fn pings() -> String {
    let mut text = String::new();
    for (host, millis, packets) in [("ams.example", 8, 20), ("sin.example", 160, 40)] {
        let _ = writeln!(text, "PING {host} (10.0.0.1) 56(84) bytes of data.");
        for number in 1..=packets {
            let _ = writeln!(
                text,
                "64 bytes from {host}: icmp_seq={number} ttl=61 time={millis}.{number} ms"
            );
        }
        let _ = writeln!(text, "\n--- {host} ping statistics ---");
        let _ = writeln!(text, "{packets} packets transmitted, {packets} received");
    }

    text
}

const YCSB: &str = "\
Loading workload...
[OVERALL], RunTime(ms), 100000
[OVERALL], Throughput(ops/sec), 100.0
[READ], Operations, 9800
[READ], AverageLatency(us), 15000.0
[READ], MinLatency(us), 2000
[READ], MaxLatency(us), 150000
[READ], 50thPercentileLatency(us), 12000
[READ], 99thPercentileLatency(us), 80000
[READ], Return=OK, 9800
[CLEANUP], Operations, 5
[UPDATE], Operations, 200
[UPDATE], AverageLatency(us), 35000.0
[UPDATE], 50thPercentileLatency(us), 30000
[UPDATE], 99thPercentileLatency(us), 90000
[UPDATE], Return=OK, 200
";

const REDIS: &str = r#""test","rps","avg_latency_ms","p50_latency_ms","p99_latency_ms"
"PING_INLINE","900","1.5","1","4"
"SET","300","6","5","19"
"GET","500","3","2","9"
"INCR","500","3","2","9"
"LPUSH","500","3","2","9"
"LPOP","500","3","2","9"
"#;

const WRK: &str = "\
Running 20s test @ http://h
  Thread Stats   Avg      Stdev     Max
  Latency Distribution
     50%   17.08ms
     99%  709.05ms
";

const MTR: &str = "\
Start: 2026-12-21T01:00:00+0000
HOST: vm        Loss%   Snt   Last   Avg  Best  Wrst StDev
  1.|-- 10.1.1.1  0.0%    60    1.0   1.0   0.9   1.2   0.1
  2.|-- 10.1.2.1  0.0%    60    4.0   4.0   3.9   4.2   0.1
        10.1.2.2
    |  `|-- 10.1.2.3
  3.|-- 10.1.3.1  0.0%    60    9.0   9.0   8.0   9.5   1.0
  4.|-- 10.1.4.1  0.0%    60  160.0 162.0 159.0 170.0   1.0
";

const FPING_SUMMARY: &str = "\
ams.example : xmt/rcv/%loss = 80/80/0%, min/avg/max = 7/8/9
iad.example : xmt/rcv/%loss = 80/80/0%, min/avg/max = 89/92/99
gru.example : xmt/rcv/%loss = 80/80/0%, min/avg/max = 199/202/210
nrt.example : xmt/rcv/%loss = 80/80/0%, min/avg/max = 229/232/240
sin.example : xmt/rcv/%loss = 80/80/0%, min/avg/max = 159/162/170
";

const LONG_MATRIX: &str = "\
from,to,rtt_ms
FRA,SIN,160
FRA,IAD,90
FRA,GRU,200
SIN,IAD,220
SIN,GRU,330
IAD,GRU,120
";

const WIDE_MATRIX: &str = "\
ms,FRA,SIN,IAD
FRA,1,160,90
SIN,161,1,220
IAD,91,221,1
";
