//! Eviction policies, which choose what to drop when a cache is full.
//!
//! Each policy is a state machine that observes one cache's hits, insertions, and removals and
//! picks the next victim. Policies never see timestamps or values.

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
    /// Eviction policy: how a full cache chooses which object to remove.
    #[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize, JsonSchema)]
    #[serde(rename_all = "kebab-case")]
    pub enum EvictionSpec {
        /// First in, first out: evicts the oldest object.
        Fifo = "fifo",
        /// Evicts the least recently used object.
        Lru = "lru",
        /// Least frequently used: evicts the object with the fewest accesses since insertion. Ties
        /// go to the object that reached that count first.
        Lfu = "lfu",
        /// SIEVE: sweeps a pointer over the cache and evicts objects that have not been accessed
        /// since its last pass (NSDI 2024).
        Sieve = "sieve",
        /// S3-FIFO: a small probationary queue keeps rarely used objects out of the main queue
        /// (SOSP 2023).
        S3Fifo = "s3-fifo",
    }
}

impl EvictionSpec {
    /// Instantiates the policy for a cache with capacity `limit`, in the same unit as object
    /// weights.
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

/// The interface between a bounded cache and its eviction algorithm. Every slot that the cache
/// passes in must hold a cached object.
///
/// To store an object, the cache calls `prepare_insert`, repeats `select_victim` and `evict` until
/// the object fits, and finally calls `insert`.
pub(super) trait EvictionPolicy: Debug + Send {
    /// Records a hit on a cached object.
    fn record_use(&mut self, arena: &mut Arena, slot: Slot);

    /// Notifies the policy of an upcoming insertion, before any evictions make room for it.
    fn prepare_insert(&mut self, _arena: &mut Arena, _object: Object) {}

    /// Selects the next victim. The cache must not be empty.
    fn select_victim(&mut self, arena: &mut Arena) -> Slot;

    /// Evicts the selected victim. Unlike `remove`, this may leave a ghost entry so that the policy
    /// can recognize the object if it's reinserted.
    fn evict(&mut self, arena: &mut Arena, slot: Slot) {
        self.remove(arena, slot);
    }

    /// Inserts the object passed to `prepare_insert`. The caller must have made room for it.
    fn insert(&mut self, arena: &mut Arena, object: Object, weight: u64);

    /// Removes an object for a reason other than eviction, such as expiry.
    fn remove(&mut self, arena: &mut Arena, slot: Slot);
}
