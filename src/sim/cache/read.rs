//! A request reaches a cache, which serves it, lets it wait or starts a fetch.

use edgelag_base::{Failure, KeyId};
use edgelag_model::cache::{Action, Demand, Hit, Input, Snapshot, Tier};
use edgelag_model::station::{ServerRole, ServiceKind};

use super::{CacheHandler, FetchCause, Lookup};
use crate::counters::TierOutcome;
use crate::effect::{Effect, ReplicaRead};
use crate::event::{CacheId, FetchId, OpId, Waiter};
use crate::oracle::ResponseSource;
use crate::priority;
use crate::server::task::{CacheJob, Job, Submission, Task};
use crate::trace::{RequestTrace, StepKind};
use crate::trial::sample::Copies;
use crate::trial::streams::Purpose;

impl CacheHandler<'_, '_> {
    /// A client's read reaches its first cache.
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

    /// Sends a read to the replicas if its cache lacks the version that its session token requires.
    /// Returns whether it did.
    fn divert_for_token(&mut self, op: OpId, cache: CacheId) -> bool {
        let Some(required) = self.operations.required_version(self.operations.get(op)) else {
            return false;
        };

        let lookup = self.lookup_of(Waiter::Read(op));
        match self.decide(cache, lookup).hit() {
            Some(hit) if hit.snapshot.version >= required => return false,
            // The entry is good enough for other users, so it stays.
            Some(_) => self
                .effects
                .emit(Effect::ReadReplicas(self.operations.replica_read(op))),
            None => {
                self.apply(cache, lookup.key, Input::Request);
                let fetch = self.begin_fetch(cache, lookup, FetchCause::MinVersion(op), false);
                self.effects.emit(Effect::ReadReplicas(ReplicaRead {
                    on_behalf_of: Some(op),
                    ..self.replica_read(fetch)
                }));
            }
        }
        true
    }

    /// What a request asks for.
    #[inline(always)]
    pub(super) fn lookup_of(&self, waiter: Waiter) -> Lookup {
        match waiter {
            Waiter::Fetch(front) => self.shared.fetches[front].lookup,
            Waiter::Probe(id) => {
                let probe = &self.shared.probes[id];
                Lookup {
                    key: probe.key,
                    rng_stream: probe.rng_stream,
                    demand: Demand::Any,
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
                    demand: Demand::Any,
                    name: self.operations.named_version(read),
                    is_measured: read.client.measured,
                    is_probe: false,
                    ttl: self.operations.fetch_ttl(read),
                }
            }
        }
    }

    #[inline(always)]
    fn decide(&self, cache: CacheId, lookup: Lookup) -> Action<FetchId> {
        let cache = self.tiers.get(cache);
        let now = self.context.now();
        match lookup.name {
            None => cache.decide(lookup.key, lookup.demand, now).action,
            Some(name) => {
                let is_sufficient = |held| self.group.sees(lookup.key, held, name.version);
                cache.decide_by_name(lookup.key, name, is_sufficient, now)
            }
        }
    }

    /// Does what a cache of any tier decides to do with a request.
    #[inline(always)]
    pub(super) fn look_up(&mut self, cache: CacheId, waiter: Waiter) {
        let lookup = self.lookup_of(waiter);
        let key = lookup.key;
        let action = self.decide(cache, lookup);

        if !lookup.is_probe {
            self.apply(cache, key, Input::Request);
        }
        // Clients count their own reads when they end.
        if matches!(waiter, Waiter::Fetch(_)) && lookup.is_measured && lookup.demand == Demand::Any
        {
            self.count_lookup(cache, key, action);
        }

        match action {
            Action::Serve(hit) | Action::ServeAndRefresh(hit) if lookup.is_probe => {
                self.respond(waiter, hit.snapshot, hit.into());
            }
            Action::Serve(hit) => {
                let snapshot = self.take_hit(cache, key, waiter, hit);
                self.serve_hit(cache, waiter, snapshot, hit.into());
            }
            Action::ServeAndRefresh(hit) => {
                let snapshot = self.take_hit(cache, key, waiter, hit);
                self.refresh(cache, waiter, hit);
                self.effects
                    .emit(Effect::ServeHit(cache, waiter, snapshot, hit.into()));
            }
            Action::Join(fetch) => self.join(fetch, waiter, lookup),
            Action::Fetch { is_joinable } => {
                let fetch = self.begin_fetch(cache, lookup, FetchCause::Miss(waiter), is_joinable);
                self.send_fetch(fetch);
            }
        }
    }

    /// Uses an entry for a hit, and returns the response.
    #[inline(always)]
    fn take_hit(&mut self, cache: CacheId, key: KeyId, waiter: Waiter, hit: Hit) -> Snapshot {
        self.record_use(cache, key);
        if let Waiter::Fetch(front) = waiter {
            self.announce_expiry(cache, front);
        }
        self.response_from_entry(cache, key, hit.snapshot, hit.into())
    }

    /// Renews the entry that a request has hit, in the background.
    fn refresh(&mut self, cache: CacheId, waiter: Waiter, hit: Hit) {
        let mut lookup = self.lookup_of(waiter);
        lookup.rng_stream = Purpose::Refresh.of(lookup.rng_stream);
        lookup.name = None;
        // Behind the first tier, a fetch is a refresh only if the cache in front refreshes.
        if let Waiter::Read(_) = waiter {
            lookup.demand = Demand::Refresh {
                read_at: hit.snapshot.read_at,
            };
        }

        let fetch = self.begin_fetch(cache, lookup, FetchCause::Refresh, true);
        self.send_fetch(fetch);
    }

    fn join(&mut self, id: FetchId, waiter: Waiter, lookup: Lookup) {
        let fetch = &mut self.shared.fetches[id];
        fetch.joined.push(waiter);
        if lookup.is_probe {
            return;
        }
        fetch.last_request = Some(self.context.now());

        self.context
            .note(fetch.cache.namespace, fetch.lookup.key, || {
                StepKind::Joined {
                    trace_id: RequestTrace::new(lookup.rng_stream),
                    fetch: fetch.subject().trace_id(),
                    tier: fetch.cache.tier,
                }
            });
    }

    /// Responds to a hit, once a server has had time for it.
    #[inline]
    pub(crate) fn serve_hit(
        &mut self,
        cache: CacheId,
        waiter: Waiter,
        snapshot: Snapshot,
        source: ResponseSource,
    ) {
        if !self.needs_server(cache) {
            self.respond(waiter, snapshot, source);
            return;
        }

        let Lookup {
            key, rng_stream, ..
        } = self.lookup_of(waiter);
        let (rng_stream, thinning) = match waiter {
            Waiter::Read(op) => (
                Purpose::Service.of(rng_stream),
                self.operations.thinning(self.operations.get(op)),
            ),
            Waiter::Fetch(_) | Waiter::Probe(_) => {
                (Purpose::Service.nth(rng_stream, ServiceKind::Hit as u16), 1)
            }
        };
        let task = Task {
            work: ServiceKind::Hit,
            rng_stream,
            priority: priority::READ_REQUEST,
            copies: Copies {
                namespace: cache.namespace,
                key,
                thinning,
            },
        };
        self.submit(cache, task, snapshot, |snapshot| {
            CacheJob::Hit(waiter, snapshot, source)
        });
    }

    /// Local caches are part of the application, so they use no server.
    #[inline]
    pub(super) fn needs_server(&self, cache: CacheId) -> bool {
        self.stations.exist() && cache.tier != Tier::Local
    }

    /// Hands a task to the servers of a cache. If their queue is full, the job gets a failure
    /// instead of `snapshot`.
    pub(super) fn submit(
        &mut self,
        cache: CacheId,
        task: Task,
        snapshot: Snapshot,
        job: impl Fn(Snapshot) -> CacheJob,
    ) {
        let spec = self.tiers.spec;
        let station = ServerRole::from_tier(cache.tier)
            .and_then(|role| spec.station(role, task.work, cache.host(spec)));
        match self.stations.submit(self.context, station, task, || {
            Job::Cache(cache.namespace, job(snapshot))
        }) {
            Submission::Accepted => {}
            Submission::Immediate => self.finish_job(job(snapshot)),
            Submission::Rejected => self.finish_job(job(Snapshot::failed(
                Failure::Overloaded,
                self.context.now(),
            ))),
        }
    }

    #[inline]
    pub(super) fn respond(&mut self, waiter: Waiter, snapshot: Snapshot, source: ResponseSource) {
        match waiter {
            Waiter::Read(op) => self.effects.emit(Effect::Respond(op, snapshot, source)),
            Waiter::Fetch(front) => self.respond_to_fetch(front, snapshot),
            Waiter::Probe(id) => self.shared.end_probe(id, snapshot, self.effects),
        }
    }

    /// Counts the request of one cache to the next.
    fn count_lookup(&mut self, cache: CacheId, key: KeyId, action: Action<FetchId>) {
        let outcome = match action {
            Action::Serve(_) | Action::ServeAndRefresh(_) => TierOutcome::Hit,
            Action::Join(_) => TierOutcome::Coalesced,
            Action::Fetch { .. } => TierOutcome::Miss,
        };

        let weight = self.context.weight_now(cache.namespace, key);
        let now = self.context.now();
        if cache.tier == Tier::Upper {
            self.meter.tally.record(now, |tally| {
                tally.location(cache.location).upper.count(outcome, weight);
            });
        } else {
            self.meter.tally.record(now, |tally| {
                tally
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
