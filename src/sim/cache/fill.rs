//! The end of a fetch: its cache stores the result and passes it to the waiting requests.
//!
//! They share the result if the cache can serve it. If not, as with a TTL of zero, each of them needs
//! a fetch of its own, and the cache sends these one after another.

use edgelag_base::{KeyId, Time};
use edgelag_model::cache::{Fill, Input, Snapshot, Tier};
use edgelag_model::site::ServiceKind;

use super::{CacheHandler, Fetch, FetchCause};
use crate::effect::Effect;
use crate::event::{CacheEvent, CacheId, FetchId, Waiter};
use crate::oracle::AnswerSource;
use crate::priority;
use crate::server::station::{CacheJob, Task};
use crate::trace::{RequestTrace, StepKind};
use crate::trial::streams::Purpose;

impl CacheHandler<'_, '_> {
    /// The result of a fetch reaches its cache. Storing it may take a server's time.
    pub(crate) fn receive(&mut self, id: FetchId, snapshot: Snapshot) {
        let fetch = &self.shared.fetches[id];
        let cache = fetch.cache;
        if !self.needs_server(cache) || fetch.is_abandoned || snapshot.failure.is_some() {
            self.complete_fetch(id, snapshot);
            return;
        }

        // The fetches of two tiers can have the same stream, but need different service times.
        let label = ServiceKind::Fill as u16 + 10 * cache.tier as u16;
        let task = Task {
            work: ServiceKind::Fill,
            rng_stream: Purpose::Service.nth(fetch.lookup.rng_stream, label),
            priority: priority::READ_ANSWER,
            copies: self
                .context
                .trial
                .key_weight(cache.namespace, fetch.lookup.key),
        };
        self.submit(cache, task, snapshot, |snapshot| {
            CacheJob::Fill(id, snapshot)
        });
    }

    pub(super) fn complete_fetch(&mut self, id: FetchId, snapshot: Snapshot) {
        let fetch = self.shared.fetches.remove(id);
        if fetch.is_abandoned {
            return;
        }

        let cache = fetch.cache;
        let key = fetch.lookup.key;
        let fill = Fill {
            fetch: Some(id),
            snapshot,
            is_awaited: fetch.waiters().next().is_some(),
            ttl: self
                .tiers
                .client_ttl(cache.tier, key, snapshot.version, fetch.lookup.ttl),
            upstream_expiry: fetch.upstream_expiry,
            warm_start: self
                .context
                .trial
                .warm_start(cache, key, self.context.now()),
        };
        let change = self.apply(cache, key, Input::Fetched(fill));

        let seen = snapshot.failure.and_then(|_| self.fallback(&fetch));
        self.effects
            .emit(Effect::FetchEnded(id, seen.unwrap_or(snapshot)));

        if snapshot.failure.is_some() {
            self.fail_fetch(&fetch, snapshot);
            return;
        }

        self.count_local_refresh(&fetch);
        self.note_stored(cache, key, snapshot, Some(fetch.subject().trace_id()));
        if change.is_private {
            self.pass_to_first(fetch, snapshot);
        } else {
            self.pass_to_all(&fetch, snapshot);
        }
    }

    /// A miss at the current time whose result arrives at `arrives`, for a caller who knows that
    /// nothing else happens to the key in between. Moves the clock there.
    #[inline]
    pub(crate) fn fetch_undisturbed(
        &mut self,
        cache: CacheId,
        key: KeyId,
        snapshot: Snapshot,
        arrives: Time,
    ) {
        self.apply(cache, key, Input::Request);
        self.apply(cache, key, Input::FetchStarted { joinable: None });

        self.context.pending.advance(arrives);
        let fill = Fill {
            fetch: None,
            snapshot,
            is_awaited: true,
            ttl: None,
            upstream_expiry: None,
            warm_start: self.context.trial.warm_start(cache, key, arrives),
        };
        self.apply(cache, key, Input::Fetched(fill));
    }

    /// Gives the waiting requests an expired entry if they can use it, and otherwise the failure.
    #[cold]
    fn fail_fetch(&mut self, fetch: &Fetch, failure: Snapshot) {
        let mut fallback = self.fallback(fetch);
        if let FetchCause::MinVersion(op) = fetch.cause {
            let read = self.operations.get(op);
            let oldest = self
                .operations
                .required_version(read)
                .max(self.operations.named_version(read));
            fallback = fallback.filter(|expired| Some(expired.version) >= oldest);
        }
        let Some(expired) = fallback else {
            self.pass_to_all(fetch, failure);
            return;
        };

        let subject = fetch.subject();
        self.context
            .note(subject.namespace, subject.key, || StepKind::StaleIfError {
                trace_id: subject.trace_id(),
                tier: fetch.cache.tier,
            });

        let source = AnswerSource::StaleIfError;
        let snapshot = self.response_from_entry(fetch.cache, subject.key, expired, source);
        for waiter in fetch.waiters() {
            self.pass_on(fetch.cache, waiter, snapshot, source);
        }
    }

    fn pass_to_all(&mut self, fetch: &Fetch, snapshot: Snapshot) {
        for waiter in fetch.waiters() {
            self.pass_on(fetch.cache, waiter, snapshot, source_for(fetch, waiter));
        }
    }

    /// Passes a result that cannot be shared to the earliest request. The next one gets a new fetch.
    fn pass_to_first(&mut self, mut fetch: Fetch, snapshot: Snapshot) {
        let mut queued = std::mem::take(&mut fetch.queued);
        queued.extend(&fetch.joined);

        if let Some(first) = fetch.initiator().or_else(|| queued.pop_front()) {
            self.pass_on(fetch.cache, first, snapshot, source_for(&fetch, first));
        }

        if let Some(waiter) = queued.pop_front() {
            // An upper cache counts each fetch at the location whose request causes it.
            let mut cache = fetch.cache;
            if let Waiter::Fetch(front) = waiter {
                cache.location = self.shared.fetches[front].cache.location;
            }

            let next = self.begin_fetch(
                cache,
                self.lookup_of(waiter),
                FetchCause::Miss(waiter),
                true,
            );
            self.shared.fetches[next].queued = queued;
            self.schedule(
                self.context.now(),
                priority::READ_REQUEST,
                CacheEvent::FetchBegins(next),
            );
        }
    }

    #[inline]
    fn pass_on(
        &mut self,
        cache: CacheId,
        waiter: Waiter,
        snapshot: Snapshot,
        source: AnswerSource,
    ) {
        self.effects.emit(match waiter {
            Waiter::Read(op) => Effect::Respond(op, snapshot, source),
            Waiter::Fetch(front) => Effect::Relay(cache, front, snapshot),
        });
    }

    /// Counts a successful refresh of a local cache. Misses count with their reads, and polls when
    /// they are sent.
    #[inline]
    fn count_local_refresh(&mut self, fetch: &Fetch) {
        let Fetch { cache, lookup, .. } = fetch;
        if cache.tier == Tier::Local && fetch.cause == FetchCause::Refresh && lookup.is_measured {
            self.meter.tally.local_fetches += self.context.weight_now(cache.namespace, lookup.key);
        }
    }

    /// Traces a value that a fetch or a write has brought to a cache, which may not have stored it.
    #[inline]
    pub(super) fn note_stored(
        &mut self,
        cache: CacheId,
        key: KeyId,
        snapshot: Snapshot,
        fetch: Option<RequestTrace>,
    ) {
        self.context.note(cache.namespace, key, || {
            let stored = Snapshot {
                kept_by: None,
                ..snapshot
            };
            let entry = self
                .tiers
                .get(cache)
                .entry(key)
                .filter(|entry| entry.snapshot == stored);
            StepKind::Filled {
                trace_id: fetch,
                tier: cache.tier,
                at: cache.host(self.tiers.spec),
                sub: cache.sub_cache,
                snapshot,
                expires: entry.map(|entry| entry.expires),
            }
        });
    }
}

fn source_for(fetch: &Fetch, waiter: Waiter) -> AnswerSource {
    if fetch.initiator() == Some(waiter) {
        AnswerSource::Fetched
    } else {
        AnswerSource::Coalesced
    }
}
