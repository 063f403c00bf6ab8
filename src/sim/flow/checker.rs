//! Checks each step's reads against the versions its flow requires.

use edgelag_base::{Duration, KeyId, NamespaceIx, Time, Version};
use edgelag_model::case::{Case, FlowStep};

use super::changes::Changes;
use crate::flow::RunningFlow;
use crate::flow::changes::Link;
use crate::group::ReplicaGroups;
use crate::request::Response;
use crate::request::record::ChangeNumber;

/// The version that a flow step expects a read to return.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum RequiredVersion {
    /// A version of the same key that an earlier step read or wrote.
    Version(Version),
    /// The version that the given change writes to the link's key. That write may not have happened
    /// yet.
    Change(Link, ChangeNumber),
}

/// The result of comparing a read's version to the required version.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum VersionMatch {
    Older,
    Same,
    Newer,
}

/// Checks read responses against a flow's version requirements.
#[derive(Clone, Copy)]
pub(crate) struct FlowChecker<'w> {
    pub(crate) case: &'w Case,
    pub(crate) groups: &'w [ReplicaGroups<'w>],
    pub(crate) changes: &'w Changes,
}

impl FlowChecker<'_> {
    /// Returns the version that the current step requires for its `nth` item, if any.
    pub(crate) fn required_version(
        &self,
        running: &RunningFlow,
        nth: usize,
    ) -> Option<RequiredVersion> {
        let steps = &self.case.flows[running.flow].steps;
        let step = &steps[running.step()];
        let earlier_step = step.requirement?.step;
        if self.case.updates_at_owner(step) {
            return None;
        }

        // Any version is acceptable if the earlier step's batch didn't include this item.
        let version = *running.versions[earlier_step].get(nth)?;
        if steps[earlier_step].key == step.key {
            return Some(RequiredVersion::Version(version));
        }

        let link = Link {
            item: running.items[step.item_draw][nth],
            key: step.key,
            other: steps[earlier_step].key,
        };
        let changes = self.changes;
        let change = changes.change_for(self.groups, link.reversed(), version);

        // If the earlier step found its value expired or removed by a standalone delete, this step
        // may read any version.
        let written_version = changes.first_version(link.reversed(), change);
        if written_version.is_some_and(|written_version| is_removed(version, written_version)) {
            return None;
        }
        Some(RequiredVersion::Change(link, change))
    }

    /// Returns the oldest version that is at least as new as `required`, or `None` if none exists
    /// yet.
    pub(crate) fn oldest_sufficient(&self, required: RequiredVersion) -> Option<Version> {
        let version = match required {
            RequiredVersion::Version(version) => version,
            RequiredVersion::Change(link, change) => {
                let changes = self.changes;
                let written_version = changes.first_version(link, change);
                written_version.or_else(|| changes.successor(self.groups, link, change))?
            }
        };
        // Expiration doesn't change the version number.
        Some(Version::present(version.number()))
    }

    /// Compares the version `read` returned to `required`. A "not found" response counts as newer
    /// than the expired or deleted value.
    pub(crate) fn compare_response(
        &self,
        read: &Response,
        required: RequiredVersion,
    ) -> VersionMatch {
        if self.observes_removal(read, required) {
            return VersionMatch::Newer;
        }
        self.compare_version(
            read.operation.namespace,
            read.operation.key,
            read.version_read(),
            required,
        )
    }

    /// Returns whether `read` found that the required value had expired or been deleted, rather
    /// than overwritten.
    pub(super) fn observes_removal(&self, read: &Response, required: RequiredVersion) -> bool {
        let read_version = read.version_read();
        let value = match required {
            RequiredVersion::Version(version) => Some(version),
            RequiredVersion::Change(link, change) => self.changes.first_version(link, change),
        };

        value.is_some_and(|value| is_removed(read_version, value))
            && self.compare_version(
                read.operation.namespace,
                read.operation.key,
                read_version,
                required,
            ) == VersionMatch::Same
    }

    /// Compares `read_version` to `required` in `key`'s write order.
    #[inline]
    fn compare_version(
        &self,
        namespace: NamespaceIx,
        key: KeyId,
        read_version: Version,
        required: RequiredVersion,
    ) -> VersionMatch {
        match required {
            RequiredVersion::Version(version) => {
                let group = self.groups[namespace].for_key(key);
                if read_version.number() == version.number() {
                    VersionMatch::Same
                } else if group.sees(key, read_version, version) {
                    VersionMatch::Newer
                } else {
                    VersionMatch::Older
                }
            }
            RequiredVersion::Change(link, change) => {
                let changes = self.changes;
                let read_change = changes.change_for(self.groups, link, read_version);
                if read_change == change {
                    return VersionMatch::Same;
                }

                // Concurrent changes can land out of order, so compare the key's versions when
                // possible, not the change numbers.
                let is_newer = match changes.first_version(link, change) {
                    Some(written_version) => self.groups[link.key.origin].for_key(key).sees(
                        key,
                        read_version,
                        written_version,
                    ),
                    None => read_change > change,
                };
                if is_newer {
                    VersionMatch::Newer
                } else {
                    VersionMatch::Older
                }
            }
        }
    }

    /// Returns the time from when the required version was superseded to when `read` saw a newer
    /// one.
    ///
    /// The interval normally ends when the replica served the value, because a cached copy includes
    /// the old versions that the replica retained at that time. A `by_version` read can't rely on a
    /// cache still holding its version, so the interval extends at least to the start of the read.
    /// For an expired value, the interval runs from the expiration to the start of the read.
    pub(crate) fn time_since_replaced(
        &self,
        read: &Response,
        required: RequiredVersion,
        step: &FlowStep,
    ) -> Duration {
        let mut observed_at = read.result.read_at;
        if step
            .requirement
            .is_some_and(|requirement| requirement.by_version)
        {
            observed_at = observed_at.max(read.operation.started_at);
        }

        // The key's origin namespace tracks every issued version, including uncommitted ones.
        let origin = self.groups[step.key.origin].for_key(read.operation.key);
        let ledger = origin
            .commits
            .live_ledger()
            .expect("one version is required");
        let replaced_at = if self.observes_removal(read, required) {
            let read_version = read.version_read();
            let expires_at =
                origin.expiry(read.operation.key, Version::present(read_version.number()));
            if expires_at != Time::NEVER {
                return read
                    .operation
                    .started_at
                    .since(expires_at.min(read.operation.started_at));
            }
            ledger.reached_at(read.operation.key, read_version)
        } else {
            match required {
                RequiredVersion::Version(version) => {
                    ledger.superseded_at(read.operation.key, version)
                }
                RequiredVersion::Change(link, change) => {
                    let next = self.changes.successor(self.groups, link, change);
                    next.map_or(Time::NEVER, |next| {
                        ledger.reached_at(read.operation.key, next)
                    })
                }
            }
        };
        // Clamp to zero, since a read can see a version before it commits.
        observed_at.since(replaced_at.min(observed_at))
    }
}

/// Returns whether `read_version` is "not found" even though `written_version` stored a value. A
/// key that never existed doesn't count as removed.
fn is_removed(read_version: Version, written_version: Version) -> bool {
    read_version.is_absent() && read_version.number() > 0 && !written_version.is_absent()
}
