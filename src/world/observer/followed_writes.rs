//! The writes that are followed, with the replicas that have them and the locations that serve
//! them.

use rustc_hash::FxHashMap;
use slab::Slab;

use edgelag_core::base::{KeyId, LocationIx, ReplicaIx, RngStream, Time, Version};
use edgelag_core::case::VisibilityPlan;
use edgelag_core::model::replication::Replicas;

/// The followed writes of a namespace.
#[derive(Default)]
pub(super) struct FollowedWrites {
    pub(super) writes: Slab<FollowedWrite>,
    /// For each key, the writes that a change of the key can affect.
    pub(super) by_key: FxHashMap<KeyId, Vec<u32>>,
    /// The watched locations, as indices into [`VisibilityPlan::readers`].
    pub(super) watched: Vec<u16>,
    /// Results for writes that were simulated before the reads.
    pub(super) served_since: Vec<ServedSince>,
}

/// The time from which a location serves a followed write.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ServedSince {
    /// The index of the write among the observed writes of its namespace.
    pub(crate) write: u32,
    /// The location, as an index into [`VisibilityPlan::readers`].
    pub(crate) reader: u16,
    pub(crate) since: Time,
}

/// A write that its coordinator has started.
#[derive(Clone, Copy, Debug)]
pub(crate) struct StartedWrite {
    pub(crate) key: KeyId,
    pub(crate) version: Version,
    pub(crate) stream: RngStream,
    /// The location that sent the write to the coordinator.
    pub(crate) from: LocationIx,
    /// Start of the client's operation. If the client had already timed out, the time at which the
    /// coordinator started the write.
    pub(crate) began: Time,
}

/// A sampled write that is followed.
#[derive(Clone)]
pub(crate) struct FollowedWrite {
    pub(super) write: StartedWrite,
    /// The commit time; [`Time::NEVER`] if pending.
    pub(super) committed: Time,
    /// Since when each replica has this version or a newer one.
    pub(super) applied: Vec<Time>,
    /// The state of each watched location.
    pub(super) readers: Vec<ReaderState>,
}

/// Whether a location serves a followed write.
#[derive(Clone, Copy, Debug)]
pub(super) struct ReaderState {
    /// Since when it has returned no older version; [`Time::NEVER`] if it would return one now.
    pub(super) since: Time,
    /// Whether all replicas have the write, and no cache on its way an older version. It is then no
    /// longer checked.
    pub(super) settled: bool,
    /// Whether a check is scheduled for the current instant.
    pub(super) is_due: bool,
    /// Time of the check that is scheduled for the next expiry of a cache entry.
    pub(super) next_check: Time,
}

pub(super) const NOT_CHECKED: ReaderState = ReaderState {
    since: Time::NEVER,
    settled: false,
    is_due: false,
    next_check: Time::NEVER,
};

impl FollowedWrite {
    /// Records the version that a replica holds now. Returns whether it has received or lost the
    /// write.
    pub(super) fn update(
        &mut self,
        replica: ReplicaIx,
        held: Version,
        replicas: &Replicas,
        now: Time,
    ) -> bool {
        let (since, has_it) = (
            &mut self.applied[replica],
            replicas.covers(held, self.write.version),
        );
        let has_changed = has_it == (*since == Time::NEVER);
        *since = if has_it { now.min(*since) } else { Time::NEVER };
        has_changed
    }

    /// For each watched location, since when it returns no older version.
    pub(super) fn served_since(&self) -> Vec<Time> {
        self.readers.iter().map(|reader| reader.since).collect()
    }

    /// Whether all replicas have this version or a newer one.
    pub(super) fn is_applied(&self, now: Time) -> bool {
        self.applied.iter().all(|&at| at <= now)
    }
}

impl FollowedWrites {
    /// Watches the reading locations that `is_watched` selects.
    pub(super) fn watch(
        &mut self,
        visibility: &VisibilityPlan,
        is_watched: impl Fn(LocationIx) -> bool,
    ) {
        self.watched.clear();
        let readers = visibility.readers.iter().enumerate();
        self.watched.extend(
            readers
                .filter(|&(_, &reader)| is_watched(reader))
                .map(|(at, _)| at as u16),
        );
    }

    pub(super) fn into_writes(self) -> Vec<FollowedWrite> {
        self.writes
            .into_iter()
            .map(|(_, followed)| followed)
            .collect()
    }

    /// Keeps the results for a write that was simulated before the reads.
    pub(super) fn keep_results(&mut self, write: u32, followed: &FollowedWrite) {
        for (&reader, state) in self.watched.iter().zip(&followed.readers) {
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
        for (write, followed) in std::mem::take(&mut self.writes) {
            self.keep_results(write as u32, &followed);
        }
        self.by_key.clear();

        std::mem::take(&mut self.served_since)
    }

    /// Whether a change of the key can affect a followed write.
    pub(super) fn follows(&self, key: KeyId) -> bool {
        self.by_key.contains_key(&key)
    }

    pub(super) fn of_key(&self, key: KeyId) -> &[u32] {
        self.by_key.get(&key).map_or(&[], Vec::as_slice)
    }

    /// Calls `schedule` for each watched location that must be checked because the version it
    /// serves may have `changed`. Skips locations that are settled or already due, and writes that
    /// have not committed.
    pub(super) fn mark_due(
        &mut self,
        write: u32,
        now: Time,
        changed: impl Fn(u16) -> bool,
        mut schedule: impl FnMut(u16),
    ) {
        let FollowedWrites {
            writes, watched, ..
        } = self;
        let followed = &mut writes[write as usize];
        if followed.committed > now {
            return;
        }
        for (at, (reader, &position)) in (0..).zip(followed.readers.iter_mut().zip(&*watched)) {
            if !reader.settled && !reader.is_due && changed(position) {
                reader.is_due = true;
                schedule(at);
            }
        }
    }

    pub(super) fn insert(&mut self, mut followed: FollowedWrite) -> u32 {
        followed.readers = vec![NOT_CHECKED; self.watched.len()];
        self.writes.insert(followed) as u32
    }

    /// From now on, changes of its key affect the write.
    pub(super) fn add_to_key(&mut self, id: u32) {
        self.by_key
            .entry(self.writes[id as usize].write.key)
            .or_default()
            .push(id);
    }

    /// From now on, changes of its key no longer affect the write.
    pub(super) fn remove_from_key(&mut self, id: u32) {
        let key = self.writes[id as usize].write.key;
        if let Some(ids) = self.by_key.get_mut(&key) {
            ids.retain(|&other| other != id);
            if ids.is_empty() {
                self.by_key.remove(&key);
            }
        }
    }
}
