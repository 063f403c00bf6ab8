//! Serves reads without events while nothing else happens to their key. The cache still makes every
//! decision, so the results are the same.

use edgelag_base::{KeyId, Time};
use edgelag_model::cache::{Action, Demand, Hit, Snapshot};
use edgelag_model::workload::OpKind;

use super::GroupReads;
use super::drawn_reads::DrawnRead;
use crate::client::arrivals::ArrivalStream;
use crate::direct::access::AccessDelay;
use crate::event::CacheId;
use crate::oracle::ResponseSource;
use crate::requests::{CheckedRead, Request};

/// Sampled trials are never simulated by location, so each read stands only for itself.
const WEIGHT: u64 = 1;

/// The reads of one key by one arrival stream, through one cache.
#[derive(Clone, Copy)]
struct Readers<'a> {
    cache: CacheId,
    key: KeyId,
    access: AccessDelay<'a>,
}

impl GroupReads<'_> {
    /// Serves as many of the first `reads` as need no events, and returns their number.
    #[inline]
    pub(super) fn serve_undisturbed(
        &mut self,
        arrivals: &ArrivalStream,
        key: KeyId,
        reads: &[DrawnRead],
    ) -> usize {
        let clients = &self.world.context.trial.case.populations[arrivals.population];
        let tiers = &self.world.caches.tiers[clients.namespace];
        let Some(cache) = tiers.first(arrivals.location, reads[0].sub_cache) else {
            return 0;
        };
        let readers = Readers {
            cache,
            key,
            access: AccessDelay::new(clients),
        };

        let decision = tiers.get(cache).decide(key, Demand::Any, reads[0].at);
        let served = match decision.action {
            Action::Serve(hit) if decision.is_passive => {
                self.serve_hits(readers, hit, decision.holds_until, reads)
            }
            Action::Fetch { .. } => usize::from(self.serve_miss(readers, &reads[0], reads.get(1))),
            Action::Serve(_) | Action::ServeAndRefresh(_) | Action::Join(_) => 0,
        };

        self.world.context.events += served as u64;
        served
    }

    /// Serves the first reads from one entry as long as that decision holds. Returns their number.
    fn serve_hits(
        &mut self,
        readers: Readers,
        hit: Hit,
        holds_until: Time,
        reads: &[DrawnRead],
    ) -> usize {
        let Readers { cache, key, access } = readers;
        let source = hit.into();
        let next_event = self.world.context.pending.peek();
        let needs_blame = !self
            .world
            .caches(cache.namespace)
            .was_fresh_on_arrival(key, hit.snapshot);

        let mut served = 0;
        for read in reads {
            if read.at >= holds_until
                || !read.shares_cache_with(&reads[0])
                || !read.is_before(next_event, access)
            {
                break;
            }

            self.world.context.pending.advance(read.at);
            let mut snapshot = hit.snapshot;
            if needs_blame {
                snapshot = self
                    .world
                    .caches(cache.namespace)
                    .response_from_entry(cache, key, snapshot, source);
            }
            self.respond(readers, read, snapshot, source);
            served += 1;
        }
        served
    }

    /// Serves a read from the replicas, if its fetch ends before the `next` read and the next
    /// event. Returns whether it did.
    fn serve_miss(&mut self, readers: Readers, read: &DrawnRead, next: Option<&DrawnRead>) -> bool {
        let Readers { cache, key, access } = readers;
        let world = &mut self.world;
        let trial = world.context.trial;
        let group = &world.groups[cache.namespace];

        let is_observed = world
            .observers
            .as_ref()
            .is_some_and(|observers| observers.follows(cache.namespace, key));
        if is_observed || group.spec.tier_behind(cache.tier).is_some() {
            return false;
        }

        let request = Request::new(cache.namespace, cache.location, key, read.rng_stream);
        let outcome = world
            .exchanges
            .computed
            .compute(trial, group, request, read.at);
        let next_event = world.context.pending.peek();
        if next.is_some_and(|next| next.at < outcome.answered)
            || next_event.is_some_and(|(at, _)| at <= outcome.answered)
        {
            return false;
        }

        let meter = &mut world.meters[cache.namespace];
        let is_measured = trial.case.measures(read.invoked(access));
        meter
            .tally
            .count_origin_request(is_measured.then_some(cache.location), read.at, WEIGHT);
        if is_measured {
            meter.count_origin_response(
                cache.location,
                key,
                outcome.snapshot,
                outcome.is_from_leader,
                None,
                WEIGHT,
            );
        }

        world.context.pending.advance(read.at);
        world.caches(cache.namespace).fetch_undisturbed(
            cache,
            key,
            outcome.snapshot,
            outcome.answered,
        );
        world.route_effects();

        self.respond(readers, read, outcome.snapshot, ResponseSource::Fetched);
        true
    }

    /// Checks and counts a read whose response leaves its location now.
    #[inline(always)]
    fn respond(
        &mut self,
        readers: Readers,
        read: &DrawnRead,
        snapshot: Snapshot,
        source: ResponseSource,
    ) {
        let Readers { cache, key, access } = readers;
        let context = &mut self.world.context;
        let group = &self.world.groups[cache.namespace];

        let invoked = read.invoked(access);
        let checked = CheckedRead {
            kind: OpKind::Read,
            invoked,
            since: invoked,
            measured: context.trial.case.measures(invoked),
            weight: WEIGHT,
            snapshot: group.without_expired(key, snapshot, context.now()),
            source,
            at: context.now() + access.down(read.rng_stream),
        };

        self.world.meters[cache.namespace].count_read(group, cache.location, key, &checked);
        context.count_response(read.rng_stream, checked.at, checked.snapshot.version);
    }
}
