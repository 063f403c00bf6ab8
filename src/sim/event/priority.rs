//! Tie-breaking order for simultaneous events.
//!
//! Write effects run before read effects, which allows a trial to simulate all its writes ahead of
//! its reads. Observers run last.

use edgelag_base::ReplicaIx;

use crate::event_queue::{EventRank, Priority};

/// The priority for faults, membership changes, and write messages and their effects.
pub(crate) const WRITE: Priority = Priority(0);
/// Newly issued writes.
pub(crate) const WRITE_STARTS: Priority = Priority(1);
/// Cache purges, which run after write-throughs regardless of send order.
pub(crate) const PURGE: Priority = Priority(2);
/// Read requests to replicas, and responses from replicas or the upper tier.
pub(crate) const READ_RESPONSE: Priority = Priority(3);
/// Read requests to the upper tier, and location-to-client responses.
pub(crate) const READ_REQUEST: Priority = Priority(4);
/// Reads arriving at their location after the access delay.
pub(crate) const READ_ARRIVES: Priority = Priority(5);
/// Newly issued reads and updates, and client timers.
pub(crate) const READ_STARTS: Priority = Priority(6);
/// Observer events, which run last.
pub(crate) const OBSERVER: Priority = Priority(7);

/// Returns the tie-breaking rank for a read response. Simultaneous responses run in request order.
pub(crate) const fn response_rank(request: u32) -> EventRank {
    EventRank {
        number: request,
        part: 0,
    }
}

/// Returns the tie-breaking rank for a voter's leadership confirmation, which runs after the read
/// response for the same request.
pub(crate) const fn confirmation_rank(request: u32, voter: ReplicaIx) -> EventRank {
    EventRank {
        number: request,
        part: 1 + voter.0 as u8,
    }
}

/// Returns `priority` for client events and `OBSERVER` for probe events.
pub(crate) const fn unless_probe(priority: Priority, is_probe: bool) -> Priority {
    if is_probe { OBSERVER } else { priority }
}
