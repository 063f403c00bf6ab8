//! Multi-primary replication: every replica accepts writes and sends them to all others afterwards,
//! as in DynamoDB global tables. A write commits when the replica where it entered has applied it.

use schemars::JsonSchema;
use serde::Deserialize;

use super::capabilities::{Capabilities, ReadPath};
use super::context::PolicyContext;
use super::effect::{Message, Participant};
use super::exchange::{Exchange, ExchangeKind};
use super::fan_out::FanOut;
use super::names::KnownNames;
use super::replicas::{ConfigError, Placement};
use crate::base::{LocationIx, ReplicaIx, Span};
use crate::dist::Dist;

/// Multi-primary replication: every replica accepts writes.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MultiPrimarySpec {
    /// How writes reach the other replicas; default `per-key`. `tree` is not available here.
    #[serde(default)]
    pub fan_out: FanOut,
    /// Replication lag: delay added to the network delay of each write to each other replica;
    /// default none.
    pub lag: Option<Dist<Span>>,
}

/// A checked multi-primary policy.
pub type MultiPrimary = MultiPrimarySpec;

impl MultiPrimary {
    pub(super) fn new(
        spec: &MultiPrimarySpec,
        _: &Placement,
        _: &KnownNames,
    ) -> Result<MultiPrimary, ConfigError> {
        if let FanOut::Tree(_) = spec.fan_out {
            let problem = "`fan_out.tree` needs a single source, but every replica accepts writes; use another `fan_out`";
            return Err(ConfigError::new("fan_out", problem));
        }
        spec.fan_out.check(spec.lag.as_ref()).map(|()| spec.clone())
    }

    pub(super) fn coordinator(
        &self,
        _: ExchangeKind,
        location: LocationIx,
        placement: &Placement,
    ) -> LocationIx {
        placement.at[placement.nearest_to(location)]
    }

    pub(super) fn begin(&self, exchange: &mut Exchange, context: &mut PolicyContext) {
        let replica = context.placement.nearest_to(exchange.coordinator);
        if exchange.kind == ExchangeKind::Read {
            return context.reply_stored(replica, exchange.key);
        }
        context.write_locally(replica, exchange);
        self.fan_out
            .send(replica, self.lag.as_ref(), exchange, context);
    }

    pub(super) fn receive(
        &self,
        at: Participant,
        message: Message,
        exchange: &mut Exchange,
        context: &mut PolicyContext,
    ) {
        if let (Participant::Replica(replica), Message::Store) = (at, message) {
            context.apply(replica, exchange.key, exchange.version);
        }
    }

    pub(super) fn lag(&self) -> Option<&Dist<Span>> {
        self.lag.as_ref()
    }

    pub(super) const fn fan_out(&self) -> FanOut {
        self.fan_out
    }

    pub(super) fn capabilities(&self) -> Capabilities {
        Capabilities {
            reads: ReadPath::Local,
            keeps_message_order: self.fan_out.keeps_order(),
            merges: true,
            resends_missed: true,
            ..Capabilities::DEFAULT
        }
    }

    #[inline]
    pub(super) fn asked(
        &self,
        exchange: &Exchange,
        placement: &Placement,
        mut ask: impl FnMut(ReplicaIx),
    ) -> u16 {
        ask(placement.nearest_to(exchange.coordinator));
        1
    }
}
