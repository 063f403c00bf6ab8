//! The caches: moves requests, fetches, writes and purges through the tiers.
//!
//! No cache rule is written here. [`Cache::decide`](edgelag_model::cache::Cache::decide) says what
//! happens to a request, and every change goes through [`CacheHandler::apply`].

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
use crate::effect::{Effect, Effects};
use crate::event::{CacheEvent, CacheId, Event, FetchId, OpId, ProbeId, Waiter};
use crate::event_queue::Priority;
use crate::group::ReplicaGroup;
use crate::id_slab::IdSlab;
use crate::message::MessageTag;
use crate::meter::Meter;
use crate::operations::Operations;
use crate::requests::Probe;
use crate::server::station::Stations;
use crate::server::task::CacheJob;
use crate::trial::Trial;
use capacity::BoundedCaches;
use tiers::{KeyOrder, Tiers};

/// The state of all caches of a trial.
pub(crate) struct Caches<'a> {
    /// By namespace.
    pub(crate) tiers: Vec<Tiers<'a>>,
    pub(crate) shared: SharedCacheState,
}

/// What the caches of all namespaces share.
#[derive(Default)]
pub(crate) struct SharedCacheState {
    fetches: IdSlab<FetchId, Fetch>,
    probes: IdSlab<ProbeId, Probe>,
    /// `None` if no capacity is limited.
    bounded: Option<Box<BoundedCaches>>,
}

impl<'a> Caches<'a> {
    /// No location has caches until [`Caches::restart`].
    pub(crate) fn new(case: &'a Case) -> Caches<'a> {
        Caches {
            tiers: case
                .namespace_indices()
                .map(|index| Tiers::new(case, index))
                .collect(),
            shared: SharedCacheState::default(),
        }
    }

    /// Starts over with empty caches at these locations.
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

/// The caches of one namespace at work, with everything that they may read and change.
pub(crate) struct CacheHandler<'w, 'a> {
    pub(crate) tiers: &'w mut Tiers<'a>,
    pub(crate) shared: &'w mut SharedCacheState,
    pub(crate) context: &'w mut Context<'a>,
    pub(crate) stations: &'w mut Stations<'a>,
    pub(crate) meter: &'w mut Meter<'a>,
    pub(crate) effects: &'w mut Effects,
    pub(crate) group: &'w ReplicaGroup<'a>,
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

    /// Continues after a server has done its part.
    #[inline]
    pub(crate) fn finish_job(&mut self, job: CacheJob) {
        match job {
            CacheJob::Hit(waiter, response, source) => self.respond(waiter, response, source),
            CacheJob::Fill(fetch, response) => self.complete_fetch(fetch, response),
        }
    }

    /// Changes a cache, and passes the change on to its capacity limit, its timer and observers.
    #[inline(always)]
    fn apply(&mut self, cache: CacheId, key: KeyId, input: CacheInput<FetchId>) -> CacheChange {
        let change = self
            .tiers
            .get_mut(cache)
            .apply(key, input, self.context.now());

        // The end of a fetch changes decisions even if nothing is stored.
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

    /// Delivers a message after `delay`, or right away if it stays within one location.
    fn deliver(&mut self, delay: Option<Duration>, priority: Priority, event: CacheEvent) {
        match delay {
            Some(delay) => self.schedule(self.context.now() + delay, priority, event),
            None => self.handle(event),
        }
    }
}

/// What a client or a cache asks of the next tier. A miss passes it on in its fetch.
#[derive(Clone, Copy, Debug)]
struct Lookup {
    key: KeyId,
    rng_stream: RngStream,
    mode: LookupMode,
    name: Option<VersionName>,
    is_measured: bool,
    is_probe: bool,
    /// The edge TTL that the client has asked for.
    ttl: Option<Duration>,
}

/// A cache's request to the next tier or the replicas.
#[derive(Debug)]
struct Fetch {
    /// The cache that stores the result.
    cache: CacheId,
    lookup: Lookup,
    cause: FetchCause,
    /// The requests that have joined it, in order of arrival.
    joined: Vec<Waiter>,
    /// Requests that could not share the result of an earlier fetch, in order of arrival.
    queued: VecDeque<Waiter>,
    started_at: Time,
    /// When the last request arrived that waits for it, not counting probes.
    last_request_at: Option<Time>,
    /// The upper tier's response, while it is on its way.
    response: Option<ReadResponse>,
    /// The expiry of the entry that has served it.
    upstream_expiry: Option<Time>,
    /// Whether its cache went down, so that nobody wants the result.
    is_abandoned: bool,
}

/// Why a cache fetches a key.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum FetchCause {
    Miss(Waiter),
    /// A read needs a version that other fetches and caches may lack, so this one asks the
    /// replicas.
    MinVersion(OpId),
    /// A hit renews its entry in the background.
    Refresh,
    Timer,
}

impl Fetch {
    /// The request that started the fetch and waits for it.
    fn initiator(&self) -> Option<Waiter> {
        match self.cause {
            _ if self.is_abandoned => None,
            FetchCause::Miss(waiter) => Some(waiter),
            FetchCause::MinVersion(read) => Some(Waiter::Read(read)),
            FetchCause::Refresh | FetchCause::Timer => None,
        }
    }

    /// All waiting requests, in the order in which they get the result.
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
