//! Observers measure a trial without influencing it. They probe whether writes are visible, follow
//! how writes spread, and answer what a read of a key would return.
//!
//! Observers get only a read-only [`TrialView`], so the compiler guarantees that they change no replica,
//! cache, queue, quota, budget or count. They keep their own state and counts, and schedule only
//! events of their own. A [`Probe`] does pass through the caches and replicas, so there a property
//! test takes the place of the compiler.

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
use crate::counters::{Merge, NamespaceCounters, Segmented, TrialResult};
use crate::effect::{Effect, Effects};
use crate::event::{CacheId, Event, ObserverEvent, ProbedWriteId};
use crate::group::ReplicaGroup;
use crate::priority;
use crate::requests::{Probe, ProbeKind};
use crate::trial::{OpScope, Trial};
use crate::write_log::{LoggedEvent, ScheduledEvent};
use probe::ProbedWrite;
use tracked_writes::TrackedWrites;

pub(crate) use tracked_writes::{ServedSince, TrackedWrite};

pub use what_if::{HypotheticalRead, WhatIfQuery};

/// The state and the counts of all observers of a trial.
#[derive(Default)]
pub(crate) struct Observers {
    /// The sampled writes that are probed, indexed by [`ProbedWriteId`].
    probed_writes: Vec<ProbedWrite>,
    /// The followed writes of each namespace.
    tracked_writes: Vec<TrackedWrites>,
    /// The question of [`ask`](crate::ask), if that runs the trial.
    query: Option<WhatIfQuery>,
    /// The responses to it that have arrived.
    responses: Vec<HypotheticalRead>,

    /// The observers' counts for each namespace.
    counters: Vec<Segmented<NamespaceCounters>>,

    /// Events that have yet to be scheduled.
    pending_events: Vec<DueEvent>,
    /// Probes that have yet to be sent.
    pending_probes: Vec<Probe>,
}

/// An event that observers want to handle at a time.
#[derive(Clone, Copy, Debug)]
struct DueEvent {
    at: Time,
    event: ObserverEvent,
}

impl DueEvent {
    /// The event as a consequence of a recorded write of `key`.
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

/// The writes that observers recorded while only writes were simulated. The simulation of reads
/// continues from them.
#[derive(Default)]
pub(crate) struct ObservedWrites {
    probed: Vec<ProbedWrite>,
    /// The followed writes of each namespace.
    tracked: Vec<Vec<TrackedWrite>>,
}

impl ObservedWrites {
    /// The followed writes of a namespace.
    pub(crate) fn tracked(&self, namespace: NamespaceIx) -> &[TrackedWrite] {
        self.tracked
            .get(namespace.index())
            .map_or(&[], Vec::as_slice)
    }
}

impl Observers {
    /// Creates the observers of a case; `None` if it observes no writes.
    pub(crate) fn new(trial: &Trial, scope: OpScope) -> Option<Box<Observers>> {
        let case = trial.case;
        let observes_writes = case.namespaces.iter().any(|namespace| {
            let plan = &namespace.visibility;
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

    /// Creates the observers for a simulation of reads that follows the simulation of all writes.
    pub(crate) fn for_reads(trial: &Trial, observed: &ObservedWrites) -> Option<Box<Observers>> {
        let mut observers = Observers::new(trial, OpScope::Reads)?;
        observers.probed_writes.clone_from(&observed.probed);
        Some(observers)
    }

    /// Observers that watch no location yet.
    pub(crate) fn idle(trial: &Trial) -> Observers {
        let mut observers = Observers::default();
        for _ in &trial.case.namespaces {
            let counters = Segmented::for_namespace(trial.case, &trial.grid, [].into_iter());
            observers.counters.push(counters);
            observers.tracked_writes.push(TrackedWrites::default());
        }
        observers
    }

    fn schedule(&mut self, at: Time, event: ObserverEvent) {
        self.pending_events.push(DueEvent { at, event });
    }

    /// Schedules the events and sends the probes that the observers have asked for since the last
    /// call.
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

    /// Handles the end of a probe, which has no version if it failed.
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

    /// Checks the locations whose reads pass a cache that has changed.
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

    /// Whether a change of this key at a replica or cache can affect a followed write.
    pub(crate) fn is_tracking(&self, namespace: NamespaceIx, key: KeyId) -> bool {
        self.tracked_writes[namespace].has_active_writes(key)
    }

    /// Prepares the observers for the reads of another group of locations, from the start of the
    /// trial. Returns the events that let them observe the recorded writes there.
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

    /// The observed writes, after a simulation of writes only.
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

    /// Removes the followed writes of each namespace, and returns since when the watched locations
    /// serve them.
    pub(crate) fn take_served_since(&mut self) -> impl Iterator<Item = Vec<ServedSince>> {
        self.tracked_writes
            .iter_mut()
            .map(TrackedWrites::take_served_since)
    }

    /// Adds the observers' counts to the observations at the end of a trial.
    pub(crate) fn report(mut self, trial: &Trial, result: &mut TrialResult) {
        for (index, counters) in self.counters.iter_mut().enumerate() {
            for (_, write) in &self.tracked_writes[index].writes {
                let namespace = &trial.case.namespaces[index];
                trial.record_tracked_write(namespace, write, write.served_since(), counters);
            }

            counters.finish();
            result.namespaces[index].merge(counters);
        }
    }
}

/// What observers can see of a trial.
pub(crate) struct TrialView<'w> {
    pub(crate) context: &'w Context<'w>,
    pub(crate) groups: &'w [ReplicaGroup<'w>],
    pub(crate) tiers: &'w [Tiers<'w>],
}
