//! Frames journal entries so that one corrupt entry doesn't make the rest unreadable.
//!
//! An entry consists of a sync marker, the payload length, a checksum, and the payload. After a bad
//! entry, the reader resynchronizes by scanning for the next marker.

use std::io::{BufRead, Result, Seek, SeekFrom};

use sha2::{Digest, Sha256};

/// The sync marker that starts every entry. The trailing digit is the framing version.
const MARKER: [u8; 8] = *b"edgelag1";
/// The size limit for one payload, which is either a trial or a header with its embedded files.
const MAX_PAYLOAD_BYTES: u64 = 1 << 30;
const CHECKSUM_BYTES: usize = 16;
/// The per-entry overhead: marker, length, and checksum.
const FRAME_BYTES: u64 = (MARKER.len() + size_of::<u64>() + CHECKSUM_BYTES) as u64;

/// Builds an entry by prefixing `payload` with the marker, length, and checksum.
pub(crate) fn frame(payload: &[u8]) -> Vec<u8> {
    let length = (payload.len() as u64).to_le_bytes();
    [&MARKER[..], &length, &checksum(length, payload), payload].concat()
}

fn checksum(length: [u8; 8], payload: &[u8]) -> [u8; CHECKSUM_BYTES] {
    let hash = Sha256::new()
        .chain_update(length)
        .chain_update(payload)
        .finalize();
    std::array::from_fn(|index| hash[index])
}

/// An entry whose checksum has been verified.
pub(crate) struct Entry {
    /// The file offset of the entry's marker.
    pub(crate) start: u64,
    pub(crate) payload: Vec<u8>,
}

impl Entry {
    /// Returns the file offset just past the payload.
    pub(crate) fn end(&self) -> u64 {
        self.start + FRAME_BYTES + self.payload.len() as u64
    }
}

/// Reads entries from a file, skipping corrupt and truncated ones.
pub(crate) struct EntryReader<F> {
    file: F,
    length: u64,
    /// The file offset where the next scan starts.
    position: u64,
}

impl<F: BufRead + Seek> EntryReader<F> {
    /// Creates a reader that scans `file` from offset 0. `length` is the file size in bytes.
    pub(crate) fn new(file: F, length: u64) -> Self {
        EntryReader {
            file,
            length,
            position: 0,
        }
    }

    /// Returns the next valid entry, or `None` at EOF.
    pub(crate) fn next_entry(&mut self) -> Result<Option<Entry>> {
        while self.position + FRAME_BYTES <= self.length {
            if let Some(entry) = self.entry_at(self.position)? {
                self.position = entry.end();
                return Ok(Some(entry));
            }

            // Resynchronize by skipping to the next byte that could start a marker.
            self.file.seek(SeekFrom::Start(self.position + 1))?;
            self.position += self.file.skip_until(MARKER[0])?.max(1) as u64;
        }
        Ok(None)
    }

    /// Reads the entry at offset `start`, or returns `None` if no valid entry starts there.
    pub(crate) fn entry_at(&mut self, start: u64) -> Result<Option<Entry>> {
        let Some(remaining) = self.length.checked_sub(start + FRAME_BYTES) else {
            return Ok(None);
        };

        self.file.seek(SeekFrom::Start(start))?;
        let marker: [u8; MARKER.len()] = self.read_array()?;
        let length_bytes = self.read_array()?;
        let expected_checksum: [u8; CHECKSUM_BYTES] = self.read_array()?;
        let length = u64::from_le_bytes(length_bytes);
        if marker != MARKER || length > remaining.min(MAX_PAYLOAD_BYTES) {
            return Ok(None);
        }

        let mut payload = vec![0; length as usize];
        self.file.read_exact(&mut payload)?;
        if checksum(length_bytes, &payload) != expected_checksum {
            return Ok(None);
        }
        Ok(Some(Entry { start, payload }))
    }

    fn read_array<const N: usize>(&mut self) -> Result<[u8; N]> {
        let mut bytes = [0; N];
        self.file.read_exact(&mut bytes)?;
        Ok(bytes)
    }
}
