//! Multi-primary replication: every replica accepts writes and sends them to all others afterwards,
//! as in DynamoDB global tables. A write commits when the replica where it entered has applied it.

use schemars::JsonSchema;
use serde::Deserialize;

use super::capabilities::{Capabilities, ReadPath};
use super::config::ConfigError;
use super::context::PolicyContext;
use super::effect::{Message, Participant};
use super::exchange::{Exchange, ExchangeKind};
use super::fan_out::{FanOut, Propagator};
use super::placement::Placement;
use super::protocol::Protocol;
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
#[derive(Clone, Debug)]
pub struct MultiPrimary {
    propagator: Propagator,
}

impl MultiPrimary {
    pub(super) fn new(spec: &MultiPrimarySpec) -> Result<MultiPrimary, ConfigError> {
        if let FanOut::Tree(_) = spec.fan_out {
            let problem = "`fan_out.tree` needs a single source, but every replica accepts writes; \
                           use another `fan_out`";
            return Err(ConfigError::new("fan_out", problem));
        }

        let propagator = Propagator::new(spec.fan_out, spec.lag.clone())?;
        Ok(MultiPrimary { propagator })
    }

    pub(super) fn typical_lag(&self, max: Span) -> Span {
        self.propagator.typical_lag(max)
    }
}

impl Protocol for MultiPrimary {
    fn capabilities(&self) -> Capabilities {
        Capabilities {
            reads: ReadPath::Local,
            keeps_message_order: self.propagator.keeps_order(),
            merges: true,
            resends_missed: true,
            ..Capabilities::DEFAULT
        }
    }

    fn coordinator(
        &self,
        _: ExchangeKind,
        location: LocationIx,
        placement: &Placement,
    ) -> LocationIx {
        placement.at[placement.nearest_to(location)]
    }

    #[inline]
    fn for_each_read_target(
        &self,
        read: &Exchange,
        placement: &Placement,
        mut ask: impl FnMut(ReplicaIx),
    ) -> u16 {
        ask(placement.nearest_to(read.coordinator));
        1
    }

    fn begin(&self, exchange: &mut Exchange, context: &mut PolicyContext) {
        let replica = context.placement.nearest_to(exchange.coordinator);

        match exchange.kind {
            ExchangeKind::Read => context.reply_stored(replica, exchange.key),
            ExchangeKind::Write => {
                context.write_locally(replica, exchange);
                self.propagator.send(replica, exchange, context);
            }
        }
    }

    fn receive(
        &self,
        at: Participant,
        message: Message,
        exchange: &mut Exchange,
        context: &mut PolicyContext,
    ) {
        // The write has already committed, so nobody waits for an acknowledgement.
        if let Participant::Replica(replica) = at
            && message == Message::Store
        {
            context.apply(replica, exchange);
        }
    }
}
