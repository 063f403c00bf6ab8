//! The reads of a group of locations, drawn in advance and sorted by key. They are drawn in blocks: each step is a short
//! loop over all reads of a block, so that the processor overlaps their computations.

use rand::Rng as _;

use crate::client::arrivals::{ArrivalStream, CancelCheck};
use crate::direct::by_location::drawn_read::{Access, DrawnRead};
use crate::requests::{Arrival, draw_sub_cache};
use crate::trial::Trial;
use crate::trial::streams::Purpose;
use edgelag_core::base::{KeyId, Rng, RngStream, Time};
use edgelag_core::model::workload::{Mix, OpKind};

/// The reads of a group, and buffers for drawing and sorting them. Their memory is reused for the next group.
#[derive(Default)]
pub(crate) struct DrawnReads {
    pub(crate) reads: Vec<DrawnRead>,
    buffer: Vec<DrawnRead>,
    block: Block,
}

/// Number of operations in a block.
const BLOCK: usize = 64;

/// Reads that are drawn together, as one list for each property.
#[derive(Default)]
struct Block {
    times: Vec<Time>,
    rng_streams: Vec<RngStream>,
    /// The generators that draw what each operation does.
    rngs: Vec<Rng>,
    keys: Vec<KeyId>,
}

impl Block {
    /// Draws the times of the next operations, and keeps the reads. Returns whether there were operations.
    fn draw_times(
        &mut self,
        trial: &Trial,
        arrivals: &mut ArrivalStream,
        cancel_check: &mut CancelCheck,
    ) -> bool {
        let Block { times, rng_streams, rngs, .. } = self;
        times.clear();
        rng_streams.clear();
        while times.len() < BLOCK
            && cancel_check.should_continue(trial)
            && let Some((at, rng_stream)) = arrivals.next_arrival()
        {
            if let Some(rng_stream) = rng_stream {
                times.push(at);
                rng_streams.push(rng_stream);
            }
        }
        rngs.clear();
        rngs.extend(rng_streams.iter().map(|rng_stream| Purpose::What.of(*rng_stream).rng()));
        let drawn = times.len();
        self.keep_reads(&arrivals.stream(trial).mix);
        drawn > 0
    }

    /// Draws what each operation does, and removes all but the reads.
    fn keep_reads(&mut self, mix: &Mix) {
        let Block { times, rng_streams, rngs, keys } = self;
        let mut reads = rngs.len();
        if mix.share(OpKind::Read) == 1.0 {
            // The draw is certain, but it uses a number.
            for rng in rngs.iter_mut() {
                rng.next_u64();
            }
        } else {
            reads = 0;
            for index in 0..rngs.len() {
                let is_read = mix.sample(&mut rngs[index]) == OpKind::Read;
                (times[reads], rng_streams[reads]) = (times[index], rng_streams[index]);
                rngs.swap(reads, index);
                reads += usize::from(is_read);
            }
        }
        times.truncate(reads);
        rng_streams.truncate(reads);
        rngs.truncate(reads);
        keys.resize(reads, KeyId(0));
    }
}

impl DrawnReads {
    /// Draws all reads of the arrival streams, in the order in which clients begin them within each stream. No stream may have drawn anything
    /// before. `first_number` returns the number of the first key in the namespace of a stream.
    pub(crate) fn draw(
        &mut self,
        trial: &Trial,
        arrival_streams: &mut [ArrivalStream],
        first_number: impl Fn(&ArrivalStream) -> u32,
    ) {
        let DrawnReads { reads, block, .. } = self;
        reads.clear();
        for (origin, arrivals) in (0..).zip(arrival_streams) {
            let first = first_number(arrivals);
            let population = arrivals.population.index();
            let namespace = &trial.case.namespaces[trial.case.populations[population].namespace.index()];
            let choice = trial.keys[population].of(OpKind::Read);
            let only_key = arrivals.stream(trial).key();
            let access = Access::of(&trial.case.populations[population]);
            if arrivals.is_replayed() {
                while let replayed = arrivals.next_replayed_reads(trial, BLOCK)
                    && !replayed.is_empty()
                {
                    reads.extend(replayed.iter().map(|&Arrival { at, rng_stream, key, sub, .. }| {
                        DrawnRead {
                            at: at + access.up(rng_stream),
                            rng_stream,
                            number: first + key.0,
                            sub,
                            origin,
                        }
                    }));
                }
                continue;
            }
            let mut cancel_check = CancelCheck::default();
            while block.draw_times(trial, arrivals, &mut cancel_check) {
                let Block { times, rng_streams, rngs, keys } = &mut *block;
                match only_key {
                    Some(key) => keys.fill(key),
                    None => choice.sample_each(arrivals.location, times, rngs, keys),
                }
                let drawn = times.iter().zip(rng_streams.iter()).zip(rngs).zip(keys);
                reads.extend(drawn.map(|(((&at, &rng_stream), rng), key)| DrawnRead {
                    at: at + access.up(rng_stream),
                    rng_stream,
                    number: first + key.0,
                    sub: draw_sub_cache(namespace, rng),
                    origin,
                }));
            }
        }
    }

    /// Sorts reads by the number of their key and keeps the order of reads of the same key: a radix sort from the least
    /// significant digit (Knuth, TAOCP 3, section 5.2.5, algorithm R). It uses only as many digits as `key_count` has;
    /// libraries do not offer this.
    pub(crate) fn sort(&mut self, key_count: u64) {
        let Some(&any) = self.reads.first() else { return };
        self.buffer.resize(self.reads.len(), any);
        let bits = u64::BITS - key_count.leading_zeros();
        let digit_bits = bits.div_ceil(bits.div_ceil(MAX_DIGIT_BITS));
        for shift in (0..bits).step_by(digit_bits as usize) {
            let digit = |read: &DrawnRead| (read.number >> shift) as usize & ((1 << digit_bits) - 1);
            let mut starts = [0u32; (1 << MAX_DIGIT_BITS) + 1];
            self.reads.iter().for_each(|read| starts[digit(read) + 1] += 1);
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
