//! Streams a trace file's text, transparently decompressing gzip.

use std::io::{self, BufRead, BufReader, ErrorKind, Read};

use flate2::bufread::MultiGzDecoder;
use sha2::{Digest, Sha256};

use edgelag_base::limits::{FILE_BYTES, TRACE_EXPANSION};

/// The read buffer size for the raw file.
const BUFFER_BYTES: usize = 1 << 16;

/// The gzip magic number (RFC 1952).
const GZIP_MAGIC: &[u8] = b"\x1F\x8B";

/// A reader that hashes a file's raw bytes and decompresses them if they're gzipped.
pub struct TraceText {
    decoder: TextDecoder,
}

enum TextDecoder {
    Plain(BufReader<HashingReader>),
    Gzip(Box<BoundedGzip>),
}

impl TraceText {
    /// Wraps `file`, detecting gzip by its magic number rather than the file extension.
    ///
    /// # Errors
    /// Fails if the initial read fails.
    pub fn new(file: Box<dyn Read + Send>) -> io::Result<TraceText> {
        let file = HashingReader {
            file,
            hash: Sha256::new(),
            bytes_read: 0,
        };
        let mut file = BufReader::with_capacity(BUFFER_BYTES, file);

        let decoder = if file.fill_buf()?.starts_with(GZIP_MAGIC) {
            TextDecoder::Gzip(Box::new(BoundedGzip {
                decoder: MultiGzDecoder::new(file),
                decompressed_bytes: 0,
            }))
        } else {
            TextDecoder::Plain(file)
        };
        Ok(TraceText { decoder })
    }

    /// Returns the SHA-256 digest of the raw, on-disk bytes. The result is only valid at EOF.
    pub(super) fn sha256(&self) -> [u8; 32] {
        let file = match &self.decoder {
            TextDecoder::Plain(reader) => reader.get_ref(),
            TextDecoder::Gzip(gzip) => gzip.file(),
        };
        file.hash.clone().finalize().into()
    }
}

impl Read for TraceText {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        match &mut self.decoder {
            TextDecoder::Plain(file) => file.read(buffer),
            TextDecoder::Gzip(gzip) => gzip.read(buffer),
        }
    }
}

/// A gzip decoder that limits the expansion ratio to guard against decompression bombs.
struct BoundedGzip {
    decoder: MultiGzDecoder<BufReader<HashingReader>>,
    decompressed_bytes: u64,
}

impl BoundedGzip {
    fn file(&self) -> &HashingReader {
        self.decoder.get_ref().get_ref()
    }
}

impl Read for BoundedGzip {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.decoder.read(buffer).map_err(explain_gzip_error)?;
        self.decompressed_bytes += count as u64;

        let limit = FILE_BYTES.max(self.file().bytes_read * TRACE_EXPANSION);
        if self.decompressed_bytes > limit {
            let message = format!("it unpacks to more than {TRACE_EXPANSION} times its size");
            return Err(io::Error::new(ErrorKind::InvalidData, message));
        }
        Ok(count)
    }
}

/// Maps decoder errors to a user-friendly message, passing other I/O errors through.
fn explain_gzip_error(error: io::Error) -> io::Error {
    match error.kind() {
        ErrorKind::InvalidInput | ErrorKind::InvalidData | ErrorKind::UnexpectedEof => {
            io::Error::new(ErrorKind::InvalidData, "its compressed data is corrupt")
        }
        _ => error,
    }
}

/// A reader that hashes and counts the bytes passing through it.
struct HashingReader {
    file: Box<dyn Read + Send>,
    hash: Sha256,
    bytes_read: u64,
}

impl Read for HashingReader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = loop {
            match self.file.read(buffer) {
                Ok(count) => break count,
                // Retry if a signal interrupted the read.
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        };

        self.hash.update(&buffer[..count]);
        self.bytes_read += count as u64;
        Ok(count)
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use flate2::Compression;
    use flate2::write::GzEncoder;

    use super::*;

    fn gzip(text: &[u8]) -> Vec<u8> {
        let mut encoder = GzEncoder::new(Vec::new(), Compression::best());
        encoder.write_all(text).unwrap();
        encoder.finish().unwrap()
    }

    /// Reads `file` to EOF and returns its text and digest.
    fn read_all(file: Vec<u8>) -> io::Result<(Vec<u8>, [u8; 32])> {
        let mut text = TraceText::new(Box::new(io::Cursor::new(file)))?;
        let mut bytes = Vec::new();
        text.read_to_end(&mut bytes)?;
        Ok((bytes, text.sha256()))
    }

    /// Checks that plain, gzipped, and multi-member gzip files (RFC 1952, section 2.2) all yield
    /// the same text, and that the digest covers the raw bytes.
    #[test]
    fn decompresses_and_hashes_input() {
        let lines: Vec<u8> = (0..50_000)
            .flat_map(|row| format!("{row},{}\n", row * 7).into_bytes())
            .collect();
        let (start, end) = lines.split_at(123_456);
        let multi_member = [gzip(start), gzip(end)].concat();

        for file in [lines.clone(), gzip(&lines), multi_member] {
            let expected_hash: [u8; 32] = Sha256::digest(&file).into();
            let (text, hash) = read_all(file).expect("it is intact");

            assert!(text == lines, "the text differs");
            assert_eq!(hash, expected_hash);
        }
    }

    #[test]
    fn rejects_corrupt_gzip() {
        let intact = gzip(b"time,key\n1,a\n2,b\n");
        let truncated_data = intact[..20].to_vec();
        let truncated_header = intact[..5].to_vec();
        let trailing_garbage = [&intact[..], b"1,a\n"].concat();

        // The gzip trailer is a 4-byte CRC followed by a 4-byte length.
        let mut wrong_checksum = intact.clone();
        wrong_checksum[intact.len() - 5] ^= 1;

        for file in [
            truncated_data,
            truncated_header,
            trailing_garbage,
            wrong_checksum,
        ] {
            let error = read_all(file).expect_err("it is damaged");
            assert_eq!(error.to_string(), "its compressed data is corrupt");
        }
    }

    /// Checks that a long run of identical bytes, which deflate compresses by about 1,000:1, trips
    /// the expansion limit.
    #[test]
    fn rejects_decompression_bomb() {
        let bomb = gzip(&vec![b'\n'; FILE_BYTES as usize + 1]);
        let error = read_all(bomb).expect_err("it unpacks to too much");
        assert_eq!(
            error.to_string(),
            "it unpacks to more than 200 times its size"
        );
    }
}
