//! `edgelag new`.

use std::fs::File;
use std::io::{ErrorKind, Write};
use std::path::Path;

use super::args::NewArgs;
use super::failure::CliError;
use super::output::{display_path, print_message, print_scenario};
use super::presets::find;

/// The default template.
const TEMPLATE: &str = include_str!("new.toml");

pub(super) fn new(args: &NewArgs) -> Result<(), CliError> {
    let text = match &args.preset {
        Some(name) => find(name)?.text,
        None => TEMPLATE,
    };
    let Some(path) = &args.file else {
        return print_scenario(text);
    };
    create(path, text)?;
    print_message(&format!(
        "created {0}; run it with: edgelag run {0}",
        display_path(path)
    ));
    add_schema(path)
}

/// Writes a new file. An existing one is a user error.
pub(super) fn create(path: &Path, text: &str) -> Result<(), CliError> {
    File::create_new(path)
        .and_then(|mut file| file.write_all(text.as_bytes()))
        .map_err(|error| {
            let path = display_path(path);
            match error.kind() {
                ErrorKind::AlreadyExists => CliError::user(format!(
                    "{path} already exists\n  = help: choose another file name"
                )),
                _ => CliError::io(format!("writing {path}"), &error),
            }
        })
}

/// Writes the JSON Schema that the first line of the scenario refers to, unless the file exists.
fn add_schema(scenario: &Path) -> Result<(), CliError> {
    let path = scenario.with_file_name("scenario.schema.json");
    if path.symlink_metadata().is_err() {
        create(&path, edgelag_scenario::SCHEMA)?;
        print_message(&format!(
            "created {}, the JSON Schema for editor support",
            display_path(&path)
        ));
    }
    Ok(())
}
