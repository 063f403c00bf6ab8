//! Opens all input files: those that a user, a scenario or a results folder names.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Read};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use edgelag_core::base::SourceFile;

/// Opens a regular file. Directories, pipes and devices are rejected before they are opened:
/// opening a pipe blocks until there is a writer, and a device may be endless.
pub(super) fn open(path: &Path) -> io::Result<File> {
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
        let problem = format!("it is larger than the limit of {} MiB", limit >> 20);
        return Err(io::Error::new(ErrorKind::FileTooLarge, problem));
    }
    Ok(bytes)
}

/// Whether an error is an I/O failure. A path that does not lead to a regular file is a user error.
pub(super) fn is_io_failure(error: &io::Error) -> bool {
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
