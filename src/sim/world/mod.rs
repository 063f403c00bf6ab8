//! The world: owns the subsystems of a trial and runs the event loop. `routing` hands them their
//! events and each other's effects. No rule of the model is written here.

use edgelag_base::{KeyId, LocationIx, NamespaceIx, Time};

use crate::cache::Caches;
use crate::cache::tiers::KeyOrder;
use crate::change_streams::ChangeStreams;
use crate::client::Clients;
use crate::client::arrivals::ArrivalQueue;
use crate::client::selection::Selection;
use crate::context::Context;
use crate::effect::Effects;
use crate::event_queue::Priority;
use crate::faults::Faults;
use crate::group::ReplicaGroup;
use crate::group::commits::retention::RetentionRules;
use crate::meter::Meter;
use crate::observer::Observers;
use crate::priority;
use crate::replica::Exchanges;
use crate::server::station::Stations;
use crate::trial::arrival::NextArrival;
use crate::trial::{EVENTS_BETWEEN_CHECKS, OnProgress, Part, Trial};
use crate::trial_error::TrialError;

mod faults;
mod finish;
mod routing;

/// The state of a trial. The lists have one element per namespace.
pub(crate) struct World<'a> {
    pub(crate) context: Context<'a>,
    pub(crate) clients: Clients,
    pub(crate) caches: Caches<'a>,
    pub(crate) groups: Vec<ReplicaGroup<'a>>,
    pub(crate) exchanges: Exchanges,
    change_streams: ChangeStreams,
    pub(crate) stations: Stations<'a>,
    pub(crate) meters: Vec<Meter<'a>>,
    /// `None` if the case has no observers.
    pub(crate) observers: Option<Box<Observers>>,
    effects: Effects,
}

/// Whether events or arrivals may remain after a batch of them.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Batch {
    MoreToDo,
    Last,
}

/// Construction.
impl<'a> World<'a> {
    pub(crate) fn new(trial: &'a Trial<'a>, part: Part) -> World<'a> {
        World::with_selection(trial, part, Selection::Part(part))
    }

    /// Creates a world in which everything that happens to one key is the same as in the whole
    /// trial. Leaves out the reads of all other keys if they cannot influence it.
    pub(crate) fn for_key(trial: &'a Trial<'a>, namespace: NamespaceIx, key: KeyId) -> World<'a> {
        if !trial.case.keys_are_independent() {
            return World::new(trial, Part::Everything);
        }
        World::with_reads_of(trial, namespace, key)
    }

    /// Creates a world with all writes, and the reads of one key.
    pub(crate) fn with_reads_of(
        trial: &'a Trial<'a>,
        namespace: NamespaceIx,
        key: KeyId,
    ) -> World<'a> {
        let selection = Selection::ReadsOf(namespace, key);
        World {
            observers: None,
            ..World::with_selection(trial, Part::Everything, selection)
        }
    }

    pub(crate) fn with_selection(
        trial: &'a Trial<'a>,
        part: Part,
        selection: Selection,
    ) -> World<'a> {
        let case = trial.case;
        let retention = (part == Part::Everything).then(|| RetentionRules::new(trial));
        let groups = case
            .namespace_indices()
            .map(|index| ReplicaGroup::new(trial, index, retention))
            .collect();

        let mut world = World::idle(trial, part, groups);
        world.stations = Stations::new(trial);
        world.observers = Observers::new(trial, part);
        if part == Part::Everything {
            let everywhere: Vec<LocationIx> = (0..case.locations.len())
                .map(LocationIx::from_position)
                .collect();
            world
                .caches
                .restart(trial, &everywhere, KeyOrder::Interleaved);
        }

        world.context.faults = Faults::new(trial);
        world.context.schedule_faults();
        world.clients.arrivals = ArrivalQueue::from_selection(trial, selection);
        world.clients().start(selection);
        world
    }

    /// A world without arrivals, servers, faults or observers, in which no location has caches yet.
    pub(crate) fn idle(
        trial: &'a Trial<'a>,
        part: Part,
        groups: Vec<ReplicaGroup<'a>>,
    ) -> World<'a> {
        let case = trial.case;
        let arrivals = ArrivalQueue::new(trial, Vec::new(), Selection::Part(part));
        World {
            context: Context::new(trial, part),
            clients: Clients::new(case, &trial.grid, arrivals),
            caches: Caches::new(case),
            groups,
            exchanges: Exchanges::default(),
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

/// The event loop.
impl World<'_> {
    /// Runs until no events and no arrivals remain, or until the world gives up.
    pub(crate) fn run(&mut self, on_progress: &OnProgress) -> Result<(), TrialError> {
        let mut reported = 0.0;
        loop {
            let batch = self.run_batch();
            if batch == Batch::Last {
                for group in &mut self.groups {
                    group.check_final_versions();
                }
            }

            // The queues of an execution that has given up mean nothing.
            let has_given_up = self.has_given_up();
            if !has_given_up {
                self.check_limits()?;
            }

            let is_over = batch == Batch::Last || has_given_up;
            let progress = if is_over { 1.0 } else { self.progress() };
            if !on_progress(progress - reported) {
                return Err(TrialError::Canceled);
            }
            if is_over {
                return Ok(());
            }
            reported = progress;
        }
    }

    /// Returns an error if the world has exceeded a limit of the trial.
    pub(crate) fn check_limits(&mut self) -> Result<(), TrialError> {
        self.stations.check_limit()?;
        let context = &self.context;
        context.budget.check(context.trial, context.now())
    }

    /// Whether a freed version was needed, so that the trial has to be repeated without garbage
    /// collection.
    pub(crate) fn has_given_up(&self) -> bool {
        self.groups
            .iter()
            .any(|group| group.commits.has_freed_too_early())
            || self.meters.iter().any(|meter| meter.needs_freed)
    }

    /// Handles up to [`EVENTS_BETWEEN_CHECKS`] events and arrivals.
    fn run_batch(&mut self) -> Batch {
        for _ in 0..EVENTS_BETWEEN_CHECKS {
            if !self.step() {
                return Batch::Last;
            }
        }
        Batch::MoreToDo
    }

    /// The share of the simulated time that has passed, at most 1.
    fn progress(&self) -> f64 {
        let trial = self.context.trial;
        if let Some(sample) = &trial.sample {
            return sample.share_of_traffic(
                &(trial.begins..trial.case.traffic_end()),
                self.context.now(),
            );
        }

        let seconds_until = |time: Time| time.since(trial.begins).as_secs_f64();
        (seconds_until(self.context.now()) / seconds_until(trial.case.traffic_end())).min(1.0)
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
            self.context.reads_begun = at;
        }
        if is_arrival_first {
            self.handle_next_arrival();
        } else {
            self.handle_next_event();
        }
        true
    }

    /// The time and the priority of the next arrival, to compare with those of the next event.
    #[inline(always)]
    fn next_arrival(&self) -> Option<(Time, Priority)> {
        let (at, priority) = self.clients.arrivals.next()?;
        // Rows of a trace with the same time begin in order, so a write waits for the read in the
        // row before it.
        if at == self.context.reads_begun {
            return Some((at, priority::READ_BEGINS));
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

    /// Prefetches the cache entries for the arrivals that have just been drawn.
    fn prefetch(&mut self) {
        let arrivals = self.clients.arrivals.just_merged();
        // Most often, all of them use the same cache.
        for run in arrivals.chunk_by(NextArrival::shares_cache_with) {
            let first = &run[0];
            let namespace = self.context.trial.case.populations[first.population].namespace;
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
