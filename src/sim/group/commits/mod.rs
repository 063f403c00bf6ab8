//! What has actually been committed in a namespace, and what has been lost since. Reads are checked
//! against it.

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

/// The commits of a namespace.
pub(crate) struct Commits {
    pub(crate) oracle: Oracle,
    pub(crate) lost_writes: LostWrites,
    /// The changes that have arrived, if the writes come from another namespace.
    pub(crate) received: Option<ReceivedChanges>,
    /// The updates so far; `None` if there are no updates, or if replicas merge.
    pub(crate) updates: Option<Updates>,
    /// `None` if no versions are freed.
    retention: Option<Retention>,
}

/// The committed writes that reads are checked against.
pub(crate) enum Oracle {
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

    /// The order of writes, if wrong clocks have made it differ from that of their versions.
    #[inline]
    pub(crate) fn write_order(&self) -> Option<&WriteOrder> {
        match &self.oracle {
            Oracle::Live(ledger) if ledger.order().has_discarded() => Some(ledger.order()),
            _ => None,
        }
    }

    /// The ordinal of a version in the order of writes, if replicas do not merge.
    pub(crate) fn ordinal(&self, key: KeyId, version: Version) -> Ordinal {
        match self.write_order() {
            Some(order) => order.ordinal(key, version),
            None => Ordinal::from_version(version),
        }
    }

    /// The commits so far; `None` if replicas merge writes, or if all writes were simulated before.
    pub(crate) fn live_ledger(&self) -> Option<&Ledger> {
        match &self.oracle {
            Oracle::Live(ledger) => Some(ledger),
            Oracle::Merged(_) | Oracle::Past(_) => None,
        }
    }

    /// The ledger that numbers writes and records their commits.
    ///
    /// # Panics
    /// If replicas merge, or if only reads are simulated.
    pub(crate) fn ledger(&mut self) -> &mut Ledger {
        match &mut self.oracle {
            Oracle::Live(ledger) => ledger,
            Oracle::Merged(_) => panic!("what replicas merge has a ledger of its own"),
            Oracle::Past(_) => panic!("nothing is written any more"),
        }
    }

    /// Records that the versions later than `after`, up to and including `up_to`, are lost.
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

    /// Whether a freed version was needed after all, so that the measurements may be wrong.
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
