//! The overwrite policy, which keeps commands from clobbering the user's files.
//!
//! 1. A command never overwrites its own inputs.
//! 2. Unmodified edgelag results can be overwritten.
//! 3. Overwriting anything else requires `--force`.
//!
//! Commands check the policy twice: before starting work, and again at write time.

use std::path::Path;

use crate::failure::CliError;
use crate::input;
use crate::output::display_path;

/// The policy for files that were created or edited outside edgelag.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ForeignFiles {
    Reject,
    /// Overwrite files whose names collide with new output, and keep the rest.
    Replace,
}

impl ForeignFiles {
    pub(crate) fn from_force(force: bool) -> ForeignFiles {
        if force {
            ForeignFiles::Replace
        } else {
            ForeignFiles::Reject
        }
    }
}

/// The provenance of an existing file.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum FileOwner {
    Edgelag,
    /// An edgelag result that no longer matches its manifest checksum.
    Edited,
    /// The file can't be attributed to edgelag. This includes every file outside a results
    /// directory.
    Unknown,
}

/// The reason a file must not be overwritten.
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

/// Checks that the existing file at `path` may be overwritten, returning a user error if not.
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

/// Returns `true` if an obsolete result is safe to delete. Ignores `--force`, which allows
/// overwriting but not deleting.
pub(super) fn is_removable(path: &Path, owner: FileOwner) -> bool {
    find_conflict(path, owner, ForeignFiles::Reject).is_none()
}
