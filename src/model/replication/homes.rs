//! Assigns keys to replicas when the replication factor is lower than the replica count.

use rand::RngExt;

use edgelag_base::{KeyId, ReplicaIx, RngStream};

use super::placement::{KeyLayout, Placement};
use super::replica_set::ReplicaSet;

/// The replicas that store a key.
#[derive(Clone, Copy, Debug)]
pub(super) struct HomeReplicas {
    members: Members,
    /// The ring consists of replicas `0..ring_size`.
    ring_size: u16,
}

#[derive(Clone, Copy, Debug)]
enum Members {
    /// A contiguous range on the ring. On a ring of 5, for example, 3 homes starting at position 3
    /// are replicas 3, 4, and 0.
    Consecutive {
        first: u16,
        count: u16,
    },
    Arbitrary(ReplicaSet),
}

impl HomeReplicas {
    /// Selects the first `count` replicas, regardless of key.
    pub(super) const fn first(count: u16) -> HomeReplicas {
        HomeReplicas {
            members: Members::Consecutive { first: 0, count },
            ring_size: count,
        }
    }

    /// Selects `count` of the placement's replicas for `key`.
    ///
    /// Shards take consecutive replicas, with start positions assigned round-robin. Ranges take any,
    /// as they do with many tokens per node, and need the replicas to fit in a [`ReplicaSet`].
    pub(super) fn on_ring(key: KeyId, count: u16, placement: &Placement) -> HomeReplicas {
        let ring_size = placement.count();
        let members = match placement.layout {
            KeyLayout::Shards => {
                let first = (key.0 % u32::from(ring_size)) as u16;
                Members::Consecutive { first, count }
            }
            KeyLayout::Ranges => {
                let mut rng = RngStream::for_trial(0, key.0).rng();
                let mut homes = ReplicaSet::EMPTY;
                while homes.count() < count {
                    homes.insert(ReplicaIx(rng.random_range(0..ring_size)));
                }
                Members::Arbitrary(homes)
            }
        };
        HomeReplicas { members, ring_size }
    }

    /// Returns the number of replicas on the ring, including those that don't store the key.
    pub(super) const fn ring_size(self) -> u16 {
        self.ring_size
    }

    /// Returns whether `replica` stores the key.
    #[inline]
    pub(super) const fn contains(self, replica: ReplicaIx) -> bool {
        let (first, count) = match self.members {
            Members::Consecutive { first, count } => (first, count),
            Members::Arbitrary(homes) => return homes.contains(replica),
        };

        let ReplicaIx(position) = replica;
        let offset = if position >= first {
            position - first
        } else {
            position + self.ring_size - first
        };
        position < self.ring_size && offset < count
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
