//! Session tokens: a read must not return an older state than its user has read or written.
//!
//! A replica that follows a log must have reached the user's position in it. Caches and other
//! replicas have no position, so they must have the newest version of the key that the user knows.

use edgelag_base::{ClientGroupIx, Version};
use edgelag_model::case::WhenBehind;
use edgelag_model::replication::LogPosition;

/// What a replica must have to answer a read with a token.
#[derive(Clone, Copy, Debug)]
pub(crate) enum RequiredState {
    Position(LogPosition),
    /// This version of the key or a newer one.
    Version(Version),
}

/// The requirement of a session token for a replica that answers a read.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TokenRequirement {
    pub(crate) required: RequiredState,
    /// The population of the user.
    pub(crate) client_group: ClientGroupIx,
    pub(crate) when_behind: WhenBehind,
    /// How often the read was sent to another replica because of the token.
    pub(crate) redirects: u8,
}

impl TokenRequirement {
    /// Whether the read was sent to another replica than the policy selected.
    pub(crate) const fn was_redirected(self) -> bool {
        self.redirects > 0
    }
}
