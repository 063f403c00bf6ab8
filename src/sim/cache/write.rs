//! Write-through: an acknowledgment returns through the writer's edge cache and local cache, which
//! can store the value.

use edgelag_base::RngStream;
use edgelag_model::cache::{EntryChange, Input, Snapshot, Tier};

use super::CacheHandler;
use super::tiers::Tiers;
use crate::effect::Effect;
use crate::event::{CacheEvent, CacheId, OpId};
use crate::oracle::ResponseSource;
use crate::priority;
use crate::requests::{Operation, WriteThrough, later_sub_cache};
use crate::trial::Part;
use crate::trial::streams::Purpose;
use crate::write_log::{LoggedEvent, ScheduledEvent};

impl CacheHandler<'_, '_> {
    /// The result of a write returns to its location.
    pub(crate) fn acknowledge(&mut self, op: OpId, snapshot: Snapshot) {
        if snapshot.failure.is_none() {
            let write = self.operations.get(op);
            let draw = Purpose::WriteThrough.of(write.rng_stream);
            self.pass_tier(write, Tier::Edge, draw, snapshot);
            self.pass_tier(write, Tier::Local, Purpose::WriteThrough.of(draw), snapshot);
        }
        self.effects
            .emit(Effect::Respond(op, snapshot, ResponseSource::Fetched));
    }

    /// `draw` decides whether the writer's cache of this tier stores the value.
    #[inline]
    fn pass_tier(&mut self, write: &Operation, tier: Tier, draw: RngStream, snapshot: Snapshot) {
        if !self
            .tiers
            .rules(tier)
            .is_some_and(|rules| rules.writes_through(draw))
        {
            return;
        }

        let spec = self.tiers.spec;
        let sub_cache = if tier == spec.first_tier() {
            write.sub_cache
        } else {
            later_sub_cache(spec, tier, write.rng_stream)
        };
        let write = WriteThrough {
            at: self.context.now(),
            cache: CacheId {
                namespace: write.namespace,
                tier,
                location: write.location,
                sub_cache,
            },
            key: write.key,
            snapshot,
        };

        match self.context.part {
            Part::Writes => self.tiers.log.write_throughs.push(write),
            Part::Everything | Part::Reads => self.write_through(write),
        }
    }

    pub(super) fn write_through(&mut self, write: WriteThrough) {
        let WriteThrough {
            cache,
            key,
            snapshot,
            ..
        } = write;
        let ttl = self
            .tiers
            .client_ttl(cache.tier, key, snapshot.version, None);

        let change = self.apply(cache, key, Input::Written { snapshot, ttl });
        if change.entry == Some(EntryChange::Replaced) {
            self.record_use(cache, key);
        }
        self.note_stored(cache, key, snapshot, None);
    }
}

impl<'a> Tiers<'a> {
    /// Adds an event for each logged write-through at the simulated locations.
    pub(crate) fn schedule_past_writes(
        &mut self,
        writes: &'a [WriteThrough],
        events: &mut Vec<ScheduledEvent>,
    ) {
        self.past_writes = writes;
        for (index, write) in (0..).zip(writes) {
            if self.simulates(write.cache.location) {
                events.push(ScheduledEvent {
                    namespace: self.index,
                    key: write.key,
                    at: write.at,
                    priority: priority::WRITE,
                    event: LoggedEvent::Cache(CacheEvent::WriteThrough(index)),
                });
            }
        }
    }
}
