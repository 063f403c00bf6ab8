//! Reads of clients that influence nothing: they store nothing, and no client acts on their
//! answers. Such a read is computed when it begins, and judged when everything that could influence
//! it has happened.

use edgelag_core::base::{LocationIx, NamespaceIx, Time};
use edgelag_core::model::cache::{Lookup, Snapshot};
use edgelag_core::model::workload::OpKind;
use edgelag_core::truth::AnswerSource;

use crate::World;
use crate::client::arrivals::NextArrival;
use crate::direct::access::AccessDelay;
use crate::direct::reads::ProvisionalAnswer;
use crate::event::{Event, OpId, RequestId, Requester};
use crate::namespace::blame::ServedEntry;
use crate::priority;
use crate::request_record::RequestRecord;
use crate::requests::{JudgedRead, Operation, Request};

/// Stands for the requester of a read that has no [`Operation`]. It is never looked up: such a read
/// becomes an exchange only for a repair, after it has been answered.
const NO_REQUESTER: Requester = Requester::Operation(OpId(u32::MAX));

/// A client's read whose answer is known, unless a write reaches a replica before the read does.
#[derive(Clone, Copy, Debug)]
pub(super) struct ComputedRead {
    request: Request,
    /// `None` if nothing is recorded about the request.
    request_id: Option<RequestId>,
    snapshot: Snapshot,
    /// How many reads it stands for.
    weight: u64,
    /// When its client begins it.
    invoked: Time,
    /// When it reaches its location.
    reached: Time,
    /// When its coordinator answers.
    replied: Time,
    /// When its location has the answer.
    answered: Time,
    /// When its client has the answer.
    ended: Time,
}

impl World<'_> {
    /// Computes a read that begins, or brings it to its location at once. Returns false if the
    /// operation must begin as in the general execution.
    #[inline]
    pub(crate) fn compute(&mut self, next: NextArrival, request_id: Option<RequestId>) -> bool {
        let NextArrival {
            arrival,
            population,
            location,
        } = next;
        if arrival.kind != OpKind::Read || !self.clients.end_ahead[population] {
            return false;
        }

        let clients = &self.context.trial.case.populations[population];
        let access = AccessDelay::of(clients);
        let reached = arrival.at + access.up(arrival.rng_stream);
        if self.asks_only_replicas(clients.namespace, location) {
            return self.compute_at_replicas(next, request_id, reached);
        }

        let operation = Operation {
            request_id,
            ..self.operation(population, location, arrival)
        };
        self.context.events += 1;

        if access.is_immediate() || self.happens_next(reached) {
            self.context.pending.advance(reached);
            if !self.serve_ahead(&operation) {
                self.arrive_at_location(operation);
            }
        } else {
            let event = Event::OperationAtLocation(self.clients.keep(operation));
            self.context.at(reached, priority::READ_ARRIVES, event);
        }
        true
    }

    /// Whether reads at a location meet no cache, and nothing else that their clients could notice.
    #[inline]
    fn asks_only_replicas(&self, namespace: NamespaceIx, location: LocationIx) -> bool {
        let state = &self.namespaces[namespace];

        state.reads_ahead
            && state.spec.first_rules().is_none()
            && !self.context.is_impaired(namespace, location)
    }

    /// Whether all other operations and events come after `at`.
    #[inline]
    fn happens_next(&self, at: Time) -> bool {
        let next_arrival = self.clients.arrivals.next();
        if next_arrival.is_some_and(|(next, _)| next <= at) {
            return false;
        }

        let next_event = self.context.pending.peek();
        next_event.is_none_or(|(next, _)| next > at)
    }
}

/// Reads that hit their first cache.
impl World<'_> {
    /// Answers a read from an entry of its first cache, if there is one that needs no refresh, and
    /// judges it. Returns whether it did.
    #[inline(always)]
    pub(crate) fn serve_ahead(&mut self, operation: &Operation) -> bool {
        if !self.is_plain_read(operation) {
            return false;
        }
        let Some(snapshot) = self.plain_hit(operation) else {
            return false;
        };

        let now = self.context.now();
        let request = self.request_of_client(operation);
        let clients = &self.context.trial.case.populations[operation.client.population];
        let access = AccessDelay::of(clients);

        // A write may still commit in the instant in which the read began.
        if !access.is_immediate() && operation.invoked == now {
            return false;
        }
        if !self.namespaces[request.namespace].has_settled(request.key, snapshot.version) {
            return false;
        }

        let state = &self.namespaces[request.namespace];
        self.record_use(
            state.first_cache(operation.location, operation.sub_cache),
            request.key,
        );
        if self.stations.exists_at(operation.location) {
            self.count_sent(request, operation.location, now, snapshot.version);
        }

        let read = JudgedRead {
            kind: OpKind::Read,
            invoked: operation.invoked,
            since: operation.invoked,
            measured: operation.client.measured,
            weight: self.weight_of(operation),
            snapshot,
            source: AnswerSource::Hit,
            at: now + access.down(request.rng_stream),
        };
        self.count_computed_read(request, operation.request_id, &read);
        true
    }

    /// Whether an operation is the first attempt of a read at its client's own location, which
    /// would answer a hit at once, and whether nothing depends on the arrival of that answer.
    #[inline(always)]
    fn is_plain_read(&self, operation: &Operation) -> bool {
        let &Operation {
            namespace,
            location,
            client,
            ..
        } = operation;

        self.clients.end_ahead[client.population]
            && client.kind == OpKind::Read
            && !self.stations.delays_hits(location)
            && !self
                .clients
                .requests
                .of(operation)
                .is_some_and(RequestRecord::is_retried_or_redirected)
            && !self.context.is_impaired(namespace, location)
    }

    /// What the first cache answers to a read now; `None` unless that is a hit that changes no
    /// entry.
    #[inline(always)]
    fn plain_hit(&mut self, operation: &Operation) -> Option<Snapshot> {
        let now = self.context.now();
        let key = operation.key;
        let state = &mut self.namespaces[operation.namespace];

        let id = state.first_cache(operation.location, operation.sub_cache);
        let (cache, rules) = state.cache(id)?;
        let Lookup::Hit(snapshot) = cache.look_up(key, now, rules) else {
            return None;
        };
        if rules.sliding_ttl.is_some() {
            return None;
        }

        let entry = ServedEntry {
            cache: id,
            key,
            snapshot,
            source: AnswerSource::Hit,
        };
        let answer = state.with_blame(entry, now);
        Some(state.without_expired(key, answer, now))
    }

    /// Judges and counts a read, whose client has the answer at `read.at`.
    #[inline(always)]
    fn count_computed_read(
        &mut self,
        request: Request,
        request_id: Option<RequestId>,
        read: &JudgedRead,
    ) {
        let state = &mut self.namespaces[request.namespace];
        let verdict = state.count_read(request.from, request.key, read);

        if let Some(id) = request_id {
            if let Some(recorder) = &mut self.recorder
                && let Some(history) = self.clients.requests[id].current.history
            {
                let cause = state.cause(request.key, read.source, read.snapshot, verdict);
                recorder.read(history, read, verdict, cause);
            }
            self.clients.requests.release(id);
        }

        self.context
            .count_answer(request.rng_stream, read.at, read.snapshot.version);
    }
}

/// Reads that meet no cache.
impl World<'_> {
    /// Computes a read that reaches its location at `reached`, and continues to the replicas.
    /// Returns false if events must simulate it.
    fn compute_at_replicas(
        &mut self,
        next: NextArrival,
        request_id: Option<RequestId>,
        reached: Time,
    ) -> bool {
        let arrival = next.arrival;
        let clients = &self.context.trial.case.populations[next.population];
        let request = Request::new(
            clients.namespace,
            next.location,
            arrival.key,
            arrival.rng_stream,
        )
        .thinned(self.thinning(request_id));
        let to_client = AccessDelay::of(clients).down(arrival.rng_stream);

        self.context.pending.advance(arrival.at);
        let Some(outcome) = self.begin_computed_read(NO_REQUESTER, request, reached, to_client)
        else {
            return false;
        };
        self.context.events += 1;

        let trial = self.context.trial;
        let weight =
            trial.weight(request.namespace, request.key, arrival.at) * self.thinning(request_id);
        if arrival.at >= trial.case.warmup {
            self.namespaces[request.namespace].count_route(
                request.from,
                outcome.coordinator,
                weight,
            );
        }

        let read = ComputedRead {
            request,
            request_id,
            snapshot: outcome.snapshot,
            weight,
            invoked: arrival.at,
            reached,
            replied: outcome.replied,
            answered: outcome.answered,
            ended: outcome.answered + to_client,
        };

        // A read is judged after all that began before it, also those of other namespaces.
        let duration = read.ended.since(read.invoked);
        if Some(duration) > self.direct.longest_read {
            self.direct.longest_read = Some(duration);
            for state in &mut self.namespaces {
                state.keep_changes(duration);
            }
        }

        if read.ended > read.invoked {
            self.direct.unjudged_reads.push_back(read);
        } else {
            // Writes that commit later in the same instant do not concern it.
            self.judge_computed_read(read);
        }
        true
    }

    /// Judges the computed reads that ended before `until`, except those that began after one that
    /// has not.
    #[inline]
    pub(crate) fn judge_computed(&mut self, until: Time) {
        while let Some(&read) = self.direct.unjudged_reads.front()
            && read.ended < until
        {
            self.direct.unjudged_reads.pop_front();
            self.judge_computed_read(read);
        }
    }

    fn judge_computed_read(&mut self, read: ComputedRead) {
        let request = read.request;
        let location = request.from;

        let provisional = ProvisionalAnswer {
            snapshot: read.snapshot,
            computed: read.invoked,
            begun: read.reached,
            replied: Some(read.replied),
        };
        let fetched = self.end_computed_read(request, provisional);

        let state = &mut self.namespaces[request.namespace];
        let served = state.without_expired(request.key, fetched, read.answered);
        let measured = read.invoked >= self.context.trial.case.warmup;

        state.tally.count_origin_request(read.reached, read.weight);
        if measured {
            state
                .tally
                .count_measured_origin_request(location, read.reached, read.weight);
            state.count_origin_answer(location, request.key, fetched, read.weight);
        }
        if self.stations.exist() {
            self.count_sent(request, location, read.answered, served.version);
        }

        let judged = JudgedRead {
            kind: OpKind::Read,
            invoked: read.invoked,
            since: read.invoked,
            measured,
            weight: read.weight,
            snapshot: served,
            source: AnswerSource::Fetched,
            at: read.ended,
        };
        self.count_computed_read(request, read.request_id, &judged);
    }
}
