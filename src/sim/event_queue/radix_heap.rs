//! A radix heap that defers sorting far-future events until the sorted window needs them.
//!
//! This variant uses six-bit digits and yields whole buckets rather than single events. See R. K.
//! Ahuja, K. Mehlhorn, J. B. Orlin, and R. E. Tarjan, "Faster algorithms for the shortest path
//! problem," Journal of the ACM 37, 1990.
//!
//! A key has 22 digits: 11 high digits for the time and 11 low digits to break ties. Every key in
//! the heap is greater than a reference key, the *anchor*. A key's *level* is the most significant
//! position where it differs from the anchor, and its digit there selects a bucket within that
//! level.
//!
//! For example, in base 10 with anchor 4270, key 4273 goes to level 0, bucket 3. Keys 4291 and 4298
//! both go to level 1, bucket 9, and key 4650 goes to level 2, bucket 6.
//!
//! Buckets therefore cover disjoint, ordered key ranges that widen with distance from the anchor.
//! Advancing the anchor only ever moves events to lower levels.

use std::mem;

use edgelag_base::Time;

use super::key::EventKey;
use super::sorted_window::{SortedWindow, WINDOW_CAPACITY};

/// Six bits give 64 buckets per level, so a level's occupancy bitmap fits in a `u64`.
const DIGIT_BITS: u32 = 6;
const BUCKETS_PER_LEVEL: usize = 1 << DIGIT_BITS;

/// The number of radix levels for [`EventKey::order`]. The timestamp uses the same number above
/// them.
const ORDER_LEVELS: u32 = u64::BITS.div_ceil(DIGIT_BITS);
const LEVELS: usize = 2 * ORDER_LEVELS as usize;

/// Events per chunk. Larger chunks stream faster from main memory but waste more space.
const CHUNK_LEN: usize = 64;

/// The null link that terminates a chunk stack. Using `Option` would make buckets a third larger.
const NO_CHUNK: u32 = u32::MAX;

/// Holds the events that sort after `anchor`, in unsorted buckets that each cover a key range.
pub(super) struct RadixHeap<E> {
    anchor: EventKey,
    /// Indexed by [`BucketId::index`].
    buckets: Vec<HeapBucket>,
    /// Per-level bitmaps of nonempty buckets.
    occupied_digits: [u64; LEVELS],
    /// Bitmap of nonempty levels.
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
    /// Returns the largest key that belongs in the sorted window. Greater keys belong in the heap.
    pub(super) fn anchor(&self) -> EventKey {
        self.anchor
    }

    fn is_empty(&self) -> bool {
        self.occupied_levels == 0
    }

    /// Returns the earliest event's key.
    pub(super) fn peek(&self) -> Option<EventKey> {
        if self.is_empty() {
            return None;
        }
        Some(self.buckets[self.first_bucket().index()].earliest)
    }

    /// Inserts an event. `key` must be greater than `self.anchor`.
    pub(super) fn push(&mut self, key: EventKey, event: E) {
        let id = BucketId::new(key, self.anchor);
        let bucket = &mut self.buckets[id.index()];
        let position_in_chunk = bucket.len as usize % CHUNK_LEN;

        bucket.len += 1;

        // Hot path: use `<` because `min` may build an `Ordering`.
        bucket.earliest = if key < bucket.earliest {
            key
        } else {
            bucket.earliest
        };

        // Start a new chunk if the bucket was empty or its top chunk is full.
        if position_in_chunk == 0 {
            self.occupied_levels |= 1 << id.level;
            self.occupied_digits[id.level as usize] |= 1 << id.digit;
            bucket.top_chunk = self.chunks.acquire(bucket.top_chunk);
        }

        let chunk_start = bucket.top_chunk as usize * CHUNK_LEN;
        self.chunks.entries[chunk_start + position_in_chunk] = Some((key, event));
    }

    /// Lowers the anchor (the bound below all keys in the heap) so the heap can accept earlier
    /// events.
    pub(super) fn lower_anchor(&mut self, new_anchor: EventKey) {
        let old_anchor = mem::replace(&mut self.anchor, new_anchor);

        // Find the most significant digit that changed.
        let changed_level = BucketId::new(old_anchor, new_anchor).level;

        // Rebucket the events below `changed_level`, since they differ from the new anchor at that
        // level. This is rare: it only happens when new events with a lower priority value overtake
        // events pending at the current instant.
        while self.occupied_levels.trailing_zeros() < changed_level {
            self.drain_first_bucket(RadixHeap::push);
        }
    }

    /// Moves the earliest events into `window`, which must be empty.
    ///
    /// The first bucket may use the window's full capacity. Later buckets only fill it halfway, to
    /// leave room for new events.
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
                // Split a bucket that doesn't fit. Move its earliest event into the window, make
                // that key the anchor, and redistribute the rest across the lower levels.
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

        // If the heap is empty, send all new events to the sorted window until the window
        // overflows.
        if self.is_empty() {
            self.anchor = EventKey::MAX;
        }
        window.sort();
    }

    /// Returns the earliest nonempty bucket. The heap must not be empty.
    fn first_bucket(&self) -> BucketId {
        let level = self.occupied_levels.trailing_zeros();
        let digit = self.occupied_digits[level as usize].trailing_zeros() as usize;
        BucketId { level, digit }
    }

    /// Drains the earliest bucket into `sink`, which may push events back onto the heap.
    fn drain_first_bucket(&mut self, mut sink: impl FnMut(&mut RadixHeap<E>, EventKey, E)) {
        let id = self.first_bucket();
        let bucket = mem::replace(&mut self.buckets[id.index()], HeapBucket::EMPTY);

        let digits = &mut self.occupied_digits[id.level as usize];
        *digits &= !(1 << id.digit);
        if *digits == 0 {
            self.occupied_levels &= !(1 << id.level);
        }

        // Release each chunk right after reading it, so that pushes from `sink` can reuse it.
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

#[derive(Clone, Copy)]
struct BucketId {
    level: u32,
    digit: usize,
}

impl BucketId {
    /// Finds the bucket for `key` from the most significant digit where it differs from `anchor`.
    #[inline]
    fn new(key: EventKey, anchor: EventKey) -> BucketId {
        let differing_time_bits = key.at.ordinal() ^ anchor.at.ordinal();
        let (first_level, differing_bits, word) = if differing_time_bits == 0 {
            (0, key.order ^ anchor.order, key.order)
        } else {
            (ORDER_LEVELS, differing_time_bits, key.at.ordinal())
        };

        // `| 1` avoids `ilog2(0)` and maps equal keys to level 0.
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

/// Returns the inclusive upper bound of the bucket that holds `key` at `level`.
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

/// Returns a bitmask covering the low `count` digits.
fn low_digits_mask(count: u32) -> u64 {
    (1 << (count * DIGIT_BITS)) - 1
}

/// A linked stack of chunks holding unsorted events. Every chunk below the top is full.
#[derive(Clone, Copy, Debug)]
struct HeapBucket {
    earliest: EventKey,
    top_chunk: u32,
    /// Total event count across all chunks.
    len: u32,
}

impl HeapBucket {
    const EMPTY: HeapBucket = HeapBucket {
        earliest: EventKey::MAX,
        top_chunk: NO_CHUNK,
        len: 0,
    };
}

/// A pool of fixed-size chunks with a LIFO free list. Sharing one pool avoids reserving memory per
/// bucket.
struct ChunkPool<E> {
    /// Backing storage, with [`CHUNK_LEN`] entries per chunk.
    entries: Vec<Option<(EventKey, E)>>,
    /// Links each chunk to the next one in its bucket or in the free list.
    below: Vec<u32>,
    free_head: u32,
}

impl<E> ChunkPool<E> {
    /// Allocates a chunk and links it on top of `below`. Prefers the most recently freed chunk,
    /// which is likely still in the CPU cache.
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

    /// Frees `chunk` and returns the next chunk down in its stack.
    fn release(&mut self, chunk: u32) -> u32 {
        let below = self.below[chunk as usize];
        self.below[chunk as usize] = self.free_head;
        self.free_head = chunk;
        below
    }
}
