//! Bookkeeping for tracked writes: which replicas hold each write and which locations serve it.

use std::ops::{Index, IndexMut};

use rustc_hash::FxHashMap;
use slab::Slab;

use edgelag_base::{KeyId, LocationIx, ReplicaIx, Time, Version};
use edgelag_model::case::Visibility;
use edgelag_model::replication::AppliedVersion;

use super::selection::ObservationWeight;
use crate::group::{ReplicaGroup, ReplicaGroups};
use crate::request::StartedWrite;

/// One namespace's tracked writes.
#[derive(Default)]
pub(super) struct TrackedWrites {
    pub(super) writes: Slab<TrackedWrite>,
    /// The writes to update when a key changes on a replica or in a cache.
    active: FxHashMap<KeyId, ActiveWrites>,
    /// Writes that no watched location can miss anymore, by key, in the order that they settled.
    /// They move back to `active` only if an older version reappears.
    settled: FxHashMap<KeyId, Vec<SettledWrite>>,
    /// The sum of [`ReplicaGroup::rollbacks`] when the settled writes were last checked.
    rollbacks: u64,
    /// The watched locations, as indices into [`Visibility::readers`].
    pub(super) watched: Vec<u16>,
    /// Results for writes loaded from the write-only pass.
    served_since: Vec<ServedSince>,
}

/// One key's active writes, as indices into [`TrackedWrites::writes`].
///
/// An overloaded replica can hold up thousands of a hot key's writes while millions of fills and
/// repairs go by, so those events must not visit the writes that they can't affect.
#[derive(Default)]
struct ActiveWrites {
    committed: Vec<u32>,
    /// No read can miss these yet, so only the replicas matter to them.
    uncommitted: Vec<u32>,
    /// The replica versions that all of these writes have been updated with.
    known_versions: Vec<(ReplicaIx, Version)>,
}

impl ActiveWrites {
    fn iter(&self) -> impl Iterator<Item = u32> {
        self.committed.iter().chain(&self.uncommitted).copied()
    }
}

/// An entry in a key's list of settled writes.
#[derive(Clone, Copy)]
struct SettledWrite {
    /// Index into [`TrackedWrites::writes`].
    index: u32,
    /// How many of the entries just before this one its version may not include. It includes all
    /// earlier ones. Replicas that merge writes can't put concurrent writes in order.
    concurrent: usize,
}

/// The time at which a tracked write became visible at one location.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ServedSince {
    /// Index into the namespace's tracked writes.
    pub(crate) write: u32,
    /// The location, as an index into [`Visibility::readers`].
    pub(crate) reader: u16,
    /// When the write became visible, or [`Time::NEVER`] if the trial ended first.
    pub(crate) since: Time,
}

/// A sampled write and its propagation state across replicas and reader locations.
#[derive(Clone)]
pub(crate) struct TrackedWrite {
    pub(super) write: StartedWrite,
    pub(super) observed: ObservationWeight,
    /// The commit time; [`Time::NEVER`] if pending.
    pub(super) committed: Time,
    /// When each replica applied this version or a newer one, or [`Time::NEVER`] if the replica
    /// lacks it. Replicas that don't store the key count as up to date.
    pub(super) applied: Vec<Time>,
    /// One entry per watched location.
    pub(super) readers: Vec<ReaderState>,
}

/// A tracked write's visibility at one location.
#[derive(Clone, Copy, Debug)]
pub(super) struct ReaderState {
    /// When the location stopped returning older versions, or [`Time::NEVER`] if it is currently
    /// stale.
    pub(super) since: Time,
    /// When the staleness window originally closed, if a fault later reopened it. Otherwise
    /// [`Time::NEVER`].
    pub(super) closed_before_fault: Time,
    /// Set once every replica has the write and no cache on the read path holds an older version.
    /// Checks skip a settled location until an older version reappears.
    pub(super) settled: bool,
    /// Whether a visibility check is scheduled for the current instant.
    pub(super) is_due: bool,
    /// Whether to recheck the location when a replica gains or loses the write.
    pub(super) awaits_replicas: bool,
    /// When to next check visibility on a timer, such as at a cache expiry.
    pub(super) next_check: Time,
}

impl ReaderState {
    const UNCHECKED: ReaderState = ReaderState {
        since: Time::NEVER,
        closed_before_fault: Time::NEVER,
        settled: false,
        is_due: false,
        awaits_replicas: true,
        next_check: Time::NEVER,
    };
}

impl TrackedWrite {
    /// Creates the state for an uncommitted write that hasn't reached any replica. Some may have a
    /// newer version already, if writes can overtake each other on their way here.
    pub(super) fn new(
        write: StartedWrite,
        observed: ObservationWeight,
        group: &ReplicaGroup,
        now: Time,
    ) -> TrackedWrite {
        let mut applied = vec![now; group.placement.at.len()];
        for replica in group.placement.replicas() {
            let held = || group.replicas.version_at(replica, write.key, now);
            if group.may_store(replica, write.key) && !group.sees(write.key, held(), write.version)
            {
                applied[replica] = Time::NEVER;
            }
        }

        TrackedWrite {
            write,
            observed,
            committed: Time::NEVER,
            applied,
            readers: Vec::new(),
        }
    }

    /// Records that `replica` now holds version `held`. Returns `true` if the replica gained or
    /// lost this write.
    pub(super) fn update(
        &mut self,
        replica: ReplicaIx,
        held: Version,
        group: &ReplicaGroup,
        now: Time,
    ) -> bool {
        let since = &mut self.applied[replica];
        let had_write = *since != Time::NEVER;
        let has_write = group.sees(self.write.key, held, self.write.version)
            || !group.may_store(replica, self.write.key);

        *since = if has_write {
            now.min(*since)
        } else {
            Time::NEVER
        };
        if had_write && !has_write {
            for reader in &mut self.readers {
                reader.settled = false;
            }
        }
        has_write != had_write
    }

    /// Returns when each watched location stopped serving older versions.
    pub(super) fn served_since(&self) -> Vec<Time> {
        self.readers.iter().map(|reader| reader.since).collect()
    }

    /// Returns `true` if every replica has this version or a newer one at `now`.
    pub(super) fn is_applied(&self, now: Time) -> bool {
        self.applied.iter().all(|&at| at <= now)
    }

    /// Returns the next time a replica will apply this write, or [`Time::NEVER`] if none is known.
    /// Only writes from the write-only pass have future apply times.
    pub(super) fn next_applied(&self, now: Time) -> Time {
        let future_times = self.applied.iter().copied().filter(|&at| at > now);
        future_times.min().unwrap_or(Time::NEVER)
    }
}

impl TrackedWrites {
    /// Replaces the watch list with the reader locations matching `is_watched`.
    pub(super) fn watch(
        &mut self,
        visibility: &Visibility,
        is_watched: impl Fn(LocationIx) -> bool,
    ) {
        self.watched.clear();
        for (position, &location) in visibility.readers.iter().enumerate() {
            if is_watched(location) {
                self.watched.push(position as u16);
            }
        }
    }

    /// Returns the writes in index order.
    pub(super) fn into_writes(self) -> Vec<TrackedWrite> {
        self.writes
            .into_iter()
            .map(|(_, tracked)| tracked)
            .collect()
    }

    /// Saves the per-location results for a write from the write-only pass.
    fn save_results(&mut self, write: u32, tracked: &TrackedWrite) {
        for (&reader, state) in self.watched.iter().zip(&tracked.readers) {
            self.served_since.push(ServedSince {
                write,
                reader,
                since: state.since,
            });
        }
    }

    /// Drains all writes loaded from the write-only pass, settled or not, and returns their
    /// per-location results.
    pub(super) fn take_served_since(&mut self) -> Vec<ServedSince> {
        for (write, tracked) in std::mem::take(&mut self.writes) {
            self.save_results(write as u32, &tracked);
        }
        self.active.clear();
        self.settled.clear();

        std::mem::take(&mut self.served_since)
    }

    pub(super) fn has_active_writes(&self, key: KeyId) -> bool {
        self.active.contains_key(&key)
    }

    /// Counts the tracked writes to `key` that some replica lacks at `now`.
    pub(super) fn backlog(&self, key: KeyId, now: Time) -> usize {
        let active = self.active.get(&key).into_iter();
        active
            .flat_map(ActiveWrites::iter)
            .filter(|&index| !self[index].is_applied(now))
            .count()
    }

    /// Returns the indices of the committed writes to `key` that are being actively tracked.
    pub(super) fn committed_writes(&self, key: KeyId) -> &[u32] {
        self.active
            .get(&key)
            .map_or(&[], |active| &active.committed)
    }

    /// Records that `version` has committed. Returns the index of its write, if that is active.
    pub(super) fn commit(&mut self, key: KeyId, version: Version, now: Time) -> Option<u32> {
        let active = self.active.get_mut(&key)?;
        let index = active
            .iter()
            .find(|&index| self.writes[index as usize].write.version == version)?;

        self.writes[index as usize].committed = now;
        let moved = active.uncommitted.extract_if(.., |other| *other == index);
        active.committed.extend(moved);
        Some(index)
    }

    /// Records that a replica has applied a version. Returns the writes that it gained or lost.
    pub(super) fn update_key(
        &mut self,
        applied: &AppliedVersion,
        group: &ReplicaGroup,
    ) -> Vec<u32> {
        let &AppliedVersion {
            key,
            replica,
            held,
            at,
        } = applied;
        self.reopen(key, held, group);

        let Some(active) = self.active.get_mut(&key) else {
            return Vec::new();
        };
        if active.known_versions.contains(&(replica, held)) {
            return Vec::new();
        }
        active.known_versions.retain(|&(other, _)| other != replica);
        active.known_versions.push((replica, held));

        active
            .iter()
            .filter(|&index| self.writes[index as usize].update(replica, held, group, at))
            .collect()
    }

    /// Returns the keys whose writes are being actively tracked, in ascending order.
    pub(super) fn sorted_keys(&self) -> Vec<KeyId> {
        let mut keys: Vec<KeyId> = self.active.keys().copied().collect();
        keys.sort_unstable();
        keys
    }

    /// Inserts a write and returns its index. The write stays inactive until it is passed to
    /// `activate`.
    pub(super) fn insert(&mut self, mut tracked: TrackedWrite) -> u32 {
        tracked.readers = vec![ReaderState::UNCHECKED; self.watched.len()];
        self.writes.insert(tracked) as u32
    }

    /// Moves a write to its key's settled list. The write must have settled at every watched
    /// location.
    pub(super) fn settle(&mut self, index: u32, group: &ReplicaGroup) {
        self.deactivate(index);

        let StartedWrite { key, version, .. } = self[index].write;
        let first = self.first_missed(key, version, group).unwrap_or(0);
        let settled = self.settled.entry(key).or_default();
        let concurrent = settled.len() - first;
        settled.push(SettledWrite { index, concurrent });
    }

    /// Returns the position of `key`'s first settled write that `version` misses, or the list length
    /// if it misses none. Returns `None` if `key` has no settled-write list.
    fn first_missed(&self, key: KeyId, version: Version, group: &ReplicaGroup) -> Option<usize> {
        let settled = self.settled.get(&key)?;
        let is_seen =
            |entry: &SettledWrite| group.sees(key, version, self[entry.index].write.version);
        let Some(last_seen) = settled.iter().rposition(is_seen) else {
            return Some(0);
        };

        let mut unchecked = last_seen.saturating_sub(settled[last_seen].concurrent)..last_seen;
        let missed = unchecked.find(|&position| !is_seen(&settled[position]));
        Some(missed.unwrap_or(last_seen + 1))
    }

    /// Calls `visit` once per watched location for every committed write to `key`, active or settled,
    /// that is newer than `version`.
    #[inline]
    pub(super) fn for_each_missed(
        &mut self,
        key: KeyId,
        version: Version,
        group: &ReplicaGroup,
        mut visit: impl FnMut(LocationIx, &mut ReaderState),
    ) {
        let settled = match self.first_missed(key, version, group) {
            Some(first) => &self.settled[&key][first..],
            None => &[],
        };
        let active = self.active.get(&key).into_iter();
        let settled = settled.iter().map(|entry| &entry.index);
        for &index in active.flat_map(|active| &active.committed).chain(settled) {
            let tracked = &mut self.writes[index as usize];
            if group.sees(key, version, tracked.write.version) {
                continue;
            }
            for (reader, &position) in tracked.readers.iter_mut().zip(&self.watched) {
                visit(group.spec.visibility.readers[usize::from(position)], reader);
            }
        }
    }

    /// Returns `true` if `key` has tracked writes, active or settled.
    #[inline]
    pub(super) fn contains_key(&self, key: KeyId) -> bool {
        self.has_active_writes(key) || self.settled.contains_key(&key)
    }

    /// Resumes tracking writes newer than `held`, the version that a cache or replica now stores.
    #[inline]
    pub(super) fn reopen(&mut self, key: KeyId, held: Version, group: &ReplicaGroup) {
        if let Some(first) = self.first_missed(key, held, group)
            && let Some(settled) = self.settled.get_mut(&key)
            && first < settled.len()
        {
            let missed = settled.extract_if(first.., |entry| {
                !group.sees(key, held, self.writes[entry.index as usize].write.version)
            });
            let active = self.active.entry(key).or_default();
            active.committed.extend(missed.map(|entry| entry.index));
            active.known_versions.clear();
        }
    }

    pub(super) fn remove(&mut self, index: u32) -> TrackedWrite {
        self.deactivate(index);
        self.writes.remove(index as usize)
    }

    /// Marks a write as active, so that it's updated whenever its key changes.
    pub(super) fn activate(&mut self, index: u32) {
        let tracked = &self.writes[index as usize];
        let active = self.active.entry(tracked.write.key).or_default();
        if tracked.committed == Time::NEVER {
            active.uncommitted.push(index);
        } else {
            active.committed.push(index);
        }
        active.known_versions.clear();
    }

    /// Marks a committed write as inactive, so that changes to its key no longer update it.
    fn deactivate(&mut self, index: u32) {
        self.deactivate_if(self[index].write.key, |other, _| other == index);
    }

    /// Stops watching `key` for writes that are already committed and fully replicated.
    pub(super) fn release_applied(&mut self, key: KeyId, now: Time) {
        self.deactivate_if(key, |_, tracked| tracked.is_applied(now));
    }

    fn deactivate_if(&mut self, key: KeyId, is_done: impl Fn(u32, &TrackedWrite) -> bool) {
        let Some(active) = self.active.get_mut(&key) else {
            return;
        };

        active
            .committed
            .retain(|&index| !is_done(index, &self.writes[index as usize]));
        if active.iter().next().is_none() {
            self.active.remove(&key);
        }
    }

    /// Resyncs the tracked writes with each replica's current version, which a fault may have
    /// changed.
    pub(super) fn update_all(&mut self, groups: &ReplicaGroups, now: Time) {
        let holders = |key| {
            let group = groups.for_key(key);
            let replicas = group.placement.replicas();
            replicas.filter(move |&replica| group.may_store(replica, key))
        };

        let rollbacks = groups.iter().map(|group| group.rollbacks).sum();
        if std::mem::replace(&mut self.rollbacks, rollbacks) != rollbacks {
            let keys: Vec<KeyId> = self.settled.keys().copied().collect();
            for key in keys {
                let group = groups.for_key(key);
                for replica in holders(key) {
                    self.reopen(key, group.replicas.version_at(replica, key, now), group);
                }
            }
        }

        for (&key, active) in &mut self.active {
            active.known_versions.clear();
            let group = groups.for_key(key);
            for replica in holders(key) {
                let held = group.replicas.version_at(replica, key, now);
                for index in active.iter() {
                    self.writes[index as usize].update(replica, held, group, now);
                }
            }
        }
    }
}

impl Index<u32> for TrackedWrites {
    type Output = TrackedWrite;

    fn index(&self, index: u32) -> &TrackedWrite {
        &self.writes[index as usize]
    }
}

impl IndexMut<u32> for TrackedWrites {
    fn index_mut(&mut self, index: u32) -> &mut TrackedWrite {
        &mut self.writes[index as usize]
    }
}
