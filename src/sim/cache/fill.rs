//! Completes fetches: fills the cache and responds to the waiting requests.
//!
//! Coalesced requests share a response only if it's cacheable. Otherwise (with a zero TTL, say),
//! each waiter needs its own fetch, and the cache sends them serially. This causes head-of-line
//! blocking: with three waiters and 50 ms fetches, the last one waits 150 ms.

use edgelag_base::{KeyId, Time};
use edgelag_model::cache::{
    CacheAction, CacheChange, CacheInput, Fill, LookupMode, ReadResponse, Tier,
};
use edgelag_model::station::ServiceKind;

use super::{CacheHandler, Fetch, FetchCause};
use crate::context::effect::{Effect, FetchDelivery};
use crate::event::priority;
use crate::event::{CacheEvent, CacheId, FetchId, Waiter};
use crate::oracle::ResponseSource;
use crate::server::task::{CacheJob, Task};
use crate::trace::{StepKind, TraceId};
use crate::trial::sample::SampleWeightKey;
use crate::trial::streams::StreamLabel;

impl CacheHandler<'_, '_> {
    /// Handles a fetch response arriving at its cache. The fill may have to queue for a server.
    pub(crate) fn receive(&mut self, id: FetchId, response: ReadResponse) {
        let fetch = &self.shared.fetches[id];
        let cache = fetch.cache;
        let should_store =
            !fetch.is_abandoned && !fetch.lookup.is_probe && response.failure.is_none();
        if !should_store || !self.needs_server(cache) {
            self.complete_fetch(id, response);
            return;
        }

        // Fetches in different tiers can share an RNG stream. Mix in the tier to keep their service
        // times independent.
        let label = ServiceKind::Fill as u16 + 10 * cache.tier as u16;
        let task = Task {
            work: ServiceKind::Fill,
            rng_stream: StreamLabel::Service.nth(fetch.lookup.rng_stream, label),
            priority: priority::READ_RESPONSE,
            weight_key: SampleWeightKey {
                namespace: cache.namespace,
                key: fetch.lookup.key,
                thinning: 1,
            },
        };
        self.submit(cache, task, response, |response| {
            CacheJob::Fill(id, response)
        });
    }

    pub(super) fn complete_fetch(&mut self, id: FetchId, response: ReadResponse) {
        let fetch = self.shared.fetches.remove(id);
        if fetch.is_abandoned {
            return;
        }

        let change = if fetch.lookup.is_probe {
            CacheChange::default()
        } else {
            self.fill(id, &fetch, response)
        };
        if response.failure.is_some() {
            self.fail_fetch(&fetch, response);
        } else if change.is_private {
            self.respond_to_first(fetch, response);
        } else {
            self.respond_to_all(&fetch, response);
        }
    }

    /// Applies a fetch response to the fetching cache and returns the resulting change.
    #[inline]
    fn fill(&mut self, id: FetchId, fetch: &Fetch, response: ReadResponse) -> CacheChange {
        let cache = fetch.cache;
        let key = fetch.lookup.key;
        let now = self.context.now();

        let fill = Fill {
            fetch: Some(id),
            response,
            missing_name: fetch.lookup.name.filter(|name| {
                response.failure.is_none()
                    && !self
                        .groups
                        .for_key(key)
                        .sees(key, response.version, name.version)
            }),
            has_waiters: fetch.waiters().any(|waiter| !self.is_probe(waiter)),
            ttl: self
                .tiers
                .client_ttl(cache.tier, key, response.version, fetch.lookup.ttl),
            upstream_expiry: fetch.upstream_expiry,
            warm_start: self.context.trial.warm_start(cache, key, now),
        };
        let prior_decision = self.tiers.get(cache).decide(key, LookupMode::Any, now);
        let change = self.apply(cache, key, CacheInput::Fetched(fill));

        let delivered = match response.failure {
            None => Some(response),
            Some(_) => prior_decision.on_error,
        };
        let until = if change.is_private && fetch.initiator().is_some() {
            Some(fetch.started_at)
        } else if prior_decision.action == CacheAction::Join(id) {
            Some(now)
        } else {
            fetch.last_request_at
        };
        if let (Some(ReadResponse { version, .. }), Some(until)) = (delivered, until) {
            self.effects.emit(Effect::FetchDelivered(FetchDelivery {
                cache,
                key,
                version,
                until,
            }));
        }

        if response.failure.is_none() {
            self.count_local_refresh(fetch);
            self.trace_fill(cache, key, response, Some(fetch.message_tag().trace_id()));
        }
        change
    }

    /// Simulates a whole miss in one step, starting now and advancing the clock to the fill at
    /// `arrives_at`. The caller must guarantee that nothing else touches `key` in between.
    #[inline]
    pub(crate) fn fetch_uncontended(
        &mut self,
        cache: CacheId,
        key: KeyId,
        response: ReadResponse,
        arrives_at: Time,
    ) {
        self.apply(cache, key, CacheInput::Request);
        self.apply(cache, key, CacheInput::FetchStarted { joinable: None });

        self.context.pending.advance(arrives_at);
        let fill = Fill {
            fetch: None,
            response,
            missing_name: None,
            has_waiters: true,
            ttl: None,
            upstream_expiry: None,
            warm_start: self.context.trial.warm_start(cache, key, arrives_at),
        };
        self.apply(cache, key, CacheInput::Fetched(fill));
    }

    /// Responds to a failed fetch's waiters with the stale-if-error entry, if one exists and
    /// satisfies any version requirement. Otherwise, propagates `failure`.
    #[cold]
    fn fail_fetch(&mut self, fetch: &Fetch, failure: ReadResponse) {
        let mut min_version = fetch.lookup.name.map(|name| name.version);
        if let FetchCause::MinVersion(op) = fetch.cause {
            min_version =
                min_version.max(self.operations.required_version(self.operations.get(op)));
        }
        let fallback = self
            .fallback(fetch)
            .filter(|entry| Some(entry.version) >= min_version);
        let Some(stale_entry) = fallback else {
            self.respond_to_all(fetch, failure);
            return;
        };

        let tag = fetch.message_tag();
        self.context
            .record_request_step(tag, || StepKind::StaleIfError {
                trace_id: tag.trace_id(),
                tier: fetch.cache.tier,
            });

        let source = ResponseSource::StaleIfError;
        let response = self.response_from_entry(fetch.cache, tag.key, stale_entry, source);
        for waiter in fetch.waiters() {
            self.respond_or_relay(fetch.cache, waiter, response, source);
        }
    }

    fn respond_to_all(&mut self, fetch: &Fetch, response: ReadResponse) {
        for waiter in fetch.waiters() {
            self.respond_or_relay(fetch.cache, waiter, response, source_for(fetch, waiter));
        }
    }

    /// Gives an uncacheable response to the oldest waiter only, then starts a new fetch for the
    /// next in line.
    fn respond_to_first(&mut self, mut fetch: Fetch, response: ReadResponse) {
        let mut queued = std::mem::take(&mut fetch.queued);
        queued.extend(&fetch.joined);

        let first = fetch.initiator().or_else(|| {
            let position = queued.iter().position(|&waiter| !self.is_probe(waiter))?;
            queued.remove(position)
        });
        if let Some(first) = first {
            self.respond_or_relay(fetch.cache, first, response, source_for(&fetch, first));
        }

        while let Some(waiter) = queued.pop_front() {
            // The upper tier attributes each fetch to the requesting location.
            let mut cache = fetch.cache;
            if let Waiter::Fetch(downstream) = waiter {
                cache.location = self.shared.fetches[downstream].cache.location;
            }

            let lookup = self.lookup_for(waiter);
            let next = self.start_fetch(cache, lookup, FetchCause::Miss(waiter), true);
            let priority = priority::unless_probe(priority::READ_REQUEST, lookup.is_probe);
            self.schedule(self.context.now(), priority, CacheEvent::FetchStarts(next));

            // A probe waits its turn but must not block the requests behind it.
            if !lookup.is_probe {
                self.shared.fetches[next].queued = queued;
                return;
            }
        }
    }

    #[inline]
    fn respond_or_relay(
        &mut self,
        cache: CacheId,
        waiter: Waiter,
        response: ReadResponse,
        source: ResponseSource,
    ) {
        if let Waiter::Fetch(downstream) = waiter {
            self.effects
                .emit(Effect::Relay(cache, downstream, response));
        } else {
            self.respond(waiter, response, source);
        }
    }

    /// Counts a successful fetch if it was a local cache's background refresh. Other fetches are
    /// counted elsewhere: misses along with the read that caused them, and polls at send time.
    #[inline]
    fn count_local_refresh(&mut self, fetch: &Fetch) {
        let Fetch { cache, lookup, .. } = fetch;
        if cache.tier == Tier::Local && fetch.cause == FetchCause::Refresh && lookup.is_measured {
            let weight = self.context.weight_now(cache.namespace, lookup.key);
            self.meter.counters.record(self.context.now(), |counters| {
                counters.local_fetches += weight;
            });
        }
    }

    /// Records a trace step for a value that reached `cache` through a fetch or a write-through,
    /// whether or not the cache kept it.
    #[inline]
    pub(super) fn trace_fill(
        &mut self,
        cache: CacheId,
        key: KeyId,
        response: ReadResponse,
        fetch: Option<TraceId>,
    ) {
        let now = self.context.now();
        self.context.record_step(cache.namespace, key, || {
            let stored = ReadResponse {
                kept_by: None,
                ..response
            };
            let state = self.tiers.get(cache);
            let missing = state.missing_names(key, now).map(|(_, entry)| entry);
            let entry = missing
                .chain(state.entry(key))
                .find(|entry| entry.response == stored);
            StepKind::Filled {
                trace_id: fetch,
                tier: cache.tier,
                at: cache.host(self.tiers.spec),
                sub_cache: cache.sub_cache,
                response,
                expires: entry.map(|entry| entry.expires),
            }
        });
    }
}

fn source_for(fetch: &Fetch, waiter: Waiter) -> ResponseSource {
    if fetch.initiator() == Some(waiter) {
        ResponseSource::Fetched
    } else {
        ResponseSource::Coalesced
    }
}
