//! Versions of writes, and the rejection of requests.

use edgelag_base::{Failure, Span, Time, Version};
use edgelag_model::conflicts::UpdatesSpec;
use edgelag_model::quota::QuotaRequest;
use edgelag_model::replication::{Applied, Exchange, ExchangeKind};

use crate::World;
use crate::context::Context;
use crate::event::{ExchangeId, Requester};
use crate::group::NamespaceState;
use crate::replica::exchange::RunningExchange;
use crate::trace::StepKind;
use crate::trial::streams::Purpose;

impl NamespaceState<'_> {
    /// Why the coordinator rejects a request: a quota, too few available replicas, fencing or a
    /// failed compare-and-set. `None` if it accepts the request.
    pub(super) fn rejection(
        &mut self,
        context: &Context,
        running: &RunningExchange,
    ) -> Option<Failure> {
        let now = context.now();
        let Exchange {
            key,
            kind,
            coordinator,
            ..
        } = running.exchange;

        let charge = match kind {
            ExchangeKind::Read => QuotaRequest::Read,
            ExchangeKind::Write => QuotaRequest::Write,
        };
        if !self.try_charge_quota(context.trial, running.request(), charge, now) {
            return Some(Failure::Throttled);
        }

        let is_fenced = kind == ExchangeKind::Write && self.is_fenced(coordinator, now);
        if is_fenced || self.spec.policy.rejects(&running.exchange, &self.placement) {
            return Some(Failure::Unavailable);
        }

        // The read of an update has no base version to compare yet.
        if kind == ExchangeKind::Write
            && matches!(self.spec.updates, UpdatesSpec::CompareAndSet(_))
            && let Some(base) = running.put.base
            && self.newest(coordinator, key, now) != base
        {
            return Some(Failure::Conflict);
        }

        None
    }

    /// Gives a write its place in the order of its key, if replicas do not merge. Its client has
    /// `begun` it at that time.
    fn next_version(&mut self, write: &RunningExchange, begun: Time, now: Time) -> Version {
        let key = write.exchange.key;

        // The owner applies an update to what it has, not to what the client has read.
        let mut base = write.put.base;
        if base.is_some() && matches!(self.spec.updates, UpdatesSpec::AtOwner) {
            base = Some(self.newest(write.exchange.coordinator, key, now));
        }

        let version = if let Some(clocks) = &mut self.clocks {
            let stamp = clocks.stamp(write.from, write.exchange.coordinator, now);
            clocks.observe(write.exchange.coordinator, stamp);

            let ledger = self.ledger();
            let version = ledger.issue_stamped(key, stamp, write.put.absent, begun);
            self.note_if_kept(write.exchange.coordinator, key, version);
            version
        } else {
            self.ledger().issue(key, write.put.absent)
        };

        if let Some(in_flight) = &mut self.in_flight_writes {
            in_flight.insert(write.term, key, version);
        }
        if let Some(updates) = &mut self.updates {
            updates.issue(key, version, write.from, base);
        }
        version
    }
}

impl World<'_> {
    /// Issues the version of a write that its coordinator has accepted.
    pub(super) fn issue_version(&mut self, id: ExchangeId) {
        let running = &mut self.exchanges[id];
        let subject = running.subject();
        let coordinator = running.exchange.coordinator;

        let state = &mut self.namespaces[subject.namespace];
        let merges = state.replicas.merges();
        let version = if merges {
            state.write_merged(subject.key, coordinator, running.put)
        } else {
            let begun = match running.requester {
                Requester::Operation(op) if !running.is_answered => self.clients.ops[op].invoked,
                // Its client has given up, and cannot rely on any order.
                _ => Time::MIN,
            };
            state.next_version(running, begun, self.context.now())
        };
        running.exchange.version = version;

        self.set_expiry(id);
        self.report_issued(id);

        // The replica at the coordinator already stores the merged result.
        if merges {
            let applied = Applied {
                key: subject.key,
                replica: self.namespaces[subject.namespace].replica_at(coordinator),
                held: version,
                at: self.context.now(),
            };
            self.applied(subject.namespace, applied);
        }
    }

    /// Sets when the value of a write expires, if its client wants that. The time to live begins
    /// now, when the coordinator accepts the write.
    fn set_expiry(&mut self, id: ExchangeId) {
        let write = &self.exchanges[id];
        let Exchange { key, version, .. } = write.exchange;
        if !version.is_absent()
            && let Some(ttl) = self.ttl_of_value(write)
        {
            let replicas = &mut self.namespaces[write.namespace].replicas;
            replicas.set_expiry(key, version, self.context.now() + ttl);
        }
    }

    /// The time to live of a written value: that of its row in a replayed trace, or else a draw for
    /// its population. `None` if the value does not expire.
    fn ttl_of_value(&self, write: &RunningExchange) -> Option<Span> {
        if let Some(ttl) = self
            .clients
            .requests
            .ttls(write.writer, write.rng_stream)
            .value
        {
            return Some(ttl);
        }

        let population = &self.context.trial.case.populations[write.put.by];
        let ttls = population.expires.as_ref()?;
        Some(ttls.first_of(Purpose::Expiry.of(write.rng_stream)))
    }

    /// Tells all that keep track of writes which version one has got.
    fn report_issued(&mut self, id: ExchangeId) {
        self.notify_observers(|observers, world| observers.write_begins(world, id));

        let write = &self.exchanges[id];
        let subject = write.subject();
        let version = write.exchange.version;
        let requests = &self.clients.requests;
        if let Some(ttl_overrides) = &mut self.tiers.ttl_overrides
            && let Some(ttl) = requests.ttls(write.writer, write.rng_stream).cache
        {
            ttl_overrides.set_for_version(subject.namespace, subject.key, version, ttl);
        }
        if let Some(recorder) = &mut self.recorder
            && let Some(history) = requests.history(write.writer, write.rng_stream)
        {
            recorder.issued(history, version);
        }
        let change = write.writer.and_then(|writer| requests[writer].change);

        self.context
            .note(subject.namespace, subject.key, || StepKind::Issued {
                trace_id: subject.trace_id(),
                at: write.exchange.coordinator,
                version,
            });
        if let Some(change) = change {
            self.link_version(write.put.by, change, subject.key, version);
        }
    }
}
