//! Loads measurement and history files, transparently decompressing gzip.

use std::fmt::Display;
use std::io::{self, ErrorKind, Read};
use std::path::{Path, PathBuf};

use edgelag_cli::failure::CliError;
use edgelag_cli::input;
use edgelag_cli::output::{display_path, print_message};
use edgelag_model::workload::TraceText;

use crate::file::MeasurementFile;
use crate::history::MeasuredHistory;
use crate::measurements::ReadPurpose;

/// The CSV header for history files written by edgelag.
pub(crate) const HISTORY_COLUMNS: &str = "client,op,key,value,start_ns,end_ns,ok,version";

const MAX_DECOMPRESSED_BYTES: u64 = 1 << 30;

/// Parses measurement files, detecting each file's format.
pub(crate) fn read_measurements(
    paths: &[PathBuf],
    purpose: ReadPurpose,
) -> Result<Vec<MeasurementFile>, CliError> {
    let mut files = Vec::new();
    for path in paths {
        let file = MeasurementFile::read(&path.to_string_lossy(), &read_file(path)?, purpose);
        files.push(file.map_err(CliError::user)?);
    }
    Ok(files)
}

/// Prints warnings about data that was skipped or guessed.
pub(crate) fn print_warnings(warnings: &[String]) {
    for warning in warnings {
        print_message(&format!("note: {warning}"));
    }
}

/// Parses a history file in the format written by `edgelag probe` and `edgelag history export`.
pub(crate) fn read_history(path: &Path) -> Result<MeasuredHistory, CliError> {
    MeasuredHistory::read(read_file(path)?).map_err(|problem| input_error(path, problem))
}

/// Returns `true` if the file is readable and starts with a history header.
pub(crate) fn is_history(path: &Path) -> bool {
    let mut prefix = Vec::new();
    let read = open_decompressed(path).and_then(|text| text.take(1 << 16).read_to_end(&mut prefix));
    read.is_ok() && MeasuredHistory::has_header(&prefix)
}

fn read_file(path: &Path) -> Result<Vec<u8>, CliError> {
    read_decompressed(path).map_err(|error| {
        // Corrupt gzip data is bad input, not an I/O failure.
        if input::is_io_failure(&error) && error.kind() != ErrorKind::InvalidData {
            CliError::io(format!("cannot read {}", display_path(path)), &error)
        } else {
            input_error(path, error)
        }
    })
}

fn open_decompressed(path: &Path) -> io::Result<TraceText> {
    TraceText::new(Box::new(input::open(path)?))
}

fn read_decompressed(path: &Path) -> io::Result<Vec<u8>> {
    let text = open_decompressed(path)?;
    let mut bytes = Vec::new();
    text.take(MAX_DECOMPRESSED_BYTES + 1)
        .read_to_end(&mut bytes)?;

    if bytes.len() as u64 > MAX_DECOMPRESSED_BYTES {
        return Err(io::Error::new(
            ErrorKind::FileTooLarge,
            "it has more than 1 GiB of text; use a smaller sample",
        ));
    }
    Ok(bytes)
}

fn input_error(path: &Path, problem: impl Display) -> CliError {
    CliError::user(format!("cannot read {}: {problem}", display_path(path)))
}
