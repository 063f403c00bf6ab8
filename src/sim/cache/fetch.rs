//! Routes a cache's fetches upstream, to the next tier or the replicas, and routes the responses
//! back.
//!
//! Local and edge caches are colocated, so a fetch between them sends no message. A fetch to the
//! upper tier crosses the network.

use std::collections::VecDeque;

use edgelag_base::{Failure, LocationIx};
use edgelag_model::cache::{CacheInput, LookupMode, ReadResponse, Tier};
use edgelag_model::network::Leg;
use edgelag_model::workload::OpKind;

use super::{CacheHandler, Fetch, FetchCause, Lookup};
use crate::context::effect::{Effect, ReplicaRead};
use crate::event::priority;
use crate::event::{CacheEvent, CacheId, FetchId, Requester, Waiter};
use crate::request::message::Endpoints;
use crate::request::{Request, SentValue, upstream_sub_cache};
use crate::trace::Payload;
use crate::trial::streams::StreamLabel;

impl CacheHandler<'_, '_> {
    /// Creates a fetch and, unless it's for a probe, registers it with `cache`. The caller sends
    /// it.
    pub(super) fn start_fetch(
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
            started_at: self.context.now(),
            last_request_at: matches!(cause, FetchCause::Miss(_) | FetchCause::MinVersion(_))
                .then_some(self.context.now()),
            response: None,
            upstream_expiry: None,
            is_abandoned: false,
        });

        if !lookup.is_probe {
            let joinable = is_joinable.then_some(id);
            self.apply(cache, lookup.key, CacheInput::FetchStarted { joinable });
        }
        id
    }

    /// Sends a fetch to the next tier, or straight to the replicas if no upstream tier is
    /// available.
    pub(super) fn send_fetch(&mut self, id: FetchId) {
        let cache = self.shared.fetches[id].cache;
        if cache.tier == Tier::Local && !self.try_enter_service(id) {
            let failure = ReadResponse::failed(Failure::Throttled, self.context.now());
            self.complete_fetch(id, failure);
            return;
        }

        match self.tiers.spec.upstream_tier(cache.tier) {
            None => self.send_to_replicas(id),
            Some(Tier::Upper) => match self
                .context
                .available_upper(cache.namespace, cache.location)
            {
                Some(upper) => self.send_to_upper_tier(id, upper),
                None => self.send_to_replicas(id),
            },
            Some(tier) => self.arrive_at_tier(id, tier),
        }
    }

    /// Counts a local cache's fetch against the daily limits. Returns false if they block it.
    fn try_enter_service(&mut self, id: FetchId) -> bool {
        let Fetch { cache, lookup, .. } = &self.shared.fetches[id];
        if lookup.is_probe {
            !self.context.is_blocked(cache.namespace, OpKind::Read)
        } else {
            self.context.try_charge_daily(cache.namespace, OpKind::Read)
        }
    }

    /// Sends a fetch to the replicas. During a known outage, the fetch fails fast instead of
    /// waiting for the timeout, provided there is a stale-if-error fallback.
    fn send_to_replicas(&mut self, id: FetchId) {
        let read = self.replica_read(id);
        if self
            .groups
            .for_key(read.request.key)
            .is_known_unavailable(self.context, read.request)
            && self.has_fallback(id)
        {
            self.complete_fetch(
                id,
                ReadResponse::failed(Failure::TimedOut, self.context.now()),
            );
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

    /// Returns true if the fetching cache, or a downstream cache whose miss triggered the fetch,
    /// has a stale-if-error fallback.
    fn has_fallback(&self, id: FetchId) -> bool {
        let fetch = &self.shared.fetches[id];
        self.fallback(fetch).is_some()
            || matches!(fetch.initiator(), Some(Waiter::Fetch(downstream)) if self.has_fallback(downstream))
    }

    /// Returns the stale-if-error response that the fetching cache would serve if `fetch` failed
    /// now.
    pub(super) fn fallback(&self, fetch: &Fetch) -> Option<ReadResponse> {
        let cache = self.tiers.get(fetch.cache);
        cache
            .decide(fetch.lookup.key, LookupMode::Any, self.context.now())
            .on_error
    }

    fn send_to_upper_tier(&mut self, id: FetchId, upper: LocationIx) {
        let fetch = &self.shared.fetches[id];
        let tag = fetch.message_tag();
        let endpoints = Endpoints::new(fetch.cache.location, upper);

        let stream = StreamLabel::UpperUp.stream(tag.rng_stream);
        let Ok(delay) = self
            .context
            .message_delay(tag.namespace, Leg::Request, endpoints, stream)
        else {
            self.context.record_lost(tag, endpoints);
            self.schedule_fetch_timeout(id);
            return;
        };

        self.context
            .record_sent(tag, endpoints, delay, Payload::ToUpper);
        self.deliver(
            delay,
            priority::unless_probe(priority::READ_REQUEST, tag.is_probe),
            CacheEvent::AtUpperTier(id),
        );
    }

    pub(super) fn arrive_at_upper_tier(&mut self, id: FetchId) {
        if let Some(faults) = &self.context.faults
            && faults.are_caches_down(self.upper_location(id))
        {
            self.schedule_fetch_timeout(id);
        } else {
            self.arrive_at_tier(id, Tier::Upper);
        }
    }

    fn upper_location(&self, id: FetchId) -> LocationIx {
        let upper = CacheId {
            tier: Tier::Upper,
            ..self.shared.fetches[id].cache
        };
        upper.host(self.tiers.spec)
    }

    fn arrive_at_tier(&mut self, id: FetchId, tier: Tier) {
        let downstream = &self.shared.fetches[id];
        let cache = CacheId {
            tier,
            sub_cache: upstream_sub_cache(self.tiers.spec, tier, downstream.lookup.rng_stream),
            ..downstream.cache
        };
        self.look_up(cache, Waiter::Fetch(id));
    }

    /// Forwards the response that `cache` just fetched to a waiting downstream fetch.
    pub(crate) fn relay(&mut self, cache: CacheId, downstream: FetchId, response: ReadResponse) {
        self.propagate_expiry(cache, downstream);
        self.respond_to_fetch(downstream, response);
    }

    /// Copies the expiry time of the requested entry in `cache` to the `downstream` fetch.
    pub(super) fn propagate_expiry(&mut self, cache: CacheId, downstream: FetchId) {
        let downstream = &mut self.shared.fetches[downstream];
        downstream.upstream_expiry = Some(self.tiers.get(cache).expiry(
            downstream.lookup.key,
            downstream.lookup.name,
            self.context.now(),
        ));
    }

    /// Sends `response` downstream to the cache that issued fetch `id`.
    pub(super) fn respond_to_fetch(&mut self, id: FetchId, response: ReadResponse) {
        let fetch = &self.shared.fetches[id];
        if self.tiers.spec.upstream_tier(fetch.cache.tier) != Some(Tier::Upper) {
            self.complete_fetch(id, response);
            return;
        }

        let tag = fetch.message_tag();
        let endpoints = Endpoints::new(self.upper_location(id), fetch.cache.location);
        let stream = self
            .context
            .trial
            .response_label(
                StreamLabel::UpperDown,
                Leg::Response,
                endpoints.from,
                endpoints.to,
            )
            .stream(tag.rng_stream);

        let mut delivery =
            self.context
                .message_delay(tag.namespace, Leg::Response, endpoints, stream);
        if response.failure.is_none() && !tag.is_probe {
            let value = SentValue::new(tag.namespace, tag.key, response.version);
            delivery = self
                .stations
                .add_transfer(self.context, endpoints, delivery, value);
        }
        let Ok(delay) = delivery else {
            self.context.record_lost(tag, endpoints);
            self.schedule_fetch_timeout(id);
            return;
        };

        self.shared.fetches[id].response = Some(response);
        self.context
            .record_sent(tag, endpoints, delay, Payload::FromUpper(response.version));
        self.deliver(
            delay,
            priority::unless_probe(priority::READ_RESPONSE, tag.is_probe),
            CacheEvent::FromUpperTier(id),
        );
    }

    /// Schedules the timeout for a fetch that will never get a response.
    pub(super) fn schedule_fetch_timeout(&mut self, id: FetchId) {
        let fetch = &self.shared.fetches[id];
        let deadline = fetch.started_at + self.tiers.spec.timeout.unwrap_or_default();
        self.schedule(
            deadline,
            priority::unless_probe(priority::READ_RESPONSE, fetch.lookup.is_probe),
            CacheEvent::FromUpperTier(id),
        );
    }

    pub(super) fn receive_from_upper_tier(&mut self, id: FetchId) {
        let fetch = &self.shared.fetches[id];
        let timeout = ReadResponse::failed(Failure::TimedOut, fetch.started_at);
        self.receive(id, fetch.response.unwrap_or(timeout));
    }
}
