//! Confines file access to a single directory, using capability-based handles from `cap_std`.

use std::ffi::OsStr;
use std::fs::File;
use std::io::{Error, ErrorKind, Read, Result, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use cap_fs_ext::{DirExt, FollowSymlinks, MetadataExt, OpenOptionsFollowExt, OpenOptionsSyncExt};
use cap_std::fs::{Dir, FileType, Metadata, OpenOptions};

use super::fault_injection::{FaultInjector, Step};
use crate::signals;

/// The maximum size for a whole-file read. It is large enough for result tables with 10,000 cases.
const MAX_BYTES: u64 = 256 << 20;

/// A handle to an open directory. Entries are addressed by bare file name.
#[derive(Clone, Debug)]
pub(crate) struct Directory {
    path: PathBuf,
    handle: Arc<Dir>,
    faults: FaultInjector,
}

/// A regular file opened through a `Directory`.
#[derive(Debug)]
pub(crate) struct PlainFile {
    file: File,
    faults: FaultInjector,
}

/// Controls how [`Directory::file_in_place`] handles a missing file.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum IfMissing {
    Create,
    Fail,
}

impl Directory {
    /// Opens an existing directory. An empty path means the current directory.
    pub(crate) fn open(path: &Path) -> Result<Directory> {
        let open_path = if path.as_os_str().is_empty() {
            Path::new(".")
        } else {
            path
        };
        let handle = Dir::open_ambient_dir(open_path, cap_std::ambient_authority())?;
        Ok(Directory {
            path: path.to_owned(),
            handle: Arc::new(handle),
            faults: FaultInjector::for_this_thread(),
        })
    }

    /// Opens a directory for writing, creating it and any missing parents.
    pub(crate) fn create(path: &Path) -> Result<Directory> {
        // Defer signals from here on, since an immediate exit would leave lock files and temporary
        // files behind.
        signals::defer()?;

        std::fs::create_dir_all(path)?;
        Directory::open(path)
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// Returns all entry names in sorted order.
    pub(crate) fn names(&self) -> Result<Vec<String>> {
        let mut names = Vec::new();
        for entry in self.handle.entries()? {
            names.push(entry?.file_name().to_string_lossy().into_owned());
        }
        names.sort();
        Ok(names)
    }

    /// Opens all immediate subdirectories in name order.
    pub(crate) fn subdirs(&self) -> Result<Vec<Directory>> {
        let mut subdirs = Vec::new();
        for name in self.names()? {
            if self.kind(&name)?.is_some_and(|kind| kind.is_dir()) {
                let handle = self.handle.open_dir_nofollow(&name)?;
                subdirs.push(Directory {
                    path: self.path.join(&name),
                    handle: Arc::new(handle),
                    faults: self.faults.clone(),
                });
            }
        }
        Ok(subdirs)
    }

    /// Returns `true` if `name` exists, regardless of its file type.
    pub(crate) fn contains(&self, name: &str) -> Result<bool> {
        Ok(self.kind(name)?.is_some())
    }

    /// Returns `true` if `name` is a regular file. Symlinks don't count.
    pub(super) fn is_file(&self, name: &str) -> Result<bool> {
        Ok(self.kind(name)?.is_some_and(|kind| kind.is_file()))
    }

    /// Returns the entry's file type without following symlinks, or `None` if it doesn't exist.
    fn kind(&self, name: &str) -> Result<Option<FileType>> {
        if !is_bare_name(name) {
            return Err(invalid_entry("it is not a plain file name"));
        }
        match self.handle.symlink_metadata(name) {
            Ok(metadata) => Ok(Some(metadata.file_type())),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Fails if `name` exists but is not a regular file. Call this before opening an entry, to
    /// avoid opening a pipe or device.
    fn check_file_type(&self, name: &str) -> Result<()> {
        let Some(kind) = self.kind(name)? else {
            return Ok(());
        };

        if kind.is_file() {
            Ok(())
        } else if kind.is_symlink() {
            Err(invalid_entry(
                "it is a symbolic link; links are not followed",
            ))
        } else if kind.is_dir() {
            Err(invalid_entry("it is a directory"))
        } else {
            Err(invalid_entry("it is not a regular file"))
        }
    }

    /// Opens a regular file in nonblocking mode without following symlinks.
    fn open_file(&self, name: &str, options: &mut OpenOptions) -> Result<PlainFile> {
        self.faults.step(Step::Open)?;
        options.read(true).follow(FollowSymlinks::No).nonblock(true);
        let file = self.handle.open_with(name, options)?.into_std();

        // Guard against a TOCTOU race: the entry may have been swapped since the file type check.
        if !file.metadata()?.is_file() {
            return Err(invalid_entry("it is not a regular file"));
        }
        Ok(PlainFile {
            file,
            faults: self.faults.clone(),
        })
    }

    /// Opens a file for reading.
    pub(crate) fn file(&self, name: &str) -> Result<PlainFile> {
        self.check_file_type(name)?;
        self.open_file(name, &mut OpenOptions::new())
    }

    /// Reads a file into memory, failing if it exceeds [`MAX_BYTES`].
    pub(crate) fn read(&self, name: &str) -> Result<Vec<u8>> {
        let PlainFile { file, .. } = self.file(name)?;
        let mut bytes = Vec::new();
        file.take(MAX_BYTES + 1).read_to_end(&mut bytes)?;

        if bytes.len() as u64 > MAX_BYTES {
            return Err(Error::other(format!(
                "it is larger than the limit of {} MiB",
                MAX_BYTES >> 20
            )));
        }
        Ok(bytes)
    }

    /// Opens a file for in-place reads and writes. Rejects files with multiple hard links, since
    /// writing to one could modify a file outside this directory.
    pub(crate) fn file_in_place(&self, name: &str, if_missing: IfMissing) -> Result<PlainFile> {
        self.check_file_type(name)?;
        let create = if_missing == IfMissing::Create;
        let file = self.open_file(name, OpenOptions::new().write(true).create(create))?;

        if file.link_count()? > 1 {
            return Err(invalid_entry("it has another hard link"));
        }
        Ok(file)
    }

    /// Creates an empty file, first removing any existing file called `name`, such as a leftover
    /// from an interrupted run.
    pub(crate) fn new_file(&self, name: &str) -> Result<PlainFile> {
        self.remove(name)?;
        self.open_file(name, OpenOptions::new().write(true).create_new(true))
    }

    /// Renames `from` to `to`, replacing `to` if it exists.
    pub(crate) fn rename(&self, from: &str, to: impl AsRef<OsStr>) -> Result<()> {
        self.faults.step(Step::Rename)?;
        self.handle.rename(from, &self.handle, to.as_ref())
    }

    /// Renames `name` to `to`, or returns `false` if `name` doesn't exist. Fails if `name` is a
    /// directory.
    pub(super) fn rename_if_exists(&self, name: &str, to: &str) -> Result<bool> {
        match self.kind(name)? {
            None => Ok(false),
            Some(kind) if kind.is_dir() => Err(is_a_directory()),
            Some(_) => self.rename(name, to).map(|()| true),
        }
    }

    /// Removes a file or symlink if it exists. A symlink's target is left untouched.
    pub(crate) fn remove(&self, name: &str) -> Result<()> {
        match self.kind(name)? {
            None => Ok(()),
            Some(_) => self.handle.remove_file_or_symlink(name),
        }
    }
}

impl PlainFile {
    /// Returns the underlying file. I/O through it bypasses fault injection.
    pub(crate) fn as_file(&self) -> &File {
        &self.file
    }

    /// Returns the hard link count, which is 0 once the file has been deleted.
    pub(super) fn link_count(&self) -> Result<u64> {
        Ok(Metadata::from_file(&self.file)?.nlink())
    }

    /// Syncs the file's contents and metadata to disk.
    pub(crate) fn sync(&self) -> Result<()> {
        self.faults.step(Step::Sync)?;
        self.file.sync_all()
    }
}

impl Write for PlainFile {
    fn write(&mut self, bytes: &[u8]) -> Result<usize> {
        let count = self.faults.bytes_to_write(bytes.len())?;
        self.file.write(&bytes[..count])
    }

    fn flush(&mut self) -> Result<()> {
        self.file.flush()
    }
}

/// Builds the error for an entry that fails a safety check.
fn invalid_entry(reason: &str) -> Error {
    Error::new(ErrorKind::InvalidInput, reason)
}

pub(super) fn is_a_directory() -> Error {
    Error::new(ErrorKind::IsADirectory, "it is a directory")
}

/// Returns `true` if `name` is a single, normal path component, and so can't escape the directory.
pub(crate) fn is_bare_name(name: &str) -> bool {
    Path::new(name).file_name().is_some_and(|file| file == name) && !name.contains('\0')
}
