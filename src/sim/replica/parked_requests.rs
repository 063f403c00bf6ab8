//! Requests whose coordinator is down.

use edgelag_base::{Failure, LocationIx};
use edgelag_model::replication::Participant;

use super::ReplicaHandler;
use crate::event::Requester;
use crate::hold::ReplicaOpId;

impl ReplicaHandler<'_, '_> {
    /// Parks a request whose coordinator is down, or is a leader whose lease has expired or that is
    /// handing off. Returns whether it did.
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

    /// Sends all parked requests to their current coordinators.
    pub(super) fn resend_parked(&mut self) {
        // Some arrive at once, and must find the log at its present leader.
        self.update_log();

        for hold in self.group.membership.take_parked() {
            let running = &self.replica_ops[hold.id()];
            if !running.has_result {
                // On its way to the same dead node, it would miss a failover.
                let coordinator = self.group.retry_route(&running.replica_op).coordinator();
                if coordinator == running.replica_op.coordinator
                    && !self.group.is_up(Participant::Coordinator, coordinator)
                {
                    self.group.membership.park(hold);
                    continue;
                }
                self.send_to_coordinator(hold.id());
            }
            self.release(hold);
        }
    }

    /// Fails all operations that wait at a site for a response of the replicas.
    pub(crate) fn fail_waiting(&mut self, location: LocationIx) {
        let mut holds = Vec::new();
        for (id, running) in self.replica_ops.running.iter_mut() {
            if running.namespace != self.group.index || running.from != location {
                continue;
            }

            // A read that waited for a fetch has failed with its cache.
            running.token_holder = None;
            if matches!(
                running.requester,
                Requester::Read(_) | Requester::Write(_) | Requester::Probe(_)
            ) {
                holds.push(running.holds.acquire(id));
            }
        }

        // Ids depend on the execution. The order decides which operations may still retry within
        // their budget.
        holds.sort_by_key(|hold| self.replica_ops[hold.id()].rng_stream.bits());
        for hold in holds {
            self.fail(hold.id(), Failure::Unavailable);
            self.release(hold);
        }
    }
}
