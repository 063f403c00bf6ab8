//! Enforces bounded staleness, so that a replica can't serve reads when it lags too far behind.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::{Duration, ReplicaIx, Time};

use super::config::ConfigError;
use super::context::PolicyContext;
use super::effect::Effect;
use super::log::{LogPosition, LogTarget};
use super::replica_op::ReplicaOp;

/// Limits how far a follower can lag behind the leader or primary and still serve reads. Lag is
/// measured per replica, not per key. Set `versions`, `age`, or both.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StalenessBounds {
    /// Maximum lag in log entries, counted from the first missing write; 1 or more.
    pub versions: Option<u32>,
    /// Maximum age of both the follower's oldest missing write and its last contact with the
    /// leader; above 0s.
    pub age: Option<Duration>,
    /// Whether a read waits for a follower that exceeds the bounds, instead of going to the leader.
    /// Default: `"nobody"`.
    #[serde(default)]
    pub(crate) waits: BoundEnforcement,
}

/// Whether a read waits for a follower that exceeds the staleness bounds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum BoundEnforcement {
    /// The client falls back to the leader instead of blocking, as in Consul, YugabyteDB, MongoDB,
    /// and CockroachDB.
    #[default]
    Nobody,
    /// A read blocks until the follower is within the bounds, measured as of the read's arrival.
    Reader,
}

impl StalenessBounds {
    /// Checks that at least one bound is set and that neither is zero.
    ///
    /// The error for a zero bound suggests `fresh_reads_setting`, the policy's option for reads
    /// that are never stale, such as `reads = "lease"`.
    pub(super) fn check(self, fresh_reads_setting: &str) -> Result<(), ConfigError> {
        if self.versions.is_none() && self.age.is_none() {
            let problem = "the bounds have no limit: set `versions`, `age` or both";
            return Err(ConfigError::new("bounds", problem));
        }

        let advice = format!("for current reads, use `{fresh_reads_setting}` instead");
        if self.versions == Some(0) {
            let problem = format!("`versions` must be 1 or more; {advice}");
            return Err(ConfigError::new("bounds", problem));
        }
        if self.age == Some(Duration::ZERO) {
            let problem = format!("`age` must be longer than 0s; {advice}");
            return Err(ConfigError::new("bounds", problem));
        }

        Ok(())
    }

    /// Serves `read` from `replica` if the replica is within the bounds. Otherwise, redirects the
    /// read to the leader or blocks it. Call this again when a blocked read resumes.
    pub(super) fn serve_read(
        self,
        replica: ReplicaIx,
        leader: ReplicaIx,
        read: &ReplicaOp,
        context: &mut PolicyContext,
    ) {
        let target = self.target(read.started_at, leader, context);
        let is_at_leader = read.coordinator == context.placement.at[leader];

        if context.log().has_reached(replica, target) {
            context.reply_stored(replica, read.key);
        } else if self.waits == BoundEnforcement::Nobody && !is_at_leader {
            context.effects.push(Effect::Redirect { to: leader });
        } else {
            // A read at the leader's location has nowhere to be redirected, so it waits even under
            // `BoundEnforcement::Nobody`.
            context.await_log(replica, target);
        }
    }

    /// Returns the log target that a follower of `leader` must reach to meet the age and version
    /// bounds. The target is fixed at the read's `arrival`, so later writes can't starve the read.
    fn target(self, arrival: Time, leader: ReplicaIx, context: &PolicyContext) -> LogTarget {
        let log = context.log();
        let mut target = match self.age {
            Some(age) => log.as_of(arrival.earlier_by(age)),
            None => LogTarget::from(LogPosition::START),
        };

        if let Some(versions) = self.versions {
            let min_position = log.end_at(arrival).earlier_by(versions);
            target.position = target.position.max(min_position);
        }

        // A deposed primary's followers don't know about the new primary's writes.
        if context
            .placement
            .leader
            .is_some_and(|current| current != leader)
        {
            target.position = target.position.min(log.position(leader));
        }
        target
    }
}
