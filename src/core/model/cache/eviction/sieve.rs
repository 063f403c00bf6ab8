//! SIEVE (Y. Zhang, J. Yang, Y. Yue, Y. Vigfusson, K. V. Rashmi, SIEVE is simpler than LRU, NSDI
//! 2024).

use super::Policy;
use super::arena::{Arena, List, Object, Slot};

/// A pointer, the hand, moves from the oldest to the newest object. It evicts objects that were not
/// used since its last pass and leaves the others in place.
#[derive(Debug)]
pub(in super::super) struct Sieve {
    queue: List,
    /// The next position of the hand; the oldest object if `None`.
    hand: Option<Slot>,
}

impl Sieve {
    pub(super) fn new() -> Sieve {
        Sieve {
            queue: List::new(0),
            hand: None,
        }
    }
}

impl Policy for Sieve {
    fn record_use(&mut self, arena: &mut Arena, at: Slot) {
        arena.set_mark(at, 1);
    }

    fn victim(&mut self, arena: &mut Arena) -> Slot {
        loop {
            let at = self
                .hand
                .or(self.queue.oldest())
                .expect("the cache is not empty");
            self.hand = Some(at);
            if arena.mark(at) == 0 {
                return at;
            }
            arena.set_mark(at, 0);
            self.hand = arena.newer(at);
        }
    }

    fn insert(&mut self, arena: &mut Arena, object: Object, weight: u64) {
        let at = arena.add(object, weight);
        self.queue.push(arena, at);
    }

    fn remove(&mut self, arena: &mut Arena, at: Slot) {
        if self.hand == Some(at) {
            self.hand = arena.newer(at);
        }
        self.queue.unlink(arena, at);
        arena.release(at);
    }
}
