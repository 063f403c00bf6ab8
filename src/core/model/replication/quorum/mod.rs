//! Leaderless replication with N, R and W, as in Dynamo (DeCandia et al., SOSP 2007) and modelled
//! by PBS (Bailis et al., VLDB 2012). A write commits when its W-th acknowledgement, counted as the
//! scope defines, reaches the coordinator. Reads change replicas only through read repair.

mod availability;
mod check;
mod chosen_replicas;
mod classical;
mod hints;
mod regions;
mod spec;

pub use classical::QuorumSizes;
pub use hints::HintsSpec;
pub use spec::{Coordinator, QuorumSpec, ReadRepair, ReadsTo, Scope, WritesTo};

use super::capabilities::{Capabilities, Coupling, ReadPath};
use super::contacts::ContactsSpec;
use super::context::{PolicyContext, acknowledge, answer, commit_if};
use super::effect::{Effect, Message, Participant, Timer};
use super::epidemic;
use super::exchange::{Exchange, ExchangeKind, bit};
use super::isolated::{IsolatedWrite, ReplicaRoundTrip};
use super::names::KnownNames;
use super::replicas::{ConfigError, Placement};
use crate::base::{LocationIx, ReplicaIx};
use crate::stats::HedgeAfter;
use check::{check, copies};
use chosen_replicas::choose_random;
use regions::Regions;

/// A checked quorum policy.
#[derive(Clone, Debug)]
pub struct Quorum {
    n: u16,
    r: u16,
    /// Number of acknowledgements that a write waits for.
    pub(super) w: u16,
    coordinator: CoordinatorPlace,
    reads_to: ReadsTo,
    writes_to: WritesTo,
    scope: Scope,
    /// Present unless the scope is all replicas.
    regions: Option<Regions>,
    read_repair: ReadRepair,
    pub(super) hints: Option<HintsSpec>,
    sloppy: bool,
    /// Whether there are more replicas than copies, and different keys have different home
    /// replicas.
    has_ring: bool,
    pub(super) anti_entropy: Option<ContactsSpec>,
    pub(super) hedge: Option<HedgeAfter>,
}

#[derive(Clone, Copy, Debug)]
enum CoordinatorPlace {
    Nearest,
    Local,
    At(LocationIx),
}

impl Quorum {
    pub(super) fn new(
        spec: &QuorumSpec,
        placement: &Placement,
        names: &KnownNames,
    ) -> Result<Quorum, ConfigError> {
        let n = copies(spec, placement)?;
        let regions = match spec.scope {
            Scope::All => None,
            Scope::Local | Scope::Each => Some(Regions::new(spec, placement, names)?),
        };
        for (name, value) in [("r", spec.r), ("w", spec.w)] {
            if value == 0 || value > n {
                let problem = format!(
                    "`{name}` is {value}; it must be from 1 to n, the number of replicas ({n})"
                );
                return Err(ConfigError::new(name, problem));
            }
        }
        check(
            spec,
            n,
            placement.count(),
            regions.as_ref().map_or(n, Regions::smallest),
        )?;
        let coordinator = match &spec.coordinator {
            Coordinator::Nearest => CoordinatorPlace::Nearest,
            Coordinator::Local => CoordinatorPlace::Local,
            Coordinator::At(name) => {
                let unknown =
                    || ConfigError::new("coordinator", format!("unknown location `{name}`"));
                CoordinatorPlace::At((names.location)(name).ok_or_else(unknown)?)
            }
        };
        Ok(Quorum {
            n,
            r: spec.r,
            w: spec.w,
            coordinator,
            reads_to: spec.reads_to,
            writes_to: spec.writes_to,
            scope: spec.scope,
            regions,
            read_repair: spec.read_repair,
            hints: spec.hints,
            sloppy: spec.sloppy,
            has_ring: !spec.sloppy && n < placement.count(),
            anti_entropy: spec.anti_entropy.clone(),
            hedge: spec.hedge,
        })
    }

    pub(super) fn coordinator(
        &self,
        _: ExchangeKind,
        location: LocationIx,
        placement: &Placement,
    ) -> LocationIx {
        match self.coordinator {
            CoordinatorPlace::Nearest => placement.at[placement.nearest_to(location)],
            CoordinatorPlace::Local => location,
            CoordinatorPlace::At(location) => location,
        }
    }

    pub(super) fn begin(&self, exchange: &mut Exchange, context: &mut PolicyContext) {
        match exchange.kind {
            ExchangeKind::Read => self.read(exchange, context),
            ExchangeKind::Write => self.write(exchange, context),
        }
    }

    fn read(&self, exchange: &Exchange, context: &mut PolicyContext) {
        let placement = context.placement;
        self.asked(exchange, placement, |replica| {
            let replica = self.home_or_stand_in(replica, exchange, placement);
            context
                .effects
                .push(send(Participant::Coordinator, replica, Message::Read));
        });
        let latencies = context.read_latencies;
        if let Some(after) = self
            .hedge
            .and_then(|after| latencies.hedge_delay(exchange.coordinator, after))
        {
            context.effects.push(Effect::StartTimer {
                at: Participant::Coordinator,
                after,
                timer: Timer::Hedge,
            });
        }
    }

    fn write(&self, exchange: &Exchange, context: &mut PolicyContext) {
        let homes = self.homes(exchange.key, context.placement);
        if self.writes_to == WritesTo::Random {
            choose_random(exchange, context.placement, self.w, homes, |replica| {
                context
                    .effects
                    .push(send(Participant::Coordinator, replica, Message::Store));
            });
        } else if let Some(regions) = &self.regions {
            regions.send(exchange, context);
        } else {
            for home in homes.iter() {
                let replica = self.home_or_stand_in(home, exchange, context.placement);
                context
                    .effects
                    .push(send(Participant::Coordinator, replica, Message::Store));
            }
        }
        if let Some(hints) = &self.hints {
            let (at, after, timer) = (Participant::Coordinator, hints.after, Timer::AckTimeout);
            context
                .effects
                .push(Effect::StartTimer { at, after, timer });
        }
        if let Some(contacts) = &self.anti_entropy {
            epidemic::schedule_contact(contacts, homes, exchange, context);
        }
    }

    pub(super) fn receive(
        &self,
        at: Participant,
        message: Message,
        exchange: &mut Exchange,
        context: &mut PolicyContext,
    ) {
        match (at, message) {
            (
                _,
                Message::Timer(Timer::Contact)
                | Message::Spread
                | Message::Revive(_)
                | Message::Pull { .. },
            ) => {
                if let Some(contacts) = &self.anti_entropy {
                    let homes = self.homes(exchange.key, context.placement);
                    epidemic::receive((contacts, homes), at, message, exchange, context);
                }
            }
            (holder, Message::Timer(Timer::HandOff(home))) => {
                // Hints expire with the tombstones in them.
                let has_expired = |it: &ContactsSpec| it.has_expired(exchange, context.now);
                if let Some(hints) = &self.hints
                    && !self.anti_entropy.as_ref().is_some_and(has_expired)
                {
                    hints.hand_off(holder, home, exchange, context);
                }
            }
            (Participant::Coordinator, Message::Timer(Timer::AckTimeout)) => {
                self.store_hints(exchange, context);
            }
            (Participant::Coordinator, Message::Timer(Timer::Hedge)) => {
                self.send_hedged_read(exchange, context);
            }
            (Participant::Replica(replica), Message::Relay) => {
                answer(replica, Message::Store, exchange, context);
                self.regions
                    .iter()
                    .for_each(|regions| regions.forward(replica, context));
            }
            (Participant::Replica(replica), message) => answer(replica, message, exchange, context),
            (Participant::Coordinator, Message::ReadReply { .. }) => {
                self.receive_read_reply(message, exchange, context);
            }
            (Participant::Coordinator, Message::Stored { by })
                if exchange.kind == ExchangeKind::Read =>
            {
                self.receive_repair_ack(by, exchange, context);
            }
            (Participant::Coordinator, Message::Stored { by }) => {
                self.receive_ack(by, exchange, context)
            }
            (Participant::Coordinator, _) => {}
        }
    }

    /// Handles the acknowledgement of a write. A replica that received the write twice, once as a
    /// hint, acknowledges twice but counts once.
    fn receive_ack(&self, by: ReplicaIx, exchange: &mut Exchange, context: &mut PolicyContext) {
        if exchange.responded & bit(by) != 0 {
            return;
        }
        let Some(regions) = &self.regions else {
            exchange.responded |= bit(by);
            return acknowledge(exchange, self.w, context);
        };
        let replica = context.placement.nearest_to(exchange.coordinator);
        let has_enough =
            |acknowledged| regions.has_enough(self.scope, replica, self.w, acknowledged);
        exchange.responded |= bit(by);
        commit_if(has_enough(exchange.responded), exchange, context);
    }

    /// Handles a replica's response to a read.
    fn receive_read_reply(
        &self,
        message: Message,
        exchange: &mut Exchange,
        context: &mut PolicyContext,
    ) {
        let Message::ReadReply {
            by,
            version,
            read_at,
        } = message
        else {
            return;
        };
        let is_late = exchange.responses >= self.r;
        // A replica that a hedged read asked twice counts once.
        let is_duplicate = exchange.responded & bit(by) != 0;
        if is_duplicate || is_late && self.read_repair != ReadRepair::Asynchronous {
            return;
        }
        exchange.add_response(by, version, read_at, &mut context.replicas);
        if exchange.responses < self.r {
            return;
        }
        let stale = exchange.responded & !exchange.up_to_date;
        if self.read_repair != ReadRepair::None && stale != 0 {
            let stale_replicas = context
                .placement
                .replicas()
                .filter(|&replica| stale & bit(replica) != 0);
            context.effects.extend(
                stale_replicas.map(|to| send(Participant::Coordinator, to, Message::Store)),
            );
        }
        match self.read_repair {
            ReadRepair::Blocking if stale != 0 => {}
            ReadRepair::Asynchronous => {
                // The repair is on its way; do not send it again.
                exchange.up_to_date |= stale;
                if !is_late {
                    reply(exchange, context);
                }
            }
            ReadRepair::None | ReadRepair::Blocking => reply(exchange, context),
        }
    }

    /// Handles the acknowledgement of a read repair.
    fn receive_repair_ack(
        &self,
        by: ReplicaIx,
        exchange: &mut Exchange,
        context: &mut PolicyContext,
    ) {
        exchange.up_to_date |= bit(by);
        if self.read_repair == ReadRepair::Blocking
            && exchange.responded & !exchange.up_to_date == 0
        {
            reply(exchange, context);
        }
    }

    /// Stores hints for replicas that have not acknowledged the write before the timeout.
    fn store_hints(&self, exchange: &Exchange, context: &mut PolicyContext) {
        let Some(hints) = &self.hints else { return };
        let placement = context.placement;
        let needs_hint = |&home: &ReplicaIx| {
            exchange.responded & bit(home) == 0 && hints.applies_to(home, exchange, placement)
        };
        for home in self
            .homes(exchange.key, placement)
            .iter()
            .filter(needs_hint)
        {
            let stand_in = self.stand_in(home, placement);
            let holder = if self.sloppy {
                // The stand-in may already have the write, as the stand-in for another replica.
                if exchange.responded & bit(stand_in) == 0 {
                    context
                        .effects
                        .push(send(Participant::Coordinator, stand_in, Message::Store));
                }
                Participant::Replica(stand_in)
            } else {
                Participant::Coordinator
            };
            hints.schedule_delivery(holder, home, context);
        }
    }

    pub(super) fn capabilities(&self) -> Capabilities {
        let is_plain =
            self.hedge.is_none() && self.read_repair != ReadRepair::Blocking && !self.sloppy;
        let reaches_replicas = self.writes_to == WritesTo::All || self.anti_entropy.is_some();
        Capabilities {
            reaches_all: reaches_replicas && !self.sloppy && !self.has_ring,
            reads: if is_plain {
                ReadPath::Collected
            } else {
                ReadPath::AfterStep
            },
            reads_are_fresh: self.is_strict() && !self.sloppy && !self.forgets_deletes(),
            coupled: (self.read_repair != ReadRepair::None).then_some(Coupling::Repairs),
            merges: matches!(self.coordinator, CoordinatorPlace::Nearest)
                && self.writes_to == WritesTo::All
                && !self.has_ring,
            ..Capabilities::DEFAULT
        }
    }

    /// Whether reads can miss the writes that a replica never receives after a fault. Reads of a
    /// strict quorum find each write at another replica.
    pub(super) fn keeps_gaps(&self) -> bool {
        let repairs = self.hints.is_some()
            || self.anti_entropy.is_some()
            || self.read_repair != ReadRepair::None;
        !self.is_strict() && !repairs
    }

    pub(super) fn forgets_deletes(&self) -> bool {
        self.anti_entropy
            .as_ref()
            .is_some_and(|contacts| contacts.tombstones.is_some())
    }

    fn is_strict(&self) -> bool {
        self.regions.is_none() && self.r + self.w > self.n
    }

    /// Whether a write consists only of W acknowledgements from all replicas, and a read of one
    /// round.
    pub(super) fn is_isolable(&self) -> bool {
        let has_one_round = self.hedge.is_none() && self.read_repair != ReadRepair::Blocking;
        has_one_round
            && self.regions.is_none()
            && !self.sloppy
            && !self.has_ring
            && self.anti_entropy.is_none()
    }

    pub(super) fn isolated_write(
        &self,
        _: &Exchange,
        placement: &Placement,
        write: &mut IsolatedWrite,
        mut round_trip: impl FnMut(ReplicaIx) -> ReplicaRoundTrip,
    ) {
        write.begin();
        placement
            .replicas()
            .for_each(|replica| write.store(replica, round_trip(replica)));
        write.commit(self.w);
    }
}

const fn send(from: Participant, to: ReplicaIx, message: Message) -> Effect {
    Effect::send(from, Participant::Replica(to), message)
}

fn reply(exchange: &Exchange, context: &mut PolicyContext) {
    context.effects.push(Effect::Reply {
        version: exchange.version,
        read_at: exchange.read_at,
    });
}
