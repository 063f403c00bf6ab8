//! `edgelag new`: generates a short starter scenario for modeling the user's workload on a preset.

use std::path::Path;

use edgelag_scenario::{Preset, starter_scenario};

use crate::args::NewArgs;
use crate::failure::CliError;
use crate::output::{display_path, print_message, print_scenario};
use crate::results_dir::{ForeignFiles, OutputFile};
use crate::source::find_preset;

pub(super) fn new(args: &NewArgs) -> Result<(), CliError> {
    let text = starter_scenario(find_system(&args.on)?);

    let Some(path) = &args.file else {
        return print_scenario(&text);
    };
    args.force.claim(path)?.write(&text)?;
    print_message(&format!(
        "created {0}; run it with: edgelag run {0}",
        display_path(path)
    ));
    add_schema(path)
}

/// Looks up the preset passed to `--on`, rejecting a comma-separated list.
fn find_system(name: &str) -> Result<&'static Preset, CliError> {
    if name.contains(',') {
        return Err(
            CliError::user("a new scenario starts on one system").with_help(format!(
                "pick one and compare them later: edgelag run my.toml --on {}",
                name.escape_debug()
            )),
        );
    }

    find_preset(name)
}

/// Writes the JSON Schema that the scenario's first line references, in the same directory as
/// `scenario`. Leaves an existing schema file alone.
fn add_schema(scenario: &Path) -> Result<(), CliError> {
    let path = scenario.with_file_name("scenario.schema.json");
    if path.symlink_metadata().is_err() {
        OutputFile::claim(&path, ForeignFiles::Reject)?.write(edgelag_scenario::SCHEMA)?;
        print_message(&format!(
            "created {}, the JSON Schema for editor support",
            display_path(&path)
        ));
    }
    Ok(())
}
