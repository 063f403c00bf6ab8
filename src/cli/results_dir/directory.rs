//! An open folder. All file access in the folder goes through it.

use std::ffi::OsStr;
use std::fs::File;
use std::io::{Error, ErrorKind, Read, Result, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use cap_fs_ext::{DirExt, FollowSymlinks, MetadataExt, OpenOptionsFollowExt, OpenOptionsSyncExt};
use cap_std::fs::{Dir, FileType, Metadata, OpenOptions};

use super::fault_injection::{FaultInjector, Step};
use crate::signals;

/// The size limit of files to read. The tables of ten thousand cases are smaller.
const MAX_BYTES: u64 = 256 << 20;

/// An open folder whose files are accessed by plain names.
#[derive(Clone, Debug)]
pub(crate) struct Directory {
    path: PathBuf,
    handle: Arc<Dir>,
    faults: FaultInjector,
}

/// A regular file of such a folder.
#[derive(Debug)]
pub(crate) struct PlainFile {
    file: File,
    faults: FaultInjector,
}

/// What [`Directory::file_in_place`] does if there is no such file.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum IfMissing {
    Create,
    Fail,
}

impl Directory {
    /// Opens an existing folder. The empty path is the current one.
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

    /// Opens a folder to write to it. Creates it, with its parents, if it is missing.
    pub(crate) fn create(path: &Path) -> Result<Directory> {
        // A signal that ended the program from here on would leave locks and temporary files.
        signals::defer()?;

        std::fs::create_dir_all(path)?;
        Directory::open(path)
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// The names of all entries, sorted.
    pub(crate) fn names(&self) -> Result<Vec<String>> {
        let mut names = Vec::new();
        for entry in self.handle.entries()? {
            names.push(entry?.file_name().to_string_lossy().into_owned());
        }
        names.sort();
        Ok(names)
    }

    /// Opens the subfolders, sorted by name.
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

    /// Whether there is an entry of any kind with this name.
    pub(crate) fn contains(&self, name: &str) -> Result<bool> {
        Ok(self.kind(name)?.is_some())
    }

    /// Whether there is a regular file with this name; a link is none.
    pub(super) fn is_file(&self, name: &str) -> Result<bool> {
        Ok(self.kind(name)?.is_some_and(|kind| kind.is_file()))
    }

    /// The type of an entry; `None` if it does not exist.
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

    /// Rejects an existing entry that is not a regular file, before anything opens it.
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

    /// Follows no link, and never blocks.
    fn open_file(&self, name: &str, options: &mut OpenOptions) -> Result<PlainFile> {
        self.faults.step(Step::Open)?;
        options.read(true).follow(FollowSymlinks::No).nonblock(true);
        let file = self.handle.open_with(name, options)?.into_std();

        // The entry may have been replaced since its kind was checked.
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

    /// Reads a whole file of at most [`MAX_BYTES`].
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

    /// Opens a file for reading and writing in place. Files with other hard links are rejected:
    /// they could belong to another folder.
    pub(crate) fn file_in_place(&self, name: &str, if_missing: IfMissing) -> Result<PlainFile> {
        self.check_file_type(name)?;
        let create = if_missing == IfMissing::Create;
        let file = self.open_file(name, OpenOptions::new().write(true).create(create))?;

        if file.link_count()? > 1 {
            return Err(invalid_entry("it has another hard link"));
        }
        Ok(file)
    }

    /// Creates a file and replaces a leftover of an interrupted run.
    pub(crate) fn new_file(&self, name: &str) -> Result<PlainFile> {
        self.remove(name)?;
        self.open_file(name, OpenOptions::new().write(true).create_new(true))
    }

    /// Renames a file and replaces the target.
    pub(crate) fn rename(&self, from: &str, to: impl AsRef<OsStr>) -> Result<()> {
        self.faults.step(Step::Rename)?;
        self.handle.rename(from, &self.handle, to.as_ref())
    }

    /// Renames a file if it exists, and returns whether it does. Fails for a folder.
    pub(super) fn rename_if_exists(&self, name: &str, to: &str) -> Result<bool> {
        match self.kind(name)? {
            None => Ok(false),
            Some(kind) if kind.is_dir() => Err(is_a_directory()),
            Some(_) => self.rename(name, to).map(|()| true),
        }
    }

    /// Deletes a file or a link, but not the target of the link. Does nothing if it does not exist.
    pub(crate) fn remove(&self, name: &str) -> Result<()> {
        match self.kind(name)? {
            None => Ok(()),
            Some(_) => self.handle.remove_file_or_symlink(name),
        }
    }
}

impl PlainFile {
    /// The underlying file, for reading.
    pub(crate) fn as_file(&self) -> &File {
        &self.file
    }

    /// The number of its names; 0 if it has been deleted.
    pub(super) fn link_count(&self) -> Result<u64> {
        Ok(Metadata::from_file(&self.file)?.nlink())
    }

    /// Flushes the data to the disk.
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

/// The error for an entry that breaks a rule of the folder.
fn invalid_entry(reason: &str) -> Error {
    Error::new(ErrorKind::InvalidInput, reason)
}

pub(super) fn is_a_directory() -> Error {
    Error::new(ErrorKind::IsADirectory, "it is a directory")
}

/// Whether a name contains no path that leads out of the folder.
pub(crate) fn is_bare_name(name: &str) -> bool {
    Path::new(name).file_name().is_some_and(|file| file == name) && !name.contains('\0')
}
