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
mod messages;
mod parked_requests;
mod replay;
mod replica_op;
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
use edgelag_model::replication::ReplicaOpKind;

use crate::context::Context;
use crate::effect::Effects;
use crate::event::Event;
use crate::group::ReplicaGroup;
use crate::hold::{Hold, ReplicaOpId};
use crate::id_slab::IdSlab;
use crate::meter::Meter;
use crate::operations::Operations;
use crate::server::station::Stations;
use computed_reads::ComputedReads;
use running::RunningReplicaOp;

/// The replica group of one namespace at work, with everything that it may read and change.
pub(crate) struct ReplicaHandler<'w, 'a> {
    pub(crate) group: &'w mut ReplicaGroup<'a>,
    pub(crate) replica_ops: &'w mut ReplicaOps,
    pub(crate) context: &'w mut Context<'a>,
    pub(crate) stations: &'w mut Stations<'a>,
    pub(crate) meter: &'w mut Meter<'a>,
    pub(crate) effects: &'w mut Effects,
    pub(crate) operations: Operations<'w>,
}

impl ReplicaHandler<'_, '_> {
    /// Takes the next step of an exchange, and releases the hold that has kept it for that step.
    #[inline(always)]
    pub(crate) fn resume(&mut self, hold: Hold, step: impl FnOnce(&mut Self, ReplicaOpId)) {
        step(self, hold.id());
        self.release(hold);
    }

    /// Removes the exchange if this was its last hold and its requester has a result.
    #[inline]
    fn release(&mut self, hold: Hold) {
        let id = hold.id();
        let running = &mut self.replica_ops[id];
        running.holds.release(hold);
        if running.holds.count() > 0 || !running.has_result {
            return;
        }

        if running.replica_op.kind == ReplicaOpKind::Write
            && let Some(in_flight) = &mut self.group.in_flight_writes
        {
            in_flight.remove(
                running.term,
                running.replica_op.key,
                running.replica_op.version,
            );
        }
        self.replica_ops.running.remove(id);
    }

    /// Schedules an event of an exchange `delay` from now.
    #[inline]
    fn schedule(&mut self, id: ReplicaOpId, delay: Duration, event: impl FnOnce(Hold) -> Event) {
        let priority = self.replica_ops[id].priority();
        self.context
            .schedule_after(delay, priority, event(self.replica_ops.hold(id)));
    }
}

/// The exchanges in progress in all namespaces. An exchange is one read or write at the replicas.
#[derive(Default)]
pub(crate) struct ReplicaOps {
    /// The number of requests so far, including computed reads; wraps.
    request_count: u32,
    running: IdSlab<ReplicaOpId, RunningReplicaOp>,
    pub(crate) computed: ComputedReads,
    /// A reusable buffer.
    policy_effects: replication::Effects,
}

impl ReplicaOps {
    #[inline]
    pub(crate) fn namespace(&self, id: ReplicaOpId) -> NamespaceIx {
        self[id].namespace
    }

    /// Exchanges can outlast a trial if a replica waits for a write that never arrives, but their
    /// requesters cannot.
    pub(crate) fn has_waiting_requester(&self) -> bool {
        self.running.iter().any(|(_, running)| !running.has_result)
    }

    #[inline]
    fn hold(&mut self, id: ReplicaOpId) -> Hold {
        self[id].holds.acquire(id)
    }
}

impl Index<ReplicaOpId> for ReplicaOps {
    type Output = RunningReplicaOp;

    #[inline]
    fn index(&self, id: ReplicaOpId) -> &RunningReplicaOp {
        &self.running[id]
    }
}

impl IndexMut<ReplicaOpId> for ReplicaOps {
    #[inline]
    fn index_mut(&mut self, id: ReplicaOpId) -> &mut RunningReplicaOp {
        &mut self.running[id]
    }
}
