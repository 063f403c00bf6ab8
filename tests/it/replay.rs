//! End-to-end tests for trace replay, covering diagnostics, manifests, and sharding.

use indoc::{formatdoc, indoc};
use snapbox::str;

use edgelag_test_support::fixtures::traces::{
    NAMESPACE, NEGATIVE_TTL, TRACE, TTL_WORLD, TWO_ROWS, stale_reads, world,
};
use edgelag_test_support::lab::{first_history, load_with_file};
use edgelag_test_support::scenario_text::SMALL;
use edgelag_test_support::snapshot::assert_text;

use crate::edgelag::TestDir;

const MALFORMED_TRACE: &str = indoc! {"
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

/// The error lists each invalid row by line number. With `--skip-bad-rows`, the run succeeds and
/// warns how many rows it skipped.
#[test]
fn invalid_rows_are_reported_or_skipped() {
    let dir = TestDir::empty()
        .file("case.toml", world(TRACE))
        .file("t.csv", MALFORMED_TRACE);
    let error = dir.edgelag("check case.toml").run().exits(2).stderr();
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
   = help: t.csv:5: `LHR` is not a client location; the client locations are `FRA`, `SIN`, `SJC`
   = help: t.csv:6: it has no key
   = help: t.csv:8: it has 4 fields, but the first line has 5
   = help: t.csv:9: `big` is not a size in bytes
   = help: fix them, or skip them with --skip-bad-rows (skip_bad_rows = true)

"#]],
    );

    let output = dir
        .edgelag("run case.toml --quiet --skip-bad-rows --out out")
        .run()
        .exits(0);
    assert!(
        output
            .stderr()
            .contains("clients `users` replay 3 of the 9 rows of `t.csv`: 6 cannot be replayed")
    );

    output.stderr_eq(str![[r#"
warning: one trial gives no confidence intervals; set `trials` to 2 or more
 --> case.toml:2:10
  |
2 | trials = 1
  |          ^
warning: clients `users` replay 3 of the 9 rows of `t.csv`: 6 cannot be replayed and are skipped; the first: t.csv:3: `soon` is not a time in s or a date such as 2026-01-31T12:00:00Z
  --> case.toml:16:1
   |
16 | trace.file = "t.csv"
   | ^^^^^

"#]]);

    let manifest = dir.json("out/run.json");
    let trace = &manifest["cases"][0]["traces"][0];
    assert_eq!(trace["rows"].as_u64(), Some(3));
    assert_eq!(trace["rows_skipped"].as_u64(), Some(6));
    assert!(
        manifest["command"]
            .as_str()
            .expect("a text")
            .contains("--skip-bad-rows")
    );
}

/// Special files such as pipes can block and can't be reread.
#[cfg(unix)]
#[test]
fn trace_must_be_regular_file() {
    let dir = TestDir::empty().file("case.toml", world(r#"trace.file = "/dev/null""#));
    dir.edgelag("check case.toml")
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

/// Checks that confidence intervals get a caveat when every trial replays the same rows, but not if
/// another client group has random arrivals.
#[test]
fn pure_replay_adds_interval_caveat() {
    let replay = SMALL.replace(
        "arrivals.poisson = \"40/s\"\nmix = { read = 0.9, write = 0.1 }",
        r#"trace.file = "t.csv""#,
    );
    let others = indoc! {r#"
        [client.others]
        at = "edges"
        per_location = true
        namespace = "kv"
        arrivals.poisson = "1/s"
    "#};
    let dir = TestDir::empty()
        .file(
            "t.csv",
            indoc! {"
                time,location,key
                0,FRA,a
                5,FRA,b
                6,FRA,b
            "},
        )
        .file("replay.toml", &replay)
        .file("both.toml", format!("{replay}{others}"));

    for (scenario, is_replay) in [("replay", true), ("both", false)] {
        let text = dir
            .edgelag(&format!("run {scenario}.toml"))
            .run()
            .exits(0)
            .stdout();
        assert_eq!(
            text.contains("same trace in each trial"),
            is_replay,
            "{text}"
        );
    }
}

/// A trace over 64 MiB isn't embedded in the shards. Merging them still matches an unsharded sweep,
/// provided the trace file hasn't changed or moved.
#[test]
#[ignore = "slow"]
fn large_traces_work_with_shards() {
    let mut trace = "time,location,key,rest\n".to_owned();
    let padding = "x".repeat(65_000);
    for row in 0..1_040 {
        trace += &format!("{}.5,FRA,k{},{padding}\n", row / 11, row % 3);
    }
    assert!(trace.len() > 64 << 20);

    let text = formatdoc! {r#"
        {NAMESPACE}client.users = {{ at = "FRA", namespace = "kv", trace.file = "t.csv" }}
        [sweep]
        "namespace.kv.cache.edge.ttl" = ["1s", "5s"]
    "#}
    .replace("w = 1 } }", r#"w = 1 }, cache.edge.ttl = "1s" }"#);
    let dir = TestDir::empty().file("s.toml", &text).file("t.csv", &trace);
    dir.edgelag("run s.toml --quiet --out whole").run().exits(0);

    for shard in ["1/2", "2/2"] {
        dir.edgelag(&format!("run s.toml --quiet --shard {shard}"))
            .run()
            .exits(0);
    }

    assert!(dir.bytes("results/s-shards/1-of-2/trials.edgelag").len() < 1 << 20);
    dir.edgelag("report results/s-shards --quiet --out merged")
        .run()
        .exits(0);
    assert_eq!(
        dir.text("merged/summary.csv"),
        dir.text("whole/summary.csv")
    );

    let dir = dir.file("t.csv", TWO_ROWS);
    let report_error = || {
        let report = dir.edgelag("report results/s-shards --quiet --out other");
        report.run().exits(2).stderr()
    };
    assert_text(
        report_error(),
        str![[r#"
error: t.csv has changed since the trials were run
  = help: the file is too large to be stored with the trials: use the machine that ran them, or copy it to this path

"#]],
    );

    std::fs::remove_file(dir.join("t.csv")).expect("it was there");
    assert_text(
        report_error(),
        str![[r#"
error: cannot read t.csv: No such file or directory (os error 2)
  = help: the file is too large to be stored with the trials: use the machine that ran them, or copy it to this path

"#]],
    );
}

/// Each second has one write and nine Singapore reads, all with the same timestamp. Spreading these
/// rows evenly across the second puts them 100 ms apart.
///
/// Without spreading, all reads start at 0 ms. A Singapore write commits at 10 ms, so no read is
/// stale. A Frankfurt write commits immediately, so all nine are. The writes reach the Singapore
/// backup at 270 ms and 260 ms respectively, so with spreading, the reads at 100 ms and 200 ms are
/// stale in both cases.
#[test]
fn whole_second_timestamps_are_spread() {
    let text = indoc! {r#"
        trials = 2
        duration = "200s"
        network.rtt.constant = "20ms"
        [namespace.kv]
        replicas = ["FRA", "SIN"]
        replication.primary-backup = { primary = "FRA", lag = "250ms" }
        [client.users]
        at = ["SIN", "FRA"]
        namespace = "kv"
        trace = { file = "t.csv", start = "0"MORE }
    "#};

    let spread = r#", resolution = "1s""#;
    let exact = r#", resolution = "0s""#;
    for (writer, resolution, expected_stale) in [
        ("SIN", exact, 0),
        ("SIN", spread, 2 * 200),
        ("SIN", "", 2 * 200),
        ("FRA", exact, 9 * 200),
        ("FRA", spread, 2 * 200),
        ("FRA", "", 2 * 200),
    ] {
        let mut trace = "time,key,op,location\n".to_owned();
        for second in 0..200 {
            trace += &format!("{second},a,set,{writer}\n");
            for _ in 0..9 {
                trace += &format!("{second},a,get,SIN\n");
            }
        }

        let dir = TestDir::empty()
            .file("case.toml", text.replace("MORE", resolution))
            .file("t.csv", trace.clone());
        let warnings = dir.edgelag("check case.toml").run().exits(0).stderr();
        assert_eq!(
            warnings.contains("are multiples of 1 s"),
            resolution.is_empty(),
            "{warnings}"
        );
        assert!(!warnings.contains("ends after"), "{warnings}");

        let long_run_warnings = dir
            .edgelag("check case.toml")
            .set("duration=500s")
            .run()
            .exits(0)
            .stderr();
        assert!(
            long_run_warnings.contains("`t.csv` ends after 200 s, but the duration is 500 s"),
            "{long_run_warnings}"
        );

        let scenario = load_with_file(&text.replace("MORE", resolution), &trace);
        let history = first_history(&scenario.cases[0]);
        assert_eq!(
            stale_reads(&history),
            expected_stale,
            "{writer} {resolution}"
        );
    }
}

/// Every read must be stale. Spreading tied rows across the second would start most reads after the
/// backup had caught up.
#[test]
fn fractional_timestamps_are_not_spread() {
    let text = indoc! {r#"
        trials = 2
        duration = "200s"
        network.rtt.constant = "20ms"
        [namespace.kv]
        replicas = ["FRA", "SIN"]
        replication.primary-backup = { primary = "FRA", lag = "250ms" }
        [client.users]
        at = ["SIN", "FRA"]
        trace = { file = "t.csv", start = "0" }
    "#};

    let mut trace = "time,key,op,location\n".to_owned();
    for second in 0..200 {
        trace += &format!("{second}.000,a,set,FRA\n");
        trace += &format!("{second}.000,a,get,SIN\n").repeat(9);
    }

    let scenario = load_with_file(text, &trace);
    assert_eq!(stale_reads(&first_history(&scenario.cases[0])), 9 * 200);
}

/// A row with a TTL of zero counts as having no TTL.
#[test]
fn manifest_counts_rows_with_ttl() {
    let dir = TestDir::empty()
        .file("case.toml", TTL_WORLD)
        .file("t.csv", NEGATIVE_TTL.replace("-5", "0"));
    dir.edgelag("run case.toml --quiet --out out")
        .run()
        .exits(0);

    let manifest = dir.json("out/run.json");
    assert_eq!(manifest["cases"][0]["traces"][0]["rows_with_ttl"], 1);
}
