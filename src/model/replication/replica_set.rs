//! Sets of replicas that fit into a machine word, so that an exchange needs no allocation.

use edgelag_base::ReplicaIx;

/// A set of replicas, one bit for each.
///
/// It can hold only the first `ReplicaSet::CAPACITY` replicas. Inserting a later one does
/// nothing, so policies that depend on such sets reject larger namespaces.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ReplicaSet(u64);

impl ReplicaSet {
    /// The number of replicas that a set can hold.
    pub(crate) const CAPACITY: u16 = 64;

    /// No replica.
    pub(crate) const EMPTY: ReplicaSet = ReplicaSet(0);

    /// Every replica that a set can hold, whether the namespace has it or not.
    pub(crate) const FULL: ReplicaSet = ReplicaSet(u64::MAX);

    /// Whether the set has no replica.
    #[inline]
    pub(crate) const fn is_empty(self) -> bool {
        self.0 == 0
    }

    /// The number of replicas in the set.
    #[inline]
    pub(crate) const fn count(self) -> u16 {
        self.0.count_ones() as u16
    }

    /// Whether a replica is in the set. Always false for a replica beyond the capacity.
    #[inline]
    pub const fn contains(self, replica: ReplicaIx) -> bool {
        self.0 & bit(replica) != 0
    }

    /// Adds a replica, unless it is beyond the capacity.
    #[inline]
    pub(crate) const fn insert(&mut self, replica: ReplicaIx) {
        self.0 |= bit(replica);
    }

    /// Removes a replica, if it is in the set.
    #[inline]
    pub(super) const fn remove(&mut self, replica: ReplicaIx) {
        self.0 &= !bit(replica);
    }

    pub(super) const fn union(self, other: ReplicaSet) -> ReplicaSet {
        ReplicaSet(self.0 | other.0)
    }

    pub(super) const fn intersection(self, other: ReplicaSet) -> ReplicaSet {
        ReplicaSet(self.0 & other.0)
    }

    /// The replicas of this set that are not in `other`.
    pub(super) const fn difference(self, other: ReplicaSet) -> ReplicaSet {
        ReplicaSet(self.0 & !other.0)
    }

    pub(super) const fn is_disjoint(self, other: ReplicaSet) -> bool {
        self.intersection(other).is_empty()
    }

    /// The replicas in ascending order. The order matters: if responses arrive at the same instant,
    /// both executions must count them in the same order.
    #[inline]
    pub(super) fn iter(self) -> impl Iterator<Item = ReplicaIx> + Clone {
        let mut remaining = self;

        std::iter::from_fn(move || {
            if remaining.is_empty() {
                return None;
            }

            let lowest = ReplicaIx(remaining.0.trailing_zeros() as u16);
            remaining.remove(lowest);
            Some(lowest)
        })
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn iterates_in_order_and_ignores_out_of_range() {
        let set: ReplicaSet = [63, 5, 64, 0, 5].into_iter().map(ReplicaIx).collect();

        let members: Vec<ReplicaIx> = set.iter().collect();
        assert_eq!(members, [ReplicaIx(0), ReplicaIx(5), ReplicaIx(63)]);
        assert!(!ReplicaSet::FULL.contains(ReplicaIx(64)));
    }
}
