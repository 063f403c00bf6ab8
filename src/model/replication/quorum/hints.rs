//! Hinted handoff (DeCandia et al., SOSP 2007, section 4.6): another node stores a write for a
//! replica that missed it, and delivers it when the replica is back.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::{Duration, ReplicaIx, Time, defaults};

use crate::replication::config::ConfigError;
use crate::replication::context::PolicyContext;
use crate::replication::effect::{Delivery, Effect, Message, Participant, Timer};
use crate::replication::placement::Placement;
use crate::replication::replica_op::ReplicaOp;

/// Hinted handoff: writes that a replica missed are stored and delivered later.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct HintsSpec {
    /// Timeout: a replica that has not acknowledged a write after this time counts as having missed
    /// it; default 2s.
    #[serde(default = "defaults::seconds::<2>")]
    pub(crate) after: Duration,
    /// Longest outage for which hints are stored, like `max_hint_window` in Cassandra; default
    /// unlimited. A replica gets no more hints once the coordinator has known it to be down for
    /// longer.
    pub(crate) window: Option<Duration>,
    /// Interval between delivery attempts; default 10s. An attempt is skipped while an earlier one
    /// is still in transit or queued at the replica, as in Cassandra, whose hint dispatcher waits
    /// for the acknowledgment.
    #[serde(default = "defaults::seconds::<10>")]
    pub(crate) retry: Duration,
}

impl HintsSpec {
    /// Checks that time passes between delivery attempts.
    pub(super) fn check(&self) -> Result<(), ConfigError> {
        if self.retry == Duration::ZERO {
            return Err(ConfigError::new("hints", "`retry` must be longer than 0s"));
        }

        Ok(())
    }

    /// Whether `home` had been down for no longer than the `window` when a write began.
    pub(super) fn is_within_window(
        &self,
        home: ReplicaIx,
        write: &ReplicaOp,
        placement: &Placement,
    ) -> bool {
        let Some(window) = self.window else {
            return true;
        };

        // For a replica that is not known to be down, this is `NEVER`. `since` then saturates at
        // zero, which is within any window.
        let down_since = placement.down_since(write.coordinator, home);
        write.started_at.since(down_since) <= window
    }

    /// Schedules the next attempt of `holder` to deliver a hint to `home`. The model has no store
    /// of hints: a hint is this timer, which keeps the exchange of the write alive.
    pub(super) fn schedule_delivery(
        &self,
        holder: Participant,
        home: ReplicaIx,
        context: &mut PolicyContext,
    ) {
        context.effects.push(Effect::StartTimer {
            at: holder,
            after: self.retry,
            timer: Timer::HandOff(home),
        });
    }

    /// Makes one attempt to deliver a hint. The attempts end when `home` has the write.
    pub(super) fn hand_off(
        &self,
        holder: Participant,
        home: ReplicaIx,
        write: &ReplicaOp,
        context: &mut PolicyContext,
    ) {
        if context.now >= Time::END || context.holds(home, write) {
            return;
        }

        let is_known_down = context.placement.is_known_down(write.coordinator, home);
        let is_in_flight = write.needs_no_store.contains(home);
        if !is_known_down && !is_in_flight {
            context.effects.push(Effect::Send {
                from: holder,
                to: Participant::Replica(home),
                message: Message::Store,
                extra_delay: Duration::ZERO,
                delivery: Delivery::Independent,
            });
        }

        // Schedule another attempt even if the hint was just sent, because the message can be lost.
        self.schedule_delivery(holder, home, context);
    }
}
