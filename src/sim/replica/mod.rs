//! Drives replica ops: reads and writes running through the replication policy.
//!
//! 1. `replica_op` sends the request to its coordinator.
//! 2. The request may block on an outage (`parked_requests`), a leader confirmation
//!    (`shared_confirmations`), or a lagging replica (`session_tokens`).
//! 3. `versions` may reject the request, and assigns each accepted write a version.
//! 4. `effects` runs the policy, which sends `messages`, blocks on lagging replicas (`waiting`),
//!    and `commits` writes. `departures` determines whether a message gets out before its sender
//!    fails, and `replay` determines when a follower applies a write.
//! 5. `responses` returns the result to the requester.

mod availability;
pub(crate) mod change_streams;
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

use edgelag_base::Duration;
use edgelag_model::quota::Quota;
use edgelag_model::replication;
use edgelag_model::replication::ReplicaOpKind;

use crate::context::Context;
use crate::context::effect::Effects;
use crate::event::hold::{Hold, ReplicaOpId};
use crate::event::id_slab::IdSlab;
use crate::event::{Event, GroupId};
use crate::group::ReplicaGroup;
use crate::meter::Meter;
use crate::server::station::Stations;
use crate::session::operations::Operations;
use computed_reads::ComputedReads;
use running::RunningReplicaOp;

/// Handles events for one replica group, borrowing all the simulation state it needs.
pub(crate) struct ReplicaHandler<'w, 'a> {
    pub(crate) group: &'w mut ReplicaGroup<'a>,
    pub(crate) quota: Option<&'w mut Quota>,
    pub(crate) replica_ops: &'w mut ReplicaOps,
    pub(crate) context: &'w mut Context<'a>,
    pub(crate) stations: &'w mut Stations<'a>,
    pub(crate) meter: &'w mut Meter<'a>,
    pub(crate) effects: &'w mut Effects,
    pub(crate) operations: Operations<'w>,
}

impl ReplicaHandler<'_, '_> {
    /// Runs `step` on a replica op, then releases `hold`, the counted reference that kept the op
    /// alive.
    #[inline(always)]
    pub(crate) fn resume(&mut self, hold: Hold, step: impl FnOnce(&mut Self, ReplicaOpId)) {
        step(self, hold.id());
        self.release(hold);
    }

    /// Releases `hold`, and frees the replica op if no holds remain and the requester has its
    /// result.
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

    /// Schedules an event after `delay`. The event's `Hold` keeps the replica op alive.
    #[inline]
    fn schedule(&mut self, id: ReplicaOpId, delay: Duration, event: impl FnOnce(Hold) -> Event) {
        let priority = self.replica_ops[id].priority();
        self.context
            .schedule_after(delay, priority, event(self.replica_ops.hold(id)));
    }
}

/// The in-flight replica reads and writes across all namespaces.
#[derive(Default)]
pub(crate) struct ReplicaOps {
    /// The number of requests started, including computed reads. Wraps on overflow.
    request_count: u32,
    running: IdSlab<ReplicaOpId, RunningReplicaOp>,
    pub(crate) computed: ComputedReads,
    /// A scratch buffer, reused to avoid allocations.
    policy_effects: replication::Effects,
}

impl ReplicaOps {
    #[inline]
    pub(crate) fn group(&self, id: ReplicaOpId) -> GroupId {
        self[id].group
    }

    /// Returns whether any requester is still waiting for a result.
    ///
    /// Every requester must have its result by the end of the trial. The replica op itself may
    /// remain in flight if a replica is waiting for a write that never arrives.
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
