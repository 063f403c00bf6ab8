//! Least frequently used, in constant time with a list of counts (K. Shah, A. Mitra, D. Matani, An
//! O(1) algorithm for implementing the LFU cache eviction scheme, 2010). Use counts start when an
//! object is stored and are lost on eviction.

use super::Policy;
use super::arena::{Arena, List, Object, Slot};

/// Evicts the object with the fewest uses; ties go to the object whose count is the oldest.
#[derive(Debug)]
pub(in super::super) struct Lfu {
    /// The nodes of the list of counts, including free ones.
    counts: Vec<Count>,
    /// The lowest count in use.
    lowest: u32,
    free: u32,
}

/// All objects with the same number of uses. Each object's `mark` is the index of its count.
#[derive(Debug)]
struct Count {
    uses: u64,
    objects: List,
    lower: u32,
    /// The next higher count; for a free node, the next free one.
    higher: u32,
}

const NONE: u32 = u32::MAX;

impl Lfu {
    pub(super) fn new() -> Lfu {
        Lfu {
            counts: Vec::new(),
            lowest: NONE,
            free: NONE,
        }
    }

    /// The count with this number of uses; created if it does not follow `lower`.
    fn count_with_uses(&mut self, lower: u32, uses: u64) -> u32 {
        let higher = if lower == NONE {
            self.lowest
        } else {
            self.counts[lower as usize].higher
        };
        if higher != NONE && self.counts[higher as usize].uses == uses {
            return higher;
        }
        let count = Count {
            uses,
            objects: List::new(0),
            lower,
            higher,
        };
        let at = match self.free {
            NONE => {
                self.counts.push(count);
                self.counts.len() as u32 - 1
            }
            free => {
                self.free = self.counts[free as usize].higher;
                self.counts[free as usize] = count;
                free
            }
        };
        self.link(lower, at);
        self.link(at, higher);
        at
    }

    /// Makes two counts neighbours; either may be the end of the list.
    fn link(&mut self, lower: u32, higher: u32) {
        match self.counts.get_mut(lower as usize) {
            Some(count) => count.higher = higher,
            None => self.lowest = higher,
        }
        if let Some(count) = self.counts.get_mut(higher as usize) {
            count.lower = lower;
        }
    }

    fn unlink(&mut self, arena: &mut Arena, at: Slot) {
        let index = arena.mark(at);
        let count = &mut self.counts[index as usize];
        count.objects.unlink(arena, at);
        if count.objects.is_empty() {
            let (lower, higher) = (count.lower, count.higher);
            count.higher = self.free;
            self.free = index;
            self.link(lower, higher);
        }
    }

    fn push(&mut self, arena: &mut Arena, at: Slot, count: u32) {
        arena.set_mark(at, count);
        self.counts[count as usize].objects.push(arena, at);
    }
}

impl Policy for Lfu {
    fn record_use(&mut self, arena: &mut Arena, at: Slot) {
        let current = arena.mark(at);
        let next = self.count_with_uses(current, self.counts[current as usize].uses + 1);
        self.unlink(arena, at);
        self.push(arena, at, next);
    }

    fn victim(&mut self, _: &mut Arena) -> Slot {
        let lowest = self.counts.get(self.lowest as usize);
        lowest
            .and_then(|count| count.objects.oldest())
            .expect("the cache is not empty")
    }

    fn insert(&mut self, arena: &mut Arena, object: Object, weight: u64) {
        let at = arena.add(object, weight);
        let first = self.count_with_uses(NONE, 1);
        self.push(arena, at, first);
    }

    fn remove(&mut self, arena: &mut Arena, at: Slot) {
        self.unlink(arena, at);
        arena.release(at);
    }
}
