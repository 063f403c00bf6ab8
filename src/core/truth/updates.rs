//! Lost updates: updates that overwrite versions they have not read.

use rustc_hash::FxHashMap;

use crate::base::{KeyId, LocationIx, Version};

/// All writes of a namespace. For updates, also the version they build on.
#[derive(Debug, Default)]
pub struct Updates {
    writes_by_key: FxHashMap<KeyId, Vec<UpdateWrite>>,
}

/// A write.
#[derive(Clone, Copy, Debug)]
struct UpdateWrite {
    version: Version,
    /// Location of the client.
    by: LocationIx,
    /// The version that an update had read; `None` for plain writes.
    base: Option<Version>,
    /// Whether a later version had already committed when this one was issued. Possible if clocks
    /// order versions.
    is_outranked: bool,
    has_committed: bool,
    /// Whether it committed after the warm-up.
    is_measured: bool,
    is_lost: bool,
}

/// The effect of a commit on updates.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UpdateConflict {
    /// Whether the write is an update.
    pub is_update: bool,
    /// Whether it was built on an outdated version.
    pub has_outdated_base: bool,
    /// Locations of the measured updates lost through this commit: overwritten by an update that
    /// had not read them. May include the write itself.
    pub lost: Vec<LocationIx>,
}

/// How many of the committed updates the final values include.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct KeptUpdates {
    /// The committed updates that the final values include.
    pub included: u64,
    /// All committed updates.
    pub committed: u64,
}

impl KeptUpdates {
    /// Numerator and denominator of the share that was kept.
    pub fn as_fraction(self) -> (u64, u64) {
        (self.included, self.committed)
    }
}

impl Updates {
    /// Registers a write with its version.
    pub fn issue(&mut self, key: KeyId, version: Version, by: LocationIx, base: Option<Version>) {
        let writes = self.writes_by_key.entry(key).or_default();
        let index = writes.partition_point(|write| write.version < version);
        let is_outranked = writes[index..].iter().any(|write| write.has_committed);
        let [has_committed, is_measured, is_lost] = [false; 3];
        let write = UpdateWrite {
            version,
            by,
            base,
            is_outranked,
            has_committed,
            is_measured,
            is_lost,
        };
        writes.insert(index, write);
    }

    /// Commits a write. `is_measured` is true after the warm-up.
    pub fn commit(&mut self, key: KeyId, version: Version, is_measured: bool) -> UpdateConflict {
        let Some(writes) = self.writes_by_key.get_mut(&key) else {
            return UpdateConflict::default();
        };
        let Ok(index) = writes.binary_search_by_key(&version, |write| write.version) else {
            return UpdateConflict::default();
        };
        (writes[index].has_committed, writes[index].is_measured) = (true, is_measured);
        let (before, rest) = writes.split_at_mut(index);
        let (this, after) = rest.split_first_mut().expect("it was found");
        let mut conflict = UpdateConflict {
            is_update: this.base.is_some(),
            ..UpdateConflict::default()
        };
        if let Some(base) = this.base {
            let unseen = before
                .iter_mut()
                .rev()
                .take_while(|write| write.version > base);
            for write in unseen.filter(|write| write.has_committed) {
                conflict.has_outdated_base = true;
                conflict.lost.extend(write.mark_lost());
            }
        }
        let overwrites = |write: &UpdateWrite| {
            write.has_committed && write.base.is_some_and(|base| base < version)
        };
        let is_overwritten = after.iter().any(overwrites);
        conflict.has_outdated_base |= conflict.is_update && (is_overwritten || this.is_outranked);
        if is_overwritten {
            conflict.lost.extend(this.mark_lost());
        }
        conflict
    }

    /// The number of committed updates included in the newest values, and the number of all
    /// committed updates.
    pub fn kept(&self) -> KeptUpdates {
        let mut kept = KeptUpdates::default();
        for writes in self.writes_by_key.values() {
            let newest = writes.iter().rfind(|write| write.has_committed);
            let predecessor = |write: &&UpdateWrite| find(writes, write.base?);
            let lineage = std::iter::successors(newest, predecessor);
            kept.included += lineage.filter(|write| write.is_committed_update()).count() as u64;
            kept.committed += writes
                .iter()
                .filter(|write| write.is_committed_update())
                .count() as u64;
        }
        kept
    }
}

impl UpdateWrite {
    fn is_committed_update(&self) -> bool {
        self.has_committed && self.base.is_some()
    }

    /// Marks the write as overwritten by an update that had not read it. Returns its location if it
    /// is a measured update that was not lost before.
    fn mark_lost(&mut self) -> Option<LocationIx> {
        let is_new = self.base.is_some() && self.is_measured && !self.is_lost;
        self.is_lost |= is_new;
        is_new.then_some(self.by)
    }
}

/// Finds a write by its version; `None` for the initial value.
fn find(writes: &[UpdateWrite], version: Version) -> Option<&UpdateWrite> {
    writes
        .binary_search_by_key(&version, |write| write.version)
        .ok()
        .map(|at| &writes[at])
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEY: KeyId = KeyId(0);

    fn version(number: u32) -> Version {
        Version::new(number, false)
    }

    fn at(location: u16) -> LocationIx {
        LocationIx(location)
    }

    /// Version 2 commits before version 1 without having read it. Version 1 is lost when it
    /// commits.
    #[test]
    fn an_update_that_commits_below_a_later_version_is_lost() {
        let mut updates = Updates::default();
        updates.issue(KEY, version(1), at(1), Some(version(0)));
        updates.issue(KEY, version(2), at(2), Some(version(0)));
        assert!(!updates.commit(KEY, version(2), true).has_outdated_base);
        let conflict = updates.commit(KEY, version(1), true);
        assert_eq!(
            conflict,
            UpdateConflict {
                is_update: true,
                has_outdated_base: true,
                lost: vec![at(1)]
            }
        );
    }

    /// Version 2 builds on version 1, but commits first. Neither update is lost.
    #[test]
    fn out_of_order_commits_of_dependent_updates_lose_nothing() {
        let mut updates = Updates::default();
        updates.issue(KEY, version(1), at(1), Some(version(0)));
        updates.issue(KEY, version(2), at(2), Some(version(1)));
        for number in [2, 1] {
            let conflict = updates.commit(KEY, version(number), true);
            assert_eq!(
                conflict,
                UpdateConflict {
                    is_update: true,
                    ..UpdateConflict::default()
                }
            );
        }
        assert_eq!(updates.kept().as_fraction(), (2, 2));
    }

    /// A slow clock gives an update the version 1 after version 2 has committed.
    #[test]
    fn an_update_with_an_older_timestamp_than_a_committed_version_has_an_outdated_base() {
        let mut updates = Updates::default();
        updates.issue(KEY, version(2), at(2), None);
        updates.commit(KEY, version(2), true);
        updates.issue(KEY, version(1), at(1), Some(version(0)));
        assert!(updates.commit(KEY, version(1), true).has_outdated_base);
    }

    /// A plain put cannot lose an update by itself. An update that overwrites it without having
    /// read it has an outdated base.
    #[test]
    fn plain_writes_are_not_updates() {
        let mut updates = Updates::default();
        updates.issue(KEY, version(1), at(1), None);
        assert_eq!(
            updates.commit(KEY, version(1), true),
            UpdateConflict::default()
        );
        updates.issue(KEY, version(2), at(2), Some(version(0)));
        let conflict = updates.commit(KEY, version(2), true);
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
        updates.commit(KEY, version(1), true);
        updates.commit(KEY, version(3), true);
        assert_eq!(updates.kept().as_fraction(), (2, 2));
    }

    /// Version 1 commits during the warm-up and is overwritten later, so it is not counted as a
    /// measured lost update.
    #[test]
    fn lost_updates_of_the_warm_up_are_not_measured() {
        let mut updates = Updates::default();
        updates.issue(KEY, version(1), at(1), Some(version(0)));
        updates.issue(KEY, version(2), at(2), Some(version(0)));
        updates.commit(KEY, version(1), false);
        let conflict = updates.commit(KEY, version(2), true);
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
