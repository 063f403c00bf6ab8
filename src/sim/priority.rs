//! The order of events at the same instant. Effects of writes come before effects of reads, so that
//! all writes of a trial can be simulated before its reads. Observers come last.

use edgelag_base::ReplicaIx;

use crate::event_queue::{EventRank, Priority};

/// Messages and effects of writes, faults, and changes of membership.
pub(crate) const WRITE: Priority = Priority(0);
/// New writes.
pub(crate) const WRITE_STARTS: Priority = Priority(1);
/// Purges of caches. They come after write-throughs, whichever was sent first.
pub(crate) const PURGE: Priority = Priority(2);
/// Requests of reads to the replicas, and responses from the replicas or the upper tier.
pub(crate) const READ_RESPONSE: Priority = Priority(3);
/// Requests of reads to the upper tier, and responses from a location to its client.
pub(crate) const READ_REQUEST: Priority = Priority(4);
/// Reads that reach their location after an access delay.
pub(crate) const READ_ARRIVES: Priority = Priority(5);
/// New reads and updates, and timers of clients.
pub(crate) const READ_STARTS: Priority = Priority(6);
/// Observers, after everything else.
pub(crate) const OBSERVER: Priority = Priority(7);

/// The rank of the response to a read. Responses come in the order of the numbers of their
/// requests.
pub(crate) const fn response_rank(request: u32) -> EventRank {
    EventRank {
        number: request,
        part: 0,
    }
}

/// The rank of a voter's confirmation of the leader: after the response to the same request.
pub(crate) const fn confirmation_rank(request: u32, voter: ReplicaIx) -> EventRank {
    EventRank {
        number: request,
        part: 1 + voter.0 as u8,
    }
}

/// The priority of an event that belongs to a client, or else to a probe.
pub(crate) const fn unless_probe(priority: Priority, is_probe: bool) -> Priority {
    if is_probe { OBSERVER } else { priority }
}
