//! Whether a read has missed a write, and why.

use edgelag_base::{KeyId, Version};
use edgelag_model::cache::ReadResponse;
use edgelag_model::replication::Coupling;

use super::Oracle;
use crate::group::ReplicaGroup;
use crate::oracle::{Cause, LossCause, ReadCheck, ResponseSource, cause};

impl ReplicaGroup<'_> {
    /// Whether a read that returns `returned` sees the write of `written`, or a newer one.
    #[inline]
    pub(crate) fn sees(&self, key: KeyId, returned: Version, written: Version) -> bool {
        match self.commits.write_order() {
            Some(order) => order.ordinal(key, returned) >= order.ordinal(key, written),
            None => self.replicas.covers(returned, written),
        }
    }

    /// Why a read of `key` with this verdict is stale; `None` if it is fresh.
    #[inline]
    pub(crate) fn cause(
        &self,
        key: KeyId,
        source: ResponseSource,
        response: ReadResponse,
        check: ReadCheck,
    ) -> Option<Cause> {
        if !check.is_stale() {
            return None;
        }
        match cause(self.spec.first_tier(), source, response, check.first_missed) {
            Cause::ReplicaBehind => Some(self.replica_staleness_cause(key, response, check)),
            other => Some(other),
        }
    }

    /// Why replicas returned an old version after a newer one had committed.
    fn replica_staleness_cause(
        &self,
        key: KeyId,
        response: ReadResponse,
        check: ReadCheck,
    ) -> Cause {
        let ReadResponse {
            version, read_at, ..
        } = response;

        let missed = match &self.commits.oracle {
            Oracle::Live(ledger) if self.spec.has_faults || ledger.order().has_discarded() => {
                ledger.first_missed(key, version, check.first_missed)
            }
            _ => None,
        };

        // No replica prefers a write with the earlier time stamp.
        if missed.is_some_and(|number| number < version.number()) {
            return Cause::WrongClock;
        }

        let is_missed = |written| !self.sees(key, version, written);
        if let Some(received) = &self.commits.received
            && let Some(cause) =
                received.staleness_cause(key, check.first_missed, read_at, is_missed)
        {
            return cause;
        }

        // Lost versions before the missed one have not committed, so they made no read stale.
        let before_missed = missed.map_or(version, |number| Version::present(number - 1));
        match self.commits.lost_writes.loss_after(key, before_missed) {
            Some(LossCause::Promotion) => Cause::Promotion,
            Some(LossCause::Disk | LossCause::Wipe) => Cause::LostWrite,
            // Such a read waits for a replica that is further behind than it asks for.
            None if self.spec.policy.coupling() == Some(Coupling::Past) => Cause::PastRead,
            None => Cause::ReplicaBehind,
        }
    }
}
