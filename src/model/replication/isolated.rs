//! Isolated writes: writes without concurrent operations. Their progress follows from message
//! delays alone, so an observer can compute millions of them without events.

use edgelag_base::{Duration, ReplicaIx, Time};

/// The delays of a message to a replica and of its response.
#[derive(Clone, Copy, Debug)]
pub struct ReplicaRoundTrip {
    /// From the coordinator to the replica.
    pub outbound: Duration,
    /// Both ways together.
    pub total: Duration,
}

impl ReplicaRoundTrip {
    /// The same round trip, if the message leaves `delay` later.
    pub(super) fn delayed_by(self, delay: Duration) -> ReplicaRoundTrip {
        ReplicaRoundTrip {
            outbound: delay + self.outbound,
            total: delay + self.total,
        }
    }
}

/// The progress of an isolated write, relative to its start at [`Time::ZERO`]. The buffers are
/// reused for the next write.
#[derive(Debug)]
pub struct IsolatedWrite {
    /// When each replica has applied the write.
    pub applied_at: Vec<Time>,
    /// When the write commits.
    pub committed_at: Time,
    /// When the acknowledgments reach the coordinator, in no particular order.
    ack_times: Vec<Time>,
}

impl IsolatedWrite {
    /// Creates the buffers. Their content has no meaning until a policy has computed a write.
    pub fn new(replica_count: u16) -> IsolatedWrite {
        let replica_count = usize::from(replica_count);

        IsolatedWrite {
            applied_at: vec![Time::NEVER; replica_count],
            committed_at: Time::NEVER,
            ack_times: Vec::with_capacity(replica_count),
        }
    }

    /// Starts the next write. `applied` still holds the times of the previous write, so the policy
    /// must set the time of every replica.
    pub(super) fn start(&mut self) {
        self.ack_times.clear();
    }

    /// Records that a replica receives and acknowledges the write.
    pub(super) fn store(&mut self, replica: ReplicaIx, round_trip: ReplicaRoundTrip) {
        self.applied_at[replica] = Time::ZERO + round_trip.outbound;
        self.ack_times.push(Time::ZERO + round_trip.total);
    }

    /// Records that a replica applies the write `delay` later than it has stored it.
    pub(super) fn apply_later(&mut self, replica: ReplicaIx, delay: Duration) {
        self.applied_at[replica] = self.applied_at[replica] + delay;
    }

    /// Commits the write at the `needed`-th acknowledgment; at its start if none is needed.
    pub(super) fn commit(&mut self, quorum: u16) {
        let quorum = usize::from(quorum);
        let times = &mut self.ack_times;

        // Avoid sorting for the first and the last acknowledgment. Sorting random times is slow,
        // because the processor cannot predict its branches.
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
