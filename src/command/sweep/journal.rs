//! The file in which a sweep saves its finished trials. It is append-only, so a crash loses only
//! the trials that were running. Each entry has a marker, its length and a checksum; damaged
//! entries are skipped.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Cursor, Error, Result, Seek, SeekFrom, Write};
use std::path::PathBuf;

use sha2::{Digest, Sha256};

use crate::folder::{Directory, JOURNAL, PlainFile, UNFINISHED_JOURNAL};
use edgelag_core::observe::Observations;
use edgelag_experiment::{CaseId, JournalHeader, TrialId, decode, encode};

/// Marks the start of an entry. The digit is the version of the format.
const MAGIC: [u8; 8] = *b"edgelag1";
/// The size limit of an entry in bytes. An entry is a header with its files, or a trial.
const MAX_BYTES: u64 = 1 << 30;
/// Bytes of marker, length and checksum.
const ENTRY_HEADER_BYTES: usize = 8 + 8 + 16;

/// An open file of saved trials.
#[derive(Debug)]
pub(crate) struct Journal {
    folder: Directory,
    file: PlainFile,
    header: JournalHeader,
    /// The offset of each trial.
    offsets: BTreeMap<TrialId, u64>,
    /// The offset of the next entry, after the last complete one.
    end: u64,
}

/// What the folder contains under the name of the file.
#[derive(Debug)]
pub(crate) enum OpenedJournal {
    /// No file, or an empty one.
    Nothing,
    /// Another file, or a damaged one.
    Invalid(PathBuf),
    /// Saved trials.
    Trials(Box<Journal>),
}

impl Journal {
    /// Creates a new file and replaces an existing one.
    pub(crate) fn create(folder: &Directory, header: JournalHeader) -> Result<Journal> {
        let entry = entry(&postcard::to_stdvec(&header).map_err(Error::other)?);
        let mut file = folder.new_file(UNFINISHED_JOURNAL)?;
        let result = file.write_all(&entry).and_then(|()| file.sync());
        result
            .and_then(|()| folder.rename(UNFINISHED_JOURNAL, JOURNAL))
            .inspect_err(|_| {
                // The file is incomplete; a failure to remove it has no consequences.
                let _ = folder.remove(UNFINISHED_JOURNAL);
            })?;
        let end = entry.len() as u64;
        Ok(Journal {
            folder: folder.clone(),
            file,
            header,
            offsets: BTreeMap::new(),
            end,
        })
    }

    /// Opens an existing file, for writing if `for_writing`.
    pub(crate) fn open(folder: &Directory, for_writing: bool) -> Result<OpenedJournal> {
        let path = folder.path().join(JOURNAL);
        let opened = if for_writing {
            folder.file_in_place(JOURNAL, false)
        } else {
            folder.file(JOURNAL)
        };
        let plain_file = match opened {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
                return Ok(OpenedJournal::Nothing);
            }
            file => file?,
        };
        let file = plain_file.as_file();
        let length = file.metadata()?.len();
        if length == 0 {
            return Ok(OpenedJournal::Nothing);
        }
        let mut entries = Entries {
            length,
            file: BufReader::new(file),
            at: 0,
        };
        let Some((0, bytes)) = entries.next()? else {
            return Ok(OpenedJournal::Invalid(path));
        };
        let header = postcard::from_bytes::<JournalHeader>(&bytes)
            .ok()
            .filter(JournalHeader::is_valid);
        let Some(header) = header else {
            return Ok(OpenedJournal::Invalid(path));
        };
        let mut offsets = BTreeMap::new();
        let mut end = entries.at;
        while let Some((at, bytes)) = entries.next()? {
            if let Some(job) = find_trial(&header, &bytes) {
                offsets.insert(job, at);
                end = entries.at;
            }
        }
        drop(entries);
        let journal = Journal {
            folder: folder.clone(),
            file: plain_file,
            header,
            offsets,
            end,
        };
        Ok(OpenedJournal::Trials(Box::new(journal)))
    }

    pub(crate) fn path(&self) -> PathBuf {
        self.folder.path().join(JOURNAL)
    }

    /// Deletes the file after the results are written.
    pub(crate) fn remove(&self) -> Result<()> {
        self.folder.remove(JOURNAL)
    }

    pub(crate) fn header(&self) -> &JournalHeader {
        &self.header
    }

    /// The saved trials.
    pub(crate) fn jobs(&self) -> impl Iterator<Item = TrialId> {
        self.offsets.keys().copied()
    }

    pub(crate) fn has(&self, job: TrialId) -> bool {
        self.offsets.contains_key(&job)
    }

    /// Whether a trial belongs to this shard and is not saved.
    pub(crate) fn lacks(&self, job: TrialId) -> bool {
        self.header.has(job) && !self.has(job)
    }

    /// Appends an entry of [`encode_entry`]. Overwrites an incomplete entry at the end.
    pub(crate) fn add(&mut self, job: TrialId, entry: &[u8]) -> Result<()> {
        self.file.as_file().seek(SeekFrom::Start(self.end))?;
        self.file.write_all(entry)?;
        self.offsets.insert(job, self.end);
        self.end += entry.len() as u64;
        Ok(())
    }

    /// Flushes the data to the disk.
    pub(crate) fn sync(&self) -> Result<()> {
        self.file.sync()
    }

    /// Reads a saved trial.
    pub(crate) fn read(&self, job: TrialId) -> Result<Option<Observations>> {
        Ok(self
            .bytes(job)?
            .and_then(|bytes| decode(&bytes))
            .map(|(_, _, observations)| observations))
    }

    /// Reads the encoded trial.
    pub(crate) fn bytes(&self, job: TrialId) -> Result<Option<Vec<u8>>> {
        let Some(&at) = self.offsets.get(&job) else {
            return Ok(None);
        };
        let file = self.file.as_file();
        Entries {
            file: BufReader::new(file),
            length: file.metadata()?.len(),
            at,
        }
        .entry_at(at)
    }
}

/// Encodes a trial as an entry.
pub(crate) fn encode_entry(
    header: &JournalHeader,
    job: TrialId,
    observations: &Observations,
) -> Vec<u8> {
    entry(&encode(header.cases[job.case].0, job.trial, observations))
}

/// The complete entries among these bytes that are trials of the sweep.
pub(super) fn trials_in(header: &JournalHeader, bytes: &[u8]) -> Result<Vec<(TrialId, Vec<u8>)>> {
    let mut entries = Entries {
        file: Cursor::new(bytes),
        length: bytes.len() as u64,
        at: 0,
    };
    let mut trials = Vec::new();
    while let Some((_, bytes)) = entries.next()? {
        trials.extend(find_trial(header, &bytes).map(|job| (job, entry(&bytes))));
    }
    Ok(trials)
}

/// Maps a record to its trial; `None` if the sweep has no such trial.
fn find_trial(header: &JournalHeader, record: &[u8]) -> Option<TrialId> {
    let (case, trial, _) = decode(record)?;
    let is_case = |&(id, trials): &(CaseId, u32)| id == case && trial < trials;
    header
        .cases
        .iter()
        .position(is_case)
        .map(|case| TrialId { case, trial })
        .filter(|&job| header.has(job))
}

fn entry(bytes: &[u8]) -> Vec<u8> {
    let length = (bytes.len() as u64).to_le_bytes();
    [&MAGIC[..], &length, &checksum(&length, bytes), bytes].concat()
}

fn checksum(length: &[u8], bytes: &[u8]) -> [u8; 16] {
    let hash: [u8; 32] = Sha256::new()
        .chain_update(length)
        .chain_update(bytes)
        .finalize()
        .into();
    std::array::from_fn(|at| hash[at])
}

/// Iterates over the complete entries of a file.
struct Entries<F> {
    file: F,
    length: u64,
    /// The offset where the search continues.
    at: u64,
}

impl<F: BufRead + Seek> Entries<F> {
    /// The next complete entry with its offset.
    fn next(&mut self) -> Result<Option<(u64, Vec<u8>)>> {
        while self.at + ENTRY_HEADER_BYTES as u64 <= self.length {
            let at = self.at;
            if let Some(bytes) = self.entry_at(at)? {
                self.at = at + (ENTRY_HEADER_BYTES + bytes.len()) as u64;
                return Ok(Some((at, bytes)));
            }
            // Continues at the next byte that can start a marker.
            self.file.seek(SeekFrom::Start(at + 1))?;
            self.at += self.file.skip_until(MAGIC[0])? as u64;
        }
        Ok(None)
    }

    /// The entry at an offset, if it is complete.
    fn entry_at(&mut self, at: u64) -> Result<Option<Vec<u8>>> {
        let mut entry_header = [0; ENTRY_HEADER_BYTES];
        self.file.seek(SeekFrom::Start(at))?;
        self.file.read_exact(&mut entry_header)?;
        let length = u64::from_le_bytes(std::array::from_fn(|byte| entry_header[8 + byte]));
        let remaining = self.length - at - ENTRY_HEADER_BYTES as u64;
        if entry_header[..8] != MAGIC || length > remaining || length > MAX_BYTES {
            return Ok(None);
        }
        let mut bytes = vec![0; length as usize];
        self.file.read_exact(&mut bytes)?;
        Ok((checksum(&entry_header[8..16], &bytes) == entry_header[16..]).then_some(bytes))
    }
}
