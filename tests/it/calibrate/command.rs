//! Tests how `calibrate` handles input files and options.

use std::io::Write;
use std::ops::Range;

use flate2::Compression;
use flate2::write::GzEncoder;
use indoc::indoc;

use edgelag_test_support::measurement_files::{line, log, samples};
use edgelag_test_support::phrases::assert_contains_all;
use edgelag_test_support::snapshot::{Transcript, assert_text, stored};

use crate::edgelag::TestDir;

#[test]
fn keeps_mapped_location_among_many_unmapped_clients() {
    let strays: String = (0..30)
        .map(|index| line(&format!("10.0.1.{index}"), 21, index * 6, "0.010"))
        .collect();
    let dir = TestDir::empty().file("log", log() + &strays);
    let output = dir
        .edgelag("calibrate log --location 10.0.0.1=FRA")
        .run()
        .exits(0);

    assert_contains_all(
        &output.stdout(),
        &["[client.FRA]", "\"10/s\"", "\"0.15/s\""],
    );
    assert_contains_all(&output.stderr(), &["30 senders without a location"]);
}

/// Generates an access log that covers `seconds`, with one request per second for each of 10 keys.
fn log_segment(address: &str, seconds: Range<usize>) -> String {
    (10 * seconds.start..10 * seconds.end)
        .map(|index| {
            line(address, 21, index / 10, "0.010").replace("/k", &format!("/{}", index % 10))
        })
        .collect()
}

/// Runs `calibrate` on logs `a` and `b`, in both orders, and asserts that the output contains every
/// string in `expected`.
#[track_caller]
fn assert_merged(a: &str, b: &str, expected: &[&str]) {
    let dir = TestDir::empty().file("a", a).file("b", b);
    for files in ["a b", "b a"] {
        let output = dir.edgelag(&format!("calibrate {files}")).run().exits(0);
        assert_contains_all(&output.stdout(), expected);
    }
}

#[test]
#[ignore = "slow"]
fn merges_log_segments() {
    let part = |seconds| log_segment("10.0.0.1", seconds);
    let whole = "\"10/s\"    # 2000 requests in 200 s";

    assert_merged(&part(0..100), &part(100..200), &[whole]);
    assert_merged(&part(0..100), &part(900..1000), &[whole, "1 gap"]);
}

#[test]
#[ignore = "slow"]
fn deduplicates_overlapping_segments() {
    let part = |seconds| log_segment("10.0.0.1", seconds);
    let whole = "\"10/s\"    # 2000 requests in 200 s";

    for (a, b, duplicates) in [
        (0..200, 0..200, "2000 requests of"),
        (0..200, 50..100, "500 requests of"),
        (0..150, 100..200, "500 requests of"),
        (0..110, 100..200, "100 requests of"),
    ] {
        assert_merged(&part(a), &part(b), &[whole, duplicates, "count once"]);
    }
}

/// Two servers each log an identical request for key 0 every second. Merging the logs must keep
/// both requests.
#[test]
fn identical_requests_on_two_servers_count_twice() {
    let one = log_segment("10.0.0.1", 0..200);
    let other = one.replace("GET /", "GET /b").replace("/b0", "/0");
    assert_merged(&one, &other, &["\"20/s\"    # 4000 requests in 200 s"]);
}

#[test]
fn decompresses_gzip_input() {
    let (_, text) = &samples()[0];
    let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
    encoder.write_all(text.as_bytes()).unwrap();
    let dir = TestDir::empty()
        .file("k6", text)
        .file("k6.gz", encoder.finish().unwrap());

    let plain = dir.edgelag("calibrate k6").run().exits(0).stdout();
    let unpacked = dir.edgelag("calibrate k6.gz").run().exits(0).stdout();
    assert_eq!(unpacked.replace("k6.gz", "k6"), plain);
}

#[test]
fn rejects_unrecognized_files() {
    let dir = TestDir::empty()
        .file("empty", "")
        .file("noise", [0xFF, 0, 7, 200].repeat(99))
        .file("text", "Dear Sir\n");

    let mut messages = Transcript::default();
    for name in ["empty", "noise", "text", "none", "."] {
        dir.edgelag(&format!("calibrate {name} -o out.toml"))
            .run()
            .exits(2)
            .no_stdout()
            .add_stderr_to(&mut messages, name);
    }
    messages.assert_eq(stored("calibrate/other_files_are_refused"));

    assert!(!dir.join("out.toml").exists());
}

/// The log covers 100 s. One address sends 3 requests/s, a third of them writes, and another sends
/// 1 request/s. Every key appears four times, so popularity is uniform.
#[test]
fn infers_per_location_traffic_and_keys_from_log() {
    let mut log = String::new();
    for request in 0..400 {
        let address = if request % 4 == 0 {
            "10.0.0.2"
        } else {
            "10.0.0.1"
        };
        let method = if request % 4 == 1 { "PUT" } else { "GET" };
        let second = request / 4;
        let date = format!("01/Jan/2026:00:{:02}:{:02} +0000", second / 60, second % 60);
        let key = request % 100;
        log += &format!("{address} - - [{date}] \"{method} /{key} HTTP/1.1\" 200 512\n");
    }

    let dir = TestDir::empty().file("access.log", log);
    let text = dir
        .edgelag("calibrate access.log --location 10.0.0.1=FRA")
        .run()
        .exits(0)
        .stdout();

    for expected in [
        "this log has no times",
        indoc! {r#"
            [client.FRA]
            at = "FRA"
            namespace = "store"
            arrivals.poisson = "3/s"    # 300 requests in 100 s"#},
        "mix = { read = 0.667, write = 0.333 }",
        r#"at = "world""#,
        "count = 100",
        r#"size = "512B""#,
    ] {
        assert!(text.contains(expected), "no {expected}\n{text}");
    }

    assert_text(
        text,
        stored("calibrate/logs_have_traffic_by_location_and_keys"),
    );
}

/// A dashboard export with 300 reads takes precedence over a log with 100, regardless of argument
/// order. The command must also create the missing output directory.
#[test]
fn service_times_come_from_largest_sample() {
    let log =
        "10.0.0.1 - - [21/Dec/2026:08:40:09 +0530] \"GET /a HTTP/1.1\" 200 512 \"-\" \"a\" 0.016\n";
    let summary = "operation,count,p50_ms,p90_ms\nread,300,13,20\n";
    let dir = TestDir::empty()
        .file("access.log", log.repeat(100))
        .file("many.csv", summary);

    for files in ["access.log many.csv", "many.csv access.log"] {
        dir.edgelag(&format!("calibrate {files} -o a/b/out.toml --force"))
            .run()
            .exits(0);
        let text = dir.text("a/b/out.toml");
        assert!(text.contains(r#"service.read = { p50 = "13ms""#), "{text}");
        assert!(
            text.contains("# not used: access.log, reads, 100 samples: least 16ms"),
            "{text}"
        );
    }
}

/// Guards against quadratic behavior in the host count, which would take minutes. The CPU limit is
/// only a timeout.
#[test]
#[ignore = "slow"]
fn fping_input_scales_to_many_hosts() {
    const HOSTS: usize = 40_000;

    let text: String = (0..HOSTS)
        .map(|host| format!("h{host}.example : [0], 64 bytes, 1.5 ms (1.5 avg, 0% loss)\n"))
        .collect();
    let dir = TestDir::empty().file("fping.txt", text);
    let output = dir.edgelag("calibrate fping.txt").cpu_limit(60).run();

    assert_eq!(
        output.exits(0).stdout().matches(r#"= "1.5ms""#).count(),
        HOSTS
    );
}

/// Calibration and replay must both find 1 read/s and seven keys. One visitor sends 10% of reads.
#[test]
fn calibrates_and_replays_plain_access_log() {
    let mut log = String::new();
    for second in 0..400 {
        let visitor = if second % 10 == 0 { 1 } else { second % 200 };
        let time = format!("10:{:02}:{:02}", second / 60, second % 60);
        let request = format!("GET /p{} HTTP/1.1", second % 7);
        log += &format!("192.0.2.{visitor} - - [05/Jan/2026:{time} +0000] \"{request}\" 200 500\n");
    }

    let store = "trials = 2\nnamespace.store.replicas = ['FRA']";
    let dir = TestDir::empty()
        .file("access.log", &log)
        .file(
            "fitted.toml",
            format!("extends = 'm.toml'\nduration = '60s'\n{store}"),
        )
        .file(
            "replayed.toml",
            format!("{store}\nclient.users = {{ at = 'FRA', trace.file = 'access.log' }}"),
        );

    dir.edgelag("calibrate access.log -o m.toml").run().exits(0);
    for file in ["fitted.toml", "replayed.toml"] {
        let output = dir.edgelag(&format!("run {file}")).run().exits(0);
        assert_contains_all(&output.stdout(), &["1 read/s", "7 keys"]);
    }
}
