//! Submits requests and messages to the servers of the location at which they arrive, and
//! carries out their jobs when the servers have finished.

use edgelag_base::{Failure, LocationIx, ReplicaIx};
use edgelag_model::cache::{Snapshot, Tier};
use edgelag_model::case::Namespace;
use edgelag_model::network::Leg;
use edgelag_model::replication::{Exchange, ExchangeKind, Message, Participant, ReadPath};
use edgelag_model::site::ServiceKind;

use crate::event::{Event, ExchangeId, FetchId, JobId, OpId};
use crate::faults::Transmission;
use crate::faults::connections::{RETRANSMISSION_TIMEOUT, patience};
use crate::message::Endpoints;
use crate::requests::{Fetch, Operation};
use crate::server::station::{Job, Submission, Task};
use crate::trial::streams::Purpose;
use crate::{World, priority};

impl World<'_> {
    /// The edge cache answers an operation from an entry. This may take service time.
    pub(crate) fn serve_edge_hit(&mut self, operation: Operation, snapshot: Snapshot) {
        if !self.stations.exists_at(operation.location) {
            self.answer(operation, snapshot);
            return;
        }

        let op = self.clients.keep(Operation {
            snapshot,
            ..operation
        });
        let task = Task {
            work: ServiceKind::Hit,
            rng_stream: Purpose::Service.of(operation.rng_stream),
            priority: priority::READ_REQUEST,
            job: Job::Hit(op),
            copies: self
                .context
                .trial
                .key_weight(operation.namespace, operation.key)
                * self.thinning(operation.request_id),
        };
        match self.submit(operation.location, task) {
            Submission::Accepted => {}
            Submission::Immediate => self.answer_hit(op),
            Submission::Rejected => {
                let operation = self.clients.take(op);
                self.answer(operation, self.rejection());
            }
        }
    }

    /// Sends the answer that an operation has found in its edge cache.
    fn answer_hit(&mut self, op: OpId) {
        let operation = self.clients.take(op);
        self.answer(operation, operation.snapshot);
    }

    /// A cache of a tier answers a fetch from an entry. This may take service time.
    pub(crate) fn relay_hit(&mut self, id: FetchId, tier: Tier, snapshot: Snapshot) {
        let front = self.tiers.fetches[id];
        let at = self.context.location_of_cache(&Fetch { tier, ..front });

        let task = Task {
            work: ServiceKind::Hit,
            rng_stream: Purpose::Service.nth(front.rng_stream, ServiceKind::Hit as u16),
            priority: priority::READ_REQUEST,
            job: Job::RelayedHit(id, snapshot),
            copies: self.context.trial.key_weight(front.namespace, front.key),
        };
        match self.submit(at, task) {
            Submission::Accepted => {}
            Submission::Immediate => self.answer_fetch(id, snapshot),
            Submission::Rejected => self.answer_fetch(id, self.rejection()),
        }
    }

    /// The result of a fetch reaches its cache. Storing it may take service time, but not in a
    /// local cache.
    pub(crate) fn fill(&mut self, id: FetchId) {
        let fetch = &self.tiers.fetches[id];
        let has_servers = self.stations.exist() && fetch.tier != Tier::Local;
        if !has_servers || fetch.is_forgotten || fetch.snapshot.failure.is_some() {
            self.complete_fetch(id);
            return;
        }

        // The fetches of both tiers can have the same stream, but need different service times.
        let label = ServiceKind::Fill as u16 + 10 * fetch.tier as u16;
        let task = Task {
            work: ServiceKind::Fill,
            rng_stream: Purpose::Service.nth(fetch.rng_stream, label),
            priority: priority::READ_ANSWER,
            job: Job::Fill(id),
            copies: self.context.trial.key_weight(fetch.namespace, fetch.key),
        };
        match self.submit(self.context.location_of_cache(fetch), task) {
            Submission::Accepted => {}
            Submission::Immediate => self.complete_fetch(id),
            Submission::Rejected => {
                self.tiers.fetches[id].snapshot = self.rejection();
                self.complete_fetch(id);
            }
        }
    }

    /// A request reaches its coordinator. This takes service time if the coordinator reads or
    /// stores locally.
    pub(crate) fn reach_coordinator(&mut self, id: ExchangeId) {
        let Some(task) = self.task_of_coordinator(id) else {
            self.coordinate(id);
            return;
        };

        match self.submit(self.exchanges[id].exchange.coordinator, task) {
            Submission::Accepted => {}
            Submission::Immediate => self.coordinate(id),
            Submission::Rejected => {
                self.exchanges[id].pending -= 1;
                self.reply(id, self.rejection());
            }
        }
    }

    /// The coordinator's own work; `None` if it needs no server.
    fn task_of_coordinator(&self, id: ExchangeId) -> Option<Task> {
        if !self.stations.exist() {
            return None;
        }

        let running = &self.exchanges[id];
        let state = &self.namespaces[running.namespace];
        let needs_server = state.spec.policy.coordinator_stores()
            && state.is_up(Participant::Coordinator, running.exchange.coordinator)
            && state.forwarded_route(&running.exchange).is_none();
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
            priority: priority::of(running.exchange.kind),
            job: Job::Coordinate(id),
            copies: running.request().copies(self.context.trial),
        })
    }

    /// A message reaches a member of an exchange. This takes service time if a replica reads or
    /// stores.
    pub(crate) fn reach_member(&mut self, id: ExchangeId, node: Participant, message: Message) {
        if self.stations.exist()
            && let Participant::Replica(replica) = node
            && let Some(task) = self.task_of_replica(id, replica, message)
        {
            let at = self.namespaces[self.exchanges[id].namespace].placement.at[replica];
            match self.submit(at, task) {
                Submission::Accepted => {}
                Submission::Immediate => self.deliver(id, node, message),
                Submission::Rejected => self.refuse_at_replica(id, replica, message),
            }
        } else {
            self.deliver(id, node, message);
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
            Message::Store | Message::Relay => ServiceKind::ReplicaWrite,
            Message::Read | Message::ReadIndex => ServiceKind::ReplicaRead,
            // All other messages need no server, for example periodic contacts between replicas.
            _ => return None,
        };

        let running = &self.exchanges[id];
        let node = Participant::Replica(replica);
        if !self.namespaces[running.namespace].is_up(node, running.exchange.coordinator) {
            return None;
        }

        let rng_stream = Purpose::Service
            .nth(running.rng_stream, replica.0)
            .substream(work as u64);
        Some(Task {
            work,
            rng_stream,
            priority: priority::of(running.exchange.kind),
            job: Job::Member(id, node, message),
            copies: running.request().copies(self.context.trial),
        })
    }

    /// The queue of a replica is full. The replica ignores the message, as if it were down, with
    /// two exceptions: writes to followers are sent again later, and a read that asks no other
    /// replica receives a rejection.
    fn refuse_at_replica(&mut self, id: ExchangeId, replica: ReplicaIx, message: Message) {
        let node = Participant::Replica(replica);
        let running = &mut self.exchanges[id];
        let spec = self.namespaces[running.namespace].spec;
        let kind = running.exchange.kind;

        if kind == ExchangeKind::Write && spec.policy.resends_writes() {
            // Waiting as long as the exchange has lasted doubles the timeout each time.
            let now = self.context.now();
            let Exchange {
                begun, coordinator, ..
            } = running.exchange;
            let due = now + now.since(begun).max(RETRANSMISSION_TIMEOUT);

            let state = &self.namespaces[running.namespace];
            if !state.membership.has_lost_disk_since(coordinator, begun)
                && let Some(again) = state.leaves_disk(&self.context, coordinator, due)
            {
                let event = Event::MessageAtMember(id, node, message);
                self.context.at(again, priority::WRITE, event);
                return;
            }
        }

        running.arrives(node, message);
        if kind == ExchangeKind::Read
            && !running.is_answered
            && asks_one_replica(spec, &running.exchange)
        {
            self.reject_read(id, replica);
        } else {
            self.end_exchange(id);
        }
    }

    /// Sends the rejection of a read from a replica through the coordinator to the requester.
    fn reject_read(&mut self, id: ExchangeId, replica: ReplicaIx) {
        self.exchanges[id].snapshot = self.rejection();

        let running = &self.exchanges[id];
        let subject = running.subject();
        let coordinator = running.exchange.coordinator;
        let state = &self.namespaces[subject.namespace];
        let trial = self.context.trial;

        let to_coordinator = Endpoints::new(state.placement.at[replica], coordinator);
        let mut delay = trial.delay_from_replica(
            state.spec,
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
                patience: patience(state.spec),
            };
            let Ok(extra_delay) = faults.extra_delay(sent) else {
                self.drop_request(id, subject, to_coordinator);
                return;
            };
            delay += extra_delay;
        }

        let to_requester = Endpoints::new(coordinator, running.from);
        let rng_stream = trial
            .answer_purpose(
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
            self.drop_request(id, subject, to_requester);
            return;
        };
        delay += last_hop.unwrap_or_default();

        self.exchanges[id].pending += 1;
        self.context
            .after(delay, priority::READ_ANSWER, Event::ReplyAtRequester(id));
    }

    /// A server has finished a task: carries out its job.
    pub(crate) fn finish_service(&mut self, at: LocationIx, id: JobId) {
        let Some(job) = self.stations.end_service(&mut self.context, at, id) else {
            return;
        };
        match job {
            Job::Hit(op) => self.answer_hit(op),
            Job::RelayedHit(fetch, snapshot) => self.answer_fetch(fetch, snapshot),
            Job::Fill(fetch) => self.complete_fetch(fetch),
            Job::Coordinate(exchange) => self.coordinate(exchange),
            Job::Member(exchange, node, message) => self.deliver(exchange, node, message),
        }
    }

    /// Aborts the jobs of a site that goes down; with `caches_only`, only those of its caches.
    /// Clients that wait for an edge cache receive a failure. Requests from other locations get no
    /// answer.
    pub(crate) fn fail_jobs(&mut self, site: LocationIx, caches_only: bool) {
        let mut aborted = self
            .stations
            .abort_jobs(site, self.context.now(), caches_only);
        // The order decides who may still retry within the budget, so it must not depend on the
        // execution.
        aborted.sort_by_key(|job| match *job {
            Job::Hit(op) => self.clients.ops[op].rng_stream.bits(),
            _ => 0,
        });

        for job in aborted {
            self.fail_job(job);
        }
        self.stations.serve_waiting(&mut self.context, site);
    }

    fn fail_job(&mut self, job: Job) {
        match job {
            Job::Hit(op) => {
                let operation = self.clients.take(op);
                self.refuse(operation);
            }
            Job::RelayedHit(fetch, _) => self.time_out_fetch(fetch),
            // The cache has already forgotten the fetch; this only removes it.
            Job::Fill(fetch) => self.complete_fetch(fetch),
            Job::Coordinate(exchange) => {
                self.exchanges[exchange].pending -= 1;
                self.end_exchange(exchange);
            }
            Job::Member(exchange, node, message) => {
                self.exchanges[exchange].arrives(node, message);
                self.end_exchange(exchange);
            }
        }
    }

    #[inline]
    fn submit(&mut self, at: LocationIx, task: Task) -> Submission {
        self.stations.submit(&mut self.context, at, task)
    }

    /// The answer to a request that finds the queue full.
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
