//! Decides whether a command may replace a file. Every command that writes asks here, before its
//! work and again when it writes.
//!
//! 1. An input of the command is never replaced.
//! 2. A result that edgelag has written, and nobody has changed, is replaced.
//! 3. Any other file is replaced only with `--force`.

use std::path::Path;

use crate::failure::CliError;
use crate::input;
use crate::output::display_path;

/// What to do with files that edgelag has not written.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ForeignFiles {
    Reject,
    /// Replace those that have the names of new files, and leave the others.
    Replace,
}

impl ForeignFiles {
    /// What the flag `--force` asks for.
    pub(crate) fn from_force(force: bool) -> ForeignFiles {
        if force {
            ForeignFiles::Replace
        } else {
            ForeignFiles::Reject
        }
    }
}

/// Who has written an existing file.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum FileOwner {
    Edgelag,
    /// A result whose checksum differs from that in the manifest.
    Edited,
    /// Nothing shows that edgelag has written it. This holds for all files outside results folders.
    Unknown,
}

/// Why a file must stay.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Conflict {
    Input,
    Edited,
    Unknown,
}

fn find_conflict(path: &Path, owner: FileOwner, foreign_files: ForeignFiles) -> Option<Conflict> {
    if input::is_input(path) {
        return Some(Conflict::Input);
    }
    match (owner, foreign_files) {
        (FileOwner::Edgelag, _) | (_, ForeignFiles::Replace) => None,
        (FileOwner::Edited, ForeignFiles::Reject) => Some(Conflict::Edited),
        (FileOwner::Unknown, ForeignFiles::Reject) => Some(Conflict::Unknown),
    }
}

/// Fails with a user error unless the existing file at `path` may be replaced.
pub(crate) fn check_replaceable(
    path: &Path,
    owner: FileOwner,
    foreign_files: ForeignFiles,
) -> Result<(), CliError> {
    const FORCE: &str = "write to another path, move the file, or replace it with --force";

    let (problem, help) = match find_conflict(path, owner, foreign_files) {
        None => return Ok(()),
        Some(Conflict::Input) => ("is an input of this command", "write to another path"),
        Some(Conflict::Edited) => ("has changed since edgelag wrote it", FORCE),
        Some(Conflict::Unknown) => ("already exists", FORCE),
    };
    Err(CliError::user(format!("{} {problem}", display_path(path))).with_help(help))
}

/// Whether an outdated result may be deleted. `--force` permits only to replace files.
pub(super) fn is_removable(path: &Path, owner: FileOwner) -> bool {
    find_conflict(path, owner, ForeignFiles::Reject).is_none()
}
