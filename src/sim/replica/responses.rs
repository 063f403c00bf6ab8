//! Responses on their way from the coordinator to the requester.

use edgelag_base::{Duration, Failure};
use edgelag_model::cache::Snapshot;
use edgelag_model::network::Leg;
use edgelag_model::replication::ExchangeKind;

use super::ReplicaHandler;
use crate::effect::Effect;
use crate::event::Event;
use crate::faults::links::Dropped;
use crate::group::confirmations::EntryPoint;
use crate::hold::ExchangeId;
use crate::message::{Endpoints, Subject};
use crate::priority;
use crate::requests::SentValue;
use crate::trace::{Payload, StepKind};
use crate::trial::streams::Purpose;

impl ReplicaHandler<'_, '_> {
    /// Sends the response of the coordinator to the requester.
    #[inline(always)]
    pub(super) fn reply(&mut self, id: ExchangeId, snapshot: Snapshot) {
        let running = &mut self.exchanges[id];
        running.response = Some(snapshot);
        let subject = running.subject();
        let kind = running.exchange.kind;
        let ends = Endpoints::new(running.exchange.coordinator, running.from);
        let has_read =
            kind == ExchangeKind::Read && !running.is_probe && snapshot.failure.is_none();
        let value = if has_read {
            Some(SentValue {
                thinning: running.thinning,
                ..SentValue::new(subject.namespace, subject.key, snapshot.version)
            })
        } else {
            None
        };

        if has_read && self.group.spec.policy.hedges_by_quantile() {
            let latency = self.context.now().since(running.exchange.begun);
            let weight = self
                .context
                .trial
                .stratum_size(subject.namespace, subject.key);
            self.group.read_latencies.record(ends.from, latency, weight);
        }
        if self.group.confirming_entry(kind, running.from) == Some(EntryPoint::Leader) {
            self.end_confirmation(id);
        }

        self.context.note_request(subject, || StepKind::Replied {
            trace_id: subject.trace_id(),
            at: ends.from,
            snapshot,
        });
        let Ok(delay) = self.transmit_reply(subject, ends, value) else {
            self.context.note_lost(subject, ends);
            return;
        };

        let payload = Payload::FromCoordinator(snapshot.version);
        self.context.note_sent(subject, ends, delay, payload);
        self.schedule_reply(id, delay);
    }

    /// Puts a response on the network and returns its delay; `None` within one location. The
    /// `value` in it, if any, occupies the link of the coordinator.
    #[inline]
    fn transmit_reply(
        &mut self,
        subject: Subject,
        ends: Endpoints,
        value: Option<SentValue>,
    ) -> Result<Option<Duration>, Dropped> {
        let stream = self
            .context
            .trial
            .response_purpose(Purpose::CoordinatorDown, Leg::Response, ends.from, ends.to)
            .of(subject.rng_stream);
        let delay = self.context.reply_delay(subject.namespace, ends, stream);

        let Some(value) = value else {
            return delay;
        };
        self.stations.add_transfer(self.context, ends, delay, value)
    }

    /// Lets a response reach the requester after `delay`.
    #[inline]
    fn schedule_reply(&mut self, id: ExchangeId, delay: Option<Duration>) {
        let running = &self.exchanges[id];
        match (running.exchange.kind, delay) {
            (ExchangeKind::Write, None) => self.receive_response(id),
            (ExchangeKind::Write, Some(delay)) => self.schedule(id, delay, Event::AtRequester),
            // Computed reads are scheduled earlier, so the order must not depend on that.
            (ExchangeKind::Read, _) => {
                let at = self.context.now() + delay.unwrap_or_default();
                let priority = running.priority();
                let rank = priority::rank_of_response(running.rank);
                let event = Event::AtRequester(self.exchanges.hold(id));
                self.context.at_ranked(at, priority, rank, event);
            }
        }
    }

    pub(crate) fn receive_response(&mut self, id: ExchangeId) {
        let response = self.exchanges[id]
            .response
            .expect("the coordinator has responded");
        self.return_to_requester(id, response);
    }

    /// Gives the requester a failure at once, without a message from the coordinator.
    #[inline]
    pub(crate) fn fail(&mut self, id: ExchangeId, failure: Failure) {
        self.return_to_requester(id, Snapshot::failed(failure, self.context.now()));
    }

    /// Passes a result to the requester, unless it already has one.
    #[inline]
    fn return_to_requester(&mut self, id: ExchangeId, result: Snapshot) {
        let running = &mut self.exchanges[id];
        if running.is_answered {
            return;
        }
        running.is_answered = true;
        running.token_holder = None;
        let requester = running.requester;

        self.count_response(id, result);
        self.end_confirmation(id);
        self.effects.emit(Effect::FromReplicas(requester, result));
    }

    /// Counts where a measured read has ended, and how long it has waited there.
    #[inline]
    fn count_response(&mut self, id: ExchangeId, result: Snapshot) {
        let read = &self.exchanges[id];
        let Some(reader) = read.measured_at else {
            return;
        };

        let key = read.exchange.key;
        let weight = self.weight(read.requester, key);
        let is_from_leader = self.group.leads(read.exchange.coordinator);
        self.meter
            .count_origin_response(reader, key, result, is_from_leader, read.strong, weight);

        if let Some(since) = read.waiting_since
            && result.read_at > since
        {
            self.meter.tally.record(result.read_at, |tally| {
                tally
                    .location(reader)
                    .routing
                    .count_wait(result.read_at.since(since), weight);
            });
        }
    }
}
