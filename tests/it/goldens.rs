//! Golden tests: on x86-64 Linux, the binary must reproduce the published results exactly.
//!
//! `results/published/` holds the files that people read: the text summary, `summary.csv`, and the
//! charts used in the docs. The remaining output files, except `report.html`, are checked against
//! hashes in `tests/it/goldens/`.
//!
//! To update the goldens, run `SNAPSHOTS=overwrite cargo test --test it goldens:: --
//! --include-ignored`, then `docs/update.py`. Put the update in its own commit and explain why the
//! results changed.

use std::fs;
use std::path::Path;

use serde_json::Value;
use sha2::{Digest, Sha256};

use edgelag_test_support::pictures;
use edgelag_test_support::repository::{assert_generated, root};

use crate::edgelag::{CommandOutput, TestDir};
use crate::summaries::{assert_summaries_match, stored_summary};

/// Runs `scenarios/<scenario>.toml` and writes the results to `out/` under `dir`.
#[track_caller]
fn run(scenario: &str, options: &str, dir: &TestDir) -> CommandOutput {
    dir.edgelag(&format!("run scenarios/{scenario}.toml {options} --out"))
        .arg(dir.join("out"))
        .current_dir(root())
        .run()
        .exits(0)
}

/// Runs a published scenario and checks its output files against their golden copies or
/// fingerprints.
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
        // The report inlines its JavaScript and CSS, so it can change even when the results don't.
        if name == "report.html" {
            continue;
        }

        let mut text = dir.text(&format!("out/{name}"));
        // Strip the manifest's trailing checksums, since they cover the report too.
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

/// Returns the first 16 hex digits of the SHA-256 hash, as printed by `sha256sum`.
fn fingerprint(text: &str) -> String {
    let hash = Sha256::digest(text);
    hash[..8].iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Asserts that the JSON and Markdown outputs contain the published summary. Runs the scenario
/// twice, because a run prints only one format.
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
    let paragraphs = markdown.split("\n\n").skip(1).take(summary.len());
    let headline: Vec<String> = paragraphs
        .map(|text| text.replace(['\\', '*'], ""))
        .collect();
    assert_eq!(headline, summary);
}

/// Checks the output formats for the two published comparisons that run fastest.
#[test]
#[ignore = "slow"]
fn json_and_markdown_match_published_summary() {
    assert_formats_match_summary("partition");
    assert_formats_match_summary("trace-replay");
}

/// Checks the JSON and Markdown output of the slower published multi-case scenarios.
#[test]
#[ignore = "slow"]
fn json_and_markdown_match_all_published_summaries() {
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

/// The guide quotes this comparison's verdict and table verbatim.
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
