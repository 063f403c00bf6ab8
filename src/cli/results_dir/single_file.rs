//! Writes a single file to a path given by the user.

use std::fs::{self, File};
use std::hash::{BuildHasher, RandomState};
use std::io::{self, BufWriter, ErrorKind, IntoInnerError, Write};
use std::path::{Component, Path, PathBuf};

use super::directory::{Directory, is_a_directory};
use super::overwrite::{FileOwner, ForeignFiles, check_replaceable};
use crate::failure::CliError;
use crate::output::display_path;

/// A path to which the command may write. Claim it before the work, so that a rejection costs no
/// time.
#[derive(Debug)]
pub struct OutputFile {
    path: PathBuf,
    foreign_files: ForeignFiles,
}

/// What a path leads to, if it is no folder.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Target {
    Missing,
    /// A regular file, or a broken link.
    File,
    /// A pipe, a device, or the file behind standard output or error. It is written to, not
    /// replaced.
    Stream,
}

impl OutputFile {
    /// Checks that the file may and can be written. It leaves nothing on the disk.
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

    /// The path, for messages.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Writes the file completely or not at all, and creates its folder if that is missing.
    ///
    /// # Errors
    /// The file system fails, or a file that must not be replaced has appeared at the path. The
    /// error then names a file with the new content.
    pub fn write(&self, content: impl AsRef<[u8]>) -> Result<(), CliError> {
        self.write_with(|out| out.write_all(content.as_ref()))
    }

    /// Like [`write`](Self::write), for content that `write` produces piece by piece.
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
            // A failure to remove the temporary file has no consequences.
            let _ = dir.remove(&temp_name);
            write_error(error)
        };
        write_synced(&dir, &temp_name, write).map_err(discard)?;

        // The work may have taken hours, so its result is kept.
        if let Err(conflict) = self.check() {
            let temp_path = display_path(&dir.path().join(&temp_name));
            return Err(conflict.with_note(format!("the new content is in {temp_path}")));
        }
        dir.rename(&temp_name, name).map_err(discard)
    }

    /// Creates an empty file, for a log that must be readable while it grows.
    ///
    /// # Errors
    /// As [`write`](Self::write).
    pub fn open_to_append(&self) -> Result<File, CliError> {
        if self.check()? == Target::Stream {
            return open_stream(&self.path).map_err(self.write_error());
        }

        self.write([])?;
        let file = File::options().append(true).open(&self.path);
        file.map_err(self.write_error())
    }

    /// Fails if the path leads to something that must stay.
    fn check(&self) -> Result<Target, CliError> {
        let target = classify_target(&self.path).map_err(self.write_error())?;
        let foreign_files = match target {
            Target::Missing => return Ok(target),
            Target::File => self.foreign_files,
            // It needs no `--force`, but the shell may have connected it to an input.
            Target::Stream => ForeignFiles::Replace,
        };
        check_replaceable(&self.path, FileOwner::Unknown, foreign_files)?;
        Ok(target)
    }

    /// The path of the file to replace: a link stays, and its target gets the content.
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

/// Shortens `missing/../file` to `file`. Otherwise the path would lead to an existing file only
/// after the check, when the missing folder is created.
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

/// Opens a [`Target::Stream`]. For a named pipe, this waits until it has a reader.
fn open_stream(path: &Path) -> io::Result<File> {
    match standard_stream_at(path) {
        Some(stream) => Ok(stream),
        None => File::options().write(true).open(path),
    }
}

/// Standard output or standard error, if the path leads to the same file. To open that file again
/// would lose the position at which the shell wants the output, as with `-o /dev/stdout >> log`.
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

/// Creates and removes a file in the innermost existing folder of a path.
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

/// No lock protects the folder, so the name must differ from those of other commands. The random
/// part separates processes with the same id in different containers.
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
