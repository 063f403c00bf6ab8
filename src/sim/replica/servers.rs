//! Requests and messages that need a server at the replica that they reach.

use edgelag_base::{Failure, LocationIx, ReplicaIx};
use edgelag_model::cache::ReadResponse;
use edgelag_model::case::Namespace;
use edgelag_model::network::Leg;
use edgelag_model::replication::{Message, Participant, ReadPath, ReplicaOp, ReplicaOpKind};
use edgelag_model::retransmission::RETRANSMISSION_TIMEOUT;
use edgelag_model::station::{ServerRole, ServiceKind};

use super::ReplicaHandler;
use crate::event::Event;
use crate::faults::Transmission;
use crate::faults::connections::retransmit_limit;
use crate::group::membership::MissedWrite;
use crate::group::terms::Term;
use crate::group::unapplied_writes::ReceivedWrite;
use crate::hold::{Hold, ReplicaOpId};
use crate::message::Endpoints;
use crate::priority;
use crate::server::task::{Job, ReplicaJob, Submission, Task};
use crate::trial::sample::SampleWeightKey;
use crate::trial::streams::StreamLabel;

impl ReplicaHandler<'_, '_> {
    /// A request reaches its coordinator. This takes service time if the coordinator reads or
    /// stores locally.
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

    /// The coordinator's own work; `None` if it needs no server.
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

    /// A message reaches a member of an exchange. This takes service time if a replica reads or
    /// stores.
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

        // The entries of a log don't overtake those that the replica has missed.
        let location = self.group.placement.at[replica];
        if let Some(write) = write
            && self.group.spec.policy.orders_writes()
            && self.group.leader_for_replica(replica) != Some(replica)
            && let Some(station) =
                self.group
                    .spec
                    .station(ServerRole::Replicas, task.work, location)
            && self
                .stations
                .has_background_work(station, task.weight_key.key)
        {
            let job = ReplicaJob::Deliver(self.replica_ops.hold(id), node, message);
            self.group.being_stored.insert(write);
            self.stations.submit_in_background(
                self.context,
                station,
                task,
                Job::Replica(self.group.index, job),
            );
            return;
        }

        match self.submit(id, location, task, |hold| {
            ReplicaJob::Deliver(hold, node, message)
        }) {
            Submission::Accepted => self.group.being_stored.extend(write),
            Submission::Immediate => self.deliver(id, node, message),
            Submission::Rejected => self.shed_message(id, replica, message),
        }
    }

    /// The write in a message, if gossip or a catch-up may offer it to the receiver a second time.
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

        let is_write = matches!(message, Message::Store | Message::Relay | Message::Spread)
            && self.replica_ops[id].replica_op.kind == ReplicaOpKind::Write;
        let may_repeat = self.group.spec.has_faults || self.group.spec.policy.has_anti_entropy();
        (is_write && may_repeat).then(|| self.write_at(id, replica))
    }

    fn leave_server(&mut self, id: ReplicaOpId, node: Participant, message: Message) {
        if let Some(write) = self.repeatable_write(id, node, message) {
            self.group.being_stored.remove(&write);
        }
    }

    /// The work that a message causes at a replica; `None` if it needs no server.
    fn replica_task(&self, id: ReplicaOpId, replica: ReplicaIx, message: Message) -> Option<Task> {
        let work = match message {
            Message::Store
            | Message::Relay
            | Message::Spread
            | Message::Repair(_)
            | Message::Revive(_) => ServiceKind::ReplicaWrite,
            Message::Read | Message::ReadIndex => ServiceKind::ReplicaRead,
            Message::Stored { .. }
            | Message::Apply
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

    /// The queue of a replica is full. The replica ignores the message, as if it were down, with
    /// two exceptions: writes to followers are sent again later, and a read that asks no other
    /// replica receives a rejection.
    fn shed_message(&mut self, id: ReplicaOpId, replica: ReplicaIx, message: Message) {
        let node = Participant::Replica(replica);
        let running = &mut self.replica_ops[id];
        let spec = self.group.spec;
        let kind = running.replica_op.kind;

        if message == Message::Store && spec.policy.resends_writes() {
            // Waiting as long as the exchange has lasted doubles the timeout each time.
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

    /// Sends the rejection of a read from a replica through the coordinator to the requester.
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

    /// Whether an exchange may put load on servers and links.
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
            Job::Replica(self.group.index, job(self.replica_ops.hold(id)))
        })
    }

    /// Lets the idle servers of a replica store missed writes, which were sent in `term`. Returns how
    /// many of them take time.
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

        let namespace = self.group.index;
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
            let job = Job::Replica(namespace, ReplicaJob::StoreMissed(write.at(replica), term));
            self.stations
                .submit_in_background(self.context, station, task, job);
        }
        writes.len()
    }

    /// Continues after a server has done its part.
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

    /// Drops a job whose server went down. The sender gets no response.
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

    /// The response to a request that finds the queue full.
    fn overloaded_response(&self) -> ReadResponse {
        ReadResponse::failed(Failure::Overloaded, self.context.now())
    }
}

/// Whether a read asks exactly one replica, by a message.
fn queries_single_replica(spec: &Namespace, replica_op: &ReplicaOp) -> bool {
    let mut replica_count = 0;
    spec.policy
        .current_route(replica_op, &spec.placement)
        .for_each_queried(|_| replica_count += 1);
    spec.policy.read_path() == ReadPath::Collected && replica_count == 1
}
