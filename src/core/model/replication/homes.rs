//! The replicas that store a key, if a namespace has more replicas than copies.

use crate::base::{KeyId, ReplicaIx};

/// The home replicas of a key: successive ones on a ring.
#[derive(Clone, Copy, Debug)]
pub(super) struct Homes {
    first: u16,
    count: u16,
    /// The number of replicas on the ring.
    ring: u16,
}

impl Homes {
    /// The first `count` replicas, for all keys.
    pub(super) const fn all(count: u16) -> Homes {
        Homes {
            first: 0,
            count,
            ring: count,
        }
    }

    /// `count` of the replicas on a ring. Successive keys begin at successive replicas, so each
    /// replica has an equal share.
    pub(super) const fn on_ring(key: KeyId, count: u16, ring: u16) -> Homes {
        Homes {
            first: (key.0 % ring as u32) as u16,
            count,
            ring,
        }
    }

    /// The number of home replicas.
    pub(super) const fn count(self) -> u16 {
        self.count
    }

    /// The number of replicas among which periodic contacts take place.
    pub(super) const fn ring(self) -> u16 {
        self.ring
    }

    /// Whether a replica stores the key.
    #[inline]
    pub(super) const fn contains(self, replica: ReplicaIx) -> bool {
        let Homes { first, count, ring } = self;
        let replica = replica.0;
        let distance = if replica >= first {
            replica - first
        } else {
            replica + ring - first
        };
        replica < ring && distance < count
    }

    /// The home replicas in the order of their numbers, in which both executions count answers of
    /// the same instant.
    #[inline]
    pub(super) fn iter(self) -> impl Iterator<Item = ReplicaIx> + Clone {
        (0..self.ring)
            .map(ReplicaIx)
            .filter(move |&replica| self.contains(replica))
    }
}
