//! Tests calibration against files crafted to exhaust resources or corrupt the output.

use super::specimens::hdr_histogram;
use super::{calibrate, try_calibrate};

/// Checks that decompression bombs are rejected. Each one-byte bucket count expands to 16 bytes in
/// memory, so loading any of these files would take at least 1 GiB.
#[test]
#[ignore = "slow"]
fn small_histogram_log_cannot_exhaust_memory() {
    for (intervals, buckets, reason) in [
        (1, 1 << 26, "too large when decompressed"),
        (64, 1 << 20, "too many buckets"),
        (4000, 20_000, "too large when decompressed"),
    ] {
        let histogram = hdr_histogram(&vec![2; buckets]);
        let text: String = (0..intervals)
            .map(|start| format!("{start}.0,1.0,1.0,{histogram}\n"))
            .collect();

        let error = try_calibrate("big.hlog", &text).unwrap_err().to_string();
        assert!(error.contains(reason), "{error}");
    }
}

/// Checks that invisible characters in location names become underscores. The `calibrate` helper
/// also checks that the fragment loads in a scenario.
#[test]
fn sanitizes_invisible_characters_in_names() {
    for hidden in ['\u{202e}', '\u{200b}', '\u{1b}', '\u{7f}', '\u{e0041}'] {
        let name = format!("a{hidden}b");
        for text in [
            format!("{name} : 1.5 2.5\n"),
            format!("PING {name} (10.0.0.1)\n64 bytes from a: ttl=61 time=8 ms\n"),
            format!("from,to,rtt_ms\n{name},SIN,5\n"),
            format!("location,p50_ms,p99_ms,rps\n{name},12,80,5\n"),
        ] {
            let result = calibrate(&name, &text);
            assert!(!result.contains(hidden), "{result}");
            assert!(result.contains("own.a_b = {}"), "{result}");
        }
    }
}

#[test]
fn wrong_export_names_the_right_one() {
    for (text, export) in [
        (
            r#"{"metrics":{"http_req_duration":{"med":10}}}"#,
            "--out json",
        ),
        ("http_req_duration......: avg=12ms med=10ms", "--out json"),
        (
            "# TYPE get histogram\nget_bucket{le=\"1\"} 3",
            "/api/v1/query",
        ),
    ] {
        let result = try_calibrate("export", text).err().unwrap().to_string();
        assert!(result.contains(export), "{result}");
    }
}
