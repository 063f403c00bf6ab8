//! The operations that a part of a simulation needs.

use edgelag_base::{KeyId, NamespaceIx};
use edgelag_model::workload::{Mix, OpKind};

use crate::trial::Part;

/// Which operations of a trial a world simulates.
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

    /// Whether a mix has any kind of operation that is wanted.
    pub(super) fn wants_any_of(self, mix: &Mix) -> bool {
        OpKind::ALL
            .into_iter()
            .any(|kind| self.wants(kind) && mix.share(kind) > 0.0)
    }

    /// Whether [`Selection::includes`] can exclude operations of a wanted kind.
    #[inline]
    pub(super) fn depends_on_key(self) -> bool {
        !matches!(self, Selection::Part(_))
    }

    /// Whether an operation is included.
    #[inline]
    pub(crate) fn includes(self, namespace: NamespaceIx, kind: OpKind, key: KeyId) -> bool {
        match self {
            Selection::Part(_) => self.wants(kind),
            Selection::ReadsOf(only_namespace, only_key) => {
                kind != OpKind::Read || (namespace == only_namespace && key == only_key)
            }
            Selection::KeyGroup { group, count } => key.0 % count == group,
        }
    }
}
