//! Reads at the replicas, computed when they begin. All delays are drawn at once, so the time of
//! the answer is known. Which versions the replicas have when the read reaches them is known only
//! when the answer arrives: if a write has reached a replica meanwhile, the read is computed again
//! from the recorded changes.

use edgelag_core::base::{LocationIx, Span, Time, Version};
use edgelag_core::model::cache::Snapshot;
use edgelag_core::model::replication::{ExchangeKind, ReadPath};

use crate::World;
use crate::direct::late_answers::UnfinishedRead;
use crate::direct::read_outcome::{ReadCalculation, ReadOutcome, ReplicaAnswer};
use crate::event::{Event, Requester};
use crate::priority;
use crate::requests::Request;

/// The answer to a read, which is right unless a write reaches a replica before the read does.
#[derive(Clone, Copy, Debug)]
pub(super) struct ProvisionalAnswer {
    pub(super) snapshot: Snapshot,
    /// When it was computed. It reflects all changes of the replicas before this time.
    pub(super) computed: Time,
    /// When the request is sent.
    pub(super) begun: Time,
    /// When the coordinator sends its response; `None` if that was not kept.
    pub(super) replied: Option<Time>,
}

impl World<'_> {
    /// Computes a read at the replicas and schedules its answer. Returns false if events must
    /// simulate it.
    pub(crate) fn read_ahead(&mut self, requester: Requester, request: Request) -> bool {
        let now = self.context.now();
        let Some(outcome) = self.begin_computed_read(requester, request, now, Span::ZERO) else {
            return false;
        };

        if let Some(reader) = self.measured_reader(requester) {
            // The general execution counts the route when the answer arrives.
            let weight = self.weight_of_requester(requester, outcome.answered);
            self.namespaces[request.namespace].count_route(reader, outcome.coordinator, weight);
        }
        match requester {
            Requester::Operation(op) => self.clients.ops[op].snapshot = outcome.snapshot,
            Requester::Fetch(fetch) => self.tiers.fetches[fetch].snapshot = outcome.snapshot,
            Requester::Change(_) => {}
        }

        let rank = priority::rank_of_answer(self.exchanges.requests);
        let event = Event::ReadAnswered {
            requester,
            begun: now,
        };
        self.context
            .pending
            .schedule_ranked(outcome.answered, priority::READ_ANSWER, rank, event);
        true
    }

    /// Gives a requester the answer to the read that [`World::read_ahead`] computed at `begun`.
    pub(crate) fn receive_answer_ahead(&mut self, requester: Requester, begun: Time) {
        let request = self.request_of(requester);
        let snapshot = match requester {
            Requester::Operation(op) => self.clients.ops[op].snapshot,
            Requester::Fetch(fetch) => self.tiers.fetches[fetch].snapshot,
            Requester::Change(_) => return,
        };

        let provisional = ProvisionalAnswer {
            snapshot,
            computed: begun,
            begun,
            replied: None,
        };
        let snapshot = self.end_computed_read(request, provisional);

        self.set_answer(requester, snapshot);
        self.return_answer(requester);
    }

    /// Computes a read that is sent at `begun`, now or later, and counts its work. Its answer then
    /// travels on to a client for `onward_delay`.
    ///
    /// Returns `None`, and counts nothing, if events must simulate the read: it times out, a fault
    /// may affect it, or the differences between its replicas matter.
    pub(super) fn begin_computed_read(
        &mut self,
        requester: Requester,
        request: Request,
        begun: Time,
        onward_delay: Span,
    ) -> Option<ReadOutcome> {
        let steady_until = self.context.steady_until;
        if begun >= steady_until {
            return None;
        }

        let outcome = self.compute_outcome(request, begun)?;
        let state = &self.namespaces[request.namespace];

        let deadline = match state.spec.timeout {
            Some(timeout) => begun + timeout,
            None => Time::NEVER,
        };
        let ends = outcome.last_message.max(outcome.answered + onward_delay);
        if outcome.answered >= deadline || ends >= steady_until {
            return None;
        }

        // The version of each single replica matters if it can cause a repair, or if it decides
        // whether the replica sends a value, whose bytes are counted.
        let sends_messages = state.spec.capabilities.reads != ReadPath::Local;
        let counts_replies = sends_messages && self.stations.exist();
        let each_answer_matters =
            (sends_messages && state.repairs) || (counts_replies && !state.always_has_values);
        if each_answer_matters && !self.answers_agree(request) {
            return None;
        }

        let now = self.context.now();
        let duration = outcome.last_message.max(outcome.answered).since(now);
        self.namespaces[request.namespace].keep_changes(duration);

        if self.stations.exist() {
            let copies = request.copies(self.context.trial);
            self.stations
                .count_computed(&self.direct.last_read.services, copies);
        }
        if counts_replies {
            self.count_replies(request, Time::NEVER);
        }

        if each_answer_matters {
            // A single answer cannot differ from another one.
            let first_relevant = outcome.needed.max(2);
            let read = UnfinishedRead::new(requester, request, now, begun);
            self.await_answer(read, first_relevant);
        }
        Some(outcome)
    }

    /// The final answer to a computed read that has ended. Counts the value that its coordinator
    /// has sent.
    pub(super) fn end_computed_read(
        &mut self,
        request: Request,
        provisional: ProvisionalAnswer,
    ) -> Snapshot {
        let state = &self.namespaces[request.namespace];
        let has_changed = state.has_changed(request.key, provisional.computed);
        if !has_changed && !self.stations.exist() {
            return provisional.snapshot;
        }

        let coordinator = state.route(ExchangeKind::Read, request).coordinator();
        let counts_value = coordinator != request.from && self.stations.exists_at(coordinator);
        if !has_changed && !counts_value {
            return provisional.snapshot;
        }

        if !has_changed && let Some(replied) = provisional.replied {
            self.count_sent(request, coordinator, replied, provisional.snapshot.version);
            return provisional.snapshot;
        }

        let Some(outcome) = self.compute_outcome(request, provisional.begun) else {
            return provisional.snapshot;
        };
        if counts_value {
            let version = outcome.snapshot.version;
            self.count_sent(request, coordinator, outcome.replied, version);
        }
        outcome.snapshot
    }

    /// Computes a read that is sent at `begun`, and leaves its steps in `direct.last_read`. Counts
    /// nothing, so it can be repeated. Returns `None` if a fault prevents the answer.
    pub(super) fn compute_outcome(&mut self, request: Request, begun: Time) -> Option<ReadOutcome> {
        let calculation = ReadCalculation {
            trial: self.context.trial,
            stations: &self.stations,
            faults: self.context.active_faults(),
            namespace: &self.namespaces[request.namespace],
            request,
            steps: &mut self.direct.last_read,
        };
        let outcome = calculation.outcome(begun);

        if self.meets_simultaneous_change(request) || self.has_tied_answers(request) {
            self.direct.is_ambiguous = true;
        }
        outcome
    }

    /// Whether a replica has changed in the very instant in which the last read reaches it, so that
    /// only events can tell which came first.
    #[inline]
    fn meets_simultaneous_change(&self, request: Request) -> bool {
        let Some(recent) = self.namespaces[request.namespace].replicas.recent() else {
            return false;
        };

        self.direct
            .last_read
            .answers
            .iter()
            .any(|answer| recent.is_late(answer.replica, request.key, answer.read_at))
    }

    /// Whether different answers to the last read arrive at the same instant, in an order that only
    /// events can tell. Without services, that order is the one of the requests.
    #[inline]
    fn has_tied_answers(&self, request: Request) -> bool {
        if !self.stations.exist() {
            return false;
        }

        self.direct
            .last_read
            .answers
            .array_windows()
            .any(|[one, next]| {
                one.arrives == next.arrives
                    && one.read_at == next.read_at
                    && self.version_in(one, request) != self.version_in(next, request)
            })
    }

    /// Whether all replicas answer the last read with the same version, as far as is known now.
    fn answers_agree(&self, request: Request) -> bool {
        let Some((first, others)) = self.direct.last_read.answers.split_first() else {
            return true;
        };

        let version = self.version_in(first, request);
        others
            .iter()
            .all(|other| self.version_in(other, request) == version)
    }

    #[inline]
    fn version_in(&self, answer: &ReplicaAnswer, request: Request) -> Version {
        let replicas = &self.namespaces[request.namespace].replicas;
        replicas.read(answer.replica, request.key, answer.read_at)
    }

    /// Counts the bytes of a value that `sender` sends to another location or to a client.
    pub(super) fn count_sent(
        &mut self,
        request: Request,
        sender: LocationIx,
        sent: Time,
        version: Version,
    ) {
        if !version.is_absent()
            && let Some(station) = self.stations.at(sender)
        {
            let size = self.namespaces[request.namespace].size(request.key);
            let weight = station.weight(request.copies(self.context.trial), sent);
            station.tally.count_egress(size.as_u64(), sent, weight);
        }
    }
}
