//! What has actually been committed in a namespace, and what has been lost since. Reads are checked
//! against it.

use std::sync::Arc;

use edgelag_base::{KeyId, NamespaceIx, Version};
use edgelag_model::case::Case;
use edgelag_model::workload::OpKind;

use crate::oracle::{CausalLedger, CommitHistory, Ledger, Loss, Place, Updates, WriteOrder};
use lost_writes::LostWrites;
use received_changes::ReceivedChanges;
use retention::Retention;

mod causes;
pub(crate) mod lost_writes;
mod received_changes;
pub(crate) mod retention;

/// The commits of a namespace.
pub(crate) struct Commits {
    pub(crate) truth: Truth,
    pub(crate) lost_writes: LostWrites,
    /// The changes that have arrived, if the writes come from another namespace.
    pub(crate) received: Option<ReceivedChanges>,
    /// The updates so far; `None` if there are no updates, or if replicas merge.
    pub(crate) updates: Option<Updates>,
    /// `None` if no versions are freed.
    retention: Option<Retention>,
}

/// The committed writes, against which reads are judged.
pub(crate) enum Truth {
    /// The commits so far.
    Live(Ledger),
    /// The commits so far, if replicas merge.
    Merged(CausalLedger),
    /// The commits of the whole trial, if writes were simulated before reads.
    Past(Arc<CommitHistory>),
}

impl Commits {
    pub(super) fn new(case: &Case, index: NamespaceIx, retention: Option<Retention>) -> Commits {
        let spec = &case.namespaces[index];
        let merges = spec.conflicts.merges();
        let has_updates = case
            .clients(index)
            .any(|population| population.mix.share(OpKind::Update) > 0.0);

        let truth = if merges {
            Truth::Merged(CausalLedger::new(spec.placement.at.len()))
        } else {
            Truth::Live(Ledger::default())
        };
        Commits {
            truth,
            lost_writes: LostWrites::default(),
            received: spec.change_stream.as_ref().map(ReceivedChanges::new),
            updates: (has_updates && !merges).then(Updates::default),
            retention,
        }
    }

    /// The order of writes, if wrong clocks have made it differ from that of their versions.
    #[inline]
    pub(crate) fn write_order(&self) -> Option<&WriteOrder> {
        match &self.truth {
            Truth::Live(ledger) if ledger.order().has_discarded() => Some(ledger.order()),
            _ => None,
        }
    }

    /// The place of a version in the order of writes, if replicas do not merge.
    pub(crate) fn place(&self, key: KeyId, version: Version) -> Place {
        match self.write_order() {
            Some(order) => order.place(key, version),
            None => Place::of(version),
        }
    }

    /// The commits so far; `None` if replicas merge writes, or if all writes were simulated before.
    pub(crate) fn live_ledger(&self) -> Option<&Ledger> {
        match &self.truth {
            Truth::Live(ledger) => Some(ledger),
            Truth::Merged(_) | Truth::Past(_) => None,
        }
    }

    /// The ledger that numbers writes and records their commits.
    ///
    /// # Panics
    /// If replicas merge, or if only reads are simulated.
    pub(crate) fn ledger(&mut self) -> &mut Ledger {
        match &mut self.truth {
            Truth::Live(ledger) => ledger,
            Truth::Merged(_) => panic!("what replicas merge has a ledger of its own"),
            Truth::Past(_) => panic!("nothing is written any more"),
        }
    }

    /// Records that the versions later than `after`, up to and including `up_to`, are lost.
    pub(crate) fn lose_versions(&mut self, key: KeyId, after: Version, up_to: Version, loss: Loss) {
        if let Truth::Live(ledger) = &self.truth {
            self.lost_writes
                .add(ledger, key, after.number(), up_to.number(), loss);
        }
    }

    /// Whether a freed version was needed after all, so that the measurements may be wrong.
    pub(crate) fn has_freed_too_early(&self) -> bool {
        matches!(&self.truth, Truth::Live(ledger) if ledger.has_freed_too_early())
            || self.lost_writes.needs_freed
            || self
                .updates
                .as_ref()
                .is_some_and(Updates::has_freed_too_early)
    }

    pub(super) fn causal_ledger(&mut self) -> &mut CausalLedger {
        match &mut self.truth {
            Truth::Merged(ledger) => ledger,
            Truth::Live(_) | Truth::Past(_) => unreachable!("these replicas merge"),
        }
    }
}
