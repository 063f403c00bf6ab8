//! Reads a scenario's input files, such as traces and RTT tables, without depending on a file
//! system.

use std::fmt;
use std::io::{self, Cursor, Read};
use std::sync::{Arc, OnceLock};

use sha2::{Digest, Sha256};

use super::limits::FILE_BYTES;

const HASH_BUFFER_BYTES: usize = 1 << 16;

/// A callback that returns a new reader positioned at the start of the file.
type Opener = dyn Fn() -> io::Result<Box<dyn Read + Send>> + Send + Sync;

/// An input file that can be read into memory or streamed any number of times.
///
/// The caller supplies the function that opens it, so the simulator never touches the file system
/// directly. Browsers and tests can use an in-memory buffer instead.
#[derive(Clone)]
pub struct SourceFile {
    open: Arc<Opener>,
    /// The SHA-256 digest from the first full read, shared between clones.
    sha256_as_read: Arc<OnceLock<[u8; 32]>>,
}

impl SourceFile {
    /// Creates a file backed by `open`. Each call to `open` must return a reader positioned at the
    /// start.
    pub fn new(
        open: impl Fn() -> io::Result<Box<dyn Read + Send>> + Send + Sync + 'static,
    ) -> SourceFile {
        SourceFile {
            open: Arc::new(open),
            sha256_as_read: Arc::default(),
        }
    }

    /// Opens a new reader at the start of the file.
    ///
    /// # Errors
    /// Fails if the file can't be opened.
    pub fn open(&self) -> io::Result<Box<dyn Read + Send>> {
        (self.open)()
    }

    /// Reads the entire file into memory.
    ///
    /// # Errors
    /// Fails if the file can't be read or is larger than [`FILE_BYTES`].
    pub fn read_all(&self) -> io::Result<Vec<u8>> {
        self.read_if_within_limit()?.ok_or_else(|| {
            let message = format!("it exceeds the limit of {} MiB", FILE_BYTES >> 20);
            io::Error::new(io::ErrorKind::FileTooLarge, message)
        })
    }

    /// Reads the entire file, or returns `None` if it's larger than [`FILE_BYTES`].
    ///
    /// # Errors
    /// Fails if the file can't be read.
    pub fn read_if_within_limit(&self) -> io::Result<Option<Vec<u8>>> {
        self.read_up_to(FILE_BYTES)
    }

    /// Reads the entire file, or returns `None` if it's larger than `limit` bytes.
    ///
    /// # Errors
    /// Fails if the file can't be read.
    pub fn read_up_to(&self, limit: u64) -> io::Result<Option<Vec<u8>>> {
        // Read one extra byte to detect an oversized file.
        let mut bytes = Vec::new();
        self.open()?.take(limit + 1).read_to_end(&mut bytes)?;
        if bytes.len() as u64 > limit {
            return Ok(None);
        }

        self.sha256_as_read
            .get_or_init(|| Sha256::digest(&bytes).into());
        Ok(Some(bytes))
    }

    /// Returns the SHA-256 digest recorded on the first full read, or `None` if there hasn't been
    /// one. The file may have changed since then.
    pub fn sha256_as_read(&self) -> Option<[u8; 32]> {
        self.sha256_as_read.get().copied()
    }

    /// Sets [`SourceFile::sha256_as_read`] unless it's already set. Use this after hashing the file
    /// while streaming it from [`SourceFile::open`].
    pub fn record_sha256(&self, sha256: [u8; 32]) {
        self.sha256_as_read.get_or_init(|| sha256);
    }

    /// Computes the SHA-256 digest of the file's current contents. The file is streamed, so no size
    /// limit applies.
    ///
    /// # Errors
    /// Fails if the file can't be read.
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
