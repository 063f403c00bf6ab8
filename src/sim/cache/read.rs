//! The cache read path. Each lookup hits, joins an in-flight fetch (request coalescing), or starts
//! a new fetch.

use edgelag_base::{Failure, KeyId};
use edgelag_model::cache::{CacheAction, CacheInput, Hit, LookupMode, ReadResponse, Tier};
use edgelag_model::station::{ServerRole, ServiceKind};

use super::{CacheHandler, FetchCause, Lookup};
use crate::context::effect::{Effect, ReplicaRead};
use crate::counters::TierOutcome;
use crate::event::priority;
use crate::event::{CacheId, FetchId, OpId, Waiter};
use crate::oracle::ResponseSource;
use crate::server::task::{CacheJob, Job, Submission, Task};
use crate::trace::{StepKind, TraceId};
use crate::trial::sample::SampleWeightKey;
use crate::trial::streams::StreamLabel;

impl CacheHandler<'_, '_> {
    /// Handles a client read arriving at the first cache tier.
    pub(crate) fn read(&mut self, op: OpId) {
        let read = self.operations.get(op);
        let cache = self
            .tiers
            .first(read.location, read.sub_cache)
            .expect("the namespace has caches");
        if read.request_id.is_none() || !self.divert_for_token(op, cache) {
            self.look_up(cache, Waiter::Read(op));
        }
    }

    /// Sends a read straight to the replicas if `cache` can't satisfy its session token. Returns
    /// true if the read was diverted.
    fn divert_for_token(&mut self, op: OpId, cache: CacheId) -> bool {
        let Some(min_version) = self.operations.required_version(self.operations.get(op)) else {
            return false;
        };

        let lookup = self.lookup_for(Waiter::Read(op));
        match self.decide(cache, lookup).hit() {
            Some(hit) if hit.response.version >= min_version => return false,
            // Bypass the entry but keep it, since other sessions can still use it.
            Some(_) => self
                .effects
                .emit(Effect::ReadReplicas(self.operations.replica_read(op))),
            None => {
                self.apply(cache, lookup.key, CacheInput::Request);
                let fetch = self.start_fetch(cache, lookup, FetchCause::MinVersion(op), false);
                self.effects.emit(Effect::ReadReplicas(ReplicaRead {
                    on_behalf_of: Some(op),
                    ..self.replica_read(fetch)
                }));
            }
        }
        true
    }

    /// Builds the cache lookup parameters for `waiter`'s request.
    #[inline(always)]
    pub(super) fn lookup_for(&self, waiter: Waiter) -> Lookup {
        match waiter {
            Waiter::Fetch(downstream) => self.shared.fetches[downstream].lookup,
            Waiter::Probe(id) => {
                let probe = &self.shared.probes[id];
                Lookup {
                    key: probe.key,
                    rng_stream: probe.rng_stream,
                    mode: LookupMode::Any,
                    name: None,
                    is_measured: false,
                    is_probe: true,
                    ttl: None,
                }
            }
            Waiter::Read(op) => {
                let read = self.operations.get(op);
                Lookup {
                    key: read.key,
                    rng_stream: read.rng_stream,
                    mode: LookupMode::Any,
                    name: self.operations.named_version(read),
                    is_measured: read.client.measured,
                    is_probe: false,
                    ttl: self.operations.fetch_ttl(read),
                }
            }
        }
    }

    #[inline(always)]
    fn decide(&self, cache: CacheId, lookup: Lookup) -> CacheAction<FetchId> {
        let cache = self.tiers.get(cache);
        let now = self.context.now();
        match lookup.name {
            None => cache.decide(lookup.key, lookup.mode, now).action,
            Some(name) => {
                let is_sufficient = |cached_version| {
                    self.groups
                        .for_key(lookup.key)
                        .sees(lookup.key, cached_version, name.version)
                };
                cache.decide_by_name(lookup.key, name, is_sufficient, now)
            }
        }
    }

    /// Looks up `waiter`'s key in a cache of any tier and carries out the resulting `CacheAction`.
    #[inline(always)]
    pub(super) fn look_up(&mut self, cache: CacheId, waiter: Waiter) {
        let lookup = self.lookup_for(waiter);
        let key = lookup.key;
        let action = self.decide(cache, lookup);

        if !lookup.is_probe {
            self.apply(cache, key, CacheInput::Request);
        }
        // Client reads are counted on completion, so only count fetches here.
        if matches!(waiter, Waiter::Fetch(_))
            && lookup.is_measured
            && lookup.mode == LookupMode::Any
        {
            self.count_lookup(cache, key, action);
        }

        match action {
            CacheAction::Serve(hit) | CacheAction::ServeAndRefresh(hit) if lookup.is_probe => {
                self.respond(waiter, hit.response, hit.into());
            }
            CacheAction::Serve(hit) => {
                let response = self.take_hit(cache, key, waiter, hit);
                self.serve_hit(cache, waiter, response, hit.into());
            }
            CacheAction::ServeAndRefresh(hit) => {
                let response = self.take_hit(cache, key, waiter, hit);
                self.refresh(cache, waiter, hit);
                self.effects
                    .emit(Effect::ServeHit(cache, waiter, response, hit.into()));
            }
            CacheAction::Join(fetch) => self.join(fetch, waiter, lookup),
            CacheAction::Fetch { is_joinable } => {
                let fetch = self.start_fetch(cache, lookup, FetchCause::Miss(waiter), is_joinable);
                self.send_fetch(fetch);
            }
        }
    }

    /// Marks the entry as used and builds the hit's response. If `waiter` is a downstream fetch,
    /// also passes the entry's expiry time to that fetch.
    #[inline(always)]
    fn take_hit(&mut self, cache: CacheId, key: KeyId, waiter: Waiter, hit: Hit) -> ReadResponse {
        self.record_use(cache, key);
        if let Waiter::Fetch(downstream) = waiter {
            self.propagate_expiry(cache, downstream);
        }
        self.response_from_entry(cache, key, hit.response, hit.into())
    }

    /// Starts a background refresh of the entry that `waiter` hit.
    fn refresh(&mut self, cache: CacheId, waiter: Waiter, hit: Hit) {
        let mut lookup = self.lookup_for(waiter);
        lookup.rng_stream = StreamLabel::Refresh.stream(lookup.rng_stream);
        lookup.name = None;
        // An edge cache refreshes the same way for a client as for a local cache's miss. Otherwise,
        // a tier inherits the downstream fetch's mode.
        let is_local_miss = cache.tier == Tier::Edge && lookup.mode == LookupMode::Any;
        if is_local_miss || matches!(waiter, Waiter::Read(_)) {
            lookup.mode = LookupMode::Refresh {
                read_at: hit.response.read_at,
            };
        }

        let fetch = self.start_fetch(cache, lookup, FetchCause::Refresh, true);
        self.send_fetch(fetch);
    }

    fn join(&mut self, id: FetchId, waiter: Waiter, lookup: Lookup) {
        let fetch = &mut self.shared.fetches[id];
        fetch.joined.push(waiter);
        if lookup.is_probe {
            return;
        }
        fetch.last_request_at = Some(self.context.now());

        self.context
            .record_step(fetch.cache.namespace, fetch.lookup.key, || {
                StepKind::Joined {
                    trace_id: TraceId::new(lookup.rng_stream),
                    fetch: fetch.message_tag().trace_id(),
                    tier: fetch.cache.tier,
                }
            });
    }

    /// Responds to a cache hit, first queueing for a server if the cache needs one.
    #[inline]
    pub(crate) fn serve_hit(
        &mut self,
        cache: CacheId,
        waiter: Waiter,
        response: ReadResponse,
        source: ResponseSource,
    ) {
        if !self.needs_server(cache) {
            self.respond(waiter, response, source);
            return;
        }

        let Lookup {
            key, rng_stream, ..
        } = self.lookup_for(waiter);
        let (rng_stream, thinning) = match waiter {
            Waiter::Read(op) => (
                StreamLabel::Service.stream(rng_stream),
                self.operations.thinning(self.operations.get(op)),
            ),
            Waiter::Fetch(_) | Waiter::Probe(_) => (
                StreamLabel::Service.nth(rng_stream, ServiceKind::Hit as u16),
                1,
            ),
        };
        let task = Task {
            work: ServiceKind::Hit,
            rng_stream,
            priority: priority::READ_REQUEST,
            weight_key: SampleWeightKey {
                namespace: cache.namespace,
                key,
                thinning,
            },
        };
        self.submit(cache, task, response, |response| {
            CacheJob::Hit(waiter, response, source)
        });
    }

    /// Returns true if work on `cache` may have to queue at a station. Always false for local
    /// caches, which run in-process.
    #[inline]
    pub(super) fn needs_server(&self, cache: CacheId) -> bool {
        self.stations.is_enabled() && cache.tier != Tier::Local
    }

    /// Queues `task` for the cache's servers. If the queue is full, the job finishes immediately
    /// with an `Overloaded` failure in place of `response`.
    pub(super) fn submit(
        &mut self,
        cache: CacheId,
        task: Task,
        response: ReadResponse,
        make_job: impl Fn(ReadResponse) -> CacheJob,
    ) {
        let spec = self.tiers.spec;
        let station = ServerRole::from_tier(cache.tier)
            .and_then(|role| spec.station(role, task.work, cache.host(spec)));
        match self.stations.submit(self.context, station, task, || {
            Job::Cache(cache.namespace, make_job(response))
        }) {
            Submission::Accepted => {}
            Submission::Immediate => self.finish_job(make_job(response)),
            Submission::Rejected => self.finish_job(make_job(ReadResponse::failed(
                Failure::Overloaded,
                self.context.now(),
            ))),
        }
    }

    #[inline]
    pub(super) fn respond(
        &mut self,
        waiter: Waiter,
        response: ReadResponse,
        source: ResponseSource,
    ) {
        match waiter {
            Waiter::Read(op) => self.effects.emit(Effect::Respond(op, response, source)),
            Waiter::Fetch(downstream) => self.respond_to_fetch(downstream, response),
            Waiter::Probe(id) => self.shared.end_probe(id, response, self.effects),
        }
    }

    /// Counts a lookup from a downstream cache as a hit, a miss, or a coalesced request.
    fn count_lookup(&mut self, cache: CacheId, key: KeyId, action: CacheAction<FetchId>) {
        let outcome = match action {
            CacheAction::Serve(_) | CacheAction::ServeAndRefresh(_) => TierOutcome::Hit,
            CacheAction::Join(_) => TierOutcome::Coalesced,
            CacheAction::Fetch { .. } => TierOutcome::Miss,
        };

        let weight = self.context.weight_now(cache.namespace, key);
        let now = self.context.now();
        if cache.tier == Tier::Upper {
            self.meter.counters.record(now, |counters| {
                counters
                    .location(cache.location)
                    .upper
                    .count(outcome, weight);
            });
        } else {
            self.meter.counters.record(now, |counters| {
                counters
                    .location(cache.location)
                    .later_edge
                    .count(outcome, weight);
            });
            self.meter.count_bounded_edge_lookup(
                cache.location,
                key,
                outcome == TierOutcome::Hit,
                now,
                weight,
            );
        }
    }
}
