//! One reader for each format. A reader returns `None` if the file has another one.

use crate::{Input, Measured};

mod access_log;
mod curl;
mod dashboard;
mod hdr;
mod hey;
mod k6;
mod matrix;
mod otlp_metrics;
mod otlp_spans;
mod pgbench;
mod ping;
mod prometheus;
mod redis_benchmark;
mod wrk;
mod ycsb;

type Reader = fn(&Input) -> Option<Measured>;

/// Names and readers. A reader whose format has few features of its own stands after the others.
const FORMATS: &[(&str, Reader)] = &[
    ("Prometheus query", prometheus::read),
    ("OpenTelemetry traces", otlp_spans::read),
    ("OpenTelemetry metrics", otlp_metrics::read),
    ("k6", k6::read),
    ("CloudWatch", dashboard::cloudwatch),
    ("mtr", ping::mtr),
    ("HdrHistogram percentiles", hdr::percentiles),
    ("HdrHistogram log", hdr::log),
    ("wrk", wrk::read),
    ("YCSB", ycsb::read),
    ("ping", ping::ping),
    ("fping", ping::fping),
    ("access log", access_log::read),
    ("pgbench log", pgbench::read),
    ("hey", hey::read),
    ("redis-benchmark", redis_benchmark::read),
    ("curl -w", curl::read),
    ("matrix of round trips", matrix::read),
    ("dashboard table", dashboard::read),
];

/// Reads a file in any known format.
pub(crate) fn read(input: &Input) -> Result<Measured, String> {
    let found = FORMATS.iter().find_map(|(format, read)| {
        Some(Measured {
            format,
            ..read(input)?
        })
    });
    found.ok_or_else(|| {
        let names: Vec<&str> = FORMATS.iter().map(|(name, _)| *name).collect();
        format!(
            "unknown format\n  = help: known formats are {}",
            names.join(", ")
        )
    })
}
