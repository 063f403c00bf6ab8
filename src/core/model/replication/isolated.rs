//! Isolated writes: writes without concurrent operations. Their progress follows from message
//! delays alone.

use crate::base::{ReplicaIx, Span, Time};

/// The delays of a message to a replica and of its answer.
#[derive(Clone, Copy, Debug)]
pub struct ReplicaRoundTrip {
    /// From the coordinator to the replica.
    pub out: Span,
    /// Both ways together.
    pub total: Span,
}

impl ReplicaRoundTrip {
    /// The round trip of a message that leaves later.
    pub(super) fn delayed(self, by: Span) -> ReplicaRoundTrip {
        ReplicaRoundTrip {
            out: by + self.out,
            total: by + self.total,
        }
    }
}

/// The progress of an isolated write, relative to its start at [`Time::ZERO`]. The buffers are
/// reused for the next write.
#[derive(Debug)]
pub struct IsolatedWrite {
    /// When each replica has applied it.
    pub applied: Vec<Time>,
    /// When it commits.
    pub committed: Time,
    /// When the acknowledgements reach the coordinator.
    acknowledged: Vec<Time>,
}

impl IsolatedWrite {
    /// Creates the buffers for this number of replicas.
    pub fn new(replicas: u16) -> IsolatedWrite {
        let replicas = usize::from(replicas);
        IsolatedWrite {
            applied: vec![Time::NEVER; replicas],
            committed: Time::NEVER,
            acknowledged: Vec::with_capacity(replicas),
        }
    }

    /// Starts another write.
    pub(super) fn begin(&mut self) {
        self.acknowledged.clear();
    }

    /// A replica receives and acknowledges the write.
    pub(super) fn store(
        &mut self,
        replica: ReplicaIx,
        ReplicaRoundTrip { out, total }: ReplicaRoundTrip,
    ) {
        self.applied[replica] = Time::ZERO + out;
        self.acknowledged.push(Time::ZERO + total);
    }

    /// Commits the write at the `needed`-th acknowledgement; at its start if none is needed.
    pub(super) fn commit(&mut self, needed: u16) {
        // The minimum and the maximum need no sorting, whose branches processors cannot predict.
        let acknowledged = &mut self.acknowledged;
        self.committed = match usize::from(needed) {
            0 => Time::ZERO,
            1 => acknowledged.iter().copied().fold(Time::NEVER, Time::min),
            all if all == acknowledged.len() => {
                acknowledged.iter().copied().fold(Time::ZERO, Time::max)
            }
            needed => {
                acknowledged.sort_unstable();
                acknowledged[needed - 1]
            }
        };
    }
}
