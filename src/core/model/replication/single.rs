//! A single replica without followers, such as an actor that owns its state (a Durable Object). A
//! write commits when the replica has applied it. The replica answers all reads.

use schemars::JsonSchema;
use serde::Deserialize;

use super::capabilities::{Capabilities, ReadPath};
use super::context::PolicyContext;
use super::effect::{Message, Participant};
use super::exchange::{Exchange, ExchangeKind};
use super::names::KnownNames;
use super::replicas::{ConfigError, Placement};
use crate::base::{LocationIx, ReplicaIx};

/// A single replica; the namespace must list exactly one location.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SingleSpec {}

/// A single replica.
#[derive(Clone, Debug)]
pub struct Single;

impl Single {
    pub(super) fn new(
        _: &SingleSpec,
        placement: &Placement,
        _: &KnownNames,
    ) -> Result<Single, ConfigError> {
        match placement.count() {
            1 => Ok(Single),
            count => {
                let problem =
                    format!("`single` needs exactly one replica; the namespace has {count}");
                Err(ConfigError::new("", problem))
            }
        }
    }

    pub(super) fn coordinator(
        &self,
        _: ExchangeKind,
        _: LocationIx,
        placement: &Placement,
    ) -> LocationIx {
        placement.at[0]
    }

    pub(super) fn begin(&self, exchange: &mut Exchange, context: &mut PolicyContext) {
        if exchange.kind == ExchangeKind::Read {
            return context.reply_stored(ReplicaIx(0), exchange.key);
        }
        context.write_locally(ReplicaIx(0), exchange);
    }

    pub(super) fn receive(
        &self,
        _: Participant,
        _: Message,
        _: &mut Exchange,
        _: &mut PolicyContext,
    ) {
    }

    pub(super) fn capabilities(&self) -> Capabilities {
        Capabilities {
            reads: ReadPath::Local,
            reads_are_fresh: true,
            orders_writes: true,
            ..Capabilities::DEFAULT
        }
    }

    #[inline]
    pub(super) fn asked(&self, _: &Exchange, _: &Placement, mut ask: impl FnMut(ReplicaIx)) -> u16 {
        ask(ReplicaIx(0));
        1
    }
}
