//! The reference of the guide, made from the program.

/// Pages about exit codes, files and metrics.
mod pages;
/// The page about presets.
mod presets;
/// The page about scenario keys.
mod scenario;
/// The answers to the lessons.
mod teachers_key;

use edgelag_test_support::repository::assert_generated;

/// `SNAPSHOTS=overwrite` writes the files. The page about scenarios is made from the committed
/// schema, so it follows only in a second run.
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

/// The pages are made from the stored schemas, so these are renewed on their own.
#[test]
fn schemas_are_up_to_date() {
    let files = [
        (
            "scenarios/scenario.schema.json",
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
