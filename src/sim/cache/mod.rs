//! Routes requests, fetches, writes, and purges through the cache tiers.
//!
//! This module is only the plumbing. Caching policy lives in
//! [`Cache::decide`](edgelag_model::cache::Cache::decide), and every mutation goes through
//! [`CacheHandler::apply`].

mod blame;
mod capacity;
mod crash;
mod fetch;
mod fill;
mod probe;
mod purge;
mod read;
pub(crate) mod tiers;
mod timers;
mod write;

use std::collections::VecDeque;

use edgelag_base::{Duration, KeyId, LocationIx, NamespaceIx, RngStream, Time};
use edgelag_model::cache::{CacheChange, CacheInput, LookupMode, ReadResponse, VersionName};
use edgelag_model::case::Case;

use crate::context::Context;
use crate::context::effect::{Effect, Effects};
use crate::event::id_slab::IdSlab;
use crate::event::{CacheEvent, CacheId, Event, FetchId, OpId, ProbeId, Waiter};
use crate::event_queue::Priority;
use crate::group::ReplicaGroups;
use crate::meter::Meter;
use crate::request::Probe;
use crate::request::message::MessageTag;
use crate::server::station::Stations;
use crate::server::task::CacheJob;
use crate::session::operations::Operations;
use crate::trial::Trial;
use capacity::BoundedCaches;
use tiers::{KeyOrder, Tiers};

/// All cache state for one trial.
pub(crate) struct Caches<'a> {
    /// The cache tiers, indexed by namespace.
    pub(crate) tiers: Vec<Tiers<'a>>,
    pub(crate) shared: SharedCacheState,
}

/// Cache state shared across namespaces.
#[derive(Default)]
pub(crate) struct SharedCacheState {
    fetches: IdSlab<FetchId, Fetch>,
    probes: IdSlab<ProbeId, Probe>,
    /// Eviction state, or `None` if every cache is unbounded.
    bounded: Option<Box<BoundedCaches>>,
}

impl<'a> Caches<'a> {
    /// Creates empty cache tiers. Call [`Caches::restart`] to allocate their caches.
    pub(crate) fn new(case: &'a Case) -> Caches<'a> {
        Caches {
            tiers: case
                .namespace_indices()
                .map(|index| Tiers::new(case, index))
                .collect(),
            shared: SharedCacheState::default(),
        }
    }

    /// Replaces all caches with empty ones for `locations`.
    pub(crate) fn restart(&mut self, trial: &Trial, locations: &[LocationIx], order: KeyOrder) {
        self.shared.bounded =
            BoundedCaches::new(trial.case, |location| locations.contains(&location));
        for tiers in &mut self.tiers {
            tiers.restart(trial, locations, order);
        }
    }

    #[inline]
    pub(crate) fn fetch_namespace(&self, fetch: FetchId) -> NamespaceIx {
        self.shared.fetches[fetch].cache.namespace
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.shared.fetches.is_empty() && self.shared.probes.is_empty()
    }
}

/// Handles cache events for one namespace, using borrowed simulation state.
pub(crate) struct CacheHandler<'w, 'a> {
    pub(crate) tiers: &'w mut Tiers<'a>,
    pub(crate) shared: &'w mut SharedCacheState,
    pub(crate) context: &'w mut Context<'a>,
    pub(crate) stations: &'w mut Stations<'a>,
    pub(crate) meter: &'w mut Meter<'a>,
    pub(crate) effects: &'w mut Effects,
    pub(crate) groups: &'w ReplicaGroups<'a>,
    pub(crate) operations: Operations<'w>,
}

impl CacheHandler<'_, '_> {
    pub(crate) fn handle(&mut self, event: CacheEvent) {
        match event {
            CacheEvent::FetchStarts(fetch) => self.send_fetch(fetch),
            CacheEvent::AtUpperTier(fetch) => self.arrive_at_upper_tier(fetch),
            CacheEvent::FromUpperTier(fetch) => self.receive_from_upper_tier(fetch),
            CacheEvent::Timer(cache, key) => self.fire_timer(cache, key),
            CacheEvent::WriteThrough(index) => {
                self.write_through(self.tiers.logged_writes[index as usize]);
            }
            CacheEvent::PurgeDue(purge) => self.send_waiting_purge(purge),
            CacheEvent::Purge(caches, key) => self.purge(caches, key),
        }
    }

    /// Resumes a hit or fill once a server has finished processing it.
    #[inline]
    pub(crate) fn finish_job(&mut self, job: CacheJob) {
        match job {
            CacheJob::Hit(waiter, response, source) => self.respond(waiter, response, source),
            CacheJob::Fill(fetch, response) => self.complete_fetch(fetch, response),
        }
    }

    /// Applies `input` to a cache entry, then notifies observers, updates capacity accounting, and
    /// schedules any timer.
    #[inline(always)]
    fn apply(&mut self, cache: CacheId, key: KeyId, input: CacheInput<FetchId>) -> CacheChange {
        let change = self
            .tiers
            .get_mut(cache)
            .apply(key, input, self.context.now());

        // A completed fetch affects later lookups even if it stores nothing.
        if change.entry.is_some() || matches!(input, CacheInput::Fetched(_)) {
            self.effects.emit(Effect::EntryChanged(cache, key));
        }
        if self.shared.bounded.is_some()
            && let Some(entry) = change.entry
            && !matches!(input, CacheInput::Evicted)
        {
            self.update_capacity(cache, key, entry);
        }
        if let Some(due) = change.timer {
            self.schedule_timer(cache, key, due);
        }
        change
    }

    fn schedule(&mut self, at: Time, priority: Priority, event: CacheEvent) {
        self.context
            .schedule_at(at, priority, Event::Cache(self.tiers.index, event));
    }

    /// Delivers `event` after `delay`, or synchronously if `delay` is `None` (a same-location
    /// message).
    fn deliver(&mut self, delay: Option<Duration>, priority: Priority, event: CacheEvent) {
        match delay {
            Some(delay) => self.schedule(self.context.now() + delay, priority, event),
            None => self.handle(event),
        }
    }
}

/// A request from a client or cache to the next tier. On a miss, it's forwarded upstream in a
/// `Fetch`.
#[derive(Clone, Copy, Debug)]
struct Lookup {
    key: KeyId,
    rng_stream: RngStream,
    mode: LookupMode,
    name: Option<VersionName>,
    is_measured: bool,
    is_probe: bool,
    /// The edge TTL requested by the client.
    ttl: Option<Duration>,
}

/// A cache's request to the next tier or the replicas.
#[derive(Debug)]
struct Fetch {
    /// The cache that stores the result.
    cache: CacheId,
    lookup: Lookup,
    cause: FetchCause,
    /// Requests coalesced into this fetch, in arrival order.
    joined: Vec<Waiter>,
    /// Requests that couldn't reuse an earlier fetch's result, in arrival order.
    queued: VecDeque<Waiter>,
    started_at: Time,
    /// When the most recent waiter arrived, excluding probes.
    last_request_at: Option<Time>,
    /// The upper tier's response, held here while in transit.
    response: Option<ReadResponse>,
    /// When the upstream entry that served this fetch expires.
    upstream_expiry: Option<Time>,
    /// Whether the requesting cache crashed, leaving no one to use the result.
    is_abandoned: bool,
}

/// The trigger for a fetch.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum FetchCause {
    Miss(Waiter),
    /// A read requires a minimum version. Other caches and in-flight fetches may be too old, so the
    /// fetch goes straight to the replicas.
    MinVersion(OpId),
    /// A hit triggered a background refresh.
    Refresh,
    Timer,
}

impl Fetch {
    /// Returns the request that triggered the fetch, or `None` for a background or abandoned fetch.
    fn initiator(&self) -> Option<Waiter> {
        match self.cause {
            _ if self.is_abandoned => None,
            FetchCause::Miss(waiter) => Some(waiter),
            FetchCause::MinVersion(read) => Some(Waiter::Read(read)),
            FetchCause::Refresh | FetchCause::Timer => None,
        }
    }

    /// Iterates over all waiting requests in the order they receive the result.
    fn waiters(&self) -> impl Iterator<Item = Waiter> {
        let joined = self.joined.iter().rev().copied();
        joined
            .chain(self.initiator())
            .chain(self.queued.iter().copied())
    }

    fn message_tag(&self) -> MessageTag {
        MessageTag {
            namespace: self.cache.namespace,
            key: self.lookup.key,
            rng_stream: self.lookup.rng_stream,
            is_probe: self.lookup.is_probe,
        }
    }
}
