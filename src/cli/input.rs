//! Opens all input files: those that a user, a scenario or a results folder names. It
//! remembers them, so that no command replaces one.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Read};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use cap_fs_ext::MetadataExt;

use edgelag_base::SourceFile;

/// The paths of all inputs of this process. Scenarios open files wherever they are loaded, so a
/// list that each command passed along would miss some.
static INPUTS: Mutex<BTreeSet<PathBuf>> = Mutex::new(BTreeSet::new());

fn inputs() -> MutexGuard<'static, BTreeSet<PathBuf>> {
    INPUTS.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Marks files as inputs that are opened later, or not by this module.
pub fn register(paths: impl IntoIterator<Item: AsRef<Path>>) {
    inputs().extend(paths.into_iter().map(|path| path.as_ref().to_owned()));
}

/// Whether a path leads to an input, under any of its names.
pub(super) fn is_input(path: &Path) -> bool {
    let Some(file) = FileId::new(path) else {
        return false;
    };
    inputs()
        .iter()
        .any(|input| FileId::new(input) == Some(file))
}

/// What all names of a file have in common: spellings of its path, symbolic links and hard links.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct FileId {
    device: u64,
    inode: u64,
}

impl FileId {
    /// `None` unless the path leads to a regular file that can be read.
    fn new(path: &Path) -> Option<FileId> {
        // Windows has these numbers only for open files.
        let metadata = cap_std::fs::Metadata::from_file(&open_regular(path).ok()?).ok()?;
        Some(FileId {
            device: metadata.dev(),
            inode: metadata.ino(),
        })
    }
}

/// Standard input. The shell may have connected it to a file, which is then an input.
pub(super) fn stdin() -> io::StdinLock<'static> {
    if cfg!(unix) {
        register(["/dev/stdin"]);
    }
    io::stdin().lock()
}

/// Opens an input, which must be a regular file.
///
/// # Errors
/// The file cannot be opened, or is not a regular file.
pub fn open(path: &Path) -> io::Result<File> {
    let file = open_regular(path)?;
    register([path]);
    Ok(file)
}

/// Opens a regular file. Directories, pipes and devices are rejected before they are opened:
/// opening a pipe blocks until there is a writer, and a device may be endless.
fn open_regular(path: &Path) -> io::Result<File> {
    check_regular_file(&fs::metadata(path)?)?;
    let file = File::open(path)?;
    // The file may have been replaced since the first check.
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

/// Reads a regular file of at most `limit` bytes.
///
/// # Errors
/// The file cannot be read, is no regular file, or is larger than the limit
/// ([`ErrorKind::FileTooLarge`]).
pub fn read(path: &Path, limit: u64) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    open(path)?.take(limit + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > limit {
        let message = format!("it is larger than the limit of {} MiB", limit >> 20);
        return Err(io::Error::new(ErrorKind::FileTooLarge, message));
    }
    Ok(bytes)
}

/// Whether an error is an I/O failure. A path that does not lead to a regular file is a user error.
pub fn is_io_failure(error: &io::Error) -> bool {
    use ErrorKind::{FileTooLarge, InvalidInput, IsADirectory, NotADirectory, NotFound};
    !matches!(
        error.kind(),
        FileTooLarge | InvalidInput | IsADirectory | NotADirectory | NotFound
    )
}

/// Records I/O failures: the reader of a file receives only the error text.
#[derive(Clone, Debug, Default)]
pub(super) struct IoFailureFlag(Arc<AtomicBool>);

impl IoFailureFlag {
    /// Sets the flag if the result is such a failure, and passes the result on.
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

/// A file whose I/O failures are recorded.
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

/// A regular file that can be reopened; the error is a message for the user.
pub(super) fn open_source(path: &Path, io_failure: &IoFailureFlag) -> Result<SourceFile, String> {
    // A file that cannot be opened is reported now, not when it is first read.
    MonitoredFile::open(path, io_failure).map_err(|error| error.to_string())?;

    let path = path.to_owned();
    let io_failure = io_failure.clone();
    Ok(SourceFile::new(move || {
        Ok(Box::new(MonitoredFile::open(&path, &io_failure)?))
    }))
}
