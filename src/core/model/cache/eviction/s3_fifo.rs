//! S3-FIFO (J. Yang, Y. Zhang, Z. Qiu, Y. Yue, K. V. Rashmi, FIFO queues are all you need for cache
//! eviction, SOSP 2023): three FIFO queues.

use super::Policy;
use super::arena::{Arena, List, Object, Slot};

/// New objects enter the small queue. They move to the main queue if they are used twice or return
/// soon after eviction.
#[derive(Debug)]
pub(in super::super) struct S3Fifo {
    small: List,
    main: List,
    ghosts: List,
    small_limit: u64,
    main_limit: u64,
    ghosts_limit: u64,
    /// Whether the prepared object was in the ghost queue.
    was_ghost: bool,
    has_evicted: bool,
}

const SMALL: u8 = 0;
const MAIN: u8 = 1;
const GHOSTS: u8 = 2;

/// Shares of the capacity for the small queue and the ghost queue, as in the paper.
const SMALL_SHARE: f64 = 0.1;
const GHOSTS_SHARE: f64 = 0.9;

/// Number of uses in the small queue that moves an object to the main queue.
const TO_MAIN: u32 = 2;
/// Use counts saturate here.
const MAX_USES: u32 = 3;

impl S3Fifo {
    pub(super) fn new(limit: u64) -> S3Fifo {
        let share = |share: f64| (limit as f64 * share) as u64;
        let small_limit = share(SMALL_SHARE).max(1);
        S3Fifo {
            small: List::new(SMALL),
            main: List::new(MAIN),
            ghosts: List::new(GHOSTS),
            small_limit,
            main_limit: limit.saturating_sub(small_limit),
            ghosts_limit: share(GHOSTS_SHARE),
            was_ghost: false,
            has_evicted: false,
        }
    }

    fn list(&mut self, arena: &Arena, at: Slot) -> &mut List {
        match arena.list(at) {
            SMALL => &mut self.small,
            MAIN => &mut self.main,
            _ => &mut self.ghosts,
        }
    }

    /// Selects the victim in the small queue, and moves objects with enough uses to the main queue
    /// on the way.
    fn victim_of_small(&mut self, arena: &mut Arena) -> Option<Slot> {
        while let Some(at) = self.small.oldest() {
            if arena.mark(at) < TO_MAIN {
                return Some(at);
            }
            self.small.unlink(arena, at);
            arena.set_mark(at, 0);
            self.main.push(arena, at);
        }
        None
    }

    fn victim_of_main(&mut self, arena: &mut Arena) -> Option<Slot> {
        while let Some(at) = self.main.oldest() {
            let uses = arena.mark(at);
            if uses == 0 {
                return Some(at);
            }
            arena.set_mark(at, uses - 1);
            self.main.move_to_newest(arena, at);
        }
        None
    }

    fn remember(&mut self, arena: &mut Arena, at: Slot) {
        let weight = arena.weight(at);
        self.small.unlink(arena, at);
        if weight > self.ghosts_limit {
            return arena.release(at);
        }
        while self.ghosts.weight() + weight > self.ghosts_limit {
            let oldest = self.ghosts.oldest().expect("the queue exceeds its limit");
            self.ghosts.unlink(arena, oldest);
            arena.release(oldest);
        }
        arena.make_ghost(at);
        self.ghosts.push(arena, at);
    }
}

impl Policy for S3Fifo {
    fn record_use(&mut self, arena: &mut Arena, at: Slot) {
        arena.set_mark(at, (arena.mark(at) + 1).min(MAX_USES));
    }

    fn prepare(&mut self, arena: &mut Arena, object: Object) {
        let ghost = arena.ghost(object);
        self.was_ghost = ghost.is_some();
        if let Some(ghost) = ghost {
            self.ghosts.unlink(arena, ghost);
            arena.release(ghost);
        }
    }

    fn victim(&mut self, arena: &mut Arena) -> Slot {
        self.has_evicted = true;
        loop {
            let victim = if self.main.weight() > self.main_limit || self.small.is_empty() {
                self.victim_of_main(arena)
            } else {
                self.victim_of_small(arena)
            };
            if let Some(at) = victim {
                return at;
            }
        }
    }

    fn evict(&mut self, arena: &mut Arena, at: Slot) {
        match arena.list(at) {
            SMALL => self.remember(arena, at),
            _ => self.remove(arena, at),
        }
    }

    fn insert(&mut self, arena: &mut Arena, object: Object, weight: u64) {
        let at = arena.add(object, weight);
        let fills_main = !self.has_evicted && self.small.weight() >= self.small_limit;
        if self.was_ghost || fills_main {
            self.main.push(arena, at)
        } else {
            self.small.push(arena, at)
        }
    }

    fn remove(&mut self, arena: &mut Arena, at: Slot) {
        self.list(arena, at).unlink(arena, at);
        arena.release(at);
    }
}
