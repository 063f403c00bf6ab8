//! Filters operations so that a partial simulation runs only the ones it needs.

use edgelag_base::{KeyId, NamespaceIx};
use edgelag_model::workload::{Mix, OpKind};

use crate::trial::OpScope;

/// Selects which of a trial's operations to simulate.
#[derive(Clone, Copy, Debug)]
pub(crate) enum OpFilter {
    /// Matches by kind: reads, writes, or everything.
    Scope(OpScope),
    /// Matches reads of this key, plus all writes, updates, and deletes.
    TargetKey(NamespaceIx, KeyId),
    /// Matches operations where `key % count == group`.
    KeyGroup { group: u32, count: u32 },
}

impl OpFilter {
    /// Returns `true` if the filter can match operations of this kind.
    #[inline]
    pub(crate) fn allows_kind(self, kind: OpKind) -> bool {
        match self {
            OpFilter::Scope(OpScope::Writes) => kind != OpKind::Read,
            OpFilter::Scope(OpScope::Reads) => kind == OpKind::Read,
            _ => true,
        }
    }

    /// Returns `true` if the filter allows at least one operation kind in `mix`.
    pub(super) fn allows_any(self, mix: &Mix) -> bool {
        OpKind::ALL
            .into_iter()
            .any(|kind| self.allows_kind(kind) && mix.fraction(kind) > 0.0)
    }

    /// Returns `true` if [`OpFilter::includes`] depends on an operation's key, not just its kind.
    #[inline]
    pub(super) fn depends_on_key(self) -> bool {
        !matches!(self, OpFilter::Scope(_))
    }

    /// Returns `true` if the operation matches the filter.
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
