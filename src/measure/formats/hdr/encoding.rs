//! The compressed encoding V2 of a histogram. The crate `hdrhistogram` reads it, too, but rejects
//! the headers that hdr-histogram-js writes, and allocates whatever a header asks for.

use std::io::Read;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use flate2::bufread::ZlibDecoder;

use crate::distribution::Frequency;
use crate::text::Skip;

const COMPRESSED_COOKIE: u32 = 0x1c84_9314;
const PLAIN_COOKIE: u32 = 0x1c84_9313;
const MAX_DIGITS: u32 = 5;

/// Decodes the histograms of one file, which together may only be so large.
pub(super) struct Decoder {
    remaining_bytes: usize,
}

impl Decoder {
    /// Real histograms are compressed to about a third.
    pub(super) fn for_file(bytes: usize) -> Decoder {
        const MAX_EXPANSION: usize = 16;
        const ALWAYS_ALLOWED: usize = 1 << 20;

        Decoder {
            remaining_bytes: bytes.saturating_mul(MAX_EXPANSION).max(ALWAYS_ALLOWED),
        }
    }

    /// The middle of each bucket that has samples, in ascending order.
    pub(super) fn decode(&mut self, base64: &str) -> Result<Vec<Frequency>, Skip> {
        let packed = STANDARD.decode(base64).map_err(|_| damaged())?;
        let mut packed = Bytes(&packed);
        if packed.u32()? != COMPRESSED_COOKIE {
            return Err(other_encoding());
        }
        let _length = packed.u32()?;

        let plain = self.unpack(packed.0)?;
        let mut plain = Bytes(&plain);
        let layout = Layout::read(&mut plain)?;
        layout.read_counts(plain)
    }

    fn unpack(&mut self, packed: &[u8]) -> Result<Vec<u8>, Skip> {
        let limit = self.remaining_bytes;
        let mut unpacked = Vec::new();
        let result = ZlibDecoder::new(packed)
            .take(limit as u64 + 1)
            .read_to_end(&mut unpacked);
        self.remaining_bytes = limit.saturating_sub(unpacked.len());

        match result {
            Ok(length) if length <= limit => Ok(unpacked),
            Ok(_) => Err(Skip::unreadable(
                "the histogram is too large when decompressed",
            )),
            Err(_) => Err(damaged()),
        }
    }
}

/// Which value each count belongs to. Buckets have linear steps, and each is twice as wide as the
/// one before.
struct Layout {
    /// A bucket adds 2 to the power of this many steps; the first one has twice as many.
    step_bits: u32,
    /// The narrowest step is 2 to the power of this.
    unit_bits: u32,
}

impl Layout {
    fn read(header: &mut Bytes) -> Result<Layout, Skip> {
        let cookie = header.u32()?;
        let _payload_length = header.u32()?;
        let _index_offset = header.u32()?;
        let digits = header.u32()?;
        let lowest = u64::from_be_bytes(header.take()?);
        let _highest_and_ratio: [u8; 16] = header.take()?;

        if cookie != PLAIN_COOKIE || digits > MAX_DIGITS {
            return Err(other_encoding());
        }
        Ok(Layout {
            step_bits: (2 * 10u32.pow(digits)).next_power_of_two().ilog2() - 1,
            unit_bits: lowest.max(1).ilog2(),
        })
    }

    fn read_counts(&self, mut payload: Bytes) -> Result<Vec<Frequency>, Skip> {
        let mut counts = Vec::new();
        let mut index = 0u64;
        while !payload.0.is_empty() {
            // A negative number stands for that many empty steps.
            let number = payload.zigzag()?;
            if number > 0 {
                counts.push(Frequency {
                    value: self.middle_of(index)?,
                    count: number as f64,
                });
            }
            let steps = if number < 0 { number.unsigned_abs() } else { 1 };
            index = index.saturating_add(steps);
        }
        Ok(counts)
    }

    fn middle_of(&self, index: u64) -> Result<f64, Skip> {
        let bucket = (index >> self.step_bits).saturating_sub(1);
        let width_bits = bucket.saturating_add(u64::from(self.unit_bits));
        if width_bits.saturating_add(u64::from(self.step_bits)) >= 62 {
            return Err(Skip::unreadable("the histogram has too many buckets"));
        }

        let step = index - (bucket << self.step_bits);
        let width = 1u64 << width_bits;
        // Values are whole numbers, so the narrowest steps have only one.
        Ok((step * width + width / 2) as f64)
    }
}

/// What remains to be read.
struct Bytes<'b>(&'b [u8]);

impl Bytes<'_> {
    fn take<const N: usize>(&mut self) -> Result<[u8; N], Skip> {
        let (first, rest) = self.0.split_first_chunk().ok_or_else(damaged)?;
        self.0 = rest;
        Ok(*first)
    }

    fn u32(&mut self) -> Result<u32, Skip> {
        self.take().map(u32::from_be_bytes)
    }

    /// A signed integer in groups of seven bits, the lowest first; the ninth byte has eight bits.
    /// The lowest bit is the sign.
    fn zigzag(&mut self) -> Result<i64, Skip> {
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

fn damaged() -> Skip {
    Skip::unreadable("the histogram is damaged")
}

fn other_encoding() -> Skip {
    Skip::unreadable("the histogram does not use the V2 compressed encoding")
}
