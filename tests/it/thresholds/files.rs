//! Tests how threshold verdicts appear in `thresholds.csv`, `run.json`, and the exit code.

use serde_json::json;

use edgelag_test_support::fixtures::thresholds::{EXACT, with_thresholds};

use crate::edgelag::TestDir;

const THRESHOLDS_CSV: &str = "results/s/thresholds.csv";

/// Runs a scenario, asserts that it exits with `code`, and returns the working directory.
#[track_caller]
fn run(text: String, code: i32) -> TestDir {
    let dir = TestDir::empty().file("s.toml", text);
    dir.edgelag("run s.toml").run().exits(code);
    dir
}

/// Every read takes 80 ms. The `max` threshold is inconclusive because no finite run can prove an
/// upper bound.
#[test]
fn exit_code_reflects_worst_verdict() {
    for (threshold, code, status, reason) in [
        ("read.p99 < 81ms", 0, "pass", ""),
        ("read.p99 < 79ms", 1, "fail", ""),
        ("read.max < 1s", 3, "inconclusive", "not_guaranteed"),
    ] {
        let rows = run(
            with_thresholds(&[threshold, "stale_rate == 0"], EXACT),
            code,
        )
        .table(THRESHOLDS_CSV);
        assert_eq!(&rows[0]["status"], status);
        assert_eq!(&rows[0]["reason"], reason);
    }
}

#[test]
fn objective_row_reports_case_verdict() {
    let text = format!("minimize = 'write.mean'\n{EXACT}");
    let rows = run(with_thresholds(&["read.max < 79ms"], &text), 1).table(THRESHOLDS_CSV);

    let columns = ["kind", "metric", "value", "unit", "limit", "status"];
    assert_eq!(
        columns.map(|name| &rows[0][name]),
        ["require", "read.max", "0.08", "s", "0.079", "fail"]
    );
    assert_eq!(
        columns.map(|name| &rows[1][name]),
        ["minimize", "write.mean", "0.08", "s", "", "fail"]
    );
}

/// Guards against formula injection in the CSV file and HTML injection in the report.
#[test]
fn escapes_special_characters_in_names() {
    let text = EXACT
        .replace("namespace.kv", r#"namespace."=<b>\"q\"</b>""#)
        .replace(r#"namespace = "kv""#, r#"namespace = '=<b>"q"</b>'"#);
    let threshold = r#"read{namespace="=<b>\"q\"</b>"}.p99 < 50ms"#;
    let dir = run(with_thresholds(&[threshold], &text), 1);
    let rows = dir.table(THRESHOLDS_CSV);

    assert_eq!(&rows[0]["threshold"], threshold);
    assert_eq!(&rows[0]["namespace"], r#"'=<b>"q"</b>"#);
    assert!(!dir.text("results/s/report.html").contains(r#"<b>"q"</b>"#));

    let manifest = dir.json("results/s/run.json");
    assert_eq!(
        manifest["thresholds"],
        json!({ "pass": 0, "inconclusive": 0, "fail": 1 })
    );
}
