//! Recovers the writes that a replica missed while it was down or partitioned.
//!
//! 1. The replica sends a catch-up request (`request_missed`).
//! 2. A source replica responds with the missed writes (`send_missed`).
//! 3. The replica's servers store them in order, as they arrive (`receive_missed`).
//! 4. The replica finishes catching up (`apply_missed`).
//!
//! New writes may be buffered in the meantime (`hold_back`). Writes still subject to replication
//! lag follow in later batches (`send_next_batch`).

use rustc_hash::FxHashSet;

use edgelag_base::{Duration, ReplicaIx, Time};
use edgelag_model::faults::LinkEnds;
use edgelag_model::replication::{Message, Participant, ReplicaOpKind};

use crate::context::Context;
use crate::event::MembershipChange;
use crate::event::hold::Hold;
use crate::group::ReplicaGroup;
use crate::group::membership::{CatchUpResponse, HeldBackWrite, MissedWrite, TransferProgress};
use crate::group::terms::Term;
use crate::group::unapplied_writes::ReceivedWrite;
use crate::replica::ReplicaHandler;
use crate::trace::ReplicaChange;

/// How often a recovered replica repeats its catch-up request while writes that started before its
/// recovery are still in flight.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Handshake round trips needed to open a log replication connection. Restarted Redis 7.0 and
/// PostgreSQL 15 replicas took five round trips to catch up, including the request itself (measured
/// in `tools/validation`).
const HANDSHAKE_ROUND_TRIPS: u64 = 4;

/// A transfer arrives in at most this many parts, which delays a write by at most 2% of it and is
/// much cheaper to simulate than a message per write.
const MAX_PARTS: u64 = 50;

/// Transfers aren't split into parts shorter than this.
const MIN_PART: Duration = Duration::from_millis(10);

/// Connection state between a replica and its catch-up source.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Connection {
    /// An endpoint restarted, so the replica must reconnect first.
    Closed,
    Open,
}

impl ReplicaGroup<'_> {
    /// Starts catch-up on a restarted replica, if the policy resends missed writes.
    pub(super) fn start_catch_up(&mut self, context: &mut Context, replica: ReplicaIx) {
        if !self.spec.policy.resends_missed() {
            return;
        }

        self.membership.leadership.has_handed_off = false;
        if self.leader_for_replica(replica) != Some(replica) && self.placement.count() > 1 {
            self.membership[replica].start_catch_up();
        }
        self.membership[replica].reconnect(context.now());

        if self.is_source(replica) || self.spec.policy.relays() {
            // This replica may have writes that it never forwarded, so its peers catch up too.
            for requester in self.placement.replicas() {
                self.request_missed(context, requester, Connection::Closed);
            }
        } else {
            self.request_missed(context, replica, Connection::Closed);
        }
        self.retry_stalled_catch_ups(context, replica);
    }

    /// Starts catch-up if `replica` is behind after entering a new term. A replica that is down
    /// catches up on restart instead.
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

    /// Returns `true` if `replica` serves catch-up requests. Only a leader does, unless the policy
    /// is leaderless.
    fn is_source(&self, replica: ReplicaIx) -> bool {
        self.leader_for_replica(replica)
            .is_none_or(|leader| leader == replica)
    }

    /// Retries stalled catch-ups if `recovered_replica` can serve them.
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

    /// Requests any writes that replicas missed while `links` were failing, if the policy resends
    /// them.
    pub(super) fn request_missed_over(&mut self, context: &mut Context, links: &LinkEnds) {
        if !self.resends_missed() {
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

    /// Returns whether a running replica has yet to get the writes that it missed. After a link
    /// failure, it can't even ask for them until its connection resumes.
    pub(crate) fn is_recovering(&self, context: &Context) -> bool {
        if self.membership.leadership.has_handed_off {
            return false;
        }
        if self.membership.is_any_recovering() {
            return true;
        }
        let Some(faults) = &context.faults else {
            return false;
        };
        if !self.resends_missed() || !self.keeps_connections() {
            return false;
        }

        let can_request = |&replica: &ReplicaIx| self.other_source(context, replica).is_some();
        faults.stalled_links(context.now()).any(|links| {
            let mut requesters = self.placement.replicas().filter(can_request);
            requesters.any(|replica| self.receives_over(replica, links))
        })
    }

    fn resends_missed(&self) -> bool {
        self.spec.has_faults && self.spec.policy.resends_missed()
    }

    /// Returns the replica that `replica` would catch up from. Returns `None` if `replica` is down, is
    /// its own source, or has none.
    fn other_source(&self, context: &Context, replica: ReplicaIx) -> Option<ReplicaIx> {
        let source = self.source_for(context, replica)?;
        (source != replica && self.membership[replica].is_up()).then_some(source)
    }

    /// Makes every follower catch up if the fan-out tree has changed shape.
    ///
    /// A follower can get a new parent that has already relayed a write, while its old parent has
    /// yet to receive that write. Neither of them would then send it.
    pub(crate) fn repair_reshaped_tree(&mut self, context: &mut Context) {
        let order = self.spec.policy.tree_order(&self.placement);
        if order == self.tree_order {
            return;
        }

        self.tree_order = order.to_vec();
        for replica in self.placement.replicas() {
            self.request_missed(context, replica, Connection::Open);
        }
    }

    /// Sends a catch-up request from `replica` to its source. Does nothing if `replica` is down, is
    /// its own source, or can't reach a source.
    fn request_missed(
        &mut self,
        context: &mut Context,
        replica: ReplicaIx,
        connection: Connection,
    ) {
        let Some(source) = self.other_source(context, replica) else {
            return;
        };
        let Ok(transit) = self.connection_delay(context, replica, source) else {
            return;
        };

        let mut delay = transit.delay;
        if connection == Connection::Closed && self.keeps_connections() {
            let round_trip = self.base_round_trip(context, replica, source);
            delay += Duration::from_nanos(HANDSHAKE_ROUND_TRIPS * round_trip.as_nanos());
        }
        self.membership[replica].await_missed(context.now());
        self.schedule_request(context, replica, delay);
    }

    /// Schedules `replica`'s catch-up request to arrive at the source after `delay`.
    fn schedule_request(&mut self, context: &mut Context, replica: ReplicaIx, delay: Duration) {
        self.membership[replica].open_request();
        self.schedule_change(context, delay, MembershipChange::RequestsMissed(replica));
    }

    /// Handles `replica`'s catch-up request at the source.
    pub(super) fn send_missed(&mut self, context: &mut Context, replica: ReplicaIx) {
        let Some(responses) = self.catch_up_responses(context, replica) else {
            self.membership[replica].close_request();
            return;
        };

        for response in responses {
            let delay = response.arrives_at.since(context.now());
            self.membership[replica].expect_response(response);
            self.schedule_change(context, delay, MembershipChange::ReceivesMissed(replica));
        }
        self.schedule_next_batch(context, replica);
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

    /// Sends the missed writes whose replication lag has elapsed since the previous response.
    pub(super) fn send_next_batch(&mut self, context: &mut Context, replica: ReplicaIx) {
        let status = &mut self.membership[replica];
        // Ignore this timer if the next batch has since been rescheduled.
        if status.next_batch != context.now() {
            return;
        }

        status.next_batch = Time::NEVER;
        status.open_request();
        self.send_missed(context, replica);
    }

    /// Builds the messages that catch `replica` up, or returns `None` if no source can respond.
    /// Under a leaderless policy, they include writes from every replica the source can reach.
    fn catch_up_responses(
        &mut self,
        context: &Context,
        replica: ReplicaIx,
    ) -> Option<Vec<CatchUpResponse>> {
        let source = self.source_for(context, replica)?;
        if source == replica
            || !self.membership[source].is_up()
            || !self.membership[replica].is_up()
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
        let writes = self.writes_to_replay(replica, &missed);
        let sent_after = self.transfer_times(context, &writes);
        let transfer = sent_after.last().copied().unwrap_or_default();

        let starts_at = now + transit.held;
        let interruption = self.first_interruption(context, source, replica, starts_at + transfer);
        let response = |sent_after: Duration, missed, progress| CatchUpResponse {
            arrives_at: now + (transit.delay + sent_after),
            term: self.replica_term(source),
            missed,
            progress,
        };

        let sending_time = interruption.map_or(transfer, |at| at.since(starts_at));
        let part_length = MIN_PART.max(Duration::from_nanos(transfer.as_nanos() / MAX_PARTS));
        let mut responses = Vec::new();
        let (mut part_start, mut part_due) = (0, part_length);
        for (index, &after) in sent_after.iter().enumerate() {
            if (part_due..sending_time).contains(&after) {
                let part = newest_of_each_key(&writes[part_start..=index]);
                responses.push(response(after, part, TransferProgress::Partial));
                (part_start, part_due) = (index + 1, after + part_length);
            }
        }

        responses.push(match interruption {
            None => response(transfer, missed, TransferProgress::Complete),
            Some(arrives_at) => CatchUpResponse {
                arrives_at,
                ..response(transfer, Vec::new(), TransferProgress::Interrupted)
            },
        });
        Some(responses)
    }

    /// Returns when either replica or the link between them next fails, if that is by `sent_at`.
    fn first_interruption(
        &self,
        context: &Context,
        source: ReplicaIx,
        replica: ReplicaIx,
        sent_at: Time,
    ) -> Option<Time> {
        let ends = [source, replica].map(|end| self.placement.at[end]);
        let outages = ends.map(|at| context.first_outage(self.id, at, sent_at));

        let faults = context.faults.as_ref()?;
        let cut = faults.next_cut(context.now(), ends);
        let cut = cut.filter(|&at| at < sent_at);
        outages.into_iter().chain([cut]).flatten().min()
    }

    /// Returns how far into a transfer of `writes` each of them has been sent.
    fn transfer_times(&self, context: &Context, writes: &[MissedWrite]) -> Vec<Duration> {
        // The groups of a replica share its transfer rate.
        let share = self.spec.groups.key_fraction(self.id.group);

        let mut sent = 0;
        let times = writes.iter().map(|write| {
            sent += context.trial.stratum_size(self.id.namespace, write.key);
            self.spec
                .catch_up
                .transfer_time((sent as f64 / share) as u64)
        });
        times.collect()
    }

    /// Returns `true` if `replica` is a follower with a delay between storing a write and applying
    /// it.
    fn has_replay_lag(&self, replica: ReplicaIx) -> bool {
        let lags = self.spec.policy.lags();
        self.leader() != Some(replica) && lags.is_some_and(|lags| lags.delays_replay(replica))
    }

    /// Buffers a new write if the replica is still catching up and must apply writes in order.
    /// Returns `true` if the write was buffered.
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

/// Keeps the last of each key's `writes`, in order.
fn newest_of_each_key(writes: &[MissedWrite]) -> Vec<MissedWrite> {
    let mut keys = FxHashSet::default();
    let newest_first = writes.iter().rev().filter(|write| keys.insert(write.key));
    let mut newest: Vec<_> = newest_first.copied().collect();
    newest.reverse();
    newest
}

impl ReplicaHandler<'_, '_> {
    /// Receives a catch-up response and submits its writes to the replica's servers.
    pub(super) fn receive_missed(&mut self, replica: ReplicaIx) {
        let Some(mut response) =
            self.group.membership[replica].receive_response(self.context.now())
        else {
            return;
        };

        if self.group.membership[replica].is_up() {
            // Skip writes that have since arrived through normal replication.
            let mut writes = self.group.writes_to_replay(replica, &response.missed);
            for list in [&mut writes, &mut response.missed] {
                list.retain(|write| !self.group.has_or_is_storing(write.at(replica)));
            }
            self.group.membership[replica].transfer.unstored +=
                self.submit_missed(replica, &writes, response.term);
        }

        self.group.membership[replica].transfer.push(response);
        self.apply_if_stored(replica);
    }

    /// Applies a catch-up write (or queues it for replay) once a server has stored it. `term` is
    /// the term the write was sent in. Drops the write if the replica is down or is now in a
    /// different term.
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

    /// Marks one catch-up write as no longer pending, whether it was stored or lost in a crash.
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
        for response in self.group.membership[replica].transfer.take_stored() {
            self.apply_missed(replica, &response);
        }
    }

    /// Applies the remaining writes in a catch-up response. If the replica is down again, it
    /// discards the response and retries on restart.
    fn apply_missed(&mut self, replica: ReplicaIx, response: &CatchUpResponse) {
        let is_last = response.progress != TransferProgress::Partial;
        if is_last {
            self.group.membership[replica].close_request();
        }
        if !self.group.membership[replica].is_up() {
            return;
        }
        if response.progress == TransferProgress::Interrupted
            || response.term != self.group.replica_term(replica)
        {
            if is_last {
                self.group
                    .request_missed(self.context, replica, Connection::Closed);
            }
            return;
        }

        let has_caught_up = !self.group.membership[replica].has_open_requests();
        for write in &response.missed {
            self.apply_or_queue(write.at(replica));
        }
        if !is_last {
            return;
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

    /// Returns `true` if a write that started before `replica` recovered is still in flight, so the
    /// sources may not have it yet. This can only happen when coordinators don't store writes
    /// locally.
    fn may_miss_more(&self, replica: ReplicaIx) -> bool {
        if self.group.spec.policy.coordinator_stores() {
            return false;
        }

        let recovered_at = self.group.membership[replica].reconnected_at();
        self.replica_ops.running.iter().any(|(_, running)| {
            running.group == self.group.id
                && running.replica_op.kind == ReplicaOpKind::Write
                && running.replica_op.started_at < recovered_at
        })
    }

    /// Applies the `missed` writes to `replica` instantly.
    pub(super) fn store_missed(&mut self, replica: ReplicaIx, missed: &[MissedWrite]) {
        for write in missed {
            self.apply_received(write.at(replica));
        }
    }

    /// Flushes the writes buffered for replicas that have since caught up or gone down again.
    pub(super) fn deliver_held_back(&mut self) {
        for write in self.group.membership.release_held_back() {
            // A server already processed this write, so don't queue it again.
            self.deliver(
                write.replica_op.id(),
                Participant::Replica(write.replica),
                write.message,
            );
            self.release(write.replica_op);
        }
    }
}
