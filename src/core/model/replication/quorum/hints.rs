//! Hinted handoff (DeCandia et al., SOSP 2007, section 4.6): another node stores a write for a
//! replica that missed it, and delivers it when the replica is back.

use schemars::JsonSchema;
use serde::Deserialize;

use crate::base::{Rate, ReplicaIx, Span, Time, defaults};
use crate::model::replication::context::PolicyContext;
use crate::model::replication::effect::{Delivery, Effect, Message, Participant, Timer};
use crate::model::replication::exchange::{Exchange, bit};
use crate::model::replication::replicas::Placement;

/// Hinted handoff: writes that a replica missed are stored and delivered later.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct HintsSpec {
    /// Timeout after which a replica without acknowledgement has missed a write; default 2s.
    #[serde(default = "defaults::seconds::<2>")]
    pub after: Span,
    /// No hints are stored for a replica that the coordinator has known to be down for longer than
    /// this, as `max_hint_window` in Cassandra; default unlimited.
    pub window: Option<Span>,
    /// Interval between delivery attempts; default 10s. An attempt is skipped while an earlier one
    /// is still in transit or queued at the replica, as in Cassandra, whose hint dispatcher waits
    /// for the acknowledgement.
    #[serde(default = "defaults::seconds::<10>")]
    pub retry: Span,
    /// Maximum rate at which one node delivers hints to a replica; default unlimited.
    pub rate: Option<Rate>,
}

impl HintsSpec {
    /// The error in the settings, if any.
    pub(super) fn problem(&self) -> Option<&'static str> {
        match (self.retry, self.rate) {
            (Span::ZERO, _) => Some("`retry` must be longer than 0s"),
            (_, Some(rate)) if rate.as_per_second() <= 0.0 => {
                Some("`rate` must be greater than 0/s")
            }
            _ => None,
        }
    }

    /// Whether to store hints for this replica.
    pub(super) fn applies_to(
        &self,
        home: ReplicaIx,
        exchange: &Exchange,
        placement: &Placement,
    ) -> bool {
        let down_for = exchange
            .begun
            .since(placement.down_since(exchange.coordinator, home));
        self.window.is_none_or(|window| down_for <= window)
    }

    /// Schedules the next delivery attempt of a hint.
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

    /// Delivers the hint, unless the replica is known to be down or a delivery is in transit, and
    /// schedules the next check.
    pub(super) fn hand_off(
        &self,
        holder: Participant,
        home: ReplicaIx,
        exchange: &Exchange,
        context: &mut PolicyContext,
    ) {
        if context.now >= Time::END || context.holds(home, exchange) {
            return;
        }
        let is_known_down = context.placement.is_known_down(exchange.coordinator, home);
        if !is_known_down && exchange.up_to_date & bit(home) == 0 {
            let delivery = match self.rate {
                Some(rate) => Delivery::Paced(Span::from_nanos_f64(1e9 / rate.as_per_second())),
                None => Delivery::Independent,
            };
            let (from, to, message) = (holder, Participant::Replica(home), Message::Store);
            context.effects.push(Effect::Send {
                from,
                to,
                message,
                extra_delay: Span::ZERO,
                delivery,
            });
        }
        self.schedule_delivery(holder, home, context);
    }
}
