//! Keeps different runs from mixing their files in one results directory.
//!
//! A run holds an exclusive lock on the directory and replaces earlier results in a single
//! transaction.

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

/// The lock file. It doubles as an intent log, listing the files that the run is about to write.
const LOCK: &str = ".edgelag.lock";
/// The read limit for the lock file, large enough to list every file name that edgelag writes.
const MAX_LOCK_BYTES: u64 = 1 << 20;

/// The journal file, where a run checkpoints completed trials.
pub(crate) const JOURNAL: &str = "trials.edgelag";
/// The temporary name a new journal uses until its header is written.
pub(crate) const UNFINISHED_JOURNAL: &str = ".trials.edgelag.tmp";
/// Journal files that an interrupted run can leave behind.
const JOURNAL_FILES: [&str; 2] = [JOURNAL, UNFINISHED_JOURNAL];

/// Returns the default results directory, `results/SCENARIO`.
///
/// Rejects names that would escape `results`. Such a name could come from an untrusted shard, or
/// from a file called `...toml`, whose stem is `..`.
pub(crate) fn default_dir(scenario: &str) -> Result<PathBuf, CliError> {
    if !is_bare_name(scenario) {
        return Err(
            CliError::user(format!("`{}` is not a valid folder name", escape(scenario)))
                .with_help("choose a results folder with --out"),
        );
    }
    Ok(Path::new("results").join(scenario))
}

/// A results directory, exclusively locked until this value is dropped.
pub(crate) struct ResultsDir {
    directory: Directory,
    /// The lock is held for as long as this file stays open.
    lock: PlainFile,
    /// The manifest from the last completed run, if any.
    manifest: Option<Value>,
    /// Files written by earlier runs, including interrupted ones.
    earlier_files: BTreeSet<String>,
    /// File checksums recorded in `manifest`.
    checksums: Checksums,
    foreign_files: ForeignFiles,
}

impl ResultsDir {
    /// Creates the directory if needed and locks it. Call this before simulating, so that conflicts
    /// surface early.
    ///
    /// `may_write` must return `true` for every result file that the command might write. Fails if
    /// one of those files exists and is protected from overwriting.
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
        // Read the manifest only after taking the lock. Before that, another run could be midway
        // through replacing it.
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

    /// Returns the manifest from the last completed run, if any.
    pub(crate) fn manifest(&self) -> Option<&Value> {
        self.manifest.as_ref()
    }

    /// Returns the file checksums recorded by the last completed run.
    pub(crate) fn checksums(&self) -> &Checksums {
        &self.checksums
    }

    /// Removes the lock file. This happens on drop, so call it directly only when exiting without
    /// running destructors.
    pub(crate) fn remove_lock_file(&self) {
        // Ignore errors: a stale lock file is harmless.
        let _ = self.directory.remove(LOCK);
    }

    /// Loads the previous manifest and collects the file names listed in it, plus any that an
    /// interrupted run left in the lock file. Both sources are untrusted, so names that edgelag
    /// never writes are dropped.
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

    /// Returns `true` if the directory has no manifest and contains a file that can't be traced to
    /// an earlier run.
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

    /// Determines who last wrote `name`. A file that is in `earlier_files` but has no checksum
    /// comes from an interrupted run, so it belongs to edgelag.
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

    /// Fails if `name` exists and is protected from overwriting.
    fn check_replaceable(&self, name: &str) -> Result<(), CliError> {
        // Exempt our own manifest from the rule against overwriting inputs, since `why` and
        // `report` read it and then update it.
        let is_own_manifest = name == MANIFEST && self.manifest.is_some();
        if is_own_manifest || !self.contains(name)? {
            return Ok(());
        }
        let path = self.directory.path().join(name);
        check_replaceable(&path, self.owner(name)?, self.foreign_files)
    }

    /// Returns the files from earlier runs that match `is_replaced`, aren't being rewritten, and
    /// are safe to delete.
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

    /// Replaces earlier results with `files` and `manifest`. See `put` for how edited files are
    /// handled.
    pub(crate) fn replace(
        &mut self,
        files: &[ResultFile],
        manifest: &[u8],
    ) -> Result<(), CliError> {
        self.put(files, |_| true, manifest)
    }

    /// Writes `files` and `manifest`, and deletes earlier results that match `is_replaced`. An
    /// edited file is kept unless a new file takes its name. Rolls back if any file can't be
    /// installed.
    pub(crate) fn put(
        &mut self,
        files: &[ResultFile],
        is_replaced: impl Fn(&str) -> bool,
        manifest: &[u8],
    ) -> Result<(), CliError> {
        // Check again, since files may have changed while the trials ran.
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

    /// Performs the reversible phase of [`put`](Self::put). The old manifest is moved out first and
    /// the new one is installed last, so even after a crash, a manifest implies a complete set of
    /// results.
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

    /// Removes temporary files left by interrupted runs. Continues past failures and returns the
    /// first error.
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

    /// Records the old and new file names in the lock file, so the next run can clean up if this
    /// one crashes.
    fn record_intent(&mut self, files: &[ResultFile]) -> io::Result<()> {
        let mut names: BTreeSet<&str> = self.earlier_files.iter().map(String::as_str).collect();
        names.extend(files.iter().map(|(name, _)| name.as_str()));
        names.insert(MANIFEST);

        self.lock.as_file().rewind()?;
        self.lock.as_file().set_len(0)?;
        self.lock.write_all(names.iter().join("\n").as_bytes())?;
        self.lock.sync()
    }

    /// Returns a `map_err` closure that adds `action` (such as "writing") and the file's path to an
    /// I/O error.
    fn error(&self, action: &'static str, name: &str) -> impl Fn(io::Error) -> CliError + use<> {
        CliError::on_path(action, self.directory.path().join(name))
    }
}

impl Drop for ResultsDir {
    fn drop(&mut self) {
        self.remove_lock_file();
    }
}

/// Returns `true` if `name` is reserved for a journal, staging file, or backup.
fn is_working_file(name: &str) -> bool {
    JOURNAL_FILES.contains(&name)
        || final_name(name).is_some_and(|name| name == MANIFEST || is_result(name))
}

/// Takes an exclusive lock without blocking. Fails with `ResourceBusy` if another run holds the
/// lock or has just unlinked the file.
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

/// Reads the previous run's manifest. Returns `None` if it is missing, malformed, or not from
/// edgelag.
fn earlier_manifest(directory: &Directory) -> io::Result<Option<Value>> {
    match ManifestFile::read(directory) {
        Ok(manifest) => Ok(Some(manifest.json)),
        Err(ManifestError::Io(error)) => Err(error),
        Err(_) => Ok(None),
    }
}
