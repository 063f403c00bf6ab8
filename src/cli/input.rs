//! Opens and tracks input files so that no command overwrites its own input. This covers files
//! named by the user, a scenario, or a results directory.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Read};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use cap_fs_ext::MetadataExt;

use edgelag_base::SourceFile;

/// Every input path this process has seen. The set is global because loading a scenario can open
/// files from anywhere in the code, and a list threaded through each command would miss some.
static INPUTS: Mutex<BTreeSet<PathBuf>> = Mutex::new(BTreeSet::new());

fn inputs() -> MutexGuard<'static, BTreeSet<PathBuf>> {
    INPUTS.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Registers `paths` as inputs. Use this for files that are opened later or outside this module.
pub fn register(paths: impl IntoIterator<Item: AsRef<Path>>) {
    inputs().extend(paths.into_iter().map(|path| path.as_ref().to_owned()));
}

/// Returns `true` if `path` refers to a registered input, even through a link or a different
/// spelling.
pub(super) fn is_input(path: &Path) -> bool {
    let Some(file) = FileId::new(path) else {
        return false;
    };
    inputs()
        .iter()
        .any(|input| FileId::new(input) == Some(file))
}

/// A file's identity, which is the same across path spellings, symlinks, and hard links.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct FileId {
    device: u64,
    inode: u64,
}

impl FileId {
    /// Identifies the file at `path`. Returns `None` unless it's a readable regular file.
    fn new(path: &Path) -> Option<FileId> {
        // Windows only exposes file IDs through an open handle.
        let metadata = cap_std::fs::Metadata::from_file(&open_regular(path).ok()?).ok()?;
        Some(FileId {
            device: metadata.dev(),
            inode: metadata.ino(),
        })
    }
}

/// Locks stdin. On Unix, also registers it as an input, since the shell may have redirected it from
/// a file.
pub(super) fn stdin() -> io::StdinLock<'static> {
    if cfg!(unix) {
        register(["/dev/stdin"]);
    }
    io::stdin().lock()
}

/// Opens a file and registers it as an input.
///
/// # Errors
/// Fails if `path` can't be opened or isn't a regular file.
pub fn open(path: &Path) -> io::Result<File> {
    let file = open_regular(path)?;
    register([path]);
    Ok(file)
}

/// Opens a regular file, rejecting directories, pipes, and devices up front. Opening a FIFO would
/// block until a writer connects, and a device may never reach EOF.
fn open_regular(path: &Path) -> io::Result<File> {
    check_regular_file(&fs::metadata(path)?)?;
    let file = File::open(path)?;
    // Check again in case the file was swapped after the first check (TOCTOU).
    check_regular_file(&file.metadata()?)?;
    Ok(file)
}

fn check_regular_file(metadata: &fs::Metadata) -> io::Result<()> {
    if metadata.is_dir() {
        return Err(io::Error::new(ErrorKind::IsADirectory, "it is a directory"));
    }
    if !metadata.is_file() {
        return Err(io::Error::new(
            ErrorKind::InvalidInput,
            "it is not a regular file",
        ));
    }
    Ok(())
}

/// Reads an entire input file into memory.
///
/// # Errors
/// Fails if `path` can't be read or isn't a regular file. Returns [`ErrorKind::FileTooLarge`] if
/// the file exceeds `limit` bytes.
pub fn read(path: &Path, limit: u64) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    open(path)?.take(limit + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > limit {
        let message = format!("it is larger than the limit of {} MiB", limit >> 20);
        return Err(io::Error::new(ErrorKind::FileTooLarge, message));
    }
    Ok(bytes)
}

/// Returns `true` for a real I/O failure, as opposed to a user error such as a missing, oversized,
/// or non-regular file.
pub fn is_io_failure(error: &io::Error) -> bool {
    use ErrorKind::{FileTooLarge, InvalidInput, IsADirectory, NotADirectory, NotFound};
    !matches!(
        error.kind(),
        FileTooLarge | InvalidInput | IsADirectory | NotADirectory | NotFound
    )
}

/// A shared flag that records whether reading a file hit an I/O failure. The scenario loader
/// reports only the error text, so the CLI needs this flag to tell I/O failures from user errors.
#[derive(Clone, Debug, Default)]
pub(super) struct IoFailureFlag(Arc<AtomicBool>);

impl IoFailureFlag {
    /// Records whether `result` is an I/O failure (not a user error) and returns it unchanged.
    fn record<T>(&self, result: io::Result<T>) -> io::Result<T> {
        if let Err(error) = &result
            && error.kind() != ErrorKind::Interrupted
            && is_io_failure(error)
        {
            self.0.store(true, Ordering::Relaxed);
        }
        result
    }

    pub(super) fn is_set(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}

/// A file wrapper that sets `io_failure` when an open or read hits an I/O failure.
struct MonitoredFile {
    file: File,
    io_failure: IoFailureFlag,
}

impl MonitoredFile {
    fn open(path: &Path, io_failure: &IoFailureFlag) -> io::Result<MonitoredFile> {
        Ok(MonitoredFile {
            file: io_failure.record(open(path))?,
            io_failure: io_failure.clone(),
        })
    }
}

impl Read for MonitoredFile {
    fn read(&mut self, bytes: &mut [u8]) -> io::Result<usize> {
        self.io_failure.record(self.file.read(bytes))
    }
}

/// Creates a `SourceFile` that reopens the regular file at `path` on demand. Returns a user-facing
/// message if the file can't be opened.
pub(super) fn open_source(path: &Path, io_failure: &IoFailureFlag) -> Result<SourceFile, String> {
    // Open the file once now to fail fast, instead of on the first read.
    MonitoredFile::open(path, io_failure).map_err(|error| error.to_string())?;

    let path = path.to_owned();
    let io_failure = io_failure.clone();
    Ok(SourceFile::new(move || {
        Ok(Box::new(MonitoredFile::open(&path, &io_failure)?))
    }))
}
