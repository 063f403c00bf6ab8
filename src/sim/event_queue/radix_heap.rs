//! Holds the events that are too far in the future for the sorted window. It is a radix heap with
//! digits of six bits, which hands over whole buckets instead of single events (R. K. Ahuja, K.
//! Mehlhorn, J. B. Orlin, R. E. Tarjan: Faster algorithms for the shortest path problem, Journal of
//! the ACM 37, 1990).
//!
//! A key is read as a number of 22 digits: the high 11 digits are the time, and the low 11 digits
//! are the order among events at that time. All events in the heap come after a key called the
//! *anchor*. The *level* of an event is the highest position at which its digit differs from the
//! anchor's digit. The level, and the event's digit at that level, select its bucket.
//!
//! In decimal digits, with the anchor 4270: the key 4273 is in bucket 3 of level 0, the keys 4291
//! and 4298 share bucket 9 of level 1, and 4650 is in bucket 6 of level 2.
//!
//! So all events of a bucket come before all events of the next bucket. Near events lie in narrow
//! buckets, and far events in wide buckets. As the anchor advances, events move only to lower
//! levels.

use std::mem;

use edgelag_base::Time;

use super::key::EventKey;
use super::sorted_window::{SortedWindow, WINDOW_CAPACITY};

/// With six bits in a digit, the bitmap of a level's buckets fits into one `u64`.
const DIGIT_BITS: u32 = 6;
const BUCKETS_PER_LEVEL: usize = 1 << DIGIT_BITS;

/// The number of levels for [`EventKey::order`], which are the low levels. The time has the same
/// number of levels.
const ORDER_LEVELS: u32 = u64::BITS.div_ceil(DIGIT_BITS);
const LEVELS: usize = 2 * ORDER_LEVELS as usize;

/// Events per chunk. Longer chunks are faster to read from main memory but waste more space.
const CHUNK_LEN: usize = 64;

/// Ends a stack of chunks. An `Option` would make each bucket a third larger.
const NO_CHUNK: u32 = u32::MAX;

/// The events after an anchor, in buckets that are in order but not sorted within.
pub(super) struct RadixHeap<E> {
    anchor: EventKey,
    /// Indexed by [`BucketId::index`].
    buckets: Vec<HeapBucket>,
    /// For each level, a bitmap of the digits whose buckets have events.
    occupied_digits: [u64; LEVELS],
    /// A bitmap of the levels that have events.
    occupied_levels: u32,
    chunks: ChunkPool<E>,
}

impl<E> Default for RadixHeap<E> {
    fn default() -> RadixHeap<E> {
        RadixHeap {
            anchor: EventKey::MAX,
            buckets: vec![HeapBucket::EMPTY; LEVELS * BUCKETS_PER_LEVEL],
            occupied_digits: [0; LEVELS],
            occupied_levels: 0,
            chunks: ChunkPool {
                entries: Vec::new(),
                below: Vec::new(),
                free_head: NO_CHUNK,
            },
        }
    }
}

impl<E> RadixHeap<E> {
    /// Events up to and including this key belong in the window. Later events belong in this heap.
    pub(super) fn anchor(&self) -> EventKey {
        self.anchor
    }

    fn is_empty(&self) -> bool {
        self.occupied_levels == 0
    }

    /// The key of the earliest event.
    pub(super) fn peek(&self) -> Option<EventKey> {
        if self.is_empty() {
            return None;
        }
        Some(self.buckets[self.first_bucket().index()].earliest)
    }

    /// Inserts an event, which must come after the anchor.
    pub(super) fn push(&mut self, key: EventKey, event: E) {
        let id = BucketId::new(key, self.anchor);
        let bucket = &mut self.buckets[id.index()];
        let position_in_chunk = bucket.len as usize % CHUNK_LEN;

        bucket.len += 1;

        // This runs for most events. Unlike `min`, `<` is sure not to compute an `Ordering`.
        bucket.earliest = if key < bucket.earliest {
            key
        } else {
            bucket.earliest
        };

        // The top chunk is full, or the bucket was empty.
        if position_in_chunk == 0 {
            self.occupied_levels |= 1 << id.level;
            self.occupied_digits[id.level as usize] |= 1 << id.digit;
            bucket.top_chunk = self.chunks.acquire(bucket.top_chunk);
        }

        let chunk_start = bucket.top_chunk as usize * CHUNK_LEN;
        self.chunks.entries[chunk_start + position_in_chunk] = Some((key, event));
    }

    /// Moves the anchor back to make room for events that leave the window.
    pub(super) fn lower_anchor(&mut self, new_anchor: EventKey) {
        let old_anchor = mem::replace(&mut self.anchor, new_anchor);

        // The highest level at which the two anchors differ.
        let changed_level = BucketId::new(old_anchor, new_anchor).level;

        // All events on levels below `changed_level` now differ from the anchor at `changed_level`,
        // so they have to be pushed again. Usually there are no such events. They exist only if new
        // events have overtaken pending events of the current instant, by having a lower priority
        // number.
        while self.occupied_levels.trailing_zeros() < changed_level {
            self.drain_first_bucket(RadixHeap::push);
        }
    }

    /// Moves the next events to the window, which must be empty.
    ///
    /// The first bucket may fill the whole window. Further buckets follow only while the window
    /// stays at most half full, so that it has room for new events.
    pub(super) fn refill(&mut self, window: &mut SortedWindow<E>) {
        let mut is_first_bucket = true;
        while !self.is_empty() {
            let id = self.first_bucket();
            let bucket = self.buckets[id.index()];
            let max_len = if is_first_bucket {
                WINDOW_CAPACITY
            } else {
                WINDOW_CAPACITY / 2
            };

            if window.len() + bucket.len as usize <= max_len {
                self.anchor = bucket_upper_bound(bucket.earliest, id.level);
                self.drain_first_bucket(|_, key, event| window.append(key, event));
            } else if window.is_empty() {
                // The bucket is too large for the window. Its earliest event moves to the window
                // and becomes the anchor. Its other events spread over the narrower buckets of
                // lower levels.
                self.anchor = bucket.earliest.with_max_slot();
                self.drain_first_bucket(|heap, key, event| {
                    if key <= heap.anchor {
                        window.append(key, event);
                    } else {
                        heap.push(key, event);
                    }
                });
            } else {
                break;
            }

            is_first_bucket = false;
        }

        // As long as there are few events, they all go straight to the window.
        if self.is_empty() {
            self.anchor = EventKey::MAX;
        }
        window.sort();
    }

    /// The earliest bucket with events. The heap must not be empty.
    fn first_bucket(&self) -> BucketId {
        let level = self.occupied_levels.trailing_zeros();
        let digit = self.occupied_digits[level as usize].trailing_zeros() as usize;
        BucketId { level, digit }
    }

    /// Empties the earliest bucket, and hands its events to `receive`, which may push them again.
    fn drain_first_bucket(&mut self, mut sink: impl FnMut(&mut RadixHeap<E>, EventKey, E)) {
        let id = self.first_bucket();
        let bucket = mem::replace(&mut self.buckets[id.index()], HeapBucket::EMPTY);

        let digits = &mut self.occupied_digits[id.level as usize];
        *digits &= !(1 << id.digit);
        if *digits == 0 {
            self.occupied_levels &= !(1 << id.level);
        }

        // Each chunk returns to the pool as soon as it is read, so `receive` can reuse it.
        let mut chunk = bucket.top_chunk;
        let mut events_in_chunk = (bucket.len as usize - 1) % CHUNK_LEN + 1;
        while chunk != NO_CHUNK {
            let start = chunk as usize * CHUNK_LEN;
            for position in start..start + events_in_chunk {
                let entry = self.chunks.entries[position].take();
                let (key, event) = entry.expect("a chunk is filled from its start");
                sink(self, key, event);
            }

            chunk = self.chunks.release(chunk);
            events_in_chunk = CHUNK_LEN;
        }
    }
}

/// The position of a bucket in the heap.
#[derive(Clone, Copy)]
struct BucketId {
    level: u32,
    digit: usize,
}

impl BucketId {
    /// The highest level at which `key` differs from the anchor, and the digit of `key` there.
    #[inline]
    fn new(key: EventKey, anchor: EventKey) -> BucketId {
        let differing_time_bits = key.at.ordinal() ^ anchor.at.ordinal();
        let (first_level, differing_bits, word) = if differing_time_bits == 0 {
            (0, key.order ^ anchor.order, key.order)
        } else {
            (ORDER_LEVELS, differing_time_bits, key.at.ordinal())
        };

        // `| 1` puts equal keys on level 0.
        let level_in_word = (differing_bits | 1).ilog2() / DIGIT_BITS;
        BucketId {
            level: first_level + level_in_word,
            digit: (word >> (level_in_word * DIGIT_BITS)) as usize % BUCKETS_PER_LEVEL,
        }
    }

    #[inline]
    fn index(self) -> usize {
        self.level as usize * BUCKETS_PER_LEVEL + self.digit
    }
}

/// The last key that differs from `key` only in digits below `level`.
fn bucket_upper_bound(key: EventKey, level: u32) -> EventKey {
    if level < ORDER_LEVELS {
        let order = key.order | low_digits_mask(level);
        EventKey { order, ..key }.with_max_slot()
    } else {
        let time = key.at.ordinal() | low_digits_mask(level - ORDER_LEVELS);
        EventKey {
            at: Time::from_ordinal(time),
            order: u64::MAX,
        }
    }
}

/// The bits of the lowest `count` digits.
fn low_digits_mask(count: u32) -> u64 {
    (1 << (count * DIGIT_BITS)) - 1
}

/// Unsorted events in a stack of chunks. Only the top chunk is partly filled.
#[derive(Clone, Copy, Debug)]
struct HeapBucket {
    earliest: EventKey,
    top_chunk: u32,
    /// The number of events in all its chunks.
    len: u32,
}

impl HeapBucket {
    const EMPTY: HeapBucket = HeapBucket {
        earliest: EventKey::MAX,
        top_chunk: NO_CHUNK,
        len: 0,
    };
}

/// Chunks of a fixed size that buckets borrow, so memory is shared instead of reserved per bucket.
/// The spare chunks form a stack of their own.
struct ChunkPool<E> {
    /// [`CHUNK_LEN`] entries for each chunk.
    entries: Vec<Option<(EventKey, E)>>,
    /// For each chunk, the next lower one in its stack.
    below: Vec<u32>,
    free_head: u32,
}

impl<E> ChunkPool<E> {
    /// Takes a chunk and stacks it on `below`. Reuses the most recently released chunk, which is
    /// still in the CPU cache.
    fn acquire(&mut self, below: u32) -> u32 {
        let chunk = if self.free_head == NO_CHUNK {
            self.add_chunk()
        } else {
            self.free_head
        };

        self.free_head = self.below[chunk as usize];
        self.below[chunk as usize] = below;
        chunk
    }

    #[cold]
    fn add_chunk(&mut self) -> u32 {
        let chunk = self.below.len() as u32;
        self.entries
            .resize_with(self.entries.len() + CHUNK_LEN, || None);
        self.below.push(NO_CHUNK);
        chunk
    }

    /// Makes a chunk spare. Returns the chunk that was below it.
    fn release(&mut self, chunk: u32) -> u32 {
        let below = self.below[chunk as usize];
        self.below[chunk as usize] = self.free_head;
        self.free_head = chunk;
        below
    }
}
