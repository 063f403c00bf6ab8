//! Measures a trial without perturbing it. Observers probe write visibility, track write
//! propagation, and run what-if reads.
//!
//! Observers see the trial through a read-only [`TrialView`], so the compiler guarantees that they
//! can't modify a replica, cache, queue, quota, budget, or counter. They keep separate state and
//! counters, and schedule only their own events. The exception is a [`Probe`], which travels
//! through the real caches and replicas. A property test checks that probes have no side effects.

pub(crate) mod isolated;
mod probe;
mod propagation;
mod round_trips;
mod selection;
mod serving;
mod time_to_visibility;
pub(crate) mod tracked_writes;
mod tracking;
mod what_if;

use edgelag_base::{KeyId, LocationIx, NamespaceIx, Probability, Time, Version};
use edgelag_model::case::CacheGroup;

use crate::cache::tiers::Tiers;
use crate::context::Context;
use crate::context::effect::{Effect, Effects};
use crate::counters::{Merge, NamespaceCounters, Segmented, TrialResult};
use crate::event::priority;
use crate::event::{CacheId, Event, ObserverEvent, ProbedWriteId};
use crate::group::ReplicaGroups;
use crate::group::write_log::{LoggedEvent, ScheduledEvent};
use crate::request::{Probe, ProbeKind};
use crate::trial::{OpScope, Trial};
use probe::ProbedWrite;
use tracked_writes::TrackedWrites;

pub(crate) use tracked_writes::{ServedSince, TrackedWrite};

pub use what_if::{HypotheticalRead, WhatIfQuery};

/// All observer state and counters for one trial.
#[derive(Default)]
pub(crate) struct Observers {
    /// Writes sampled for probing, indexed by [`ProbedWriteId`].
    probed_writes: Vec<ProbedWrite>,
    /// Indexed by namespace.
    tracked_writes: Vec<TrackedWrites>,
    /// The what-if query, if `run_what_if` is running this trial.
    query: Option<WhatIfQuery>,
    /// Responses to `query` received so far.
    responses: Vec<HypotheticalRead>,

    /// Observer-only counters, indexed by namespace.
    counters: Vec<Segmented<NamespaceCounters>>,

    /// Events to schedule on the next `flush`.
    pending_events: Vec<DueEvent>,
    /// Probes to send on the next `flush`.
    pending_probes: Vec<Probe>,
}

/// An observer event and the time it should fire.
#[derive(Clone, Copy, Debug)]
struct DueEvent {
    at: Time,
    event: ObserverEvent,
}

impl DueEvent {
    /// Converts this event into a `ScheduledEvent` for the read pass. `key` is the observed write's
    /// key.
    fn into_scheduled(self, namespace: NamespaceIx, key: KeyId) -> ScheduledEvent {
        ScheduledEvent {
            namespace,
            key,
            at: self.at,
            priority: priority::OBSERVER,
            event: LoggedEvent::Observer(self.event),
        }
    }
}

/// The writes that observers record during the write pass and hand off to the read pass.
#[derive(Default)]
pub(crate) struct ObservedWrites {
    probed: Vec<ProbedWrite>,
    /// Indexed by namespace.
    tracked: Vec<Vec<TrackedWrite>>,
}

impl ObservedWrites {
    pub(crate) fn tracked(&self, namespace: NamespaceIx) -> &[TrackedWrite] {
        self.tracked
            .get(namespace.index())
            .map_or(&[], Vec::as_slice)
    }
}

impl Observers {
    /// Creates a trial's observers, or returns `None` if no namespace probes or tracks writes.
    pub(crate) fn new(trial: &Trial, scope: OpScope) -> Option<Box<Observers>> {
        let case = trial.case;
        let observes_writes = case.plan.namespaces.iter().any(|namespace| {
            let plan = &namespace.observation;
            plan.probed_fraction != Probability::ZERO || plan.tracked_fraction != Probability::ZERO
        });
        if !observes_writes {
            return None;
        }

        let mut observers = Observers::idle(trial);
        if scope == OpScope::Everything {
            for (writes, namespace) in observers.tracked_writes.iter_mut().zip(&case.namespaces) {
                writes.watch(&namespace.visibility, |_| true);
            }
        }
        Some(Box::new(observers))
    }

    /// Creates observers for the read pass, seeded with the probed writes from the write pass.
    pub(crate) fn for_reads(trial: &Trial, observed: &ObservedWrites) -> Option<Box<Observers>> {
        let mut observers = Observers::new(trial, OpScope::Reads)?;
        observers.probed_writes.clone_from(&observed.probed);
        Some(observers)
    }

    /// Creates observers that aren't watching any location yet.
    pub(crate) fn idle(trial: &Trial) -> Observers {
        let mut observers = Observers::default();
        for index in trial.case.namespace_indices() {
            let counters = Segmented::for_namespace(trial.case, index, &trial.grid, [].into_iter());
            observers.counters.push(counters);
            observers.tracked_writes.push(TrackedWrites::default());
        }
        observers
    }

    fn schedule(&mut self, at: Time, event: ObserverEvent) {
        self.pending_events.push(DueEvent { at, event });
    }

    /// Schedules all pending events and sends all pending probes.
    #[inline]
    pub(crate) fn flush(&mut self, context: &mut Context, effects: &mut Effects) {
        if self.pending_events.is_empty() && self.pending_probes.is_empty() {
            return;
        }

        for DueEvent { at, event } in self.pending_events.drain(..) {
            context.schedule_at(at, priority::OBSERVER, Event::Observer(event));
        }
        for probe in self.pending_probes.drain(..) {
            effects.emit(Effect::Probe(probe));
        }
    }

    /// Handles a completed probe. `version` is `None` if the probe failed.
    pub(crate) fn handle_probe_result(
        &mut self,
        view: &TrialView,
        probe: Probe,
        version: Option<Version>,
    ) {
        match (probe.kind, version) {
            (ProbeKind::Visibility { write, delay }, Some(version)) => {
                self.on_probe_response(view, write, delay, probe.location, version);
            }
            (ProbeKind::Visibility { .. }, None) => {}
            (ProbeKind::WhatIf, _) => self.on_what_if_response(view, probe.location, version),
        }
    }

    /// Rechecks visibility at every location that reads through `cache`, after its entry for `key`
    /// changes.
    #[inline]
    pub(crate) fn entry_changed(&mut self, view: &TrialView, cache: CacheId, key: KeyId) {
        let spec = view.groups[cache.namespace].spec;
        let is_served =
            |reader| CacheGroup::serving(spec, cache.tier, cache.location).serves(spec, reader);
        self.unsettle(view, cache, key, is_served);
        self.recheck_key(view, cache.namespace, key, is_served);
    }

    pub(crate) fn handle_event(&mut self, view: &TrialView, event: ObserverEvent) {
        match event {
            ObserverEvent::ProbeDue { write, delay } => self.send_probes(view, write, delay),
            ObserverEvent::Track(write) => self.track_from_commit(view, write),
            ObserverEvent::CheckVisibility { write, reader } => {
                self.check_visibility(view, write, reader);
            }
            ObserverEvent::StartWhatIf => self.send_what_if_probes(view),
        }
    }

    /// Returns whether a replica or cache change to `key` can affect a tracked write.
    pub(crate) fn is_tracking(&self, namespace: NamespaceIx, key: KeyId) -> bool {
        self.tracked_writes[namespace].has_active_writes(key)
    }

    /// Switches the read pass to another location group, starting over from the beginning of the
    /// trial. Returns the events needed to observe the recorded writes from those locations.
    pub(crate) fn start_location_group(
        &mut self,
        view: &TrialView,
        group: &[LocationIx],
        observed: &ObservedWrites,
    ) -> Vec<ScheduledEvent> {
        let mut events = Vec::new();

        for (position, writes) in observed.tracked.iter().enumerate() {
            let namespace = NamespaceIx::from_position(position);
            let visibility = &view.context.trial.case.namespaces[namespace].visibility;
            self.tracked_writes[namespace].watch(visibility, |location| group.contains(&location));
            self.track_recorded(namespace, writes, &mut events);
        }

        for (id, write) in (0..).map(ProbedWriteId).zip(&self.probed_writes) {
            for due in write.probe_events(view, id) {
                events.push(due.into_scheduled(write.namespace, write.key));
            }
        }

        events
    }

    /// Extracts the observed writes at the end of the write pass.
    pub(crate) fn into_observed_writes(self) -> ObservedWrites {
        let tracked = self
            .tracked_writes
            .into_iter()
            .map(TrackedWrites::into_writes)
            .collect();
        ObservedWrites {
            probed: self.probed_writes,
            tracked,
        }
    }

    /// Drains each namespace's tracked writes, yielding the times at which the watched locations
    /// started serving them.
    pub(crate) fn take_served_since(&mut self) -> impl Iterator<Item = Vec<ServedSince>> {
        self.tracked_writes
            .iter_mut()
            .map(TrackedWrites::take_served_since)
    }

    /// Merges the observer counters into `result` at the end of a trial.
    pub(crate) fn report(mut self, trial: &Trial, result: &mut TrialResult) {
        for (index, counters) in self.counters.iter_mut().enumerate() {
            for (_, write) in &self.tracked_writes[index].writes {
                let namespace = NamespaceIx::from_position(index);
                trial.record_tracked_write(namespace, write, write.served_since(), counters);
            }

            counters.finish();
            result.namespaces[index].merge(counters);
        }
    }
}

/// The read-only view of a trial that observers get.
pub(crate) struct TrialView<'w> {
    pub(crate) context: &'w Context<'w>,
    pub(crate) groups: &'w [ReplicaGroups<'w>],
    pub(crate) tiers: &'w [Tiers<'w>],
}
