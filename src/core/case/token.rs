//! Session tokens, as written in `[client.NAME.token]`.

use schemars::JsonSchema;
use serde::Deserialize;

use crate::base::Span;

/// A session token: for each key the newest version that a user has seen or written. Caches without
/// that version are bypassed; replicas without it follow `when_behind`.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Token {
    /// What happens to a read at a replica that lacks the version.
    pub when_behind: WhenBehind,
    /// Time after which such a read fails, from its arrival at the replica; none by default.
    pub timeout: Option<Span>,
}

/// What happens to a read at a replica that lacks a version which the user has seen.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum WhenBehind {
    /// Wait until the replica has it.
    Wait,
    /// Forward to the next nearest replica; wait at the last one.
    OtherReplica,
    /// Forward to the replica that orders all writes.
    Primary,
}
