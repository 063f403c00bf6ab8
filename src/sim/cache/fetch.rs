//! A fetch on its way to the next tier or the replicas, and back.
//!
//! Local caches and the edge caches behind them share a location, so no message passes between them.
//! The upper tier is reached over the network.

use std::collections::VecDeque;

use edgelag_base::{Failure, LocationIx};
use edgelag_model::cache::{Demand, Input, Snapshot, Tier};
use edgelag_model::network::Leg;

use super::{CacheHandler, Fetch, FetchCause, Lookup};
use crate::effect::{Effect, ReplicaRead};
use crate::event::{CacheEvent, CacheId, FetchId, Requester, Waiter};
use crate::message::Endpoints;
use crate::priority;
use crate::requests::{Request, SentValue, later_sub_cache};
use crate::trace::Payload;
use crate::trial::streams::Purpose;

impl CacheHandler<'_, '_> {
    /// Registers a fetch at its cache, without sending it.
    pub(super) fn begin_fetch(
        &mut self,
        cache: CacheId,
        lookup: Lookup,
        cause: FetchCause,
        is_joinable: bool,
    ) -> FetchId {
        let id = self.shared.fetches.insert(Fetch {
            cache,
            lookup,
            cause,
            joined: Vec::new(),
            queued: VecDeque::new(),
            started: self.context.now(),
            last_request: matches!(cause, FetchCause::Miss(_) | FetchCause::MinVersion(_))
                .then_some(self.context.now()),
            response: None,
            upstream_expiry: None,
            is_abandoned: false,
        });

        if !lookup.is_probe {
            let joinable = is_joinable.then_some(id);
            self.apply(cache, lookup.key, Input::FetchStarted { joinable });
        }
        id
    }

    /// Sends a fetch to the next tier, or to the replicas if none is available.
    pub(super) fn send_fetch(&mut self, id: FetchId) {
        let cache = self.shared.fetches[id].cache;
        match self.tiers.spec.tier_behind(cache.tier) {
            None => self.send_to_replicas(id),
            Some(Tier::Upper) => match self.context.upper_to_ask(cache.namespace, cache.location) {
                Some(upper) => self.send_to_upper_tier(id, upper),
                None => self.send_to_replicas(id),
            },
            Some(tier) => self.reach_tier(id, tier),
        }
    }

    /// During a known outage, a cache with an expired entry to serve doesn't wait for the timeout.
    fn send_to_replicas(&mut self, id: FetchId) {
        let read = self.replica_read(id);
        if self.group.knows_outage(self.context, read.request) && self.has_fallback(id) {
            self.complete_fetch(id, Snapshot::failed(Failure::TimedOut, self.context.now()));
        } else {
            self.effects.emit(Effect::ReadReplicas(read));
        }
    }

    #[inline]
    pub(super) fn replica_read(&self, id: FetchId) -> ReplicaRead {
        let Fetch { cache, lookup, .. } = &self.shared.fetches[id];
        let from = cache.host(self.tiers.spec);
        ReplicaRead {
            requester: Requester::Fetch(id),
            request: Request {
                is_probe: lookup.is_probe,
                ..Request::new(cache.namespace, from, lookup.key, lookup.rng_stream)
            },
            measured_at: lookup.is_measured.then_some(cache.location),
            on_behalf_of: None,
            strong: None,
        }
    }

    /// Whether the cache of a fetch, or one that caused it, has something to serve if it fails.
    fn has_fallback(&self, id: FetchId) -> bool {
        let fetch = &self.shared.fetches[id];
        self.fallback(fetch).is_some()
            || matches!(fetch.initiator(), Some(Waiter::Fetch(front)) if self.has_fallback(front))
    }

    /// What the cache of a fetch serves if the fetch fails now.
    pub(super) fn fallback(&self, fetch: &Fetch) -> Option<Snapshot> {
        let cache = self.tiers.get(fetch.cache);
        cache
            .decide(fetch.lookup.key, Demand::Any, self.context.now())
            .on_error
    }

    fn send_to_upper_tier(&mut self, id: FetchId, upper: LocationIx) {
        let fetch = &self.shared.fetches[id];
        let subject = fetch.subject();
        let ends = Endpoints::new(fetch.cache.location, upper);

        let stream = Purpose::UpperUp.of(subject.rng_stream);
        let Ok(delay) = self
            .context
            .message_delay(subject.namespace, Leg::Request, ends, stream)
        else {
            self.context.note_lost(subject, ends);
            self.await_timeout(id);
            return;
        };

        self.context
            .note_sent(subject, ends, delay, Payload::ToUpper);
        self.deliver(
            delay,
            priority::unless_probe(priority::READ_REQUEST, subject.is_probe),
            CacheEvent::AtUpperTier(id),
        );
    }

    pub(super) fn reach_upper_tier(&mut self, id: FetchId) {
        if let Some(faults) = &self.context.faults
            && faults.are_caches_down(self.upper_location(id))
        {
            self.await_timeout(id);
        } else {
            self.reach_tier(id, Tier::Upper);
        }
    }

    fn upper_location(&self, id: FetchId) -> LocationIx {
        let upper = CacheId {
            tier: Tier::Upper,
            ..self.shared.fetches[id].cache
        };
        upper.host(self.tiers.spec)
    }

    fn reach_tier(&mut self, id: FetchId, tier: Tier) {
        let front = &self.shared.fetches[id];
        let cache = CacheId {
            tier,
            sub_cache: later_sub_cache(self.tiers.spec, tier, front.lookup.rng_stream),
            ..front.cache
        };
        self.look_up(cache, Waiter::Fetch(id));
    }

    /// Passes the result of a cache's own fetch on to a fetch that has waited for it.
    pub(crate) fn relay(&mut self, cache: CacheId, front: FetchId, snapshot: Snapshot) {
        self.announce_expiry(cache, front);
        self.respond_to_fetch(front, snapshot);
    }

    /// Tells a fetch when the entry that serves it expires.
    pub(super) fn announce_expiry(&mut self, cache: CacheId, front: FetchId) {
        let front = &mut self.shared.fetches[front];
        front.upstream_expiry = Some(self.tiers.get(cache).expiry(
            front.lookup.key,
            front.lookup.name,
            self.context.now(),
        ));
    }

    /// Sends a cache's response to the cache in front of it.
    pub(super) fn respond_to_fetch(&mut self, id: FetchId, snapshot: Snapshot) {
        let fetch = &self.shared.fetches[id];
        if self.tiers.spec.tier_behind(fetch.cache.tier) != Some(Tier::Upper) {
            self.complete_fetch(id, snapshot);
            return;
        }

        let subject = fetch.subject();
        let ends = Endpoints::new(self.upper_location(id), fetch.cache.location);
        let stream = self
            .context
            .trial
            .response_purpose(Purpose::UpperDown, Leg::Response, ends.from, ends.to)
            .of(subject.rng_stream);

        let mut sent = self
            .context
            .message_delay(subject.namespace, Leg::Response, ends, stream);
        if snapshot.failure.is_none() && !subject.is_probe {
            let value = SentValue::new(subject.namespace, subject.key, snapshot.version);
            sent = self.stations.add_transfer(self.context, ends, sent, value);
        }
        let Ok(delay) = sent else {
            self.context.note_lost(subject, ends);
            self.await_timeout(id);
            return;
        };

        self.shared.fetches[id].response = Some(snapshot);
        self.context
            .note_sent(subject, ends, delay, Payload::FromUpper(snapshot.version));
        self.deliver(
            delay,
            priority::unless_probe(priority::READ_RESPONSE, subject.is_probe),
            CacheEvent::FromUpperTier(id),
        );
    }

    /// Lets a fetch time out, because the next tier will not respond.
    pub(super) fn await_timeout(&mut self, id: FetchId) {
        let fetch = &self.shared.fetches[id];
        let deadline = fetch.started + self.tiers.spec.timeout.unwrap_or_default();
        self.schedule(
            deadline,
            priority::unless_probe(priority::READ_RESPONSE, fetch.lookup.is_probe),
            CacheEvent::FromUpperTier(id),
        );
    }

    pub(super) fn return_from_upper_tier(&mut self, id: FetchId) {
        let fetch = &self.shared.fetches[id];
        let timed_out = Snapshot::failed(Failure::TimedOut, fetch.started);
        self.receive(id, fetch.response.unwrap_or(timed_out));
    }
}
