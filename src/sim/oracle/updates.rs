//! Detects lost updates.
//!
//! An *update* is a read-modify-write. If two clients both read version 0 and then write versions 1
//! and 2, version 2 overwrites version 1 without having seen it, and the first update is lost.

use rustc_hash::FxHashMap;
use serde::{Deserialize, Serialize};

use edgelag_base::{KeyId, LocationIx, Time, Version};

/// A per-namespace lost update detector. Tracks every write, along with each update's *base* (the
/// version it read).
#[derive(Debug, Default)]
pub(crate) struct Updates {
    /// Each key's writes, sorted by version.
    writes_by_key: FxHashMap<KeyId, Vec<IssuedWrite>>,
    /// The number of committed updates garbage collected so far.
    freed_count: u64,
    has_freed_too_early: bool,
}

/// The result of checking one commit for update conflicts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct UpdateConflict {
    /// Whether the committed write is a read-modify-write.
    pub(crate) is_update: bool,
    /// Whether the update was based on a stale version.
    pub(crate) has_outdated_base: bool,
    /// The updates lost because of this commit, possibly including the committed write itself. Only
    /// includes updates that committed inside the measurement window.
    pub(crate) lost: Vec<LostUpdate>,
}

/// An update overwritten by another update that never read it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct LostUpdate {
    pub(crate) committed_at: Time,
    /// The client's location.
    pub(crate) location: LocationIx,
    /// The sampling weight: how many updates this one represents.
    pub(crate) weight: u64,
}

/// Counts how many committed updates survive in the keys' final values.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeptUpdates {
    /// The number of committed updates reflected in the final values.
    pub(crate) included: u64,
    /// The total number of committed updates.
    pub(crate) committed: u64,
}

impl KeptUpdates {
    /// Returns the surviving fraction as `(numerator, denominator)`.
    pub fn as_fraction(self) -> (u64, u64) {
        (self.included, self.committed)
    }
}

impl Updates {
    /// Registers a pending write from a client at `location`. `base` is the version read by an
    /// update, or `None` for a blind write.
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

    /// Commits a write with sampling weight `weight` and returns the resulting conflicts.
    /// `measured_at` is the commit time, or `None` outside the measurement window. Unregistered
    /// writes are ignored.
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
        // Commits can happen out of version order, so a newer update that never read this write may
        // already have committed.
        let is_overwritten = writes[index + 1..]
            .iter()
            .any(|later| later.has_committed() && later.base.is_some_and(|base| base < version));

        if let Some(base) = writes[index].base {
            conflict.is_update = true;
            conflict.has_outdated_base = is_overwritten || writes[index].is_superseded;

            // This update clobbers every earlier committed version newer than the one it read.
            let mut unchecked = &mut writes[..index];
            while let [older @ .., earlier] = unchecked
                && earlier.version > base
            {
                let mut remaining = older.len();
                if earlier.has_committed() {
                    conflict.has_outdated_base = true;
                    earlier.record_loss(&mut conflict);

                    // Skip back to `earlier`'s base, since the updates that `earlier` overwrote are
                    // already recorded as lost. Rescanning would be quadratic on a hot key with a
                    // long think time.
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

    /// Garbage collects writes older than `oldest`, keeping any that are still needed, such as
    /// those a pending write could overwrite. Assumes that pending writes older than `oldest` have
    /// failed.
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

        // Cut at a committed write, so that the newest committed value is always retained.
        let up_to_oldest = &writes[..writes.partition_point(|write| write.version <= oldest)];
        let Some(count @ 1..) = up_to_oldest.iter().rposition(IssuedWrite::has_committed) else {
            return;
        };

        // Before freeing a version that a retained update read, save how many committed updates
        // that version includes.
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

    /// Returns whether any write needed history that was already freed, in which case the reported
    /// conflicts may be wrong.
    pub(crate) fn has_freed_too_early(&self) -> bool {
        self.has_freed_too_early
    }

    /// Counts the committed updates, and how many survive in each key's newest committed value.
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

/// Returns whether `version` falls in the garbage-collected prefix of `writes`.
fn may_have_freed(writes: &[IssuedWrite], version: Version) -> bool {
    let first = writes.first();
    first.is_some_and(|first| first.follows_freed && version < first.version)
}

/// Iterates over the write at `index` and its ancestors by following base links.
fn ancestor_chain(writes: &[IssuedWrite], index: usize) -> impl Iterator<Item = &IssuedWrite> {
    std::iter::successors(Some(index), |&index| base_index(writes, index))
        .map(|index| &writes[index])
}

/// Counts the committed updates reflected in the value written by `writes[index]`.
fn included_updates(writes: &[IssuedWrite], index: usize) -> u64 {
    ancestor_chain(writes, index)
        .map(|write| write.update_weight() + write.freed_ancestors)
        .sum()
}

/// Returns the index of the write that `writes[index]` was based on, if it is in `writes`.
fn base_index(writes: &[IssuedWrite], index: usize) -> Option<usize> {
    find_version(writes, writes[index].base?)
}

/// A blind write or an update, either pending or committed.
#[derive(Clone, Copy, Debug)]
struct IssuedWrite {
    version: Version,
    /// The client's location.
    location: LocationIx,
    /// The version read by an update, or `None` for a blind write.
    base: Option<Version>,
    /// Whether a higher version had already committed when this write was issued, which can happen
    /// under timestamp ordering.
    is_superseded: bool,
    state: WriteState,
    /// Whether the writes just before this one have been garbage collected.
    follows_freed: bool,
    /// The number of committed updates reflected in the `base` version. Set when that version is
    /// freed.
    freed_ancestors: u64,
    /// The sampling weight, or 0 until the write commits.
    weight: u64,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum WriteState {
    Pending,
    /// Committed outside the measurement window (warm-up or cooldown), so never reported as lost.
    WarmUp,
    /// Committed at the given time, inside the measurement window.
    Measured(Time),
    /// A measured update already reported as lost.
    Lost,
}

impl IssuedWrite {
    fn has_committed(&self) -> bool {
        self.state != WriteState::Pending
    }

    /// Returns the oldest version needed to detect this write's conflicts.
    fn oldest_needed(&self) -> Version {
        self.base
            .map_or(self.version, |base| base.min(self.version))
    }

    /// Returns the sampling weight if this write is a committed update, and 0 otherwise.
    fn update_weight(&self) -> u64 {
        if self.base.is_some() { self.weight } else { 0 }
    }

    /// Marks this write as lost and adds it to `conflict`. Does nothing unless the write is a
    /// measured update that hasn't been reported yet.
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

/// Returns the index of `version` in `writes`, or `None` if it has no entry (the initial value, for
/// example).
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

    /// Version 2 commits first and never read version 1, so version 1 is lost as soon as it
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

    /// Version 2 commits first but is based on version 1, so both updates survive.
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

    /// A slow clock assigns version 1 to an update issued after version 2 committed. The version
    /// that the update read must be reported as outdated.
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

    /// A blind write never causes a lost update on its own. However, an update that overwrites a
    /// blind write without reading it still has an outdated base.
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

    /// Version 3 builds on version 2, which never commits because a replica is down. Only versions
    /// 1 and 3 must count as kept updates.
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

    /// Version 2 stays pending and is freed along with version 1. Committing version 2 afterward
    /// must be flagged as a premature free, because it invalidates the count of committed updates.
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

    /// Version 2 overwrites version 1, but the loss isn't reported because version 1 committed
    /// during warm-up.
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
