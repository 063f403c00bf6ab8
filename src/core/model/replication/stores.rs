//! Central stores that a gateway at each location writes and reads directly, as in Workers KV. A
//! write goes to all stores in parallel and waits for the first, for k or for all acknowledgements.
//! It commits when the last of them reaches the gateway.

use rand::RngExt;
use schemars::JsonSchema;
use serde::Deserialize;

use super::capabilities::{Capabilities, Coupling};
use super::config::ConfigError;
use super::context::PolicyContext;
use super::effect::{Delivery, Effect, Message, Participant};
use super::exchange::{Exchange, ExchangeKind};
use super::isolated::{IsolatedWrite, ReplicaRoundTrip};
use super::placement::Placement;
use super::protocol::Protocol;
use super::replica_set::ReplicaSet;
use crate::base::{KeyId, LocationIx, Probability, ReplicaIx, RngStream, Span, Time};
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

impl Repair {
    /// Checks that missed writes are delivered in the end, and that read repair can work.
    fn check(&self, read: StoreRead, store_count: u16) -> Result<(), ConfigError> {
        let problem = if self.crawler == Some(Span::ZERO) {
            "`crawler` must be longer than 0s"
        } else if self.after.is_none() && self.crawler.is_none() {
            "`repair` needs a way to deliver missed writes; set `after`, `crawler` or both"
        } else if self.by_reads && read == StoreRead::Nearest {
            "`by_reads` needs `read = \"race\"`; a read from one store finds no differences"
        } else if self.by_reads && store_count > ReplicaSet::CAPACITY {
            "`by_reads` supports at most 64 stores"
        } else {
            return Ok(());
        };

        Err(ConfigError::new("repair", problem))
    }
}

/// A checked set of central stores.
#[derive(Clone, Debug)]
pub struct Stores {
    /// The number of acknowledgements that a write waits for.
    needed: u16,
    read: StoreRead,
    repair: Option<Repair>,
}

impl Stores {
    pub(super) fn new(spec: &StoresSpec, placement: &Placement) -> Result<Stores, ConfigError> {
        let count = placement.count();
        let needed = match spec.ack {
            Ack::First => 1,
            Ack::All => count,
            Ack::K(k) if (1..=count).contains(&k) => k,
            Ack::K(k) => {
                let problem =
                    format!("`ack` is {k}; it must be from 1 to the number of stores ({count})");
                return Err(ConfigError::new("ack", problem));
            }
        };

        if let Some(repair) = &spec.repair {
            repair.check(spec.read, count)?;
        }

        Ok(Stores {
            needed,
            read: spec.read,
            repair: spec.repair.clone(),
        })
    }

    /// The number of acknowledgements that a write waits for.
    pub(super) const fn awaited(&self) -> u16 {
        self.needed
    }

    fn repairs_by_reads(&self) -> bool {
        self.repair.as_ref().is_some_and(|repair| repair.by_reads)
    }

    /// Sends a write to all stores. A missed write and its repair are one message that leaves late.
    fn write(&self, write: &Exchange, context: &mut PolicyContext) {
        for store in context.placement.replicas() {
            let extra_delay = self.repair_delay(write, store, context.now, context.rng_stream);
            context.effects.push(Effect::Send {
                from: Participant::Coordinator,
                to: Participant::Replica(store),
                message: Message::Store,
                extra_delay,
                delivery: Delivery::Independent,
            });
        }
    }

    /// The time until the retry queue or the crawler, whichever is first, delivers a write that
    /// starts now. Zero if the store does not miss the write.
    fn repair_delay(
        &self,
        write: &Exchange,
        store: ReplicaIx,
        now: Time,
        namespace: RngStream,
    ) -> Span {
        let Some(repair) = &self.repair else {
            return Span::ZERO;
        };

        let stream = write.rng_stream.substream(u64::from(store.0));
        if !repair.missed.occurs(stream.bits()) {
            return Span::ZERO;
        }

        let by_queue = repair.after.as_ref().map(|after| after.first_of(stream));
        let by_crawler = repair
            .crawler
            .map(|every| time_to_next_visit(write.key, every, now, namespace));

        match (by_queue, by_crawler) {
            (Some(by_queue), Some(by_crawler)) => by_queue.min(by_crawler),
            (Some(delay), None) | (None, Some(delay)) => delay,
            (None, None) => unreachable!("`Repair::check` requires a queue or a crawler"),
        }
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
            // Without a crawler, neither the time nor the stream of the namespace matters.
            let delay = self.repair_delay(exchange, store, Time::ZERO, exchange.rng_stream);
            write.store(store, round_trip(store).delayed(delay));
        }

        write.commit(self.needed);
    }
}

impl Protocol for Stores {
    fn capabilities(&self) -> Capabilities {
        Capabilities {
            coupled: self.repairs_by_reads().then_some(Coupling::Repairs),
            resends_missed: true,
            ..Capabilities::DEFAULT
        }
    }

    fn coordinator(&self, _: ExchangeKind, location: LocationIx, _: &Placement) -> LocationIx {
        location
    }

    #[inline]
    fn asked(&self, read: &Exchange, placement: &Placement, mut ask: impl FnMut(ReplicaIx)) -> u16 {
        match self.read {
            StoreRead::Race => {
                for store in placement.replicas() {
                    ask(store);
                }
            }
            StoreRead::Nearest => ask(placement.nearest_to(read.coordinator)),
        }

        1
    }

    fn begin(&self, exchange: &mut Exchange, context: &mut PolicyContext) {
        match exchange.kind {
            ExchangeKind::Read => {
                self.asked(exchange, context.placement, |store| {
                    context.send_to(store, Message::Read);
                });
            }
            ExchangeKind::Write => self.write(exchange, context),
        }
    }

    fn receive(
        &self,
        at: Participant,
        message: Message,
        exchange: &mut Exchange,
        context: &mut PolicyContext,
    ) {
        if let Participant::Replica(store) = at {
            context.serve(store, message, exchange);
            return;
        }

        match message {
            Message::ReadReply {
                by,
                version,
                read_at,
            } => {
                exchange.add_response(by, version, read_at, &mut context.replicas);

                if exchange.responses == 1 {
                    context.effects.push(Effect::Reply { version, read_at });
                } else if self.repairs_by_reads() {
                    context.repair_outdated(exchange);
                    exchange.mark_repaired();
                }
            }
            // Nobody waits for the acknowledgement of a read repair.
            _ if exchange.kind == ExchangeKind::Read => {}
            _ => context.count_acknowledgement(exchange, self.needed),
        }
    }
}

/// The time until the crawler visits a key. Each key has its own fixed phase within the interval.
fn time_to_next_visit(key: KeyId, every: Span, now: Time, namespace: RngStream) -> Span {
    let stream = namespace.named("crawler").substream(u64::from(key.0));
    let phase = Span::from_nanos(stream.rng().random_range(0..every.as_nanos()));

    now.before(phase).next_period(every).begins_in
}
