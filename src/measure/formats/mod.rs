//! The formats that edgelag reads. Each declares the lines or documents of its files as types.

mod access_log;
mod cloudflare;
mod cloudfront;
mod curl;
mod dashboard;
mod fping;
mod hdr;
mod hey;
mod k6;
mod matrix;
mod mtr;
mod otlp;
mod pgbench;
mod ping;
mod probes;
mod prometheus;
mod redis_benchmark;
mod wrk;
mod ycsb;

use crate::error::FormatError;
use crate::parsed_file::Format;

/// A format with few features of its own stands after the others.
const FORMATS: &[Format] = &[
    prometheus::FORMAT,
    otlp::spans::FORMAT,
    otlp::metrics::FORMAT,
    cloudflare::FORMAT,
    cloudfront::FORMAT,
    k6::FORMAT,
    dashboard::cloudwatch::FORMAT,
    access_log::FORMAT,
    mtr::FORMAT,
    hdr::percentiles::FORMAT,
    hdr::log::FORMAT,
    wrk::FORMAT,
    ycsb::FORMAT,
    ping::FORMAT,
    hey::FORMAT,
    redis_benchmark::FORMAT,
    curl::FORMAT,
    fping::FORMAT,
    pgbench::FORMAT,
    matrix::FORMAT,
    dashboard::table::FORMAT,
];

/// The format that the content of a file shows.
pub(crate) fn recognize(text: &str) -> Result<&'static Format, FormatError> {
    if text.trim().is_empty() {
        return Err(FormatError::Empty);
    }

    let format = FORMATS.iter().find(|format| (format.recognizes)(text));
    format.ok_or_else(|| FormatError::UnknownFormat {
        known: FORMATS.iter().map(|format| format.name).collect(),
    })
}
