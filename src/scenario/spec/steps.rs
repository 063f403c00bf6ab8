//! The steps of a flow as written in a scenario: `steps` of `[client.NAME]`.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, Spanned};
use edgelag_model::conflicts::Retries;
use edgelag_model::replication::StrongRead;
use edgelag_model::workload::OpKind;

use crate::spec::locations::LocationNames;
use crate::text::SourceRange;

/// One step of a flow. It has exactly one of `read`, `write`, `update` and `delete`.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct StepSpec {
    /// Reads the flow's key from this namespace.
    pub(crate) read: Option<Spanned<String>>,
    /// Writes the flow's key to this namespace. Keys that one flow writes are one change: their
    /// versions belong together.
    pub(crate) write: Option<Spanned<String>>,
    /// Reads the flow's key from this namespace, changes it, and writes it back. The flow fails if
    /// that overwrites an earlier step's change.
    pub(crate) update: Option<Spanned<String>>,
    /// Deletes the flow's key from this namespace.
    pub(crate) delete: Option<Spanned<String>>,
    /// Where the step runs; by default, at the user's location. Given a list or a group, each flow
    /// picks one location at random. Not allowed in the first step.
    pub(crate) at: Option<Spanned<LocationNames>>,
    /// A name, such as `"phone"`. Steps with the same name share a token, a pin, and knowledge of
    /// their writes. Unnamed steps share them only if they run at the same location.
    pub(crate) session: Option<Spanned<String>>,
    /// Delay after the previous step; 0 by default. Not allowed in the first step.
    pub(crate) after: Option<Spanned<Dist<Duration>>>,
    /// Number of distinct keys to request in parallel, 1 to 100; 1 by default. The first is the
    /// flow's key, and the others are random. The step ends with the last response.
    pub(crate) keys: Option<Spanned<u16>>,
    /// A name of your choice, such as `"index"`, if one namespace holds several keys that belong
    /// together. Steps with different names use different keys.
    pub(crate) key: Option<Spanned<String>>,
    /// How to retry the step after an error or an outdated version. By default, the flow fails.
    pub(crate) retries: Option<Spanned<Retries>>,
    /// Where a read makes one last attempt, bypassing all caches, if its `retries` still return an
    /// outdated version (or no value, if it requires no version). None by default.
    pub(crate) fallback: Option<Spanned<StrongRead>>,
    /// Which version a read must find, compared with what an earlier step wrote or saw. The default
    /// is `same` after a read of another key, and with `keep`; otherwise it is `at-least`.
    pub(crate) requires: Option<Spanned<Requires>>,
    /// How long the required version stays readable after it is replaced, like the previous
    /// deployment's files; 0 by default.
    pub(crate) keep: Option<Spanned<Duration>>,
    /// Whether the read requests a specific version, like `app.3f9c.js` or a signing key ID. A
    /// cache with an older version then refetches. If the store lacks the version, the "not found"
    /// is cached as usual; see `negative`. False by default.
    pub(crate) by_version: Option<Spanned<bool>>,
}

/// Which versions let a flow continue.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Requires {
    /// Only the version of the earlier step, or the one that belongs to the same change.
    Same,
    /// That version or a newer one.
    AtLeast,
    /// Any version.
    Nothing,
}

/// What a step does, and in which namespace.
#[derive(Clone, Copy)]
pub(crate) struct StepOperation<'a> {
    pub(crate) kind: OpKind,
    pub(crate) namespace: &'a Spanned<String>,
}

impl StepSpec {
    /// The operations that are set. A valid step has exactly one.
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

    /// The keys about the required version that are set, with their spans.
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
