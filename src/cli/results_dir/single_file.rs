//! Writes one output file to a user-supplied path, without clobbering protected files or leaving a
//! partial one.

use std::fs::{self, File};
use std::hash::{BuildHasher, RandomState};
use std::io::{self, BufWriter, ErrorKind, IntoInnerError, Write};
use std::path::{Component, Path, PathBuf};

use super::directory::{Directory, is_a_directory};
use super::overwrite::{FileOwner, ForeignFiles, check_replaceable};
use crate::failure::CliError;
use crate::output::display_path;

/// A validated output path. Commands claim it before doing any expensive work, so that a bad path
/// fails fast.
#[derive(Debug)]
pub struct OutputFile {
    path: PathBuf,
    foreign_files: ForeignFiles,
}

/// The kind of file at an output path. Directories are rejected, so they have no variant.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Target {
    Missing,
    /// A regular file or a dangling symlink.
    File,
    /// A pipe, a device, or the file that stdout or stderr is redirected to. Streams are written
    /// directly instead of being replaced.
    Stream,
}

impl OutputFile {
    /// Checks that `path` is writable and passes the overwrite policy, without leaving anything on
    /// disk.
    pub(crate) fn claim(path: &Path, foreign_files: ForeignFiles) -> Result<OutputFile, CliError> {
        let output = OutputFile {
            path: collapse_missing_dirs(path),
            foreign_files,
        };
        if output.check()? != Target::Stream {
            check_writable(&output.destination()).map_err(output.write_error())?;
        }
        Ok(output)
    }

    /// Returns the path to show in messages.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Writes `content`, creating any missing parent directories. A regular file is replaced
    /// atomically.
    ///
    /// # Errors
    /// Fails on an I/O error, or if a protected file has appeared since the path was claimed. In
    /// the latter case, the error points to a temporary file that holds the new content.
    pub fn write(&self, content: impl AsRef<[u8]>) -> Result<(), CliError> {
        self.write_with(|out| out.write_all(content.as_ref()))
    }

    /// Streams content from a callback, with the same guarantees as [`write`](Self::write).
    pub(crate) fn write_with(
        &self,
        write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
    ) -> Result<(), CliError> {
        let write_error = &self.write_error();
        if classify_target(&self.path).map_err(write_error)? == Target::Stream {
            let mut stream = open_stream(&self.path).map_err(write_error)?;
            return write_buffered(&mut stream, write).map_err(write_error);
        }

        let destination = self.destination();
        let name = destination.file_name();
        let name = name.ok_or_else(is_a_directory).map_err(write_error)?;
        let dir = Directory::create(parent(&destination)).map_err(write_error)?;

        let temp_name = temporary_name();
        let discard = |error| {
            // Ignore errors: a leftover temporary file is harmless.
            let _ = dir.remove(&temp_name);
            write_error(error)
        };
        write_synced(&dir, &temp_name, write).map_err(discard)?;

        // Keep the temporary file on a conflict, since its content may have taken hours to compute.
        if let Err(conflict) = self.check() {
            let temp_path = display_path(&dir.path().join(&temp_name));
            return Err(conflict.with_note(format!("the new content is in {temp_path}")));
        }
        dir.rename(&temp_name, name).map_err(discard)
    }

    /// Creates an empty file and opens it for appending. Use this for logs that must be readable
    /// while they are being written.
    ///
    /// # Errors
    /// Fails under the same conditions as [`write`](Self::write).
    pub fn open_to_append(&self) -> Result<File, CliError> {
        if self.check()? == Target::Stream {
            return open_stream(&self.path).map_err(self.write_error());
        }

        self.write([])?;
        let file = File::options().append(true).open(&self.path);
        file.map_err(self.write_error())
    }

    /// Classifies the target and checks it against the overwrite policy.
    fn check(&self) -> Result<Target, CliError> {
        let target = classify_target(&self.path).map_err(self.write_error())?;
        let foreign_files = match target {
            Target::Missing => return Ok(target),
            Target::File => self.foreign_files,
            // A stream doesn't require `--force`, but still needs checking because the shell may
            // have redirected it to an input file.
            Target::Stream => ForeignFiles::Replace,
        };
        check_replaceable(&self.path, FileOwner::Unknown, foreign_files)?;
        Ok(target)
    }

    /// Returns the path to replace. Resolves a symlink so that the write updates its target and
    /// preserves the link.
    fn destination(&self) -> PathBuf {
        if self.path.is_symlink()
            && let Ok(target) = self.path.canonicalize()
        {
            return target;
        }
        self.path.clone()
    }

    fn write_error(&self) -> impl Fn(io::Error) -> CliError {
        CliError::on_path("writing", &self.path)
    }
}

/// Collapses `dir/../file` to `file` if `dir` doesn't exist. The original path doesn't resolve
/// until `dir` is created, so the overwrite check would overlook an existing `file`.
fn collapse_missing_dirs(path: &Path) -> PathBuf {
    if !path.components().any(|part| part == Component::ParentDir) {
        return path.to_owned();
    }

    let mut collapsed = PathBuf::new();
    for part in path.components() {
        let is_missing = collapsed.file_name().is_some() && collapsed.symlink_metadata().is_err();
        if part == Component::ParentDir && is_missing {
            collapsed.pop();
        } else {
            collapsed.push(part);
        }
    }
    collapsed
}

fn classify_target(path: &Path) -> io::Result<Target> {
    match fs::metadata(path) {
        Ok(metadata) if metadata.is_dir() => Err(is_a_directory()),
        Ok(_) if standard_stream_at(path).is_some() => Ok(Target::Stream),
        Ok(metadata) if metadata.is_file() => Ok(Target::File),
        Ok(_) => Ok(Target::Stream),
        Err(error) if error.kind() != ErrorKind::NotFound => Err(error),
        Err(_) if path.is_symlink() => Ok(Target::File),
        Err(_) => Ok(Target::Missing),
    }
}

/// Opens a [`Target::Stream`] for writing. Opening a named pipe blocks until a reader connects.
fn open_stream(path: &Path) -> io::Result<File> {
    match standard_stream_at(path) {
        Some(stream) => Ok(stream),
        None => File::options().write(true).open(path),
    }
}

/// Duplicates stdout or stderr if `path` refers to the same file. Reopening the path would lose the
/// file offset that the shell set up, as in `-o /dev/stdout >> log`.
#[cfg(unix)]
fn standard_stream_at(path: &Path) -> Option<File> {
    use std::os::fd::AsFd;
    use std::os::unix::fs::MetadataExt;

    let path_meta = fs::metadata(path).ok()?;
    for descriptor in [io::stdout().as_fd(), io::stderr().as_fd()] {
        if let Ok(stream) = descriptor.try_clone_to_owned().map(File::from)
            && let Ok(stream_meta) = stream.metadata()
            && (stream_meta.dev(), stream_meta.ino()) == (path_meta.dev(), path_meta.ino())
        {
            return Some(stream);
        }
    }
    None
}

#[cfg(not(unix))]
fn standard_stream_at(_path: &Path) -> Option<File> {
    None
}

/// Tests for write access by creating and deleting a file in the nearest existing ancestor of
/// `path`.
fn check_writable(path: &Path) -> io::Result<()> {
    let ancestor = parent(path).ancestors().find(|dir| dir.exists());
    let dir = Directory::open(ancestor.unwrap_or(Path::new("")))?;

    let temp_name = temporary_name();
    drop(dir.new_file(&temp_name)?);
    dir.remove(&temp_name)
}

fn parent(path: &Path) -> &Path {
    path.parent().unwrap_or(Path::new(""))
}

/// Generates a random temporary file name. The directory isn't locked, so concurrent commands need
/// distinct names, and a PID alone can collide across containers.
fn temporary_name() -> String {
    let random = RandomState::new().hash_one(std::process::id());
    format!(".edgelag-{random:016x}.tmp")
}

fn write_synced(
    dir: &Directory,
    name: &str,
    write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
) -> io::Result<()> {
    let mut file = dir.new_file(name)?;
    write_buffered(&mut file, write)?;
    file.sync()
}

fn write_buffered(
    file: &mut impl Write,
    write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
) -> io::Result<()> {
    let mut buffered = BufWriter::new(file);
    write(&mut buffered)?;
    buffered.into_inner().map_err(IntoInnerError::into_error)?;
    Ok(())
}
