//! Later events in coarse order: a radix heap with digits of six bits that hands over whole buckets
//! instead of single events (R. K. Ahuja, K. Mehlhorn, J. B. Orlin, R. E. Tarjan: Faster algorithms
//! for the shortest path problem, Journal of the ACM 37, 1990).

use crate::base::Time;

use super::key::Key;
use super::sorted_window::{SortedWindow, WINDOW_CAPACITY};

/// Bits per digit. 2^6 buckets per level fit the bitmap of a level in one `u64`.
const DIGIT_BITS: u32 = 6;
const DIGITS: usize = 1 << DIGIT_BITS;
/// Levels for the order of events at one time. The levels for the time lie above them.
const ORDER_LEVELS: u32 = u64::BITS.div_ceil(DIGIT_BITS);
const LEVELS: usize = 2 * ORDER_LEVELS as usize;
/// Events per chunk. Longer chunks are faster to read from main memory but waste more space.
const CHUNK: usize = 64;
const NONE: u32 = u32::MAX;

/// Events after `anchor`. The bucket of an event is the highest digit in which its key differs from
/// the anchor, and the value of that digit. All events of a bucket come before those of the next
/// one, and events move only to lower levels.
pub(super) struct RadixHeap<E> {
    anchor: Key,
    /// One bucket per level and digit.
    buckets: Vec<Bucket>,
    /// Bitmap of non-empty buckets per level.
    digits: [u64; LEVELS],
    /// Bitmap of non-empty levels.
    levels: u32,
    chunks: Chunks<E>,
}

/// A stack of chunks; only the topmost is partly filled.
#[derive(Clone, Copy, Debug)]
struct Bucket {
    earliest: Key,
    top: u32,
    len: u32,
}

const EMPTY: Bucket = Bucket {
    earliest: Key::MAX,
    top: NONE,
    len: 0,
};

/// Pool of fixed-size chunks that buckets borrow, so memory is shared instead of reserved per
/// bucket.
struct Chunks<E> {
    entries: Vec<(Key, E)>,
    /// The next lower chunk in its bucket, or the next spare chunk.
    below: Vec<u32>,
    spare: u32,
}

impl<E> Default for RadixHeap<E> {
    fn default() -> RadixHeap<E> {
        RadixHeap {
            anchor: Key::MAX,
            buckets: vec![EMPTY; LEVELS * DIGITS],
            digits: [0; LEVELS],
            levels: 0,
            chunks: Chunks {
                entries: Vec::new(),
                below: Vec::new(),
                spare: NONE,
            },
        }
    }
}

impl<E: Copy> RadixHeap<E> {
    /// Events up to this key are in the window; later ones are in this heap.
    pub(super) fn anchor(&self) -> Key {
        self.anchor
    }

    pub(super) fn next(&self) -> Option<Key> {
        (self.levels != 0).then(|| self.buckets[self.lowest().0].earliest)
    }

    /// Inserts an event after the anchor.
    pub(super) fn push(&mut self, key: Key, event: E) {
        let (level, digit) = bucket_of(key, self.anchor);
        let bucket = &mut self.buckets[level as usize * DIGITS + digit];
        let used = bucket.len as usize % CHUNK;
        bucket.len += 1;
        bucket.earliest = if key < bucket.earliest {
            key
        } else {
            bucket.earliest
        };
        if used == 0 {
            self.levels |= 1 << level;
            self.digits[level as usize] |= 1 << digit;
            bucket.top = self.chunks.acquire(bucket.top, (key, event));
        }
        self.chunks.entries[bucket.top as usize * CHUNK + used] = (key, event);
    }

    /// Moves the anchor back to make room for events that leave the window. The anchor passes its
    /// earlier position only if events with a lower priority number were inserted at the current
    /// instant; the buckets below that digit are then merged.
    pub(super) fn lower_anchor(&mut self, anchor: Key) {
        let (level, _) = bucket_of(self.anchor, anchor);
        self.anchor = anchor;
        while self.levels.trailing_zeros() < level {
            self.empty_lowest(RadixHeap::push);
        }
    }

    /// Moves the next events to the empty window: one bucket that fits, then further buckets while
    /// the window is at most half full. The rest of the window stays free for new events.
    pub(super) fn refill(&mut self, window: &mut SortedWindow<E>) {
        let mut max_len = WINDOW_CAPACITY;
        while self.levels != 0 {
            let (index, level) = self.lowest();
            let bucket = self.buckets[index];
            if window.len() + bucket.len as usize <= max_len {
                self.anchor = last_of_bucket(bucket.earliest, level);
                self.empty_lowest(|_, key, event| window.append(key, event));
            } else if window.len() == 0 {
                self.anchor = last_of_bucket(bucket.earliest, 0);
                self.empty_lowest(|heap, key, event| {
                    if key <= heap.anchor {
                        window.append(key, event)
                    } else {
                        heap.push(key, event)
                    }
                });
            } else {
                break;
            }
            max_len = WINDOW_CAPACITY / 2;
        }
        if self.levels == 0 {
            self.anchor = Key::MAX;
        }
        window.sort();
    }

    /// Index and level of the earliest bucket.
    fn lowest(&self) -> (usize, u32) {
        let level = self.levels.trailing_zeros();
        let digit = self.digits[level as usize].trailing_zeros();
        (level as usize * DIGITS + digit as usize, level)
    }

    /// Empties the earliest bucket. Each chunk returns to the pool as soon as it is read.
    fn empty_lowest(&mut self, mut receive: impl FnMut(&mut RadixHeap<E>, Key, E)) {
        let (index, level) = self.lowest();
        let bucket = std::mem::replace(&mut self.buckets[index], EMPTY);
        self.digits[level as usize] &= !(1 << (index % DIGITS));
        if self.digits[level as usize] == 0 {
            self.levels &= !(1 << level);
        }
        let (mut chunk, mut used) = (bucket.top, (bucket.len as usize - 1) % CHUNK + 1);
        while chunk != NONE {
            let start = chunk as usize * CHUNK;
            for at in start..start + used {
                let (key, event) = self.chunks.entries[at];
                receive(self, key, event);
            }
            (chunk, used) = (self.chunks.release(chunk), CHUNK);
        }
    }
}

impl<E: Copy> Chunks<E> {
    /// Takes a chunk and stacks it on `below`. Reuses the most recently returned chunk, which is
    /// still in the CPU cache.
    fn acquire(&mut self, below: u32, filler: (Key, E)) -> u32 {
        let mut chunk = self.spare;
        if chunk == NONE {
            chunk = self.grow(filler);
        }
        self.spare = std::mem::replace(&mut self.below[chunk as usize], below);
        chunk
    }

    #[cold]
    fn grow(&mut self, filler: (Key, E)) -> u32 {
        self.entries.resize(self.entries.len() + CHUNK, filler);
        self.below.push(NONE);
        (self.below.len() - 1) as u32
    }

    /// Returns a chunk to the pool and gives the next lower chunk of its stack.
    fn release(&mut self, chunk: u32) -> u32 {
        std::mem::replace(
            &mut self.below[chunk as usize],
            std::mem::replace(&mut self.spare, chunk),
        )
    }
}

/// The highest digit in which `key` differs from the anchor, and the value of that digit in `key`.
fn bucket_of(key: Key, anchor: Key) -> (u32, usize) {
    let (first_level, differing, value) = match key.at.ordinal() ^ anchor.at.ordinal() {
        0 => (0, key.order ^ anchor.order, key.order),
        differing => (ORDER_LEVELS, differing, key.at.ordinal()),
    };
    let level = (u64::BITS - 1 - (differing | 1).leading_zeros()) / DIGIT_BITS;
    (
        first_level + level,
        (value >> (level * DIGIT_BITS)) as usize % DIGITS,
    )
}

/// The last key that differs from `key` only in digits below `level`.
fn last_of_bucket(key: Key, level: u32) -> Key {
    let ones = |level: u32| (1 << (level * DIGIT_BITS)) - 1;
    match level.checked_sub(ORDER_LEVELS) {
        Some(level) => Key {
            at: Time::from_ordinal(key.at.ordinal() | ones(level)),
            order: u64::MAX,
        },
        None => Key {
            order: key.order | ones(level),
            ..key
        }
        .in_slot(u8::MAX),
    }
}
