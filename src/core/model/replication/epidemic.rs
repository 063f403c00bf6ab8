//! Epidemic spread of one version through contacts between replicas, within the exchange that wrote
//! it.

use super::contacts::{Contact, ContactsSpec, Direction};
use super::context::PolicyContext;
use super::effect::{Effect, Message, Participant, Timer};
use super::exchange::Exchange;
use super::homes::Homes;
use crate::base::{ReplicaIx, Time, Version};

/// Schedules the next contacts, unless all home replicas have the version or the simulated time has
/// ended.
pub(super) fn schedule_contact(
    spec: &ContactsSpec,
    homes: Homes,
    exchange: &Exchange,
    context: &mut PolicyContext,
) {
    if context.now >= Time::END || homes.iter().all(|replica| context.holds(replica, exchange)) {
        return;
    }
    schedule_next(spec, homes, context);
}

/// Handles the messages and the timer of contacts, and ignores all others.
pub(super) fn receive(
    (spec, homes): (&ContactsSpec, Homes),
    at: Participant,
    message: Message,
    exchange: &Exchange,
    context: &mut PolicyContext,
) {
    match (at, message) {
        (Participant::Replica(replica), Message::Spread) if !context.holds(replica, exchange) => {
            context.apply(replica, exchange.key, exchange.version);
        }
        (Participant::Replica(replica), Message::Revive(old)) => {
            revive(replica, old, exchange, context)
        }
        (Participant::Replica(replica), Message::Pull { by })
            if context.holds(replica, exchange) =>
        {
            context
                .effects
                .push(Effect::send(at, Participant::Replica(by), Message::Spread));
        }
        (_, Message::Timer(Timer::Contact)) => run_contacts(spec, homes, exchange, context),
        _ => {}
    }
}

fn schedule_next(spec: &ContactsSpec, homes: Homes, context: &mut PolicyContext) {
    let next = context
        .contacts
        .next(spec, homes, context.now, context.rng_stream);
    let after = next.since(context.now);
    context.effects.push(Effect::StartTimer {
        at: Participant::Coordinator,
        after,
        timer: Timer::Contact,
    });
}

/// Carries out the contacts of this instant. They end if no home replica has the version and none
/// can still receive it, for example after the loss of the only disk that stored it.
fn run_contacts(
    spec: &ContactsSpec,
    homes: Homes,
    exchange: &Exchange,
    context: &mut PolicyContext,
) {
    if spec.has_expired(exchange, context.now) {
        return revive_old_values(spec, homes, exchange, context);
    }
    let PolicyContext {
        replicas,
        now,
        no_other_delivery,
        rng_stream,
        contacts,
        effects,
        ..
    } = context;
    let holds = |replica: ReplicaIx| {
        replicas.covers(
            exchange.key,
            replicas.version_at(replica, exchange.key, *now),
            exchange.version,
        )
    };
    if *no_other_delivery && !homes.iter().any(holds) {
        return;
    }
    for &Contact { from, to, .. } in contacts.at(spec, homes, *now, *rng_stream) {
        let (from_node, to_node) = (Participant::Replica(from), Participant::Replica(to));
        if holds(from) && spec.direction != Direction::Pull {
            effects.push(Effect::send(from_node, to_node, Message::Spread));
        }
        if !holds(from) && spec.direction != Direction::Push {
            effects.push(Effect::send(from_node, to_node, Message::Pull { by: from }));
        }
    }
    schedule_contact(spec, homes, exchange, context);
}

/// Carries out the contacts of this instant after the tombstone has expired: replicas that have
/// missed the delete give the old value back to the others. They end when no such pair is left.
fn revive_old_values(
    spec: &ContactsSpec,
    homes: Homes,
    exchange: &Exchange,
    context: &mut PolicyContext,
) {
    let PolicyContext {
        replicas,
        now,
        rng_stream,
        contacts,
        effects,
        ..
    } = context;
    let held = |replica| replicas.version_at(replica, exchange.key, *now);
    let is_old = |replica| held(replica) < exchange.version && !held(replica).is_absent();
    let has_forgotten = |replica| held(replica) == exchange.version;
    if *now >= Time::END || !homes.iter().any(is_old) || !homes.iter().any(has_forgotten) {
        return;
    }
    for &Contact { from, to, .. } in contacts.at(spec, homes, *now, *rng_stream) {
        let (pushes, pulls) = (
            spec.direction != Direction::Pull,
            spec.direction != Direction::Push,
        );
        for (sender, receiver, sends) in [(from, to, pushes), (to, from, pulls)] {
            if sends && is_old(sender) && has_forgotten(receiver) {
                let (from, to, message) = (
                    Participant::Replica(sender),
                    Participant::Replica(receiver),
                    Message::Revive(held(sender)),
                );
                effects.push(Effect::send(from, to, message));
            }
        }
    }
    schedule_next(spec, homes, context);
}

/// Stores an old value again at a replica that has forgotten the delete.
fn revive(replica: ReplicaIx, old: Version, exchange: &Exchange, context: &mut PolicyContext) {
    if context
        .replicas
        .version_at(replica, exchange.key, context.now)
        == exchange.version
    {
        context
            .replicas
            .revert(replica, exchange.key, old, context.now);
        let held = context
            .replicas
            .version_at(replica, exchange.key, context.now);
        context.effects.push(Effect::Applied {
            replica,
            key: exchange.key,
            held,
        });
    }
}
