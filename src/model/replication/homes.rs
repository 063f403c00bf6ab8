//! Assigns keys to replicas when the replication factor is lower than the replica count.

use edgelag_base::{KeyId, ReplicaIx};

/// The replicas that store a key, as a contiguous range on a ring. On a ring of 5, for example, 3
/// homes starting at position 3 are replicas 3, 4, and 0.
#[derive(Clone, Copy, Debug)]
pub(super) struct HomeReplicas {
    /// The ring position where the range starts.
    first: u16,
    count: u16,
    /// The ring consists of replicas `0..ring_size`.
    ring_size: u16,
}

impl HomeReplicas {
    /// Selects the first `count` replicas, regardless of key.
    pub(super) const fn first(count: u16) -> HomeReplicas {
        HomeReplicas {
            first: 0,
            count,
            ring_size: count,
        }
    }

    /// Selects `count` consecutive replicas for `key`. Start positions are assigned round-robin to
    /// spread keys evenly.
    pub(super) const fn on_ring(key: KeyId, count: u16, ring_size: u16) -> HomeReplicas {
        HomeReplicas {
            first: (key.0 % ring_size as u32) as u16,
            count,
            ring_size,
        }
    }

    /// Returns the number of replicas on the ring, including those that don't store the key.
    pub(super) const fn ring_size(self) -> u16 {
        self.ring_size
    }

    /// Returns whether `replica` stores the key.
    #[inline]
    pub(super) const fn contains(self, replica: ReplicaIx) -> bool {
        let ReplicaIx(position) = replica;
        let offset = if position >= self.first {
            position - self.first
        } else {
            position + self.ring_size - self.first
        };

        position < self.ring_size && offset < self.count
    }

    /// Iterates over the home replicas in ascending order. Partitioned and sequential execution
    /// rely on this order to break ties between simultaneous responses the same way.
    #[inline]
    pub(super) fn iter(self) -> impl Iterator<Item = ReplicaIx> + Clone {
        (0..self.ring_size)
            .map(ReplicaIx)
            .filter(move |&replica| self.contains(replica))
    }
}
