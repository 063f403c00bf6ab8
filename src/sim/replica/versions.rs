//! Admission control and write versioning at the coordinator.

use edgelag_base::{Duration, Failure, Time, Version};
use edgelag_model::case::Case;
use edgelag_model::conflicts::UpdatesSpec;
use edgelag_model::quota::{Quota, QuotaRequest};
use edgelag_model::replication::{ReplicaOp, ReplicaOpKind};

use super::ReplicaHandler;
use super::running::RunningReplicaOp;
use crate::context::Context;
use crate::context::effect::Effect;
use crate::event::Requester;
use crate::event::hold::ReplicaOpId;
use crate::group::ReplicaGroup;
use crate::group::quota::try_charge;
use crate::request::{NewValue, StartedWrite};
use crate::trace::StepKind;
use crate::trial::streams::StreamLabel;

impl ReplicaGroup<'_> {
    /// Runs admission control, charging the request against its quota.
    ///
    /// Returns the failure if the request is over quota, has too few available replicas, is fenced,
    /// or fails a compare-and-set.
    pub(super) fn check_admission(
        &self,
        context: &mut Context,
        quota: Option<&mut Quota>,
        running: &RunningReplicaOp,
    ) -> Option<Failure> {
        let now = context.now();
        let ReplicaOp {
            key,
            kind,
            coordinator,
            ..
        } = running.replica_op;

        let charge = match kind {
            ReplicaOpKind::Read => QuotaRequest::Read,
            ReplicaOpKind::Write => QuotaRequest::Write,
        };
        if let Some(quota) = quota
            && !running.is_probe
            && !try_charge(quota, context, running.request(), charge)
        {
            return Some(Failure::Throttled);
        }

        let is_fenced = kind == ReplicaOpKind::Write && self.is_fenced(coordinator, now);
        if is_fenced
            || self
                .spec
                .policy
                .rejects(&running.replica_op, &self.placement)
        {
            return Some(Failure::Unavailable);
        }

        if matches!(self.spec.updates, UpdatesSpec::CompareAndSet(_))
            && let Some(base) = running.base()
            && self.newest_at_owner(coordinator, key, now) != base
        {
            return Some(Failure::Conflict);
        }

        None
    }

    /// Assigns a per-key version number to a write that the client started at `started_at`. Applies
    /// only to replicas that don't merge values.
    fn next_version(
        &mut self,
        write: &RunningReplicaOp,
        value: NewValue,
        started_at: Time,
        now: Time,
    ) -> Version {
        let key = write.replica_op.key;

        // An update that runs at the key's owner builds on the owner's latest version, regardless
        // of what the client read.
        let mut base = value.base;
        if value.is_update && matches!(self.spec.updates, UpdatesSpec::AtOwner) {
            base = Some(self.newest_at_owner(write.replica_op.coordinator, key, now));
        }

        let version = if let Some(clocks) = &mut self.clocks {
            let stamp = clocks.stamp(write.from, write.replica_op.coordinator, now);
            clocks.observe(write.replica_op.coordinator, stamp);

            let ledger = self.commits.ledger();
            let version = ledger.issue_stamped(key, stamp, value.is_delete, started_at);
            self.record_if_kept(write.replica_op.coordinator, key, version);
            version
        } else {
            self.commits.ledger().issue(key, value.is_delete)
        };

        if let Some(in_flight) = &mut self.in_flight_writes {
            in_flight.insert(write.term, key, version);
        }
        if let Some(updates) = &mut self.commits.updates {
            updates.issue(key, version, write.from, base);
        }
        version
    }
}

impl ReplicaHandler<'_, '_> {
    /// Assigns a version to a client write once the coordinator accepts it.
    pub(super) fn issue_version(&mut self, id: ReplicaOpId, value: NewValue) {
        let now = self.context.now();
        let running = &mut self.replica_ops[id];
        let subject = running.message_tag();
        let key = subject.key;
        let coordinator = running.replica_op.coordinator;
        let started_at = match running.requester {
            Requester::Write(op) if !running.has_result => Some(self.operations.get(op).started_at),
            _ => None,
        };

        let version = if self.group.replicas.merges() {
            self.group.write_merged(key, coordinator, value)
        } else {
            // If the client has already given up, pass `Time::MIN` as the start time so that this
            // write doesn't have to be ordered after earlier writes.
            self.group
                .next_version(running, value, started_at.unwrap_or(Time::MIN), now)
        };
        running.replica_op.version = version;

        if !version.is_absent()
            && let Some(ttl) = value_ttl(self.context.trial.case, running, value)
        {
            self.group.replicas.set_expiry(key, version, now + ttl);
        }

        let write = StartedWrite {
            key,
            version,
            stream: running.rng_stream,
            from: running.from,
            started_at: started_at.unwrap_or(now),
        };
        self.effects.emit(Effect::Issued(
            subject.namespace,
            write,
            running.tags.clone(),
        ));
        self.context
            .record_step(subject.namespace, key, || StepKind::Issued {
                trace_id: subject.trace_id(),
                at: coordinator,
                version,
            });
    }
}

/// Returns the value's TTL, measured from when the write is accepted, or `None` if it never
/// expires. A TTL on the request overrides the client group's distribution.
fn value_ttl(case: &Case, write: &RunningReplicaOp, value: NewValue) -> Option<Duration> {
    if let Some(ttl) = write.tags.as_ref().and_then(|tags| tags.ttls.value) {
        return Some(ttl);
    }

    let ttls = case.client_groups[value.writer].expires.as_ref()?;
    Some(ttls.sample_once(StreamLabel::Expiry.stream(write.rng_stream)))
}
