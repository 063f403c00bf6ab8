//! Sets of replicas that fit into a machine word, so that an exchange needs no allocation.

use crate::base::ReplicaIx;

/// A set of replicas, one bit for each.
///
/// It can hold only the first [`ReplicaSet::CAPACITY`] replicas. Inserting a later one does
/// nothing, so policies that depend on such sets refuse larger namespaces.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ReplicaSet(u64);

impl ReplicaSet {
    /// The number of replicas that a set can hold.
    pub const CAPACITY: u16 = 64;

    /// No replica.
    pub const EMPTY: ReplicaSet = ReplicaSet(0);

    /// Every replica that a set can hold, whether the namespace has it or not.
    pub const FULL: ReplicaSet = ReplicaSet(u64::MAX);

    /// Whether the set has no replica.
    #[inline]
    pub const fn is_empty(self) -> bool {
        self.0 == 0
    }

    /// The number of replicas in the set.
    #[inline]
    pub const fn count(self) -> u16 {
        self.0.count_ones() as u16
    }

    /// Whether a replica is in the set; never true of one beyond the capacity.
    #[inline]
    pub const fn contains(self, replica: ReplicaIx) -> bool {
        self.0 & bit(replica) != 0
    }

    /// Adds a replica, unless it is beyond the capacity.
    #[inline]
    pub const fn insert(&mut self, replica: ReplicaIx) {
        self.0 |= bit(replica);
    }
}

impl FromIterator<ReplicaIx> for ReplicaSet {
    fn from_iter<I: IntoIterator<Item = ReplicaIx>>(replicas: I) -> ReplicaSet {
        let mut set = ReplicaSet::EMPTY;
        for replica in replicas {
            set.insert(replica);
        }
        set
    }
}

/// The bit of a replica; 0 if it is beyond the capacity.
#[inline]
const fn bit(replica: ReplicaIx) -> u64 {
    if replica.0 < ReplicaSet::CAPACITY {
        1 << replica.0
    } else {
        0
    }
}
