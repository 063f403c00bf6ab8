//! Local caches, each in the memory of a process. A read passes the cache of its process on the way
//! to the edge cache and back. Both are at the same location: no message, queue or fetch lies
//! between them.

use crate::World;
use crate::namespace::caches::LocalValue;
use crate::requests::{Operation, Phase, local_sub_cache};
use crate::trace::{RequestTrace, StepKind};
use edgelag_core::model::cache::Snapshot;
use edgelag_core::model::workload::OpKind;
use edgelag_core::observe::TierOutcome;
use edgelag_core::truth::AnswerSource;

impl World<'_> {
    /// A read reaches a process at its location. The local cache answers it or passes it on to the
    /// edge cache.
    pub(crate) fn read_at_process(&mut self, operation: Operation) {
        match self.look_up_locally(&operation) {
            Some(LocalValue {
                snapshot,
                staleness,
            }) => {
                self.answer(
                    Operation {
                        source: AnswerSource::Local(staleness),
                        ..operation
                    },
                    snapshot,
                );
            }
            None => self.read(operation),
        }
    }

    /// The value in the local cache, unless it is older than the session token of the user allows.
    fn look_up_locally(&mut self, operation: &Operation) -> Option<LocalValue> {
        let &Operation {
            namespace,
            location: at,
            key,
            rng_stream,
            client,
            ..
        } = operation;
        let state = &mut self.namespaces[namespace];
        let sub = local_sub_cache(state.spec, self.clients.joint_reads.request_of(rng_stream));
        let (cache, _) = state.local_cache(at, sub)?;
        let case = self.context.trial.case;
        let required = self
            .recorder
            .as_ref()
            .and_then(|recorder| recorder.token_requirement(case, operation));
        let value = cache
            .entry(key, self.context.now())
            .map(|entry| entry.value)
            .filter(|value| {
                required.is_none_or(|required| value.snapshot.version >= required.version)
            });
        if value.is_some() {
            cache.record_use(key);
        }
        if client.measured {
            let outcome = if value.is_some() {
                TierOutcome::Hit
            } else {
                TierOutcome::Miss
            };
            state.tally.location(at).local.count(outcome);
        }
        if value.is_some() {
            let trace_id = RequestTrace::of(rng_stream);
            self.context
                .note(namespace, key, || StepKind::LocalHit { trace_id, at, sub });
        }
        value
    }

    /// Stores the answer to a read in the local cache of the process that handles it.
    #[inline]
    pub(crate) fn store_locally(&mut self, operation: &Operation, snapshot: Snapshot) {
        let is_new =
            !matches!(operation.source, AnswerSource::Local(_)) && snapshot.failure.is_none();
        if self.context.trial.case.namespaces[operation.namespace]
            .local
            .is_some()
            && operation.phase == Phase::Reading
            && operation.client.kind != OpKind::List
            && is_new
        {
            self.replace_local_entry(operation, snapshot);
        }
    }

    fn replace_local_entry(&mut self, operation: &Operation, snapshot: Snapshot) {
        let &Operation {
            namespace,
            location: at,
            key,
            rng_stream,
            source,
            sub: edge_sub,
            ..
        } = operation;
        let now = self.context.now();
        let state = &mut self.namespaces[namespace];
        // The edge cache has stored the result of a fetch at this instant.
        let held_by = match source {
            AnswerSource::Fetched | AnswerSource::Coalesced => AnswerSource::Hit,
            other => other,
        };
        let verdict = state.verdict(key, snapshot.version, now, now);
        let staleness = state.cause(key, held_by, snapshot, verdict);
        let sub = local_sub_cache(state.spec, self.clients.joint_reads.request_of(rng_stream));
        let Some((cache, rules)) = state.local_cache(at, sub) else {
            return;
        };
        let expires = self
            .context
            .trial
            .local_expiry((namespace, at, sub), rules, key, now);
        let evicted = cache.store(
            key,
            LocalValue {
                snapshot,
                staleness,
            },
            expires,
        );
        self.context
            .note(namespace, key, || StepKind::StoredLocally {
                trace_id: RequestTrace::of(rng_stream),
                at,
                sub,
                edge_sub,
                source,
                version: snapshot.version,
                expires,
            });
        for key in [Some(key), evicted].into_iter().flatten() {
            self.serving_changed(namespace, key, |reader| reader == at);
        }
    }
}
