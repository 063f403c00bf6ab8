//! Gossip: every replica accepts writes, and contacts between replicas spread them, as in Corrosion
//! or in Demers et al. (PODC 1987). A write commits when the replica where it entered has applied
//! it.

use schemars::JsonSchema;
use serde::Deserialize;

use super::capabilities::{Capabilities, ReadPath};
use super::contacts::ContactsSpec;
use super::context::PolicyContext;
use super::effect::{Message, Participant};
use super::epidemic;
use super::exchange::{Exchange, ExchangeKind};
use super::homes::Homes;
use super::names::KnownNames;
use super::replicas::{ConfigError, Placement};
use crate::base::{LocationIx, ReplicaIx};

/// Gossip between replicas.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct GossipSpec(ContactsSpec);

/// A checked gossip policy.
#[derive(Clone, Debug)]
pub struct Gossip(ContactsSpec);

impl Gossip {
    pub(super) fn new(
        spec: &GossipSpec,
        placement: &Placement,
        _: &KnownNames,
    ) -> Result<Gossip, ConfigError> {
        spec.0
            .problem(placement.count())
            .map_or_else(|| Ok(Gossip(spec.0.clone())), Err)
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
        epidemic::schedule_contact(
            &self.0,
            Homes::all(context.placement.count()),
            exchange,
            context,
        );
    }

    pub(super) fn receive(
        &self,
        at: Participant,
        message: Message,
        exchange: &mut Exchange,
        context: &mut PolicyContext,
    ) {
        epidemic::receive(
            (&self.0, Homes::all(context.placement.count())),
            at,
            message,
            exchange,
            context,
        );
    }

    pub(super) const fn contacts(&self) -> &ContactsSpec {
        &self.0
    }

    pub(super) fn capabilities(&self) -> Capabilities {
        Capabilities {
            reads: ReadPath::Local,
            merges: true,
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
