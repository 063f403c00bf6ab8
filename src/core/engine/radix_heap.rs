//! Later events in coarse order: a radix heap with digits of six bits that hands over whole buckets
//! instead of single events (R. K. Ahuja, K. Mehlhorn, J. B. Orlin, R. E. Tarjan: Faster algorithms
//! for the shortest path problem, Journal of the ACM 37, 1990).
//!
//! A key is read as a number of 22 digits: 11 for the time, above 11 for the order at that time.
//! All events in the heap come after a key called the *anchor*. The *level* of an event is the
//! highest position at which its digit differs from that of the anchor. Level and digit select its
//! bucket. So all events of a bucket come before those of the next one, and near events lie in fine
//! buckets and far ones in coarse buckets. As the anchor advances, events move only to lower
//! levels.

use std::mem;

use super::key::EventKey;
use super::sorted_window::{SortedWindow, WINDOW_CAPACITY};
use crate::base::Time;

/// With six bits in a digit, the bitmap of a level's buckets fits into one `u64`.
const DIGIT_BITS: u32 = 6;
const BUCKETS_PER_LEVEL: usize = 1 << DIGIT_BITS;

/// The levels for [`EventKey::order`]. As many levels for the time lie above them.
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
                top_spare: NO_CHUNK,
            },
        }
    }
}

impl<E: Copy> RadixHeap<E> {
    /// Events up to this key belong into the window; later ones into this heap.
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
        let id = BucketId::of(key, self.anchor);
        let bucket = &mut self.buckets[id.index()];
        let position_in_chunk = bucket.len as usize % CHUNK_LEN;

        bucket.len += 1;
        bucket.earliest = if key < bucket.earliest {
            key
        } else {
            bucket.earliest
        };

        // The top chunk is full, or the bucket was empty.
        if position_in_chunk == 0 {
            self.occupied_levels |= 1 << id.level;
            self.occupied_digits[id.level as usize] |= 1 << id.digit;
            bucket.top_chunk = self.chunks.acquire(bucket.top_chunk, (key, event));
        }

        let chunk_start = bucket.top_chunk as usize * CHUNK_LEN;
        self.chunks.entries[chunk_start + position_in_chunk] = (key, event);
    }

    /// Moves the anchor back to make room for events that leave the window.
    pub(super) fn lower_anchor(&mut self, anchor: EventKey) {
        let changed_level = BucketId::of(self.anchor, anchor).level;
        self.anchor = anchor;

        // Events below the highest digit that has changed are now in the wrong buckets. There are
        // such events only if some with a lower priority number were inserted at the current
        // instant.
        while self.occupied_levels.trailing_zeros() < changed_level {
            self.drain_first_bucket(RadixHeap::push);
        }
    }

    /// Moves the next events to the empty window: one bucket that fits, then further buckets while
    /// the window is at most half full. The rest of the window stays free for new events.
    pub(super) fn refill(&mut self, window: &mut SortedWindow<E>) {
        let mut max_len = WINDOW_CAPACITY;
        while !self.is_empty() {
            let id = self.first_bucket();
            let bucket = self.buckets[id.index()];

            if window.len() + bucket.len as usize <= max_len {
                self.anchor = last_key_of_bucket(bucket.earliest, id.level);
                self.drain_first_bucket(|_, key, event| window.append(key, event));
            } else if window.is_empty() {
                // The bucket is too large. Its earliest event becomes the anchor, and the others
                // spread over the finer buckets of lower levels.
                self.anchor = bucket.earliest.with_last_slot();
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

            max_len = WINDOW_CAPACITY / 2;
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
    fn drain_first_bucket(&mut self, mut receive: impl FnMut(&mut RadixHeap<E>, EventKey, E)) {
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
                let (key, event) = self.chunks.entries[position];
                receive(self, key, event);
            }

            chunk = self.chunks.release(chunk);
            events_in_chunk = CHUNK_LEN;
        }
    }
}

/// The place of a bucket in the heap.
#[derive(Clone, Copy)]
struct BucketId {
    level: u32,
    digit: usize,
}

impl BucketId {
    /// The highest level at which `key` differs from the anchor, and the digit of `key` there.
    #[inline]
    fn of(key: EventKey, anchor: EventKey) -> BucketId {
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
fn last_key_of_bucket(key: EventKey, level: u32) -> EventKey {
    if level < ORDER_LEVELS {
        let order = key.order | mask_of_digits(level);
        EventKey { order, ..key }.with_last_slot()
    } else {
        let time = key.at.ordinal() | mask_of_digits(level - ORDER_LEVELS);
        EventKey {
            at: Time::from_ordinal(time),
            order: u64::MAX,
        }
    }
}

/// The bits of the lowest `count` digits.
fn mask_of_digits(count: u32) -> u64 {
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
    entries: Vec<(EventKey, E)>,
    /// For each chunk, the next lower one in its stack.
    below: Vec<u32>,
    top_spare: u32,
}

impl<E: Copy> ChunkPool<E> {
    /// Takes a chunk and stacks it on `below`. Reuses the most recently released chunk, which is
    /// still in the CPU cache. `filler` initialises a new chunk, because events have no default.
    fn acquire(&mut self, below: u32, filler: (EventKey, E)) -> u32 {
        let chunk = if self.top_spare == NO_CHUNK {
            self.add_chunk(filler)
        } else {
            self.top_spare
        };

        self.top_spare = self.below[chunk as usize];
        self.below[chunk as usize] = below;
        chunk
    }

    #[cold]
    fn add_chunk(&mut self, filler: (EventKey, E)) -> u32 {
        let chunk = self.below.len() as u32;
        self.entries.resize(self.entries.len() + CHUNK_LEN, filler);
        self.below.push(NO_CHUNK);
        chunk
    }

    /// Makes a chunk spare. Returns the chunk that was below it.
    fn release(&mut self, chunk: u32) -> u32 {
        let below = self.below[chunk as usize];
        self.below[chunk as usize] = self.top_spare;
        self.top_spare = chunk;
        below
    }
}
