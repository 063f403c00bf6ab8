//! The reads of a group of locations, drawn in advance and sorted by key.

use edgelag_base::{KeyId, NamespaceIx, RngStream, Time};
use edgelag_model::case::Case;

use crate::client::arrivals::{ArrivalStream, Batch};
use crate::event_queue::Priority;
use crate::partitioned::access::AccessDelay;
use crate::priority;
use crate::trial::Trial;
use crate::write_log::ScheduledEvent;

/// The number of reads that are drawn together.
const READS_PER_BATCH: usize = 128;

/// The largest digit of the radix sort, in bits.
const MAX_DIGIT_BITS: u32 = 11;

/// A read that has not begun yet.
#[derive(Clone, Copy, Debug)]
pub(super) struct DrawnRead {
    /// When it reaches its location.
    pub(super) at: Time,
    pub(super) rng_stream: RngStream,
    /// See [`KeyNumbering`].
    pub(super) key_number: u32,
    /// Which of its location's edge caches it asks.
    pub(super) sub_cache: u16,
    /// The index of its arrival stream.
    pub(super) arrival_stream: u16,
}

const _: () = assert!(size_of::<DrawnRead>() <= 24);

impl DrawnRead {
    /// When the client began the read. The delay is drawn again, because storing it would take more
    /// time.
    #[inline]
    pub(super) fn started_at(&self, access: AccessDelay) -> Time {
        self.at.earlier_by(access.up(self.rng_stream))
    }

    /// Its priority at the instant at which it reaches the location.
    pub(super) fn priority(&self, access: AccessDelay) -> Priority {
        if access.is_immediate() || self.started_at(access) == self.at {
            priority::READ_STARTS
        } else {
            priority::READ_ARRIVES
        }
    }

    /// Whether it reaches the location before the next event, of which the event queue gives time
    /// and priority. True if there is no event.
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

    /// Whether two reads come from the same clients, and ask the same edge cache.
    #[inline]
    pub(super) fn shares_cache_with(&self, other: &DrawnRead) -> bool {
        self.sub_cache == other.sub_cache && self.arrival_stream == other.arrival_stream
    }
}

/// Numbers the keys of all namespaces consecutively, so that one sort orders all reads.
pub(super) struct KeyNumbering {
    /// The number of the first key of each namespace.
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

    /// Whether there are few enough keys. Otherwise the numbers have no meaning.
    pub(super) fn is_valid(&self) -> bool {
        u32::try_from(self.key_count).is_ok()
    }

    /// The number of the key that an event affects.
    #[inline]
    pub(super) fn event_key_number(&self, event: &ScheduledEvent) -> u32 {
        self.offsets[event.namespace] + event.key.0
    }

    #[inline]
    pub(super) fn key(&self, number: u32) -> KeyId {
        let namespace = self.offsets.partition_point(|&offset| offset <= number) - 1;
        KeyId(number - self.offsets[namespace])
    }

    /// As [`KeyNumbering::key`], but faster.
    #[inline]
    pub(super) fn key_in(&self, namespace: NamespaceIx, number: u32) -> KeyId {
        KeyId(number - self.offsets[namespace])
    }
}

/// The reads of a group, and buffers for drawing and sorting them. Their memory is reused for the
/// next group.
#[derive(Default)]
pub(super) struct DrawnReads {
    pub(super) reads: Vec<DrawnRead>,
    scratch: Vec<DrawnRead>,
    batch: Batch,
}

impl DrawnReads {
    /// Draws all reads of the arrival streams, in the order in which clients begin them within each
    /// stream. No stream may have drawn anything before.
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

    /// Sorts reads by the number of their key and keeps the order of reads of the same key: a radix
    /// sort from the least significant digit (Knuth, TAOCP 3, section 5.2.5, algorithm R). It uses
    /// only as many digits as the number of keys has; libraries do not offer this.
    pub(super) fn sort_by_key(&mut self, numbering: &KeyNumbering) {
        let Some(&filler) = self.reads.first() else {
            return;
        };
        self.scratch.resize(self.reads.len(), filler);

        let bits = u64::BITS - numbering.key_count.leading_zeros();
        let digit_count = bits.div_ceil(MAX_DIGIT_BITS);
        let digit_bits = bits.div_ceil(digit_count);

        for shift in (0..bits).step_by(digit_bits as usize) {
            self.sort_by_digit(shift, digit_bits);
        }
    }

    /// A stable counting sort by `bits` bits of the key's number, from bit `shift` on.
    fn sort_by_digit(&mut self, shift: u32, bits: u32) {
        let base = 1 << bits;
        let digit_for = |read: &DrawnRead| (read.key_number >> shift) as usize & (base - 1);

        // The position of the next read with each digit.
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
