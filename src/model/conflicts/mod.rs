//! Write conflict resolution and read-modify-write strategies.

mod clock;
mod updates;

use schemars::JsonSchema;
use serde::Deserialize;

pub use clock::{ClockFault, ClockSpec, Clocks};
pub use updates::{Retries, UpdatesSpec};

/// How conflicting writes to a key are resolved. `arrival`, `clock`, and `hybrid-clock` keep one
/// write and discard the other. The remaining rules merge concurrent writes.
#[derive(Clone, Copy, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum ConflictsSpec {
    /// Last writer wins, ordered by when each write reaches its coordinator.
    #[default]
    Arrival,
    /// Last writer wins, ordered by timestamps from clocks with skew and drift.
    Clock(ClockSpec),
    /// Like `clock`, but each clock jumps forward to any later timestamp it receives, so a new
    /// write is ordered after every write that clock has seen (hybrid logical clocks; Kulkarni et
    /// al., OPODIS 2014).
    HybridClock(ClockSpec),
    /// Keeps concurrent writes as siblings (dotted version vectors, as in Riak). A read returns all
    /// siblings, and an update merges the ones it read. A blind put replaces nothing. A delete
    /// replaces the values held by its coordinating replica.
    Siblings,
    /// A counter CRDT. Every write or update is an increment, and concurrent increments all count.
    Counter,
    /// An observed-remove set. Every write or update adds an element. A delete removes only the
    /// elements held by its coordinating replica, so concurrent additions survive.
    Set,
}

impl ConflictsSpec {
    /// Returns true if replicas merge concurrent writes instead of picking a winner.
    pub const fn merges(&self) -> bool {
        matches!(
            self,
            ConflictsSpec::Siblings | ConflictsSpec::Counter | ConflictsSpec::Set
        )
    }

    /// Returns true if conflicts are resolved by comparing timestamps.
    pub const fn uses_clocks(&self) -> bool {
        matches!(
            self,
            ConflictsSpec::Clock(_) | ConflictsSpec::HybridClock(_)
        )
    }
}
