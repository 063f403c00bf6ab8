//! Bounded staleness: limits how far a replica that answers a read may lag.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::{Duration, ReplicaIx, Time};

use super::config::ConfigError;
use super::context::PolicyContext;
use super::effect::Effect;
use super::log::{LogPosition, LogTarget};
use super::replica_op::ReplicaOp;

/// How far a follower may fall behind the leader or primary and still serve reads. The limits apply
/// to the whole replica, not to each key. Set at least one of `versions` and `age`.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StalenessBounds {
    /// Maximum lag in log entries, counted from the first missing write; 1 or more.
    pub(crate) versions: Option<u32>,
    /// Maximum time since the first missing write, and since the last contact with the leader;
    /// above 0s.
    pub age: Option<Duration>,
    /// Who waits when a follower exceeds the bounds. By default, nobody does: the leader serves the
    /// read.
    #[serde(default)]
    pub(crate) waits: BoundEnforcement,
}

/// Who waits if a follower exceeds the bounds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum BoundEnforcement {
    /// Nobody: the client asks the leader instead, as with Consul, YugabyteDB, MongoDB and
    /// CockroachDB.
    #[default]
    Nobody,
    /// The reader, until the follower has what the bounds required when the read arrived.
    Reader,
    /// Readers, and also writers, which wait until every follower not known to be down is within
    /// the bounds.
    Writer,
}

impl StalenessBounds {
    /// Checks that the bounds limit something, and allow some staleness.
    ///
    /// `current_reads` is the setting that makes reads of this policy never stale, such as
    /// `reads = "lease"`. The messages recommend it.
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

    pub(super) fn throttles_writers(self) -> bool {
        self.waits == BoundEnforcement::Writer
    }

    /// Answers a read from the version of `replica` if that is within the bounds. Otherwise the
    /// leader answers, or the read waits. After the wait, call this again.
    pub(super) fn serve_read(
        self,
        replica: ReplicaIx,
        leader: ReplicaIx,
        read: &ReplicaOp,
        context: &mut PolicyContext,
    ) {
        let target = self.target(read.started_at, 0, leader, context);
        let is_at_leader = read.coordinator == context.placement.at[leader];

        if context.log().has_reached(replica, target) {
            context.reply_stored(replica, read.key);
        } else if self.waits == BoundEnforcement::Nobody && !is_at_leader {
            context.effects.push(Effect::Redirect { to: leader });
        } else {
            // With `BoundEnforcement::Nobody`, the read is already at the leader's location, so a redirect
            // would take it nowhere. It waits too.
            context.await_log(replica, target);
        }
    }

    /// Lets a write wait if writers are throttled, and it would take a replica beyond the bounds.
    /// Returns whether it waits. After the wait, call this again.
    pub(super) fn throttle(self, write: &ReplicaOp, context: &mut PolicyContext) -> bool {
        if !self.throttles_writers() {
            return false;
        }

        let target = self.target(write.started_at, 1, write.serving_replica(), context);
        let is_behind = |&replica: &ReplicaIx| {
            context
                .placement
                .is_active_follower(write.coordinator, replica)
                && !context.log().has_reached(replica, target)
        };
        let Some(lagging_replica) = context.placement.replicas().find(is_behind) else {
            return false;
        };

        context.await_log(lagging_replica, target);
        true
    }

    /// What both bounds demand of a follower of `leader` at the arrival of a request that adds
    /// `new_entries` to the log. Later writes do not move this target, so no request starves.
    fn target(
        self,
        arrival: Time,
        new_entries: u32,
        leader: ReplicaIx,
        context: &PolicyContext,
    ) -> LogTarget {
        let log = context.log();
        let mut target = match self.age {
            Some(age) => log.as_of(arrival.earlier_by(age)),
            None => LogTarget::from(LogPosition::START),
        };

        if let Some(versions) = self.versions {
            let min_position = log.end_at(arrival).earlier_by(versions - new_entries);
            target.position = target.position.max(min_position);
        }

        // The followers of a replaced primary know nothing of the writes of its successor.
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
