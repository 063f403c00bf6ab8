//! Divides a namespace's keys into *replica groups*, each with its own leader, log, and view of
//! which replicas are up.

use edgelag_base::{GroupIx, KeyId};

/// A namespace's replica groups, and the keys in each. There is always at least one.
#[derive(Clone, Debug, Default)]
pub struct GroupLayout {}

impl GroupLayout {
    /// Iterates over the groups in order.
    pub fn indices(&self) -> impl ExactSizeIterator<Item = GroupIx> + use<> {
        (0..1).map(GroupIx)
    }

    /// Returns the group that holds `key`.
    #[inline]
    pub fn group_for(&self, _key: KeyId) -> GroupIx {
        GroupIx(0)
    }
}
