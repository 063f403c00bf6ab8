//! Streams of changes as written in a scenario: `source` in `[namespace.NAME]`.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_core::base::{Span, Spanned};
use edgelag_core::dist::Dist;

/// A stream of changes from another namespace. Each write that commits there is then written here,
/// changes of a key in their order. Reads here are judged by the commits there.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct SourceSpec {
    /// The name of the other namespace. It has as many keys as this one.
    pub(crate) namespace: Spanned<String>,
    /// Delay from a commit there until the change is sent here; 0s by default.
    pub(crate) lag: Option<Dist<Span>>,
    /// Changes are collected for this time and then sent together; by default, each is sent at
    /// once.
    #[serde(default)]
    pub(crate) batch: Span,
    /// Changes of a key can overtake one another. By default, each waits for earlier ones.
    #[serde(default)]
    pub(crate) unordered: bool,
    /// A change that arrives late replaces a newer value. By default, the receiving store compares
    /// versions and ignores it.
    #[serde(default)]
    pub(crate) overwrites: bool,
}
