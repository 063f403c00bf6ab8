//! Users with sessions: how they move between locations, and carry tokens.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::{Duration, LocationIx, Probability};

/// How the users of a population move.
#[derive(Clone, Debug)]
pub struct UserSessions {
    /// The number of users whose home is at each location of the population; at least 1. `None` if
    /// each flow has a new user.
    pub users: Option<BTreeMap<LocationIx, u32>>,
    /// Probability that an operation enters at another location than the user's current one.
    pub route_change: Probability,
    /// Whether the user then stays at that location.
    pub sticky: bool,
    /// How long after the response to a user's write the leader serves all reads of that user,
    /// past the caches; never if `None`.
    pub primary_after_write: Option<Duration>,
}

impl UserSessions {
    /// Whether a read can take another way than it would without sessions.
    pub fn changes_routes(&self) -> bool {
        self.route_change != Probability::ZERO || self.primary_after_write.is_some()
    }
}

/// A session token. If the namespace has a leader, it is the latest position in the log that a user
/// has seen or written, and covers all keys. For other replicas and for caches, it is the newest
/// such version of each key. Caches that are behind are bypassed; replicas follow `when_behind`.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Token {
    /// What happens to a read at a replica that is behind the token.
    pub when_behind: WhenBehind,
    /// Timeout for such a read, measured from its arrival at the replica; none by default.
    pub timeout: Option<Duration>,
    /// Which reads the token applies to at a follower; default `log`.
    #[serde(default)]
    pub covers: TokenScope,
}

/// What a follower must have applied to satisfy a session token.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum TokenScope {
    /// The user's position in the log, whichever key is read: a bookmark, LSN or GTID.
    #[default]
    Log,
    /// Only the newest version of the requested key that the user knows.
    Key,
}

/// What happens to a read at a replica that is behind the user's token.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum WhenBehind {
    /// Wait until the replica has caught up with the token.
    Wait,
    /// Forward to the next nearest replica; wait at the last one.
    OtherReplica,
    /// Forward to the replica that orders all writes.
    Primary,
}
