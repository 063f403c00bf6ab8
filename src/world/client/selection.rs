//! The operations that a part of a simulation needs.

use crate::trial::Part;
use edgelag_core::base::{KeyId, NamespaceIx};
use edgelag_core::model::workload::OpKind;

/// Selects operations.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Selection {
    /// Those of a part of the trial.
    Part(Part),
    /// All except the reads of other keys.
    ReadsOf(NamespaceIx, KeyId),
    /// Those on one of `count` groups, to which successive keys belong in turn.
    KeyGroup { group: u32, count: u32 },
}

impl Selection {
    /// Whether any operations of a kind are included.
    #[inline]
    pub(crate) fn wants(self, kind: OpKind) -> bool {
        match self {
            Selection::Part(Part::Writes) => kind != OpKind::Read,
            Selection::Part(Part::Reads) => kind == OpKind::Read,
            _ => true,
        }
    }

    /// Whether an operation is included.
    #[inline]
    pub(crate) fn includes(self, namespace: NamespaceIx, kind: OpKind, key: KeyId) -> bool {
        match self {
            Selection::Part(_) => self.wants(kind),
            Selection::ReadsOf(of, only) => kind != OpKind::Read || (of, only) == (namespace, key),
            Selection::KeyGroup { group, count } => key.0 % count == group,
        }
    }
}
