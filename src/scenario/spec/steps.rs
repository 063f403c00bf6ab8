//! Schema for the flow `steps` in a `[client.NAME]` table.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, Spanned};
use edgelag_model::conflicts::Retries;
use edgelag_model::replication::StrongRead;
use edgelag_model::workload::OpKind;

use crate::spec::locations::LocationNames;
use crate::text::SourceRange;

/// One step in a flow. Set exactly one of `read`, `write`, `update`, or `delete`.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct StepSpec {
    /// Reads the flow's key from this namespace.
    pub(crate) read: Option<Spanned<String>>,
    /// Writes the flow's key to this namespace. All writes in a flow form one logical change, so
    /// version checks treat them as the same version.
    pub(crate) write: Option<Spanned<String>>,
    /// Performs a read-modify-write on the flow's key in this namespace. The flow fails if the
    /// write overwrites an earlier step's change (a lost update).
    pub(crate) update: Option<Spanned<String>>,
    /// Deletes the flow's key from this namespace.
    pub(crate) delete: Option<Spanned<String>>,
    /// Location where the step runs; the user's location by default. With a list or a group, each
    /// flow picks one location at random. Not allowed in the first step.
    pub(crate) at: Option<Spanned<LocationNames>>,
    /// Session name, such as `"phone"`. Steps in the same session share a token, a pin, and a
    /// record of their writes. Steps without a name share a session only if they run at the same
    /// location.
    pub(crate) session: Option<Spanned<String>>,
    /// Delay after the previous step; 0 by default. Not allowed in the first step.
    pub(crate) after: Option<Spanned<Dist<Duration>>>,
    /// Number of distinct keys to request in parallel, 1 to 100; 1 by default. The step requests
    /// the flow's key plus random other keys, and waits for every response.
    pub(crate) keys: Option<Spanned<u16>>,
    /// Label that distinguishes related keys within one namespace, such as `"index"`. Steps with
    /// different labels use different keys.
    pub(crate) key: Option<Spanned<String>>,
    /// Retry policy for errors and stale versions. By default, the flow fails without retrying.
    pub(crate) retries: Option<Spanned<Retries>>,
    /// Target of a final read that bypasses all caches. The step falls back to it if its `retries`
    /// still return a stale version (or no value, when no version is required). None by default.
    pub(crate) fallback: Option<Spanned<StrongRead>>,
    /// Version the read must return, relative to the one an earlier step wrote or read. The default
    /// is `same` if `keep` is set or the step follows a read of another key, and `at-least`
    /// otherwise.
    pub(crate) requires: Option<Spanned<Requires>>,
    /// How long the required version remains readable after being replaced, as when a deployment
    /// retains the previous release's files; 0 by default.
    pub(crate) keep: Option<Spanned<Duration>>,
    /// Whether the read requests a specific version, such as `app.3f9c.js` or a signing key ID,
    /// which forces a cache holding an older version to refetch. If the store doesn't have that
    /// version, the "not found" response is cached as usual; see `negative`. False by default.
    pub(crate) by_version: Option<Spanned<bool>>,
}

/// Version requirement that a read must meet for the flow to continue.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Requires {
    /// Exactly the earlier step's version, or the matching version from the same change.
    Same,
    /// The earlier step's version or any newer one.
    AtLeast,
    /// Any version.
    Nothing,
}

/// A step's operation kind and target namespace.
#[derive(Clone, Copy)]
pub(crate) struct StepOperation<'a> {
    pub(crate) kind: OpKind,
    pub(crate) namespace: &'a Spanned<String>,
}

impl StepSpec {
    /// Returns every operation the step specifies. A valid step has exactly one.
    pub(crate) fn operations(&self) -> impl Iterator<Item = StepOperation<'_>> {
        let keys = [
            (OpKind::Read, &self.read),
            (OpKind::Write, &self.write),
            (OpKind::Update, &self.update),
            (OpKind::Delete, &self.delete),
        ];
        keys.into_iter().filter_map(|(kind, namespace)| {
            let namespace = namespace.as_ref()?;
            Some(StepOperation { kind, namespace })
        })
    }

    /// Yields the name and span of `requires`, `keep`, and `by_version`, skipping any that are
    /// unset.
    pub(crate) fn requirement_keys(&self) -> impl Iterator<Item = (&'static str, SourceRange)> {
        let keys = [
            ("requires", self.requires.as_ref().map(Spanned::span)),
            ("keep", self.keep.as_ref().map(Spanned::span)),
            ("by_version", self.by_version.as_ref().map(Spanned::span)),
        ];
        keys.into_iter()
            .filter_map(|(key, span)| Some((key, span?)))
    }
}
