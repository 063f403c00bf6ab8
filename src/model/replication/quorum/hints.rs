//! Hinted handoff (DeCandia et al., SOSP 2007, section 4.6). When a replica misses a write, another
//! node keeps the write as a *hint* and replays it once the replica recovers.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::{Duration, ReplicaIx, Time, defaults};

use crate::replication::config::ConfigError;
use crate::replication::context::PolicyContext;
use crate::replication::effect::{Delivery, Effect, Message, Participant, Timer};
use crate::replication::placement::Placement;
use crate::replication::replica_op::ReplicaOp;

/// Hinted handoff: saves the writes that a replica misses and replays them later, using the
/// replica's spare capacity.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct HintsSpec {
    /// How long to wait for a replica to acknowledge a write before storing a hint; default 2s.
    #[serde(default = "defaults::seconds::<2>")]
    pub(crate) after: Duration,
    /// Hint window, like Cassandra's `max_hint_window`; default unlimited. The coordinator stops
    /// storing hints for a replica that has been marked down for longer than this.
    pub(crate) window: Option<Duration>,
    /// Interval between delivery attempts; default 10s. An attempt is skipped if an earlier one is
    /// still in flight or queued at the replica. This matches Cassandra's hint dispatcher, which
    /// waits for the acknowledgment.
    #[serde(default = "defaults::seconds::<10>")]
    pub(crate) retry: Duration,
}

impl HintsSpec {
    /// Rejects a zero retry interval.
    pub(super) fn check(&self) -> Result<(), ConfigError> {
        if self.retry == Duration::ZERO {
            return Err(ConfigError::new("hints", "`retry` must be longer than 0s"));
        }

        Ok(())
    }

    /// Returns whether `home`'s known downtime was still within the hint window when `write`
    /// started.
    pub(super) fn is_within_window(
        &self,
        home: ReplicaIx,
        write: &ReplicaOp,
        placement: &Placement,
    ) -> bool {
        let Some(window) = self.window else {
            return true;
        };

        // If the replica isn't marked down, `down_since` is `NEVER`, so `since` saturates to zero
        // and the check passes.
        let down_since = placement.down_since(write.coordinator, home);
        write.started_at.since(down_since) <= window
    }

    /// Schedules `holder`'s next attempt to deliver a hint to `home`.
    ///
    /// There is no hint store. The pending timer represents the hint and keeps the write's replica
    /// op alive.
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

    /// Tries to deliver a hint and schedules a retry. Retries stop once `home` has the write.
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

        if (context.is_storing)(home) {
            context.effects.push(Effect::AwaitStore {
                replica: home,
                at: holder,
                timer: Timer::HandOff(home),
            });
            return;
        }

        let is_known_down = context.placement.is_known_down(write.coordinator, home);
        let is_in_flight = write.needs_no_store.contains(home);
        if !is_known_down && !is_in_flight {
            context.effects.push(Effect::Send {
                from: holder,
                to: Participant::Replica(home),
                message: Message::Hint,
                extra_delay: Duration::ZERO,
                delivery: Delivery::Independent,
            });
        }

        // The message may be lost, so schedule a retry even after sending.
        self.schedule_delivery(holder, home, context);
    }
}
