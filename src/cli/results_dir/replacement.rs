//! Replaces several files of a folder atomically: afterward either all new files or all old files
//! are in place.

use std::io::{Result, Write};

use super::directory::Directory;

/// A replacement in progress: [`stage`](Self::stage) all new files, [`displace`](Self::displace)
/// the obsolete ones and [`install`](Self::install) the new ones; then `finish` or `undo` it.
pub(super) struct StagedReplacement<'d> {
    directory: &'d Directory,
    /// The final names of the files that have been created under temporary ones.
    staged: Vec<String>,
    /// The renames in order, to undo them.
    renames: Vec<Rename>,
}

struct Rename {
    from: String,
    to: String,
}

impl StagedReplacement<'_> {
    pub(super) fn new(directory: &Directory) -> StagedReplacement<'_> {
        StagedReplacement {
            directory,
            staged: Vec::new(),
            renames: Vec::new(),
        }
    }

    /// Writes a new file under a temporary name.
    pub(super) fn stage(&mut self, name: &str, content: &[u8]) -> Result<()> {
        let mut file = self.directory.new_file(&staging_name(name))?;
        self.staged.push(name.to_owned());
        file.write_all(content)?;
        file.sync()
    }

    /// Renames an old file to a temporary name, if it exists.
    pub(super) fn displace(&mut self, name: &str) -> Result<()> {
        let rename = Rename {
            from: name.to_owned(),
            to: backup_name(name),
        };
        if self.directory.rename_if_exists(&rename.from, &rename.to)? {
            self.renames.push(rename);
        }
        Ok(())
    }

    /// Moves a staged file to its final name.
    pub(super) fn install(&mut self, name: &str) -> Result<()> {
        self.displace(name)?;

        let rename = Rename {
            from: staging_name(name),
            to: name.to_owned(),
        };
        self.directory.rename(&rename.from, &rename.to)?;
        self.renames.push(rename);
        Ok(())
    }

    /// Deletes the old files. After an error it still tries the others, and returns the first.
    pub(super) fn commit(self) -> Result<()> {
        let mut result = Ok(());
        for Rename { from, to } in &self.renames {
            if *to == backup_name(from) {
                result = result.and(self.directory.remove(to));
            }
        }
        result
    }

    /// Restores the old files as far as possible. The caller already has an error to report.
    pub(super) fn roll_back(self) {
        for Rename { from, to } in self.renames.iter().rev() {
            let _ = self.directory.rename(to, from);
        }
        for name in &self.staged {
            let _ = self.directory.remove(&staging_name(name));
        }
    }
}

pub(super) fn final_name(temporary: &str) -> Option<&str> {
    let name = temporary.strip_prefix('.')?;
    name.strip_suffix(".tmp").or(name.strip_suffix(".old"))
}

/// The temporary name of an incomplete file.
pub(super) fn staging_name(name: &str) -> String {
    format!(".{name}.tmp")
}

/// The temporary name of an old file until all new files are in place.
pub(super) fn backup_name(name: &str) -> String {
    format!(".{name}.old")
}
