//! Tests the typical stale read that `edgelag run` shows in its HTML report.

use std::fs;

use serde_json::Value;

use crate::edgelag::TestDir;

/// Returns whether the report in `results` shows a stale read. Asserts that `story.svg` exists only
/// in that case, and that the directory has no `why` files.
fn shows_stale_read(dir: &TestDir, results: &str) -> bool {
    let names = dir.file_names(results);
    assert!(
        !names.iter().any(|name| name.starts_with("why")),
        "{names:?}"
    );

    let page = dir.text(&format!("{results}/report.html"));
    let has_file = names.contains(&"story.svg".to_owned());
    assert_eq!(page.contains("A typical stale read"), has_file);
    has_file
}

/// `run` writes the stale read's chart, but none of the other files that `why` produces.
#[test]
fn single_case_report_shows_stale_read() {
    let dir = TestDir::with_small();
    dir.edgelag("run small.toml -q -o one").run().exits(0);
    assert!(shows_stale_read(&dir, "one"));

    let sweep = dir.edgelag("run small.toml -q -o several --vary ttl=1s,2s");
    sweep.run().exits(0);
    assert!(!shows_stale_read(&dir, "several"));

    dir.edgelag("run small.toml -q -o strict")
        .set("namespace.kv.cache={}")
        .set("namespace.kv.replication.quorum.r=2")
        .run()
        .exits(0);
    assert!(!shows_stale_read(&dir, "strict"));
}

fn manifest_after_why(dir: &TestDir) -> Value {
    dir.edgelag("why out -q --at 10s").run().exits(0);
    dir.json("out/run.json")
}

#[test]
fn why_omits_chart_already_in_report() {
    let dir = TestDir::with_small();
    dir.edgelag("run small.toml -q -o out").run().exits(0);

    // Patch the manifest so that the run appears to have charted the same read as `why`.
    let mut manifest = manifest_after_why(&dir);
    let chart = manifest["parts"][0]["chart"].clone();
    assert!(chart.is_object());
    manifest["illustrations"]["charts"][1] = chart;
    fs::write(dir.join("out/run.json"), manifest.to_string()).unwrap();

    let part = &manifest_after_why(&dir)["parts"][0];
    assert!(
        part["lines"].is_array() && part["chart"].is_null(),
        "{part}"
    );
}

/// The chosen read must be typical on two measures: the time from cache fill to overwrite, and the
/// time from overwrite to read.
///
/// Picking the read with the median age doesn't ensure that. In lesson 1 (60 s TTL, 20 s between
/// writes on average), that read's value was overwritten within a second of being cached, which is
/// true of under 10% of stale reads.
#[test]
fn typical_read_is_not_outlier_in_either_interval() {
    let text = include_str!("../../../src/teach/lessons/01-what-a-ttl-costs/scenario.toml");
    let dir = TestDir::empty().file("lesson.toml", text.replace("require =", "# require ="));
    dir.edgelag("run lesson.toml -q -o out").run().exits(0);

    let manifest: Value = serde_json::from_slice(&dir.bytes("out/run.json")).unwrap();
    let charts = manifest["illustrations"]["charts"].as_array().unwrap();
    let chart = charts
        .iter()
        .find(|chart| chart["name"] == "story")
        .unwrap();
    let time = |step: usize| {
        chart["plot"]["story"]["steps"][step]["at"]
            .as_f64()
            .unwrap()
    };
    let [filled_at, committed_at, read_at] = [0, 1, 2].map(time);

    assert!((2.0..40.0).contains(&(committed_at - filled_at)), "{chart}");
    assert!((5.0..45.0).contains(&(read_at - committed_at)), "{chart}");
}
