//! Tests for replaying recorded traces as client traffic.

mod cdn_logs;
mod formats;
mod layers;
mod seconds;

use std::io::Write;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use flate2::Compression;
use flate2::write::GzEncoder;
use indoc::indoc;
use snapbox::str;

use edgelag_base::SourceFile;
use edgelag_scenario::{self as scenario, Scenario};
use edgelag_sim::{History, Record, record_trial};
use edgelag_test_support::fixtures::traces::{TRACE, stale_reads, world};
use edgelag_test_support::lab::{first_history, load, load_with_file, try_load};
use edgelag_test_support::repository::root;
use edgelag_test_support::scenario_text::with_clients_at;
use edgelag_test_support::snapshot::{Transcript, assert_text, stored};

const ONE_ROW: &str = "time,location,key\n1,FRA,a\n";

fn history(scenario: &Scenario) -> History {
    first_history(&scenario.cases[0])
}

/// Runs the first trial and formats its operations as a string, so that runs can be compared.
fn dump_records(scenario: &Scenario) -> String {
    format!("{:?}", history(scenario).records)
}

fn location<'s>(scenario: &'s Scenario, record: &Record) -> &'s str {
    &scenario.cases[0].locations[record.location].name
}

/// Exports a trial's history as a CSV trace.
fn export_trace(scenario: &Scenario, history: &History) -> String {
    let mut csv = "time,location,operation,key\n".to_owned();
    for record in &history.records {
        let location = location(scenario, record);
        let nanos = record.started_at.as_nanos();
        let seconds = format!("{}.{:09}", nanos / 1_000_000_000, nanos % 1_000_000_000);
        let op = record.kind.name();
        csv += &format!("{seconds},{location},{op},number {}\n", record.key.0);
    }
    csv
}

/// The trace captures all of the run's randomness. Every replayed operation should therefore match
/// the original in start time, end time, location, version, staleness, and staleness cause.
#[test]
fn replaying_history_reproduces_run() {
    let clients = "arrivals.poisson = \"90/s\"\nmix = { read = 0.9, write = 0.08, delete = 0.02 }";
    // Give every location a local replica, because ties between equidistant replicas are broken at
    // random.
    let with_replicas = |clients| world(clients).replace("\"IAD\"]", "\"SIN\", \"SJC\"]");
    let synthetic = load(&with_replicas(clients));
    let before = history(&synthetic);
    let trace = export_trace(&synthetic, &before);
    let replayed = load_with_file(
        &with_replicas(r#"trace = { file = "t.csv", start = "0" }"#),
        &trace,
    );
    let after = history(&replayed);

    let stale = stale_reads(&before);
    assert!(
        before.records.len() > 8_000 && stale > 100,
        "{} operations, {stale} stale",
        before.records.len()
    );
    assert_eq!(before.records.len(), after.records.len());

    for (original, replay) in before.records.iter().zip(&after.records) {
        assert_eq!(location(&synthetic, original), location(&replayed, replay));
        assert_eq!(original.kind, replay.kind);
        assert_eq!(original.started_at, replay.started_at);
        assert_eq!(original.state, replay.state);
        assert_eq!(original.measured, replay.measured);
    }
}

/// An operation started by a trace row.
#[derive(Debug, PartialEq)]
struct ReplayedOp<'s> {
    nanos: u64,
    location: &'s str,
    op: &'static str,
    key: u32,
}

fn replayed_ops(scenario: &Scenario) -> Vec<ReplayedOp<'_>> {
    history(scenario)
        .records
        .iter()
        .map(|record| ReplayedOp {
            nanos: record.started_at.as_nanos(),
            location: location(scenario, record),
            op: record.kind.name(),
            key: record.key.0,
        })
        .collect()
}

/// Covers column mapping, millisecond timestamps, a start time, operation aliases, quoting, a byte
/// order mark, and CRLF line endings. Keys are numbered in order of first appearance after the
/// start time, and rows with equal timestamps stay in file order. The expected values were derived
/// by hand.
#[test]
fn parses_configured_format() {
    let trace = "\u{feff}op, when ,where,\"the key\",rest\r\nget,900,FRA,early,\r\n\
                 GET,1000,FRA,\"a, b\",x\r\nset,1001,SIN,b,\r\n\r\n\
                 del,1001,SIN,\"a, b\",\"y\"\r\nget,1001,SJC,c,\r\nget,119000,FRA,late,";
    let text = world(indoc! {r#"
        [client.users.trace]
        file = "t.csv"
        unit = "ms"
        start = "1000"
        columns = { time = "when", location = "where", operation = "op", key = "the key" }
    "#});
    let scenario = load_with_file(&text, trace);

    let expected = [
        (0, "FRA", "read", 0),
        (1_000_000, "SIN", "write", 1),
        (1_000_000, "SIN", "delete", 0),
        (1_000_000, "SJC", "read", 2),
    ]
    .map(|(nanos, location, op, key)| ReplayedOp {
        nanos,
        location,
        op,
        key,
    });
    assert_eq!(replayed_ops(&scenario), expected);

    // The last row falls at 118 s, after the trial ends.
    let warnings = scenario.warnings().join("\n");
    assert!(
        warnings.contains("clients `users` replay 4 of the 6 rows of `t.csv`: 1 is before"),
        "{warnings}"
    );
    assert!(
        warnings.contains("1 is after the end of the trial"),
        "{warnings}"
    );
    assert_text(
        &warnings,
        str![[r#"
one trial gives no confidence intervals; set `trials` to 2 or more
clients `users` replay 4 of the 6 rows of `t.csv`: 1 is before the start of a trial, 1 is after the end of the trial
the column `rest` of `t.csv` is ignored
"#]],
    );
}

/// With no location column, locations are drawn from the 3:1 weights in `at`. With no operation
/// column, every row is a read. The trial starts at the first row's timestamp.
#[test]
fn missing_columns_use_defaults() {
    let mut trace = "time,key\n".to_owned();
    for row in 0..8_000 {
        trace += &format!("{},k{}\n", 5_000.0 + f64::from(row) / 100.0, row % 7);
    }

    let text = with_clients_at(
        &world("trace.file = \"t.csv\""),
        "{ FRA = 3, SIN = 1, SJC = 0 }",
    );
    let scenario = load_with_file(&text, &trace);
    let ops = replayed_ops(&scenario);
    assert_eq!(ops.len(), 8_000);
    assert_eq!(ops[0].nanos, 0);
    assert!(
        ops.iter()
            .all(|row| row.op == "read" && row.location != "SJC")
    );

    let in_frankfurt = ops.iter().filter(|row| row.location == "FRA").count() as f64;
    let standard_deviation = (8_000.0f64 * 0.75 * 0.25).sqrt();
    assert!((in_frankfurt - 6_000.0).abs() < 4.0 * standard_deviation);
}

/// The first size listed for a key wins. Caching is off, so the replicas serve 3 · 10 + 2 · 7 = 44
/// bytes over the 90 s.
#[test]
fn key_sizes_come_from_trace() {
    let trace = indoc! {"
        time,location,key,size
        20,FRA,a,10
        21,FRA,b,7
        30,FRA,a,99
        40,FRA,b,
        50,FRA,a,10
    "};
    let text = world(r#"trace = { file = "t.csv", start = "0" }"#)
        .replace(r#"ttl = "7s""#, r#"ttl = "0s""#);
    let (result, _) = record_trial(&load_with_file(&text, trace).cases[0], 0).unwrap();
    assert_eq!(result.namespaces[0].all.origin_bytes, 44);
}

#[test]
fn at_most_ten_invalid_rows_are_shown() {
    let mut trace = "time,location,key\n".to_owned();
    for row in 0..100 {
        trace += &format!("{row},FRA,a\n{row},X{row},a\n");
    }

    let failure = load_error(TRACE, &trace);
    assert_text(
        &failure,
        str![[r#"
error: `t.csv` has 100 rows that cannot be replayed
  --> case.toml:16:1
   |
16 | trace.file = "t.csv"
   | ^^^^^
   |
   = help: t.csv:3: `X0` is not a client location; the client locations are `FRA`, `SIN`, `SJC`
   = help: t.csv:5: `X1` is not a client location; the client locations are `FRA`, `SIN`, `SJC`
   = help: t.csv:7: `X2` is not a client location; the client locations are `FRA`, `SIN`, `SJC`
   = help: t.csv:9: `X3` is not a client location; the client locations are `FRA`, `SIN`, `SJC`
   = help: t.csv:11: `X4` is not a client location; the client locations are `FRA`, `SIN`, `SJC`
   = help: t.csv:13: `X5` is not a client location; the client locations are `FRA`, `SIN`, `SJC`
   = help: t.csv:15: `X6` is not a client location; the client locations are `FRA`, `SIN`, `SJC`
   = help: t.csv:17: `X7` is not a client location; the client locations are `FRA`, `SIN`, `SJC`
   = help: t.csv:19: `X8` is not a client location; the client locations are `FRA`, `SIN`, `SJC`
   = help: t.csv:21: `X9` is not a client location; the client locations are `FRA`, `SIN`, `SJC`
   = help: and 90 more
   = help: fix them, or skip them with --skip-bad-rows (skip_bad_rows = true)

"#]],
    );
    assert!(
        !failure.contains("t.csv:23:") && failure.contains("and 90 more"),
        "{failure}"
    );
}

#[track_caller]
fn load_error(clients: &str, trace: &str) -> String {
    try_load(&world(clients), trace).expect_err("it is invalid")
}

/// A warning names the ignored columns. `op` is an alias for `operation`, so it's ignored only when
/// both are present.
#[test]
fn ignored_columns_are_reported() {
    let load =
        |trace: &str| load_with_file(&world(r#"trace = { file = "t.csv", start = "0" }"#), trace);
    let scenario = load(indoc! {"
        time,location,key,op,city,age
        1e1,FRA,a,set,x,9
        20,FRA,a,get,x,9
    "});
    let kinds: Vec<_> = replayed_ops(&scenario)
        .iter()
        .map(|row| (row.nanos, row.op))
        .collect();
    assert_eq!(kinds, [(10_000_000_000, "write"), (20_000_000_000, "read")]);

    let warning = "the columns `city`, `age` of `t.csv` are ignored";
    assert!(
        scenario.warnings().contains(&warning.to_owned()),
        "{:?}",
        scenario.warnings()
    );

    let scenario = load("time,location,key,operation,op\n1,FRA,a,get,set\n");
    let warning = "the column `op` of `t.csv` is ignored".to_owned();
    assert!(
        scenario.warnings().contains(&warning),
        "{:?}",
        scenario.warnings()
    );
}

#[test]
fn unclosed_quote_affects_only_one_line() {
    let trace = indoc! {r#"
        time,location,key
        1,FRA,"a
        2,FRA,b
        3,"FRA,c
        4,FRA,"d"
        5,FRB,e
        6,,f
        7
    "#};

    let failure = load_error(TRACE, trace);
    assert_text(
        failure,
        str![[r#"
error: `t.csv` has 5 rows that cannot be replayed
  --> case.toml:16:1
   |
16 | trace.file = "t.csv"
   | ^^^^^
   |
   = help: t.csv:2: the quote at character 7 is not closed on this line
   = help: t.csv:4: the quote at character 3 is not closed on this line
   = help: t.csv:6: `FRB` is not a client location; the client locations are `FRA`, `SIN`, `SJC`
   = help: t.csv:7: the location is missing
   = help: t.csv:8: it has 1 field, but the first line has 3
   = help: fix them, or skip them with --skip-bad-rows (skip_bad_rows = true)

"#]],
    );

    assert_eq!(
        replayed_ops(&load_with_file(&with_skip_bad_rows(TRACE), trace)).len(),
        2
    );
}

fn with_skip_bad_rows(clients: &str) -> String {
    world(clients).replace("trials = 1", "trials = 1\nskip_bad_rows = true")
}

#[test]
fn rejects_trace_with_all_rows_skipped() {
    let text = with_skip_bad_rows(TRACE);
    let failure = try_load(&text, "time,location,key\n1,,a\n2,,b\n").expect_err("no row is left");
    assert_text(
        &failure,
        str![[r#"
error: all 2 rows of `t.csv` cannot be replayed
  --> case.toml:17:1
   |
17 | trace.file = "t.csv"
   | ^^^^^
   |
   = help: t.csv:2: the location is missing (and 1 other row)

"#]],
    );
    assert!(!failure.contains("--skip-bad-rows"), "{failure}");
}

#[test]
fn rejects_weights_when_trace_has_locations() {
    let text = with_clients_at(&world(TRACE), "{ FRA = 1, SIN = 1 }");
    let error = try_load(&text, ONE_ROW).unwrap_err();
    assert!(
        error.contains("the weights in `at` have no effect"),
        "{error}"
    );
}

#[test]
fn invalid_trace_settings_are_reported() {
    let mut messages = Transcript::default();
    let mut add = |clients: &str, trace: &str| {
        messages.add(
            format!("{clients}, with {trace}"),
            load_error(clients, trace),
        );
    };

    add("", ONE_ROW);
    for conflicting in [
        r#"arrivals.poisson = "1/s""#,
        "mix = { read = 1 }",
        r#"day.sine = { peak = "9h", night = 0.1 }"#,
    ] {
        add(&format!("{TRACE}\n{conflicting}"), ONE_ROW);
    }
    for file in [
        "",
        "time,location,key\n",
        "ts,location,key\n1,FRA,a\n",
        "ts,key\n",
        "time;location;key\n1;FRA;a\n",
        "time\tkey\n",
        "BZh91AY\n",
        "time,\"key\n",
    ] {
        add(TRACE, file);
    }
    for option in [r#"columns.key = "id""#, r#"start = "noon""#] {
        add(
            &format!(r#"trace = {{ file = "t.csv", {option} }}"#),
            ONE_ROW,
        );
    }

    messages.assert_eq(stored("replay/invalid_trace_settings_are_reported"));
}

#[test]
fn skip_bad_rows_requires_trace() {
    let text = with_skip_bad_rows("arrivals.poisson = \"1/s\"\n[limits]\n");
    let failure = try_load(&text, ONE_ROW).expect_err("there is no trace");
    assert_text(
        failure,
        str![[r#"
error: `skip_bad_rows` has no effect: no client replays a trace
 --> case.toml:3:17
  |
3 | skip_bad_rows = true
  |                 ^^^^

"#]],
    );
}

#[test]
fn rejects_trace_with_more_keys_than_namespace() {
    let rows: String = (0..41).map(|key| format!("{key},FRA,k{key}\n")).collect();
    let failure = load_error(TRACE, &format!("time,location,key\n{rows}"));
    assert_text(
        &failure,
        str![[r#"
error: the traces of this namespace name 41 keys, but it has only 40
 --> case.toml:9:8
  |
9 | keys = { count = 40, popularity.zipf = 0.9 }
  |        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^
  |
  = help: set keys.count = 41 or more

"#]],
    );
}

#[test]
fn rejects_lines_over_64_kib() {
    let trace = format!("{ONE_ROW}2,FRA,{}\n3,FRA,b\n", "x".repeat(70_000));
    assert_text(
        load_error(TRACE, &trace),
        str![[r#"
error: cannot read `t.csv`: line 3 exceeds the limit of 64 KiB
  --> case.toml:16:1
   |
16 | trace.file = "t.csv"
   | ^^^^^

"#]],
    );
}

/// Drops the trace's in-memory rows, as if the trace were too large to keep. This forces trials to
/// stream the file.
fn force_streaming(mut scenario: Scenario) -> Scenario {
    let trace = scenario.cases[0].client_groups[0]
        .trace
        .as_mut()
        .expect("it is replayed");
    assert!(trace.rows.take().is_some());
    scenario
}

/// Covers traces with and without location and TTL columns, including rows that fall before and
/// after the trial.
#[test]
fn streaming_matches_in_memory_replay() {
    for columns in ["time,key,op", "time,key,op,ttl", "time,key,op,ttl,location"] {
        let mut trace = format!("{columns}\n");
        for row in 0..3_000 {
            let time = row / 20;
            let key = row * 7 % 31;
            let op = ["get", "get", "set"][row % 3];
            let fields = [
                time.to_string(),
                key.to_string(),
                op.into(),
                (row % 5).to_string(),
                "SIN".into(),
            ];
            trace += &fields[..columns.split(',').count()].join(",");
            trace.push('\n');
        }

        // Set `resolution` to zero to replay timestamps exactly. Otherwise, in-memory replay would
        // spread rows out within each second, which streaming can't do.
        let text = world(r#"trace = { file = "t.csv", start = "9", resolution = "0s" }"#);
        let in_memory = dump_records(&load_with_file(&text, &trace));
        let from_file = dump_records(&force_streaming(load_with_file(&text, &trace)));
        assert!(in_memory.len() > 100_000, "{columns}");
        assert!(in_memory == from_file, "{columns}");

        let rounded = force_streaming(load_with_file(&world(TRACE), &trace));
        let warnings = rounded.warnings().concat();
        assert!(warnings.contains("distorts short staleness"), "{warnings}");
    }
}

/// Loads a scenario whose trace file contains [`ONE_ROW`] at load time and `new_contents` on every
/// later read.
fn with_changing_trace(new_contents: &'static str) -> Scenario {
    let open_count = Arc::new(AtomicU32::new(0));
    let file = SourceFile::new(move || {
        // The loader opens the file exactly once.
        let is_loading = open_count.fetch_add(1, Ordering::Relaxed) == 0;
        let text = if is_loading { ONE_ROW } else { new_contents };
        Ok(Box::new(text.as_bytes()))
    });
    scenario::load("case", world(TRACE).as_bytes(), &[], &|_| Ok(file.clone()))
        .expect("it is right")
}

#[test]
fn trace_modified_after_load_reports_error() {
    for new_contents in [
        "time,location,key\n1,FRA,a\n2,FRA,b\n",
        "time,location,key\n1,SIN,a\n",
        "time\n",
        "time,location,key\n1,FRA,z\n",
    ] {
        let in_memory = with_changing_trace(new_contents);
        let streaming = force_streaming(with_changing_trace(new_contents));
        for scenario in [in_memory, streaming] {
            let case = &scenario.cases[0];
            let trace = case.client_groups[0]
                .trace
                .as_ref()
                .expect("it is replayed");
            assert_eq!(trace.read_error(), None);

            record_trial(case, 0).expect("nothing waits");
            assert!(trace.read_error().is_some(), "{new_contents}");
        }
    }
}

#[test]
fn gzipped_trace_matches_plain_text() {
    let mut trace = "time,location,key,operation\n".to_owned();
    for row in 0..2_000 {
        let time = row / 30;
        let key = row * 7 % 31;
        let op = ["get", "get", "set"][row % 3];
        trace += &format!("{time},SIN,{key},{op}\n");
    }

    let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
    encoder
        .write_all(trace.as_bytes())
        .expect("memory can be written");
    let gzip_file = SourceFile::from(encoder.finish().expect("memory can be written"));
    let text = world(r#"trace.file = "t.csv.gz""#);
    let files = |_: &str| Ok(gzip_file.clone());
    let scenario = scenario::load("case", text.as_bytes(), &[], &files).expect("it is right");

    let plain = load_with_file(&world(TRACE), &trace);
    assert!(dump_records(&scenario) == dump_records(&plain));
}

#[test]
fn traces_in_same_namespace_share_keys() {
    let text = world(r#"trace = { file = "a.csv", start = "0" }"#)
        + indoc! {r#"
            [client.others]
            at = "IAD"
            namespace = "kv"
            trace = { file = "b.csv", start = "0" }
        "#};

    let files = |name: &str| match name {
        "a.csv" => Ok("time,location,key\n20,FRA,x\n40,FRA,y\n".into()),
        _ => Ok("time,location,key,operation\n30,IAD,y,put\n".into()),
    };
    let scenario = scenario::load("case", text.as_bytes(), &[], &files).expect("it is right");
    let ops: Vec<_> = replayed_ops(&scenario)
        .iter()
        .map(|row| (row.op, row.key))
        .collect();
    assert_eq!(ops, [("read", 0), ("write", 1), ("read", 1)]);
}

#[test]
#[ignore = "needs Python 3"]
fn committed_trace_matches_generator_output() {
    let output = Command::new("python3")
        .arg(root().join("tools/trace.py"))
        .output()
        .expect("this test needs Python 3");
    let committed = std::fs::read(root().join("scenarios/trace-replay.csv")).expect("it is there");
    assert!(
        output.status.success() && output.stdout == committed,
        "tools/trace.py makes another trace"
    );
}
