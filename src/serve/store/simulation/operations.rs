//! Runs external gets, puts, and deletes through the simulation, from admission to response.

use std::sync::Arc;

use edgelag_base::{Failure, KeyId, NamespaceIx, Time};
use edgelag_cli::failure::CliError;
use edgelag_model::workload::OpKind;
use edgelag_sim::{ExternalOperation, Holder, Record};

use super::{Batch, InFlightOp, MIN_POLL_INTERVAL, PendingValue, Simulation};
use crate::clock::ClockMode;
use crate::scenario::EntryPoint;
use crate::store::client::{Action, CompletedOp, Operation, Reply};
use crate::store::error::StoreError;
use crate::store::log::{Freshness, LogEntry};
use crate::store::values::{Content, KeyName};

/// Number of recent writes to keep per key for finding its newest committed version. Older writes
/// are assumed to be overwritten.
const MAX_RECENT_WRITES: usize = 1_000;

/// An operation that has passed admission control.
struct AdmittedOp {
    operation: Operation,
    /// The value to store, if the operation is a put.
    content: Option<Content>,
}

impl Simulation<'_> {
    /// Starts a batch of operations. Under a manual clock, also advances time until they complete.
    pub(super) fn start_batch(
        &mut self,
        entry_point: EntryPoint,
        operations: Vec<Operation>,
        reply: Reply<Vec<CompletedOp>>,
    ) -> Result<(), CliError> {
        if reply.is_canceled() {
            return Ok(());
        }
        let admitted = match self.admit(&entry_point, operations) {
            Ok(admitted) => admitted,
            Err(error) => {
                reply.send(Err(error));
                return Ok(());
            }
        };

        let mut batch = Batch {
            entry_point,
            operations: Vec::new(),
            reply,
        };
        for operation in admitted {
            batch
                .operations
                .push(self.start_operation(&batch.entry_point, operation));
        }

        if self.clock.mode() == ClockMode::Manual {
            for operation in &batch.operations {
                self.finish_operation(operation.record, &batch)?;
                let record = *self.live.record(operation.record);
                if record.staleness().is_some() {
                    self.advance_if_manual(record.started_at + MIN_POLL_INTERVAL)?;
                }
            }
        }
        self.in_progress.push(batch);
        Ok(())
    }

    /// Admits or rejects the batch as a whole.
    ///
    /// A rejected request must not allocate key IDs. It never appears in the recording, so
    /// allocating would make the session's IDs diverge from the replay's.
    fn admit(
        &self,
        entry_point: &EntryPoint,
        operations: Vec<Operation>,
    ) -> Result<Vec<AdmittedOp>, StoreError> {
        if self.live.now() >= self.duration() {
            return Err(StoreError::BeyondEnd);
        }
        self.memory.check()?;
        self.check_capacity(entry_point, &operations)?;

        let names = operations
            .iter()
            .map(|operation| KeyName::new(entry_point, &operation.key));
        self.values[entry_point.namespace].check_room(&names.collect())?;

        let mut admitted = Vec::new();
        for operation in operations {
            let content = match &operation.action {
                Action::Put(value) => Some(Content::new(value, &self.value_quota)?),
                Action::Get { .. } | Action::Delete => None,
            };
            admitted.push(AdmittedOp { operation, content });
        }
        Ok(admitted)
    }

    fn start_operation(&mut self, entry_point: &EntryPoint, admitted: AdmittedOp) -> InFlightOp {
        let AdmittedOp { operation, content } = admitted;
        let (action, kind, ttl, expires) = match &operation.action {
            Action::Get { cache_ttl } => ("get", OpKind::Read, *cache_ttl, None),
            Action::Put(value) => ("put", OpKind::Write, None, value.ttl),
            Action::Delete => ("delete", OpKind::Delete, None, None),
        };

        let name = KeyName::new(entry_point, &operation.key);
        let key = self.values[entry_point.namespace].number(name, self.live.now(), ttl);
        self.recorder.name(entry_point, &operation.key, key);

        let (_, holder) = self
            .live
            .peek_read(entry_point.namespace, entry_point.location, key);
        let record = self.live.start(ExternalOperation {
            client_group: self.scenario.external_groups[entry_point.namespace],
            location: entry_point.location,
            key,
            kind,
            ttl,
            expires,
        });

        if let Some(content) = content {
            self.pending_values.push(PendingValue {
                record,
                content: Arc::new(content),
            });
        }
        if kind != OpKind::Read {
            let writes = self
                .recent_writes
                .entry((entry_point.namespace, key))
                .or_default();
            writes.truncate(MAX_RECENT_WRITES - 1);
            writes.push_front(record);
        }
        InFlightOp {
            record,
            key: operation.key,
            action,
            is_hit: holder != Holder::Replica,
        }
    }

    /// Stores each pending value that now has a version. This can't wait for the put to complete,
    /// because other clients may read the value before the writer gets its response.
    pub(super) fn store_versioned_values(&mut self) {
        self.pending_values.retain(|value| {
            let record = self.live.record(value.record);
            if record.version().number() > 0 {
                let content = Arc::clone(&value.content);
                self.values[record.namespace].store(record.key, record.version(), content);
                return false;
            }
            // A write that timed out may still take effect, so keep its value.
            matches!(
                record.failure(),
                None | Some(Failure::TimedOut | Failure::Unavailable)
            )
        });
    }

    pub(super) fn is_complete(&self, record: usize) -> bool {
        !self.live.record(record).is_pending()
    }

    /// Replies to every batch whose operations have all completed.
    pub(super) fn reply_to_completed_batches(&mut self) -> Result<(), CliError> {
        for batch in std::mem::take(&mut self.in_progress) {
            if !batch
                .operations
                .iter()
                .all(|operation| self.is_complete(operation.record))
            {
                self.in_progress.push(batch);
                continue;
            }

            let mut results = Vec::new();
            for operation in batch.operations {
                results.push(self.complete(&batch.entry_point, operation)?);
            }
            batch.reply.send(Ok(results));
        }
        Ok(())
    }

    /// Logs a completed operation and returns its result.
    fn complete(
        &mut self,
        entry_point: &EntryPoint,
        operation: InFlightOp,
    ) -> Result<CompletedOp, CliError> {
        let record = *self.live.record(operation.record);
        let content = if record.kind == OpKind::Read && record.failure().is_none() {
            self.values[record.namespace]
                .get(record.key, record.version())
                .cloned()
        } else {
            None
        };

        let entry = self.log.append(LogEntry {
            id: 0,
            session: String::new(),
            begun: record.started_at,
            at: record.started_at.as_secs_f64(),
            operation: operation.action,
            location: self.scenario.location_name(record.location).to_owned(),
            namespace: entry_point.name.clone(),
            key: operation.key,
            latency_ms: record.ended_at().since(record.started_at).as_nanos() as f64 / 1e6,
            failure: record.failure().map(Failure::name),
            version: record.version().number(),
            freshness: self.freshness(&record, content.is_some()),
        })?;
        Ok(CompletedOp {
            entry,
            failure: record.failure(),
            content,
            is_hit: operation.is_hit,
        })
    }

    /// Reports whether a get was stale, by how much, and why. Returns `None` for writes and failed
    /// gets.
    fn freshness(&self, record: &Record, found: bool) -> Option<Freshness> {
        if record.is_write() || record.failure().is_some() {
            return None;
        }

        Some(Freshness {
            found,
            newest: self.newest_committed(record.namespace, record.key, record.started_at),
            stale: record.staleness().is_some(),
            behind: record.versions_behind(),
            overdue: record.stale_by().unwrap_or_default().as_secs_f64(),
            cause: record.cause().map(|cause| cause.name().replace('_', "-")),
        })
    }

    /// Returns the highest version number of `key` committed by time `at`, or 0 if there is none.
    pub(super) fn newest_committed(&self, namespace: NamespaceIx, key: KeyId, at: Time) -> u32 {
        let Some(writes) = self.recent_writes.get(&(namespace, key)) else {
            return 0;
        };

        let mut newest = 0;
        for &write in writes {
            let record = self.live.record(write);
            if let Some(committed_at) = record.committed_at()
                && committed_at <= at
            {
                newest = newest.max(record.version().number());
            }
        }
        newest
    }
}
