//! Writes on their way to the replicas. The acknowledgement returns through the writer's edge
//! cache and local cache, which can store the value (write-through).

use edgelag_base::RngStream;
use edgelag_model::cache::{Lookup, Snapshot, Tier};
use edgelag_model::replication::ExchangeKind;

use crate::World;
use crate::event::{OpId, WriteThroughId};
use crate::requests::{Operation, WriteThrough};
use crate::trace::StepKind;
use crate::trial::Part;
use crate::trial::streams::Purpose;

impl World<'_> {
    /// A write reaches its location, which sends it to the coordinator.
    pub(crate) fn write(&mut self, operation: Operation) {
        self.ask_replicas(&operation, ExchangeKind::Write);
    }

    /// The acknowledgement of a write returns to its location, whose caches may store the value.
    pub(crate) fn acknowledge_write(&mut self, op: OpId, snapshot: Snapshot) {
        let operation = self.clients.take(op);
        if snapshot.failure.is_none() {
            let draw = Purpose::WriteThrough.of(operation.rng_stream);
            self.pass_cache(&operation, Tier::Edge, draw, snapshot);
            self.pass_cache(
                &operation,
                Tier::Local,
                Purpose::WriteThrough.of(draw),
                snapshot,
            );
        }
        self.answer(operation, snapshot);
    }

    /// An acknowledgement passes the writer's cache of a tier. `draw` decides whether that stores
    /// the value.
    #[inline]
    fn pass_cache(&mut self, write: &Operation, tier: Tier, draw: RngStream, snapshot: Snapshot) {
        let state = &mut self.namespaces[write.namespace];
        let rules = state.spec.tier(tier);
        if !rules.is_some_and(|rules| rules.write_through.occurs(draw.bits())) {
            return;
        }

        let write = WriteThrough {
            at: self.context.now(),
            cache: write.cache_id(state.spec, tier),
            key: write.key,
            snapshot,
        };
        match self.context.part {
            Part::Writes => state.log.write_throughs.push(write),
            Part::Everything | Part::Reads => self.write_through(write),
        }
    }

    /// Repeats a recorded write-through, if writes were simulated before reads.
    pub(crate) fn replay_write_through(&mut self, id: WriteThroughId) {
        let write = self.namespaces[id.namespace].write_throughs[id.write_through as usize];
        self.write_through(write);
    }

    /// Stores the value of a write in a cache of the writer.
    fn write_through(&mut self, write: WriteThrough) {
        let now = self.context.now();
        let state = &mut self.namespaces[write.cache.namespace];
        let Some((cache, rules)) = state.cache_mut(write.cache) else {
            return;
        };
        let is_bounded = self.tiers.bounded_caches.is_some();
        let was_live = is_bounded && cache.look_up(write.key, now, rules) != Lookup::Miss;

        cache.write_through(write.key, write.snapshot, now, rules);
        if let Some(ttl_overrides) = &self.tiers.ttl_overrides
            && let Some(ttl) = ttl_overrides.of_write_through(&write)
        {
            cache.store_with_ttl(write.key, write.snapshot, now, rules, ttl);
        }
        if is_bounded {
            self.admit_write_through(&write, was_live);
        }

        if self.context.tracer.is_some() {
            self.note_write_through(&write);
        }
        self.plan_poll(write.cache, write.key);
        self.notify_serving_changed(write.cache, write.key);
    }

    /// Records in the trace that a write has stored its value in a cache.
    #[cold]
    fn note_write_through(&mut self, write: &WriteThrough) {
        let id = write.cache;
        let expires = self.namespaces[id.namespace]
            .cache(id)
            .and_then(|(cache, _)| cache.entry(write.key))
            .map(|entry| entry.expires);

        self.context
            .note(id.namespace, write.key, || StepKind::Filled {
                trace_id: None,
                tier: id.tier,
                at: id.location,
                sub: id.sub_cache,
                snapshot: write.snapshot,
                expires,
            });
    }
}
