//! Purges: when a write commits, messages invalidate its key, or all keys of its tag, in caches.

use edgelag_base::dist::wait_for_batch;
use edgelag_base::{Duration, KeyId, LocationIx, NamespaceIx, RngStream, Time};
use edgelag_model::cache::{CacheInput, EntryChange, PurgeSpec, Tier};
use edgelag_model::case::{CacheGroup, Namespace};
use edgelag_model::network::Leg;

use super::CacheHandler;
use super::tiers::served_location;
use crate::context::Context;
use crate::event::{CacheEvent, WaitingPurgeId};
use crate::faults::connections::retransmit_limit;
use crate::faults::{Dropped, Transmission};
use crate::group::ReplicaGroup;
use crate::priority;
use crate::requests::{CommittedWrite, WaitingPurge};
use crate::trace::{Payload, StepKind, TraceId, TraceStep};
use crate::trial::streams::StreamLabel;
use crate::trial::{OpScope, Trial};
use crate::write_log::{LoggedEvent, ScheduledEvent};

/// A purge message that is about to be sent.
#[derive(Clone, Copy)]
struct PurgeMessage<'a> {
    namespace: NamespaceIx,
    caches: CacheGroup,
    /// The location of the caches.
    to: LocationIx,
    rules: &'a PurgeSpec,
    write: CommittedWrite,
    /// When it is sent.
    sent_at: Time,
    /// The parent of its random streams. All purges of a batch have the same.
    parent_stream: RngStream,
}

impl<'a> PurgeMessage<'a> {
    /// The messages of a write to some caches: none if they are not purged, two if purges are
    /// repeated.
    fn all(
        trial: &Trial,
        group: &ReplicaGroup<'a>,
        caches: CacheGroup,
        write: CommittedWrite,
    ) -> impl Iterator<Item = PurgeMessage<'a>> + use<'a> {
        let first = caches.purge(group.spec).map(|(to, rules)| {
            let message = PurgeMessage {
                namespace: group.index,
                caches,
                to,
                rules,
                write,
                sent_at: write.at,
                parent_stream: write.rng_stream,
            };
            message.in_next_batch(trial, group.stream)
        });
        let repeat = first.and_then(PurgeMessage::repeat);
        first.into_iter().chain(repeat)
    }

    /// Makes it a part of the next batch of its sender, if purges are collected.
    fn in_next_batch(mut self, trial: &Trial, namespace_stream: RngStream) -> PurgeMessage<'a> {
        if self.rules.batch == Duration::ZERO {
            return self;
        }

        let timer = StreamLabel::PurgeBatch.stream(namespace_stream);
        self.sent_at = self.sent_at + wait_for_batch(self.rules.batch, self.sent_at, timer);
        self.parent_stream = timer
            .substream(self.sent_at.label())
            .substream(trial.streams.location(self.write.coordinator));
        self
    }

    fn repeat(mut self) -> Option<PurgeMessage<'a>> {
        self.sent_at = self.sent_at + self.rules.repeat_after?;
        self.parent_stream = StreamLabel::RepeatedPurge.stream(self.parent_stream);
        Some(self)
    }

    fn tier(&self) -> Tier {
        self.caches.tier()
    }

    /// The random stream of this message for a purpose.
    fn rng_stream(&self, trial: &Trial, label: StreamLabel) -> RngStream {
        label
            .nth(self.parent_stream, self.tier() as u16)
            .substream(trial.streams.location(self.to))
    }

    /// Whether the message is lost even without faults.
    fn is_lost(&self, trial: &Trial) -> bool {
        let CommittedWrite { key, at, .. } = self.write;
        if let Some(sample) = &trial.sample
            && self.rules.has_independent_loss()
            && let Some(is_lost) = sample.loses_purge(self.namespace, key, self.caches, at)
        {
            return is_lost;
        }

        let draw = self.rng_stream(trial, StreamLabel::PurgeLoss);
        self.rules.loss.occurs(draw.bits())
    }

    /// The network delay without faults.
    fn network_delay(&self, trial: &Trial) -> Duration {
        let rng_stream = self.rng_stream(trial, StreamLabel::PurgeTransit);
        let hop = trial.hop(Leg::Request, self.write.coordinator, self.to, rng_stream);
        hop.unwrap_or_default()
    }

    /// The arrival time without faults, if the message is not lost.
    fn arrives_at(&self, trial: &Trial) -> Time {
        let arrives_at = self.sent_at + self.network_delay(trial);
        match &self.rules.delay {
            Some(delay) => {
                arrives_at + delay.sample_once(self.rng_stream(trial, StreamLabel::PurgeDelay))
            }
            None => arrives_at,
        }
    }

    /// The delay that faults add, unless the message is lost, with or without their help.
    fn fault_delay(&self, context: &Context, namespace: &Namespace) -> Result<Duration, Dropped> {
        let trial = context.trial;
        if self.is_lost(trial) {
            return Err(Dropped);
        }
        let Some(faults) = &context.faults else {
            return Ok(Duration::ZERO);
        };

        let rng_stream = self.rng_stream(trial, StreamLabel::Loss);
        faults.extra_delay(Transmission {
            from: self.write.coordinator,
            to: self.to,
            at: self.sent_at,
            delay: self.network_delay(trial),
            rng_stream,
            retransmit_limit: retransmit_limit(namespace),
        })
    }

    fn as_waiting(&self) -> WaitingPurge {
        WaitingPurge {
            caches: self.caches,
            write: self.write,
            rng_stream: self.parent_stream,
        }
    }

    /// The event of its arrival.
    fn arrival_event(&self) -> CacheEvent {
        CacheEvent::Purge(self.caches, self.write.key)
    }
}

impl CacheHandler<'_, '_> {
    /// Sends the purges of a write that has just committed.
    pub(crate) fn send_purges(&mut self, write: CommittedWrite) {
        let is_measured = self
            .context
            .trial
            .case
            .measures_commit(self.tiers.index, write.at);
        let weight = self
            .context
            .trial
            .weight(self.tiers.index, write.key, write.at);
        for position in 0..self.tiers.purge_targets.len() {
            let caches = self.tiers.purge_targets[position];
            for message in PurgeMessage::all(self.context.trial, self.group, caches, write) {
                if is_measured && message.tier() == Tier::Edge {
                    self.meter
                        .counters
                        .record(write.at, |counters| counters.edge_purges += weight);
                }

                // Only faults and traces depend on the time at which a message is handled.
                let needs_send_event =
                    self.context.faults.is_some() || self.context.tracer.is_some();
                if needs_send_event && message.sent_at > write.at {
                    let id = self.tiers.waiting_purges.insert(message.as_waiting());
                    self.schedule(message.sent_at, priority::PURGE, CacheEvent::PurgeDue(id));
                } else {
                    self.send_purge(&message);
                }
            }
        }

        if self.context.scope == OpScope::Writes && !self.tiers.purge_targets.is_empty() {
            self.tiers.log.purges.push(write);
        }
    }

    /// Sends a purge that has waited for its batch, or for the time of its repetition.
    pub(super) fn send_waiting_purge(&mut self, id: WaitingPurgeId) {
        let waiting = self.tiers.waiting_purges.remove(id);
        let Some((to, rules)) = waiting.caches.purge(self.tiers.spec) else {
            return;
        };

        let message = PurgeMessage {
            namespace: self.tiers.index,
            caches: waiting.caches,
            to,
            rules,
            write: waiting.write,
            sent_at: self.context.now(),
            parent_stream: waiting.rng_stream,
        };
        self.send_purge(&message);
    }

    /// Sends one message, through the faults that are active now.
    fn send_purge(&mut self, message: &PurgeMessage) {
        let trial = self.context.trial;
        let write = message.write;
        let fault_delay = message.fault_delay(self.context, self.tiers.spec);

        if let Some(tracer) = &mut self.context.tracer
            && tracer.traces_key(self.tiers.index, write.key)
        {
            let what = StepKind::Sent {
                trace_id: TraceId::new(write.rng_stream),
                from: write.coordinator,
                to: message.to,
                arrives: fault_delay
                    .ok()
                    .map(|delay| message.arrives_at(trial) + delay),
                payload: Payload::Purge(message.tier()),
            };
            tracer.record(TraceStep {
                at: message.sent_at,
                kind: what,
            });
        }

        let Ok(fault_delay) = fault_delay else { return };
        self.context.events += 1;
        // Otherwise, `schedule_past_purges` delivers it when the reads are simulated.
        if self.context.scope == OpScope::Everything {
            let at = message.arrives_at(trial) + fault_delay;
            self.schedule(at, priority::PURGE, message.arrival_event());
        }
    }

    /// Adds to `scheduled` the purges that recorded writes send to the caches of a group of
    /// locations.
    pub(crate) fn schedule_logged_purges(
        &self,
        writes: &[CommittedWrite],
        locations: &[LocationIx],
        events: &mut Vec<ScheduledEvent>,
    ) {
        let trial = self.context.trial;
        let mut targets = self.tiers.purge_targets.clone();
        targets.retain(|caches| {
            locations
                .iter()
                .any(|&location| caches.serves(self.tiers.spec, location))
        });

        for &write in writes {
            for &caches in &targets {
                for message in PurgeMessage::all(trial, self.group, caches, write) {
                    if message.is_lost(trial) {
                        continue;
                    }
                    events.push(ScheduledEvent {
                        namespace: self.tiers.index,
                        key: write.key,
                        at: message.arrives_at(trial),
                        priority: priority::PURGE,
                        event: LoggedEvent::Cache(message.arrival_event()),
                    });
                }
            }
        }
    }

    /// The purge for a write of `written` reaches a group of caches.
    pub(super) fn purge(&mut self, caches: CacheGroup, written_key: KeyId) {
        let spec = self.tiers.spec;
        let Some(location) = served_location(spec, caches) else {
            return;
        };

        let mut keys = Vec::new();
        for cache in self.tiers.serving(caches.tier(), location) {
            self.tiers
                .get(cache)
                .find_purged(written_key, spec.catalog.count(), &mut keys);

            for key in keys.drain(..) {
                if self.apply(cache, key, CacheInput::Purged).entry == Some(EntryChange::Removed) {
                    self.context
                        .record_step(cache.namespace, key, || StepKind::Purged {
                            tier: cache.tier,
                            at: cache.host(spec),
                        });
                }
            }
        }
    }
}
