//! The workloads of the preset cards, which tests extend as `cards/NAME.toml`.

use std::path::PathBuf;

use edgelag_base::SourceFile;

use crate::repository;

/// The name by which scenarios of tests know the [`directory`].
pub const DIR_NAME: &str = "cards";

/// The folder with one scenario for each preset.
pub fn directory() -> PathBuf {
    repository::root().join("tools/cards/workloads")
}

/// A scenario that runs the workload of a preset's card. More lines can be added to it.
pub fn workload(preset: &str) -> String {
    format!("extends = '{DIR_NAME}/{preset}.toml'\n")
}

/// Opens the workload of a card, and no other file.
pub fn open(name: &str) -> Result<SourceFile, String> {
    let file = name
        .strip_prefix(DIR_NAME)
        .and_then(|rest| rest.strip_prefix('/'))
        .ok_or("there are no files here")?;
    let text =
        std::fs::read_to_string(directory().join(file)).map_err(|error| error.to_string())?;
    Ok(text.as_str().into())
}
