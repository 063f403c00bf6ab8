//! The published results. On Linux on x86-64, the program must reproduce them exactly.
//!
//! `results/published/` has what people read: the summary, `summary.csv`, and the charts that the
//! docs show. `goldens/` beside this file has a fingerprint of every other file of each run.
//!
//! To move them, run `SNAPSHOTS=overwrite cargo test --test it goldens:: -- --include-ignored` and
//! `docs/update.py`, commit that alone, and explain the cause in the commit message.

use std::fs;
use std::path::Path;

use serde_json::Value;
use sha2::{Digest, Sha256};

use edgelag_test_support::pictures;
use edgelag_test_support::repository::{assert_generated, root};

use crate::edgelag::{CommandOutput, TestDir};
use crate::summaries::{assert_summaries_match, stored_summary};

/// Runs a scenario of `scenarios/`, and writes its results to `out` in the folder.
#[track_caller]
fn run(scenario: &str, options: &str, dir: &TestDir) -> CommandOutput {
    dir.edgelag(&format!("run scenarios/{scenario}.toml {options} --out"))
        .arg(dir.join("out"))
        .current_dir(root())
        .run()
        .exits(0)
}

/// Runs a published scenario, and compares each of its files with the published file or its
/// fingerprint.
#[track_caller]
fn assert_reproduced(scenario: &str) {
    let dir = TestDir::empty();
    let output = run(scenario, "--format human", &dir);
    let published = format!("results/published/{scenario}");

    let out = dir.join("out").display().to_string();
    let stdout = output
        .stdout()
        .replace(&out, &format!("results/{scenario}"));
    assert_generated(&format!("{published}/summary.txt"), &stdout);

    let mut fingerprints = String::new();
    for name in dir.file_names("out") {
        // The page contains its script and style, which change without any result.
        if name == "report.html" {
            continue;
        }

        let mut text = dir.text(&format!("out/{name}"));
        // The manifest ends with the checksums of the other files, also with that of the page.
        if let Some((start, _)) = text.rsplit_once(",\n  \"sha256\": {") {
            text = format!("{start}\n}}\n");
        }
        if Path::new(&name)
            .extension()
            .is_some_and(|kind| kind == "svg")
        {
            pictures::assert_labels_legible(&format!("{scenario}/{name}"), &text);
        }

        if name == "summary.csv" || root().join(&published).join(&name).exists() {
            assert_generated(&format!("{published}/{name}"), &text);
        } else {
            fingerprints += &format!("{}  {name}\n", fingerprint(&text));
        }
    }

    assert_generated(&format!("tests/it/goldens/{scenario}.txt"), &fingerprints);

    assert_summaries_match(&dir, &output);
}

/// The first 16 digits of what `sha256sum` prints.
fn fingerprint(text: &str) -> String {
    let hash = Sha256::digest(text);
    hash[..8].iter().map(|byte| format!("{byte:02x}")).collect()
}

/// JSON and Markdown have the published summary. A run prints one format, so each needs a run.
#[track_caller]
fn assert_formats_match_summary(scenario: &str) {
    let published = root().join(format!("results/published/{scenario}/summary.txt"));
    let published = fs::read_to_string(published).unwrap();

    let dir = TestDir::empty();
    let json = run(scenario, "--format json", &dir).stdout();
    let summary = stored_summary(&dir);
    assert!(published.starts_with(&summary.to_text(&[])), "{published}");
    let summary = summary.lines.clone();

    let json: Value = serde_json::from_str(&json).unwrap();
    assert_eq!(json["summary"], Value::from(summary.clone()));

    let dir = TestDir::empty();
    let markdown = run(scenario, "--format markdown", &dir).stdout();
    // What was simulated is a second list.
    let first_list: Vec<String> = markdown
        .lines()
        .skip_while(|line| !line.starts_with("- "))
        .map_while(|line| line.strip_prefix("- "))
        .map(|item| item.replace('\\', ""))
        .collect();
    assert_eq!(first_list, summary);
}

/// The two shortest published comparisons.
#[test]
#[ignore = "slow"]
fn json_and_markdown_match_published_summary() {
    assert_formats_match_summary("partition");
    assert_formats_match_summary("trace-replay");
}

/// All other published scenarios with several cases.
#[test]
#[ignore = "slow"]
fn before_release_json_and_markdown_match_all_published_summaries() {
    assert_formats_match_summary("flash-crowd");
    assert_formats_match_summary("policies-side-by-side");
    assert_formats_match_summary("cost-of-ttl");
    assert_formats_match_summary("edge-cache-ttl");
    assert_formats_match_summary("outage-and-refill");
    assert_formats_match_summary("quorum-n-r-w");
    assert_formats_match_summary("capacity-plan");
    assert_formats_match_summary("capacity-plan-cheapest");
    assert_formats_match_summary("large-service");
}

#[test]
fn quickstart() {
    assert_reproduced("quickstart");
}

#[test]
#[ignore = "slow"]
fn other_published_scenarios() {
    for scenario in [
        "user-preferences",
        "two-namespaces",
        "partition",
        "trace-replay",
        "cost-of-ttl",
        "edge-cache-ttl",
        "flash-crowd",
        "quorum-n-r-w",
        "outage-and-refill",
        "policies-side-by-side",
        "capacity-plan",
        "capacity-plan-cheapest",
        "large-service",
    ] {
        assert_reproduced(scenario);
    }
}

/// The guide shows the exact verdict and table of a comparison.
#[test]
#[ignore = "slow"]
fn guide_shows_current_verdicts() {
    let dir = TestDir::empty();
    let scenario = root().join("scenarios/quorum-or-cache.toml");
    let stdout = dir
        .edgelag("run --out out")
        .arg(scenario)
        .run()
        .exits(0)
        .no_stderr()
        .stdout();

    let end = stdout.find("\n\nSystem ").unwrap();
    let page = fs::read_to_string(root().join("docs/src/how-to/compare-policies.md")).unwrap();
    assert!(
        page.contains(&stdout[..end]),
        "compare-policies.md should show:\n{}",
        &stdout[..end]
    );
}
