//! The checks of thresholds in `thresholds.csv`, `run.json` and the exit code.

use serde_json::json;

use edgelag_test_support::fixtures::thresholds::{EXACT, requiring};

use crate::edgelag::Folder;

const THRESHOLDS: &str = "results/s/thresholds.csv";

/// Runs a scenario that must end with this exit code.
#[track_caller]
fn run(text: String, code: i32) -> Folder {
    let folder = Folder::empty().file("s.toml", text);
    folder.edgelag("run s.toml").run().exits(code);
    folder
}

/// By hand: reads take 80 ms, and no run proves a maximum.
#[test]
fn the_exit_code_is_that_of_the_worst_status() {
    for (threshold, code, status, reason) in [
        ("read.p99 < 81ms", 0, "pass", ""),
        ("read.p99 < 79ms", 1, "fail", ""),
        ("read.max < 1s", 3, "inconclusive", "not_guaranteed"),
    ] {
        let rows = run(requiring(&[threshold, "stale_rate == 0"], EXACT), code).table(THRESHOLDS);
        assert_eq!(&rows[0]["status"], status);
        assert_eq!(&rows[0]["reason"], reason);
    }
}

#[test]
fn the_objective_has_a_row_with_the_status_of_the_case() {
    let text = format!("minimize = 'write.mean'\n{EXACT}");
    let rows = run(requiring(&["read.max < 79ms"], &text), 1).table(THRESHOLDS);

    let cells = ["kind", "metric", "value", "unit", "limit", "status"];
    assert_eq!(
        cells.map(|name| &rows[0][name]),
        ["require", "read.max", "0.08", "s", "0.079", "fail"]
    );
    assert_eq!(
        cells.map(|name| &rows[1][name]),
        ["minimize", "write.mean", "0.08", "s", "", "fail"]
    );
}

/// A spreadsheet must not take the name for a formula, nor the page for markup.
#[test]
fn names_with_special_characters_are_escaped() {
    let text = EXACT
        .replace("namespace.kv", r#"namespace."=<b>\"q\"</b>""#)
        .replace(r#"namespace = "kv""#, r#"namespace = '=<b>"q"</b>'"#);
    let threshold = r#"read{namespace="=<b>\"q\"</b>"}.p99 < 50ms"#;
    let folder = run(requiring(&[threshold], &text), 1);
    let rows = folder.table(THRESHOLDS);

    assert_eq!(&rows[0]["threshold"], threshold);
    assert_eq!(&rows[0]["namespace"], r#"'=<b>"q"</b>"#);
    assert!(
        !folder
            .text("results/s/report.html")
            .contains(r#"<b>"q"</b>"#)
    );

    let manifest = folder.json("results/s/run.json");
    assert_eq!(
        manifest["thresholds"],
        json!({ "pass": 0, "inconclusive": 0, "fail": 1 })
    );
}
