//! Reads files with the user's own measurements and histories. Each may be packed by gzip.

use std::fmt::Display;
use std::io::{self, ErrorKind, Read};
use std::path::{Path, PathBuf};

use edgelag_cli::failure::CliError;
use edgelag_cli::input;
use edgelag_cli::output::{display_path, print_message};
use edgelag_model::workload::TraceText;

use crate::file::MeasurementFile;
use crate::history::History;
use crate::measured::Purpose;

/// The first line of the histories that edgelag writes.
pub(crate) const HISTORY_COLUMNS: &str = "client,op,key,value,start_ns,end_ns,ok,version";

/// The size limit of a file after unpacking.
const MAX_BYTES: u64 = 1 << 30;

/// Reads measurements in any known format.
pub(crate) fn read_measurements(
    paths: &[PathBuf],
    purpose: Purpose,
) -> Result<Vec<MeasurementFile>, CliError> {
    let mut files = Vec::new();
    for path in paths {
        let file = MeasurementFile::read(&path.to_string_lossy(), &contents(path)?, purpose);
        files.push(file.map_err(CliError::user)?);
    }
    Ok(files)
}

/// Says what was left out of measurements, or guessed.
pub(crate) fn print_warnings(warnings: &[String]) {
    for warning in warnings {
        print_message(&format!("note: {warning}"));
    }
}

/// Reads the operations of a file such as `edgelag probe` and `edgelag history export` write.
pub(crate) fn read_history(path: &Path) -> Result<History, CliError> {
    History::read(contents(path)?).map_err(|problem| unreadable(path, problem))
}

/// Whether a file can be read, and begins like a history.
pub(crate) fn is_history(path: &Path) -> bool {
    let mut start = Vec::new();
    let read = open_unpacked(path).and_then(|text| text.take(1 << 16).read_to_end(&mut start));
    read.is_ok() && History::has_header(&start)
}

fn contents(path: &Path) -> Result<Vec<u8>, CliError> {
    unpack(path).map_err(|error| {
        // A damaged archive is no failure of the disk.
        if input::is_io_failure(&error) && error.kind() != ErrorKind::InvalidData {
            CliError::io(format!("cannot read {}", display_path(path)), &error)
        } else {
            unreadable(path, error)
        }
    })
}

fn open_unpacked(path: &Path) -> io::Result<TraceText> {
    TraceText::new(Box::new(input::open(path)?))
}

fn unpack(path: &Path) -> io::Result<Vec<u8>> {
    let text = open_unpacked(path)?;
    let mut bytes = Vec::new();
    text.take(MAX_BYTES + 1).read_to_end(&mut bytes)?;

    if bytes.len() as u64 > MAX_BYTES {
        return Err(io::Error::new(
            ErrorKind::FileTooLarge,
            "it has more than 1 GiB of text; use a smaller sample",
        ));
    }
    Ok(bytes)
}

fn unreadable(path: &Path, problem: impl Display) -> CliError {
    CliError::user(format!("cannot read {}: {problem}", display_path(path)))
}
