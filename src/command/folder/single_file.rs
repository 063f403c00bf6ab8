//! Writes a single file to a path given by the user.

use std::fs::{File, symlink_metadata};
use std::io::{BufWriter, Error, ErrorKind, Result, Write};
use std::path::Path;

use super::Directory;
use super::replacement::unfinished_name;

/// Writes a file, and creates its folder if that is missing. A regular file is replaced after the
/// new one is complete; a link, a pipe or a device is written to directly.
///
/// # Errors
/// The path is a folder, or `write` or the file system fails. A regular file then keeps its old
/// content.
pub fn write_named(path: &Path, write: impl Fn(&mut dyn Write) -> Result<()>) -> Result<()> {
    match symlink_metadata(path) {
        Ok(metadata) if !metadata.is_file() => {
            return write_buffered(File::create(path)?, &write).map(drop);
        }
        Err(error) if error.kind() != ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    let folder_error = || Error::new(ErrorKind::IsADirectory, "it is a directory");
    let name = path.file_name().ok_or_else(folder_error)?;
    let folder = Directory::create(path.parent().unwrap_or(Path::new("")))?;
    let temporary = unfinished_name(&name.to_string_lossy());
    let file = folder.new_file(&temporary)?;
    let result = write_buffered(file, &write).and_then(|file| file.sync());
    result
        .and_then(|()| folder.rename(&temporary, name))
        .inspect_err(|_| {
            // The file is incomplete; a failure to remove it has no consequences.
            let _ = folder.remove(&temporary);
        })
}

fn write_buffered<W: Write>(file: W, write: &impl Fn(&mut dyn Write) -> Result<()>) -> Result<W> {
    let mut buffered = BufWriter::new(file);
    write(&mut buffered)?;
    buffered
        .into_inner()
        .map_err(std::io::IntoInnerError::into_error)
}
