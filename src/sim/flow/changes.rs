//! Which versions of two keys belong together, because one flow has written both.
//!
//! The numbers of versions cannot tell: other clients may write only one of the keys, a write may
//! fail or be repeated, and two changes may overtake one another.

use rustc_hash::FxHashMap;

use edgelag_base::{ClientGroupIx, KeyId, Version};
use edgelag_model::case::{Case, FlowStep, Item, ItemKey};

use crate::group::ReplicaGroup;
use crate::request_record::{ChangeNumber, ChangePart};

/// One key of an item, as far as it changes together with another.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Link {
    pub(crate) item: Item,
    pub(crate) key: ItemKey,
    pub(crate) other: ItemKey,
}

impl Link {
    /// The same link from the side of the other key.
    pub(crate) fn reversed(self) -> Link {
        Link {
            item: self.item,
            key: self.other,
            other: self.key,
        }
    }
}

/// A version that a change has written.
#[derive(Clone, Copy, Debug)]
struct LinkedVersion {
    version: Version,
    change: ChangeNumber,
}

/// The versions of all changes so far.
#[derive(Default)]
pub(crate) struct Changes {
    /// Each list is in the order of the writes of its key.
    versions: FxHashMap<Link, Vec<LinkedVersion>>,
    /// The first version that each change has written.
    first_versions: FxHashMap<(Link, ChangeNumber), Version>,
    latest: ChangeNumber,
}

impl Changes {
    /// The number for a flow that begins now.
    pub(crate) fn allocate(&mut self) -> ChangeNumber {
        self.latest = self.latest.next();
        self.latest
    }

    /// The change to which a version of the key belongs. One that was written alone belongs to the
    /// last change before it.
    pub(crate) fn change_for(
        &self,
        groups: &[ReplicaGroup],
        link: Link,
        version: Version,
    ) -> ChangeNumber {
        let versions = self.versions_for(link);
        let count = count_up_to(versions, groups, link, version);
        let last = versions[..count].last();
        last.map_or(ChangeNumber::INITIAL, |last| last.change)
    }

    /// The first version that a change has given the key; `None` if it has not written it yet.
    pub(crate) fn first_version(&self, link: Link, change: ChangeNumber) -> Option<Version> {
        if change == ChangeNumber::INITIAL {
            return Some(Version::present(0));
        }
        self.first_versions.get(&(link, change)).copied()
    }

    /// The first version of the key with which another change has replaced this one. If this one
    /// has not written the key, a change that began later takes its place.
    pub(crate) fn successor(
        &self,
        groups: &[ReplicaGroup],
        link: Link,
        change: ChangeNumber,
    ) -> Option<Version> {
        let versions = self.versions_for(link);
        let start = match self.first_version(link, change) {
            Some(version) => count_up_to(versions, groups, link, version),
            // Only changes that overlap in time are out of order.
            None => versions.partition_point(|linked| linked.change < change),
        };

        let next = versions[start..]
            .iter()
            .find(|linked| linked.change != change);
        Some(next?.version)
    }

    /// The versions that each change has written.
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

/// How many of the versions of a link are not newer than `version`.
fn count_up_to(
    versions: &[LinkedVersion],
    groups: &[ReplicaGroup],
    link: Link,
    version: Version,
) -> usize {
    let origin = &groups[link.key.origin];
    let key = link.key.for_item(link.item);

    let ordinal = origin.commits.ordinal(key, version);
    versions.partition_point(|linked| origin.commits.ordinal(key, linked.version) <= ordinal)
}

impl Changes {
    /// Records the version that a step of a change has been issued. Readers may see it before the
    /// flow has its response.
    pub(crate) fn link_version(
        &mut self,
        case: &Case,
        groups: &[ReplicaGroup],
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

        // A step with fewer keys does not write this item.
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
