//! Detects and parses measurement file formats.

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
use crate::text::json;

/// Supported formats in detection order. The first match wins, so the least distinctive formats go
/// last.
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

/// Detects a file's format from its contents.
pub(crate) fn recognize(text: &str) -> Result<&'static Format, FormatError> {
    if text.trim().is_empty() {
        return Err(FormatError::Empty);
    }

    let format = FORMATS.iter().find(|format| (format.recognizes)(text));
    format.ok_or_else(|| unrecognized(text))
}

fn unrecognized(text: &str) -> FormatError {
    const PROMETHEUS_EXPORT: &str = "query the histogram's buckets over time: \
                                     curl HOST:9090/api/v1/query -d 'query=NAME_bucket[1h]'";

    if text.contains("# TYPE ") || text.contains("_bucket{") {
        FormatError::WrongExport {
            found: "a single Prometheus scrape",
            export: PROMETHEUS_EXPORT,
        }
    } else if json::has_key(text, "errorType") {
        FormatError::WrongExport {
            found: "a failed Prometheus query",
            export: PROMETHEUS_EXPORT,
        }
    } else if text.contains("http_req_duration") {
        FormatError::WrongExport {
            found: "a k6 summary",
            export: "export each request: k6 run --out json=requests.json SCRIPT",
        }
    } else {
        FormatError::UnknownFormat {
            known: FORMATS.iter().map(|format| format.name).collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::file::MeasurementFile;
    use crate::measurements::ReadPurpose;

    #[test]
    fn wrong_export_names_the_right_one() {
        for (text, help) in [
            ("# TYPE latency histogram", "NAME_bucket[1h]"),
            (
                r#"{"status":"error","errorType":"bad_data"}"#,
                "NAME_bucket[1h]",
            ),
            (
                r#"{"data":{"resultType":"scalar","result":[1,"2"]}}"#,
                "NAME_bucket[1h]",
            ),
            ("http_req_duration...: avg=5ms", "k6 run --out json"),
        ] {
            let result = MeasurementFile::read("file", text.as_bytes(), ReadPurpose::Calibration);
            let error = result.unwrap_err().to_string();
            assert!(error.contains(help), "{error}");
        }
    }
}
