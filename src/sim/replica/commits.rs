//! Commits writes. Once a write commits, any later read that returns an older version is stale.

use edgelag_base::{KeyId, Time, Version};
use edgelag_model::replication::ReplicaOp;

use super::ReplicaHandler;
use super::running::RunningReplicaOp;
use crate::context::effect::{Commit, Effect};
use crate::event::hold::ReplicaOpId;
use crate::group::ReplicaGroup;
use crate::meter::Meter;
use crate::oracle::UpdateConflict;
use crate::request::CommittedWrite;
use crate::trace::StepKind;

impl ReplicaHandler<'_, '_> {
    /// Commits a write at the current time, updates the metrics, and emits `Effect::Committed`.
    pub(super) fn commit(&mut self, id: ReplicaOpId) {
        let now = self.context.now();
        let running = &self.replica_ops[id];
        let tag = running.message_tag();
        let from = running.from;
        let version = running.replica_op.version;
        let write = CommittedWrite {
            at: now,
            key: tag.key,
            coordinator: running.replica_op.coordinator,
            rng_stream: tag.rng_stream,
        };

        let is_measured = self.context.trial.case.measures_commit(tag.namespace, now);
        let weight = self.context.trial.weight(tag.namespace, tag.key, now);
        let conflict = self.group.record_commit(running, now, is_measured, weight);
        self.group.mark_dropped_backups(&running.replica_op, now);
        if is_measured {
            self.group.count_commit(self.meter, running, now, weight);
        }

        // An update during cooldown isn't measured, but it can still cause measured updates to be
        // lost.
        if let Some(conflict) = &conflict
            && (is_measured || !conflict.lost.is_empty())
        {
            self.meter.counters.count_update_conflict(
                from,
                conflict,
                now,
                u64::from(is_measured) * weight,
            );
        }
        self.group.free_old_versions(tag.key, now);

        self.context
            .record_step(self.group.id.namespace, tag.key, || StepKind::Committed {
                version,
            });

        self.effects.emit(Effect::Committed(Commit {
            namespace: tag.namespace,
            write,
            version,
            from,
            history: running.tags.as_ref().and_then(|tags| tags.history),
        }));
    }
}

impl ReplicaGroup<'_> {
    /// Mirrors a commit from the `source` namespace in this namespace's oracle, so that reads count
    /// as stale until the change stream delivers the write.
    pub(crate) fn expect_change(
        &mut self,
        source: &ReplicaGroup,
        key: KeyId,
        version: Version,
        now: Time,
    ) {
        let ledger = self.commits.ledger();
        ledger.issue_at(key, source.commits.ordinal(key, version));
        ledger.commit(key, version, now);

        let expires_at = source.expiry(key, version);
        if expires_at != Time::NEVER {
            self.replicas.set_expiry(key, version, expires_at);
        }
    }

    /// Adds a commit to the oracle's history. Returns its update conflicts, or `None` if the
    /// namespace doesn't track them.
    fn record_commit(
        &mut self,
        write: &RunningReplicaOp,
        now: Time,
        is_measured: bool,
        weight: u64,
    ) -> Option<UpdateConflict> {
        let ReplicaOp { key, version, .. } = write.replica_op;

        if self.replicas.merges() {
            let coordinator = write.replica_op.coordinator;
            return Some(self.commit_merged(key, version, coordinator, write.base(), now));
        }

        // `expect_change` already added this write to the oracle when it committed in the source
        // namespace.
        if let Some(received) = &mut self.commits.received {
            received.add(key, version, now);
            return None;
        }

        self.commits.ledger().commit(key, version, now);
        let updates = self.commits.updates.as_mut()?;
        Some(updates.commit(key, version, is_measured.then_some(now), weight))
    }

    /// Updates the counters for a commit in the measurement window.
    fn count_commit(
        &mut self,
        meter: &mut Meter,
        write: &RunningReplicaOp,
        now: Time,
        weight: u64,
    ) {
        meter
            .counters
            .record(now, |counters| counters.commits += weight);
        let ReplicaOp { key, version, .. } = write.replica_op;

        if self.clocks.is_some() {
            self.count_superseded(key, version, now, weight, &mut meter.counters);
        }

        // Bill changes from another namespace here, since they have no client operation to charge.
        if self.commits.received.is_some() {
            meter.count_written_value(key, version.is_absent(), now, weight);
        }
    }
}
