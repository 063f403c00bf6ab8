//! The reads of a group of locations, drawn in advance and sorted by key.

use crate::client::arrivals::{ArrivalStream, Batch};
use crate::direct::by_location::drawn_read::{Access, DrawnRead};
use crate::requests::Arrival;
use crate::trial::Trial;

/// The reads of a group, and buffers for drawing and sorting them. Their memory is reused for the
/// next group.
#[derive(Default)]
pub(crate) struct DrawnReads {
    pub(crate) reads: Vec<DrawnRead>,
    buffer: Vec<DrawnRead>,
    batch: Batch,
}

/// Number of reads that are drawn together.
const BLOCK: usize = 128;

impl DrawnReads {
    /// Draws all reads of the arrival streams, in the order in which clients begin them within each
    /// stream. No stream may have drawn anything before. `first_number` returns the number of the
    /// first key in the namespace of a stream.
    pub(crate) fn draw(
        &mut self,
        trial: &Trial,
        arrival_streams: &mut [ArrivalStream],
        first_number: impl Fn(&ArrivalStream) -> u32,
    ) {
        self.reads.clear();
        for (origin, arrivals) in (0..).zip(arrival_streams) {
            let first = first_number(arrivals);
            let access = Access::of(&trial.case.populations[arrivals.population]);
            let drawn = |&Arrival {
                             at,
                             rng_stream,
                             key,
                             sub,
                             ..
                         }: &Arrival| DrawnRead {
                at: at + access.up(rng_stream),
                rng_stream,
                number: first + key.0,
                sub,
                origin,
            };
            while let reads = arrivals.next_reads(trial, BLOCK, &mut self.batch)
                && !reads.is_empty()
            {
                self.reads.extend(reads.iter().map(drawn));
            }
        }
    }

    /// Sorts reads by the number of their key and keeps the order of reads of the same key: a radix
    /// sort from the least significant digit (Knuth, TAOCP 3, section 5.2.5, algorithm R). It uses
    /// only as many digits as `key_count` has; libraries do not offer this.
    pub(crate) fn sort(&mut self, key_count: u64) {
        let Some(&any) = self.reads.first() else {
            return;
        };
        self.buffer.resize(self.reads.len(), any);
        let bits = u64::BITS - key_count.leading_zeros();
        let digit_bits = bits.div_ceil(bits.div_ceil(MAX_DIGIT_BITS));
        for shift in (0..bits).step_by(digit_bits as usize) {
            let digit =
                |read: &DrawnRead| (read.number >> shift) as usize & ((1 << digit_bits) - 1);
            let mut starts = [0u32; (1 << MAX_DIGIT_BITS) + 1];
            self.reads
                .iter()
                .for_each(|read| starts[digit(read) + 1] += 1);
            (0..1 << digit_bits).for_each(|digit| starts[digit + 1] += starts[digit]);
            for read in &self.reads {
                let start = &mut starts[digit(read)];
                self.buffer[*start as usize] = *read;
                *start += 1;
            }
            std::mem::swap(&mut self.reads, &mut self.buffer);
        }
    }
}

/// Maximum size of a digit.
const MAX_DIGIT_BITS: u32 = 11;
