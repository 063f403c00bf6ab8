//! Computes write timings without the event loop. With no concurrent operations, a write depends
//! only on message delays, so an observer can cheaply evaluate millions of them.

use edgelag_base::{Duration, ReplicaIx, Time};

/// The timing of one round trip from the coordinator to a replica.
#[derive(Clone, Copy, Debug)]
pub struct ReplicaRoundTrip {
    /// The one-way delay from the coordinator to the replica.
    pub outbound: Duration,
    /// The full round-trip time.
    pub total: Duration,
}

impl ReplicaRoundTrip {
    /// Returns the timing for the same request sent `delay` later.
    pub(super) fn delayed_by(self, delay: Duration) -> ReplicaRoundTrip {
        ReplicaRoundTrip {
            outbound: delay + self.outbound,
            total: delay + self.total,
        }
    }
}

/// The timeline of an uncontended write that starts at [`Time::ZERO`]. Buffers are reused across
/// writes.
#[derive(Debug)]
pub struct IsolatedWrite {
    /// The time at which each replica applies the write.
    pub applied_at: Vec<Time>,
    /// The commit time.
    pub committed_at: Time,
    /// Ack arrival times at the coordinator, in arbitrary order.
    ack_times: Vec<Time>,
}

impl IsolatedWrite {
    /// Allocates the buffers. They hold placeholders until a policy fills them in.
    pub fn new(replica_count: u16) -> IsolatedWrite {
        let replica_count = usize::from(replica_count);

        IsolatedWrite {
            applied_at: vec![Time::NEVER; replica_count],
            committed_at: Time::NEVER,
            ack_times: Vec::with_capacity(replica_count),
        }
    }

    /// Starts a new write. This doesn't clear `applied_at`, so the policy must overwrite every
    /// replica's entry.
    pub(super) fn start(&mut self) {
        self.ack_times.clear();
    }

    /// Records when `replica` applies the write and when its ack arrives.
    pub(super) fn store(&mut self, replica: ReplicaIx, round_trip: ReplicaRoundTrip) {
        self.applied_at[replica] = Time::ZERO + round_trip.outbound;
        self.ack_times.push(Time::ZERO + round_trip.total);
    }

    /// Postpones `replica`'s apply time by `delay` without affecting its ack.
    pub(super) fn apply_later(&mut self, replica: ReplicaIx, delay: Duration) {
        self.applied_at[replica] = self.applied_at[replica] + delay;
    }

    /// Sets the commit time to when `quorum` acks have arrived, or to time zero if `quorum` is 0.
    pub(super) fn commit(&mut self, quorum: u16) {
        let quorum = usize::from(quorum);
        let times = &mut self.ack_times;

        // If the commit needs one ack or all of them, use a linear scan. Sorting random data is
        // slow because of branch mispredictions.
        self.committed_at = if quorum == 0 {
            Time::ZERO
        } else if quorum == 1 {
            times.iter().copied().fold(Time::NEVER, Time::min)
        } else if quorum == times.len() {
            times.iter().copied().fold(Time::ZERO, Time::max)
        } else {
            times.sort_unstable();
            times[quorum - 1]
        };
    }
}
