//! Decodes HdrHistogram's V2 compressed format.
//!
//! We avoid the `hdrhistogram` crate's decoder because it rejects headers written by
//! hdr-histogram-js and lets an untrusted header dictate how much memory to allocate.

use std::io::Read;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use flate2::bufread::ZlibDecoder;

use crate::distribution::Frequency;
use crate::text::SkipReason;

const COMPRESSED_COOKIE: u32 = 0x1c84_9314;
const UNCOMPRESSED_COOKIE: u32 = 0x1c84_9313;
const MAX_SIGNIFICANT_DIGITS: u32 = 5;

/// A histogram decoder with a per-file output budget, which guards against decompression bombs.
pub(super) struct Decoder {
    remaining_bytes: usize,
}

impl Decoder {
    /// Creates a decoder whose budget is 16 times the file size, and at least 1 MiB. Real
    /// histograms expand only about 3x.
    pub(super) fn for_file(bytes: usize) -> Decoder {
        const MAX_EXPANSION: usize = 16;
        const MIN_BUDGET: usize = 1 << 20;

        Decoder {
            remaining_bytes: bytes.saturating_mul(MAX_EXPANSION).max(MIN_BUDGET),
        }
    }

    /// Decodes one histogram into the midpoint and count of each nonempty sub-bucket, in ascending
    /// order.
    pub(super) fn decode(&mut self, base64: &str) -> Result<Vec<Frequency>, SkipReason> {
        let compressed = STANDARD.decode(base64).map_err(|_| corrupt_histogram())?;
        let mut compressed = Bytes(&compressed);
        if compressed.u32()? != COMPRESSED_COOKIE {
            return Err(unsupported_encoding());
        }
        let _length = compressed.u32()?;

        let decompressed = self.decompress(compressed.0)?;
        let mut decompressed = Bytes(&decompressed);
        let layout = Layout::read(&mut decompressed)?;
        layout.read_counts(decompressed)
    }

    fn decompress(&mut self, compressed: &[u8]) -> Result<Vec<u8>, SkipReason> {
        let limit = self.remaining_bytes;
        let mut decompressed = Vec::new();
        let result = ZlibDecoder::new(compressed)
            .take(limit as u64 + 1)
            .read_to_end(&mut decompressed);
        self.remaining_bytes = limit.saturating_sub(decompressed.len());

        match result {
            Ok(length) if length <= limit => Ok(decompressed),
            Ok(_) => Err(SkipReason::unreadable(
                "the histogram is too large when decompressed",
            )),
            Err(_) => Err(corrupt_histogram()),
        }
    }
}

/// The log-linear bucket layout that maps count indices to values. Buckets double in width, and
/// each is split into equal sub-buckets.
struct Layout {
    /// Log2 of the sub-bucket count per bucket. The first bucket has twice as many sub-buckets.
    sub_bucket_bits: u32,
    /// Log2 of the smallest sub-bucket width.
    unit_bits: u32,
}

impl Layout {
    fn read(header: &mut Bytes) -> Result<Layout, SkipReason> {
        let cookie = header.u32()?;
        let _payload_length = header.u32()?;
        let _index_offset = header.u32()?;
        let digits = header.u32()?;
        let lowest = u64::from_be_bytes(header.take()?);
        let _highest_and_ratio: [u8; 16] = header.take()?;

        if cookie != UNCOMPRESSED_COOKIE || digits > MAX_SIGNIFICANT_DIGITS {
            return Err(unsupported_encoding());
        }
        Ok(Layout {
            sub_bucket_bits: (2 * 10u32.pow(digits)).next_power_of_two().ilog2() - 1,
            unit_bits: lowest.max(1).ilog2(),
        })
    }

    fn read_counts(&self, mut payload: Bytes) -> Result<Vec<Frequency>, SkipReason> {
        let mut counts = Vec::new();
        let mut index = 0u64;
        while !payload.0.is_empty() {
            // Zeros are run-length encoded: `-n` skips `n` empty sub-buckets.
            let number = payload.zigzag()?;
            if number > 0 {
                counts.push(Frequency {
                    value: self.midpoint(index)?,
                    count: number as f64,
                });
            }
            let run_length = if number < 0 { number.unsigned_abs() } else { 1 };
            index = index.saturating_add(run_length);
        }
        Ok(counts)
    }

    fn midpoint(&self, index: u64) -> Result<f64, SkipReason> {
        let bucket = (index >> self.sub_bucket_bits).saturating_sub(1);
        let width_bits = bucket.saturating_add(u64::from(self.unit_bits));
        if width_bits.saturating_add(u64::from(self.sub_bucket_bits)) >= 62 {
            return Err(SkipReason::unreadable("the histogram has too many buckets"));
        }

        let sub_bucket = index - (bucket << self.sub_bucket_bits);
        let width = 1u64 << width_bits;
        // Recorded values are integers, so a sub-bucket of width 1 maps to its exact value.
        Ok((sub_bucket * width + width / 2) as f64)
    }
}

/// A cursor over the unread input.
struct Bytes<'b>(&'b [u8]);

impl Bytes<'_> {
    fn take<const N: usize>(&mut self) -> Result<[u8; N], SkipReason> {
        let (first, rest) = self.0.split_first_chunk().ok_or_else(corrupt_histogram)?;
        self.0 = rest;
        Ok(*first)
    }

    fn u32(&mut self) -> Result<u32, SkipReason> {
        self.take().map(u32::from_be_bytes)
    }

    /// Reads a ZigZag-encoded LEB128 varint. Each byte carries seven bits, least significant first,
    /// except that the ninth byte carries eight. The lowest bit of the assembled number holds the
    /// sign.
    fn zigzag(&mut self) -> Result<i64, SkipReason> {
        let mut number = 0u64;
        for group in 0..9 {
            let [byte] = self.take()?;
            let bits = if group == 8 { byte } else { byte & 0x7F };
            number |= u64::from(bits) << (7 * group);
            if byte < 0x80 {
                break;
            }
        }
        Ok((number >> 1).cast_signed() ^ -(number & 1).cast_signed())
    }
}

fn corrupt_histogram() -> SkipReason {
    SkipReason::unreadable("the histogram is damaged")
}

fn unsupported_encoding() -> SkipReason {
    SkipReason::unreadable("the histogram does not use the V2 compressed encoding")
}
