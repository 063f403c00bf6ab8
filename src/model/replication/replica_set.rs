//! A one-word bitset that lets replica ops track replicas without allocating.

use edgelag_base::ReplicaIx;

/// A bitset of replica indices.
///
/// Inserting an index at or above `ReplicaSet::CAPACITY` is a no-op, so policies that rely on this
/// type reject larger namespaces.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ReplicaSet(u64);

impl ReplicaSet {
    /// The exclusive upper bound on replica indices in a set.
    pub(crate) const CAPACITY: u16 = 64;

    pub(crate) const EMPTY: ReplicaSet = ReplicaSet(0);

    /// The set with every bit on, including indices that the namespace doesn't use.
    pub(crate) const FULL: ReplicaSet = ReplicaSet(u64::MAX);

    #[inline]
    pub(crate) const fn is_empty(self) -> bool {
        self.0 == 0
    }

    #[inline]
    pub(crate) const fn count(self) -> u16 {
        self.0.count_ones() as u16
    }

    /// Returns true if the set contains `replica`. Out-of-range indices are never members.
    #[inline]
    pub const fn contains(self, replica: ReplicaIx) -> bool {
        self.0 & bit(replica) != 0
    }

    /// Adds `replica` to the set, ignoring out-of-range indices.
    #[inline]
    pub(crate) const fn insert(&mut self, replica: ReplicaIx) {
        self.0 |= bit(replica);
    }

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

    /// Returns the replicas in `self` but not in `other`.
    pub(super) const fn difference(self, other: ReplicaSet) -> ReplicaSet {
        ReplicaSet(self.0 & !other.0)
    }

    pub(super) const fn is_disjoint(self, other: ReplicaSet) -> bool {
        self.intersection(other).is_empty()
    }

    /// Iterates in ascending index order. Partitioned and sequential execution rely on this to
    /// process simultaneous responses in the same order.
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

/// Returns the bitmask for `replica`, or 0 if the index is out of range.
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
