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
pub(crate) enum Wanted {
    /// The version that an earlier step wrote or saw, of the same key.
    Version(Version),
    /// The version that this change gives the key of the link. It may not have written it yet.
    Change(Link, ChangeNumber),
}

/// How the response to a read compares with what was wanted.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Found {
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
    pub(crate) fn wanted(&self, running: &RunningFlow, nth: usize) -> Option<Wanted> {
        let steps = &self.case.flows[running.flow].steps;
        let step = &steps[running.step()];
        let earlier = step.requirement?.step;
        if self.case.updates_at_owner(step) {
            return None;
        }

        // The earlier step may have had fewer keys.
        let version = *running.versions[earlier].get(nth)?;
        if steps[earlier].key == step.key {
            return Some(Wanted::Version(version));
        }

        let link = Link {
            item: running.items[step.item_draw][nth],
            key: step.key,
            other: steps[earlier].key,
        };
        let changes = self.changes;
        let change = changes.change_of(self.groups, link.reversed(), version);

        // A value that was deleted alone, or has expired, refers to nothing.
        let written = changes.version_of(link.reversed(), change);
        if written.is_some_and(|written| is_removed(version, written)) {
            return None;
        }
        Some(Wanted::Change(link, change))
    }

    /// The oldest version that is not older than what is wanted; `None` if there is none yet.
    pub(crate) fn oldest_sufficient(&self, wanted: Wanted) -> Option<Version> {
        let version = match wanted {
            Wanted::Version(version) => version,
            Wanted::Change(link, change) => {
                let changes = self.changes;
                let own = changes.version_of(link, change);
                own.or_else(|| changes.successor(self.groups, link, change))?
            }
        };
        // An expired value keeps its number.
        Some(Version::present(version.number()))
    }

    /// Compares the response to a read with what was wanted. "Not found" is newer than the value
    /// that has expired or was deleted.
    pub(crate) fn compare_response(&self, read: &Response, wanted: Wanted) -> Found {
        if self.finds_removed(read, wanted) {
            return Found::Newer;
        }
        self.compare_version(
            read.operation.namespace,
            read.operation.key,
            read.version_read(),
            wanted,
        )
    }

    /// Whether the wanted value has expired or was deleted, without another change.
    pub(super) fn finds_removed(&self, read: &Response, wanted: Wanted) -> bool {
        let response = read.version_read();
        let value = match wanted {
            Wanted::Version(version) => Some(version),
            Wanted::Change(link, change) => self.changes.version_of(link, change),
        };

        value.is_some_and(|value| is_removed(response, value))
            && self.compare_version(
                read.operation.namespace,
                read.operation.key,
                response,
                wanted,
            ) == Found::Same
    }

    /// Compares a version of a key with what is wanted.
    #[inline]
    fn compare_version(
        &self,
        namespace: NamespaceIx,
        key: KeyId,
        response: Version,
        wanted: Wanted,
    ) -> Found {
        match wanted {
            Wanted::Version(version) => {
                let state = &self.groups[namespace];
                if response.number() == version.number() {
                    Found::Same
                } else if state.sees(key, response, version) {
                    Found::Newer
                } else {
                    Found::Older
                }
            }
            Wanted::Change(link, change) => {
                let changes = self.changes;
                let found = changes.change_of(self.groups, link, response);
                if found == change {
                    return Found::Same;
                }

                // Changes can overtake one another, so the order of this key's writes decides.
                let is_newer = match changes.version_of(link, change) {
                    Some(own) => self.groups[link.key.origin].sees(key, response, own),
                    None => found > change,
                };
                if is_newer { Found::Newer } else { Found::Older }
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
        wanted: Wanted,
        step: &FlowStep,
    ) -> Duration {
        let mut looked = read.snapshot.read_at;
        if step.requirement.is_some_and(|it| it.by_version) {
            looked = looked.max(read.operation.invoked);
        }

        // The origin has all versions that were issued, also those that have not committed.
        let origin = &self.groups[step.key.origin];
        let ledger = origin
            .commits
            .live_ledger()
            .expect("one version is required");
        let replaced = if self.finds_removed(read, wanted) {
            let response = read.version_read();
            let expired = origin.expiry(read.operation.key, Version::present(response.number()));
            if expired != Time::NEVER {
                return read
                    .operation
                    .invoked
                    .since(expired.min(read.operation.invoked));
            }
            ledger.reached_at(read.operation.key, response)
        } else {
            match wanted {
                Wanted::Version(version) => ledger.replaced_at(read.operation.key, version),
                Wanted::Change(link, change) => {
                    let next = self.changes.successor(self.groups, link, change);
                    next.map_or(Time::NEVER, |next| {
                        ledger.reached_at(read.operation.key, next)
                    })
                }
            }
        };
        // The read can be ahead of the commit.
        looked.since(replaced.min(looked))
    }
}

/// Whether `found` says "not found" where `value` had put a value. A key that has never existed was
/// not removed.
fn is_removed(found: Version, value: Version) -> bool {
    found.is_absent() && found.number() > 0 && !value.is_absent()
}
