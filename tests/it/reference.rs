//! Generates the guide's reference pages from the code so that they can't drift out of date.

/// Generates the exit code, file, and metric pages.
mod pages;
mod presets;
/// Generates the scenario key reference.
mod scenario;
/// Generates the answer key for the lessons.
mod teachers_key;

use edgelag_test_support::repository::{assert_generated, root};

/// Set `SNAPSHOTS=overwrite` to regenerate the pages. The scenario page is built from the
/// checked-in schema, so a schema change takes two runs to reach it.
#[test]
fn generated_files_are_up_to_date() {
    let files = [
        ("docs/src/reference/scenario.md", scenario::page()),
        ("docs/src/reference/metrics.md", pages::metrics()),
        ("docs/src/reference/presets.md", presets::page()),
        ("docs/src/reference/files.md", pages::files()),
        ("docs/src/reference/exit-codes.md", pages::exit_codes()),
        ("docs/src/reference/teachers-key.md", teachers_key::page()),
    ];
    for (path, text) in files {
        assert_generated(path, &text);
    }
}

/// Checks the committed schemas. They get their own test because the reference pages are built from
/// them.
#[test]
fn schemas_are_up_to_date() {
    let files = [
        (
            "scenarios/scenario.schema.json",
            pretty_json(&edgelag_scenario::schema()),
        ),
        (
            "src/scenario/scenario.schema.json",
            pretty_json(&edgelag_scenario::schema()),
        ),
        (
            "src/api/results.schema.json",
            pretty_json(&edgelag_api::results_schema()),
        ),
    ];
    for (path, text) in files {
        assert_generated(path, &text);
    }
}

fn pretty_json(schema: &serde_json::Value) -> String {
    serde_json::to_string_pretty(schema).expect("keys are strings") + "\n"
}

/// A published crate can only embed its own files, so the playground keeps copies of its examples.
#[test]
fn embedded_examples_are_up_to_date() {
    const COPIES: &str = "src/teach/playground/examples";

    for (copy, _) in crate::tidy::files(COPIES, &["toml"]) {
        let original = root().join(copy.replace(COPIES, "scenarios"));
        assert_generated(&copy, &std::fs::read_to_string(original).unwrap());
    }
}
