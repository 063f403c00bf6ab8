//! The workloads of the preset cards, which tests extend as `cards/NAME.toml`.

use std::path::PathBuf;

use edgelag_base::SourceFile;

use crate::repository;

/// The name by which scenarios of tests know the [`folder`].
pub const FOLDER_NAME: &str = "cards";

/// The folder with one scenario for each preset.
pub fn folder() -> PathBuf {
    repository::root().join("tools/cards/workloads")
}

/// A scenario that runs the workload of a preset's card. More lines can be added to it.
pub fn workload(preset: &str) -> String {
    format!("extends = '{FOLDER_NAME}/{preset}.toml'\n")
}

/// Opens the workload of a card, and no other file.
pub fn open(name: &str) -> Result<SourceFile, String> {
    let file = name
        .strip_prefix(FOLDER_NAME)
        .and_then(|rest| rest.strip_prefix('/'))
        .ok_or("there are no files here")?;
    let text = std::fs::read_to_string(folder().join(file)).map_err(|error| error.to_string())?;
    Ok(text.as_str().into())
}
