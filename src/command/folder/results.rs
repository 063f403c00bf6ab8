//! The results folder. It is locked while in use, and all its files belong to the same run.

use std::collections::BTreeSet;
use std::fs::TryLockError;
use std::io::{Error, ErrorKind, Read, Result as IoResult, Seek, Write};
use std::path::{Path, PathBuf};

use itertools::Itertools;
use serde_json::Value;

use super::directory::is_plain;
use super::replacement::{Replacement, replaced_name, unfinished_name};
use super::{Directory, PlainFile};
use crate::failure::CliError;
use crate::output::display_path;
use edgelag_report::{ResultFile, is_result};
use edgelag_scenario::text::escape;

/// A results folder that is locked by this run.
pub(crate) struct ResultsFolder {
    directory: Directory,
    /// The open lock file; closing it releases the lock.
    lock: PlainFile,
    /// The manifest of an earlier finished run.
    manifest: Option<Value>,
    /// The files of earlier runs, finished or interrupted.
    earlier_files: Vec<String>,
}

const LOCK: &str = ".edgelag.lock";
/// The file in which a run saves its finished trials.
pub(crate) const JOURNAL: &str = "trials.edgelag";
/// The temporary name of that file, until its header is written.
pub(crate) const UNFINISHED_JOURNAL: &str = ".trials.edgelag.tmp";
/// The name of that file after a run of another scenario has set it aside.
pub(crate) const EARLIER_JOURNAL: &str = "trials.earlier.edgelag";
/// Files that an interrupted run may have left.
const JOURNAL_FILES: [&str; 3] = [JOURNAL, UNFINISHED_JOURNAL, EARLIER_JOURNAL];
/// The manifest; a folder that contains it is a results folder.
pub(crate) const MANIFEST: &str = "run.json";

/// The default results folder, `results/SCENARIO`. The name may come from an untrusted shard or
/// from a file such as `...toml`, and must not lead out of `results`.
pub(crate) fn default_folder(scenario: &str) -> Result<PathBuf, CliError> {
    if is_plain(scenario) {
        Ok(Path::new("results").join(scenario))
    } else {
        Err(CliError::user(format!(
            "`{}` is not a valid folder name\n  = help: choose a results folder with --out",
            escape(scenario)
        )))
    }
}

impl ResultsFolder {
    /// Creates and locks the folder before the simulation starts. A folder with other files is
    /// rejected unless `force` is set.
    pub(crate) fn open(path: &Path, force: bool) -> Result<ResultsFolder, CliError> {
        let open_error = &CliError::on_path("opening", path);
        let directory = Directory::create(path).map_err(open_error)?;
        let lock = directory
            .file_in_place(LOCK, true)
            .map_err(CliError::on_path("opening", path.join(LOCK)))?;
        acquire_lock(&lock).map_err(open_error)?;
        let mut folder = ResultsFolder {
            directory,
            lock,
            manifest: None,
            earlier_files: Vec::new(),
        };
        // Read after locking: another run could be replacing the manifest.
        folder.read_earlier_run()?;
        if !force && folder.has_foreign_files().map_err(open_error)? {
            return Err(CliError::user(format!(
                "{} contains files that are not results of edgelag\n  = help: choose another \
                 folder with --out, or replace files of the same names there with --force",
                display_path(path)
            )));
        }
        Ok(folder)
    }

    /// The folder itself.
    pub(crate) fn directory(&self) -> &Directory {
        &self.directory
    }

    /// Tidies up before the folder is closed or the program ends.
    pub(crate) fn remove_lock_file(&self) {
        // A remaining lock file has no effect.
        let _ = self.directory.remove(LOCK);
    }

    /// The manifest of an earlier finished run.
    pub(crate) fn manifest(&self) -> Option<&Value> {
        self.manifest.as_ref()
    }

    /// Reads the manifest and the list of files of earlier runs: those in the manifest, and those
    /// that an interrupted run listed in the lock file. Both may be forged, so only names that
    /// edgelag writes are accepted.
    fn read_earlier_run(&mut self) -> Result<(), CliError> {
        let read_error =
            |name: &str| CliError::on_path("reading", self.directory.path().join(name));
        let mut lock_text = String::new();
        self.lock
            .as_file()
            .take(MAX_LOCK_BYTES)
            .read_to_string(&mut lock_text)
            .map_err(read_error(LOCK))?;
        self.manifest = manifest_of(&self.directory).map_err(read_error(MANIFEST))?;
        let listed = self
            .manifest
            .iter()
            .filter_map(|manifest| manifest["files"].as_array())
            .flatten();
        let names = listed
            .filter_map(Value::as_str)
            .chain(lock_text.lines())
            .filter(|name| is_result(name));
        let manifest = self
            .manifest
            .iter()
            .map(|_| MANIFEST)
            .chain(lock_text.lines().filter(|name| *name == MANIFEST));
        let names: BTreeSet<&str> = names.chain(manifest).collect();
        self.earlier_files = names.into_iter().map(str::to_owned).collect();
        Ok(())
    }

    /// Whether the folder contains files of which none belongs to an earlier run.
    fn has_foreign_files(&self) -> IoResult<bool> {
        if self.manifest.is_some() {
            return Ok(false);
        }
        let names = self.directory.names()?;
        let is_ours = |name: &String| {
            let is_earlier_file = |known: &String| {
                [known.clone(), unfinished_name(known), replaced_name(known)].contains(name)
            };
            name == LOCK
                || JOURNAL_FILES.contains(&name.as_str())
                || self.earlier_files.iter().any(is_earlier_file)
        };
        Ok(!names.iter().all(is_ours))
    }

    /// Replaces the results of an earlier run.
    pub(crate) fn replace(
        &mut self,
        files: &[ResultFile],
        manifest: &[u8],
    ) -> Result<(), CliError> {
        self.put(files, |_| true, manifest)
    }

    /// Replaces the files of earlier runs for which `is_replaced` is true, adds the new files and
    /// replaces the manifest. If this fails, the previous state is restored.
    pub(crate) fn put(
        &mut self,
        files: &[ResultFile],
        is_replaced: impl Fn(&str) -> bool,
        manifest: &[u8],
    ) -> Result<(), CliError> {
        self.record_names(files)?;
        let manifest = (MANIFEST.to_owned(), manifest.to_vec());
        let new: Vec<&ResultFile> = files.iter().chain([&manifest]).collect();
        let is_obsolete =
            |name: &&String| is_replaced(name) && new.iter().all(|(other, _)| other != *name);
        let write_error =
            |name: &str| CliError::on_path("writing", self.directory.path().join(name));
        let mut replacement = Replacement::new(&self.directory);
        let replace = |replacement: &mut Replacement| {
            new.iter()
                .try_for_each(|file| replacement.stage(file).map_err(write_error(&file.0)))?;
            // The manifest is removed first and added last, so a folder with a manifest is complete
            // even after a crash.
            replacement
                .displace(MANIFEST)
                .map_err(write_error(MANIFEST))?;
            for name in self.earlier_files.iter().filter(is_obsolete) {
                replacement.displace(name).map_err(write_error(name))?;
            }
            new.iter()
                .try_for_each(|(name, _)| replacement.install(name).map_err(write_error(name)))
        };
        match replace(&mut replacement) {
            Ok(()) => replacement
                .finish()
                .and_then(|()| self.remove_leftovers())
                .map_err(write_error(MANIFEST)),
            Err(failure) => {
                replacement.undo();
                Err(failure)
            }
        }
    }

    /// Deletes the temporary files of interrupted runs.
    fn remove_leftovers(&self) -> IoResult<()> {
        let names = self
            .earlier_files
            .iter()
            .flat_map(|name| [unfinished_name(name), replaced_name(name)]);
        names
            .map(|name| self.directory.remove(&name))
            .fold(Ok(()), IoResult::and)
    }

    /// Lists all files in the lock file, so that a later run can delete them after a crash.
    fn record_names(&mut self, files: &[ResultFile]) -> Result<(), CliError> {
        let new = files
            .iter()
            .map(|(name, _)| name.as_str())
            .chain([MANIFEST]);
        let names: BTreeSet<&str> = self
            .earlier_files
            .iter()
            .map(String::as_str)
            .chain(new)
            .collect();
        let text = names.iter().join("\n");
        let emptied = self
            .lock
            .as_file()
            .rewind()
            .and_then(|()| self.lock.as_file().set_len(0));
        let written = emptied
            .and_then(|()| self.lock.write_all(text.as_bytes()))
            .and_then(|()| self.lock.sync());
        written.map_err(CliError::on_path(
            "writing",
            self.directory.path().join(LOCK),
        ))
    }
}

impl Drop for ResultsFolder {
    fn drop(&mut self) {
        self.remove_lock_file();
    }
}

/// The size limit of the lock file in bytes; all names that edgelag writes are shorter together.
const MAX_LOCK_BYTES: u64 = 1 << 20;

/// Locks the file. Another run may hold the lock, or may just have deleted the file.
fn acquire_lock(lock: &PlainFile) -> IoResult<()> {
    let busy = || {
        Error::new(
            ErrorKind::ResourceBusy,
            "another run is writing to this folder",
        )
    };
    match lock.as_file().try_lock() {
        Ok(()) if lock.links()? == 0 => Err(busy()),
        Ok(()) => Ok(()),
        Err(TryLockError::WouldBlock) => Err(busy()),
        Err(TryLockError::Error(error)) => Err(error),
    }
}

/// The manifest of an earlier run; `None` if no run has finished here.
fn manifest_of(directory: &Directory) -> IoResult<Option<Value>> {
    match directory.read(MANIFEST) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        bytes => Ok(serde_json::from_slice(&bytes?)
            .ok()
            .filter(|manifest: &Value| manifest.get("edgelag").is_some())),
    }
}
