//! The reference of the guide, made from the program.

/// Pages about exit codes, files and metrics.
mod pages;
/// The page about scenario keys.
mod scenario;

use std::fs;
use std::path::Path;

use edgelag::Stat;
use edgelag_core::case::METRICS;

/// Holds the files in the repository to what the program says now, or writes them if
/// `EDGELAG_UPDATE` is set.
#[test]
#[allow(
    clippy::disallowed_methods,
    reason = "the user decides whether to update"
)]
fn generated_files_are_up_to_date() {
    let files = [
        ("docs/src/reference/scenario.md", scenario::page()),
        ("docs/src/reference/metrics.md", pages::metrics()),
        ("docs/src/reference/files.md", pages::files()),
        ("docs/src/reference/exit-codes.md", pages::exit_codes()),
        (
            "scenarios/scenario.schema.json",
            json(&edgelag_scenario::schema()),
        ),
        (
            "src/api/results.schema.json",
            json(&edgelag_api::results_schema()),
        ),
    ];
    let is_update = std::env::var_os("EDGELAG_UPDATE").is_some();
    let mut outdated = Vec::new();
    for (name, text) in files {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(name);
        if fs::read_to_string(&path).is_ok_and(|committed| committed == text) {
            continue;
        }
        outdated.push(name);
        if is_update {
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(&path, text).unwrap();
        }
    }
    assert!(
        outdated.is_empty() || is_update,
        "outdated: {}\nregenerate: EDGELAG_UPDATE=1 cargo test --test it reference::",
        outdated.join(", ")
    );
}

fn json(schema: &serde_json::Value) -> String {
    serde_json::to_string_pretty(schema).expect("keys are strings") + "\n"
}

#[test]
fn the_library_has_every_statistic() {
    for stat in METRICS
        .iter()
        .flat_map(|metric| metric.stats.iter().chain(metric.at_locations))
    {
        assert!(
            Stat::ALL.iter().any(|known| known.name() == *stat),
            "`Stat` in src/api/names.rs lacks {stat}"
        );
    }
}
