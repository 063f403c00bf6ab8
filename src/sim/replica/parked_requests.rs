//! Parks requests while their coordinator is unavailable, and resends them later.

use edgelag_base::{Failure, LocationIx};
use edgelag_model::replication::Participant;

use super::ReplicaHandler;
use crate::event::Requester;
use crate::event::hold::ReplicaOpId;

impl ReplicaHandler<'_, '_> {
    /// Parks a request if its coordinator is down, has an expired lease, or is handing off
    /// leadership. Returns `true` if it was parked.
    #[inline]
    pub(super) fn park_if_unavailable(&mut self, id: ReplicaOpId) -> bool {
        let running = &mut self.replica_ops[id];
        if self
            .group
            .is_up(Participant::Coordinator, running.replica_op.coordinator)
            && !self
                .group
                .lease_expired(&running.replica_op, self.context.now())
            && (running.is_accepted || !self.group.awaits_handoff(&running.replica_op))
        {
            return false;
        }

        self.group.membership.park(running.holds.acquire(id));
        true
    }

    /// Resends parked requests to their current coordinators, dropping any that already have a
    /// result.
    pub(super) fn resend_parked(&mut self) {
        // Local requests arrive synchronously, so first update the replication log with the current
        // leader.
        self.update_log();

        for hold in self.group.membership.take_parked() {
            let running = &self.replica_ops[hold.id()];
            if !running.has_result {
                // Keep the request parked if it would go to the same dead node. A failover resends
                // only parked requests, so it would miss any that were in transit.
                let coordinator = self.group.retry_route(&running.replica_op).coordinator();
                if coordinator == running.replica_op.coordinator
                    && !self.group.is_up(Participant::Coordinator, coordinator)
                {
                    self.group.membership.park(hold);
                    continue;
                }
                self.stations
                    .expect_burst(self.group.id.namespace, self.context.now());
                self.send_to_coordinator(hold.id());
            }
            self.release(hold);
        }
    }

    /// Fails every operation at `location` that is waiting for a response from this replica group.
    pub(crate) fn fail_waiting(&mut self, location: LocationIx) {
        let mut holds = Vec::new();
        for (id, running) in self.replica_ops.running.iter_mut() {
            if running.group != self.group.id || running.from != location {
                continue;
            }

            // Unlink the client operation even if this request is a cache fetch. The client read
            // waiting on the fetch already failed when the cache went down.
            running.token_holder = None;
            if matches!(
                running.requester,
                Requester::Read(_) | Requester::Write(_) | Requester::Probe(_)
            ) {
                holds.push(running.holds.acquire(id));
            }
        }

        // Failure order determines which operations get the remaining retry budget. Sort by RNG
        // stream, since IDs vary with the execution mode.
        holds.sort_by_key(|hold| self.replica_ops[hold.id()].rng_stream.bits());
        for hold in holds {
            self.fail(hold.id(), Failure::Unavailable);
            self.release(hold);
        }
    }
}
