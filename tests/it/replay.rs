//! Replay of traces.

mod cdn_logs;
mod formats;
mod layers;
mod seconds;
mod ttl;

use std::fmt::Write;
use std::io::Write as _;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use edgelag_core::base::SourceFile;
use edgelag_scenario::{self as scenario, Scenario};
use edgelag_world::{History, Outcome, record_trial};
use flate2::Compression;
use flate2::write::GzEncoder;
use indoc::{formatdoc, indoc};
use snapbox::str;

use crate::edgelag::Folder;
use crate::lab::{load, load_with_file, try_load};
use crate::repository::root;
use crate::snapshot::{Transcript, assert_text, stored};

/// Three cities on a deterministic network, without clients. The two uneven delays prevent one from
/// being a multiple of another.
fn world(clients: &str) -> String {
    formatdoc! {r#"
        seed = 5
        trials = 1
        start = "cold"
        warmup = "10s"
        horizon = "100s"
        locations.edges = ["FRA", "SIN", "SJC"]
        network.rtt.constant = "43ms"
        [namespace.kv]
        keys = {{ count = 40, popularity.zipf = 0.9 }}
        replicas = ["FRA", "IAD"]
        replication.quorum = {{ r = 1, w = 1 }}
        cache.edge.ttl = "7s"
        [client.users]
        at = "edges"
        namespace = "kv"
        {clients}
    "#}
}

fn history(scenario: &Scenario) -> History {
    record_trial(&scenario.cases[0], 0).unwrap().1
}

/// The history of a trial as a trace.
fn exported(scenario: &Scenario, history: &History) -> String {
    let mut csv = "time,location,operation,key\n".to_owned();
    for record in &history.records {
        let place = &scenario.cases[0].locations[record.location].name;
        let nanos = record.begun.as_nanos();
        let seconds = format!("{}.{:09}", nanos / 1_000_000_000, nanos % 1_000_000_000);
        let _ = writeln!(
            csv,
            "{seconds},{place},{},number {}",
            record.kind.name(),
            record.key.0
        );
    }

    csv
}

/// The trace contains everything random. Each operation therefore starts and ends at the same time
/// and location, and returns or writes the same version with the same staleness and cause.
#[test]
fn replaying_a_history_reproduces_the_run() {
    let clients = "arrivals.poisson = \"30/s\"\nmix = { read = 0.9, write = 0.08, delete = 0.02 }";
    // A choice among equally near replicas would be random, too. So each city has its own.
    let with_replicas = |clients| world(clients).replace("\"IAD\"]", "\"SIN\", \"SJC\"]");
    let synthetic = load(&with_replicas(clients));
    let before = history(&synthetic);
    let trace = exported(&synthetic, &before);
    let replayed = load_with_file(
        &with_replicas("trace = { file = \"t.csv\", start = \"0\" }"),
        &trace,
    );
    let after = history(&replayed);
    let stale = before
        .records
        .iter()
        .filter(|r| matches!(r.outcome, Outcome::Read { behind: 1.., .. }))
        .count();

    assert!(
        before.records.len() > 8_000 && stale > 100,
        "{} operations, {stale} stale",
        before.records.len()
    );
    assert_eq!(before.records.len(), after.records.len());

    for (a, b) in before.records.iter().zip(&after.records) {
        let fields = |r: &edgelag_world::Record| {
            (
                r.kind, r.begun, r.ended, r.version, r.outcome, r.cause, r.measured,
            )
        };
        assert_eq!(fields(a), fields(b));
        let name = |scenario: &Scenario, r: &edgelag_world::Record| {
            scenario.cases[0].locations[r.location].name.clone()
        };
        assert_eq!(name(&synthetic, a), name(&replayed, b));
    }
}

fn begun(scenario: &Scenario) -> Vec<(u64, String, &'static str, u32)> {
    let case = &scenario.cases[0];
    let fields = |r: &edgelag_world::Record| {
        (
            r.begun.as_nanos(),
            case.locations[r.location].name.clone(),
            r.kind.name(),
            r.key.0,
        )
    };
    history(scenario).records.iter().map(fields).collect()
}

/// By hand: a column mapping, milliseconds, a start time, a scale of two, operation names of other
/// systems, quotes, a byte order mark and Windows line ends. Keys are numbered by first appearance
/// after the start, and equal times keep their order.
#[test]
fn rows_follow_the_configured_format() {
    let trace = "\u{feff}op, when ,where,\"the key\",rest\r\nget,900,FRA,early,\r\n\
                 GET,1000,FRA,\"a, b\",x\r\nset,1000.5,SIN,b,\r\n\r\n\
                 del,1000.5,SIN,\"a, b\",\"y\"\r\nget,1000.5,SJC,c,\r\nget,60000,FRA,late,";
    let columns = "columns = { time = \"when\", location = \"where\", operation = \"op\", key = \
                   \"the key\" }";
    let text = world(&format!(
        "trace = {{ file = \"t.csv\", unit = \"ms\", start = \"1000\", time_scale = 2, {columns} }}"
    ));
    let scenario = load_with_file(&text, trace);
    let expected = [
        (0, "FRA", "read", 0),
        (1_000_000, "SIN", "write", 1),
        (1_000_000, "SIN", "delete", 0),
        (1_000_000, "SJC", "read", 2),
    ];
    let expected: Vec<_> = expected
        .into_iter()
        .map(|(at, place, kind, key)| (at, place.to_owned(), kind, key))
        .collect();

    assert_eq!(begun(&scenario), expected);
    // The last row begins at 118 s.
    let warnings = scenario.warnings().join("\n");
    assert!(
        warnings.contains("clients `users` replay 4 of the 6 rows of `t.csv`: 1 is before"),
        "{warnings}"
    );
    assert!(warnings.contains("1 is after the horizon"), "{warnings}");
    assert_text(
        &warnings,
        str![[r#"
one trial gives no confidence intervals; set `trials` to 2 or more
clients `users` replay 4 of the 6 rows of `t.csv`: 1 is before the start of a trial, 1 is after the horizon
the column `rest` of `t.csv` is ignored
"#]],
    );
}

/// Without a location column, locations are random with weights 3 to 1. Without an operation
/// column, all rows are reads. The trial begins with the first row.
#[test]
fn missing_columns_are_sampled() {
    let mut trace = "time,key\n".to_owned();
    for row in 0..8_000 {
        trace += &format!("{},k{}\n", 5_000.0 + f64::from(row) / 100.0, row % 7);
    }

    let text = world("trace.file = \"t.csv\"\nweights.each = { FRA = 3, SIN = 1, SJC = 0 }");
    let all = begun(&load_with_file(&text, &trace));
    assert_eq!((all.len(), all[0].0), (8_000, 0));
    assert!(all.iter().all(|(.., kind, _)| *kind == "read"));

    let of = |name: &str| all.iter().filter(|(_, place, ..)| place == name).count() as f64;
    // Four standard deviations of a share of 3/4.
    assert!(
        (of("FRA") - 6_000.0).abs() < 4.0 * (8_000.0f64 * 0.75 * 0.25).sqrt() && of("SJC") == 0.0
    );
}

/// Keys have their first size in the trace. By hand, 3 · 10 + 2 · 7 bytes in 90 s come from the
/// replicas, because nothing is cached.
#[test]
fn keys_have_the_sizes_in_the_trace() {
    let trace = indoc! {"
        time,location,key,size
        20,FRA,a,10
        21,FRA,b,7
        30,FRA,a,99
        40,FRA,b,
        50,FRA,a,10
    "};
    let text = world("trace = { file = \"t.csv\", start = \"0\" }")
        .replace("ttl = \"7s\"", "ttl = \"0s\"");
    let (observations, _) = record_trial(&load_with_file(&text, trace).cases[0], 0).unwrap();
    assert_eq!(observations.namespaces[0].all.origin_bytes, 44);
}

const BAD: &str = indoc! {"
    time,location,operation,key,size
    1,FRA,get,a,1
    soon,FRA,get,a,1
    3,FRA,peek,a,1
    4,LHR,get,a,1
    5,FRA,get,,1
    2,FRA,get,a,1
    6,FRA,get,a
    7,FRA,set,a,big
    8,FRA,set,a,8
"};

/// Invalid rows are reported together with their line numbers. If skipped, they are counted.
#[test]
fn invalid_rows_are_reported_and_may_be_skipped() {
    let folder = Folder::empty()
        .file("case.toml", world("trace.file = \"t.csv\""))
        .file("t.csv", BAD);
    let error = folder.edgelag("check case.toml").run().exits(2).stderr();
    assert_text(
        error,
        str![[r#"
error: `t.csv` has 6 rows that cannot be replayed
  --> case.toml:16:1
   |
16 | trace.file = "t.csv"
   | ^^^^^
   |
   = help: t.csv:3: `soon` is not a time in s or a date such as 2026-01-31T12:00:00Z
   = help: t.csv:4: `peek` is not an operation; use read, write, update or delete, or names such as get, set, incr or del
   = help: t.csv:5: `LHR` is not a location of the clients; their locations are `FRA`, `SIN`, `SJC`
   = help: t.csv:6: it has no key
   = help: t.csv:8: it has 4 fields, but the first line has 5
   = help: t.csv:9: `big` is not a size in bytes
   = help: correct them, or skip them with --skip-bad-rows (skip_bad_rows = true)

"#]],
    );

    let ran = folder
        .edgelag("run case.toml --quiet --skip-bad-rows --out out")
        .run()
        .exits(0);
    assert!(
        ran.stderr()
            .contains("clients `users` replay 3 of the 9 rows of `t.csv`: 6 cannot be replayed")
    );

    ran.stderr_eq(str![[r#"
warning: one trial gives no confidence intervals; set `trials` to 2 or more
warning: clients `users` replay 3 of the 9 rows of `t.csv`: 6 cannot be replayed and are skipped; the first: t.csv:3: `soon` is not a time in s or a date such as 2026-01-31T12:00:00Z

"#]]);

    let manifest: serde_json::Value =
        serde_json::from_slice(&folder.bytes("out/run.json")).expect("JSON");
    let trace = &manifest["cases"][0]["traces"][0];
    assert_eq!(
        (trace["rows"].as_u64(), trace["rows_skipped"].as_u64()),
        (Some(3), Some(6))
    );
    assert!(
        manifest["command"]
            .as_str()
            .expect("a text")
            .contains("--skip-bad-rows")
    );
}

/// Of a hundred errors, ten are shown.
#[test]
fn at_most_ten_invalid_rows_are_shown() {
    let mut trace = "time,location,key\n".to_owned();
    for row in 0..100 {
        trace += &format!("{row},FRA,a\n{row},X{row},a\n");
    }

    let failure = refused("trace.file = \"t.csv\"", &trace);
    assert_text(
        &failure,
        str![[r#"
error: `t.csv` has 100 rows that cannot be replayed
  --> case.toml:16:1
   |
16 | trace.file = "t.csv"
   | ^^^^^
   |
   = help: t.csv:3: `X0` is not a location of the clients; their locations are `FRA`, `SIN`, `SJC`
   = help: t.csv:5: `X1` is not a location of the clients; their locations are `FRA`, `SIN`, `SJC`
   = help: t.csv:7: `X2` is not a location of the clients; their locations are `FRA`, `SIN`, `SJC`
   = help: t.csv:9: `X3` is not a location of the clients; their locations are `FRA`, `SIN`, `SJC`
   = help: t.csv:11: `X4` is not a location of the clients; their locations are `FRA`, `SIN`, `SJC`
   = help: t.csv:13: `X5` is not a location of the clients; their locations are `FRA`, `SIN`, `SJC`
   = help: t.csv:15: `X6` is not a location of the clients; their locations are `FRA`, `SIN`, `SJC`
   = help: t.csv:17: `X7` is not a location of the clients; their locations are `FRA`, `SIN`, `SJC`
   = help: t.csv:19: `X8` is not a location of the clients; their locations are `FRA`, `SIN`, `SJC`
   = help: t.csv:21: `X9` is not a location of the clients; their locations are `FRA`, `SIN`, `SJC`
   = help: and 90 more
   = help: correct them, or skip them with --skip-bad-rows (skip_bad_rows = true)

"#]],
    );
    assert!(
        !failure.contains("t.csv:23:") && failure.contains("and 90 more"),
        "{failure}"
    );
}

#[track_caller]
fn refused(clients: &str, trace: &str) -> String {
    try_load(&world(clients), trace).expect_err("it is invalid")
}

/// Ignored columns are listed with their number. `op` is recognised as the operation.
#[test]
fn ignored_columns_are_reported() {
    let load =
        |trace: &str| load_with_file(&world("trace = { file = \"t.csv\", start = \"0\" }"), trace);
    let scenario = load(indoc! {"
        time,location,key,op,city,age
        1e1,FRA,a,set,x,9
        20,FRA,a,get,x,9
    "});
    let kinds: Vec<_> = begun(&scenario)
        .into_iter()
        .map(|(at, _, kind, _)| (at, kind))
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

/// An unbalanced quote affects only its own line.
#[test]
fn a_quote_ends_with_its_line() {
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

    let failure = refused("trace.file = \"t.csv\"", trace);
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
   = help: t.csv:6: `FRB` is not a location of the clients; their locations are `FRA`, `SIN`, `SJC`
   = help: t.csv:7: the location is missing
   = help: t.csv:8: it has 1 field, but the first line has 3
   = help: correct them, or skip them with --skip-bad-rows (skip_bad_rows = true)

"#]],
    );

    let text =
        world("trace.file = \"t.csv\"").replace("trials = 1", "trials = 1\nskip_bad_rows = true");
    assert_eq!(begun(&load_with_file(&text, trace)).len(), 2);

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
   = help: t.csv:2: the location is missing (also 1 other row)

"#]],
    );
    assert!(!failure.contains("--skip-bad-rows"), "{failure}");
}

/// A pipe cannot be read twice and may block.
#[cfg(unix)]
#[test]
fn a_trace_must_be_a_regular_file() {
    let folder = Folder::empty().file("case.toml", world("trace.file = \"/dev/null\""));
    folder
        .edgelag("check case.toml")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: cannot read `/dev/null`: it is not a regular file
  --> case.toml:16:1
   |
16 | trace.file = "/dev/null"
   | ^^^^^

"#]]);
}

#[test]
fn invalid_trace_settings_are_reported() {
    let one = "time,location,key\n1,FRA,a\n";

    let mut messages = Transcript::default();
    for (clients, trace) in [
        ("", one),
        ("trace.file = \"t.csv\"\narrivals.poisson = \"1/s\"", one),
        ("trace.file = \"t.csv\"\nmix = { read = 1 }", one),
        (
            "trace.file = \"t.csv\"\nday.sine = { peak = \"9h\", night = 0.1 }",
            one,
        ),
        (
            "trace.file = \"t.csv\"\nweights.each = { FRA = 1, SIN = 1, SJC = 1 }",
            one,
        ),
        ("trace.file = \"t.csv\"", ""),
        ("trace.file = \"t.csv\"", "time,location,key\n"),
        ("trace.file = \"t.csv\"", "ts,location,key\n1,FRA,a\n"),
        ("trace.file = \"t.csv\"", "ts,key\n"),
        ("trace.file = \"t.csv\"", "time;location;key\n1;FRA;a\n"),
        ("trace.file = \"t.csv\"", "time\tkey\n"),
        ("trace.file = \"t.csv\"", "BZh91AY\n"),
        ("trace.file = \"t.csv\"", "time,\"key\n"),
        ("trace = { file = \"t.csv\", columns.key = \"id\" }", one),
        ("trace = { file = \"t.csv\", start = \"noon\" }", one),
        ("trace = { file = \"t.csv\", time_scale = 0 }", one),
    ] {
        messages.add(format!("{clients}, with {trace}"), refused(clients, trace));
    }

    messages.assert_eq(stored("replay/invalid_trace_settings_are_reported"));

    let without_trace = world("arrivals.poisson = \"1/s\"\n[limits]\n");
    let text = without_trace.replace("trials = 1", "trials = 1\nskip_bad_rows = true");
    let failure = try_load(&text, one).expect_err("there is no trace");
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

    let many: String = (0..41).map(|key| format!("{key},FRA,k{key}\n")).collect();
    let failure = refused(
        "trace.file = \"t.csv\"",
        &format!("time,location,key\n{many}"),
    );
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

    let long = format!("{one}2,FRA,{}\n3,FRA,b\n", "x".repeat(70_000));
    assert_text(
        refused("trace.file = \"t.csv\"", &long),
        str![[r#"
error: cannot read `t.csv`: line 3 exceeds the limit of 64 KiB
  --> case.toml:16:1
   |
16 | trace.file = "t.csv"
   | ^^^^^

"#]],
    );
}

/// Removes the rows of the trace from memory, as if there were too many. Trials then read the file
/// again.
fn without_rows(mut scenario: Scenario) -> Scenario {
    let trace = scenario.cases[0].populations[0]
        .trace
        .as_mut()
        .expect("it is replayed");
    assert!(trace.rows.take().is_some());
    scenario
}

/// With and without locations and TTLs, and with rows before the start and after the horizon.
#[test]
fn long_traces_are_replayed_from_their_file() {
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
            let _ = writeln!(trace, "{}", fields[..columns.split(',').count()].join(","));
        }

        let load = || {
            load_with_file(
                &world("trace = { file = \"t.csv\", start = \"9\" }"),
                &trace,
            )
        };
        let records = |scenario: &Scenario| format!("{:?}", history(scenario).records);
        let in_memory = records(&load());
        assert!(in_memory.len() > 100_000, "{columns}");
        assert!(in_memory == records(&without_rows(load())), "{columns}");
    }
}

/// If the file has another row when read again, an error is reported.
#[test]
fn a_trace_that_changes_is_an_error() {
    let changed = [
        "time,location,key\n1,FRA,a\n2,FRA,b\n",
        "time,location,key\n1,SIN,a\n",
        "time\n",
        "time,location,key\n1,FRA,z\n",
    ];

    for (later, is_long) in changed
        .into_iter()
        .flat_map(|later| [(later, false), (later, true)])
    {
        let opened = Arc::new(AtomicU32::new(0));
        let beside = SourceFile::new(move || {
            // Loading reads the file once.
            let is_loading = opened.fetch_add(1, Ordering::Relaxed) < 1;
            let text = if is_loading {
                "time,location,key\n1,FRA,a\n"
            } else {
                later
            };
            Ok(Box::new(text.as_bytes()))
        });

        let files = |_: &str| Ok(beside.clone());
        let text = world("trace.file = \"t.csv\"");
        let scenario = scenario::load("case", text.as_bytes(), &[], &files).expect("it is right");
        let scenario = if is_long {
            without_rows(scenario)
        } else {
            scenario
        };
        let trace = scenario.cases[0].populations[0]
            .trace
            .as_ref()
            .expect("it is replayed");

        assert_eq!(trace.broken_reason(), None);
        record_trial(&scenario.cases[0], 0).expect("nothing waits");
        assert!(trace.broken_reason().is_some(), "{later}");
    }
}

/// A compressed trace gives the same history as its text.
#[test]
fn a_trace_can_be_compressed() {
    let mut trace = "time,location,key,operation\n".to_owned();
    for row in 0..2_000 {
        let _ = writeln!(
            trace,
            "{},SIN,{},{}",
            row / 30,
            row * 7 % 31,
            ["get", "get", "set"][row % 3]
        );
    }

    let mut packer = GzEncoder::new(Vec::new(), Compression::default());
    packer
        .write_all(trace.as_bytes())
        .expect("memory can be written");
    let packed = SourceFile::from(packer.finish().expect("memory can be written"));
    let text = world("trace.file = \"t.csv.gz\"");
    let files = |_: &str| Ok(packed.clone());
    let scenario = scenario::load("case", text.as_bytes(), &[], &files).expect("it is right");
    let plain = load_with_file(&world("trace.file = \"t.csv\""), &trace);
    let records = |scenario: &Scenario| format!("{:?}", history(scenario).records);
    assert!(records(&scenario) == records(&plain));
}

/// Two traces of one namespace share their keys.
#[test]
fn traces_of_a_namespace_share_its_keys() {
    let text = world("trace = { file = \"a.csv\", start = \"0\" }")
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
    let all: Vec<_> = begun(&scenario)
        .into_iter()
        .map(|(.., kind, key)| (kind, key))
        .collect();
    assert_eq!(all, [("read", 0), ("write", 1), ("read", 1)]);
}

/// The committed trace equals the output of its script.
#[test]
#[ignore = "needs Python 3"]
fn the_script_reproduces_the_committed_trace() {
    let made = Command::new("python3")
        .arg(root().join("tools/trace.py"))
        .output()
        .expect("this test needs Python 3");
    let committed = std::fs::read(root().join("scenarios/trace-replay.csv")).expect("it is there");
    assert!(
        made.status.success() && made.stdout == committed,
        "tools/trace.py makes another trace"
    );
}
