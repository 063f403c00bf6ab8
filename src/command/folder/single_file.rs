//! Writes a single file to a path given by the user.

use std::fs::{File, symlink_metadata};
use std::io::{self, BufWriter, ErrorKind, IntoInnerError, Write};
use std::path::Path;

use super::directory::{Directory, is_a_directory};
use super::replacement::unfinished_name;
use crate::failure::CliError;
use crate::output::display_path;

/// Writes a file, and creates its folder if that is missing. A regular file is replaced after the
/// new one is complete; a link, a pipe or a device is written to directly.
///
/// # Errors
/// The path is a folder, or `write` or the file system fails. A regular file then keeps its old
/// content.
pub fn write_named(
    path: &Path,
    write: impl Fn(&mut dyn Write) -> io::Result<()>,
) -> io::Result<()> {
    match symlink_metadata(path) {
        Ok(metadata) if !metadata.is_file() => write_buffered(&mut File::create(path)?, &write),
        Err(error) if error.kind() != ErrorKind::NotFound => Err(error),
        _ => replace(path, &write),
    }
}

/// Writes under a temporary name, and renames the complete file.
fn replace(path: &Path, write: &impl Fn(&mut dyn Write) -> io::Result<()>) -> io::Result<()> {
    let name = path.file_name().ok_or_else(is_a_directory)?;
    let folder = Directory::create(path.parent().unwrap_or(Path::new("")))?;
    let temporary = unfinished_name(&name.to_string_lossy());

    let mut file = folder.new_file(&temporary)?;
    let written = write_buffered(&mut file, write).and_then(|()| file.sync());
    drop(file);

    let replaced = written.and_then(|()| folder.rename(&temporary, name));
    if replaced.is_err() {
        // The file is incomplete; a failure to remove it has no consequences.
        let _ = folder.remove(&temporary);
    }
    replaced
}

fn write_buffered(
    file: &mut impl Write,
    write: &impl Fn(&mut dyn Write) -> io::Result<()>,
) -> io::Result<()> {
    let mut buffered = BufWriter::new(file);
    write(&mut buffered)?;
    buffered.into_inner().map_err(IntoInnerError::into_error)?;
    Ok(())
}

/// Writes a new file. An existing one is a user error.
pub(crate) fn create_new(path: &Path, text: &str) -> Result<(), CliError> {
    let write_error = &CliError::on_path("writing", path);
    let mut file = match File::create_new(path) {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => {
            return Err(CliError::user(format!(
                "{} already exists\n  = help: choose another file name",
                display_path(path)
            )));
        }
        created => created.map_err(write_error)?,
    };
    file.write_all(text.as_bytes()).map_err(write_error)
}
