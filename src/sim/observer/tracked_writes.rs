//! The writes that are followed, with the replicas that have them and the locations that serve
//! them.

use std::ops::{Index, IndexMut};

use rustc_hash::FxHashMap;
use slab::Slab;

use edgelag_base::{KeyId, LocationIx, ReplicaIx, Time, Version};
use edgelag_model::case::VisibilityPlan;

use super::selection::ObservationWeight;
use crate::group::ReplicaGroup;
use crate::requests::StartedWrite;

/// The followed writes of a namespace.
#[derive(Default)]
pub(super) struct TrackedWrites {
    pub(super) writes: Slab<TrackedWrite>,
    /// For each key, the writes that a change of the key can affect.
    active: FxHashMap<KeyId, Vec<u32>>,
    /// For each key, the writes that have settled at all watched locations, oldest first. Only the
    /// return of an older version affects them.
    settled: FxHashMap<KeyId, Vec<u32>>,
    /// The value of [`ReplicaGroup::rollbacks`] when the settled writes were last checked.
    rollbacks: u64,
    /// The watched locations, as indices into [`VisibilityPlan::readers`].
    pub(super) watched: Vec<u16>,
    /// Results for writes that were simulated before the reads.
    served_since: Vec<ServedSince>,
}

/// The time from which a location serves a followed write.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ServedSince {
    /// The index of the write among the observed writes of its namespace.
    pub(crate) write: u32,
    /// The location, as an index into [`VisibilityPlan::readers`].
    pub(crate) reader: u16,
    /// [`Time::NEVER`] if it still returns an older version at the end.
    pub(crate) since: Time,
}

/// A sampled write that is followed.
#[derive(Clone)]
pub(crate) struct TrackedWrite {
    pub(super) write: StartedWrite,
    pub(super) observed: ObservationWeight,
    /// The commit time; [`Time::NEVER`] if pending.
    pub(super) committed: Time,
    /// Since when each replica has this version or a newer one; [`Time::NEVER`] if it lacks it.
    /// A replica that does not store the key lacks nothing.
    pub(super) applied: Vec<Time>,
    /// The state of each watched location.
    pub(super) readers: Vec<ReaderState>,
}

/// Whether a location serves a followed write.
#[derive(Clone, Copy, Debug)]
pub(super) struct ReaderState {
    /// Since when it has returned no older version; [`Time::NEVER`] if it would return one now.
    pub(super) since: Time,
    /// When the window closed, if a later fault reopened it. Otherwise, [`Time::NEVER`].
    pub(super) closed_before_fault: Time,
    /// Whether all replicas have the write, and no cache that the location reads through has an
    /// older version. The location is then no longer checked, unless one comes back.
    pub(super) settled: bool,
    /// Whether a check is scheduled for the current instant.
    pub(super) is_due: bool,
    /// Whether it has to be checked when a replica receives or loses the write.
    pub(super) awaits_replicas: bool,
    /// Time of the next check that no other event will cause, such as at an expiry.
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
    /// A write that has not committed by `now`, and that no replica has yet.
    pub(super) fn new(
        write: StartedWrite,
        observed: ObservationWeight,
        group: &ReplicaGroup,
        now: Time,
    ) -> TrackedWrite {
        let mut applied = vec![now; group.placement.at.len()];
        for replica in group.placement.replicas() {
            if group.may_store(replica, write.key) {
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

    /// Records the version that a replica holds now. Returns whether it has received or lost the
    /// write.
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

    /// For each watched location, since when it returns no older version.
    pub(super) fn served_since(&self) -> Vec<Time> {
        self.readers.iter().map(|reader| reader.since).collect()
    }

    /// Whether all replicas have this version or a newer one.
    pub(super) fn is_applied(&self, now: Time) -> bool {
        self.applied.iter().all(|&at| at <= now)
    }

    /// When the next replica receives a write that was simulated before the reads;
    /// [`Time::NEVER`] if none does, and for other writes.
    pub(super) fn next_applied(&self, now: Time) -> Time {
        let future_times = self.applied.iter().copied().filter(|&at| at > now);
        future_times.min().unwrap_or(Time::NEVER)
    }
}

impl TrackedWrites {
    /// Watches the reading locations that `is_watched` selects.
    pub(super) fn watch(
        &mut self,
        visibility: &VisibilityPlan,
        is_watched: impl Fn(LocationIx) -> bool,
    ) {
        self.watched.clear();
        for (position, &location) in visibility.readers.iter().enumerate() {
            if is_watched(location) {
                self.watched.push(position as u16);
            }
        }
    }

    /// The writes in the order of their indices.
    pub(super) fn into_writes(self) -> Vec<TrackedWrite> {
        self.writes
            .into_iter()
            .map(|(_, tracked)| tracked)
            .collect()
    }

    /// Keeps the results for a write that was simulated before the reads.
    fn save_results(&mut self, write: u32, tracked: &TrackedWrite) {
        for (&reader, state) in self.watched.iter().zip(&tracked.readers) {
            self.served_since.push(ServedSince {
                write,
                reader,
                since: state.since,
            });
        }
    }

    /// Removes all writes that were simulated before the reads, settled or not, and returns their
    /// results.
    pub(super) fn take_served_since(&mut self) -> Vec<ServedSince> {
        for (write, tracked) in std::mem::take(&mut self.writes) {
            self.save_results(write as u32, &tracked);
        }
        self.active.clear();
        self.settled.clear();

        std::mem::take(&mut self.served_since)
    }

    /// Whether a change of the key can affect a followed write.
    pub(super) fn has_active_writes(&self, key: KeyId) -> bool {
        self.active.contains_key(&key)
    }

    /// The indices of the writes that a change of the key can affect.
    pub(super) fn active_writes(&self, key: KeyId) -> &[u32] {
        self.active.get(&key).map_or(&[], Vec::as_slice)
    }

    /// The index of the write that creates a version, if a change of the key can affect it.
    pub(super) fn find(&self, key: KeyId, version: Version) -> Option<u32> {
        self.active_writes(key)
            .iter()
            .copied()
            .find(|&index| self[index].write.version == version)
    }

    /// The keys whose changes can affect a write, in ascending order.
    pub(super) fn sorted_keys(&self) -> Vec<KeyId> {
        let mut keys: Vec<KeyId> = self.active.keys().copied().collect();
        keys.sort_unstable();
        keys
    }

    /// Adds a write, and returns its index. Changes of its key affect it only after
    /// [`TrackedWrites::activate`].
    pub(super) fn insert(&mut self, mut tracked: TrackedWrite) -> u32 {
        tracked.readers = vec![ReaderState::UNCHECKED; self.watched.len()];
        self.writes.insert(tracked) as u32
    }

    /// Sets aside a write that has settled at all watched locations.
    pub(super) fn settle(&mut self, index: u32, group: &ReplicaGroup) {
        self.deactivate(index);

        let StartedWrite { key, version, .. } = self[index].write;
        let position = self.first_missed(key, version, group).unwrap_or(0);
        self.settled.entry(key).or_default().insert(position, index);
    }

    /// The position in the settled writes of a key from which they are newer than `version`.
    fn first_missed(&self, key: KeyId, version: Version, group: &ReplicaGroup) -> Option<usize> {
        let settled = self.settled.get(&key)?;
        let last_seen = settled
            .iter()
            .rposition(|&index| group.sees(key, version, self[index].write.version));
        Some(last_seen.map_or(0, |position| position + 1))
    }

    /// Visits the watched locations of each write that is newer than `version`.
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
        for &index in self.active.get(&key).into_iter().flatten().chain(settled) {
            let tracked = &mut self.writes[index as usize];
            if group.sees(key, version, tracked.write.version) {
                continue;
            }
            for (reader, &position) in tracked.readers.iter_mut().zip(&self.watched) {
                visit(group.spec.visibility.readers[usize::from(position)], reader);
            }
        }
    }

    /// Whether any write of a key is followed, settled or not.
    #[inline]
    pub(super) fn contains_key(&self, key: KeyId) -> bool {
        self.has_active_writes(key) || self.settled.contains_key(&key)
    }

    /// Resumes following the settled writes that are newer than what a cache or a replica now holds.
    #[inline]
    pub(super) fn reopen(&mut self, key: KeyId, held: Version, group: &ReplicaGroup) {
        if let Some(first) = self.first_missed(key, held, group)
            && let Some(settled) = self.settled.get_mut(&key)
            && first < settled.len()
        {
            // Oldest first, so that each settles again at the end of the list.
            let unsettled = self.active.entry(key).or_default();
            unsettled.extend(settled.drain(first..));
        }
    }

    pub(super) fn remove(&mut self, index: u32) -> TrackedWrite {
        self.deactivate(index);
        self.writes.remove(index as usize)
    }

    /// From now on, changes of its key affect the write.
    pub(super) fn activate(&mut self, index: u32) {
        let key = self[index].write.key;
        self.active.entry(key).or_default().push(index);
    }

    /// From now on, changes of its key no longer affect the write.
    fn deactivate(&mut self, index: u32) {
        let key = self[index].write.key;
        let Some(indices) = self.active.get_mut(&key) else {
            return;
        };

        if let Some(position) = indices.iter().position(|&other| other == index) {
            indices.remove(position);
        }
        if indices.is_empty() {
            self.active.remove(&key);
        }
    }

    /// From now on, changes of a key no longer affect those of its writes that have committed and
    /// that all replicas have.
    pub(super) fn release_applied(&mut self, key: KeyId, now: Time) {
        let Some(indices) = self.active.get_mut(&key) else {
            return;
        };

        indices.retain(|&index| {
            let tracked = &self.writes[index as usize];
            tracked.committed == Time::NEVER || !tracked.is_applied(now)
        });
        if indices.is_empty() {
            self.active.remove(&key);
        }
    }

    /// Records the versions that all replicas hold now, after a fault may have changed them.
    pub(super) fn update_all(&mut self, group: &ReplicaGroup, now: Time) {
        let holders = |key| {
            group
                .placement
                .replicas()
                .filter(move |&replica| group.may_store(replica, key))
        };

        if std::mem::replace(&mut self.rollbacks, group.rollbacks) != group.rollbacks {
            let keys: Vec<KeyId> = self.settled.keys().copied().collect();
            for key in keys {
                for replica in holders(key) {
                    self.reopen(key, group.replicas.version_at(replica, key, now), group);
                }
            }
        }

        for (&key, indices) in &self.active {
            for replica in holders(key) {
                let held = group.replicas.version_at(replica, key, now);
                for &index in indices {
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
