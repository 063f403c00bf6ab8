//! Measures how long old values can be read. A sample of the writes is followed until no location
//! that reads can return an older version.
//!
//! A location is checked whenever something happens that may change what it serves: the commit, a
//! new version at a replica or in a cache, the expiry of an entry, or a fault. What a fetch in
//! progress will deliver is not known yet, so that is taken into account when it ends.

use edgelag_base::{KeyId, LocationIx, NamespaceIx, Time};
use edgelag_model::cache::LookupMode;
use edgelag_model::replication::AppliedVersion;

use super::selection::ObservationWeight;
use super::tracked_writes::{ReaderState, TrackedWrite};
use super::{DueEvent, Observers, TrialView};
use crate::effect::{Commit, FetchDelivery};
use crate::event::{CacheId, ObserverEvent, TrackedWriteId};
use crate::requests::StartedWrite;
use crate::trial::OpScope;
use crate::trial::streams::StreamLabel;
use crate::write_log::ScheduledEvent;

impl Observers {
    /// Follows a write from now on, if it belongs to the sample.
    pub(crate) fn track_write(
        &mut self,
        view: &TrialView,
        namespace: NamespaceIx,
        write: StartedWrite,
    ) {
        let now = view.context.now();
        let trial = view.context.trial;
        let fraction = trial.case.namespaces[namespace].visibility.tracked_fraction;

        let sampling_weight = trial.weight(namespace, write.key, now);
        let random_bits = StreamLabel::Sample.nth(write.stream, 1).bits();
        let Some(observed) =
            ObservationWeight::select(trial, now, sampling_weight, fraction, random_bits)
        else {
            return;
        };

        let tracked = TrackedWrite::new(write, observed, &view.groups[namespace], now);
        let tracked_writes = &mut self.tracked_writes[namespace];
        let index = tracked_writes.insert(tracked);
        tracked_writes.activate(index);
    }

    /// Handles a version that a replica has received.
    pub(crate) fn on_version_applied(
        &mut self,
        view: &TrialView,
        namespace: NamespaceIx,
        applied: &AppliedVersion,
    ) {
        let group = &view.groups[namespace];
        self.tracked_writes[namespace].reopen(applied.key, applied.held, group);

        // By position, because scheduling borrows all observers and a copy would allocate.
        for position in 0..self.tracked_writes[namespace]
            .active_writes(applied.key)
            .len()
        {
            let write = self.tracked_writes[namespace].active_writes(applied.key)[position];
            let tracked = &mut self.tracked_writes[namespace][write];
            let has_changed = tracked.update(applied.replica, applied.held, group, applied.at);
            if has_changed {
                let id = TrackedWriteId { namespace, write };
                self.schedule_checks(view, id, |_, reader| reader.awaits_replicas);
            }
        }
        self.release_if_recorded(view, namespace, applied.key);
    }

    /// Handles the commit of a write. Checks all watched locations if the
    /// write is followed, and probes it if it belongs to the sample of probed writes.
    pub(crate) fn on_commit(&mut self, view: &TrialView, commit: &Commit) {
        let Commit {
            namespace, version, ..
        } = *commit;
        let key = commit.write.key;
        if let Some(write) = self.tracked_writes[namespace].find(key, version) {
            self.on_tracked_commit(view, TrackedWriteId { namespace, write });
            self.release_if_recorded(view, namespace, key);
        }

        self.probe(view, commit);
    }

    fn on_tracked_commit(&mut self, view: &TrialView, id: TrackedWriteId) {
        let now = view.context.now();
        let tracked = &mut self.tracked_writes[id.namespace][id.write];
        tracked.committed = now;
        self.schedule_checks(view, id, |_, _| true);
    }

    /// If only writes are simulated: a committed write that all replicas have is recorded
    /// completely, so changes of its key no longer matter.
    fn release_if_recorded(&mut self, view: &TrialView, namespace: NamespaceIx, key: KeyId) {
        if view.context.scope == OpScope::Writes {
            self.tracked_writes[namespace].release_applied(key, view.context.now());
        }
    }

    /// Adds recorded writes, which keep their indices, and an event for the commit of each. Does
    /// nothing if no location is watched.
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

    /// Handles the commit of a recorded write.
    pub(super) fn track_from_commit(&mut self, view: &TrialView, id: TrackedWriteId) {
        self.tracked_writes[id.namespace].activate(id.write);
        self.schedule_checks(view, id, |_, _| true);
    }

    /// Checks the locations again whose cache now holds an older version than a settled write. For
    /// example, two writes commit in one order and are written through in the other.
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

        let group = &view.groups[cache.namespace];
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

    /// Schedules checks of the locations that may now serve another version of a key.
    pub(super) fn recheck_key(
        &mut self,
        view: &TrialView,
        namespace: NamespaceIx,
        key: KeyId,
        has_changed: impl Fn(LocationIx) -> bool,
    ) {
        // By position, because scheduling borrows all observers and a copy would allocate.
        for position in 0..self.tracked_writes[namespace].active_writes(key).len() {
            let write = self.tracked_writes[namespace].active_writes(key)[position];
            let id = TrackedWriteId { namespace, write };
            self.schedule_checks(view, id, |location, _| has_changed(location));
        }
    }

    /// Keeps the windows of the writes that a fetch has missed open for as long as reads could join
    /// it.
    #[inline]
    pub(crate) fn extend_windows(&mut self, view: &TrialView, delivery: FetchDelivery) {
        let FetchDelivery {
            cache,
            key,
            version,
            until,
        } = delivery;
        let group = &view.groups[cache.namespace];
        let tracked_writes = &mut self.tracked_writes[cache.namespace];

        tracked_writes.for_each_missed(key, version, group, |location, reader| {
            if reader.since < until && view.reads_reach(cache, key, location) {
                reader.since = until;
            }
        });
    }

    /// Schedules checks of all locations after a fault or a change of membership: caches may be
    /// empty, locations may read other replicas, and replicas may have lost their disks.
    pub(crate) fn on_faults_changed(&mut self, view: &TrialView, namespace: NamespaceIx) {
        let tracked_writes = &mut self.tracked_writes[namespace];
        tracked_writes.update_all(&view.groups[namespace], view.context.now());

        for key in tracked_writes.sorted_keys() {
            self.recheck_key(view, namespace, key, |_| true);
        }
    }

    /// Schedules checks of a committed write at the locations that may serve another version now.
    /// They come after all other events of this instant, so each location is checked only once.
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

    /// Checks whether a watched location could return an older version than a followed write now.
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

        // Faults are lifted after the trial so that it can drain. No client reads from a replica
        // that comes back then, so its old values must not reopen a window. But a write that no
        // replica has is gone for good, and reads that waited may already have missed it.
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

        // No event announces the expiry of a cache entry, nor that a replica receives a recorded
        // write, so the check has to be planned.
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
        let readers = &self.tracked_writes[id.namespace][id.write].readers;
        if readers.iter().all(|reader| reader.settled) {
            self.tracked_writes[id.namespace].settle(id.write, &view.groups[id.namespace]);
        }
    }

    /// Stops following a write whose sampling window has ended, and counts it.
    fn finish(&mut self, view: &TrialView, id: TrackedWriteId) {
        let tracked_writes = &mut self.tracked_writes[id.namespace];
        let tracked = tracked_writes.remove(id.write);

        let trial = view.context.trial;
        let spec = &trial.case.namespaces[id.namespace];
        let counters = &mut self.counters[id.namespace];
        trial.record_tracked_write(spec, &tracked, tracked.served_since(), counters);
    }
}
