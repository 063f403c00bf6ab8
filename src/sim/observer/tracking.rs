//! Measures staleness windows: how long an old value stays readable after a write commits. Each
//! sampled write is tracked until no reader location can return an older version.
//!
//! Checks are event-driven. A commit, a new version in a replica or cache, a cache expiry, or a
//! fault triggers a check at each affected location. An in-flight fetch has no result yet, so it is
//! accounted for retroactively when it completes.

use edgelag_base::{KeyId, LocationIx, NamespaceIx, Time};
use edgelag_model::cache::LookupMode;
use edgelag_model::replication::AppliedVersion;

use super::selection::ObservationWeight;
use super::tracked_writes::{ReaderState, TrackedWrite};
use super::{DueEvent, Observers, TrialView};
use crate::context::effect::{Commit, FetchDelivery};
use crate::event::{CacheId, ObserverEvent, TrackedWriteId};
use crate::group::write_log::ScheduledEvent;
use crate::request::StartedWrite;
use crate::trial::OpScope;
use crate::trial::streams::StreamLabel;

impl Observers {
    /// Starts tracking `write` if sampling selects it.
    pub(crate) fn track_write(
        &mut self,
        view: &TrialView,
        namespace: NamespaceIx,
        write: StartedWrite,
    ) {
        let now = view.context.now();
        let trial = view.context.trial;
        let fraction = trial.case.plan.namespaces[namespace]
            .observation
            .tracked_fraction;

        let sampling_weight = trial.weight(namespace, write.key, now);
        let random_bits = StreamLabel::Sample.nth(write.stream, 1).bits();
        let selected =
            ObservationWeight::select(trial, now, sampling_weight, fraction, random_bits);
        let Some(observed) = selected.and_then(|all| self.thin(view, namespace, &write, all))
        else {
            return;
        };

        let tracked = TrackedWrite::new(
            write,
            observed,
            view.groups[namespace].for_key(write.key),
            now,
        );
        let tracked_writes = &mut self.tracked_writes[namespace];
        let index = tracked_writes.insert(tracked);
        tracked_writes.activate(index);
    }

    /// Tracks fewer of a key's writes, with more weight, the more of them are still on their way to
    /// the replicas. Every change to the key checks them all, so a backlog would take quadratic time.
    fn thin(
        &self,
        view: &TrialView,
        namespace: NamespaceIx,
        write: &StartedWrite,
        observed: ObservationWeight,
    ) -> Option<ObservationWeight> {
        /// The tracked fraction halves each time that the backlog grows by this many tracked writes.
        const WRITES_PER_HALVING: usize = 128;

        let visibility = &view.groups[namespace].spec.visibility;
        if visibility.observed_fraction.is_some() {
            return Some(observed);
        }

        let backlog = self.tracked_writes[namespace].backlog(write.key, view.context.now());
        let stride = 2_u64.saturating_pow((backlog / WRITES_PER_HALVING) as u32);
        let random_bits = StreamLabel::Sample.nth(write.stream, 2).bits();
        random_bits
            .is_multiple_of(stride)
            .then(|| ObservationWeight {
                weight: observed.weight.saturating_mul(stride),
                ..observed
            })
    }

    /// Updates a key's tracked writes after a replica applies a version, and schedules any
    /// resulting checks.
    pub(crate) fn on_version_applied(
        &mut self,
        view: &TrialView,
        namespace: NamespaceIx,
        applied: &AppliedVersion,
    ) {
        let group = view.groups[namespace].for_key(applied.key);
        for write in self.tracked_writes[namespace].update_key(applied, group) {
            let id = TrackedWriteId { namespace, write };
            self.schedule_checks(view, id, |_, reader| reader.awaits_replicas);
        }
        self.release_if_recorded(view, namespace, applied.key);
    }

    /// Handles a commit. Schedules a visibility check at every watched location if the write is
    /// tracked, and schedules probes if it's sampled for probing.
    pub(crate) fn on_commit(&mut self, view: &TrialView, commit: &Commit) {
        let Commit {
            namespace, version, ..
        } = *commit;
        let key = commit.write.key;
        let now = view.context.now();
        if let Some(write) = self.tracked_writes[namespace].commit(key, version, now) {
            self.schedule_checks(view, TrackedWriteId { namespace, write }, |_, _| true);
            self.release_if_recorded(view, namespace, key);
        }

        self.probe(view, commit);
    }

    /// Stops updating the committed, fully replicated writes to `key`, since their records are
    /// complete. Only applies in the write-only pass.
    fn release_if_recorded(&mut self, view: &TrialView, namespace: NamespaceIx, key: KeyId) {
        if view.context.scope == OpScope::Writes {
            self.tracked_writes[namespace].release_applied(key, view.context.now());
        }
    }

    /// Loads the tracked writes from the write-only pass, preserving their indices, and appends one
    /// commit event per write to `events`. Does nothing if no location is watched.
    pub(super) fn track_recorded(
        &mut self,
        namespace: NamespaceIx,
        recorded: &[TrackedWrite],
        events: &mut Vec<ScheduledEvent>,
    ) {
        let tracked_writes = &mut self.tracked_writes[namespace];
        if tracked_writes.watched.is_empty() {
            return;
        }

        for tracked in recorded {
            let write = tracked_writes.insert(tracked.clone());
            let commit = DueEvent {
                at: tracked.committed,
                event: ObserverEvent::Track(TrackedWriteId { namespace, write }),
            };
            events.push(commit.into_scheduled(namespace, tracked.write.key));
        }
    }

    /// Starts tracking a write recorded in the write-only pass and schedules its first visibility
    /// checks. Runs at the write's commit time.
    pub(super) fn track_from_commit(&mut self, view: &TrialView, id: TrackedWriteId) {
        self.tracked_writes[id.namespace].activate(id.write);
        self.schedule_checks(view, id, |_, _| true);
    }

    /// Resumes tracking fully propagated writes at the locations that `cache` serves, if the cache
    /// has regressed to an older version. Out-of-order write-throughs can cause this.
    #[inline]
    pub(super) fn unsettle(
        &mut self,
        view: &TrialView,
        cache: CacheId,
        key: KeyId,
        is_served: impl Fn(LocationIx) -> bool,
    ) {
        let tracked_writes = &mut self.tracked_writes[cache.namespace];
        if !tracked_writes.contains_key(key) {
            return;
        }
        let now = view.context.now();
        let holder = view.tiers[cache.namespace].get(cache);
        let negative_entries = holder
            .missing_names(key, now)
            .map(|(_, entry)| entry.response);

        let group = view.groups[cache.namespace].for_key(key);
        for held in
            negative_entries.chain(holder.decide(key, LookupMode::Any, now).servable_response())
        {
            tracked_writes.reopen(key, held.version, group);
            tracked_writes.for_each_missed(key, held.version, group, |location, reader| {
                if is_served(location) {
                    reader.settled = false;
                }
            });
        }
    }

    /// Schedules checks for the active, committed writes to `key` at each location matching `has_changed`.
    pub(super) fn recheck_key(
        &mut self,
        view: &TrialView,
        namespace: NamespaceIx,
        key: KeyId,
        has_changed: impl Fn(LocationIx) -> bool,
    ) {
        // Loop by index: `schedule_checks` needs `&mut self`, and cloning the list would allocate.
        for position in 0..self.tracked_writes[namespace].committed_writes(key).len() {
            let write = self.tracked_writes[namespace].committed_writes(key)[position];
            let id = TrackedWriteId { namespace, write };
            self.schedule_checks(view, id, |location, _| has_changed(location));
        }
    }

    /// Extends the staleness window of each write that a fetch missed, up to the last moment a read
    /// could have joined that fetch.
    #[inline]
    pub(crate) fn extend_windows(&mut self, view: &TrialView, delivery: FetchDelivery) {
        let FetchDelivery {
            cache,
            key,
            version,
            until,
        } = delivery;
        let group = view.groups[cache.namespace].for_key(key);
        let tracked_writes = &mut self.tracked_writes[cache.namespace];

        tracked_writes.for_each_missed(key, version, group, |location, reader| {
            if reader.since < until && view.reads_reach(cache, key, location) {
                reader.since = until;
            }
        });
    }

    /// Schedules checks at every location after a fault or membership change, which may have
    /// flushed caches, rerouted reads, or wiped replica disks.
    pub(crate) fn on_faults_changed(&mut self, view: &TrialView, namespace: NamespaceIx) {
        let tracked_writes = &mut self.tracked_writes[namespace];
        tracked_writes.update_all(&view.groups[namespace], view.context.now());

        for key in tracked_writes.sorted_keys() {
            self.recheck_key(view, namespace, key, |_| true);
        }
    }

    /// Schedules a visibility check for a committed write at each location that is still tracked
    /// and matches `has_changed`. Checks run after all other events at this instant, so
    /// simultaneous changes coalesce into one check per location.
    fn schedule_checks(
        &mut self,
        view: &TrialView,
        id: TrackedWriteId,
        has_changed: impl Fn(LocationIx, &ReaderState) -> bool,
    ) {
        let now = view.context.now();
        let tracked_writes = &mut self.tracked_writes[id.namespace];
        let tracked = &mut tracked_writes.writes[id.write as usize];
        if tracked.committed > now {
            return;
        }

        let locations = &view.groups[id.namespace].spec.visibility.readers;
        let readers = tracked.readers.iter_mut().zip(&tracked_writes.watched);
        for (reader, (state, &position)) in (0..).zip(readers) {
            if state.settled
                || state.is_due
                || !has_changed(locations[usize::from(position)], state)
            {
                continue;
            }

            state.is_due = true;
            let event = ObserverEvent::CheckVisibility { write: id, reader };
            self.pending_events.push(DueEvent { at: now, event });
        }
    }

    /// Checks whether a watched location could currently miss a tracked write, and updates its
    /// staleness window.
    pub(super) fn check_visibility(&mut self, view: &TrialView, id: TrackedWriteId, reader: u16) {
        let now = view.context.now();
        let tracked_writes = &mut self.tracked_writes[id.namespace];
        let Some(tracked) = tracked_writes.writes.get_mut(id.write as usize) else {
            return;
        };
        let is_applied = tracked.is_applied(now);
        let is_lost = tracked.applied.iter().all(|&at| at == Time::NEVER);
        let next_applied = tracked.next_applied(now);

        let state = &mut tracked.readers[usize::from(reader)];
        state.is_due = false;
        if tracked.committed > now || state.settled {
            return;
        }
        if tracked.observed.is_interrupted_by(view.context.trial, now) {
            self.finish(view, id);
            return;
        }

        // Faults are cleared at the end of a trial so that in-flight operations can finish. A
        // replica that recovers at that point serves no clients, so its stale data must not reopen
        // a staleness window. The exception is a write that no replica holds: it is permanently
        // lost, and blocked reads may have missed it.
        let until = tracked.observed.until;
        let has_faults = view.groups[id.namespace].spec.has_faults;
        if has_faults && !is_lost && state.since < until && until <= now {
            return;
        }

        let position = tracked_writes.watched[usize::from(reader)];
        let locations = &view.groups[id.namespace].spec.visibility.readers;
        let location = locations[usize::from(position)];
        let serving = view.would_serve(id.namespace, location, &tracked.write, is_applied);

        if !serving.fresh && view.groups[id.namespace].spec.has_faults {
            let onsets = view.context.trial.grid.onsets_in(tracked.committed..now);
            if onsets
                .first()
                .is_some_and(|onset| state.since < onset.start)
            {
                state.closed_before_fault = state.since;
            }
        }

        state.since = if serving.fresh {
            state.since.min(now)
        } else {
            Time::NEVER
        };
        state.settled = serving.settled;
        state.awaits_replicas = serving.awaits_replicas;
        if state.settled {
            self.deactivate_if_settled(view, id);
            return;
        }

        // No event fires when a cache entry expires or when a replica applies a write from the
        // write-only pass, so set a timer for the next such change.
        let mut next_change = serving.next_expiry;
        if serving.awaits_replicas {
            next_change = next_change.min(next_applied);
        }
        let is_scheduled = now < state.next_check && state.next_check <= next_change;
        if next_change != Time::NEVER && !is_scheduled {
            state.next_check = next_change;
            self.schedule(
                next_change,
                ObserverEvent::CheckVisibility { write: id, reader },
            );
        }
    }

    fn deactivate_if_settled(&mut self, view: &TrialView, id: TrackedWriteId) {
        let tracked = &self.tracked_writes[id.namespace][id.write];
        if tracked.readers.iter().all(|reader| reader.settled) {
            let group = view.groups[id.namespace].for_key(tracked.write.key);
            self.tracked_writes[id.namespace].settle(id.write, group);
        }
    }

    /// Stops tracking a write whose sampling window has ended, and records its results.
    fn finish(&mut self, view: &TrialView, id: TrackedWriteId) {
        let tracked_writes = &mut self.tracked_writes[id.namespace];
        let tracked = tracked_writes.remove(id.write);

        let trial = view.context.trial;
        let counters = &mut self.counters[id.namespace];
        trial.record_tracked_write(id.namespace, &tracked, tracked.served_since(), counters);
    }
}
