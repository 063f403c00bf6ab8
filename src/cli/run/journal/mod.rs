//! Checkpoints finished trials so that an interrupted run doesn't have to start over.
//!
//! The journal is an append-only log, so a process crash loses only the trials in flight. Recovery
//! skips corrupt entries, and the run repeats those trials.

mod entries;
mod header;

use std::collections::BTreeMap;
use std::io::{self, BufReader, Cursor, ErrorKind, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use edgelag_api::Edits;
use edgelag_experiment::{CaseId, DecodedTrial, TrialId, decode, encode, matches_case};
use edgelag_model::case::Case;
use edgelag_scenario::Scenario;
use edgelag_sim::counters::TrialResult;

use crate::failure::CliError;
use crate::output::display_path;
use crate::results_dir::{Directory, IfMissing, JOURNAL, PlainFile, UNFINISHED_JOURNAL};
use entries::{EntryReader, frame};

pub use header::JournalHeader;
pub(crate) use header::StoredText;
pub(super) use header::{Portability, TrialIndex};

/// An open journal file with an in-memory index of its saved trials.
#[derive(Debug)]
pub(super) struct Journal {
    dir: Directory,
    /// Readers must hold the lock because all threads share one file cursor.
    file: Mutex<PlainFile>,
    header: JournalHeader,
    index: TrialIndex,
    /// Maps a case ID and trial number to the entry's file offset. During a search, this includes
    /// trials from all search steps.
    offsets: BTreeMap<(CaseId, u32), u64>,
    /// The append offset, just past the last valid entry.
    end: u64,
}

/// The result of opening a journal file.
#[derive(Debug)]
pub(super) enum OpenedJournal {
    /// The file is missing or empty.
    Missing,
    /// The file isn't a journal, or its header is corrupt.
    Invalid,
    Valid(Box<Journal>),
}

impl Journal {
    /// Creates a journal containing only `header`, atomically replacing any existing journal.
    pub(super) fn create(dir: &Directory, header: JournalHeader) -> io::Result<Journal> {
        let entry = frame(&postcard::to_vec(&header).map_err(io::Error::other)?);
        let mut file = dir.new_file(UNFINISHED_JOURNAL)?;

        let result = file
            .write_all(&entry)
            .and_then(|()| file.sync())
            .and_then(|()| dir.rename(UNFINISHED_JOURNAL, JOURNAL));
        if let Err(error) = result {
            // Cleanup is best-effort, since a leftover temporary file is harmless.
            let _ = dir.remove(UNFINISHED_JOURNAL);
            return Err(error);
        }

        Ok(Journal {
            dir: dir.clone(),
            file: Mutex::new(file),
            index: TrialIndex::new(&header),
            header,
            offsets: BTreeMap::new(),
            end: entry.len() as u64,
        })
    }

    /// Opens the journal in `dir` for appending.
    pub(super) fn open_for_append(dir: &Directory) -> io::Result<OpenedJournal> {
        Journal::from_file(dir, dir.file_in_place(JOURNAL, IfMissing::Fail))
    }

    pub(super) fn open_read_only(dir: &Directory) -> io::Result<OpenedJournal> {
        Journal::from_file(dir, dir.file(JOURNAL))
    }

    fn from_file(dir: &Directory, open_result: io::Result<PlainFile>) -> io::Result<OpenedJournal> {
        let file = match open_result {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(OpenedJournal::Missing),
            result => result?,
        };
        let length = file.as_file().metadata()?.len();
        if length == 0 {
            return Ok(OpenedJournal::Missing);
        }

        let mut reader = EntryReader::new(BufReader::new(file.as_file()), length);
        let Some(first) = reader.next_entry()?.filter(|entry| entry.start == 0) else {
            return Ok(OpenedJournal::Invalid);
        };
        let header = postcard::from_bytes(&first.payload).ok();
        let Some(header) = header.filter(JournalHeader::is_valid) else {
            return Ok(OpenedJournal::Invalid);
        };

        let index = TrialIndex::new(&header);
        let mut offsets = BTreeMap::new();
        let mut end = first.end();
        while let Some(entry) = reader.next_entry()? {
            if let Some(DecodedTrial { case, trial, .. }) = decode(&entry.payload)
                && (header.has_steps || index.find(case, trial).is_some())
            {
                offsets.insert((case, trial), entry.start);
                end = entry.end();
            }
        }
        drop(reader);

        Ok(OpenedJournal::Valid(Box::new(Journal {
            dir: dir.clone(),
            file: Mutex::new(file),
            header,
            index,
            offsets,
            end,
        })))
    }

    pub(super) fn dir(&self) -> &Path {
        self.dir.path()
    }

    pub(super) fn path(&self) -> PathBuf {
        self.dir().join(JOURNAL)
    }

    pub(super) fn remove(&self) -> io::Result<()> {
        self.dir.remove(JOURNAL)
    }

    pub(super) fn header(&self) -> &JournalHeader {
        &self.header
    }

    pub(super) fn index(&self) -> &TrialIndex {
        &self.index
    }

    /// Switches to the cases in a new search step. The on-disk header still describes the first
    /// step.
    pub(super) fn set_cases(&mut self, step: &Scenario, edits: &Edits) {
        self.header.set_cases(step, edits);
        self.index = TrialIndex::new(&self.header);
    }

    /// Iterates over the saved trials that belong to the current cases.
    pub(super) fn trials(&self) -> impl Iterator<Item = TrialId> {
        let keys = self.offsets.keys();
        keys.filter_map(|&(case, trial)| self.index.find(case, trial))
    }

    fn key(&self, id: TrialId) -> (CaseId, u32) {
        (self.index.case_id(id), id.trial)
    }

    pub(super) fn trial_count(&self) -> usize {
        self.offsets.len()
    }

    pub(super) fn has(&self, trial: TrialId) -> bool {
        self.offsets.contains_key(&self.key(trial))
    }

    /// Appends an entry produced by [`encode_entry`], overwriting any torn write at the end of the
    /// file.
    pub(super) fn append(&mut self, trial: TrialId, entry: &[u8]) -> io::Result<()> {
        let file = self.file.get_mut().unwrap_or_else(PoisonError::into_inner);
        file.as_file().seek(SeekFrom::Start(self.end))?;
        file.write_all(entry)?;

        self.offsets.insert(self.key(trial), self.end);
        self.end += entry.len() as u64;
        Ok(())
    }

    /// Syncs all appended entries to disk.
    pub(super) fn sync(&mut self) -> io::Result<()> {
        let file = self.file.get_mut().unwrap_or_else(PoisonError::into_inner);
        file.sync()
    }

    /// Reads and decodes a saved trial. Fails if the entry is missing, is corrupt, or doesn't match
    /// `case`.
    pub(super) fn read(&self, id: TrialId, case: &Case) -> Result<TrialResult, CliError> {
        let payload = self.read_payload(id)?;
        let Some(DecodedTrial {
            result: observations,
            ..
        }) = payload.and_then(|payload| decode(&payload))
        else {
            let error = io::Error::other("a saved trial is missing or damaged");
            return Err(self.read_error(error));
        };

        // The checksum passed, so a trial that doesn't match `case` can't be blamed on corruption.
        if !matches_case(&observations, case) {
            return Err(CliError::user(format!(
                "trial {} in {} does not match its scenario and was not written by edgelag\n  = \
                 help: delete the file, and run its trials again",
                id.trial,
                display_path(&self.path())
            )));
        }
        Ok(observations)
    }

    /// Reads a trial's payload without decoding it. Returns `None` if the entry is missing or
    /// corrupt.
    pub(super) fn read_payload(&self, trial: TrialId) -> Result<Option<Vec<u8>>, CliError> {
        let Some(&offset) = self.offsets.get(&self.key(trial)) else {
            return Ok(None);
        };
        self.read_payload_at(offset)
            .map_err(|error| self.read_error(error))
    }

    fn read_payload_at(&self, offset: u64) -> io::Result<Option<Vec<u8>>> {
        let file = self.file.lock().unwrap_or_else(PoisonError::into_inner);
        let length = file.as_file().metadata()?.len();
        let entry = EntryReader::new(BufReader::new(file.as_file()), length).entry_at(offset)?;
        Ok(entry.map(|entry| entry.payload))
    }

    fn read_error(&self, error: io::Error) -> CliError {
        CliError::on_path("reading", self.path())(error)
    }
}

/// Builds the error for a journal file with no valid header. `next_step` completes the help text.
pub(super) fn invalid_journal(dir: &Directory, next_step: &str) -> CliError {
    CliError::user(format!(
        "{} is damaged, or is not a file of saved trials",
        display_path(&dir.path().join(JOURNAL))
    ))
    .with_help(format!("move or delete it, {next_step}"))
}

/// Encodes and frames a trial result as a journal entry.
pub(super) fn encode_entry(index: &TrialIndex, id: TrialId, result: &TrialResult) -> Vec<u8> {
    frame(&encode(index.case_id(id), id.trial, result))
}

/// Splits `bytes` into framed entries, each paired with its trial ID. Skips corrupt entries and
/// trials that aren't in `index`.
pub(super) fn parse_entries(
    index: &TrialIndex,
    bytes: &[u8],
) -> io::Result<Vec<(TrialId, Vec<u8>)>> {
    let mut reader = EntryReader::new(Cursor::new(bytes), bytes.len() as u64);
    let mut trials = Vec::new();
    while let Some(entry) = reader.next_entry()? {
        if let Some(trial) = decode_trial_id(index, &entry.payload) {
            trials.push((trial, frame(&entry.payload)));
        }
    }
    Ok(trials)
}

/// Decodes `payload` and returns its trial ID, or `None` if it isn't a valid trial in `index`.
fn decode_trial_id(index: &TrialIndex, payload: &[u8]) -> Option<TrialId> {
    let DecodedTrial { case, trial, .. } = decode(payload)?;
    index.find(case, trial)
}
