//! `edgelag calibrate`.

use std::io::{self, ErrorKind, Read};
use std::path::{Path, PathBuf};

use edgelag_core::model::workload::TraceText;
use edgelag_measurements::{Measured, fragment, toml_string};

use crate::args::CalibrateArgs;
use crate::failure::CliError;
use crate::folder::write_named;
use crate::input;
use crate::output::{display_path, print_message, print_scenario};

/// Maximum size of a measurement after unpacking, in bytes.
const LIMIT: u64 = 1 << 30;

/// Writes measurements as a part of a scenario.
pub(crate) fn calibrate(args: &CalibrateArgs) -> Result<(), CliError> {
    let text = fragment(
        &measurements(&args.files.iter().collect::<Vec<_>>())?,
        &args.place.iter().cloned().collect(),
    );
    let Some(path) = &args.out else {
        return print_scenario(&text);
    };
    write_named(path, |out| out.write_all(text.as_bytes()))
        .map_err(CliError::on_path("writing", path))?;

    let name = display_path(path);
    print_message(&format!(
        "created {name}; use it in a scenario: extends = {}",
        toml_string(&name)
    ));
    Ok(())
}

/// Reads files with measurements; each has its name.
pub(crate) fn measurements(paths: &[&PathBuf]) -> Result<Vec<(String, Measured)>, CliError> {
    let files = paths.iter().map(|path| {
        let name = path
            .file_name()
            .unwrap_or_default()
            .to_string_lossy()
            .into_owned();
        measured(path, &name).map(|measured| (name, measured))
    });
    files.collect()
}

fn measured(path: &Path, name: &str) -> Result<Measured, CliError> {
    edgelag_measurements::read(&contents(path)?, name)
        .map_err(|problem| CliError::user(format!("cannot read {}: {problem}", display_path(path))))
}

/// [`text`] with the error of a command.
pub(crate) fn contents(path: &Path) -> Result<Vec<u8>, CliError> {
    let action = format!("cannot read {}", display_path(path));
    text(path).map_err(|error| {
        if input::is_io_failure(&error) && error.kind() != ErrorKind::InvalidData {
            CliError::io(&action, &error)
        } else {
            CliError::user(format!("{action}: {error}"))
        }
    })
}

/// The content of a file, which may be packed by gzip.
pub(crate) fn text(path: &Path) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    TraceText::of(Box::new(input::open(path)?))?
        .take(LIMIT + 1)
        .read_to_end(&mut bytes)?;
    if bytes.len() as u64 > LIMIT {
        return Err(io::Error::new(
            ErrorKind::FileTooLarge,
            "it has more than 1 GiB of text; a part of it is enough",
        ));
    }
    Ok(bytes)
}
