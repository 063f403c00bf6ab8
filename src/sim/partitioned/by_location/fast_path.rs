//! Avoids event queue overhead by serving reads inline while nothing else touches their key. The
//! regular cache logic still makes every decision, so results match the event-driven path.

use edgelag_base::{KeyId, Time};
use edgelag_model::cache::{CacheAction, Hit, LookupMode, ReadResponse};
use edgelag_model::workload::OpKind;

use super::ReadWorker;
use super::drawn_reads::DrawnRead;
use crate::client::arrivals::ArrivalStream;
use crate::event::CacheId;
use crate::oracle::ResponseSource;
use crate::partitioned::access::AccessDelay;
use crate::request::{CheckedRead, Request};

/// Every read has weight 1, because sampled trials are never partitioned by location.
const WEIGHT: u64 = 1;

/// The cache, key, and access delay shared by consecutive reads from one arrival stream.
#[derive(Clone, Copy)]
struct ReadRoute<'a> {
    cache: CacheId,
    key: KeyId,
    access: AccessDelay<'a>,
}

impl ReadWorker<'_> {
    /// Serves a prefix of `reads` without scheduling events. Returns the number served, or 0 if the
    /// first read needs the slow path.
    #[inline]
    pub(super) fn serve_fast_path(
        &mut self,
        arrivals: &ArrivalStream,
        key: KeyId,
        reads: &[DrawnRead],
    ) -> usize {
        let clients = &self.world.context.trial.case.client_groups[arrivals.client_group];
        let tiers = &self.world.caches.tiers[clients.namespace];
        let Some(cache) = tiers.first(arrivals.location, reads[0].sub_cache) else {
            return 0;
        };
        let route = ReadRoute {
            cache,
            key,
            access: AccessDelay::new(clients),
        };

        let decision = tiers.get(cache).decide(key, LookupMode::Any, reads[0].at);
        let served = match decision.action {
            CacheAction::Serve(hit) if decision.is_passive => {
                self.serve_hits(route, hit, decision.holds_until, reads)
            }
            CacheAction::Fetch { .. } => {
                usize::from(self.try_serve_miss(route, &reads[0], reads.get(1)))
            }
            CacheAction::Serve(_) | CacheAction::ServeAndRefresh(_) | CacheAction::Join(_) => 0,
        };

        self.world.context.events += served as u64;
        served
    }

    /// Serves a prefix of `reads` from one cache entry, stopping at `holds_until`, the next event,
    /// or a read with a different cache or arrival stream. Returns the number served.
    fn serve_hits(
        &mut self,
        route: ReadRoute,
        hit: Hit,
        holds_until: Time,
        reads: &[DrawnRead],
    ) -> usize {
        let ReadRoute { cache, key, access } = route;
        let source = hit.into();
        let next_event = self.world.context.pending.peek();
        let needs_blame = !self
            .world
            .caches(cache.namespace)
            .was_fresh_on_arrival(key, hit.response);

        let mut served = 0;
        for read in reads {
            if read.at >= holds_until
                || !read.shares_cache_with(&reads[0])
                || !read.is_before(next_event, access)
            {
                break;
            }

            self.world.context.pending.advance(read.at);
            let mut response = hit.response;
            if needs_blame {
                response = self
                    .world
                    .caches(cache.namespace)
                    .response_from_entry(cache, key, response, source);
            }
            self.respond(route, read, response, source);
            served += 1;
        }
        served
    }

    /// Tries to serve a cache miss inline from the replicas. Returns false if the fetch would
    /// overlap the `next` read or a pending event, write visibility is being tracked for the key,
    /// or the cache has an upstream tier.
    fn try_serve_miss(
        &mut self,
        route: ReadRoute,
        read: &DrawnRead,
        next: Option<&DrawnRead>,
    ) -> bool {
        let ReadRoute { cache, key, access } = route;
        let world = &mut self.world;
        let trial = world.context.trial;
        let group = world.groups[cache.namespace].for_key(key);

        let is_observed = world
            .observers
            .as_ref()
            .is_some_and(|observers| observers.is_tracking(cache.namespace, key));
        if is_observed || group.spec.upstream_tier(cache.tier).is_some() {
            return false;
        }

        let request = Request::new(cache.namespace, cache.location, key, read.rng_stream);
        let outcome = world
            .replica_ops
            .computed
            .compute(trial, group, request, read.at);
        let next_event = world.context.pending.peek();
        if next.is_some_and(|next| next.at < outcome.completes_at)
            || next_event.is_some_and(|(at, _)| at <= outcome.completes_at)
        {
            return false;
        }

        let meter = &mut world.meters[cache.namespace];
        let is_measured = trial.case.measures(read.started_at(access));
        meter
            .counters
            .count_origin_request(is_measured.then_some(cache.location), read.at, WEIGHT);
        if is_measured {
            meter.count_origin_response(
                cache.location,
                key,
                outcome.response,
                outcome.is_from_leader,
                None,
                WEIGHT,
            );
        }

        world.context.pending.advance(read.at);
        world.caches(cache.namespace).fetch_uncontended(
            cache,
            key,
            outcome.response,
            outcome.completes_at,
        );
        world.route_effects();

        self.respond(route, read, outcome.response, ResponseSource::Fetched);
        true
    }

    /// Checks a read against the oracle and records it. The response leaves the location at the
    /// current simulated time.
    #[inline(always)]
    fn respond(
        &mut self,
        route: ReadRoute,
        read: &DrawnRead,
        response: ReadResponse,
        source: ResponseSource,
    ) {
        let ReadRoute { cache, key, access } = route;
        let context = &mut self.world.context;
        let group = self.world.groups[cache.namespace].for_key(key);

        let started_at = read.started_at(access);
        let checked_read = CheckedRead {
            kind: OpKind::Read,
            started_at,
            latency_start: started_at,
            measured: context.trial.case.measures(started_at),
            weight: WEIGHT,
            read_response: group.apply_expiry(key, response, context.now()),
            source,
            at: context.now() + access.down(read.rng_stream),
        };

        self.world.meters[cache.namespace].count_read(group, cache.location, key, &checked_read);
        context.fingerprint_response(
            read.rng_stream,
            checked_read.at,
            checked_read.read_response.version,
        );
    }
}
