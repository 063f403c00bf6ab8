//! End-to-end tests for thresholds. This file pins the exact error messages, and the submodules
//! cover runs and their output files.

mod files;
mod runs;

use std::collections::BTreeSet;

use snapbox::{IntoData, str};

use edgelag_model::case::METRICS;
use edgelag_test_support::scenario_text::SMALL;
use edgelag_test_support::snapshot::{Transcript, assert_text, stored};

use crate::edgelag::{TableRow, TestDir};

/// Runs `edgelag check` on an invalid threshold and returns the error message. `threshold` is
/// embedded in a single-quoted TOML string.
#[track_caller]
fn threshold_error(threshold: &str) -> String {
    let dir = TestDir::empty().file("s.toml", format!("require = ['{threshold}']\n{SMALL}"));
    let output = dir.edgelag("check s.toml").run();
    output.exits(2).no_stdout().stderr()
}

#[track_caller]
fn assert_error(threshold: &str, expected: impl IntoData) {
    assert_text(threshold_error(threshold), expected);
}

#[test]
fn mistyped_metric() {
    assert_error(
        "stale_rat < 0.1%",
        str![[r#"
error: unknown metric `stale_rat`
 --> s.toml:1:13
  |
1 | require = ['stale_rat < 0.1%']
  |             ^^^^^^^^^
  |
  = help: did you mean `stale_rate`?

"#]],
    );
}

/// Users may copy a display label from an output table, so the error suggests the matching metric
/// name.
#[test]
fn suggests_metric_for_display_label() {
    let mut messages = Transcript::default();
    for (name, metric) in [
        ("stale reads", "stale_rate"),
        ("Read  latency p99", "read.p99"),
        ("read latency p95", "read.p95"),
        ("max staleness", "staleness.max"),
        ("monthly cost", "cost"),
        ("hit ratio", "hit_ratio"),
        ("read errors due to timeout", "read.error_rate.timed_out"),
    ] {
        let stderr = threshold_error(&format!("{name} < 5"));
        assert!(stderr.contains(&format!("use `{metric}`")), "{stderr}");
        messages.add(name, stderr);

        // The suggestion must itself be a known metric.
        let stderr = threshold_error(&format!("{metric} < x"));
        assert!(!stderr.contains("unknown metric"), "{stderr}");
    }

    messages.assert_eq(stored("thresholds/names_from_tables_are_translated"));
}

/// The error must underline the misspelled location, or the whole TOML string if it contains
/// escapes.
#[test]
fn mistyped_location() {
    assert_error(
        r#"stale_rate{location="SNI"} < 0.1%"#,
        str![[r#"
error: the scenario has no location `SNI`
 --> s.toml:1:33
  |
1 | require = ['stale_rate{location="SNI"} < 0.1%']
  |                                 ^^^^^
  |
  = help: did you mean `SIN`?

"#]],
    );

    let escaped = format!("require = [\"stale_rate{{location=\\\"XXX\\\"}} < 0.1%\"]\n{SMALL}");
    let stderr = TestDir::empty()
        .file("s.toml", escaped)
        .edgelag("check s.toml")
        .run()
        .exits(2)
        .stderr();
    assert_text(
        stderr,
        str![[r#"
error: the scenario has no location `XXX`
 --> s.toml:1:12
  |
1 | require = ["stale_rate{location=\"XXX\"} < 0.1%"]
  |            ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^
  |
  = help: available names: FRA, IAD, SIN

"#]],
    );
}

#[test]
fn unknown_labels_and_statistics() {
    assert_error(
        r#"latency{loc="SIN"}.p99 < 1s"#,
        str![[r#"
error: unknown label `loc`
 --> s.toml:1:21
  |
1 | require = ['latency{loc="SIN"}.p99 < 1s']
  |                     ^^^
  |
  = help: labels are namespace, client, location, op, tier and during

"#]],
    );
    assert_error(
        r#"latency{location="SIN"}.p90 < 1s"#,
        str![[r#"
error: `latency` has no statistic `p90` for individual locations
 --> s.toml:1:37
  |
1 | require = ['latency{location="SIN"}.p90 < 1s']
  |                                     ^^^
  |
  = help: available statistics for individual locations: mean, p50, p95, p99, max

"#]],
    );
    assert_error(
        r#"stale_rate{op="write"} < 1%"#,
        str![[r#"
error: `stale_rate` is not reported for the operation `write`
 --> s.toml:1:27
  |
1 | require = ['stale_rate{op="write"} < 1%']
  |                           ^^^^^^^
  |
  = help: available operations: read, update

"#]],
    );
    assert_error(
        r#"recovery{location="SIN"}.p50 < 1s"#,
        str![[r#"
error: `recovery` has no statistic `p50`
 --> s.toml:1:38
  |
1 | require = ['recovery{location="SIN"}.p50 < 1s']
  |                                      ^^^
  |
  = help: available statistics: per_incident

"#]],
    );
}

#[test]
fn invalid_values_and_comparisons() {
    assert_error(
        "latency.p99 < 50",
        str![[r#"
error: `50` has no unit
 --> s.toml:1:27
  |
1 | require = ['latency.p99 < 50']
  |                           ^^
  |
  = help: use 50s, or a time with a unit, such as 250ms, 60s or 1h30m

"#]],
    );
    assert_error(
        "stale_rate < 101%",
        str![[r#"
error: `101%` is not between 0 and 1 (or 0% and 100%)
 --> s.toml:1:26
  |
1 | require = ['stale_rate < 101%']
  |                          ^^^^

"#]],
    );
    assert_error(
        "stale_rate = 0",
        str![[r#"
error: expected a comparison, found `=`
 --> s.toml:1:24
  |
1 | require = ['stale_rate = 0']
  |                        ^
  |
  = help: use <, <=, >, >= or ==

"#]],
    );
    assert_error(
        "stale_rate == 1%",
        str![[r#"
error: `stale_rate` cannot be tested for equality with this value
 --> s.toml:1:24
  |
1 | require = ['stale_rate == 1%']
  |                        ^^
  |
  = help: `==` works only with 0 (none observed) and, for percentages, with 100% (all)
  = help: otherwise use <, <=, > or >=

"#]],
    );
    assert_error(
        "stale_rate >= 0%",
        str![[r#"
error: `stale_rate` is never below this value, so the threshold always passes
 --> s.toml:1:27
  |
1 | require = ['stale_rate >= 0%']
  |                           ^^
  |
  = help: use `== 0` to require none, or `== 100%` to require all

"#]],
    );
}

/// Durations and rates are never negative, so these thresholds could never pass.
#[test]
fn rejects_impossible_thresholds() {
    let mut messages = Transcript::default();
    for threshold in ["stale_rate < 0%", "latency{op=read}.p99 < 0ms"] {
        messages.add(threshold, threshold_error(threshold));
    }
    messages.assert_eq(stored("thresholds/impossible_thresholds_are_refused"));
}

/// `check` reports every error in one pass, including the duplicate threshold.
#[test]
fn reports_all_threshold_errors() {
    let text = format!(
        "require = ['behind < 1', 'behind<', '', 'behind < 1', 'latency{{op=\"read}} < 1s']\n{SMALL}"
    );
    let stderr = TestDir::empty()
        .file("s.toml", text)
        .edgelag("check s.toml")
        .run()
        .exits(2)
        .stderr();
    assert_text(stderr, stored("thresholds/errors_of_all_thresholds"));
}

/// If the scenario can't produce a threshold's metric, `check` explains why before anything runs.
#[test]
fn warns_about_thresholds_on_unavailable_metrics() {
    let mut messages = Transcript::default();
    for threshold in [
        r#"stale_rate{location="IAD"} < 1%"#,
        "read_your_writes_violations == 0",
        r#"latency{op="delete"}.p99 < 1s"#,
        "cost < 5 USD",
        r#"utilization{location="IAD"} < 50%"#,
        "recovery < 5s",
        "hit_ratio{tier=upper} > 50%",
    ] {
        let dir = TestDir::empty().file(
            "s.toml",
            format!("require = ['{threshold}', 'stale_rate < 90%']\n{SMALL}"),
        );
        let stderr = dir.edgelag("check s.toml").run().exits(0).stderr();
        messages.add(threshold, stderr);
    }

    messages.assert_eq(stored(
        "thresholds/thresholds_on_quantities_without_results",
    ));
}

/// Returns whether `METRICS` declares the row's combination of metric, unit, statistic, and
/// operation.
fn is_declared_metric(row: &TableRow) -> bool {
    let Some(metric) = METRICS.iter().find(|metric| metric.name == row["metric"]) else {
        return false;
    };
    let stats = if row["location"] == "*" {
        metric.stats
    } else {
        metric.location_stats
    };

    metric.unit.name() == row["unit"]
        && stats.iter().any(|stat| stat.name() == row["stat"])
        && metric.ops.iter().any(|op| op.name() == row["op"])
}

/// Every row in the published summaries must be usable in a threshold, with the same unit.
#[test]
#[ignore = "slow"]
fn thresholds_cover_every_summary_row() {
    let mut undeclared_rows = BTreeSet::new();
    for dir in std::fs::read_dir(edgelag_test_support::repository::root().join("results/published"))
        .unwrap()
    {
        let summary = dir.unwrap().path().join("summary.csv");
        let mut table = csv::Reader::from_path(summary).unwrap();
        for row in table.deserialize() {
            let row: TableRow = row.unwrap();
            if !is_declared_metric(&row) {
                undeclared_rows.insert(format!(
                    "{} {} {} {}",
                    row["metric"], row["op"], row["stat"], row["unit"]
                ));
            }
        }
    }

    assert_eq!(
        undeclared_rows,
        BTreeSet::new(),
        "src/model/case/metrics/table.rs does not list these"
    );
}
