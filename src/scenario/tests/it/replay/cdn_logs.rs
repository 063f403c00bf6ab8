//! Tests replaying CloudFront and Cloudflare logs as traces. The logs are synthetic but follow the
//! documented formats, and the expected operations were derived by hand.

use indoc::formatdoc;

use edgelag_scenario::Scenario;
use edgelag_test_support::lab::{first_history, try_load};

fn load(log: &str, top_level: &str, trace_options: &str) -> Result<Scenario, String> {
    let text = formatdoc! {"
        {top_level}
        trials = 1
        duration = '1h'
        [namespace.kv]
        replicas = ['IAD']
        replication.single = {{}}
        cache.edge.ttl = '60s'
        [client.users]
        at = ['LAX', 'SEA']
        namespace = 'kv'
        trace = {{ file = 't.csv'{trace_options} }}
    "};
    try_load(&text, log)
}

/// Replays `log` and returns its operations in time order, each formatted as
/// `milliseconds location kind key`.
fn replay(log: &str) -> Vec<String> {
    let scenario = load(log, "", "").unwrap();
    let case = &scenario.cases[0];
    let keys = &case.client_groups[0].trace.as_ref().unwrap().keys;
    let history = first_history(case);

    let mut operations = Vec::new();
    for record in &history.records {
        operations.push(format!(
            "{} {} {} {}",
            record.started_at.as_nanos() / 1_000_000,
            case.locations[record.location].name,
            record.kind.name(),
            keys.name_lossy(record.key).unwrap()
        ));
    }
    operations
}

const CLOUDFRONT_HEADER: &str = "#Version: 1.0\n#Fields: date time x-edge-location sc-bytes c-ip \
    cs-method cs(Host) cs-uri-stem sc-status cs(Referer) cs(User-Agent) cs-uri-query cs(Cookie) \
    x-edge-result-type x-edge-request-id x-host-header cs-protocol cs-bytes time-taken\n";

fn cloudfront_line(second: u32, pop: &str, method: &str, path: &str) -> String {
    format!(
        "2026-01-05\t10:00:{second:02}\t{pop}\t400\t192.0.2.1\t{method}\tcdn.example\t{path}\t200\t\
         -\tcurl\t-\t-\tMiss\tx\tcdn.example\thttps\t20\t0.1\n"
    )
}

fn cloudflare_line(time: &str, colo: &str, uri: &str) -> String {
    format!(
        "{{\"CacheCacheStatus\":\"hit\",\"ClientRequestHost\":\"a.example\",\
         \"ClientRequestMethod\":\"GET\",\"ClientRequestURI\":\"{uri}\",\
         \"EdgeColoCode\":\"{colo}\",\"EdgeStartTimestamp\":{time},\"Cookies\":{{}}}}\n"
    )
}

/// Only the first read of a key at each location misses, so three of the six reads reach the
/// origin.
#[test]
fn cloudfront_log_preserves_locations() {
    let mut log = CLOUDFRONT_HEADER.to_owned();
    let requests = [
        ("LAX1", "/a"),
        ("LAX1", "/a"),
        ("SEA19-C1", "/a"),
        ("SEA19-C2", "/b"),
        ("LAX1", "/a"),
        ("SEA19-C1", "/a"),
    ];
    for (second, (pop, path)) in (0..).zip(requests) {
        log += &cloudfront_line(second, pop, "GET", path);
    }

    let expected = [
        "0 LAX read /a",
        "1000 LAX read /a",
        "2000 SEA read /a",
        "3000 SEA read /b",
        "4000 LAX read /a",
        "5000 SEA read /a",
    ];
    assert_eq!(replay(&log), expected);

    let scenario = load(&log, "start = 'cold'", "").unwrap();
    let result = &edgelag_test_support::lab::run_all(&scenario)[0];
    assert_eq!(result.origin_fraction().value, 0.5);
}

/// Concatenated logs must replay in time order, even if the field list changes between files.
/// CloudFront delivers a separate log file for each edge server.
#[test]
fn concatenated_cloudfront_logs_are_sorted() {
    let log = [
        CLOUDFRONT_HEADER,
        &cloudfront_line(5, "LAX50-P3", "HEAD", "/a"),
        &cloudfront_line(3, "LAX50-P3", "PUT", "/a"),
        "#Version: 1.0\r\n#Fields: cs-uri-stem x-edge-location time date\r\n",
        "/b\tSEA4\t10:00:04\t2026-01-05\r\n",
    ];
    let expected = ["0 LAX write /a", "1000 SEA read /b", "2000 LAX read /a"];
    assert_eq!(replay(&log.concat()), expected);
}

/// RFC 3339 timestamps and Unix seconds, milliseconds, and nanoseconds must all replay identically.
/// Unix time 1767607200 is 2026-01-05T10:00:00Z (verified with `date`).
#[test]
fn parses_all_cloudflare_timestamp_formats() {
    for [earlier, later] in [
        ["\"2026-01-05T10:00:00Z\"", "\"2026-01-05T10:00:02Z\""],
        ["1767607200", "1767607202"],
        ["1767607200000", "1767607202000"],
        ["1767607200000000000", "1767607202000000000"],
        ["\"2026-01-05T10:00:00Z\"", "1767607202"],
    ] {
        let log = cloudflare_line(later, "SEA", "/a?v=2") + &cloudflare_line(earlier, "LAX", "/a");
        let expected = ["0 LAX read a.example/a", "2000 SEA read a.example/a?v=2"];
        assert_eq!(replay(&log), expected, "{log}");
    }

    let minimal_entry = r#"{"EdgeStartTimestamp":1767607200,"ClientRequestPath":"/a"}"#;
    assert!(replay(minimal_entry)[0].ends_with(" read /a"));
}

#[test]
fn csv_accepts_pop_codes_as_locations() {
    let expected = ["0 LAX read a", "1000 SEA read a"];
    assert_eq!(
        replay("time,key,location\n0,a,LAX1\n1,a,SEA19-C1\n"),
        expected
    );
}

#[test]
fn rejects_invalid_logs() {
    let cloudfront = |line: String| {
        format!(
            "{CLOUDFRONT_HEADER}{}{line}",
            cloudfront_line(0, "LAX1", "GET", "/a")
        )
    };
    let cloudflare = |line: &str| cloudflare_line("1767607200", "LAX", "/a") + line;

    for (log, expected) in [
        (
            cloudfront(cloudfront_line(1, "FRA56-P1", "GET", "/a")),
            "t.csv:4: `FRA` is not a client location; the client locations are `LAX`, `SEA`",
        ),
        (
            cloudfront(cloudfront_line(1, "LAX1", "G3T", "/a")),
            "t.csv:4: `G3T` is not a read or write method",
        ),
        (
            cloudfront(cloudfront_line(77, "LAX1", "GET", "/a")),
            "t.csv:4: `2026-01-05 10:00:77` is not a date and time",
        ),
        (
            cloudfront("2026-01-05\t10:00:01\n".to_owned()),
            "t.csv:4: it does not have the 19 tab-separated fields listed in `#Fields`",
        ),
        (
            "#Fields: date time\n".to_owned(),
            "its `#Fields` line lacks `cs-uri-stem`",
        ),
        (
            "#Version: 1.0\n".to_owned(),
            "it has no `#Fields` line after `#Version`",
        ),
        (
            cloudflare("{\"Edge"),
            "t.csv:2: it is not a Cloudflare log entry",
        ),
        (
            cloudflare(&cloudflare_line("7", "LAX", "/a")),
            "t.csv:2: `7` is not a time",
        ),
        (
            cloudflare(r#"{"EdgeStartTimestamp":1767607200}"#),
            "t.csv:2: it has neither `ClientRequestURI` nor `ClientRequestPath`",
        ),
    ] {
        let error = load(&log, "", "").expect_err(&log);
        assert!(error.contains(expected), "{error}");
    }

    let error = load(&cloudflare(""), "", ", columns.key = 'id'").unwrap_err();
    assert!(error.contains("remove `columns` and `header`"), "{error}");
}

/// Truncates every tenth line, trying each possible length. Every line must be either replayed or
/// counted as bad.
#[test]
#[ignore = "slow"]
fn corrupt_log_accounts_for_every_line() {
    let cloudfront = (0..50).map(|second| cloudfront_line(second, "LAX1", "GET", "/a"));
    let cloudflare =
        (0..50).map(|second| cloudflare_line(&(1_767_607_200 + second).to_string(), "LAX", "/a"));

    for (header, lines) in [
        (CLOUDFRONT_HEADER, cloudfront.collect::<Vec<_>>()),
        ("", cloudflare.collect()),
    ] {
        for length in 1..lines[0].len() - 1 {
            let mut log = header.to_owned();
            for (index, line) in lines.iter().enumerate() {
                let text = if index % 10 == 9 {
                    &line[..length]
                } else {
                    line.trim_end()
                };
                log += &format!("{text}\n");
            }

            let scenario = load(&log, "skip_bad_rows = true", "").unwrap();
            let counts = &scenario.cases[0].client_groups[0]
                .trace
                .as_ref()
                .unwrap()
                .counts;
            assert_eq!(counts.rows + counts.invalid, 50, "{log}");
            assert!(counts.invalid <= 5, "{log}");
        }
    }
}

#[test]
fn other_methods_are_counted_and_skipped() {
    let log = [
        CLOUDFRONT_HEADER,
        &cloudfront_line(0, "LAX1", "GET", "/a"),
        &cloudfront_line(1, "LAX1", "OPTIONS", "/a"),
        &cloudfront_line(2, "LAX1", "PUT", "/a"),
    ]
    .concat();
    assert_eq!(replay(&log), ["0 LAX read /a", "2000 LAX write /a"]);

    let scenario = load(&log, "", "").unwrap();
    let trace = scenario.cases[0].client_groups[0].trace.as_ref().unwrap();
    assert_eq!(trace.counts.other_methods, 1);
}
