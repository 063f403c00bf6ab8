//! Lost updates: updates that overwrite versions they have not read.

use rustc_hash::FxHashMap;
use serde::{Deserialize, Serialize};

use edgelag_base::{KeyId, LocationIx, Time, Version};

/// Finds the lost updates of a namespace. It records every write, and for each update also its
/// *base*: the version that the update has read.
#[derive(Debug, Default)]
pub(crate) struct Updates {
    /// For each key, its writes in the order of their versions.
    writes_by_key: FxHashMap<KeyId, Vec<IssuedWrite>>,
    /// The number of committed updates that have been freed.
    freed_count: u64,
    has_freed_too_early: bool,
}

/// The effect of a commit on updates.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct UpdateConflict {
    /// Whether the write is an update.
    pub(crate) is_update: bool,
    /// Whether it was built on an outdated version.
    pub(crate) has_outdated_base: bool,
    /// The measured updates lost through this commit: overwritten by an update that had not read
    /// them. May include the write itself.
    pub(crate) lost: Vec<LostUpdate>,
}

/// An update that another one has overwritten without having read it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct LostUpdate {
    pub(crate) committed_at: Time,
    /// Location of its client.
    pub(crate) location: LocationIx,
    /// How many updates it stands for.
    pub(crate) weight: u64,
}

/// How many of the committed updates the final values include.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeptUpdates {
    /// The committed updates that the final values include.
    pub(crate) included: u64,
    /// All committed updates.
    pub(crate) committed: u64,
}

impl KeptUpdates {
    /// Numerator and denominator of the share that was kept.
    pub fn as_fraction(self) -> (u64, u64) {
        (self.included, self.committed)
    }
}

impl Updates {
    /// Registers a write of a client at `location`. `base` is the version that an update has read;
    /// `None` for a plain write.
    pub(crate) fn issue(
        &mut self,
        key: KeyId,
        version: Version,
        location: LocationIx,
        base: Option<Version>,
    ) {
        let writes = self.writes_by_key.entry(key).or_default();
        let index = writes.partition_point(|write| write.version < version);

        let write = IssuedWrite {
            version,
            location,
            base,
            is_superseded: writes[index..].iter().any(IssuedWrite::has_committed),
            state: WriteState::Pending,
            follows_freed: false,
            freed_ancestors: 0,
            weight: 0,
        };
        self.has_freed_too_early |= may_have_freed(writes, write.oldest_needed());
        writes.insert(index, write);
    }

    /// Commits a write that stands for `weight` writes. `measured_at` is `None` in the warm-up. A
    /// write that was not registered has no effect.
    pub(crate) fn commit(
        &mut self,
        key: KeyId,
        version: Version,
        measured_at: Option<Time>,
        weight: u64,
    ) -> UpdateConflict {
        let mut conflict = UpdateConflict::default();
        let Some(writes) = self.writes_by_key.get_mut(&key) else {
            return conflict;
        };
        let Some(index) = find_version(writes, version) else {
            self.has_freed_too_early |= may_have_freed(writes, version);
            return conflict;
        };
        self.has_freed_too_early |= may_have_freed(writes, writes[index].oldest_needed());

        writes[index].weight = weight;
        writes[index].state = measured_at.map_or(WriteState::WarmUp, WriteState::Measured);
        // Versions may commit out of order. So an update with a higher version may have committed
        // already, without having read this write.
        let is_overwritten = writes[index + 1..]
            .iter()
            .any(|later| later.has_committed() && later.base.is_some_and(|base| base < version));

        if let Some(base) = writes[index].base {
            conflict.is_update = true;
            conflict.has_outdated_base = is_overwritten || writes[index].is_superseded;

            // The update has not read the committed versions between its base and its own version,
            // and overwrites them.
            let mut unchecked = &mut writes[..index];
            while let [older @ .., earlier] = unchecked
                && earlier.version > base
            {
                let mut remaining = older.len();
                if earlier.has_committed() {
                    conflict.has_outdated_base = true;
                    earlier.record_loss(&mut conflict);

                    // That update has already recorded the losses since its own base. Visiting them
                    // again would take quadratic time on a hot key with a long think time.
                    if let Some(earlier_base) = earlier.base {
                        remaining = older.partition_point(|write| write.version <= earlier_base);
                    }
                }
                unchecked = &mut older[..remaining];
            }
        }

        if is_overwritten {
            writes[index].record_loss(&mut conflict);
        }
        conflict
    }

    /// Frees the writes before `oldest` that no pending write can overwrite. Those before `oldest`
    /// that are still pending are taken to have failed.
    pub(crate) fn free_before(&mut self, key: KeyId, oldest: Version) {
        let Some(writes) = self.writes_by_key.get_mut(&key) else {
            return;
        };
        let may_commit = |write: &&IssuedWrite| !write.has_committed() && write.version >= oldest;
        let needed_versions = writes
            .iter()
            .filter(may_commit)
            .map(IssuedWrite::oldest_needed);
        let oldest = needed_versions.fold(oldest, Version::min);

        // The first write that remains has committed, so that the newest value does.
        let up_to_oldest = &writes[..writes.partition_point(|write| write.version <= oldest)];
        let Some(count @ 1..) = up_to_oldest.iter().rposition(IssuedWrite::has_committed) else {
            return;
        };

        // Of a chain that leads into the freed writes, only the number of its updates remains.
        let first_kept = writes[count].version;
        let is_final = |write: &IssuedWrite| write.has_committed() || write.version < first_kept;
        let mut chains = Vec::new();
        for index in count..writes.len() {
            if let Some(base) = base_index(writes, index).filter(|&base| base < count) {
                if !ancestor_chain(writes, base).all(is_final) {
                    return;
                }
                chains.push((index, included_updates(writes, base)));
            }
        }
        for (index, included) in chains {
            writes[index].freed_ancestors = included;
        }

        let freed_writes = writes.drain(..count);
        self.freed_count += freed_writes.map(|write| write.update_weight()).sum::<u64>();
        writes[0].follows_freed = true;
    }

    /// Whether a write has needed a freed one, so that conflicts may be wrong.
    pub(crate) fn has_freed_too_early(&self) -> bool {
        self.has_freed_too_early
    }

    /// Counts the committed updates that the newest values include.
    pub(crate) fn count_kept_updates(&self) -> KeptUpdates {
        let mut kept = KeptUpdates {
            included: 0,
            committed: self.freed_count,
        };
        for writes in self.writes_by_key.values() {
            kept.committed += writes.iter().map(IssuedWrite::update_weight).sum::<u64>();

            if let Some(newest) = writes.iter().rposition(IssuedWrite::has_committed) {
                kept.included += included_updates(writes, newest);
            }
        }
        kept
    }
}

/// Whether a version is older than all writes that have not been freed.
fn may_have_freed(writes: &[IssuedWrite], version: Version) -> bool {
    let first = writes.first();
    first.is_some_and(|first| first.follows_freed && version < first.version)
}

/// The write at `index`, its base, the base of that, and so on.
fn ancestor_chain(writes: &[IssuedWrite], index: usize) -> impl Iterator<Item = &IssuedWrite> {
    std::iter::successors(Some(index), |&index| base_index(writes, index))
        .map(|index| &writes[index])
}

/// The number of committed updates that the value of the write at `index` includes.
fn included_updates(writes: &[IssuedWrite], index: usize) -> u64 {
    ancestor_chain(writes, index)
        .map(|write| write.update_weight() + write.freed_ancestors)
        .sum()
}

/// The index of the write that the one at `index` has read.
fn base_index(writes: &[IssuedWrite], index: usize) -> Option<usize> {
    find_version(writes, writes[index].base?)
}

/// A plain write or an update.
#[derive(Clone, Copy, Debug)]
struct IssuedWrite {
    version: Version,
    /// Location of the client.
    location: LocationIx,
    /// The version that an update had read; `None` for plain writes.
    base: Option<Version>,
    /// Whether a later version had already committed when this one was issued. Possible if clocks
    /// order versions.
    is_superseded: bool,
    state: WriteState,
    /// Whether the writes before it have been freed.
    follows_freed: bool,
    /// If its base has been freed: the committed updates that the base includes.
    freed_ancestors: u64,
    /// How many committed writes it stands for; 0 while it is pending.
    weight: u64,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum WriteState {
    Pending,
    /// Committed during the warm-up, so its loss does not count.
    WarmUp,
    /// Committed after the warm-up.
    Measured(Time),
    /// A measured update whose loss has been counted.
    Lost,
}

impl IssuedWrite {
    fn has_committed(&self) -> bool {
        self.state != WriteState::Pending
    }

    /// The oldest version on which its conflicts depend.
    fn oldest_needed(&self) -> Version {
        self.base
            .map_or(self.version, |base| base.min(self.version))
    }

    /// How many committed updates it stands for.
    fn update_weight(&self) -> u64 {
        if self.base.is_some() { self.weight } else { 0 }
    }

    /// Records that an update has overwritten this write without having read it. Only measured
    /// updates count as lost, and each only once.
    fn record_loss(&mut self, conflict: &mut UpdateConflict) {
        if self.base.is_some()
            && let WriteState::Measured(committed_at) = self.state
        {
            self.state = WriteState::Lost;
            conflict.lost.push(LostUpdate {
                committed_at,
                location: self.location,
                weight: self.weight,
            });
        }
    }
}

/// The index of the write with this version; `None` for the initial value.
fn find_version(writes: &[IssuedWrite], version: Version) -> Option<usize> {
    writes
        .binary_search_by_key(&version, |write| write.version)
        .ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEY: KeyId = KeyId(0);

    fn version(number: u32) -> Version {
        Version::present(number)
    }

    fn at(location: u16) -> LocationIx {
        LocationIx(location)
    }

    /// Version 2 commits before version 1 without having read it. Version 1 is lost when it
    /// commits.
    #[test]
    fn update_committing_after_newer_version_is_lost() {
        let mut updates = Updates::default();
        updates.issue(KEY, version(1), at(1), Some(version(0)));
        updates.issue(KEY, version(2), at(2), Some(version(0)));

        assert!(
            !updates
                .commit(KEY, version(2), Some(Time::ZERO), 1)
                .has_outdated_base
        );
        let conflict = updates.commit(KEY, version(1), Some(Time::ZERO), 1);
        assert_eq!(
            conflict,
            UpdateConflict {
                is_update: true,
                has_outdated_base: true,
                lost: vec![LostUpdate {
                    committed_at: Time::ZERO,
                    location: at(1),
                    weight: 1
                }]
            }
        );
    }

    /// Version 2 builds on version 1, but commits first. Neither update is lost.
    #[test]
    fn chained_updates_survive_out_of_order_commits() {
        let mut updates = Updates::default();
        updates.issue(KEY, version(1), at(1), Some(version(0)));
        updates.issue(KEY, version(2), at(2), Some(version(1)));

        for number in [2, 1] {
            let conflict = updates.commit(KEY, version(number), Some(Time::ZERO), 1);
            assert_eq!(
                conflict,
                UpdateConflict {
                    is_update: true,
                    ..UpdateConflict::default()
                }
            );
        }
        assert_eq!(updates.count_kept_updates().as_fraction(), (2, 2));
    }

    /// A slow clock gives an update the version 1 after version 2 has committed.
    #[test]
    fn superseded_update_has_outdated_base() {
        let mut updates = Updates::default();
        updates.issue(KEY, version(2), at(2), None);
        updates.commit(KEY, version(2), Some(Time::ZERO), 1);

        updates.issue(KEY, version(1), at(1), Some(version(0)));

        assert!(
            updates
                .commit(KEY, version(1), Some(Time::ZERO), 1)
                .has_outdated_base
        );
    }

    /// A plain put cannot lose an update by itself. An update that overwrites it without having
    /// read it has an outdated base.
    #[test]
    fn blind_writes_are_not_updates() {
        let mut updates = Updates::default();
        updates.issue(KEY, version(1), at(1), None);

        assert_eq!(
            updates.commit(KEY, version(1), Some(Time::ZERO), 1),
            UpdateConflict::default()
        );

        updates.issue(KEY, version(2), at(2), Some(version(0)));

        let conflict = updates.commit(KEY, version(2), Some(Time::ZERO), 1);
        assert_eq!(
            conflict,
            UpdateConflict {
                is_update: true,
                has_outdated_base: true,
                lost: Vec::new()
            }
        );
    }

    /// Version 2 never commits because a replica is down, but version 3 builds on it. The value
    /// contains both committed updates, 1 and 3.
    #[test]
    fn pending_updates_do_not_count() {
        let mut updates = Updates::default();
        for number in 1..=3 {
            updates.issue(KEY, version(number), at(1), Some(version(number - 1)));
        }

        updates.commit(KEY, version(1), Some(Time::ZERO), 1);
        updates.commit(KEY, version(3), Some(Time::ZERO), 1);
        assert_eq!(updates.count_kept_updates().as_fraction(), (2, 2));
    }

    /// As above, and version 2 is freed with version 1. Its late commit would change the count.
    #[test]
    fn abandoned_update_is_freed() {
        let mut updates = Updates::default();
        for number in 1..=3 {
            updates.issue(KEY, version(number), at(1), Some(version(number - 1)));
        }
        updates.commit(KEY, version(1), Some(Time::ZERO), 1);
        updates.commit(KEY, version(3), Some(Time::ZERO), 1);

        updates.free_before(KEY, version(3));
        assert_eq!(updates.writes_by_key[&KEY].len(), 1);
        assert_eq!(updates.count_kept_updates().as_fraction(), (2, 2));
        assert!(!updates.has_freed_too_early());

        updates.commit(KEY, version(2), Some(Time::ZERO), 1);
        assert!(updates.has_freed_too_early());
    }

    /// Version 1 commits during the warm-up and is overwritten later, so it is not counted as a
    /// measured lost update.
    #[test]
    fn warm_up_losses_are_not_reported() {
        let mut updates = Updates::default();
        updates.issue(KEY, version(1), at(1), Some(version(0)));
        updates.issue(KEY, version(2), at(2), Some(version(0)));

        updates.commit(KEY, version(1), None, 1);
        let conflict = updates.commit(KEY, version(2), Some(Time::ZERO), 1);
        assert_eq!(
            conflict,
            UpdateConflict {
                is_update: true,
                has_outdated_base: true,
                lost: Vec::new()
            }
        );
    }
}
