//! Writes on their way to the replicas. The acknowledgement returns through the writer's edge
//! cache, which can store the value (write-through).

use crate::World;
use crate::event::{OpId, Requester, WriteThroughId};
use crate::requests::{Operation, WriteThrough};
use crate::trial::Part;
use crate::trial::streams::Purpose;
use edgelag_core::model::cache::{Lookup, Snapshot};
use edgelag_core::model::replication::ExchangeKind;

impl World<'_> {
    /// A write reaches its location, which sends it to the coordinator.
    pub(crate) fn write(&mut self, operation: Operation) {
        let requester = Requester::Operation(self.clients.keep(operation));
        self.request(requester, ExchangeKind::Write, operation.request());
    }

    /// The acknowledgement of a write returns to its location. The edge cache may store the value.
    pub(crate) fn acknowledge_write(&mut self, op: OpId, snapshot: Snapshot) {
        let operation = self.clients.take(op);
        let Operation {
            namespace,
            location,
            key,
            sub,
            rng_stream,
            ..
        } = operation;
        let state = &mut self.namespaces[namespace];
        let writes_through = |edge: &edgelag_core::model::cache::TierSpec| {
            edge.write_through
                .occurs(Purpose::WriteThrough.of(rng_stream).bits())
        };
        if snapshot.failure.is_none() && state.spec.edge.as_ref().is_some_and(writes_through) {
            let write = WriteThrough {
                at: self.context.now(),
                namespace,
                location,
                key,
                sub,
                snapshot,
            };
            match self.context.part {
                Part::Writes => state.log.write_throughs.push(write),
                Part::Everything | Part::Reads => self.write_through(write),
            }
        }
        self.answer(operation, snapshot);
    }

    /// Repeats a recorded write-through, if writes were simulated before reads.
    pub(crate) fn replay_write_through(
        &mut self,
        WriteThroughId {
            namespace,
            write_through,
        }: WriteThroughId,
    ) {
        let write = self.namespaces[namespace].write_throughs[write_through as usize];
        self.write_through(write);
    }

    /// Stores the value of a write in the writer's edge cache.
    fn write_through(&mut self, write: WriteThrough) {
        let now = self.context.now();
        let state = &mut self.namespaces[write.namespace];
        if let Some((cache, rules)) = state.edge_cache(write.location, write.sub) {
            let was_live = self.tiers.bounded_caches.is_some()
                && cache.look_up(write.key, now, rules) != Lookup::Miss;
            cache.write_through(write.key, write.snapshot, now, rules);
            if let Some(ttl_overrides) = &self.tiers.ttl_overrides {
                ttl_overrides.apply(
                    (write.namespace, write.key),
                    write.snapshot,
                    None,
                    cache,
                    now,
                    rules,
                );
            }
            if self.tiers.bounded_caches.is_some() {
                self.admit_write_through(&write, was_live);
            }
            self.namespaces[write.namespace].note_write_through(&mut self.context, &write);
            self.serving_changed(write.namespace, write.key, |reader| {
                reader == write.location
            });
        }
    }
}
