//! Connects a trial's subsystems and drives them from a single event loop.
//!
//! `World` owns the subsystems, and `routing` dispatches events and effects among them. Model logic
//! belongs in the subsystems, not here.

use edgelag_base::{KeyId, LocationIx, NamespaceIx, Time};

use crate::cache::Caches;
use crate::cache::tiers::KeyOrder;
use crate::client::Clients;
use crate::client::arrivals::ArrivalQueue;
use crate::client::selection::OpFilter;
use crate::context::Context;
use crate::context::effect::Effects;
use crate::event::priority;
use crate::event_queue::Priority;
use crate::faults::Faults;
use crate::group::ReplicaGroups;
use crate::group::commits::retention::RetentionRules;
use crate::meter::Meter;
use crate::observer::Observers;
use crate::replica::ReplicaOps;
use crate::replica::change_streams::ChangeStreams;
use crate::server::station::Stations;
use crate::trial::arrival::NextArrival;
use crate::trial::error::TrialError;
use crate::trial::{CANCEL_CHECK_INTERVAL, OnProgress, OpScope, Trial};

mod faults;
mod finish;
mod routing;

/// A running trial's mutable state. `groups` and `meters` are indexed by namespace.
pub(crate) struct World<'a> {
    pub(crate) context: Context<'a>,
    pub(crate) clients: Clients,
    pub(crate) caches: Caches<'a>,
    pub(crate) groups: Vec<ReplicaGroups<'a>>,
    pub(crate) replica_ops: ReplicaOps,
    change_streams: ChangeStreams,
    pub(crate) stations: Stations<'a>,
    pub(crate) meters: Vec<Meter<'a>>,
    /// `None` if the case has no observers.
    pub(crate) observers: Option<Box<Observers>>,
    effects: Effects,
}

/// Whether the event loop may have work left after a batch.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum BatchStatus {
    Pending,
    Done,
}

impl<'a> World<'a> {
    pub(crate) fn new(trial: &'a Trial<'a>, scope: OpScope) -> World<'a> {
        World::with_filter(trial, scope, OpFilter::Scope(scope))
    }

    /// Creates a world that reproduces exactly what happens to `key` in the full trial. Skips reads
    /// of other keys when they can't affect it.
    pub(crate) fn for_key(trial: &'a Trial<'a>, namespace: NamespaceIx, key: KeyId) -> World<'a> {
        if !trial.case.keys_are_independent() {
            return World::new(trial, OpScope::Everything);
        }
        World::with_key_reads(trial, namespace, key)
    }

    /// Creates a world that simulates every write but only the reads of `key`.
    pub(crate) fn with_key_reads(
        trial: &'a Trial<'a>,
        namespace: NamespaceIx,
        key: KeyId,
    ) -> World<'a> {
        let filter = OpFilter::TargetKey(namespace, key);
        World {
            observers: None,
            ..World::with_filter(trial, OpScope::Everything, filter)
        }
    }

    pub(crate) fn with_filter(trial: &'a Trial<'a>, scope: OpScope, filter: OpFilter) -> World<'a> {
        let case = trial.case;
        let retention = (scope == OpScope::Everything).then(|| RetentionRules::new(trial));
        let groups = case
            .namespace_indices()
            .map(|index| ReplicaGroups::new(trial, index, retention))
            .collect();

        let mut world = World::idle(trial, scope, groups);
        world.stations = Stations::new(trial);
        world.observers = Observers::new(trial, scope);
        if scope == OpScope::Everything {
            let all_locations: Vec<LocationIx> = (0..case.locations.len())
                .map(LocationIx::from_position)
                .collect();
            world
                .caches
                .restart(trial, &all_locations, KeyOrder::Interleaved);
        }

        world.context.faults = Faults::new(trial);
        world.context.schedule_faults();
        world.clients.arrivals = ArrivalQueue::from_filter(trial, filter);
        world.clients().start(filter);
        world
    }

    /// Creates a bare world with no arrivals, stations, faults, observers, or caches.
    pub(crate) fn idle(
        trial: &'a Trial<'a>,
        scope: OpScope,
        groups: Vec<ReplicaGroups<'a>>,
    ) -> World<'a> {
        let case = trial.case;
        let arrivals = ArrivalQueue::new(trial, Vec::new(), OpFilter::Scope(scope));
        World {
            context: Context::new(trial, scope),
            clients: Clients::new(case, &trial.grid, arrivals),
            caches: Caches::new(case),
            groups,
            replica_ops: ReplicaOps::default(),
            change_streams: ChangeStreams::default(),
            stations: Stations::default(),
            meters: case
                .namespace_indices()
                .map(|index| Meter::new(trial, index))
                .collect(),
            observers: None,
            effects: Effects::default(),
        }
    }
}

impl World<'_> {
    /// Runs the event loop until all events and arrivals are drained or `needs_rerun` becomes true.
    pub(crate) fn run(&mut self, on_progress: &OnProgress) -> Result<(), TrialError> {
        let mut last_progress = 0.0;
        loop {
            let status = self.run_batch();
            if status == BatchStatus::Done {
                for group in self.groups.iter_mut().flat_map(ReplicaGroups::iter_mut) {
                    group.check_final_versions();
                }
            }

            // Skip the limit checks for an abandoned run, since its queue state is meaningless.
            let needs_rerun = self.needs_rerun();
            if !needs_rerun {
                self.check_limits()?;
            }

            let is_done = status == BatchStatus::Done || needs_rerun;
            let progress = if is_done { 1.0 } else { self.progress() };
            if !on_progress(progress - last_progress) {
                return Err(TrialError::Canceled);
            }
            if is_done {
                return Ok(());
            }
            last_progress = progress;
        }
    }

    /// Returns an error if the trial has exceeded its limit on queued requests, timer firings, or
    /// closed-loop operations.
    pub(crate) fn check_limits(&mut self) -> Result<(), TrialError> {
        self.stations.check_limit()?;
        let context = &self.context;
        self.stations
            .check_held_up(context, self.clients.in_flight())?;
        context.budget.check(context.trial, context.now())
    }

    /// Returns true if the trial needed a version that was already freed, and so must be rerun
    /// without garbage collection.
    pub(crate) fn needs_rerun(&self) -> bool {
        self.groups
            .iter()
            .flat_map(ReplicaGroups::iter)
            .any(|group| group.commits.has_freed_too_early())
            || self.meters.iter().any(|meter| meter.needs_freed_commit)
    }

    /// Handles up to [`CANCEL_CHECK_INTERVAL`] events and arrivals.
    fn run_batch(&mut self) -> BatchStatus {
        for _ in 0..CANCEL_CHECK_INTERVAL {
            if !self.step() {
                return BatchStatus::Done;
            }
        }
        BatchStatus::Pending
    }

    /// Returns the elapsed fraction of simulated time, capped at 1.
    fn progress(&self) -> f64 {
        let trial = self.context.trial;
        if let Some(sample) = &trial.sample {
            return sample
                .elapsed_fraction(&(trial.starts_at..trial.traffic_end), self.context.now());
        }

        let seconds_until = |time: Time| time.since(trial.starts_at).as_secs_f64();
        (seconds_until(self.context.now()) / seconds_until(trial.traffic_end)).min(1.0)
    }

    /// Handles the next event or arrival, whichever comes first. Returns `false` if neither
    /// remains.
    #[inline(always)]
    pub(crate) fn step(&mut self) -> bool {
        let arrival = self.next_arrival();
        let event = self.context.pending.peek();
        let is_arrival_first =
            arrival.is_some_and(|arrival| event.is_none_or(|event| arrival < event));
        let next = if is_arrival_first { arrival } else { event };

        let Some((at, priority)) = next else {
            return false;
        };

        if priority >= priority::READ_RESPONSE {
            self.context.reads_started_at = at;
        }
        if is_arrival_first {
            self.handle_next_arrival();
        } else {
            self.handle_next_event();
        }
        true
    }

    /// Returns the next arrival's time and priority, for ordering it against the next event.
    #[inline(always)]
    fn next_arrival(&self) -> Option<(Time, Priority)> {
        let (at, priority) = self.clients.arrivals.peek()?;
        // Replayed trace rows with equal timestamps must start in row order, so don't let a write
        // overtake the preceding read.
        if at == self.context.reads_started_at {
            return Some((at, priority::READ_STARTS));
        }
        Some((at, priority))
    }

    #[inline]
    fn handle_next_arrival(&mut self) {
        if self.caches.are_bounded() {
            self.prefetch();
        }
        self.clients().arrive();
        self.route_effects();
    }

    /// Prefetches cache entries for the latest batch of arrivals.
    fn prefetch(&mut self) {
        let arrivals = self.clients.arrivals.just_merged();
        // The whole batch usually targets one cache, so share the cache lookup among consecutive
        // arrivals.
        for run in arrivals.chunk_by(NextArrival::shares_cache_with) {
            let first = &run[0];
            let namespace = self.context.trial.case.client_groups[first.client_group].namespace;
            if let Some(cache) =
                self.caches.tiers[namespace].first(first.location, first.arrival.sub_cache)
            {
                self.caches
                    .prefetch(cache, run.iter().map(|next| next.arrival.key));
            }
        }
    }

    pub(crate) fn handle_next_event(&mut self) {
        if let Some(event) = self.context.pending.pop() {
            self.route_event(event);
            if !self.effects.is_empty() {
                self.route_effects();
            }
        }
    }
}
