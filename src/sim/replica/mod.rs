//! Reads and writes at the replicas.
//!
//! `exchange` takes a request to its coordinator and the response back. At the coordinator, the
//! request may wait: in `parked_requests` during an outage, in `shared_confirmations` for the
//! leader, in `session_tokens` for its replica. `versions` rejects it, or numbers a write. Then the
//! replication policy takes over, and `effects` does what it says, with `messages` between the
//! participants, `waiting` for replicas that are behind, and `commits` of writes. `departures`
//! decides whether a message leaves before its sender fails, and `replay` when a follower applies a
//! write. `responses` hands the result to its requester.

mod availability;
mod commits;
pub(crate) mod computed_reads;
mod departures;
mod effects;
mod exchange;
mod messages;
mod parked_requests;
mod replay;
mod responses;
mod running;
mod servers;
mod session_tokens;
mod shared_confirmations;
mod versions;
mod waiting;

use std::ops::{Index, IndexMut};

use edgelag_base::{Duration, NamespaceIx};
use edgelag_model::replication;
use edgelag_model::replication::ExchangeKind;

use crate::context::Context;
use crate::effect::Effects;
use crate::event::Event;
use crate::group::ReplicaGroup;
use crate::hold::{ExchangeId, Hold};
use crate::id_slab::IdSlab;
use crate::meter::Meter;
use crate::operations::Operations;
use crate::server::station::Stations;
use computed_reads::ComputedReads;
use running::RunningExchange;

/// The replica group of one namespace at work, with everything that it may read and change.
pub(crate) struct ReplicaHandler<'w, 'a> {
    pub(crate) group: &'w mut ReplicaGroup<'a>,
    pub(crate) exchanges: &'w mut Exchanges,
    pub(crate) context: &'w mut Context<'a>,
    pub(crate) stations: &'w mut Stations<'a>,
    pub(crate) meter: &'w mut Meter<'a>,
    pub(crate) effects: &'w mut Effects,
    pub(crate) operations: Operations<'w>,
}

impl ReplicaHandler<'_, '_> {
    /// Takes the next step of an exchange, and releases the hold that has kept it for that step.
    #[inline(always)]
    pub(crate) fn resume(&mut self, hold: Hold, step: impl FnOnce(&mut Self, ExchangeId)) {
        step(self, hold.id());
        self.release(hold);
    }

    /// Removes the exchange if this was its last hold and its requester has a result.
    #[inline]
    fn release(&mut self, hold: Hold) {
        let id = hold.id();
        let running = &mut self.exchanges[id];
        running.holds.release(hold);
        if running.holds.count() > 0 || !running.is_answered {
            return;
        }

        if running.exchange.kind == ExchangeKind::Write
            && let Some(in_flight) = &mut self.group.in_flight_writes
        {
            in_flight.remove(running.term, running.exchange.key, running.exchange.version);
        }
        self.exchanges.running.remove(id);
    }

    /// Schedules an event of an exchange `delay` from now.
    #[inline]
    fn schedule(&mut self, id: ExchangeId, delay: Duration, event: impl FnOnce(Hold) -> Event) {
        let priority = self.exchanges[id].priority();
        self.context
            .after(delay, priority, event(self.exchanges.hold(id)));
    }
}

/// The exchanges in progress in all namespaces. An exchange is one read or write at the replicas.
#[derive(Default)]
pub(crate) struct Exchanges {
    /// The number of requests so far, including computed reads; wraps.
    requests: u32,
    running: IdSlab<ExchangeId, RunningExchange>,
    pub(crate) computed: ComputedReads,
    /// A reusable buffer.
    policy_effects: replication::Effects,
}

impl Exchanges {
    #[inline]
    pub(crate) fn namespace_of(&self, id: ExchangeId) -> NamespaceIx {
        self[id].namespace
    }

    /// Exchanges can outlast a trial if a replica waits for a write that never arrives, but their
    /// requesters cannot.
    pub(crate) fn has_waiting_requester(&self) -> bool {
        self.running.iter().any(|(_, running)| !running.is_answered)
    }

    #[inline]
    fn hold(&mut self, id: ExchangeId) -> Hold {
        self[id].holds.acquire(id)
    }
}

impl Index<ExchangeId> for Exchanges {
    type Output = RunningExchange;

    #[inline]
    fn index(&self, id: ExchangeId) -> &RunningExchange {
        &self.running[id]
    }
}

impl IndexMut<ExchangeId> for Exchanges {
    #[inline]
    fn index_mut(&mut self, id: ExchangeId) -> &mut RunningExchange {
        &mut self.running[id]
    }
}
