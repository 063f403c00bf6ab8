//! Commits of writes. From its commit on, a read that misses a write is stale.

use edgelag_base::Time;
use edgelag_model::replication::Exchange;

use crate::World;
use crate::event::ExchangeId;
use crate::group::NamespaceState;
use crate::oracle::UpdateConflict;
use crate::replica::exchange::RunningExchange;
use crate::requests::CommittedWrite;
use crate::trace::StepKind;

impl World<'_> {
    /// Commits a write now, and starts all that follows a commit: purges, observers, and changes
    /// for other namespaces.
    pub(super) fn commit(&mut self, id: ExchangeId) {
        let now = self.context.now();
        let running = &self.exchanges[id];
        let subject = running.subject();
        let namespace = running.namespace;
        let from = running.from;
        let version = running.exchange.version;
        let write = CommittedWrite {
            at: now,
            key: subject.key,
            coordinator: running.exchange.coordinator,
            rng_stream: subject.rng_stream,
        };

        let state = &mut self.namespaces[namespace];
        let is_measured = now >= self.context.trial.case.warmup;
        let weight = self.context.trial.weight(namespace, subject.key, now);
        let conflict = state.record_commit(running, now, is_measured, weight);
        if is_measured {
            state.count_commit(running, conflict.as_ref(), weight);
        }
        state.free_old_versions(subject.key, now);
        state.send_purges(&mut self.context, write);

        let history = self
            .clients
            .requests
            .history(running.writer, running.rng_stream);
        let record = self
            .recorder
            .as_mut()
            .and_then(|recorder| recorder.committed(history?, now));
        self.context
            .note(namespace, subject.key, || StepKind::Committed { version });

        // A change was announced when it committed in its source.
        if state.received.is_none() {
            self.notify_observers(|observers, world| {
                observers.committed(world, subject, version, from);
            });
            self.announce(namespace, version, write, from, record);
        }
        self.send_changes(namespace, version, write);
    }
}

impl NamespaceState<'_> {
    /// Enters a commit in the record against which reads are judged. Returns how the write
    /// conflicts with updates; `None` if the namespace keeps no account of them.
    fn record_commit(
        &mut self,
        write: &RunningExchange,
        now: Time,
        is_measured: bool,
        weight: u64,
    ) -> Option<UpdateConflict> {
        let Exchange { key, version, .. } = write.exchange;

        if self.replicas.merges() {
            let coordinator = write.exchange.coordinator;
            return Some(self.commit_merged(key, version, coordinator, write.put.base, now));
        }

        // The ledger has had a change since its commit in the source.
        if let Some(received) = &mut self.received {
            received.add(key, version, now);
            return None;
        }

        self.ledger().commit(key, version, now);
        let updates = self.updates.as_mut()?;
        Some(updates.commit(key, version, is_measured, weight))
    }

    /// Counts a commit after the warm-up.
    fn count_commit(
        &mut self,
        write: &RunningExchange,
        conflict: Option<&UpdateConflict>,
        weight: u64,
    ) {
        self.tally.commits += weight;
        let Exchange { key, version, .. } = write.exchange;

        if self.clocks.is_some() {
            self.count_outranked(key, version, weight);
        }

        // A change has no client, whose operation would be billed.
        if self.received.is_some() {
            self.count_written_value(key, version.is_absent(), weight);
        }
        if let Some(conflict) = conflict {
            self.tally
                .count_update_conflict(write.from, conflict, weight);
        }
    }
}
