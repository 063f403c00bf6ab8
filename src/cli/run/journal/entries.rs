//! The framing of a journal. Each entry is a marker, the length of its content, a checksum and the
//! content, so a reader can skip damage and find the next entry.

use std::io::{BufRead, Result, Seek, SeekFrom};

use sha2::{Digest, Sha256};

/// Marks the start of an entry. The digit is the version of the framing.
const MARKER: [u8; 8] = *b"edgelag1";
/// The size limit of an entry's content in bytes: a header with its files, or a trial.
const MAX_PAYLOAD_BYTES: u64 = 1 << 30;
const CHECKSUM_BYTES: usize = 16;
/// Bytes of marker, length and checksum.
const FRAME_BYTES: u64 = (MARKER.len() + size_of::<u64>() + CHECKSUM_BYTES) as u64;

/// The bytes of an entry with this content.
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

/// A complete entry.
pub(crate) struct Entry {
    /// The offset of its marker.
    pub(crate) start: u64,
    pub(crate) payload: Vec<u8>,
}

impl Entry {
    /// The offset after its content.
    pub(crate) fn end(&self) -> u64 {
        self.start + FRAME_BYTES + self.payload.len() as u64
    }
}

/// Reads the complete entries of a file.
pub(crate) struct EntryReader<F> {
    file: F,
    length: u64,
    /// The offset where the search for the next entry continues.
    position: u64,
}

impl<F: BufRead + Seek> EntryReader<F> {
    /// Starts at the beginning of a file of `length` bytes.
    pub(crate) fn new(file: F, length: u64) -> Self {
        EntryReader {
            file,
            length,
            position: 0,
        }
    }

    /// The next complete entry; `None` at the end of the file.
    pub(crate) fn next_entry(&mut self) -> Result<Option<Entry>> {
        while self.position + FRAME_BYTES <= self.length {
            if let Some(entry) = self.entry_at(self.position)? {
                self.position = entry.end();
                return Ok(Some(entry));
            }

            // Continue at the next byte that can start a marker.
            self.file.seek(SeekFrom::Start(self.position + 1))?;
            self.position += self.file.skip_until(MARKER[0])?.max(1) as u64;
        }
        Ok(None)
    }

    /// The entry at an offset, if it is complete.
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
