//! Returns responses from the coordinator to the requester.

use edgelag_base::{Duration, Failure};
use edgelag_model::cache::ReadResponse;
use edgelag_model::network::Leg;
use edgelag_model::replication::ReplicaOpKind;

use super::ReplicaHandler;
use crate::context::effect::Effect;
use crate::event::Event;
use crate::event::hold::ReplicaOpId;
use crate::event::priority;
use crate::faults::links::Dropped;
use crate::group::confirmations::EntryPoint;
use crate::request::SentValue;
use crate::request::message::{Endpoints, MessageTag};
use crate::trace::{Payload, StepKind};
use crate::trial::streams::StreamLabel;

impl ReplicaHandler<'_, '_> {
    /// Sends `response` from the coordinator to the requester. A fault may drop it in transit.
    #[inline(always)]
    pub(super) fn reply(&mut self, id: ReplicaOpId, response: ReadResponse) {
        let running = &mut self.replica_ops[id];
        running.response = Some(response);
        let tag = running.message_tag();
        let kind = running.replica_op.kind;
        let endpoints = Endpoints::new(running.replica_op.coordinator, running.from);
        let returns_value =
            kind == ReplicaOpKind::Read && !running.is_probe && response.failure.is_none();
        let value = if returns_value {
            Some(SentValue {
                thinning: running.thinning,
                ..SentValue::new(tag.namespace, tag.key, response.version)
            })
        } else {
            None
        };

        if returns_value && self.group.spec.policy.hedges_by_quantile() {
            let started_at = running.replica_op.started_at;
            let latency = self.context.now().since(started_at);
            let weight = self
                .context
                .trial
                .history_weight(tag.namespace, tag.key, started_at);
            self.group
                .read_latencies
                .record(endpoints.from, latency, weight);
        }
        if self.group.confirmation_entry_point(kind, running.from) == Some(EntryPoint::Leader) {
            self.end_confirmation(id);
        }

        self.context.record_request_step(tag, || StepKind::Replied {
            trace_id: tag.trace_id(),
            at: endpoints.from,
            response,
        });
        let Ok(delay) = self.transmit_reply(tag, endpoints, value) else {
            self.context.record_lost(tag, endpoints);
            return;
        };

        let payload = Payload::FromCoordinator(response.version);
        self.context.record_sent(tag, endpoints, delay, payload);
        self.schedule_reply(id, delay);
    }

    /// Transmits a response and returns its delay, or `None` if both endpoints are at the same
    /// location. Any `value` consumes bandwidth on the coordinator's link.
    #[inline]
    fn transmit_reply(
        &mut self,
        tag: MessageTag,
        endpoints: Endpoints,
        value: Option<SentValue>,
    ) -> Result<Option<Duration>, Dropped> {
        let stream = self
            .context
            .trial
            .response_label(
                StreamLabel::CoordinatorDown,
                Leg::Response,
                endpoints.from,
                endpoints.to,
            )
            .stream(tag.rng_stream);
        let delay = self.context.reply_delay(self.group.id, endpoints, stream);

        let Some(value) = value else {
            return delay;
        };
        self.stations
            .add_transfer(self.context, endpoints, delay, value)
    }

    /// Delivers the response to the requester after `delay`. Local writes complete synchronously.
    #[inline]
    fn schedule_reply(&mut self, id: ReplicaOpId, delay: Option<Duration>) {
        let running = &self.replica_ops[id];
        match (running.replica_op.kind, delay) {
            (ReplicaOpKind::Write, None) => self.receive_response(id),
            (ReplicaOpKind::Write, Some(delay)) => self.schedule(id, delay, Event::AtRequester),
            // Break ties between simultaneous responses by request order (`rank`). Scheduling order
            // would vary by execution mode, because computed reads schedule their responses earlier
            // than simulated reads do.
            (ReplicaOpKind::Read, _) => {
                let at = self.context.now() + delay.unwrap_or_default();
                let priority = running.priority();
                let rank = priority::response_rank(running.rank);
                let event = Event::AtRequester(self.replica_ops.hold(id));
                self.context.schedule_ranked(at, priority, rank, event);
            }
        }
    }

    pub(crate) fn receive_response(&mut self, id: ReplicaOpId) {
        let response = self.replica_ops[id]
            .response
            .expect("the coordinator has responded");
        self.return_to_requester(id, response);
    }

    /// Fails the request immediately, without a response from the coordinator.
    #[inline]
    pub(crate) fn fail(&mut self, id: ReplicaOpId, failure: Failure) {
        self.return_to_requester(id, ReadResponse::failed(failure, self.context.now()));
    }

    /// Completes the request with `result`. Only the first result is delivered.
    #[inline]
    fn return_to_requester(&mut self, id: ReplicaOpId, result: ReadResponse) {
        let running = &mut self.replica_ops[id];
        if running.has_result {
            return;
        }
        running.has_result = true;
        running.token_holder = None;
        let requester = running.requester;

        self.count_response(id, result);
        self.end_confirmation(id);
        self.effects.emit(Effect::FromReplicas(requester, result));
    }

    /// Records where a measured read was served and how long it waited for the replica to catch up.
    #[inline]
    fn count_response(&mut self, id: ReplicaOpId, result: ReadResponse) {
        let read = &self.replica_ops[id];
        let Some(reader) = read.measured_at else {
            return;
        };

        let key = read.replica_op.key;
        let weight = self.weight(read.requester, key);
        let is_from_leader = self.group.hosts_leader(read.replica_op.coordinator);
        self.meter
            .count_origin_response(reader, key, result, is_from_leader, read.strong, weight);

        if let Some(since) = read.waiting_since
            && result.read_at > since
        {
            self.meter.counters.record(result.read_at, |counters| {
                counters
                    .location(reader)
                    .routing
                    .count_wait(result.read_at.since(since), weight);
            });
        }
    }
}
