//! Pregenerates and sorts a location group's reads so that they can run key by key.

use edgelag_base::{KeyId, NamespaceIx, RngStream, Time};
use edgelag_model::case::Case;

use crate::client::arrivals::{ArrivalStream, Batch};
use crate::event::priority;
use crate::event_queue::Priority;
use crate::group::write_log::ScheduledEvent;
use crate::partitioned::access::AccessDelay;
use crate::trial::Trial;

const READS_PER_BATCH: usize = 128;

/// The maximum radix sort digit width.
const MAX_DIGIT_BITS: u32 = 11;

/// A pregenerated read that hasn't been simulated yet.
#[derive(Clone, Copy, Debug)]
pub(super) struct DrawnRead {
    /// When the read arrives at its location.
    pub(super) at: Time,
    pub(super) rng_stream: RngStream,
    /// The global key number assigned by [`KeyNumbering`].
    pub(super) key_number: u32,
    /// The target edge cache's index within the location.
    pub(super) sub_cache: u16,
    /// An index into the location group's arrival streams.
    pub(super) arrival_stream: u16,
}

const _: () = assert!(size_of::<DrawnRead>() <= 24);

impl DrawnRead {
    /// Returns when the client started the read. Recomputing the access delay from the RNG stream
    /// is faster than storing it.
    #[inline]
    pub(super) fn started_at(&self, access: AccessDelay) -> Time {
        self.at.earlier_by(access.up(self.rng_stream))
    }

    /// Returns the priority that orders this read's arrival among simultaneous events.
    pub(super) fn priority(&self, access: AccessDelay) -> Priority {
        if access.is_immediate() || self.started_at(access) == self.at {
            priority::READ_STARTS
        } else {
            priority::READ_ARRIVES
        }
    }

    /// Returns true if `next_event` is `None` or this read arrives before it. Ties are broken by
    /// priority.
    #[inline]
    pub(super) fn is_before(
        &self,
        next_event: Option<(Time, Priority)>,
        access: AccessDelay,
    ) -> bool {
        let Some((at, priority)) = next_event else {
            return true;
        };
        self.at < at || (self.at == at && self.priority(access) < priority)
    }

    /// Returns true if both reads come from the same arrival stream and query the same edge cache.
    #[inline]
    pub(super) fn shares_cache_with(&self, other: &DrawnRead) -> bool {
        self.sub_cache == other.sub_cache && self.arrival_stream == other.arrival_stream
    }
}

/// Maps every namespace's keys into one contiguous range, so that a single sort can order all
/// reads.
pub(super) struct KeyNumbering {
    /// Each namespace's first key number.
    offsets: Vec<u32>,
    key_count: u64,
}

impl KeyNumbering {
    pub(super) fn new(case: &Case) -> KeyNumbering {
        let mut offsets = Vec::new();
        let mut key_count = 0;

        for namespace in &case.namespaces {
            offsets.push(key_count as u32);
            key_count += namespace.catalog.count() as u64;
        }
        KeyNumbering { offsets, key_count }
    }

    /// Returns true if the key count fits in a `u32`. If it doesn't, the key numbers are
    /// meaningless.
    pub(super) fn is_valid(&self) -> bool {
        u32::try_from(self.key_count).is_ok()
    }

    /// Returns a number for `event`'s key that is unique across namespaces.
    #[inline]
    pub(super) fn event_key_number(&self, event: &ScheduledEvent) -> u32 {
        self.offsets[event.namespace] + event.key.0
    }

    #[inline]
    pub(super) fn key(&self, number: u32) -> KeyId {
        let namespace = self.offsets.partition_point(|&offset| offset <= number) - 1;
        KeyId(number - self.offsets[namespace])
    }

    /// Converts `number` to a key like [`KeyNumbering::key`], but skips the namespace search.
    #[inline]
    pub(super) fn key_in(&self, namespace: NamespaceIx, number: u32) -> KeyId {
        KeyId(number - self.offsets[namespace])
    }
}

/// A location group's reads, plus scratch buffers for generating and sorting them. Allocations are
/// reused across groups.
#[derive(Default)]
pub(super) struct DrawnReads {
    pub(super) reads: Vec<DrawnRead>,
    scratch: Vec<DrawnRead>,
    batch: Batch,
}

impl DrawnReads {
    /// Refills the buffer with every read from `arrival_streams`, in start order within each
    /// stream. The streams must not have been advanced yet.
    pub(super) fn draw(
        &mut self,
        trial: &Trial,
        arrival_streams: &mut [ArrivalStream],
        numbering: &KeyNumbering,
    ) {
        self.reads.clear();

        for (index, stream) in (0..).zip(arrival_streams) {
            let clients = &trial.case.client_groups[stream.client_group];
            let access = AccessDelay::new(clients);
            let key_offset = numbering.offsets[clients.namespace];

            loop {
                let arrivals = stream.next_reads(trial, READS_PER_BATCH, &mut self.batch);
                if arrivals.is_empty() {
                    break;
                }

                self.reads.extend(arrivals.iter().map(|arrival| DrawnRead {
                    at: arrival.at + access.up(arrival.rng_stream),
                    rng_stream: arrival.rng_stream,
                    key_number: key_offset + arrival.key.0,
                    sub_cache: arrival.sub_cache,
                    arrival_stream: index,
                }));
            }
        }
    }

    /// Sorts the reads by key number with a stable LSD radix sort (Knuth, TAOCP 3, section 5.2.5,
    /// Algorithm R). Unlike library sorts, it makes only as many passes as the key count requires.
    pub(super) fn sort_by_key(&mut self, numbering: &KeyNumbering) {
        let Some(&filler) = self.reads.first() else {
            return;
        };
        self.scratch.resize(self.reads.len(), filler);

        let bits = numbering.key_count.bit_width();
        let digit_count = bits.div_ceil(MAX_DIGIT_BITS);
        let digit_bits = bits.div_ceil(digit_count);

        for shift in (0..bits).step_by(digit_bits as usize) {
            self.sort_by_digit(shift, digit_bits);
        }
    }

    /// Runs one stable counting sort pass on the `bits`-wide key digit at bit offset `shift`.
    fn sort_by_digit(&mut self, shift: u32, bits: u32) {
        let base = 1 << bits;
        let digit_for = |read: &DrawnRead| (read.key_number >> shift) as usize & (base - 1);

        // After the prefix sum, `positions[d]` is the next output slot for digit `d`.
        let mut positions = [0u32; (1 << MAX_DIGIT_BITS) + 1];
        for read in &self.reads {
            positions[digit_for(read) + 1] += 1;
        }
        for digit in 0..base {
            positions[digit + 1] += positions[digit];
        }

        for read in &self.reads {
            let position = &mut positions[digit_for(read)];
            self.scratch[*position as usize] = *read;
            *position += 1;
        }
        std::mem::swap(&mut self.reads, &mut self.scratch);
    }
}
