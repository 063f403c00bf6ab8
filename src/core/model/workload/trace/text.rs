//! The text of a trace file, which may be packed by gzip. Only a part of it is in memory at a time.

use std::io::{self, BufRead, BufReader, ErrorKind, Read};

use flate2::bufread::MultiGzDecoder;
use sha2::{Digest, Sha256};

use crate::base::limits::{FILE_BYTES, TRACE_EXPANSION};

/// The text of a file.
pub struct Text {
    content: Content,
    /// Number of bytes that were unpacked so far.
    unpacked: u64,
}

enum Content {
    Plain(BufReader<HashedFile>),
    Packed(Box<MultiGzDecoder<BufReader<HashedFile>>>),
}

/// A file that is hashed while it is read.
struct HashedFile {
    file: Box<dyn Read + Send>,
    hash: Sha256,
    /// Number of bytes that were read so far.
    bytes: u64,
}

/// Bytes that are read at once.
const BLOCK: usize = 1 << 16;

/// The first bytes of a file in the gzip format (RFC 1952).
const GZIP: &[u8] = b"\x1F\x8B";

impl Text {
    /// The text of a file, which is unpacked while it is read.
    ///
    /// # Errors
    /// The beginning of the file cannot be read.
    pub fn of(file: Box<dyn Read + Send>) -> io::Result<Text> {
        let mut file = BufReader::with_capacity(
            BLOCK,
            HashedFile {
                file,
                hash: Sha256::new(),
                bytes: 0,
            },
        );
        let content = if file.fill_buf()?.starts_with(GZIP) {
            Content::Packed(Box::new(MultiGzDecoder::new(file)))
        } else {
            Content::Plain(file)
        };
        Ok(Text {
            content,
            unpacked: 0,
        })
    }

    /// The SHA-256 of the file as it is stored, after its text has been read to the end.
    pub(super) fn sha256(&self) -> [u8; 32] {
        let file = match &self.content {
            Content::Plain(file) => file,
            Content::Packed(packed) => packed.get_ref(),
        };
        file.get_ref().hash.clone().finalize().into()
    }
}

impl Read for Text {
    fn read(&mut self, bytes: &mut [u8]) -> io::Result<usize> {
        let packed = match &mut self.content {
            Content::Plain(file) => return file.read(bytes),
            Content::Packed(packed) => packed,
        };
        let read = packed.read(bytes).map_err(|error| match error.kind() {
            ErrorKind::InvalidInput | ErrorKind::InvalidData | ErrorKind::UnexpectedEof => {
                io::Error::new(ErrorKind::InvalidData, "its compressed data is damaged")
            }
            _ => error,
        })?;
        self.unpacked += read as u64;
        if self.unpacked > FILE_BYTES.max(packed.get_ref().get_ref().bytes * TRACE_EXPANSION) {
            let problem = format!("it unpacks to more than {TRACE_EXPANSION} times its size");
            return Err(io::Error::new(ErrorKind::InvalidData, problem));
        }
        Ok(read)
    }
}

impl Read for HashedFile {
    fn read(&mut self, bytes: &mut [u8]) -> io::Result<usize> {
        let read = loop {
            match self.file.read(bytes) {
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                read => break read?,
            }
        };
        self.hash.update(&bytes[..read]);
        self.bytes += read as u64;
        Ok(read)
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use flate2::Compression;
    use flate2::write::GzEncoder;

    use super::*;

    fn packed(text: &[u8]) -> Vec<u8> {
        let mut packer = GzEncoder::new(Vec::new(), Compression::best());
        packer.write_all(text).expect("memory can be written");
        packer.finish().expect("memory can be written")
    }

    fn unpack(file: Vec<u8>) -> io::Result<(Vec<u8>, [u8; 32])> {
        let mut text = Text::of(Box::new(io::Cursor::new(file)))?;
        let mut bytes = Vec::new();
        text.read_to_end(&mut bytes)?;
        Ok((bytes, text.sha256()))
    }

    /// Several packed files in succession are one packed file (RFC 1952, section 2.2). The hash is
    /// that of the file.
    #[test]
    fn packed_text_is_unpacked() {
        let lines: Vec<u8> = (0..50_000)
            .flat_map(|row| format!("{row},{}\n", row * 7).into_bytes())
            .collect();
        let (start, end) = lines.split_at(123_456);
        for file in [
            lines.clone(),
            packed(&lines),
            [packed(start), packed(end)].concat(),
        ] {
            let sha256: [u8; 32] = Sha256::digest(&file).into();
            let (text, hash) = unpack(file).expect("it is intact");
            assert!(text == lines && hash == sha256);
        }
    }

    #[test]
    fn damaged_data_is_an_error() {
        let intact = packed(b"time,key\n1,a\n2,b\n");
        let mut wrong_sum = intact.clone();
        let sum = intact.len() - 5;
        wrong_sum[sum] ^= 1;
        let more = [&intact[..], b"1,a\n"].concat();
        for damaged in [intact[..20].to_vec(), intact[..5].to_vec(), wrong_sum, more] {
            let error = unpack(damaged).expect_err("it is damaged");
            assert_eq!(error.to_string(), "its compressed data is damaged");
        }
    }

    /// Deflate shortens equal bytes to about a thousandth.
    #[test]
    fn small_files_do_not_unpack_to_endless_text() {
        let error = unpack(packed(&vec![b'\n'; FILE_BYTES as usize + 1]))
            .expect_err("it unpacks to too much");
        assert_eq!(
            error.to_string(),
            "it unpacks to more than 200 times its size"
        );
    }
}
