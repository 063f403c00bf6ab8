//! Attributes each stale read to a root cause.

use edgelag_base::{KeyId, Version};
use edgelag_model::cache::ReadResponse;
use edgelag_model::replication::Coupling;

use super::Oracle;
use crate::group::ReplicaGroup;
use crate::oracle::{Cause, LossCause, ReadCheck, ResponseSource, cause};

impl ReplicaGroup<'_> {
    /// Returns whether a read that returned version `returned` reflects `written` or a later write.
    #[inline]
    pub(crate) fn sees(&self, key: KeyId, returned: Version, written: Version) -> bool {
        match self.commits.write_order() {
            Some(order) => order.ordinal(key, returned) >= order.ordinal(key, written),
            None => self.replicas.covers(returned, written),
        }
    }

    /// Returns the cause of a stale read, or `None` if `check` says that the read is fresh.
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

    /// Determines why the replicas served an old version after a newer one had committed.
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

        // The missed write got an earlier timestamp, so it loses under last-write-wins on every
        // replica.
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

        // Skip lost versions that precede the first missed write. They never committed, so they
        // can't make a read stale.
        let before_missed = missed.map_or(version, |number| Version::present(number - 1));
        match self.commits.lost_writes.loss_after(key, before_missed) {
            Some(LossCause::Promotion) => Cause::Promotion,
            Some(LossCause::Disk | LossCause::Wipe) => Cause::LostWrite,
            // A historical read waits for the replica to catch up to its snapshot time, so the
            // cause is the snapshot's age rather than replication lag.
            None if self.spec.policy.coupling() == Some(Coupling::Past) => Cause::PastRead,
            None => Cause::ReplicaBehind,
        }
    }
}
