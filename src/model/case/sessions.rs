//! User session settings: roaming between locations and session tokens.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::{Duration, LocationIx, Probability};

/// Controls how a client group's users are placed and routed.
#[derive(Clone, Debug)]
pub struct UserSessions {
    /// The user count (at least 1) per home location, or `None` if every flow starts with a new
    /// user.
    pub users: Option<BTreeMap<LocationIx, u32>>,
    /// The probability that an operation is routed away from the user's current location.
    pub route_change: Probability,
    /// Whether the user stays at the new location after a route change.
    pub sticky: bool,
    /// How long a user's reads bypass caches and go to the leader, measured from that user's last
    /// write response. `None` disables this pinning.
    pub primary_after_write: Option<Duration>,
}

impl UserSessions {
    /// Returns true if sessions can reroute reads through roaming or leader pinning.
    pub fn changes_routes(&self) -> bool {
        self.route_change != Probability::ZERO || self.primary_after_write.is_some()
    }
}

/// A session token, which tracks the newest data that a user has read or written. If the namespace
/// has a leader, the token is a log position that covers all keys. For leaderless replicas and for
/// caches, it holds one version per key. Reads bypass caches that are behind the token, and
/// `when_behind` controls what replicas do.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Token {
    /// How a replica handles a read when it is behind the token.
    pub when_behind: WhenBehind,
    /// Timeout for a read at a lagging replica, measured from its arrival there; none by default.
    pub timeout: Option<Duration>,
    /// Whether a follower must catch up on the whole log or only on the requested key; default
    /// `log`.
    #[serde(default)]
    pub covers: TokenScope,
}

/// How far a follower must catch up to satisfy a session token.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum TokenScope {
    /// Catch up to the user's log position regardless of the key, as with a bookmark, LSN, or GTID.
    #[default]
    Log,
    /// Catch up only to the newest version of the requested key that the user has read or written.
    Key,
}

/// How a replica handles a read when it is behind the user's session token.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum WhenBehind {
    /// Wait until the replica catches up to the token.
    Wait,
    /// Forward the read to the next-nearest replica. If none is left, wait.
    OtherReplica,
    /// Forward the read to the primary, which orders all writes.
    Primary,
}
