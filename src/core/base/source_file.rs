//! A file that belongs to a scenario. The provider of the file supplies the function that opens it.

use std::fmt;
use std::io::{self, Cursor, Read};
use std::sync::{Arc, OnceLock};

use sha2::{Digest, Sha256};

use super::limits::FILE_BYTES;

/// Bytes that are hashed at once.
const CHUNK: usize = 1 << 16;

/// Opens the file at its beginning.
type Open = dyn Fn() -> io::Result<Box<dyn Read + Send>> + Send + Sync;

/// A file that can be read as a whole, or opened repeatedly.
#[derive(Clone)]
pub struct SourceFile {
    open: Arc<Open>,
    /// The SHA-256 of the content when it was first read as a whole.
    sha256_as_read: Arc<OnceLock<[u8; 32]>>,
}

impl SourceFile {
    /// Creates a file from the function that opens it.
    pub fn new(
        open: impl Fn() -> io::Result<Box<dyn Read + Send>> + Send + Sync + 'static,
    ) -> SourceFile {
        SourceFile {
            open: Arc::new(open),
            sha256_as_read: Arc::default(),
        }
    }

    /// Opens the file at its beginning.
    ///
    /// # Errors
    /// The file cannot be opened.
    pub fn open(&self) -> io::Result<Box<dyn Read + Send>> {
        (self.open)()
    }

    /// Reads all bytes. The error is a message for the user.
    ///
    /// # Errors
    /// The file cannot be read or exceeds the size limit.
    pub fn read_all(&self) -> Result<Vec<u8>, String> {
        self.read_if_within_limit()?
            .ok_or_else(|| format!("it exceeds the limit of {} MiB", FILE_BYTES >> 20))
    }

    /// Reads all bytes; `None` if the file exceeds the size limit.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn read_if_within_limit(&self) -> Result<Option<Vec<u8>>, String> {
        self.read_up_to(FILE_BYTES)
    }

    /// Reads all bytes; `None` if there are more than `limit`.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn read_up_to(&self, limit: u64) -> Result<Option<Vec<u8>>, String> {
        let mut bytes = Vec::new();
        let read = self
            .open()
            .and_then(|file| file.take(limit + 1).read_to_end(&mut bytes));
        read.map_err(|error| error.to_string())?;
        Ok((bytes.len() as u64 <= limit).then(|| {
            self.sha256_as_read
                .get_or_init(|| Sha256::digest(&bytes).into());
            bytes
        }))
    }

    /// The SHA-256 of the content when it was first read as a whole; `None` if that has not
    /// happened. The file may have changed since.
    pub fn sha256_as_read(&self) -> Option<[u8; 32]> {
        self.sha256_as_read.get().copied()
    }

    /// Records that a content with this SHA-256 has been read as a whole.
    pub fn record_read(&self, sha256: [u8; 32]) {
        self.sha256_as_read.get_or_init(|| sha256);
    }

    /// The SHA-256 of the content.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn sha256(&self) -> Result<[u8; 32], String> {
        let reason = |error: io::Error| error.to_string();
        let (mut file, mut hash, mut chunk) =
            (self.open().map_err(reason)?, Sha256::new(), vec![0; CHUNK]);
        loop {
            match file.read(&mut chunk) {
                Ok(0) => return Ok(hash.finalize().into()),
                Ok(read) => hash.update(&chunk[..read]),
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(reason(error)),
            }
        }
    }
}

impl From<Vec<u8>> for SourceFile {
    fn from(bytes: Vec<u8>) -> SourceFile {
        let bytes: Arc<[u8]> = bytes.into();
        SourceFile::new(move || Ok(Box::new(Cursor::new(bytes.clone()))))
    }
}

impl From<&str> for SourceFile {
    fn from(text: &str) -> SourceFile {
        text.as_bytes().to_vec().into()
    }
}

impl fmt::Debug for SourceFile {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        formatter.write_str("Beside")
    }
}
