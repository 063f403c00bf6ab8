//! Bounded staleness: limits how far a replica that answers a read may lag.

use schemars::JsonSchema;
use serde::Deserialize;

use super::config::ConfigError;
use super::context::PolicyContext;
use super::effect::Effect;
use super::exchange::Exchange;
use crate::base::{KeyId, ReplicaIx, Span, Version};

/// Maximum staleness of reads at followers, relative to the leader or primary and for each key. Set
/// at least one of `versions` and `age`.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Bounds {
    /// Maximum number of versions behind, 1 or more.
    pub versions: Option<u32>,
    /// Maximum age of staleness, above 0s.
    pub age: Option<Span>,
    /// Who waits if a follower exceeds the bounds; by default nobody, because the leader answers.
    #[serde(default)]
    pub waits: WhoWaits,
}

/// Who waits if a follower exceeds the bounds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum WhoWaits {
    /// Nobody: the client asks the leader instead, as with Consul, YugabyteDB, MongoDB and
    /// CockroachDB.
    #[default]
    Nobody,
    /// The reader, until the follower has caught up.
    Reader,
    /// The reader and the next writer of the key, so that readers rarely wait.
    Writer,
}

impl Bounds {
    /// Checks that the bounds limit something, and allow some staleness.
    ///
    /// `current_reads` is the setting that makes reads of this policy never stale, such as
    /// `reads = "lease"`. The messages recommend it.
    pub(super) fn check(self, current_reads: &str) -> Result<(), ConfigError> {
        if self.versions.is_none() && self.age.is_none() {
            let problem = "the bounds have no limit: set `versions`, `age` or both";
            return Err(ConfigError::new("bounds", problem));
        }

        let advice = format!("for current reads, use `{current_reads}` instead");
        if self.versions == Some(0) {
            let problem = format!("`versions` must be 1 or more; {advice}");
            return Err(ConfigError::new("bounds", problem));
        }
        if self.age == Some(Span::ZERO) {
            let problem = format!("`age` must be longer than 0s; {advice}");
            return Err(ConfigError::new("bounds", problem));
        }

        Ok(())
    }

    pub(super) fn throttles_writers(self) -> bool {
        self.waits == WhoWaits::Writer
    }

    /// Whether the bounds depend on earlier states.
    pub(super) fn needs_history(self) -> bool {
        self.age.is_some()
    }

    pub(super) fn counts_versions(self) -> bool {
        self.versions.is_some()
    }

    /// Answers a read from the version of `replica` if that is within the bounds. Otherwise the
    /// leader answers, or the read waits.
    pub(super) fn answer_read(
        self,
        replica: ReplicaIx,
        leader: ReplicaIx,
        exchange: &Exchange,
        context: &mut PolicyContext,
    ) {
        let newest = context.read(leader, exchange.key);
        let required = self.oldest_allowed(newest, exchange.key, context);
        let held = context.read(replica, exchange.key);
        let is_at_leader = exchange.coordinator == context.placement.at[leader];

        if held >= required {
            context.reply(held);
        } else if self.waits == WhoWaits::Nobody && !is_at_leader {
            context.effects.push(Effect::Redirect { to: leader });
        } else {
            // With `WhoWaits::Nobody`, the read is already at the leader's location, so a redirect
            // would take it nowhere. It waits too.
            context.await_version(replica, required);
        }
    }

    /// The version that a follower must reach before a write can be applied within the bounds;
    /// `None` if the write need not wait for this follower.
    pub(super) fn version_to_await(
        self,
        write: &Exchange,
        follower: ReplicaIx,
        context: &PolicyContext,
    ) -> Option<Version> {
        let required = self.oldest_allowed(write.version, write.key, context);

        // A write that waited for itself, or for a later write, would wait forever.
        if required < write.version && context.read(follower, write.key) < required {
            Some(required)
        } else {
            None
        }
    }

    /// The oldest version of a key that is within both bounds, if the leader has `newest`.
    fn oldest_allowed(self, newest: Version, key: KeyId, context: &PolicyContext) -> Version {
        // `false` means "not absent", which is the older of the two versions with this number.
        let by_versions = self
            .versions
            .map(|versions| Version::new(newest.number().saturating_sub(versions), false));
        let by_age = self.age.map(|age| context.newest_at_age(key, age));

        // The stricter limit is the newer version. A limit that is not set is `None`, which
        // compares below every version.
        by_versions.max(by_age).unwrap_or(newest)
    }
}
