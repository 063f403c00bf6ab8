//! Models limited replica capacity: requests and messages queue for a server, and a full queue
//! sheds load.

use edgelag_base::{Duration, Failure, LocationIx, ReplicaIx};
use edgelag_model::cache::ReadResponse;
use edgelag_model::case::Namespace;
use edgelag_model::network::Leg;
use edgelag_model::replication::{Message, Participant, ReadPath, ReplicaOp, ReplicaOpKind};
use edgelag_model::retransmission::RETRANSMISSION_TIMEOUT;
use edgelag_model::station::{ServerRole, ServiceKind};

use super::ReplicaHandler;
use crate::event::Event;
use crate::event::hold::{Hold, ReplicaOpId};
use crate::event::priority;
use crate::faults::Transmission;
use crate::faults::connections::retransmit_limit;
use crate::group::being_stored::SleepingTimer;
use crate::group::membership::MissedWrite;
use crate::group::terms::Term;
use crate::group::unapplied_writes::ReceivedWrite;
use crate::request::message::Endpoints;
use crate::server::task::{Job, ReplicaJob, Submission, Task};
use crate::trial::sample::SampleWeightKey;
use crate::trial::streams::StreamLabel;

impl ReplicaHandler<'_, '_> {
    /// Handles a request arriving at its coordinator. The request queues for a server if the
    /// coordinator reads or writes locally.
    pub(crate) fn reach_coordinator(&mut self, id: ReplicaOpId) {
        let Some(task) = self.coordinator_task(id) else {
            self.coordinate(id);
            return;
        };

        match self.submit(
            id,
            self.replica_ops[id].replica_op.coordinator,
            task,
            ReplicaJob::Coordinate,
        ) {
            Submission::Accepted => {}
            Submission::Immediate => self.coordinate(id),
            Submission::Rejected => {
                self.reply(id, self.overloaded_response());
            }
        }
    }

    /// Returns the coordinator's local task, or `None` if the request needs no server.
    fn coordinator_task(&self, id: ReplicaOpId) -> Option<Task> {
        if !self.uses_stations(id) {
            return None;
        }

        let running = &self.replica_ops[id];
        let needs_server = self.group.spec.policy.coordinator_stores()
            && self
                .group
                .is_up(Participant::Coordinator, running.replica_op.coordinator)
            && self.group.forwarded_route(&running.replica_op).is_none();
        if !needs_server {
            return None;
        }

        let work = match running.replica_op.kind {
            ReplicaOpKind::Read => ServiceKind::ReplicaRead,
            ReplicaOpKind::Write => ServiceKind::ReplicaWrite,
        };
        Some(Task {
            work,
            rng_stream: StreamLabel::Service.stream(running.rng_stream),
            priority: running.priority(),
            weight_key: running.request().weight_key(),
        })
    }

    /// Handles a message arriving at `node`. The message queues for a server if it triggers a read
    /// or write at a replica.
    #[inline(always)]
    pub(crate) fn reach_participant(
        &mut self,
        id: ReplicaOpId,
        node: Participant,
        message: Message,
    ) {
        if self.uses_stations(id)
            && let Participant::Replica(replica) = node
            && let Some(task) = self.replica_task(id, replica, message)
        {
            self.submit_message(id, replica, message, task);
        } else {
            self.deliver(id, node, message);
        }
    }

    fn submit_message(
        &mut self,
        id: ReplicaOpId,
        replica: ReplicaIx,
        message: Message,
        task: Task,
    ) {
        let node = Participant::Replica(replica);
        let write = self.repeatable_write(id, node, message);
        if message == Message::Spread
            && write.is_some_and(|write| self.group.has_or_is_storing(write))
        {
            return;
        }

        let location = self.group.placement.at[replica];
        let station = self
            .group
            .spec
            .station(ServerRole::Replicas, task.work, location);
        // Preserve log order by queuing new entries behind the replica's catch-up backlog.
        let is_behind_backlog = |station| {
            write.is_some()
                && self.group.spec.policy.orders_writes()
                && self.group.leader_for_replica(replica) != Some(replica)
                && self
                    .stations
                    .has_background_work(station, task.weight_key.key)
        };
        if let Some(station) = station
            && (message == Message::Hint || is_behind_backlog(station))
        {
            let job = ReplicaJob::Deliver(self.replica_ops.hold(id), node, message);
            self.enter_server(write);
            self.stations.submit_in_background(
                self.context,
                station,
                task,
                Job::Replica(self.group.id, job),
            );
            return;
        }

        match self.submit(id, location, task, |hold| {
            ReplicaJob::Deliver(hold, node, message)
        }) {
            Submission::Accepted => self.enter_server(write),
            Submission::Immediate => self.deliver(id, node, message),
            Submission::Rejected => self.shed_message(id, replica, message),
        }
    }

    /// Returns the write carried by `message` if gossip, a hint, or a catch-up could deliver a
    /// duplicate.
    #[inline]
    fn repeatable_write(
        &self,
        id: ReplicaOpId,
        node: Participant,
        message: Message,
    ) -> Option<ReceivedWrite> {
        let Participant::Replica(replica) = node else {
            return None;
        };

        let is_write = matches!(
            message,
            Message::Store | Message::Relay | Message::Hint | Message::Spread
        ) && self.replica_ops[id].replica_op.kind == ReplicaOpKind::Write;
        let spec = self.group.spec;
        let may_repeat = spec.has_faults
            || spec.policy.has_anti_entropy()
            || spec.policy.max_hint_delay() > Duration::ZERO;
        (is_write && may_repeat).then(|| self.write_at(id, replica))
    }

    fn enter_server(&mut self, write: Option<ReceivedWrite>) {
        if let Some(write) = write {
            self.group.being_stored.insert(write);
        }
    }

    fn leave_server(&mut self, id: ReplicaOpId, node: Participant, message: Message) {
        let Some(write) = self.repeatable_write(id, node, message) else {
            return;
        };

        for SleepingTimer { hold, at, timer } in self.group.being_stored.remove(write) {
            let event = Event::AtMember(hold, at, Message::Timer(timer));
            self.context
                .schedule_after(Duration::ZERO, priority::WRITE, event);
        }
    }

    /// Returns the task that `message` creates at `replica`, or `None` if it needs no server.
    fn replica_task(&self, id: ReplicaOpId, replica: ReplicaIx, message: Message) -> Option<Task> {
        let work = match message {
            Message::Store
            | Message::Relay
            | Message::Hint
            | Message::Spread
            | Message::Repair(_)
            | Message::Revive(_) => ServiceKind::ReplicaWrite,
            Message::Read => ServiceKind::ReplicaRead,
            Message::Stored { .. }
            | Message::Apply
            | Message::ReadIndex
            | Message::ReadIndexReply(_)
            | Message::ConfirmLeader
            | Message::LeaderConfirmed
            | Message::Pull { .. }
            | Message::CaughtUp
            | Message::Timer(_)
            | Message::ReadReply { .. } => return None,
        };

        let running = &self.replica_ops[id];
        let node = Participant::Replica(replica);
        if !self.group.is_up(node, running.replica_op.coordinator) {
            return None;
        }

        let rng_stream = StreamLabel::Service
            .nth(running.rng_stream, replica.0)
            .substream(work as u64);
        Some(Task {
            work,
            rng_stream,
            priority: running.priority(),
            weight_key: running.request().weight_key(),
        })
    }

    /// Sheds a message because the replica's queue is full.
    ///
    /// The message is dropped as if the replica were down, with two exceptions: a `Store` is
    /// retransmitted if the policy resends writes and the coordinator hasn't lost its disk, and
    /// single-replica reads get an explicit rejection.
    fn shed_message(&mut self, id: ReplicaOpId, replica: ReplicaIx, message: Message) {
        let node = Participant::Replica(replica);
        let running = &mut self.replica_ops[id];
        let spec = self.group.spec;
        let kind = running.replica_op.kind;

        if message == Message::Store && spec.policy.resends_writes() {
            // Exponential backoff: wait as long as the op has already been running, which doubles
            // its age on each retry. `RETRANSMISSION_TIMEOUT` is the minimum wait.
            let now = self.context.now();
            let ReplicaOp {
                started_at,
                coordinator,
                ..
            } = running.replica_op;
            let due_at = now + now.since(started_at).max(RETRANSMISSION_TIMEOUT);

            if !self
                .group
                .membership
                .has_lost_disk_since(coordinator, started_at)
                && let Some(retry_at) =
                    self.group
                        .durable_departure_time(self.context, coordinator, due_at)
            {
                let event = Event::AtMember(running.holds.acquire(id), node, message);
                self.context.schedule_at(retry_at, priority::WRITE, event);
                return;
            }
        }

        running.replica_op.record_delivered(node, message);
        if kind == ReplicaOpKind::Read
            && !running.has_result
            && queries_single_replica(spec, &running.replica_op)
        {
            self.reject_read(id, replica);
        }
    }

    /// Sends an overload error from `replica` back to the requester via the coordinator.
    fn reject_read(&mut self, id: ReplicaOpId, replica: ReplicaIx) {
        self.replica_ops[id].response = Some(self.overloaded_response());

        let running = &self.replica_ops[id];
        let tag = running.message_tag();
        let coordinator = running.replica_op.coordinator;
        let trial = self.context.trial;

        let to_coordinator = Endpoints::new(self.group.placement.at[replica], coordinator);
        let mut delay = trial.delay_from_replica(
            self.group.spec,
            Leg::ReadResponse,
            replica,
            coordinator,
            tag.rng_stream,
        );
        if let Some(faults) = &self.context.faults {
            let transmission = Transmission {
                from: to_coordinator.from,
                to: coordinator,
                at: self.context.now(),
                delay,
                rng_stream: StreamLabel::Service.nth(tag.rng_stream, replica.0),
                retransmit_limit: retransmit_limit(self.group.spec),
            };
            let Ok(extra_delay) = faults.extra_delay(transmission) else {
                self.context.record_lost(tag, to_coordinator);
                return;
            };
            delay += extra_delay;
        }

        let to_requester = Endpoints::new(coordinator, running.from);
        let rng_stream = trial
            .response_label(
                StreamLabel::CoordinatorDown,
                Leg::Response,
                coordinator,
                running.from,
            )
            .stream(tag.rng_stream);
        let send_result =
            self.context
                .message_delay(tag.namespace, Leg::Response, to_requester, rng_stream);
        let Ok(last_hop) = send_result else {
            self.context.record_lost(tag, to_requester);
            return;
        };
        delay += last_hop.unwrap_or_default();

        self.schedule(id, delay, Event::AtRequester);
    }

    /// Returns whether a replica op can consume server and link capacity. Probes never do.
    #[inline]
    pub(super) fn uses_stations(&self, id: ReplicaOpId) -> bool {
        self.stations.is_enabled() && !self.replica_ops[id].is_probe
    }

    fn submit(
        &mut self,
        id: ReplicaOpId,
        location: LocationIx,
        task: Task,
        job: impl FnOnce(Hold) -> ReplicaJob,
    ) -> Submission {
        let station = self
            .group
            .spec
            .station(ServerRole::Replicas, task.work, location);
        self.stations.submit(self.context, station, task, || {
            Job::Replica(self.group.id, job(self.replica_ops.hold(id)))
        })
    }

    /// Queues catch-up writes sent in `term` as background work for the replica's idle servers.
    /// Returns the number queued, which is 0 if the replica's write capacity isn't modeled.
    pub(crate) fn submit_missed(
        &mut self,
        replica: ReplicaIx,
        writes: &[MissedWrite],
        term: Term,
    ) -> usize {
        let work = ServiceKind::ReplicaWrite;
        let location = self.group.placement.at[replica];
        let Some(station) = self
            .group
            .spec
            .station(ServerRole::Replicas, work, location)
        else {
            return 0;
        };

        let namespace = self.group.id.namespace;
        let stream = self
            .group
            .stream
            .named("catch-up")
            .substream(self.context.trial.streams.location(location))
            .substream(self.context.now().label());
        for (index, write) in (0..).zip(writes) {
            let task = Task {
                work,
                rng_stream: stream.substream(index),
                priority: priority::WRITE,
                weight_key: SampleWeightKey {
                    namespace,
                    key: write.key,
                    thinning: 1,
                },
            };
            let job = Job::Replica(
                self.group.id,
                ReplicaJob::StoreMissed(write.at(replica), term),
            );
            self.stations
                .submit_in_background(self.context, station, task, job);
        }
        writes.len()
    }

    /// Resumes processing once a server has completed `job`.
    pub(crate) fn finish_job(&mut self, job: ReplicaJob) {
        match job {
            ReplicaJob::StoreMissed(write, term) => self.finish_missed_write(write, term),
            ReplicaJob::Coordinate(hold) => self.resume(hold, Self::coordinate),
            ReplicaJob::Deliver(hold, node, message) => {
                self.leave_server(hold.id(), node, message);
                self.deliver(hold.id(), node, message);
                self.release(hold);
            }
        }
    }

    /// Aborts a job whose server went down, without notifying the sender.
    pub(crate) fn abort_job(&mut self, job: ReplicaJob) {
        match job {
            ReplicaJob::StoreMissed(write, _) => self.end_missed_write(write.replica),
            ReplicaJob::Coordinate(hold) => self.release(hold),
            ReplicaJob::Deliver(hold, node, message) => {
                self.leave_server(hold.id(), node, message);
                self.replica_ops[hold.id()]
                    .replica_op
                    .record_delivered(node, message);
                self.release(hold);
            }
        }
    }

    /// Builds the response for a request rejected by a full queue.
    fn overloaded_response(&self) -> ReadResponse {
        ReadResponse::failed(Failure::Overloaded, self.context.now())
    }
}

/// Returns whether a read queries exactly one replica by message, as opposed to reading locally or
/// fanning out.
fn queries_single_replica(spec: &Namespace, replica_op: &ReplicaOp) -> bool {
    let mut replica_count = 0;
    spec.policy
        .current_route(replica_op, &spec.placement)
        .for_each_queried(|_| replica_count += 1);
    spec.policy.read_path() == ReadPath::Collected && replica_count == 1
}
