//! A file that belongs to a scenario, such as a trace or a table of round trips.

use std::fmt;
use std::io::{self, Cursor, Read};
use std::sync::{Arc, OnceLock};

use sha2::{Digest, Sha256};

use super::limits::FILE_BYTES;

/// The size of the buffer through which a file is hashed.
const HASH_BUFFER_BYTES: usize = 1 << 16;

/// Opens the file at its beginning.
type Opener = dyn Fn() -> io::Result<Box<dyn Read + Send>> + Send + Sync;

/// A file that can be read as a whole, or opened repeatedly.
///
/// The simulator never touches the file system itself: the caller supplies the function that opens
/// the file. So in a browser or a test, the file can be bytes in memory.
#[derive(Clone)]
pub struct SourceFile {
    open: Arc<Opener>,
    /// The SHA-256 of the content when it was first read as a whole. Clones share it.
    sha256_as_read: Arc<OnceLock<[u8; 32]>>,
}

impl SourceFile {
    /// Creates a file from the function that opens it at its beginning.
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

    /// Reads all bytes.
    ///
    /// # Errors
    /// The file cannot be read, or it is longer than [`FILE_BYTES`].
    pub fn read_all(&self) -> io::Result<Vec<u8>> {
        self.read_if_within_limit()?.ok_or_else(|| {
            let message = format!("it exceeds the limit of {} MiB", FILE_BYTES >> 20);
            io::Error::new(io::ErrorKind::FileTooLarge, message)
        })
    }

    /// Reads all bytes; `None` if there are more than [`FILE_BYTES`].
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn read_if_within_limit(&self) -> io::Result<Option<Vec<u8>>> {
        self.read_up_to(FILE_BYTES)
    }

    /// Reads all bytes; `None` if there are more than `limit`.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn read_up_to(&self, limit: u64) -> io::Result<Option<Vec<u8>>> {
        // One more byte shows whether the file is longer than the limit.
        let mut bytes = Vec::new();
        self.open()?.take(limit + 1).read_to_end(&mut bytes)?;
        if bytes.len() as u64 > limit {
            return Ok(None);
        }

        self.sha256_as_read
            .get_or_init(|| Sha256::digest(&bytes).into());
        Ok(Some(bytes))
    }

    /// The SHA-256 of the content when it was first read as a whole; `None` if that has not
    /// happened. The file may have changed since.
    pub fn sha256_as_read(&self) -> Option<[u8; 32]> {
        self.sha256_as_read.get().copied()
    }

    /// Sets [`SourceFile::sha256_as_read`], for callers that stream the file through
    /// [`SourceFile::open`] and hash it on the way. A hash that is already set stays.
    pub fn record_sha256(&self, sha256: [u8; 32]) {
        self.sha256_as_read.get_or_init(|| sha256);
    }

    /// Computes the SHA-256 of the present content, which may have any length.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn sha256(&self) -> io::Result<[u8; 32]> {
        let mut file = self.open()?;
        let mut hasher = Sha256::new();
        let mut buffer = vec![0; HASH_BUFFER_BYTES];

        loop {
            match file.read(&mut buffer) {
                Ok(0) => return Ok(hasher.finalize().into()),
                Ok(length) => hasher.update(&buffer[..length]),
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
    }
}

impl From<Vec<u8>> for SourceFile {
    fn from(bytes: Vec<u8>) -> SourceFile {
        let bytes: Arc<[u8]> = bytes.into();
        SourceFile::new(move || Ok(Box::new(Cursor::new(Arc::clone(&bytes)))))
    }
}

impl From<&str> for SourceFile {
    fn from(text: &str) -> SourceFile {
        SourceFile::from(text.as_bytes().to_vec())
    }
}

impl fmt::Debug for SourceFile {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        formatter.debug_struct("SourceFile").finish_non_exhaustive()
    }
}
