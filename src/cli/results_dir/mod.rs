//! Folders that edgelag writes and reads: results, and saved trials.
//!
//! A folder may come from an untrusted source, so its content is never trusted. All access goes
//! through `Directory`, which enforces these rules:
//!
//! 1. Files are opened by plain name within the open folder. No path leads out of it.
//! 2. Links are not followed; pipes, devices and sockets are not opened.
//! 3. The size of files to read is limited.
//! 4. A file is replaced by renaming a complete new file. Only the lock file and the saved trials
//!    are written in place, and only if they have no other hard link.
//! 5. File names in a manifest or a lock file are ignored unless edgelag writes files with these
//!    names.
//!
//! The path of the folder itself comes from the user, so links in it are followed. This also holds
//! for the path of an [`OutputFile`].
//!
//! `permission` decides which existing files may be replaced.

mod directory;
mod fault_injection;
mod manifest;
mod overwrite;
mod replacement;
mod results;
mod single_file;

pub(crate) use directory::{Directory, IfMissing, PlainFile};
#[cfg(test)]
pub(crate) use fault_injection::{
    Step,
    tests::{DiskFailure, FaultInjector},
};
pub(crate) use manifest::{MANIFEST, ManifestError, ManifestFile, not_results_dir};
pub(crate) use overwrite::ForeignFiles;
pub(crate) use results::{JOURNAL, ResultsDir, UNFINISHED_JOURNAL, default_dir};
pub use single_file::OutputFile;
