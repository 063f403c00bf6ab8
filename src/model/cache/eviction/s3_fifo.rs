//! S3-FIFO eviction, which uses three FIFO queues to drop one-hit wonders quickly (J. Yang, Y.
//! Zhang, Z. Qiu, Y. Yue, K. V. Rashmi, FIFO queues are all you need for cache eviction, SOSP
//! 2023).

use super::EvictionPolicy;
use super::arena::{Arena, List, Object, Slot};

/// List IDs for the three queues.
const SMALL: u8 = 0;
const MAIN: u8 = 1;
const GHOSTS: u8 = 2;

/// Small and ghost queue sizes as fractions of cache capacity, taken from the paper.
const SMALL_FRACTION: f64 = 0.1;
const GHOST_FRACTION: f64 = 0.9;

/// The number of hits needed for promotion from the small queue to the main queue.
const USES_FOR_PROMOTION: u32 = 2;
/// The value at which an object's hit counter saturates.
const MAX_USES: u32 = 3;

/// Admits new objects to a small probationary queue, and promotes them to the main queue if they
/// get two hits or are reinserted soon after eviction. Each object's arena mark holds its hit
/// count.
#[derive(Debug)]
pub(super) struct S3Fifo {
    small: List,
    main: List,
    /// Ghost entries for objects recently evicted from the small queue.
    ghosts: List,
    small_limit: u64,
    main_limit: u64,
    ghost_limit: u64,
    /// Whether `prepare_insert` found the incoming object in the ghost queue.
    was_ghost: bool,
    /// Whether the cache has ever needed to evict an object.
    has_evicted: bool,
}

impl S3Fifo {
    /// Creates empty queues sized for a total weight of `limit`.
    pub(super) fn new(limit: u64) -> S3Fifo {
        let small_limit = ((limit as f64 * SMALL_FRACTION) as u64).max(1);
        S3Fifo {
            small: List::with_id(SMALL),
            main: List::with_id(MAIN),
            ghosts: List::with_id(GHOSTS),
            small_limit,
            main_limit: limit.saturating_sub(small_limit),
            ghost_limit: (limit as f64 * GHOST_FRACTION) as u64,
            was_ghost: false,
            has_evicted: false,
        }
    }

    /// Scans the small queue for a victim, oldest first, promoting objects with enough hits along
    /// the way. Returns `None` if every object was promoted.
    fn select_small_victim(&mut self, arena: &mut Arena) -> Option<Slot> {
        while let Some(slot) = self.small.oldest() {
            if arena.mark(slot) < USES_FOR_PROMOTION {
                return Some(slot);
            }

            self.small.unlink(arena, slot);
            arena.set_mark(slot, 0);
            self.main.push(arena, slot);
        }
        None
    }

    /// Scans the main queue for a victim. An object with a nonzero hit count gets a second chance:
    /// it's requeued with its count decremented.
    fn select_main_victim(&mut self, arena: &mut Arena) -> Option<Slot> {
        while let Some(slot) = self.main.oldest() {
            let uses = arena.mark(slot);
            if uses == 0 {
                return Some(slot);
            }

            arena.set_mark(slot, uses - 1);
            self.main.move_to_newest(arena, slot);
        }
        None
    }

    /// Moves `slot` from the small queue to the ghost queue, dropping the oldest ghosts to make
    /// room.
    fn evict_to_ghosts(&mut self, arena: &mut Arena, slot: Slot) {
        self.small.unlink(arena, slot);

        let weight = arena.weight(slot);
        if weight > self.ghost_limit {
            arena.release(slot);
            return;
        }

        while self.ghosts.weight() > self.ghost_limit - weight {
            let oldest = self.ghosts.oldest().expect("the queue exceeds its limit");
            self.remove(arena, oldest);
        }
        arena.make_ghost(slot);
        self.ghosts.push(arena, slot);
    }
}

impl EvictionPolicy for S3Fifo {
    fn record_use(&mut self, arena: &mut Arena, slot: Slot) {
        let uses = arena.mark(slot) + 1;
        arena.set_mark(slot, uses.min(MAX_USES));
    }

    fn prepare_insert(&mut self, arena: &mut Arena, object: Object) {
        // Check for a ghost now, because making room for this object could push its ghost out.
        let ghost = arena.find_ghost(object);
        self.was_ghost = ghost.is_some();
        if let Some(ghost) = ghost {
            self.remove(arena, ghost);
        }
    }

    fn select_victim(&mut self, arena: &mut Arena) -> Slot {
        self.has_evicted = true;

        loop {
            let victim = if self.main.weight() > self.main_limit || self.small.is_empty() {
                self.select_main_victim(arena)
            } else {
                self.select_small_victim(arena)
            };
            if let Some(slot) = victim {
                return slot;
            }
        }
    }

    fn evict(&mut self, arena: &mut Arena, slot: Slot) {
        if arena.list_id(slot) == SMALL {
            self.evict_to_ghosts(arena, slot);
        } else {
            self.remove(arena, slot);
        }
    }

    fn insert(&mut self, arena: &mut Arena, object: Object, weight: u64) {
        let slot = arena.add(object, weight);

        // Until the first eviction, overflow from the small queue spills into the main queue.
        let overflows_small = !self.has_evicted && self.small.weight() >= self.small_limit;
        if self.was_ghost || overflows_small {
            self.main.push(arena, slot);
        } else {
            self.small.push(arena, slot);
        }
    }

    fn remove(&mut self, arena: &mut Arena, slot: Slot) {
        let queue = match arena.list_id(slot) {
            SMALL => &mut self.small,
            MAIN => &mut self.main,
            _ => &mut self.ghosts,
        };
        queue.unlink(arena, slot);
        arena.release(slot);
    }
}
