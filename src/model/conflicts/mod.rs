//! Conflict resolution between writes of the same key, and methods for updates.

mod clock;
mod updates;

use schemars::JsonSchema;
use serde::Deserialize;

pub use clock::{ClockFault, ClockSpec, Clocks};
pub use updates::{Retries, UpdatesSpec};

/// Conflict resolution for writes of the same key. With `arrival`, `clock` and `hybrid-clock`, one
/// write wins and the other is lost. With the other rules, replicas merge concurrent writes.
#[derive(Clone, Copy, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum ConflictsSpec {
    /// Last writer wins by arrival: the write that reached its coordinator last wins.
    #[default]
    Arrival,
    /// Last writer wins by timestamp; clocks have skew and drift.
    Clock(ClockSpec),
    /// Like `clock`, but a clock that receives a later timestamp advances to it, so a write is
    /// ordered after every write it has seen (hybrid logical clocks; Kulkarni et al., OPODIS 2014).
    HybridClock(ClockSpec),
    /// Keeps concurrent writes as siblings: reads return all of them, and an update merges the
    /// siblings it has read (dotted version vectors, as in Riak). A put without a preceding read
    /// replaces nothing. A delete replaces the values at its coordinating replica.
    Siblings,
    /// Counter: each write and each update is an increment, and all increments count.
    Counter,
    /// Set: each write and each update adds an element. A delete removes the elements present at
    /// its coordinating replica; elements added concurrently remain (observed-remove set).
    Set,
}

impl ConflictsSpec {
    /// Whether replicas merge received values with their own.
    pub const fn merges(&self) -> bool {
        matches!(
            self,
            ConflictsSpec::Siblings | ConflictsSpec::Counter | ConflictsSpec::Set
        )
    }

    /// Whether the later time stamp wins.
    pub const fn uses_clocks(&self) -> bool {
        matches!(
            self,
            ConflictsSpec::Clock(_) | ConflictsSpec::HybridClock(_)
        )
    }
}
