//! Eviction policies. A policy is a state machine over the objects of one cache: it is notified of
//! uses, insertions and removals, and selects the next victim. It knows neither times nor values.

mod arena;
mod lfu;
mod queue;
mod s3_fifo;
mod sieve;

use std::fmt::Debug;

use schemars::JsonSchema;
use serde::Deserialize;

pub use arena::Object;
pub(super) use arena::{Arena, Slot};
use lfu::Lfu;
use queue::Queue;
use s3_fifo::S3Fifo;
use sieve::Sieve;

edgelag_base::named! {
    /// Eviction policy: selects the objects that a full cache removes.
    #[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize, JsonSchema)]
    #[serde(rename_all = "kebab-case")]
    pub enum EvictionSpec {
        /// First in, first out: evicts the object that was stored first.
        Fifo = "fifo",
        /// Evicts the least recently used object.
        Lru = "lru",
        /// Least frequently used: evicts the object with the fewest uses since it was stored. In a
        /// tie, it evicts the object that reached this count first.
        Lfu = "lfu",
        /// SIEVE: a moving pointer evicts objects that were not used since its last pass (NSDI
        /// 2024).
        Sieve = "sieve",
        /// S3-FIFO: a small queue filters objects before the main queue (SOSP 2023).
        S3Fifo = "s3-fifo",
    }
}

impl EvictionSpec {
    /// Creates the state for a cache with this weight limit.
    pub(super) fn create_policy(self, limit: u64) -> Box<dyn EvictionPolicy> {
        match self {
            EvictionSpec::Fifo => Box::new(Queue::fifo()),
            EvictionSpec::Lru => Box::new(Queue::lru()),
            EvictionSpec::Lfu => Box::new(Lfu::default()),
            EvictionSpec::Sieve => Box::new(Sieve::default()),
            EvictionSpec::S3Fifo => Box::new(S3Fifo::new(limit)),
        }
    }
}

/// An eviction policy. The cache passes it only slots of cached objects.
///
/// To store an object, the cache calls `prepare_insert`, then `select_victim` and `evict` until the
/// object fits, and then `insert`.
pub(super) trait EvictionPolicy: Debug + Send {
    /// Records a hit on a cached object.
    fn record_use(&mut self, arena: &mut Arena, slot: Slot);

    /// Tells the policy which object will be inserted next, before anything is evicted for it.
    fn prepare_insert(&mut self, _arena: &mut Arena, _object: Object) {}

    /// Selects the next victim. The cache must not be empty.
    fn select_victim(&mut self, arena: &mut Arena) -> Slot;

    /// Evicts the selected victim. Unlike `remove`, this may keep a ghost of the object.
    fn evict(&mut self, arena: &mut Arena, slot: Slot) {
        self.remove(arena, slot);
    }

    /// Stores the object that was passed to `prepare_insert`. The cache has made room for it.
    fn insert(&mut self, arena: &mut Arena, object: Object, weight: u64);

    /// Removes an object for a reason other than eviction, such as expiry.
    fn remove(&mut self, arena: &mut Arena, slot: Slot);
}
