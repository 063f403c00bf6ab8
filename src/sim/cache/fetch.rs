//! The way of a fetch from one tier of caches to the next, and of its result back into the cache.
//!
//! Local caches and the edge caches behind them are at the same location, so no message passes
//! between them. The upper tier is reached over the network.

use edgelag_base::{Failure, KeyId, RngStream, Time};
use edgelag_model::cache::{Lookup, Snapshot, Tier};
use edgelag_model::case::CacheGroup;
use edgelag_model::network::Leg;

use crate::counters::TierOutcome;
use crate::event::{CacheId, Event, FetchId, NO_WAITER, OpId};
use crate::group::blame::ServedEntry;
use crate::message::{Endpoints, Subject};
use crate::oracle::AnswerSource;
use crate::requests::{Fetch, SentValue, later_sub_cache};
use crate::trace::{Payload, RequestTrace, StepKind};
use crate::trial::streams::Purpose;
use crate::{World, priority};

/// What the requests that wait for a fetch receive.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum FetchAnswer {
    /// The result of the fetch, which may be a failure.
    Fetched,
    /// An expired entry, because the fetch has failed.
    Expired,
}

/// How a cache handles a request.
#[derive(Clone, Copy)]
pub(crate) enum LookupResult {
    /// It answers from an entry.
    Serve(Snapshot, AnswerSource),
    /// It answers from an entry, and fetches the key in the background.
    ServeAndRefresh(Snapshot, AnswerSource),
    /// The request waits for a fetch in progress.
    Join(FetchId),
    /// The request waits for a new fetch, which later requests may be allowed to join.
    Fetch { is_joinable: bool },
}

impl LookupResult {
    fn outcome(self) -> TierOutcome {
        match self {
            LookupResult::Serve(..) | LookupResult::ServeAndRefresh(..) => TierOutcome::Hit,
            LookupResult::Join(_) => TierOutcome::Coalesced,
            LookupResult::Fetch { .. } => TierOutcome::Miss,
        }
    }
}

/// Decides how a cache handles a request. `current_fetch` returns the fetch of the same key in
/// progress, if any.
pub(crate) fn evaluate_lookup(
    lookup: Lookup,
    current_fetch: impl FnOnce() -> Option<FetchId>,
    coalesce: bool,
) -> LookupResult {
    let (snapshot, source) = match lookup {
        Lookup::Hit(snapshot) => return LookupResult::Serve(snapshot, AnswerSource::Hit),
        Lookup::Miss => {
            return match current_fetch() {
                Some(fetch) if coalesce => LookupResult::Join(fetch),
                _ => LookupResult::Fetch {
                    is_joinable: coalesce,
                },
            };
        }
        Lookup::HitRefresh(snapshot) => (snapshot, AnswerSource::Hit),
        Lookup::Revalidate(snapshot) => (snapshot, AnswerSource::Revalidating),
    };

    // The entry is due for a refresh, and one at a time suffices.
    match current_fetch() {
        Some(_) => LookupResult::Serve(snapshot, source),
        None => LookupResult::ServeAndRefresh(snapshot, source),
    }
}

/// Why a cache begins a fetch.
#[derive(Clone, Copy)]
pub(super) enum FetchCause {
    /// A request waits for the value; see [`Fetch::waiting`].
    Miss { waiting: u32, is_joinable: bool },
    /// An entry is renewed in the background. Its value was read from a replica at this time.
    Refresh { read_at: Time },
}

impl FetchCause {
    /// The random stream of the fetch, if its request has this one.
    fn rng_stream(self, request: RngStream) -> RngStream {
        match self {
            FetchCause::Miss { .. } => request,
            FetchCause::Refresh { .. } => Purpose::Refresh.of(request),
        }
    }

    fn waiting(self) -> u32 {
        match self {
            FetchCause::Miss { waiting, .. } => waiting,
            FetchCause::Refresh { .. } => NO_WAITER,
        }
    }

    fn is_joinable(self) -> bool {
        match self {
            FetchCause::Miss { is_joinable, .. } => is_joinable,
            FetchCause::Refresh { .. } => true,
        }
    }
}

/// From a cache to the next tier.
impl World<'_> {
    /// Registers a fetch at its cache, without sending it. `fetch` has the random stream of the
    /// request that causes it.
    pub(super) fn begin_fetch(&mut self, fetch: Fetch, cause: FetchCause) -> FetchId {
        let id = self.tiers.fetches.insert(Fetch {
            rng_stream: cause.rng_stream(fetch.rng_stream),
            waiting: cause.waiting(),
            ..fetch
        });

        let state = &mut self.namespaces[fetch.namespace];
        if let Some((cache, _)) = state.cache_mut(fetch.cache_id()) {
            cache.begin_fetch(fetch.key, cause.is_joinable().then_some(id));
        }
        id
    }

    /// Registers a fetch at a cache on behalf of the cache in front of it, without sending it.
    /// Whatever its own cause, it counts as a refresh only if the cache in front refreshes.
    pub(super) fn begin_fetch_for(
        &mut self,
        front: FetchId,
        cache: CacheId,
        cause: FetchCause,
    ) -> FetchId {
        let fetch = Fetch {
            tier: cache.tier,
            sub_cache: cache.sub_cache,
            is_forgotten: false,
            next: NO_WAITER,
            ..self.tiers.fetches[front]
        };

        let id = self.begin_fetch(fetch, cause);
        if let Some(ttl_overrides) = &mut self.tiers.ttl_overrides {
            ttl_overrides.pass_on(front, id);
        }
        id
    }

    /// Sends a fetch to the next tier, or to the replicas if there is none.
    pub(crate) fn send_fetch(&mut self, id: FetchId) {
        let fetch = &self.tiers.fetches[id];
        let spec = self.namespaces[fetch.namespace].spec;
        match spec.tier_behind(fetch.tier) {
            None => self.fetch_from_replicas(id),
            Some(Tier::Upper) => self.fetch_from_upper(id),
            Some(tier) => self.fetch_at_tier(id, tier),
        }
    }

    /// Sends a fetch to the upper tier, or to the replicas if no upper cache is available.
    fn fetch_from_upper(&mut self, id: FetchId) {
        let fetch = &mut self.tiers.fetches[id];
        let Some(upper) = self.context.upper_to_ask(fetch.namespace, fetch.location) else {
            self.fetch_from_replicas(id);
            return;
        };
        if self.context.faults.is_some() {
            // The result if no answer arrives. The timeout starts now.
            fetch.snapshot = Snapshot::failed(Failure::TimedOut, self.context.now());
        }

        let subject = Subject::new(fetch.namespace, fetch.key, fetch.rng_stream);
        let ends = Endpoints::new(fetch.location, upper);
        let rng_stream = Purpose::UpperUp.of(fetch.rng_stream);
        let sent = self
            .context
            .message_delay(fetch.namespace, Leg::Request, ends, rng_stream);
        let Ok(delay) = sent else {
            self.context.note_lost(subject, ends);
            self.time_out_fetch(id);
            return;
        };

        self.context
            .note_sent(subject, ends, delay, Payload::ToUpper);
        self.after(delay, priority::READ_REQUEST, Event::FetchAtUpperTier(id));
    }

    /// A fetch reaches the upper tier, which may be down.
    pub(crate) fn fetch_at_upper_tier(&mut self, id: FetchId) {
        let fetch = &self.tiers.fetches[id];
        if let Some(faults) = &self.context.faults
            && let Some(upper) = self.context.upper_location(fetch.namespace, fetch.location)
            && faults.are_caches_down(upper)
        {
            self.time_out_fetch(id);
            return;
        }
        self.fetch_at_tier(id, Tier::Upper);
    }

    /// A fetch reaches a cache of the next tier, which answers it or fetches the key itself.
    fn fetch_at_tier(&mut self, id: FetchId, tier: Tier) {
        let front = self.tiers.fetches[id];
        let spec = self.namespaces[front.namespace].spec;
        let cache = CacheId {
            tier,
            sub_cache: later_sub_cache(spec, tier, front.rng_stream),
            ..front.cache_id()
        };

        let waiting = usize::from(id) as u32;
        match self.look_up_for(&front, cache) {
            LookupResult::Serve(snapshot, source) => {
                let answer = self.relay_entry(cache, front.key, snapshot, source);
                self.note_cap(id, cache);
                self.relay_hit(id, tier, answer);
            }
            LookupResult::ServeAndRefresh(snapshot, source) => {
                let answer = self.relay_entry(cache, front.key, snapshot, source);
                self.note_cap(id, cache);

                let read_at = snapshot.read_at;
                let refresh = self.begin_fetch_for(id, cache, FetchCause::Refresh { read_at });
                self.send_fetch(refresh);
                self.relay_hit(id, tier, answer);
            }
            LookupResult::Join(fetch) => {
                self.note_joined(front.rng_stream, fetch);
                self.tiers.fetches[id].next = self.tiers.fetches[fetch].waiting;
                self.tiers.fetches[fetch].waiting = waiting;
            }
            LookupResult::Fetch { is_joinable } => {
                let cause = FetchCause::Miss {
                    waiting,
                    is_joinable,
                };
                let fetch = self.begin_fetch_for(id, cache, cause);
                self.send_fetch(fetch);
            }
        }
    }

    /// Decides how a cache handles the fetch of the cache in front of it, and counts the request.
    #[inline]
    fn look_up_for(&mut self, front: &Fetch, id: CacheId) -> LookupResult {
        let now = self.context.now();
        let (cache, rules) = self.namespaces[id.namespace]
            .cache_mut(id)
            .expect("a fetch reaches only a tier that exists");

        let mut lookup = cache.look_up(front.key, now, rules);
        if rules.refresh_with_edge && !lookup.is_newer_than(front.newer_than()) {
            lookup = Lookup::Miss;
        }
        cache.record_request(front.key, now, rules);
        let result = evaluate_lookup(lookup, || cache.joinable_fetch(front.key), rules.coalesce);

        if lookup != Lookup::Miss {
            self.record_use(id, front.key);
        }
        if front.is_measured && !front.renews {
            self.count_request(id, front.key, result.outcome());
        }
        result
    }

    /// Counts the request of a cache to the cache behind it.
    #[inline]
    fn count_request(&mut self, cache: CacheId, key: KeyId, outcome: TierOutcome) {
        let weight = self.context.weight_now(cache.namespace, key);
        let tally = self.namespaces[cache.namespace]
            .tally
            .location(cache.location);
        match cache.tier {
            Tier::Upper => tally.upper.count(outcome, weight),
            Tier::Local | Tier::Edge => tally.later_edge.count(outcome, weight),
        }
        if cache.tier == Tier::Edge {
            let is_hit = outcome == TierOutcome::Hit;
            self.namespaces[cache.namespace].count_bounded_edge_lookup(
                cache.location,
                key,
                is_hit,
                weight,
            );
        }
    }
}

/// From the next tier back to the cache.
impl World<'_> {
    /// The snapshot with which a cache answers the cache in front of it from an entry.
    pub(super) fn relay_entry(
        &mut self,
        cache: CacheId,
        key: KeyId,
        snapshot: Snapshot,
        source: AnswerSource,
    ) -> Snapshot {
        let now = self.context.now();
        let entry = ServedEntry {
            cache,
            key,
            snapshot,
            source,
        };

        let mut answer = self.namespaces[cache.namespace].with_blame(entry, now);
        answer.relayed_at = now;
        if cache.tier == Tier::Upper {
            answer.past_ttl = source != AnswerSource::Hit;
        }
        answer
    }

    /// Notes how long the entry lasts with which a cache answers a fetch, if the TTL of the
    /// fetching cache is capped by that. A value that the cache has not stored has no time left.
    #[inline]
    pub(super) fn note_cap(&mut self, id: FetchId, answering: CacheId) {
        let fetch = &self.tiers.fetches[id];
        let state = &self.namespaces[fetch.namespace];
        let rules = state.spec.tier(fetch.tier);
        if !rules.is_some_and(|rules| rules.ttl_capped) {
            return;
        }

        // Later requests may extend a sliding TTL, but the fetching cache does not learn of them.
        let now = self.context.now();
        let ends = state
            .cache(answering)
            .and_then(|(cache, rules)| cache.end_of_entry(fetch.key, now, rules));
        self.tiers.caps.insert(id, ends.unwrap_or(now));
    }

    /// A cache answers the fetch of the cache in front of it.
    pub(crate) fn answer_fetch(&mut self, id: FetchId, snapshot: Snapshot) {
        let fetch = &mut self.tiers.fetches[id];
        let spec = self.namespaces[fetch.namespace].spec;
        if spec.tier_behind(fetch.tier) == Some(Tier::Upper) {
            self.answer_from_upper(id, snapshot);
        } else {
            fetch.snapshot = snapshot;
            self.complete_fetch(id);
        }
    }

    /// Sends the answer of the upper tier over the network.
    fn answer_from_upper(&mut self, id: FetchId, snapshot: Snapshot) {
        let fetch = &mut self.tiers.fetches[id];
        let upper = self
            .context
            .upper_location(fetch.namespace, fetch.location)
            .expect("only a namespace with an upper tier asks it");
        let subject = Subject::new(fetch.namespace, fetch.key, fetch.rng_stream);
        let ends = Endpoints::new(upper, fetch.location);

        let rng_stream = self
            .context
            .trial
            .answer_purpose(Purpose::UpperDown, Leg::Response, upper, fetch.location)
            .of(fetch.rng_stream);
        let mut sent = self
            .context
            .message_delay(fetch.namespace, Leg::Response, ends, rng_stream);
        if snapshot.failure.is_none() {
            let value = SentValue::new(fetch.namespace, fetch.key, snapshot.version);
            sent = self
                .stations
                .add_transfer(&self.context, &self.namespaces, ends, sent, value);
        }
        let Ok(delay) = sent else {
            self.context.note_lost(subject, ends);
            self.time_out_fetch(id);
            return;
        };

        fetch.snapshot = snapshot;
        let payload = Payload::FromUpper(snapshot.version);
        self.context.note_sent(subject, ends, delay, payload);
        self.after(delay, priority::READ_ANSWER, Event::FetchAnswered(id));
    }

    /// Ends a fetch: stores the result and answers the requests that wait for it.
    pub(crate) fn complete_fetch(&mut self, id: FetchId) {
        let fetch = self.tiers.fetches.remove(id);
        let cap = self.tiers.take_cap(id);
        if fetch.is_forgotten {
            return;
        }
        // Observers look at the cache at the end of this instant.
        self.notify_serving_changed(fetch.cache_id(), fetch.key);
        self.count_local_refresh(&fetch);

        let now = self.context.now();
        let required = fetch
            .has_token
            .then(|| self.oldest_from_cache(&self.clients.ops[OpId(fetch.waiting)]))
            .flatten();
        let (cache, rules) = self.namespaces[fetch.namespace]
            .cache_mut(fetch.cache_id())
            .expect("a cache has begun the fetch");
        let is_bounded = self.tiers.bounded_caches.is_some();
        let was_live = is_bounded && cache.look_up(fetch.key, now, rules) != Lookup::Miss;

        // A request that waits uses the entry now. A refresh alone does not keep it alive.
        if fetch.waiting != NO_WAITER {
            cache.record_request(fetch.key, now, rules);
        }
        let is_stored = cache.end_fetch(fetch.key, id, fetch.snapshot, now, rules);
        if is_stored
            && let Some(ttl_overrides) = &self.tiers.ttl_overrides
            && let Some(ttl) = ttl_overrides.of_fetch(id, &fetch)
        {
            cache.store_with_ttl(fetch.key, fetch.snapshot, now, rules, ttl);
        }
        if is_stored && let Some(cap) = cap {
            cache.cap_expiry(fetch.key, cap);
        }
        self.context
            .trial
            .expire_initial_entry(fetch.cache_id(), rules, fetch.key, now, cache);

        if fetch.snapshot.failure.is_some()
            && let Some(expired) = cache.stale_if_error(fetch.key, now, rules)
            && required.is_none_or(|required| expired.version >= required)
        {
            self.serve_stale_if_error(id, fetch, expired);
            return;
        }

        // A value that has expired when it is stored may only answer the request that fetched it.
        let is_private =
            is_stored && rules.coalesce && cache.look_up(fetch.key, now, rules) == Lookup::Miss;
        if is_stored && is_bounded {
            self.admit_fill(&fetch, was_live);
        }
        if is_stored && rules.refresh_every.is_some() {
            self.plan_poll(fetch.cache_id(), fetch.key);
        }
        if self.context.tracer.is_some() && fetch.snapshot.failure.is_none() {
            self.note_fill(&fetch);
        }

        if is_private {
            self.answer_first(id, &fetch);
        } else {
            self.answer_waiters(id, &fetch, FetchAnswer::Fetched);
        }
    }

    /// Counts an answered refresh of a local cache. Misses count with their reads, and polls when
    /// they are sent.
    #[inline]
    fn count_local_refresh(&mut self, fetch: &Fetch) {
        let is_refresh = fetch.tier == Tier::Local && fetch.renews && !fetch.is_poll;
        if is_refresh && fetch.is_measured && fetch.snapshot.failure.is_none() {
            let weight = self.context.weight_now(fetch.namespace, fetch.key);
            self.namespaces[fetch.namespace].tally.local_fetches += weight;
        }
    }

    /// Announces that the locations served by a cache may return another version of a key.
    pub(super) fn notify_serving_changed(&mut self, cache: CacheId, key: KeyId) {
        self.context.entry_changes(cache, key);

        let spec = self.namespaces[cache.namespace].spec;
        let group = CacheGroup::serving(spec, cache.tier, cache.location);
        self.serving_changed(cache.namespace, key, |reader| group.serves(spec, reader));
    }

    /// Records in the trace that the request with this random stream joins a fetch.
    #[inline]
    pub(super) fn note_joined(&mut self, request: RngStream, id: FetchId) {
        let fetch = &self.tiers.fetches[id];
        self.context
            .note(fetch.namespace, fetch.key, || StepKind::Joined {
                trace_id: RequestTrace::of(request),
                fetch: RequestTrace::of(fetch.rng_stream),
                tier: fetch.tier,
            });
    }

    /// Records in the trace that a fetch has brought a value to its cache.
    #[cold]
    fn note_fill(&mut self, fetch: &Fetch) {
        let at = self.context.location_of_cache(fetch);
        let stored = Snapshot {
            kept_by: None,
            ..fetch.snapshot
        };

        // The cache may not have stored the value.
        let expires = self.namespaces[fetch.namespace]
            .cache(fetch.cache_id())
            .and_then(|(cache, _)| cache.entry(fetch.key))
            .filter(|entry| entry.snapshot == stored)
            .map(|entry| entry.expires);

        self.context
            .note(fetch.namespace, fetch.key, || StepKind::Filled {
                trace_id: Some(RequestTrace::of(fetch.rng_stream)),
                tier: fetch.tier,
                at,
                sub: fetch.sub_cache,
                snapshot: fetch.snapshot,
                expires,
            });
    }
}
