//! Models systems like Workers KV, where a gateway at each location talks directly to a set of
//! central stores.
//!
//! The gateway fans each write out to all stores in parallel. The write commits once the gateway
//! has one, k, or all acknowledgments, depending on [`Ack`].

use rand::RngExt;
use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::{Duration, KeyId, LocationIx, ReplicaIx, RngStream, Time};

use super::capabilities::{Capabilities, Propagation, Recovery, ReplicationScope, Writer};
use super::config::ConfigError;
use super::context::PolicyContext;
use super::effect::{Delivery, Effect, Message, Participant};
use super::first_responses::{FirstResponses, ReadTargets};
use super::isolated::{IsolatedWrite, ReplicaRoundTrip};
use super::placement::Placement;
use super::pool::{ReplicaChoice, ReplicaPool};
use super::protocol::Protocol;
use super::quorum::{ReadRepair, ReadsTo};
use super::read_plan::ReadPlan;
use super::replica_op::{ReplicaOp, ReplicaOpKind};
use super::requester::Destination;
use super::store_repair::{Repair, StoreRead};

/// Replication across central stores. Each replica in the namespace is one store.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StoresSpec {
    /// Number of stores that must acknowledge a write before the client gets a response.
    pub ack: Ack,
    /// Which stores a read queries; default `race`.
    #[serde(default)]
    pub(crate) read: StoreRead,
    /// How often stores miss writes in normal operation, and how those writes are repaired;
    /// default: stores miss no writes.
    pub(crate) repair: Option<Repair>,
}

/// Number of stores that must acknowledge a write.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Ack {
    /// Waits for the fastest store.
    First,
    /// Waits for the given number of stores; at least 1.
    K(u16),
    /// Waits for every store.
    All,
}

/// The central-stores policy, built from a validated `StoresSpec`.
#[derive(Clone, Debug)]
pub struct Stores {
    count: u16,
    /// Number of acknowledgments required to commit a write.
    required_acks: u16,
    read: StoreRead,
    repair: Option<Repair>,
}

impl Stores {
    pub(super) fn new(spec: &StoresSpec, placement: &Placement) -> Result<Stores, ConfigError> {
        let count = placement.count();
        let required_acks = match spec.ack {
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
            count,
            required_acks,
            read: spec.read,
            repair: spec.repair.clone(),
        })
    }

    /// Builds a read plan that completes on the first response, no matter how many stores are
    /// queried.
    fn read_plan(&self) -> ReadPlan {
        let reads_to = match self.read {
            StoreRead::Race => ReadsTo::All,
            StoreRead::Nearest => ReadsTo::Nearest,
        };
        let targets = ReadTargets::Pool {
            pool: ReplicaPool::all(self.count),
            selection: ReplicaChoice {
                reads_to,
                needed: 1,
            },
            hedge: None,
            write_quorum: self.required_acks,
        };
        let repair = if self.repair.as_ref().is_some_and(|repair| repair.by_reads) {
            ReadRepair::Asynchronous
        } else {
            ReadRepair::None
        };

        ReadPlan::FirstOf(FirstResponses { targets, repair })
    }

    /// Fans a write out to all stores. A missed write is modeled by delaying the original message
    /// until the repair, so there is no separate repair message.
    fn write(&self, write: &ReplicaOp, context: &mut PolicyContext) {
        for store in context.placement.replicas() {
            let extra_delay = self.repair_delay(write, store, context);
            context.effects.push(Effect::Send {
                from: Participant::Coordinator,
                to: Participant::Replica(store),
                message: Message::Store,
                extra_delay,
                delivery: Delivery::Independent,
            });
        }
    }

    /// Returns the extra delivery delay for a write that starts now, or zero if `store` doesn't
    /// miss it. A missed write waits for the retry queue or the repair crawler, whichever comes
    /// first.
    fn repair_delay(
        &self,
        write: &ReplicaOp,
        store: ReplicaIx,
        context: &PolicyContext,
    ) -> Duration {
        let Some(repair) = &self.repair else {
            return Duration::ZERO;
        };
        if !repair.is_missed(write, store) {
            return Duration::ZERO;
        }

        let queue_delay = repair.queue_delay(write, store);
        let crawler_delay = repair.crawler.map(|interval| {
            time_to_next_visit(write.key, interval, context.now, context.rng_stream)
        });

        match (queue_delay, crawler_delay) {
            (Some(queue_delay), Some(crawler_delay)) => queue_delay.min(crawler_delay),
            (Some(delay), None) | (None, Some(delay)) => delay,
            (None, None) => unreachable!("`Repair::check` requires a queue or a crawler"),
        }
    }

    /// Returns whether write propagation is independent of the write's start time. This is false
    /// with a repair crawler, which runs on a fixed schedule.
    pub(super) fn is_isolable(&self) -> bool {
        self.repair
            .as_ref()
            .is_none_or(|repair| repair.crawler.is_none())
    }

    pub(super) fn compute_isolated_write(
        &self,
        replica_op: &ReplicaOp,
        placement: &Placement,
        write: &mut IsolatedWrite,
        mut round_trip: impl FnMut(ReplicaIx) -> ReplicaRoundTrip,
    ) {
        write.start();

        for store in placement.replicas() {
            let delay = match &self.repair {
                Some(repair) if repair.is_missed(replica_op, store) => repair
                    .queue_delay(replica_op, store)
                    .expect("an isolable policy has no crawler, so it has a retry queue"),
                _ => Duration::ZERO,
            };
            write.store(store, round_trip(store).delayed_by(delay));
        }

        write.commit(self.required_acks);
    }
}

impl Protocol for Stores {
    fn capabilities(&self) -> Capabilities {
        let propagation = match &self.repair {
            Some(repair) => Propagation::Lossy(repair.clone()),
            None => Propagation::Direct {
                reaches_all: true,
                skips_replicas: false,
            },
        };

        Capabilities {
            copies: ReplicationScope::Everywhere,
            writer: Writer::Coordinator { merges: false },
            propagation,
            recovery: Recovery::CatchUp,
            reads: self.read_plan(),
            reads_are_fresh: self.required_acks == self.count && self.repair.is_none(),
        }
    }

    #[inline]
    fn destinations(
        &self,
        _: ReplicaOpKind,
        _: KeyId,
        from: LocationIx,
        _: &Placement,
    ) -> impl Iterator<Item = Destination> + Clone {
        std::iter::once(Destination::coordinator(from))
    }

    fn begin(&self, write: &mut ReplicaOp, context: &mut PolicyContext) {
        self.write(write, context);
    }

    fn receive(
        &self,
        at: Participant,
        message: Message,
        replica_op: &mut ReplicaOp,
        context: &mut PolicyContext,
    ) {
        if let Participant::Replica(store) = at {
            context.serve(store, message, replica_op);
        } else if let Message::Stored { .. } = message {
            context.count_acknowledgment(replica_op, self.required_acks);
        }
    }
}

/// Returns the time until the repair crawler next visits `key`. Each key is visited at a fixed
/// offset within `interval`.
fn time_to_next_visit(
    key: KeyId,
    interval: Duration,
    now: Time,
    namespace_stream: RngStream,
) -> Duration {
    let stream = namespace_stream
        .named("crawler")
        .substream(u64::from(key.0));
    let phase = Duration::from_nanos(stream.rng().random_range(0..interval.as_nanos()));

    // Visits happen at `phase + k * interval`. Shifting the clock back by `phase` aligns them with
    // period boundaries.
    now.earlier_by(phase).next_period(interval).starts_in
}
