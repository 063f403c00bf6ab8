//! Replaces several files of a folder atomically: afterwards either all new files or all old files
//! are in place.

use std::io::{Result, Write};

use super::Directory;
use edgelag_report::ResultFile;

/// New files under temporary names, and the renames so far.
pub(super) struct Replacement<'d> {
    directory: &'d Directory,
    /// Completely written files.
    staged: Vec<String>,
    /// The renames in order, to undo them.
    renamed: Vec<(String, String)>,
}

impl Replacement<'_> {
    /// Starts without files.
    pub(super) fn new(directory: &Directory) -> Replacement<'_> {
        Replacement {
            directory,
            staged: Vec::new(),
            renamed: Vec::new(),
        }
    }

    /// Writes a new file under a temporary name.
    pub(super) fn stage(&mut self, (name, bytes): &ResultFile) -> Result<()> {
        let unfinished_name = unfinished_name(name);
        let mut file = self.directory.new_file(&unfinished_name)?;
        self.staged.push(name.clone());
        file.write_all(bytes)?;
        file.sync()
    }

    /// Renames an old file to a temporary name.
    pub(super) fn displace(&mut self, name: &str) -> Result<()> {
        let replaced_name = replaced_name(name);
        if self.directory.rename_if_exists(name, &replaced_name)? {
            self.renamed.push((name.to_owned(), replaced_name));
        }
        Ok(())
    }

    /// Moves a new file to its final name.
    pub(super) fn install(&mut self, name: &str) -> Result<()> {
        self.displace(name)?;
        let unfinished_name = unfinished_name(name);
        self.directory.rename(&unfinished_name, name)?;
        self.renamed.push((unfinished_name, name.to_owned()));
        Ok(())
    }

    /// Deletes the old files.
    pub(super) fn finish(self) -> Result<()> {
        let old = self
            .renamed
            .iter()
            .filter(|(name, to)| *to == replaced_name(name));
        old.map(|(_, to)| self.directory.remove(to))
            .fold(Ok(()), Result::and)
    }

    /// Restores the old files. Errors are ignored.
    pub(super) fn undo(self) {
        for (from, to) in self.renamed.iter().rev() {
            let _ = self.directory.rename(to, from);
        }
        for name in &self.staged {
            let _ = self.directory.remove(&unfinished_name(name));
        }
    }
}

/// The temporary name of an incomplete file.
pub(super) fn unfinished_name(name: &str) -> String {
    format!(".{name}.tmp")
}

/// The temporary name of an old file until all new files are in place.
pub(super) fn replaced_name(name: &str) -> String {
    format!(".{name}.old")
}
