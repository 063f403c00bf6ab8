//! The operations that a part of a simulation needs.

use edgelag_base::{KeyId, NamespaceIx};
use edgelag_model::workload::{Mix, OpKind};

use crate::trial::OpScope;

/// Which operations of a trial a world simulates.
#[derive(Clone, Copy, Debug)]
pub(crate) enum OpFilter {
    /// Those of a part of the trial.
    Scope(OpScope),
    /// All except the reads of other keys.
    TargetKey(NamespaceIx, KeyId),
    /// Those on one of `count` groups, to which successive keys belong in turn.
    KeyGroup { group: u32, count: u32 },
}

impl OpFilter {
    /// Whether any operations of a kind are included.
    #[inline]
    pub(crate) fn allows_kind(self, kind: OpKind) -> bool {
        match self {
            OpFilter::Scope(OpScope::Writes) => kind != OpKind::Read,
            OpFilter::Scope(OpScope::Reads) => kind == OpKind::Read,
            _ => true,
        }
    }

    /// Whether a mix has any kind of operation that is wanted.
    pub(super) fn allows_any(self, mix: &Mix) -> bool {
        OpKind::ALL
            .into_iter()
            .any(|kind| self.allows_kind(kind) && mix.fraction(kind) > 0.0)
    }

    /// Whether [`OpFilter::includes`] can exclude operations of a wanted kind.
    #[inline]
    pub(super) fn depends_on_key(self) -> bool {
        !matches!(self, OpFilter::Scope(_))
    }

    /// Whether an operation is included.
    #[inline]
    pub(crate) fn includes(self, namespace: NamespaceIx, kind: OpKind, key: KeyId) -> bool {
        match self {
            OpFilter::Scope(_) => self.allows_kind(kind),
            OpFilter::TargetKey(only_namespace, only_key) => {
                kind != OpKind::Read || (namespace == only_namespace && key == only_key)
            }
            OpFilter::KeyGroup { group, count } => key.0 % count == group,
        }
    }
}
