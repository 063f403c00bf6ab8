//! All-or-nothing replacement of multiple files in a directory.
//!
//! New files are staged under temporary names and then renamed into place. An undo log lets a
//! failed replacement restore the old files.

use std::io::{Result, Write};

use super::directory::Directory;

/// A transaction that replaces a set of files.
///
/// First [`stage`](Self::stage) every new file, then [`displace`](Self::displace) the obsolete
/// files and [`install`](Self::install) the staged ones. Finish with `commit` or `roll_back`.
pub(super) struct StagedReplacement<'d> {
    directory: &'d Directory,
    /// Destination names for the files staged so far.
    staged: Vec<String>,
    /// The undo log: completed renames, oldest first.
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

    /// Writes `content` to a staging file for `name` and syncs it to disk.
    pub(super) fn stage(&mut self, name: &str, content: &[u8]) -> Result<()> {
        let mut file = self.directory.new_file(&staging_name(name))?;
        self.staged.push(name.to_owned());
        file.write_all(content)?;
        file.sync()
    }

    /// Moves `name` to its backup name, if the file exists.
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

    /// Renames a staged file into place, backing up any existing file first.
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

    /// Deletes the backups. Continues past failures and returns the first error.
    pub(super) fn commit(self) -> Result<()> {
        let mut result = Ok(());
        for Rename { from, to } in &self.renames {
            if *to == backup_name(from) {
                result = result.and(self.directory.remove(to));
            }
        }
        result
    }

    /// Restores the old files on a best-effort basis. Errors are ignored because the caller is
    /// already reporting one.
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

/// Returns the temporary name used while a new file is being written.
pub(super) fn staging_name(name: &str) -> String {
    format!(".{name}.tmp")
}

/// Returns the name under which an old file is kept until the replacement commits.
pub(super) fn backup_name(name: &str) -> String {
    format!(".{name}.old")
}
