//! Lets test scenarios extend a preset's workload from `tools/cards/workloads`, using the path
//! `cards/NAME.toml`.

use std::path::PathBuf;

use edgelag_base::SourceFile;

use crate::repository;

/// The path prefix that test scenarios use for [`directory`].
pub const DIR_NAME: &str = "cards";

/// Returns the workload directory, which holds one scenario per preset.
pub fn directory() -> PathBuf {
    repository::root().join("tools/cards/workloads")
}

/// Returns scenario TOML that extends `preset`'s workload in `tools/cards/workloads`. Callers can
/// append more settings.
pub fn workload(preset: &str) -> String {
    format!("extends = '{DIR_NAME}/{preset}.toml'\n")
}

/// Reads a card workload, rejecting any path that doesn't start with `cards/`.
pub fn open(name: &str) -> Result<SourceFile, String> {
    let file = name
        .strip_prefix(DIR_NAME)
        .and_then(|rest| rest.strip_prefix('/'))
        .ok_or("there are no files here")?;
    let text =
        std::fs::read_to_string(directory().join(file)).map_err(|error| error.to_string())?;
    Ok(text.as_str().into())
}
