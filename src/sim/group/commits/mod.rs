//! The ground truth for checking reads: which writes committed, and which were later lost.

use std::sync::Arc;

use edgelag_base::{KeyId, NamespaceIx, Version};
use edgelag_model::case::Case;
use edgelag_model::workload::OpKind;

use crate::oracle::{CausalLedger, CommitHistory, Ledger, LossCause, Ordinal, Updates, WriteOrder};
use lost_writes::LostWrites;
use received_changes::ReceivedChanges;
use retention::Retention;

mod causes;
pub(crate) mod lost_writes;
mod received_changes;
pub(crate) mod retention;

/// A namespace's commit history and related bookkeeping.
pub(crate) struct Commits {
    pub(crate) oracle: Oracle,
    pub(crate) lost_writes: LostWrites,
    /// Changes received so far, if another namespace feeds this one through a change stream.
    pub(crate) received: Option<ReceivedChanges>,
    /// The read-modify-write history. `None` if the workload has no updates or replicas merge.
    pub(crate) updates: Option<Updates>,
    /// Version garbage collection state, or `None` if disabled.
    retention: Option<Retention>,
}

/// The commit history that reads are checked against.
pub(crate) enum Oracle {
    /// A ledger that grows as writes commit.
    Live(Ledger),
    /// Like `Live`, but for replicas that merge concurrent writes.
    Merged(CausalLedger),
    /// The trial's complete history, available when writes are simulated before reads.
    Past(Arc<CommitHistory>),
}

impl Commits {
    pub(super) fn new(case: &Case, index: NamespaceIx, retention: Option<Retention>) -> Commits {
        let spec = &case.namespaces[index];
        let merges = spec.conflicts.merges();
        let has_updates = case
            .clients(index)
            .any(|client_group| client_group.mix.fraction(OpKind::Update) > 0.0);

        let oracle = if merges {
            Oracle::Merged(CausalLedger::new(spec.placement.at.len()))
        } else {
            Oracle::Live(Ledger::default())
        };
        Commits {
            oracle,
            lost_writes: LostWrites::default(),
            received: spec.change_stream.as_ref().map(ReceivedChanges::new),
            updates: (has_updates && !merges).then(Updates::default),
            retention,
        }
    }

    /// Returns the true write order if clock skew has made it diverge from version order.
    #[inline]
    pub(crate) fn write_order(&self) -> Option<&WriteOrder> {
        match &self.oracle {
            Oracle::Live(ledger) if ledger.order().has_discarded() => Some(ledger.order()),
            _ => None,
        }
    }

    /// Returns a version's position in the write order. Only meaningful if replicas don't merge.
    pub(crate) fn ordinal(&self, key: KeyId, version: Version) -> Ordinal {
        match self.write_order() {
            Some(order) => order.ordinal(key, version),
            None => Ordinal::from_version(version),
        }
    }

    /// Returns the ledger, or `None` if replicas merge conflicts or an earlier pass simulated the
    /// writes.
    pub(crate) fn live_ledger(&self) -> Option<&Ledger> {
        match &self.oracle {
            Oracle::Live(ledger) => Some(ledger),
            Oracle::Merged(_) | Oracle::Past(_) => None,
        }
    }

    /// Returns the ledger, which assigns version numbers and records commits.
    ///
    /// # Panics
    /// Panics if replicas merge or if this pass simulates only reads.
    pub(crate) fn ledger(&mut self) -> &mut Ledger {
        match &mut self.oracle {
            Oracle::Live(ledger) => ledger,
            Oracle::Merged(_) => panic!("what replicas merge has a ledger of its own"),
            Oracle::Past(_) => panic!("nothing is written any more"),
        }
    }

    /// Marks the versions in `(after, up_to]` as lost.
    pub(crate) fn lose_versions(
        &mut self,
        key: KeyId,
        after: Version,
        up_to: Version,
        loss: LossCause,
    ) {
        if let Oracle::Live(ledger) = &self.oracle {
            self.lost_writes
                .add(ledger, key, after.number(), up_to.number(), loss);
        }
    }

    /// Returns whether garbage collection freed a version that was needed later. If so, the metrics
    /// may be wrong.
    pub(crate) fn has_freed_too_early(&self) -> bool {
        matches!(&self.oracle, Oracle::Live(ledger) if ledger.has_freed_too_early())
            || self.lost_writes.needs_freed
            || self
                .updates
                .as_ref()
                .is_some_and(Updates::has_freed_too_early)
    }

    pub(super) fn causal_ledger(&mut self) -> &mut CausalLedger {
        match &mut self.oracle {
            Oracle::Merged(ledger) => ledger,
            Oracle::Live(_) | Oracle::Past(_) => unreachable!("these replicas merge"),
        }
    }
}
