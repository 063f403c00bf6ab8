//! Requests and messages that need a server at the replica that they reach.

use edgelag_base::{Failure, LocationIx, ReplicaIx};
use edgelag_model::cache::Snapshot;
use edgelag_model::case::Namespace;
use edgelag_model::network::Leg;
use edgelag_model::replication::{Exchange, ExchangeKind, Message, Participant, ReadPath};
use edgelag_model::retransmission::RETRANSMISSION_TIMEOUT;
use edgelag_model::station::{ServerRole, ServiceKind};

use super::ReplicaHandler;
use crate::event::Event;
use crate::faults::Transmission;
use crate::faults::connections::patience;
use crate::group::membership::MissedWrite;
use crate::group::terms::Term;
use crate::group::unapplied_writes::ReceivedWrite;
use crate::hold::{ExchangeId, Hold};
use crate::message::Endpoints;
use crate::priority;
use crate::server::task::{Job, ReplicaJob, Submission, Task};
use crate::trial::sample::Copies;
use crate::trial::streams::Purpose;

impl ReplicaHandler<'_, '_> {
    /// A request reaches its coordinator. This takes service time if the coordinator reads or
    /// stores locally.
    pub(crate) fn reach_coordinator(&mut self, id: ExchangeId) {
        let Some(task) = self.task_of_coordinator(id) else {
            self.coordinate(id);
            return;
        };

        match self.submit(
            id,
            self.exchanges[id].exchange.coordinator,
            task,
            ReplicaJob::Coordinate,
        ) {
            Submission::Accepted => {}
            Submission::Immediate => self.coordinate(id),
            Submission::Rejected => {
                self.reply(id, self.rejection());
            }
        }
    }

    /// The coordinator's own work; `None` if it needs no server.
    fn task_of_coordinator(&self, id: ExchangeId) -> Option<Task> {
        if !self.uses_stations(id) {
            return None;
        }

        let running = &self.exchanges[id];
        let needs_server = self.group.spec.policy.coordinator_stores()
            && self
                .group
                .is_up(Participant::Coordinator, running.exchange.coordinator)
            && self.group.forwarded_route(&running.exchange).is_none();
        if !needs_server {
            return None;
        }

        let work = match running.exchange.kind {
            ExchangeKind::Read => ServiceKind::ReplicaRead,
            ExchangeKind::Write => ServiceKind::ReplicaWrite,
        };
        Some(Task {
            work,
            rng_stream: Purpose::Service.of(running.rng_stream),
            priority: running.priority(),
            copies: running.request().copies(),
        })
    }

    /// A message reaches a member of an exchange. This takes service time if a replica reads or
    /// stores.
    #[inline(always)]
    pub(crate) fn reach_member(&mut self, id: ExchangeId, node: Participant, message: Message) {
        if self.uses_stations(id)
            && let Participant::Replica(replica) = node
            && let Some(task) = self.task_of_replica(id, replica, message)
        {
            self.submit_message(id, replica, message, task);
        } else {
            self.deliver(id, node, message);
        }
    }

    fn submit_message(&mut self, id: ExchangeId, replica: ReplicaIx, message: Message, task: Task) {
        let node = Participant::Replica(replica);
        let write = self.repeatable_write(id, node, message);
        if message == Message::Spread && write.is_some_and(|it| self.group.has_or_is_storing(it)) {
            return;
        }

        // The entries of a log don't overtake those that the replica has missed.
        let at = self.group.placement.at[replica];
        if let Some(write) = write
            && self.group.spec.policy.orders_writes()
            && self.group.leader_of(replica) != Some(replica)
            && let Some(station) = self.group.spec.station(ServerRole::Replicas, task.work, at)
            && self.stations.has_background_work(station, task.copies.key)
        {
            let job = ReplicaJob::Deliver(self.exchanges.hold(id), node, message);
            self.group.being_stored.insert(write);
            self.stations.submit_in_background(
                self.context,
                station,
                task,
                Job::Replica(self.group.index, job),
            );
            return;
        }

        match self.submit(id, at, task, |hold| {
            ReplicaJob::Deliver(hold, node, message)
        }) {
            Submission::Accepted => self.group.being_stored.extend(write),
            Submission::Immediate => self.deliver(id, node, message),
            Submission::Rejected => self.refuse_at_replica(id, replica, message),
        }
    }

    /// The write in a message, if gossip or a catch-up may offer it to the receiver a second time.
    #[inline]
    fn repeatable_write(
        &self,
        id: ExchangeId,
        node: Participant,
        message: Message,
    ) -> Option<ReceivedWrite> {
        let Participant::Replica(replica) = node else {
            return None;
        };

        let is_write = matches!(message, Message::Store | Message::Relay | Message::Spread)
            && self.exchanges[id].exchange.kind == ExchangeKind::Write;
        let may_repeat = self.group.spec.has_faults || self.group.spec.policy.has_anti_entropy();
        (is_write && may_repeat).then(|| self.write_at(id, replica))
    }

    fn leave_server(&mut self, id: ExchangeId, node: Participant, message: Message) {
        if let Some(write) = self.repeatable_write(id, node, message) {
            self.group.being_stored.remove(&write);
        }
    }

    /// The work that a message causes at a replica; `None` if it needs no server.
    fn task_of_replica(
        &self,
        id: ExchangeId,
        replica: ReplicaIx,
        message: Message,
    ) -> Option<Task> {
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

        let running = &self.exchanges[id];
        let node = Participant::Replica(replica);
        if !self.group.is_up(node, running.exchange.coordinator) {
            return None;
        }

        let rng_stream = Purpose::Service
            .nth(running.rng_stream, replica.0)
            .substream(work as u64);
        Some(Task {
            work,
            rng_stream,
            priority: running.priority(),
            copies: running.request().copies(),
        })
    }

    /// The queue of a replica is full. The replica ignores the message, as if it were down, with
    /// two exceptions: writes to followers are sent again later, and a read that asks no other
    /// replica receives a rejection.
    fn refuse_at_replica(&mut self, id: ExchangeId, replica: ReplicaIx, message: Message) {
        let node = Participant::Replica(replica);
        let running = &mut self.exchanges[id];
        let spec = self.group.spec;
        let kind = running.exchange.kind;

        if message == Message::Store && spec.policy.resends_writes() {
            // Waiting as long as the exchange has lasted doubles the timeout each time.
            let now = self.context.now();
            let Exchange {
                begun, coordinator, ..
            } = running.exchange;
            let due = now + now.since(begun).max(RETRANSMISSION_TIMEOUT);

            if !self
                .group
                .membership
                .has_lost_disk_since(coordinator, begun)
                && let Some(again) = self.group.leaves_disk(self.context, coordinator, due)
            {
                let event = Event::AtMember(running.holds.acquire(id), node, message);
                self.context.at(again, priority::WRITE, event);
                return;
            }
        }

        running.exchange.note_delivered(node, message);
        if kind == ExchangeKind::Read
            && !running.is_answered
            && asks_one_replica(spec, &running.exchange)
        {
            self.reject_read(id, replica);
        }
    }

    /// Sends the rejection of a read from a replica through the coordinator to the requester.
    fn reject_read(&mut self, id: ExchangeId, replica: ReplicaIx) {
        self.exchanges[id].response = Some(self.rejection());

        let running = &self.exchanges[id];
        let subject = running.subject();
        let coordinator = running.exchange.coordinator;
        let trial = self.context.trial;

        let to_coordinator = Endpoints::new(self.group.placement.at[replica], coordinator);
        let mut delay = trial.delay_from_replica(
            self.group.spec,
            Leg::ReadResponse,
            replica,
            coordinator,
            subject.rng_stream,
        );
        if let Some(faults) = &self.context.faults {
            let sent = Transmission {
                from: to_coordinator.from,
                to: coordinator,
                at: self.context.now(),
                delay,
                rng_stream: Purpose::Service.nth(subject.rng_stream, replica.0),
                patience: patience(self.group.spec),
            };
            let Ok(extra_delay) = faults.extra_delay(sent) else {
                self.context.note_lost(subject, to_coordinator);
                return;
            };
            delay += extra_delay;
        }

        let to_requester = Endpoints::new(coordinator, running.from);
        let rng_stream = trial
            .response_purpose(
                Purpose::CoordinatorDown,
                Leg::Response,
                coordinator,
                running.from,
            )
            .of(subject.rng_stream);
        let sent =
            self.context
                .message_delay(subject.namespace, Leg::Response, to_requester, rng_stream);
        let Ok(last_hop) = sent else {
            self.context.note_lost(subject, to_requester);
            return;
        };
        delay += last_hop.unwrap_or_default();

        self.schedule(id, delay, Event::AtRequester);
    }

    /// Whether an exchange may put load on servers and links.
    #[inline]
    pub(super) fn uses_stations(&self, id: ExchangeId) -> bool {
        self.stations.exist() && !self.exchanges[id].is_probe
    }

    fn submit(
        &mut self,
        id: ExchangeId,
        at: LocationIx,
        task: Task,
        job: impl FnOnce(Hold) -> ReplicaJob,
    ) -> Submission {
        let station = self.group.spec.station(ServerRole::Replicas, task.work, at);
        self.stations.submit(self.context, station, task, || {
            Job::Replica(self.group.index, job(self.exchanges.hold(id)))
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
        let at = self.group.placement.at[replica];
        let Some(station) = self.group.spec.station(ServerRole::Replicas, work, at) else {
            return 0;
        };

        let namespace = self.group.index;
        let stream = self
            .group
            .stream
            .named("catch-up")
            .substream(self.context.trial.streams.location(at))
            .substream(self.context.now().label());
        for (nth, write) in (0..).zip(writes) {
            let task = Task {
                work,
                rng_stream: stream.substream(nth),
                priority: priority::WRITE,
                copies: Copies {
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
            ReplicaJob::Deliver(hold, at, message) => {
                self.leave_server(hold.id(), at, message);
                self.deliver(hold.id(), at, message);
                self.release(hold);
            }
        }
    }

    /// Drops a job whose server went down. The sender gets no response.
    pub(crate) fn abort_job(&mut self, job: ReplicaJob) {
        match job {
            ReplicaJob::StoreMissed(write, _) => self.end_missed_write(write.replica),
            ReplicaJob::Coordinate(hold) => self.release(hold),
            ReplicaJob::Deliver(hold, at, message) => {
                self.leave_server(hold.id(), at, message);
                self.exchanges[hold.id()]
                    .exchange
                    .note_delivered(at, message);
                self.release(hold);
            }
        }
    }

    /// The response to a request that finds the queue full.
    fn rejection(&self) -> Snapshot {
        Snapshot::failed(Failure::Overloaded, self.context.now())
    }
}

/// Whether a read asks exactly one replica, by a message.
fn asks_one_replica(spec: &Namespace, exchange: &Exchange) -> bool {
    let mut asked = 0;
    spec.policy
        .route_of(exchange, &spec.placement)
        .for_each_asked(|_| asked += 1);
    spec.policy.read_path() == ReadPath::Collected && asked == 1
}
