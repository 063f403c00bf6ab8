//! Measures how long old values can be read. A sample of the writes is followed until no location
//! that reads can return an older version.
//!
//! A location is checked whenever something happens that may change what it serves: the commit, a
//! new version at a replica or in a cache, the expiry of an entry, or a fault. What a fetch in
//! progress will deliver is not known yet, so that is taken into account when it ends.

use edgelag_base::{KeyId, LocationIx, NamespaceIx, Time};
use edgelag_model::cache::Demand;
use edgelag_model::replication::Applied;

use super::followed_writes::{FollowedWrite, ReaderState};
use super::selection::Observed;
use super::{DueEvent, Observers, View};
use crate::effect::{Commit, FetchDelivery};
use crate::event::{CacheId, FollowedWriteId, ObserverEvent};
use crate::requests::StartedWrite;
use crate::trial::Part;
use crate::trial::streams::Purpose;
use crate::write_log::ScheduledEvent;

impl Observers {
    /// Follows a write from now on, if it belongs to the sample.
    pub(crate) fn follow(&mut self, view: &View, namespace: NamespaceIx, write: StartedWrite) {
        let now = view.context.now();
        let trial = view.context.trial;
        let share = trial.case.namespaces[namespace].visibility.followed_share;

        let writes = trial.weight(namespace, write.key, now);
        let draw = Purpose::Sample.nth(write.stream, 1).bits();
        let Some(observed) = Observed::select(trial, now, writes, share, draw) else {
            return;
        };

        let followed = FollowedWrite::new(write, observed, &view.groups[namespace], now);
        let followed_writes = &mut self.followed_writes[namespace];
        let index = followed_writes.insert(followed);
        followed_writes.add_to_key(index);
    }

    /// Handles a version that a replica has received.
    pub(crate) fn applied(&mut self, view: &View, namespace: NamespaceIx, applied: &Applied) {
        let state = &view.groups[namespace];
        self.followed_writes[namespace].reopen(applied.key, applied.held, state);

        // By position, because scheduling borrows all observers and a copy would allocate.
        for position in 0..self.followed_writes[namespace].of_key(applied.key).len() {
            let write = self.followed_writes[namespace].of_key(applied.key)[position];
            let followed = &mut self.followed_writes[namespace][write];
            let has_changed = followed.update(applied.replica, applied.held, state, applied.at);
            if has_changed {
                let id = FollowedWriteId { namespace, write };
                self.schedule_checks(view, id, |_, reader| reader.awaits_replicas);
            }
        }
        self.release_if_recorded(view, namespace, applied.key);
    }

    /// Handles the commit of a write. Checks all watched locations if the
    /// write is followed, and probes it if it belongs to the sample of probed writes.
    pub(crate) fn committed(&mut self, view: &View, commit: &Commit) {
        let Commit {
            namespace, version, ..
        } = *commit;
        let key = commit.write.key;
        if let Some(write) = self.followed_writes[namespace].find(key, version) {
            self.followed_write_commits(view, FollowedWriteId { namespace, write });
            self.release_if_recorded(view, namespace, key);
        }

        self.probe(view, commit);
    }

    fn followed_write_commits(&mut self, view: &View, id: FollowedWriteId) {
        let now = view.context.now();
        let followed = &mut self.followed_writes[id.namespace][id.write];
        followed.committed = now;
        self.schedule_checks(view, id, |_, _| true);
    }

    /// If only writes are simulated: a committed write that all replicas have is recorded
    /// completely, so changes of its key no longer matter.
    fn release_if_recorded(&mut self, view: &View, namespace: NamespaceIx, key: KeyId) {
        if view.context.part == Part::Writes {
            self.followed_writes[namespace].release_applied(key, view.context.now());
        }
    }

    /// Adds recorded writes, which keep their indices, and an event for the commit of each. Does
    /// nothing if no location is watched.
    pub(super) fn follow_recorded(
        &mut self,
        namespace: NamespaceIx,
        recorded: &[FollowedWrite],
        events: &mut Vec<ScheduledEvent>,
    ) {
        let followed_writes = &mut self.followed_writes[namespace];
        if followed_writes.watched.is_empty() {
            return;
        }

        for followed in recorded {
            let write = followed_writes.insert(followed.clone());
            let commit = DueEvent {
                at: followed.committed,
                event: ObserverEvent::Follow(FollowedWriteId { namespace, write }),
            };
            events.push(commit.caused_by_write(namespace, followed.write.key));
        }
    }

    /// Handles the commit of a recorded write.
    pub(super) fn follow_from_commit(&mut self, view: &View, id: FollowedWriteId) {
        self.followed_writes[id.namespace].add_to_key(id.write);
        self.schedule_checks(view, id, |_, _| true);
    }

    /// Checks the locations again whose cache now holds an older version than a settled write. For
    /// example, two writes commit in one order and are written through in the other.
    #[inline]
    pub(super) fn unsettle(
        &mut self,
        view: &View,
        cache: CacheId,
        key: KeyId,
        is_served: impl Fn(LocationIx) -> bool,
    ) {
        let followed_writes = &mut self.followed_writes[cache.namespace];
        if !followed_writes.knows(key) {
            return;
        }
        let now = view.context.now();
        let holder = view.tiers[cache.namespace].get(cache);
        let missing = holder
            .missing_names(key, now)
            .map(|(_, entry)| entry.snapshot);

        let group = &view.groups[cache.namespace];
        for held in missing.chain(holder.decide(key, Demand::Any, now).usable()) {
            followed_writes.reopen(key, held.version, group);
            followed_writes.for_each_missing(key, held.version, group, |location, reader| {
                if is_served(location) {
                    reader.settled = false;
                }
            });
        }
    }

    /// Schedules checks of the locations that may now serve another version of a key.
    pub(super) fn serving_changed(
        &mut self,
        view: &View,
        namespace: NamespaceIx,
        key: KeyId,
        has_changed: impl Fn(LocationIx) -> bool,
    ) {
        // By position, because scheduling borrows all observers and a copy would allocate.
        for position in 0..self.followed_writes[namespace].of_key(key).len() {
            let write = self.followed_writes[namespace].of_key(key)[position];
            let id = FollowedWriteId { namespace, write };
            self.schedule_checks(view, id, |location, _| has_changed(location));
        }
    }

    /// Keeps the windows of the writes that a fetch has missed open for as long as reads could join
    /// it.
    #[inline]
    pub(crate) fn extend_windows(&mut self, view: &View, delivery: FetchDelivery) {
        let FetchDelivery {
            cache,
            key,
            version,
            until,
        } = delivery;
        let group = &view.groups[cache.namespace];
        let followed_writes = &mut self.followed_writes[cache.namespace];

        followed_writes.for_each_missing(key, version, group, |location, reader| {
            if reader.since < until && view.reads_reach(cache, key, location) {
                reader.since = until;
            }
        });
    }

    /// Schedules checks of all locations after a fault or a change of membership: caches may be
    /// empty, locations may read other replicas, and replicas may have lost their disks.
    pub(crate) fn faults_change(&mut self, view: &View, namespace: NamespaceIx) {
        let followed_writes = &mut self.followed_writes[namespace];
        followed_writes.update_all(&view.groups[namespace], view.context.now());

        for key in followed_writes.sorted_keys() {
            self.serving_changed(view, namespace, key, |_| true);
        }
    }

    /// Schedules checks of a committed write at the locations that may serve another version now.
    /// They come after all other events of this instant, so each location is checked only once.
    fn schedule_checks(
        &mut self,
        view: &View,
        id: FollowedWriteId,
        has_changed: impl Fn(LocationIx, &ReaderState) -> bool,
    ) {
        let now = view.context.now();
        let followed_writes = &mut self.followed_writes[id.namespace];
        let followed = &mut followed_writes.writes[id.write as usize];
        if followed.committed > now {
            return;
        }

        let locations = &view.groups[id.namespace].spec.visibility.readers;
        let readers = followed.readers.iter_mut().zip(&followed_writes.watched);
        for (reader, (state, &position)) in (0..).zip(readers) {
            if state.settled
                || state.is_due
                || !has_changed(locations[usize::from(position)], state)
            {
                continue;
            }

            state.is_due = true;
            let event = ObserverEvent::CheckVisibility { write: id, reader };
            self.new_events.push(DueEvent { at: now, event });
        }
    }

    /// Checks whether a watched location could return an older version than a followed write now.
    pub(super) fn check_visibility(&mut self, view: &View, id: FollowedWriteId, reader: u16) {
        let now = view.context.now();
        let followed_writes = &mut self.followed_writes[id.namespace];
        let Some(followed) = followed_writes.writes.get_mut(id.write as usize) else {
            return;
        };
        let is_applied = followed.is_applied(now);
        let is_lost = followed.applied.iter().all(|&at| at == Time::NEVER);
        let next_applied = followed.next_applied(now);

        let state = &mut followed.readers[usize::from(reader)];
        state.is_due = false;
        if followed.committed > now || state.settled {
            return;
        }
        if followed.observed.is_interrupted_by(view.context.trial, now) {
            self.finish(view, id);
            return;
        }

        // Faults are lifted after the trial so that it can drain. No client reads from a replica
        // that comes back then, so its old values must not reopen a window. But a write that no
        // replica has is gone for good, and reads that waited may already have missed it.
        let until = followed.observed.until;
        let has_faults = view.groups[id.namespace].spec.has_faults;
        if has_faults && !is_lost && state.since < until && until <= now {
            return;
        }

        let position = followed_writes.watched[usize::from(reader)];
        let locations = &view.groups[id.namespace].spec.visibility.readers;
        let location = locations[usize::from(position)];
        let serving = view.would_serve(id.namespace, location, &followed.write, is_applied);

        if !serving.fresh && view.groups[id.namespace].spec.has_faults {
            let onsets = view.context.trial.grid.onsets_in(followed.committed..now);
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
            self.set_aside_if_settled(view, id);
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

    fn set_aside_if_settled(&mut self, view: &View, id: FollowedWriteId) {
        let readers = &self.followed_writes[id.namespace][id.write].readers;
        if readers.iter().all(|reader| reader.settled) {
            self.followed_writes[id.namespace].settle(id.write, &view.groups[id.namespace]);
        }
    }

    /// Stops following a write whose sampling window has ended, and counts it.
    fn finish(&mut self, view: &View, id: FollowedWriteId) {
        let followed_writes = &mut self.followed_writes[id.namespace];
        let followed = followed_writes.remove(id.write);

        let trial = view.context.trial;
        let spec = &trial.case.namespaces[id.namespace];
        let tally = &mut self.tallies[id.namespace];
        trial.count_followed(spec, &followed, followed.served_since(), tally);
    }
}
