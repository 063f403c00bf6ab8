//! Write-through caching. A write's acknowledgment passes back through the writer's edge and local
//! caches, and each may store the new value.

use edgelag_base::RngStream;
use edgelag_model::cache::{CacheInput, EntryChange, ReadResponse, Tier};

use super::CacheHandler;
use super::tiers::Tiers;
use crate::context::effect::Effect;
use crate::event::priority;
use crate::event::{CacheEvent, CacheId, OpId};
use crate::group::write_log::{LoggedEvent, ScheduledEvent};
use crate::oracle::ResponseSource;
use crate::request::{Operation, WriteThrough, upstream_sub_cache};
use crate::trial::OpScope;
use crate::trial::streams::StreamLabel;

impl CacheHandler<'_, '_> {
    /// Handles a write's response at the writer's location: writes through on success, then
    /// responds to the client.
    pub(crate) fn acknowledge(&mut self, op: OpId, response: ReadResponse) {
        if response.failure.is_none() {
            let write = self.operations.get(op);
            let rng_stream = StreamLabel::WriteThrough.stream(write.rng_stream);
            self.maybe_write_through(write, Tier::Edge, rng_stream, response);
            self.maybe_write_through(
                write,
                Tier::Local,
                StreamLabel::WriteThrough.stream(rng_stream),
                response,
            );
        }
        self.effects
            .emit(Effect::Respond(op, response, ResponseSource::Fetched));
    }

    /// Writes through to the writer's `tier` cache if the tier's rules call for it. That decision
    /// may be random, in which case it draws from `rng_stream`. When writes and reads run in
    /// separate passes, the write pass only logs the write-through, and the read pass replays it.
    #[inline]
    fn maybe_write_through(
        &mut self,
        write: &Operation,
        tier: Tier,
        rng_stream: RngStream,
        response: ReadResponse,
    ) {
        if !self
            .tiers
            .rules(tier)
            .is_some_and(|rules| rules.writes_through(rng_stream))
        {
            return;
        }

        let spec = self.tiers.spec;
        let sub_cache = if tier == spec.first_tier() {
            write.sub_cache
        } else {
            upstream_sub_cache(spec, tier, write.rng_stream)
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
            read_response: response,
        };

        match self.context.scope {
            OpScope::Writes => self.tiers.log.write_throughs.push(write),
            OpScope::Everything | OpScope::Reads => self.write_through(write),
        }
    }

    pub(super) fn write_through(&mut self, write: WriteThrough) {
        let WriteThrough {
            cache,
            key,
            read_response: response,
            ..
        } = write;
        let ttl = self
            .tiers
            .client_ttl(cache.tier, key, response.version, None);

        let change = self.apply(cache, key, CacheInput::Written { response, ttl });
        if change.entry == Some(EntryChange::Replaced) {
            self.record_use(cache, key);
        }
        self.trace_fill(cache, key, response, None);
    }
}

impl<'a> Tiers<'a> {
    /// Appends a replay event to `events` for each logged write-through at a currently simulated
    /// location.
    pub(crate) fn schedule_logged_writes(
        &mut self,
        writes: &'a [WriteThrough],
        events: &mut Vec<ScheduledEvent>,
    ) {
        self.logged_writes = writes;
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
