//! A policy that a program defines with the library. The location of the client coordinates. A
//! write commits when the policy accepts the acknowledgements that have arrived there.

use std::sync::Arc;

use schemars::JsonSchema;
use serde::Deserialize;

use super::capabilities::Capabilities;
use super::context::{PolicyContext, answer, commit_if};
use super::custom_trait::{Operation, ReplicationPolicy};
use super::effect::{Delivery, Effect, Message, Participant};
use super::exchange::{Exchange, ExchangeKind, bit};
use super::names::KnownNames;
use super::replicas::{ConfigError, Placement};
use crate::base::{LocationIx, ReplicaIx, Span};

/// The name under which a program has given its policy to the library.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
pub struct CustomSpec(pub String);

/// A policy that a program defines.
#[derive(Clone, Debug)]
pub struct Custom(Arc<dyn ReplicationPolicy>);

/// The replicas as plain numbers, the nearest to the coordinator first.
fn nearest_numbers(exchange: &Exchange, placement: &Placement) -> [u16; 64] {
    let mut numbers = [0; 64];
    for (number, replica) in numbers
        .iter_mut()
        .zip(&placement.nearest[exchange.coordinator])
    {
        *number = replica.0;
    }
    numbers
}

impl Custom {
    pub(super) fn new(
        spec: &CustomSpec,
        placement: &Placement,
        names: &KnownNames,
    ) -> Result<Custom, ConfigError> {
        let CustomSpec(name) = spec;
        let problem = match names.policies.get(name) {
            Some(policy) if placement.count() <= 64 => return Ok(Custom(Arc::clone(policy))),
            Some(_) => "a custom policy can have at most 64 replicas".to_owned(),
            None => format!(
                "there is no policy {name:?}; a program adds its own with `Options::policy`"
            ),
        };
        Err(ConfigError::new("", problem))
    }

    pub(super) fn coordinator(
        &self,
        _: ExchangeKind,
        location: LocationIx,
        _: &Placement,
    ) -> LocationIx {
        location
    }

    pub(super) fn begin(&self, exchange: &mut Exchange, context: &mut PolicyContext) {
        if exchange.kind == ExchangeKind::Write {
            return self.send(None, exchange, context);
        }
        let needed = self.asked(exchange, context.placement, |replica| {
            context.effects.push(Effect::send(
                Participant::Coordinator,
                Participant::Replica(replica),
                Message::Read,
            ));
        });
        // The policy may answer differently later. A read has no pulls, and a further field would
        // slow all policies down.
        exchange.pulls = needed;
    }

    pub(super) fn receive(
        &self,
        at: Participant,
        message: Message,
        exchange: &mut Exchange,
        context: &mut PolicyContext,
    ) {
        match (at, message) {
            (Participant::Replica(replica), _) => {
                answer(replica, message, exchange, context);
                if message == Message::Store {
                    self.send(Some(replica.0), exchange, context);
                }
            }
            _ if exchange.has_enough => {}
            (
                _,
                Message::ReadReply {
                    by,
                    version,
                    read_at,
                },
            ) => {
                exchange.add_response(by, version, read_at, &mut context.replicas);
                exchange.has_enough = exchange.responses >= exchange.pulls;
                let Exchange {
                    version,
                    read_at,
                    has_enough,
                    ..
                } = *exchange;
                context
                    .effects
                    .extend(has_enough.then_some(Effect::Reply { version, read_at }));
            }
            (_, Message::Stored { by }) => {
                exchange.responded |= bit(by);
                let replicas = 0..context.placement.count();
                let acknowledged: Vec<u16> = replicas
                    .filter(|&it| exchange.responded & bit(ReplicaIx(it)) != 0)
                    .collect();
                let nearest = nearest_numbers(exchange, context.placement);
                let commits = self.0.commits(
                    &Operation::of(exchange, context.placement, &nearest),
                    &acknowledged,
                );
                commit_if(commits, exchange, context);
            }
            _ => {}
        }
    }

    /// Sends a write to the replicas that get it from `sender`.
    fn send(&self, sender: Option<u16>, exchange: &Exchange, context: &mut PolicyContext) {
        let nearest = nearest_numbers(exchange, context.placement);
        let (write, replicas) = (
            Operation::of(exchange, context.placement, &nearest),
            context.placement.count(),
        );
        for to in 0..replicas {
            let mut way = std::iter::successors(Some(to), |&at| self.0.sender(&write, at)).zip(0..);
            assert!(
                way.all(|(at, hops)| at.max(hops) < replicas),
                "{:?}: no way leads to replica {to}",
                self.0
            );
            if self.0.sender(&write, to) == sender {
                context.effects.push(Effect::Send {
                    from: sender
                        .map(ReplicaIx)
                        .map_or(Participant::Coordinator, Participant::Replica),
                    to: Participant::Replica(ReplicaIx(to)),
                    message: Message::Store,
                    extra_delay: Span::from_nanos_f64(self.0.lag(&write, to).as_nanos() as f64),
                    delivery: Delivery::Independent,
                });
            }
        }
    }

    pub(super) fn capabilities(&self) -> Capabilities {
        Capabilities {
            resends_missed: true,
            ..Capabilities::DEFAULT
        }
    }

    pub(super) fn asked(
        &self,
        exchange: &Exchange,
        placement: &Placement,
        ask: impl FnMut(ReplicaIx),
    ) -> u16 {
        let nearest = nearest_numbers(exchange, placement);
        let (mut replicas, needed) = self.0.read(&Operation::of(exchange, placement, &nearest));
        replicas.sort_unstable();
        replicas.dedup();
        let exist = replicas
            .last()
            .is_some_and(|&last| last < placement.count());
        let is_valid = exist && (1..=replicas.len()).contains(&usize::from(needed));
        assert!(
            is_valid,
            "{:?}: a read cannot wait for {needed} of the replicas {replicas:?}",
            self.0
        );
        replicas.into_iter().map(ReplicaIx).for_each(ask);
        needed
    }
}
