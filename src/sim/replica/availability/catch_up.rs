//! Catch-up: replicas that were down or unreachable request the writes that they have missed.
//!
//! A replica sends a request (`request_missed`), its source responds (`send_missed`), the replica's
//! servers store the writes in order (`receive_missed`), and it has caught up (`apply_missed`).
//! Meanwhile, new writes may have to wait (`hold_back`). Writes whose lag is not over follow in
//! further responses (`send_next_batch`).

use edgelag_base::{Duration, ReplicaIx, Time};
use edgelag_model::faults::LinkEnds;
use edgelag_model::replication::{Message, Participant, ReplicaOpKind};

use crate::context::Context;
use crate::event::MembershipChange;
use crate::group::ReplicaGroup;
use crate::group::membership::{CatchUpResponse, HeldBackWrite, MissedWrite};
use crate::group::terms::Term;
use crate::group::unapplied_writes::ReceivedWrite;
use crate::hold::Hold;
use crate::replica::ReplicaHandler;
use crate::trace::ReplicaChange;

/// Time between two requests for missed writes, while older writes are still on their way.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Round trips to open a connection for a log, before missed writes can be requested over it. After
/// a restart, replicas of Redis 7.0 and PostgreSQL 15 were measured to catch up after five round
/// trips in all (tools/validation).
const HANDSHAKE_ROUND_TRIPS: u64 = 4;

/// The state of the connection over which a replica requests missed writes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Connection {
    /// One of its ends has restarted, so it must be opened first.
    Closed,
    Open,
}

impl ReplicaGroup<'_> {
    /// Starts the catch-up of a replica that is up again, if the policy resends missed writes.
    pub(super) fn start_catch_up(&mut self, context: &mut Context, replica: ReplicaIx) {
        if !self.spec.policy.resends_missed() {
            return;
        }

        if self.leader_for_replica(replica) != Some(replica) && self.placement.count() > 1 {
            self.membership[replica].start_catch_up();
        }
        self.membership[replica].reconnect(context.now());

        if self.is_source(replica) || self.spec.policy.relays() {
            // It may have kept writes from the others, so they ask as well.
            for requester in self.placement.replicas() {
                self.request_missed(context, requester, Connection::Closed);
            }
        } else {
            self.request_missed(context, replica, Connection::Closed);
        }
        self.retry_stalled_catch_ups(context, replica);
    }

    /// Starts the catch-up of a replica that has entered a new term, unless it lacks nothing. One
    /// that is down catches up when it returns.
    pub(super) fn follow_new_leader(&mut self, context: &mut Context, replica: ReplicaIx) {
        let Some(leader) = self.leader_for_replica(replica) else {
            return;
        };

        let is_behind = self.membership[replica].is_catching_up()
            || !self.missing_from(replica, &[leader]).is_empty();
        if is_behind && self.membership[replica].is_up() {
            self.membership[replica].start_catch_up();
            self.request_missed(context, replica, Connection::Closed);
        }
    }

    /// Whether a replica answers requests for missed writes: the leader does; without one, all do.
    fn is_source(&self, replica: ReplicaIx) -> bool {
        self.leader_for_replica(replica)
            .is_none_or(|leader| leader == replica)
    }

    /// Repeats failed requests for missed writes, if a replica that has become available can answer
    /// them.
    fn retry_stalled_catch_ups(&mut self, context: &mut Context, recovered_replica: ReplicaIx) {
        if !self.is_source(recovered_replica) {
            return;
        }

        for replica in self.placement.replicas() {
            if self.membership[replica].is_catch_up_stalled() {
                self.request_missed(context, replica, Connection::Closed);
            }
        }
    }

    /// Lets replicas request the writes that they may have missed over links that have recovered,
    /// if the policy resends them.
    pub(super) fn request_missed_over(&mut self, context: &mut Context, links: &LinkEnds) {
        if !self.spec.has_faults || !self.spec.policy.resends_missed() {
            return;
        }

        for replica in self.placement.replicas() {
            if self.receives_over(replica, links) || self.membership[replica].is_catch_up_stalled()
            {
                self.membership[replica].reconnect(context.now());
                self.request_missed(context, replica, Connection::Open);
            }
        }
    }

    /// Sends a request for missed writes from a replica to its source, if it has one and can reach
    /// it.
    fn request_missed(
        &mut self,
        context: &mut Context,
        replica: ReplicaIx,
        connection: Connection,
    ) {
        let Some(source) = self.source_for(context, replica) else {
            return;
        };
        if source == replica || !self.membership[replica].is_up() {
            return;
        }
        let Ok(transit) = self.connection_delay(context, replica, source) else {
            return;
        };

        let mut delay = transit.delay;
        if connection == Connection::Closed && self.keeps_connections() {
            let round_trip = self.base_round_trip(context, replica, source);
            delay += Duration::from_nanos(HANDSHAKE_ROUND_TRIPS * round_trip.as_nanos());
        }
        self.membership[replica].missed_until = context.now();
        self.schedule_request(context, replica, delay);
    }

    /// Lets a replica's request for missed writes reach its source `delay` from now.
    fn schedule_request(&mut self, context: &mut Context, replica: ReplicaIx, delay: Duration) {
        self.membership[replica].open_request();
        self.schedule_change(context, delay, MembershipChange::RequestsMissed(replica));
    }

    /// Answers a replica's request for missed writes, which has reached its source.
    pub(super) fn send_missed(&mut self, context: &mut Context, replica: ReplicaIx) {
        if let Some(response) = self.catch_up_response(context, replica) {
            let delay = response.arrives_at.since(context.now());
            self.membership[replica].expect_response(response);
            self.schedule_change(context, delay, MembershipChange::ReceivesMissed(replica));
            self.schedule_next_batch(context, replica);
        } else {
            self.membership[replica].close_request();
        }
    }

    fn schedule_next_batch(&mut self, context: &mut Context, replica: ReplicaIx) {
        let status = &mut self.membership[replica];
        if let Some(due) = self.lagging.next_batch(replica, status.missed_until)
            && due < status.next_batch
        {
            status.next_batch = due;
            let delay = due.since(context.now());
            self.schedule_change(context, delay, MembershipChange::BatchDue(replica));
        }
    }

    /// Sends the missed writes whose lag has ended since the last response.
    pub(super) fn send_next_batch(&mut self, context: &mut Context, replica: ReplicaIx) {
        let status = &mut self.membership[replica];
        // An earlier batch has taken the place of this one.
        if status.next_batch != context.now() {
            return;
        }

        status.next_batch = Time::NEVER;
        status.open_request();
        self.send_missed(context, replica);
    }

    /// The response to a replica's request; `None` if no source can send one. Without a leader, it
    /// contains the writes of all replicas that the source can reach.
    fn catch_up_response(
        &mut self,
        context: &Context,
        replica: ReplicaIx,
    ) -> Option<CatchUpResponse> {
        let source = self.source_for(context, replica)?;
        if source == replica
            || !self.membership[source].is_up()
            || self.replica_term(source) != self.replica_term(replica)
        {
            return None;
        }
        let transit = self.connection_delay(context, source, replica).ok()?;

        let sources = match self.leader() {
            Some(_) => vec![source],
            None => self.reachable_replicas(context, source),
        };
        let now = context.now();
        let missed = self.writes_to_resend(replica, &sources, now);
        let writes = self
            .writes_to_replay(replica, &missed)
            .into_iter()
            .map(|write| context.trial.stratum_size(self.index, write.key));
        let transfer = self.spec.catch_up.transfer_time(writes.sum());

        let send_ends_at = now + (transit.held + transfer);
        let outage = context.first_outage(self.index, self.placement.at[source], send_ends_at);
        Some(CatchUpResponse {
            arrives_at: outage.unwrap_or(now + (transit.delay + transfer)),
            term: self.replica_term(source),
            missed: outage.is_none().then_some(missed),
        })
    }

    /// Whether a replica is a follower with a replay lag.
    fn has_replay_lag(&self, replica: ReplicaIx) -> bool {
        let lags = self.spec.policy.lags();
        self.leader() != Some(replica) && lags.is_some_and(|lags| lags.delays_replay(replica))
    }

    /// Lets a new write wait if its replica has not caught up and applies writes in order. Returns
    /// whether it waits.
    pub(crate) fn hold_back(
        &mut self,
        at: Participant,
        message: Message,
        hold: impl FnOnce() -> Hold,
    ) -> bool {
        let Participant::Replica(replica) = at else {
            return false;
        };

        let must_wait = self.spec.has_faults
            && matches!(message, Message::Store | Message::Apply)
            && self.spec.policy.orders_writes()
            && self.membership[replica].is_behind();
        if must_wait {
            self.membership.hold_back(HeldBackWrite {
                replica,
                replica_op: hold(),
                message,
            });
        }
        must_wait
    }
}

impl ReplicaHandler<'_, '_> {
    /// Hands the response to a replica's request for missed writes to its servers.
    pub(super) fn receive_missed(&mut self, replica: ReplicaIx) {
        let Some(mut response) =
            self.group.membership[replica].receive_response(self.context.now())
        else {
            return;
        };

        if let Some(missed) = &mut response.missed
            && self.group.membership[replica].is_up()
        {
            // Some have arrived by themselves meanwhile.
            let mut writes = self.group.writes_to_replay(replica, missed);
            for list in [&mut writes, missed] {
                list.retain(|write| !self.group.has_or_is_storing(write.at(replica)));
            }
            self.group.membership[replica].transfer.unstored +=
                self.submit_missed(replica, &writes, response.term);
        }

        self.group.membership[replica]
            .transfer
            .responses
            .push(response);
        self.apply_if_stored(replica);
    }

    /// A server has stored a missed write that was sent in this term.
    pub(crate) fn finish_missed_write(&mut self, write: ReceivedWrite, term: Term) {
        let replica = write.replica;
        if self.group.membership[replica].is_up() && term == self.group.replica_term(replica) {
            self.apply_or_queue(write);
        }
        self.end_missed_write(replica);
    }

    fn apply_or_queue(&mut self, write: ReceivedWrite) {
        if self.group.has_replay_lag(write.replica) {
            self.queue_for_replay(write, None);
        } else {
            self.apply_received(write);
        }
    }

    /// One of a replica's missed writes has left its server, stored or lost in a crash.
    pub(crate) fn end_missed_write(&mut self, replica: ReplicaIx) {
        let transfer = &mut self.group.membership[replica].transfer;
        transfer.unstored -= 1;
        if transfer.unstored == 0 {
            self.group.schedule_change(
                self.context,
                Duration::ZERO,
                MembershipChange::StoredMissed(replica),
            );
        }
    }

    pub(super) fn apply_if_stored(&mut self, replica: ReplicaIx) {
        let transfer = &mut self.group.membership[replica].transfer;
        if transfer.unstored == 0 {
            for response in std::mem::take(&mut transfer.responses) {
                self.apply_missed(replica, response);
            }
        }
    }

    /// Applies what is left of a response. A replica that is down again ignores it, and sends
    /// another request when it returns.
    fn apply_missed(&mut self, replica: ReplicaIx, response: CatchUpResponse) {
        self.group.membership[replica].close_request();
        if !self.group.membership[replica].is_up() {
            return;
        }
        let missed = match response.missed {
            Some(missed) if response.term == self.group.replica_term(replica) => missed,
            _ => {
                self.group
                    .request_missed(self.context, replica, Connection::Closed);
                return;
            }
        };

        let has_caught_up = !self.group.membership[replica].has_open_requests();
        for write in &missed {
            self.apply_or_queue(write.at(replica));
        }
        if has_caught_up {
            self.group.membership[replica].end_catch_up();
            self.record_change(replica, ReplicaChange::CaughtUp);
        }
        self.group.prefer_reachable_replicas(self.context);

        if self.may_miss_more(replica) {
            self.group
                .schedule_request(self.context, replica, POLL_INTERVAL);
        }
    }

    /// Whether a write that began before the return of a replica is still on its way to the others,
    /// so that no source could supply it yet. This is possible only if the coordinator of a write
    /// does not store it itself.
    fn may_miss_more(&self, replica: ReplicaIx) -> bool {
        if self.group.spec.policy.coordinator_stores() {
            return false;
        }

        let recovered_at = self.group.membership[replica].reconnected_at();
        self.replica_ops.running.iter().any(|(_, running)| {
            running.namespace == self.group.index
                && running.replica_op.kind == ReplicaOpKind::Write
                && running.replica_op.started_at < recovered_at
        })
    }

    /// Lets a replica apply writes that it has missed, all at this instant.
    pub(super) fn store_missed(&mut self, replica: ReplicaIx, missed: &[MissedWrite]) {
        for write in missed {
            self.apply_received(write.at(replica));
        }
    }

    /// Delivers the new writes that have waited for a replica which has now caught up, or is down
    /// again.
    pub(super) fn deliver_held_back(&mut self) {
        for write in self.group.membership.release_held_back() {
            // It has had its turn at a server already.
            self.deliver(
                write.replica_op.id(),
                Participant::Replica(write.replica),
                write.message,
            );
            self.release(write.replica_op);
        }
    }
}
