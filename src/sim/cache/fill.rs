//! The end of a fetch: its cache stores the result and passes it to the waiting requests.
//!
//! They share the result if the cache can serve it. If not, as with a TTL of zero, each of them
//! needs a fetch of its own, and the cache sends these one after another.

use edgelag_base::{KeyId, Time};
use edgelag_model::cache::{Action, Change, Demand, Fill, Input, Snapshot, Tier};
use edgelag_model::station::ServiceKind;

use super::{CacheHandler, Fetch, FetchCause};
use crate::effect::{Effect, FetchDelivery};
use crate::event::{CacheEvent, CacheId, FetchId, Waiter};
use crate::oracle::ResponseSource;
use crate::priority;
use crate::server::task::{CacheJob, Task};
use crate::trace::{RequestTrace, StepKind};
use crate::trial::sample::Copies;
use crate::trial::streams::Purpose;

impl CacheHandler<'_, '_> {
    /// The result of a fetch reaches its cache. Storing it may take a server's time.
    pub(crate) fn receive(&mut self, id: FetchId, snapshot: Snapshot) {
        let fetch = &self.shared.fetches[id];
        let cache = fetch.cache;
        let is_stored = !fetch.is_abandoned && !fetch.lookup.is_probe && snapshot.failure.is_none();
        if !is_stored || !self.needs_server(cache) {
            self.complete_fetch(id, snapshot);
            return;
        }

        // The fetches of two tiers can have the same stream, but need different service times.
        let label = ServiceKind::Fill as u16 + 10 * cache.tier as u16;
        let task = Task {
            work: ServiceKind::Fill,
            rng_stream: Purpose::Service.nth(fetch.lookup.rng_stream, label),
            priority: priority::READ_RESPONSE,
            copies: Copies {
                namespace: cache.namespace,
                key: fetch.lookup.key,
                thinning: 1,
            },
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

        let change = if fetch.lookup.is_probe {
            Change::default()
        } else {
            self.fill(id, &fetch, snapshot)
        };
        if snapshot.failure.is_some() {
            self.fail_fetch(&fetch, snapshot);
        } else if change.is_private {
            self.pass_to_first(fetch, snapshot);
        } else {
            self.pass_to_all(&fetch, snapshot);
        }
    }

    /// Hands the result of a fetch to its cache.
    #[inline]
    fn fill(&mut self, id: FetchId, fetch: &Fetch, snapshot: Snapshot) -> Change {
        let cache = fetch.cache;
        let key = fetch.lookup.key;
        let now = self.context.now();

        let fill = Fill {
            fetch: Some(id),
            snapshot,
            missing: fetch.lookup.name.filter(|name| {
                snapshot.failure.is_none() && !self.group.sees(key, snapshot.version, name.version)
            }),
            is_awaited: fetch.waiters().any(|waiter| !self.is_probe(waiter)),
            ttl: self
                .tiers
                .client_ttl(cache.tier, key, snapshot.version, fetch.lookup.ttl),
            upstream_expiry: fetch.upstream_expiry,
            warm_start: self.context.trial.warm_start(cache, key, now),
        };
        let before = self.tiers.get(cache).decide(key, Demand::Any, now);
        let change = self.apply(cache, key, Input::Fetched(fill));

        let delivered = match snapshot.failure {
            None => Some(snapshot),
            Some(_) => before.on_error,
        };
        let until = if change.is_private && fetch.initiator().is_some() {
            Some(fetch.started)
        } else if before.action == Action::Join(id) {
            Some(now)
        } else {
            fetch.last_request
        };
        if let (Some(Snapshot { version, .. }), Some(until)) = (delivered, until) {
            self.effects.emit(Effect::FetchDelivered(FetchDelivery {
                cache,
                key,
                version,
                until,
            }));
        }

        if snapshot.failure.is_none() {
            self.count_local_refresh(fetch);
            self.note_stored(cache, key, snapshot, Some(fetch.subject().trace_id()));
        }
        change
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
            missing: None,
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
        let mut oldest = fetch.lookup.name.map(|name| name.version);
        if let FetchCause::MinVersion(op) = fetch.cause {
            oldest = oldest.max(self.operations.required_version(self.operations.get(op)));
        }
        let fallback = self
            .fallback(fetch)
            .filter(|expired| Some(expired.version) >= oldest);
        let Some(expired) = fallback else {
            self.pass_to_all(fetch, failure);
            return;
        };

        let subject = fetch.subject();
        self.context
            .note_request(subject, || StepKind::StaleIfError {
                trace_id: subject.trace_id(),
                tier: fetch.cache.tier,
            });

        let source = ResponseSource::StaleIfError;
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

    /// Passes a result that cannot be shared to the earliest request. The next one gets a new
    /// fetch.
    fn pass_to_first(&mut self, mut fetch: Fetch, snapshot: Snapshot) {
        let mut queued = std::mem::take(&mut fetch.queued);
        queued.extend(&fetch.joined);

        let first = fetch.initiator().or_else(|| {
            let position = queued.iter().position(|&waiter| !self.is_probe(waiter))?;
            queued.remove(position)
        });
        if let Some(first) = first {
            self.pass_on(fetch.cache, first, snapshot, source_for(&fetch, first));
        }

        while let Some(waiter) = queued.pop_front() {
            // An upper cache counts each fetch at the location whose request causes it.
            let mut cache = fetch.cache;
            if let Waiter::Fetch(front) = waiter {
                cache.location = self.shared.fetches[front].cache.location;
            }

            let lookup = self.lookup_of(waiter);
            let next = self.begin_fetch(cache, lookup, FetchCause::Miss(waiter), true);
            let priority = priority::unless_probe(priority::READ_REQUEST, lookup.is_probe);
            self.schedule(self.context.now(), priority, CacheEvent::FetchBegins(next));

            // A probe waits for its turn, but holds up nobody.
            if !lookup.is_probe {
                self.shared.fetches[next].queued = queued;
                return;
            }
        }
    }

    #[inline]
    fn pass_on(
        &mut self,
        cache: CacheId,
        waiter: Waiter,
        snapshot: Snapshot,
        source: ResponseSource,
    ) {
        if let Waiter::Fetch(front) = waiter {
            self.effects.emit(Effect::Relay(cache, front, snapshot));
        } else {
            self.respond(waiter, snapshot, source);
        }
    }

    /// Counts a successful refresh of a local cache. Misses count with their reads, and polls when
    /// they are sent.
    #[inline]
    fn count_local_refresh(&mut self, fetch: &Fetch) {
        let Fetch { cache, lookup, .. } = fetch;
        if cache.tier == Tier::Local && fetch.cause == FetchCause::Refresh && lookup.is_measured {
            let weight = self.context.weight_now(cache.namespace, lookup.key);
            self.meter
                .tally
                .record(self.context.now(), |tally| tally.local_fetches += weight);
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
        let now = self.context.now();
        self.context.note(cache.namespace, key, || {
            let stored = Snapshot {
                kept_by: None,
                ..snapshot
            };
            let holder = self.tiers.get(cache);
            let missing = holder.missing_names(key, now).map(|(_, entry)| entry);
            let entry = missing
                .chain(holder.entry(key))
                .find(|entry| entry.snapshot == stored);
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

fn source_for(fetch: &Fetch, waiter: Waiter) -> ResponseSource {
    if fetch.initiator() == Some(waiter) {
        ResponseSource::Fetched
    } else {
        ResponseSource::Coalesced
    }
}
