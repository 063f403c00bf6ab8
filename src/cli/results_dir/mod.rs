//! Safe access to directories that hold results and saved trials.
//!
//! A results directory can come from anywhere, so edgelag treats its contents as untrusted. All
//! access goes through `Directory` and follows these rules:
//!
//! 1. Files are opened by bare name relative to a directory handle, which prevents path traversal.
//! 2. Symlinks are never followed. Pipes, devices, and sockets are never opened.
//! 3. Reads have a size limit.
//! 4. Files are replaced by atomic rename. Only the lock file and the trial journal are written in
//!    place, and only if they have a single hard link.
//! 5. A name listed in a manifest or lock file is ignored unless edgelag could have produced it.
//!
//! Paths supplied by the user are trusted, so symlinks are followed in the directory's own path and
//! in an [`OutputFile`] path.
//!
//! The `overwrite` module decides which existing files may be replaced.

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
