//! A namespace's replica groups, and the state that they share.

use std::ops::{Index, IndexMut};

use edgelag_base::{GroupIx, KeyId, NamespaceIx, RngStream};
use edgelag_model::case::{Namespace, NamespacePlan};
use edgelag_model::quota::Quota;

use crate::event::GroupId;
use crate::group::ReplicaGroup;
use crate::group::commits::retention::RetentionRules;
use crate::group::write_log::{CacheLog, NamespaceLog};
use crate::oracle::WriteOrder;
use crate::trial::Trial;

/// One namespace's replica groups. Everything about a key is in its group.
pub(crate) struct ReplicaGroups<'a> {
    pub(crate) index: NamespaceIx,
    pub(crate) spec: &'a Namespace,
    pub(crate) plan: &'a NamespacePlan,
    /// The RNG stream for draws that aren't tied to an operation.
    pub(crate) stream: RngStream,
    groups: Vec<ReplicaGroup<'a>>,
    quota: Option<Quota>,
}

impl<'a> ReplicaGroups<'a> {
    /// Creates the groups in their initial state. Passing `retention` enables garbage collection of
    /// old versions.
    pub(crate) fn new(
        trial: &Trial<'a>,
        index: NamespaceIx,
        retention: Option<RetentionRules>,
    ) -> ReplicaGroups<'a> {
        let spec = &trial.case.namespaces[index];
        let plan = &trial.case.plan.namespaces[index];
        let groups = spec.groups.indices();

        ReplicaGroups {
            index,
            spec,
            plan,
            stream: trial.stream(spec),
            groups: groups
                .map(|group| {
                    ReplicaGroup::new(
                        trial,
                        GroupId {
                            namespace: index,
                            group,
                        },
                        retention,
                    )
                })
                .collect(),
            quota: spec.quota.map(|quota| {
                Quota::new(quota).with_exhausted(plan.exhausted.clone(), plan.starts_at)
            }),
        }
    }

    /// Creates a single group that serves reads from a trial's recorded write log.
    pub(crate) fn from_log(
        trial: &Trial<'a>,
        index: NamespaceIx,
        log: &NamespaceLog,
    ) -> ReplicaGroups<'a> {
        let mut groups = ReplicaGroups::new(trial, index, None);
        groups.groups[0].read_from(log);
        groups
    }

    /// Converts the only group into a write log after the trial's write-only pass.
    pub(crate) fn into_log(self, caches: CacheLog) -> NamespaceLog {
        let Ok([group]) = <[ReplicaGroup; 1]>::try_from(self.groups) else {
            unreachable!("several groups need time order");
        };
        group.into_log(caches)
    }

    #[inline]
    pub(crate) fn for_key(&self, key: KeyId) -> &ReplicaGroup<'a> {
        &self[self.spec.groups.group_for(key)]
    }

    pub(crate) fn for_key_mut(&mut self, key: KeyId) -> &mut ReplicaGroup<'a> {
        let group = self.spec.groups.group_for(key);
        &mut self[group]
    }

    /// Borrows a group along with the namespace's quota, which its requests count against.
    #[inline]
    pub(crate) fn with_quota(
        &mut self,
        group: GroupIx,
    ) -> (&mut ReplicaGroup<'a>, Option<&mut Quota>) {
        (&mut self.groups[group], self.quota.as_mut())
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &ReplicaGroup<'a>> {
        self.groups.iter()
    }

    pub(crate) fn iter_mut(&mut self) -> impl Iterator<Item = &mut ReplicaGroup<'a>> {
        self.groups.iter_mut()
    }

    /// Returns the true order of the writes to all keys.
    pub(crate) fn write_order(&self) -> WriteOrder {
        let mut order = WriteOrder::default();
        for part in self.iter().filter_map(|group| group.commits.write_order()) {
            order.extend(part);
        }
        order
    }
}

impl<'a> Index<GroupIx> for ReplicaGroups<'a> {
    type Output = ReplicaGroup<'a>;

    #[inline]
    fn index(&self, group: GroupIx) -> &ReplicaGroup<'a> {
        &self.groups[group]
    }
}

impl IndexMut<GroupIx> for ReplicaGroups<'_> {
    #[inline]
    fn index_mut(&mut self, group: GroupIx) -> &mut Self::Output {
        &mut self.groups[group]
    }
}
