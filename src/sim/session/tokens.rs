//! Session tokens keep a user from reading state older than what they have already read or written.
//!
//! A log-based replica satisfies a token once it reaches the user's log position. A cache, or a
//! replica without a log, must instead hold a version of the key at least as new as any that the
//! user has seen.

use edgelag_base::{ClientGroupIx, Version};
use edgelag_model::case::WhenBehind;
use edgelag_model::replication::LogPosition;

/// The minimum state that a replica needs to serve a read with a session token.
#[derive(Clone, Copy, Debug)]
pub(crate) enum RequiredState {
    Position(LogPosition),
    /// The replica must have this version of the key or newer.
    Version(Version),
}

/// The constraint that a session token places on the replica serving a read.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TokenRequirement {
    pub(crate) required: RequiredState,
    /// The user's client group.
    pub(crate) client_group: ClientGroupIx,
    pub(crate) when_behind: WhenBehind,
    /// The number of times the token has forced a redirect to another replica.
    pub(crate) redirects: u8,
}

impl TokenRequirement {
    /// Returns `true` if the read was redirected away from the replica that the policy chose.
    pub(crate) const fn was_redirected(self) -> bool {
        self.redirects > 0
    }
}
