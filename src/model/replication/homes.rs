//! The replicas that store a key, if a namespace has more replicas than copies.

use edgelag_base::{KeyId, ReplicaIx};

/// The home replicas of a key: consecutive replicas on a ring. For example, 3 homes from position 3
/// on a ring of 5 are the replicas 3, 4 and 0.
#[derive(Clone, Copy, Debug)]
pub(super) struct HomeReplicas {
    /// The position of the first home replica on the ring.
    first: u16,
    count: u16,
    /// The number of replicas on the ring, which consists of the replicas `0..ring_size`.
    ring_size: u16,
}

impl HomeReplicas {
    /// The first `count` replicas, for all keys.
    pub(super) const fn first(count: u16) -> HomeReplicas {
        HomeReplicas {
            first: 0,
            count,
            ring_size: count,
        }
    }

    /// `count` of the replicas on a ring. Successive keys begin at successive replicas, so each
    /// replica has an equal share.
    pub(super) const fn on_ring(key: KeyId, count: u16, ring_size: u16) -> HomeReplicas {
        HomeReplicas {
            first: (key.0 % ring_size as u32) as u16,
            count,
            ring_size,
        }
    }

    /// The number of replicas on the ring. Periodic contacts take place among these replicas.
    pub(super) const fn ring_size(self) -> u16 {
        self.ring_size
    }

    /// Whether a replica stores the key.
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

    /// The home replicas in ascending order. The order matters: if responses arrive at the same
    /// instant, both executions must count them in the same order.
    #[inline]
    pub(super) fn iter(self) -> impl Iterator<Item = ReplicaIx> + Clone {
        (0..self.ring_size)
            .map(ReplicaIx)
            .filter(move |&replica| self.contains(replica))
    }
}
