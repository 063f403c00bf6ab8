//! Whether the reads of a step have found the versions that their flow requires.

use edgelag_base::{Duration, KeyId, NamespaceIx, Time, Version};
use edgelag_model::case::{Case, FlowStep};

use super::changes::Changes;
use crate::flow::RunningFlow;
use crate::flow::changes::Link;
use crate::group::ReplicaGroup;
use crate::request_record::ChangeNumber;
use crate::requests::Response;

/// What one read of a step has to find.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum RequiredVersion {
    /// The version that an earlier step wrote or saw, of the same key.
    Version(Version),
    /// The version that this change gives the key of the link. It may not have written it yet.
    Change(Link, ChangeNumber),
}

/// How the response to a read compares with what was wanted.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum VersionMatch {
    Older,
    Same,
    Newer,
}

/// Compares the versions that reads find with those that flows require.
#[derive(Clone, Copy)]
pub(crate) struct FlowChecker<'w> {
    pub(crate) case: &'w Case,
    pub(crate) groups: &'w [ReplicaGroup<'w>],
    pub(crate) changes: &'w Changes,
}

impl FlowChecker<'_> {
    /// What the current step of a flow requires of the key of its `nth` item; `None` if nothing.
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

        // The earlier step may have had fewer keys.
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

        // A value that was deleted alone, or has expired, refers to nothing.
        let written_version = changes.first_version(link.reversed(), change);
        if written_version.is_some_and(|written_version| is_removed(version, written_version)) {
            return None;
        }
        Some(RequiredVersion::Change(link, change))
    }

    /// The oldest version that is not older than what is wanted; `None` if there is none yet.
    pub(crate) fn oldest_sufficient(&self, required: RequiredVersion) -> Option<Version> {
        let version = match required {
            RequiredVersion::Version(version) => version,
            RequiredVersion::Change(link, change) => {
                let changes = self.changes;
                let written_version = changes.first_version(link, change);
                written_version.or_else(|| changes.successor(self.groups, link, change))?
            }
        };
        // An expired value keeps its number.
        Some(Version::present(version.number()))
    }

    /// Compares the response to a read with what was wanted. "Not found" is newer than the value
    /// that has expired or was deleted.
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

    /// Whether the wanted value has expired or was deleted, without another change.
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

    /// Compares a version of a key with what is wanted.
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
                let group = &self.groups[namespace];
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

                // Changes can overtake one another, so the order of this key's writes decides.
                let is_newer = match changes.first_version(link, change) {
                    Some(written_version) => {
                        self.groups[link.key.origin].sees(key, read_version, written_version)
                    }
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

    /// For a read that has found a newer version: how long the wanted one had been replaced by
    /// then.
    ///
    /// A value from a cache contains what was kept when a replica sent it. A read that names its
    /// version asks for it now: no cache is trusted to still hold it.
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

        // The origin has all versions that were issued, also those that have not committed.
        let origin = &self.groups[step.key.origin];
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
        // The read can be ahead of the commit.
        observed_at.since(replaced_at.min(observed_at))
    }
}

/// Whether `found` says "not found" where `value` had put a value. A key that has never existed was
/// not removed.
fn is_removed(read_version: Version, written_version: Version) -> bool {
    read_version.is_absent() && read_version.number() > 0 && !written_version.is_absent()
}
