//! Central stores that a gateway at each location writes and reads directly, as in Workers KV. A
//! write goes to all stores in parallel and waits for the first, for k or for all acknowledgements.
//! It commits when the last of them reaches the gateway.

use rand::RngExt;
use schemars::JsonSchema;
use serde::Deserialize;

use super::capabilities::{Capabilities, Coupling};
use super::context::{PolicyContext, acknowledge, answer};
use super::effect::{Delivery, Effect, Message, Participant};
use super::exchange::{Exchange, ExchangeKind, bit};
use super::isolated::{IsolatedWrite, ReplicaRoundTrip};
use super::names::KnownNames;
use super::replicas::{ConfigError, Placement};
use crate::base::{LocationIx, Probability, ReplicaIx, RngStream, Span, Time};
use crate::dist::Dist;

/// Central stores; the namespace's replicas are the stores.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StoresSpec {
    /// Number of stores that must acknowledge a write before the client receives its response.
    pub ack: Ack,
    /// Stores that a read contacts; default `race`.
    #[serde(default)]
    pub read: StoreRead,
    /// Writes that stores miss without a fault, and their repair; default: stores miss no writes.
    pub repair: Option<Repair>,
}

/// Number of stores that must acknowledge a write.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Ack {
    /// One, whichever is first.
    First,
    /// This number, from 1.
    K(u16),
    /// All.
    All,
}

/// Stores that a read contacts.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum StoreRead {
    /// All stores; the first response counts.
    #[default]
    Race,
    /// The nearest store.
    Nearest,
}

/// Missed writes and their later repair. Set at least one of `after` and `crawler`.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Repair {
    /// Probability that a store misses a write, independently for each store and write.
    pub missed: Probability,
    /// Delay after which a retry queue delivers a missed write.
    pub after: Option<Dist<Span>>,
    /// Interval at which a crawler visits each key and delivers missed writes. Each key has its own
    /// phase.
    pub crawler: Option<Span>,
    /// Read repair: whether a read that finds different versions sends the newest one to the other
    /// stores; default false. Requires `read = "race"`.
    #[serde(default)]
    pub by_reads: bool,
}

/// A checked set of central stores.
#[derive(Clone, Debug)]
pub struct Stores {
    needed: u16,
    read: StoreRead,
    repair: Option<Repair>,
}

impl Stores {
    pub(super) fn new(
        spec: &StoresSpec,
        placement: &Placement,
        _: &KnownNames,
    ) -> Result<Stores, ConfigError> {
        let n = placement.count();
        let needed = match spec.ack {
            Ack::First => 1,
            Ack::All => n,
            Ack::K(k) if (1..=n).contains(&k) => k,
            Ack::K(k) => {
                let problem =
                    format!("`ack` is {k}; it must be from 1 to the number of stores ({n})");
                return Err(ConfigError::new("ack", problem));
            }
        };
        if let Some(repair) = &spec.repair {
            check(repair, spec.read, n)?;
        }
        Ok(Stores {
            needed,
            read: spec.read,
            repair: spec.repair.clone(),
        })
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
        let PolicyContext {
            placement,
            effects,
            now,
            rng_stream,
            ..
        } = context;
        let (now, rng_stream) = (*now, *rng_stream);
        match exchange.kind {
            ExchangeKind::Read => {
                let send_read = |store| {
                    effects.push(Effect::send(
                        Participant::Coordinator,
                        Participant::Replica(store),
                        Message::Read,
                    ));
                };
                self.asked(exchange, placement, send_read);
            }
            ExchangeKind::Write => {
                effects.extend(placement.replicas().map(|store| Effect::Send {
                    from: Participant::Coordinator,
                    to: Participant::Replica(store),
                    message: Message::Store,
                    extra_delay: self.repair_delay(exchange, store, now, rng_stream),
                    delivery: Delivery::Independent,
                }));
            }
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
            (Participant::Replica(store), message) => answer(store, message, exchange, context),
            (
                Participant::Coordinator,
                Message::ReadReply {
                    by,
                    version,
                    read_at,
                },
            ) => {
                exchange.add_response(by, version, read_at, &mut context.replicas);
                if exchange.responses == 1 {
                    context.effects.push(Effect::Reply { version, read_at });
                } else if self.repairs_by_reads() {
                    send_to_stale(exchange, context);
                }
            }
            (Participant::Coordinator, _) if exchange.kind == ExchangeKind::Read => {}
            (Participant::Coordinator, _) => acknowledge(exchange, self.needed, context),
        }
    }

    /// The number of acknowledgements that a write waits for.
    pub(super) const fn awaited(&self) -> u16 {
        self.needed
    }

    pub(super) fn capabilities(&self) -> Capabilities {
        Capabilities {
            coupled: self.repairs_by_reads().then_some(Coupling::Repairs),
            resends_missed: true,
            ..Capabilities::DEFAULT
        }
    }

    fn repairs_by_reads(&self) -> bool {
        self.repair.as_ref().is_some_and(|repair| repair.by_reads)
    }

    #[inline]
    pub(super) fn asked(
        &self,
        exchange: &Exchange,
        placement: &Placement,
        mut ask: impl FnMut(ReplicaIx),
    ) -> u16 {
        match self.read {
            StoreRead::Race => placement.replicas().for_each(ask),
            StoreRead::Nearest => ask(placement.nearest_to(exchange.coordinator)),
        }
        1
    }

    /// Whether the propagation of a write is independent of its start time.
    pub(super) fn is_isolable(&self) -> bool {
        self.repair
            .as_ref()
            .is_none_or(|repair| repair.crawler.is_none())
    }

    pub(super) fn isolated_write(
        &self,
        exchange: &Exchange,
        placement: &Placement,
        write: &mut IsolatedWrite,
        mut round_trip: impl FnMut(ReplicaIx) -> ReplicaRoundTrip,
    ) {
        write.begin();
        for store in placement.replicas() {
            let repair_delay = self.repair_delay(exchange, store, Time::ZERO, exchange.rng_stream);
            write.store(store, round_trip(store).delayed(repair_delay));
        }
        write.commit(self.needed);
    }

    /// The repair delay of a write that starts now; zero if the store does not miss it.
    fn repair_delay(
        &self,
        exchange: &Exchange,
        store: ReplicaIx,
        now: Time,
        namespace: RngStream,
    ) -> Span {
        let Some(repair) = &self.repair else {
            return Span::ZERO;
        };
        let rng_stream = exchange.rng_stream.substream(u64::from(store.0));
        if !repair.missed.occurs(rng_stream.bits()) {
            return Span::ZERO;
        }
        let queue = repair
            .after
            .as_ref()
            .map(|after| after.first_of(rng_stream));
        let crawler = repair.crawler.map(|period| {
            let key_stream = namespace
                .named("crawler")
                .substream(u64::from(exchange.key.0));
            let phase = key_stream.rng().random_range(0..period.as_nanos());
            now.before(Span::from_nanos(phase)).next_period(period).1
        });
        queue.into_iter().chain(crawler).min().unwrap_or(Span::ZERO)
    }
}

/// Checks for contradictory parameters.
fn check(repair: &Repair, read: StoreRead, stores: u16) -> Result<(), ConfigError> {
    let problem = match (repair.after.is_some(), repair.crawler) {
        (_, Some(Span::ZERO)) => "`crawler` must be longer than 0s",
        (false, None) => {
            "`repair` needs a way to deliver missed writes; set `after`, `crawler` or both"
        }
        _ if repair.by_reads && read == StoreRead::Nearest => {
            "`by_reads` needs `read = \"race\"`; a read from one store finds no differences"
        }
        _ if repair.by_reads && stores > 64 => "`by_reads` supports at most 64 stores",
        _ => return Ok(()),
    };
    Err(ConfigError::new("repair", problem))
}

/// Sends the newest version found by a read to the stores that returned older ones.
fn send_to_stale(exchange: &mut Exchange, context: &mut PolicyContext) {
    let stale = exchange.responded & !exchange.up_to_date;
    let stale_stores = context
        .placement
        .replicas()
        .filter(|&store| stale & bit(store) != 0);
    let send = |store| {
        Effect::send(
            Participant::Coordinator,
            Participant::Replica(store),
            Message::Store,
        )
    };
    context.effects.extend(stale_stores.map(send));
    exchange.up_to_date |= stale;
}
