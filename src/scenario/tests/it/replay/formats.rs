//! Tests that traces from other tools either load or fail with a helpful message, and never lose
//! rows silently.

use indoc::{formatdoc, indoc};
use snapbox::{IntoData, str};

use edgelag_scenario::Scenario;
use edgelag_test_support::lab::{first_history, try_load};
use edgelag_test_support::snapshot::{Transcript, assert_text, stored};

/// Loads a scenario that replays `trace`. `options` extends the `trace` table, and `preamble` adds
/// top-level settings.
fn load(options: &str, trace: &str, preamble: &str) -> Result<Scenario, String> {
    let text = formatdoc! {r#"
        {preamble}
        trials = 1
        duration = "20s"
        [namespace.kv]
        keys = {{}}
        replicas = ["IAD"]
        replication.single = {{}}
        cache.edge.ttl = "60ms"
        [client.users]
        at = "SJC"
        namespace = "kv"
        trace = {{ file = "t.csv"{options} }}
    "#};
    try_load(&text, trace)
}

/// Returns the sorted `(start time in ms, kind, key ID)` tuples for the first trial.
fn replayed_ops(scenario: &Scenario) -> Vec<(u64, &'static str, u32)> {
    let history = first_history(&scenario.cases[0]);
    let records = history.records.iter();
    let mut ops: Vec<_> = records
        .map(|record| {
            (
                record.started_at.as_nanos() / 1_000_000,
                record.kind.name(),
                record.key.0,
            )
        })
        .collect();
    ops.sort_unstable();
    ops
}

/// Asserts that loading `trace` with `options` fails with the `expected` message.
#[track_caller]
fn assert_rejected(options: &str, trace: &str, expected: impl IntoData) {
    let error = load(options, trace, "").expect_err("it is no trace");
    assert_text(error, expected);
}

/// Rows in Twitter's cache trace format: time, key, key size, value size, client, operation, and
/// TTL.
const TWITTER: &str = indoc! {"
    0,a,47,96,12,get,0
    0,b,47,205,31,set,86400
    1,a,47,96,12,gets,0
"};

/// The loader must not mistake the first data row for a header.
#[test]
fn headerless_trace_requires_column_numbers() {
    let columns = "columns = { time = 1, key = 2, size = 4, operation = 6, ttl = 7 }";
    assert_rejected(
        "",
        TWITTER,
        str![[r#"
error: `t.csv`: it has no header; its first line is a row
  --> case.toml:12:9
   |
12 | trace = { file = "t.csv" }
   |         ^^^^^^^^^^^^^^^^^^
   |
   = help: set header = false and select columns by number: columns = { time = 1, key = 2, size = 4, operation = 6, ttl = 7 }

"#]],
    );
    assert_rejected(
        r#", columns = { time = "0", key = "a" }"#,
        TWITTER,
        str![[r#"
error: `t.csv`: it has no header; its first line is a row
  --> case.toml:12:9
   |
12 | trace = { file = "t.csv", columns = { time = "0", key = "a" } }
   |         ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^
   |
   = help: set header = false and select columns by number: columns = { time = 1, key = 2, size = 4, operation = 6, ttl = 7 }

"#]],
    );
    assert_rejected(
        ", header = false",
        TWITTER,
        str![[r#"
error: `t.csv`: it has no header
  --> case.toml:12:9
   |
12 | trace = { file = "t.csv", header = false }
   |         ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^
   |
   = help: use the column number: columns.time = 1

"#]],
    );
    assert_rejected(
        r#", header = false, columns.time = "0""#,
        TWITTER,
        str![[r#"
error: `t.csv`: it has no header, so column `0` cannot be found by name
  --> case.toml:12:9
   |
12 | trace = { file = "t.csv", header = false, columns.time = "0" }
   |         ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^
   |
   = help: use the column number: columns.time = 1

"#]],
    );
    assert_rejected(
        ", header = false, columns = { time = 1, key = 9 }",
        TWITTER,
        str![[r#"
error: `t.csv`: it has no column 9; its first line has 7 fields
  --> case.toml:12:9
   |
12 | trace = { file = "t.csv", header = false, columns = { time = 1, key = 9 } }
   |         ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^

"#]],
    );

    let scenario =
        load(&format!(", header = false, {columns}"), TWITTER, "").expect("all is given");
    assert_eq!(
        replayed_ops(&scenario),
        [(0, "read", 0), (0, "write", 1), (1_000, "read", 0)]
    );
    assert_eq!(
        scenario
            .warnings()
            .iter()
            .filter(|warning| warning.contains("t.csv"))
            .count(),
        0
    );
}

#[test]
fn duplicate_column_names() {
    let trace = "time,key,key,op\n1,a,b,get\n";
    assert_rejected(
        "",
        trace,
        str![[r#"
error: `t.csv`: it has two columns named `key`
  --> case.toml:12:9
   |
12 | trace = { file = "t.csv" }
   |         ^^^^^^^^^^^^^^^^^^
   |
   = help: use the column number: columns.key = 2 or 3

"#]],
    );
    let scenario = load(", columns.key = 3", trace, "").expect("the column is given");
    assert_eq!(replayed_ops(&scenario), [(0, "read", 0)]);
}

#[test]
fn rejects_non_csv_files() {
    assert_rejected(
        "",
        "{\"time\":1,\"key\":\"a\"}\n",
        str![[r#"
error: `t.csv`: it is JSON or NDJSON, not CSV
  --> case.toml:12:9
   |
12 | trace = { file = "t.csv" }
   |         ^^^^^^^^^^^^^^^^^^
   |
   = help: convert it to CSV, for example: jq -r '[.time, .key] | @csv'

"#]],
    );
    assert_rejected(
        "",
        "2026-01-01 00:00:10:123 10 sec: 1200 operations; 120 current ops/sec;\n",
        str![[r#"
error: `t.csv`: it is a YCSB report, not CSV; it contains no individual operations
  --> case.toml:12:9
   |
12 | trace = { file = "t.csv" }
   |         ^^^^^^^^^^^^^^^^^^
   |
   = help: to simulate the same workload, replace `trace` with mix.ycsb = "A"

"#]],
    );
    assert_rejected(
        "",
        "\u{7f}ELF\u{2}\u{1}\n",
        str![[r#"
error: `t.csv`: it is not CSV; its first line is not text
  --> case.toml:12:9
   |
12 | trace = { file = "t.csv" }
   |         ^^^^^^^^^^^^^^^^^^

"#]],
    );
}

/// Epoch milliseconds require `unit = "ms"`, while RFC 3339 timestamps load as is. The last two
/// timestamps fall 1.25 s and 2 s after the first.
#[test]
fn parses_epoch_millis_and_dates() {
    let millis = "time,key\n1604038471123,a\n1604038471323,b\n";
    assert_rejected(
        "",
        millis,
        str![[r#"
error: all 2 rows of `t.csv` cannot be replayed
  --> case.toml:12:9
   |
12 | trace = { file = "t.csv" }
   |         ^^^^^^^^^^^^^^^^^^
   |
   = help: t.csv:2: `1604038471123` is not a time in s; it may be in ms; set unit = "ms"
   = help: t.csv:3: `1604038471323` is not a time in s; it may be in ms; set unit = "ms"

"#]],
    );

    let scenario = load(r#", unit = "ms""#, millis, "").expect("the unit is given");
    assert_eq!(replayed_ops(&scenario), [(0, "read", 0), (200, "read", 1)]);
    let dates = indoc! {"
        time,key,op
        2024-05-01T00:00:00Z,a,get
        2024-05-01T00:00:01.250Z,b,get
        2024-05-01T02:00:02+02:00,a,put
    "};
    let scenario = load("", dates, "").expect("dates are times");

    assert_eq!(
        replayed_ops(&scenario),
        [(0, "read", 0), (1_250, "read", 1), (2_000, "write", 0)]
    );
}

/// `skip_bad_rows` drops malformed rows but still rejects an unsorted trace, because the loader
/// can't tell which of two out-of-order timestamps is wrong.
#[test]
fn bad_rows_and_unsorted_files() {
    let trace = "time,key\n1,a\n2,b\n5,\n6,f\n";
    assert_rejected(
        "",
        trace,
        str![[r#"
error: `t.csv` has 1 row that cannot be replayed
  --> case.toml:12:9
   |
12 | trace = { file = "t.csv" }
   |         ^^^^^^^^^^^^^^^^^^
   |
   = help: t.csv:4: it has no key
   = help: fix them, or skip them with --skip-bad-rows (skip_bad_rows = true)

"#]],
    );

    let scenario = load("", trace, "skip_bad_rows = true").expect("the other rows are valid");
    assert_eq!(
        replayed_ops(&scenario),
        [(0, "read", 0), (1_000, "read", 1), (5_000, "read", 2)]
    );

    let error = load(
        "",
        "time,key\n1,a\n15,x\n3,c\n4,d\n",
        "skip_bad_rows = true",
    );
    let error = error.expect_err("it is not sorted");
    assert_text(
        &error,
        str![[r#"
error: `t.csv` is not sorted by time: line 4 is earlier than the one before
  --> case.toml:12:9
   |
12 | trace = { file = "t.csv" }
   |         ^^^^^^^^^^^^^^^^^^
   |
   = help: sort it, for example: sort -t, -k1,1 -n t.csv

"#]],
    );
}

/// The key count comes from the trace unless the scenario specifies a larger one.
#[test]
fn infers_key_count_from_trace() {
    let scenario = load("", "time,key\n1,a\n2,b\n3,a\n", "").expect("the trace names its keys");
    assert_eq!(scenario.cases[0].namespaces[0].catalog.count(), 2);

    let mut messages = Transcript::default();
    for keys in ["keys = {}\n", ""] {
        let text = formatdoc! {r#"
            duration = "20s"
            [namespace.kv]
            {keys}replicas = ["IAD"]
            replication.single = {{}}
            [client.users]
            at = "SJC"
            namespace = "kv"
        "#};

        let load = |clients: &str| try_load(&format!("{text}{clients}"), "time,key\n1,a\n2,b\n");
        let error =
            load("arrivals.poisson = \"1/s\"\n").expect_err("the number of keys is unknown");
        messages.add(keys, error);
        let scenario =
            load("trace.file = \"t.csv\"\n").expect("the trace determines the number of keys");
        assert_eq!(scenario.cases[0].namespaces[0].catalog.count(), 2);
    }

    messages.assert_eq(stored("replay/formats/keys_are_counted_in_the_trace"));
}
