//! The results folder. It is locked while in use, and all its files belong to the same run.

use std::collections::BTreeSet;
use std::fs::TryLockError;
use std::io::{self, ErrorKind, Read, Seek, Write};
use std::path::{Path, PathBuf};

use itertools::Itertools;
use serde_json::Value;

use edgelag_report::{Checksums, ResultFile, is_result};
use edgelag_scenario::text::escape;

use super::directory::{Directory, IfMissing, PlainFile, is_bare_name};
use super::manifest::{MANIFEST, ManifestError, ManifestFile};
use super::overwrite::{FileOwner, ForeignFiles, check_replaceable, is_removable};
use super::replacement::{StagedReplacement, backup_name, final_name, staging_name};
use crate::failure::CliError;
use crate::output::display_path;

/// The file that a run locks. It lists the files that the run is about to write.
const LOCK: &str = ".edgelag.lock";
/// The size limit of the lock file; all names that edgelag writes are shorter together.
const MAX_LOCK_BYTES: u64 = 1 << 20;

/// The file in which a run saves its finished trials.
pub(crate) const JOURNAL: &str = "trials.edgelag";
/// The temporary name of that file, until its header is written.
pub(crate) const UNFINISHED_JOURNAL: &str = ".trials.edgelag.tmp";
/// Files that an interrupted run may have left.
const JOURNAL_FILES: [&str; 2] = [JOURNAL, UNFINISHED_JOURNAL];

/// The default results folder, `results/SCENARIO`. The name may come from an untrusted shard or
/// from a file such as `...toml`, and must not lead out of `results`.
pub(crate) fn default_dir(scenario: &str) -> Result<PathBuf, CliError> {
    if !is_bare_name(scenario) {
        return Err(
            CliError::user(format!("`{}` is not a valid folder name", escape(scenario)))
                .with_help("choose a results folder with --out"),
        );
    }
    Ok(Path::new("results").join(scenario))
}

/// A results folder that is locked by this run.
pub(crate) struct ResultsDir {
    directory: Directory,
    /// The open lock file; closing it releases the lock.
    lock: PlainFile,
    /// The manifest of an earlier finished run.
    manifest: Option<Value>,
    /// The files of earlier runs, finished or interrupted.
    earlier_files: BTreeSet<String>,
    /// The checksums in the manifest.
    checksums: Checksums,
    foreign_files: ForeignFiles,
}

impl ResultsDir {
    /// Creates and locks the folder before the simulation starts. `may_write` is true for the name
    /// of each result that the command may write; it fails if such a file must not be replaced.
    pub(crate) fn open(
        path: &Path,
        foreign_files: ForeignFiles,
        may_write: impl Fn(&str) -> bool,
    ) -> Result<ResultsDir, CliError> {
        let open_error = &CliError::on_path("opening", path);
        let directory = Directory::create(path).map_err(open_error)?;
        let lock = directory
            .file_in_place(LOCK, IfMissing::Create)
            .map_err(CliError::on_path("opening", path.join(LOCK)))?;
        acquire_lock(&lock).map_err(open_error)?;

        let mut dir = ResultsDir {
            directory,
            lock,
            manifest: None,
            earlier_files: BTreeSet::new(),
            checksums: Checksums::default(),
            foreign_files,
        };
        // Read after locking: another run could be replacing the manifest.
        dir.read_earlier_run()?;

        if foreign_files == ForeignFiles::Reject && dir.has_foreign_files().map_err(open_error)? {
            return Err(CliError::user(format!(
                "{} contains files that are not edgelag results",
                display_path(path)
            ))
            .with_help(
                "choose another folder with --out, or overwrite conflicting files with --force",
            ));
        }

        for name in dir.directory.names().map_err(open_error)? {
            if name == MANIFEST || may_write(&name) {
                dir.check_replaceable(&name)?;
            } else if is_working_file(&name) {
                check_replaceable(&path.join(name), FileOwner::Edgelag, foreign_files)?;
            }
        }
        Ok(dir)
    }

    pub(crate) fn directory(&self) -> &Directory {
        &self.directory
    }

    /// The manifest of an earlier finished run.
    pub(crate) fn manifest(&self) -> Option<&Value> {
        self.manifest.as_ref()
    }

    /// The checksums of the files of an earlier finished run.
    pub(crate) fn checksums(&self) -> &Checksums {
        &self.checksums
    }

    /// Tidies up before the folder is closed or the program ends.
    pub(crate) fn remove_lock_file(&self) {
        // A remaining lock file has no effect.
        let _ = self.directory.remove(LOCK);
    }

    /// Reads the manifest and the list of files of earlier runs: those in the manifest, and those
    /// that an interrupted run listed in the lock file. Both may be forged, so only names that
    /// edgelag writes are accepted.
    fn read_earlier_run(&mut self) -> Result<(), CliError> {
        let lock_text = self.read_lock().map_err(self.error("reading", LOCK))?;
        let manifest =
            earlier_manifest(&self.directory).map_err(self.error("reading", MANIFEST))?;

        let mut names: Vec<&str> = lock_text.lines().collect();
        if let Some(manifest) = &manifest {
            self.checksums = Checksums::from_manifest(manifest);
            names.push(MANIFEST);
            names.extend(self.checksums.names());
        }
        names.retain(|&name| name == MANIFEST || is_result(name));

        self.earlier_files = names.into_iter().map(str::to_owned).collect();
        self.manifest = manifest;
        Ok(())
    }

    /// Whether the folder has no finished results, and a file that no earlier run has left.
    fn has_foreign_files(&self) -> io::Result<bool> {
        if self.manifest.is_some() {
            return Ok(false);
        }
        let names = self.directory.names()?;
        Ok(!names.iter().all(|name| self.is_ours(name)))
    }

    fn is_ours(&self, name: &str) -> bool {
        if name == LOCK || JOURNAL_FILES.contains(&name) {
            return true;
        }
        self.earlier_files.iter().any(|earlier| {
            name == earlier || name == staging_name(earlier) || name == backup_name(earlier)
        })
    }

    /// Who has written an existing file. A listed file without a checksum is that of an interrupted
    /// run.
    fn owner(&self, name: &str) -> Result<FileOwner, CliError> {
        let read_error = &self.error("reading", name);
        if !self.earlier_files.contains(name)
            || !self.directory.is_file(name).map_err(read_error)?
        {
            return Ok(FileOwner::Unknown);
        }

        let file = self.directory.file(name).map_err(read_error)?;
        let has_changed = self.checksums.has_changed(name, file.as_file());
        if has_changed.map_err(read_error)? {
            return Ok(FileOwner::Edited);
        }
        Ok(FileOwner::Edgelag)
    }

    fn contains(&self, name: &str) -> Result<bool, CliError> {
        self.directory
            .contains(name)
            .map_err(self.error("reading", name))
    }

    /// Fails if there is a file of this name that must stay.
    fn check_replaceable(&self, name: &str) -> Result<(), CliError> {
        // `why` and `report` read the manifest in order to update it.
        let is_own_manifest = name == MANIFEST && self.manifest.is_some();
        if is_own_manifest || !self.contains(name)? {
            return Ok(());
        }
        let path = self.directory.path().join(name);
        check_replaceable(&path, self.owner(name)?, self.foreign_files)
    }

    /// The files of earlier runs that are to be deleted.
    fn obsolete_files(
        &self,
        new_files: &[ResultFile],
        is_replaced: impl Fn(&str) -> bool,
    ) -> Result<Vec<&str>, CliError> {
        let mut obsolete = Vec::new();
        for name in &self.earlier_files {
            let is_rewritten = name == MANIFEST || new_files.iter().any(|(new, _)| new == name);
            if is_rewritten || !is_replaced(name) {
                continue;
            }
            if is_removable(&self.directory.path().join(name), self.owner(name)?) {
                obsolete.push(name.as_str());
            }
        }
        Ok(obsolete)
    }

    /// Replaces all results of earlier runs.
    pub(crate) fn replace(
        &mut self,
        files: &[ResultFile],
        manifest: &[u8],
    ) -> Result<(), CliError> {
        self.put(files, |_| true, manifest)
    }

    /// Replaces the files of earlier runs for which `is_replaced` is true, adds the new files and
    /// replaces the manifest. An edited file that has no successor stays. If this fails, the
    /// previous state is restored.
    pub(crate) fn put(
        &mut self,
        files: &[ResultFile],
        is_replaced: impl Fn(&str) -> bool,
        manifest: &[u8],
    ) -> Result<(), CliError> {
        // Files may have changed while the trials ran.
        for (name, _) in files {
            self.check_replaceable(name)?;
        }
        self.check_replaceable(MANIFEST)?;

        self.record_intent(files)
            .map_err(self.error("writing", LOCK))?;
        let obsolete = self.obsolete_files(files, is_replaced)?;

        let mut replacement = StagedReplacement::new(&self.directory);
        if let Err(error) = self.swap_files(&mut replacement, files, &obsolete, manifest) {
            replacement.roll_back();
            return Err(error);
        }

        let write_error = &self.error("writing", MANIFEST);
        replacement.commit().map_err(write_error)?;
        self.remove_leftovers().map_err(write_error)
    }

    /// The steps of [`put`](Self::put) that can be undone. The manifest is removed first and added
    /// last, so a folder with a manifest is complete even after a crash.
    fn swap_files(
        &self,
        replacement: &mut StagedReplacement,
        files: &[ResultFile],
        obsolete: &[&str],
        manifest: &[u8],
    ) -> Result<(), CliError> {
        let write_error = |name| self.error("writing", name);

        for (name, content) in files {
            replacement
                .stage(name, content)
                .map_err(write_error(name.as_str()))?;
        }
        replacement
            .stage(MANIFEST, manifest)
            .map_err(write_error(MANIFEST))?;

        replacement
            .displace(MANIFEST)
            .map_err(write_error(MANIFEST))?;
        for name in obsolete {
            replacement.displace(name).map_err(write_error(name))?;
        }

        for (name, _) in files {
            replacement.install(name).map_err(write_error(name))?;
        }
        replacement.install(MANIFEST).map_err(write_error(MANIFEST))
    }

    /// Deletes the temporary files of interrupted runs. After an error it still tries the others.
    fn remove_leftovers(&self) -> io::Result<()> {
        let mut result = Ok(());
        for name in &self.earlier_files {
            result = result.and(self.directory.remove(&staging_name(name)));
            result = result.and(self.directory.remove(&backup_name(name)));
        }
        result
    }

    fn read_lock(&self) -> io::Result<String> {
        let mut text = String::new();
        self.lock
            .as_file()
            .take(MAX_LOCK_BYTES)
            .read_to_string(&mut text)?;
        Ok(text)
    }

    /// Lists all files in the lock file, so that a later run can delete them after a crash.
    fn record_intent(&mut self, files: &[ResultFile]) -> io::Result<()> {
        let mut names: BTreeSet<&str> = self.earlier_files.iter().map(String::as_str).collect();
        names.extend(files.iter().map(|(name, _)| name.as_str()));
        names.insert(MANIFEST);

        self.lock.as_file().rewind()?;
        self.lock.as_file().set_len(0)?;
        self.lock.write_all(names.iter().join("\n").as_bytes())?;
        self.lock.sync()
    }

    /// For `map_err`: the error of an action such as "writing" on a file of the folder.
    fn error(&self, action: &'static str, name: &str) -> impl Fn(io::Error) -> CliError + use<> {
        CliError::on_path(action, self.directory.path().join(name))
    }
}

impl Drop for ResultsDir {
    fn drop(&mut self) {
        self.remove_lock_file();
    }
}

/// Whether edgelag uses this name for saved trials or for a temporary file.
fn is_working_file(name: &str) -> bool {
    JOURNAL_FILES.contains(&name)
        || final_name(name).is_some_and(|name| name == MANIFEST || is_result(name))
}

/// Locks the file. Another run may hold the lock, or may just have deleted the file.
fn acquire_lock(lock: &PlainFile) -> io::Result<()> {
    let is_busy = match lock.as_file().try_lock() {
        Ok(()) => lock.link_count()? == 0,
        Err(TryLockError::WouldBlock) => true,
        Err(TryLockError::Error(error)) => return Err(error),
    };
    if is_busy {
        return Err(io::Error::new(
            ErrorKind::ResourceBusy,
            "another run is writing to this folder",
        ));
    }
    Ok(())
}

/// The manifest of an earlier run; `None` if there is no such file, or another program wrote it.
fn earlier_manifest(directory: &Directory) -> io::Result<Option<Value>> {
    match ManifestFile::read(directory) {
        Ok(manifest) => Ok(Some(manifest.json)),
        Err(ManifestError::Io(error)) => Err(error),
        Err(_) => Ok(None),
    }
}
