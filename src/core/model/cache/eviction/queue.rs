//! One queue of objects, of which the oldest is evicted: first in, first out (FIFO), or least
//! recently used (LRU).

use super::Policy;
use super::arena::{Arena, List, Object, Slot};

/// Evicts the object whose last use is longest ago.
#[derive(Debug)]
pub(in super::super) struct Queue {
    objects: List,
    /// Whether a use makes an object the newest (LRU).
    renews: bool,
}

impl Queue {
    pub(super) fn new(renews: bool) -> Queue {
        Queue {
            objects: List::new(0),
            renews,
        }
    }
}

impl Policy for Queue {
    fn record_use(&mut self, arena: &mut Arena, at: Slot) {
        if self.renews {
            self.objects.move_to_newest(arena, at);
        }
    }

    fn victim(&mut self, _: &mut Arena) -> Slot {
        self.objects.oldest().expect("the cache is not empty")
    }

    fn insert(&mut self, arena: &mut Arena, object: Object, weight: u64) {
        let at = arena.add(object, weight);
        self.objects.push(arena, at);
    }

    fn remove(&mut self, arena: &mut Arena, at: Slot) {
        self.objects.unlink(arena, at);
        arena.release(at);
    }
}
