//! Tracks which versions of different keys belong together. The writes from one run of a flow form
//! a *change*.
//!
//! Version numbers don't line up across keys, because writes can fail or be retried, changes can
//! race, and other clients may write just one key. After one standalone write to key A, for
//! example, the next change pairs version 2 of A with version 1 of B.

use rustc_hash::FxHashMap;

use edgelag_base::{ClientGroupIx, KeyId, Version};
use edgelag_model::case::{Case, FlowStep, Item, ItemKey};

use crate::group::ReplicaGroups;
use crate::request::record::{ChangeNumber, ChangePart};

/// An ordered pair of keys that a flow writes together for the same item. `Changes` maps each link
/// to the versions of `key` that were written along with `other`.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Link {
    pub(crate) item: Item,
    pub(crate) key: ItemKey,
    pub(crate) other: ItemKey,
}

impl Link {
    /// Returns the link with `key` and `other` swapped.
    pub(crate) fn reversed(self) -> Link {
        Link {
            item: self.item,
            key: self.other,
            other: self.key,
        }
    }
}

/// A version tagged with the change that wrote it.
#[derive(Clone, Copy, Debug)]
struct LinkedVersion {
    version: Version,
    change: ChangeNumber,
}

/// A two-way index between changes and the versions they wrote.
#[derive(Default)]
pub(crate) struct Changes {
    /// Each link's versions, sorted in the key's write order.
    versions: FxHashMap<Link, Vec<LinkedVersion>>,
    /// The first version that each change (one run of a flow) wrote, per linked key pair.
    first_versions: FxHashMap<(Link, ChangeNumber), Version>,
    latest: ChangeNumber,
}

impl Changes {
    /// Allocates the number that identifies a new flow's writes.
    pub(crate) fn allocate(&mut self) -> ChangeNumber {
        self.latest = self.latest.next();
        self.latest
    }

    /// Returns the change that `version` of `link.key` belongs to. A standalone write counts as
    /// part of the preceding change.
    pub(crate) fn change_for(
        &self,
        groups: &[ReplicaGroups],
        link: Link,
        version: Version,
    ) -> ChangeNumber {
        let versions = self.versions_for(link);
        let count = count_up_to(versions, groups, link, version);
        let last = versions[..count].last();
        last.map_or(ChangeNumber::INITIAL, |last| last.change)
    }

    /// Returns the first version of `link.key` that `change` wrote, or `None` if it hasn't written
    /// the key yet.
    pub(crate) fn first_version(&self, link: Link, change: ChangeNumber) -> Option<Version> {
        if change == ChangeNumber::INITIAL {
            return Some(Version::present(0));
        }
        self.first_versions.get(&(link, change)).copied()
    }

    /// Returns the first version of `link.key` written by a change that supersedes `change`. If
    /// `change` hasn't written the key, any change that started later supersedes it.
    pub(crate) fn successor(
        &self,
        groups: &[ReplicaGroups],
        link: Link,
        change: ChangeNumber,
    ) -> Option<Version> {
        let versions = self.versions_for(link);
        let start = match self.first_version(link, change) {
            Some(version) => count_up_to(versions, groups, link, version),
            // Binary search is close enough here, because the list is sorted by change number
            // except among concurrent changes.
            None => versions.partition_point(|linked| linked.change < change),
        };

        let next = versions[start..]
            .iter()
            .find(|linked| linked.change != change);
        Some(next?.version)
    }

    /// Groups all recorded versions by link and change.
    pub(crate) fn by_change(&self) -> FxHashMap<(Link, ChangeNumber), Vec<Version>> {
        let mut versions_by_change: FxHashMap<_, Vec<Version>> = FxHashMap::default();
        for (&link, versions) in &self.versions {
            for linked in versions {
                versions_by_change
                    .entry((link, linked.change))
                    .or_default()
                    .push(linked.version);
            }
        }
        versions_by_change
    }

    fn versions_for(&self, link: Link) -> &[LinkedVersion] {
        self.versions.get(&link).map_or(&[], Vec::as_slice)
    }
}

/// Counts the entries in `versions` at or before `version` in the key's write order.
fn count_up_to(
    versions: &[LinkedVersion],
    groups: &[ReplicaGroups],
    link: Link,
    version: Version,
) -> usize {
    let key = link.key.for_item(link.item);
    let origin = groups[link.key.origin].for_key(key);

    let ordinal = origin.commits.ordinal(key, version);
    versions.partition_point(|linked| origin.commits.ordinal(key, linked.version) <= ordinal)
}

impl Changes {
    /// Records `version` as part of a change. Call this as soon as the version is issued, since
    /// readers may see it before the flow gets its response.
    pub(crate) fn link_version(
        &mut self,
        case: &Case,
        groups: &[ReplicaGroups],
        writer: ClientGroupIx,
        part: ChangePart,
        key: KeyId,
        version: Version,
    ) {
        let Some(step) = case.client_groups[writer].step else {
            return;
        };
        let flow = &case.flows[step.flow];
        let written_key = flow.steps[step.index].key;

        // Skip steps whose batch is too small to include this item.
        let ChangePart {
            change,
            key_index: nth,
        } = part;
        let is_linked = |other: &&FlowStep| other.key != written_key && nth < other.keys;

        for other in flow.writing_steps().filter(is_linked) {
            let link = Link {
                item: written_key.item_for(key),
                key: written_key,
                other: other.key,
            };
            self.first_versions.entry((link, change)).or_insert(version);

            let versions = self.versions.entry(link).or_default();
            let position = count_up_to(versions, groups, link, version);
            versions.insert(position, LinkedVersion { version, change });
        }
    }
}
