//! Cache invalidation. A committed write sends purge messages for its key, or for every key that
//! shares its tag.

use edgelag_base::dist::wait_for_batch;
use edgelag_base::{Duration, KeyId, LocationIx, NamespaceIx, RngStream, Time};
use edgelag_model::cache::{CacheInput, EntryChange, PurgeSpec, Tier};
use edgelag_model::case::{CacheGroup, Namespace};
use edgelag_model::network::Leg;

use super::CacheHandler;
use super::tiers::served_location;
use crate::context::Context;
use crate::event::priority;
use crate::event::{CacheEvent, WaitingPurgeId};
use crate::faults::connections::retransmit_limit;
use crate::faults::{Dropped, Transmission};
use crate::group::ReplicaGroups;
use crate::group::write_log::{LoggedEvent, ScheduledEvent};
use crate::request::{CommittedWrite, WaitingPurge};
use crate::trace::{Payload, StepKind, TraceId, TraceStep};
use crate::trial::streams::StreamLabel;
use crate::trial::{OpScope, Trial};

/// An outgoing purge for one write and one cache group.
#[derive(Clone, Copy)]
struct PurgeMessage<'a> {
    namespace: NamespaceIx,
    caches: CacheGroup,
    /// The location hosting `caches`.
    to: LocationIx,
    rules: &'a PurgeSpec,
    write: CommittedWrite,
    sent_at: Time,
    /// The parent RNG stream, shared by all purges in a batch.
    parent_stream: RngStream,
}

impl<'a> PurgeMessage<'a> {
    /// Returns the purges that `write` sends to `caches`: normally one, two with `repeat_after`,
    /// and none if purging is off for those caches.
    fn all(
        trial: &Trial,
        groups: &ReplicaGroups<'a>,
        caches: CacheGroup,
        write: CommittedWrite,
    ) -> impl Iterator<Item = PurgeMessage<'a>> + use<'a> {
        let first = caches.purge(groups.spec).map(|(to, rules)| {
            let message = PurgeMessage {
                namespace: groups.index,
                caches,
                to,
                rules,
                write,
                sent_at: write.at,
                parent_stream: write.rng_stream,
            };
            message.in_next_batch(trial, groups.stream)
        });
        let repeat = first.and_then(PurgeMessage::repeat);
        first.into_iter().chain(repeat)
    }

    /// Defers the message to its sender's next batch, if batching is enabled.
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

    /// Derives this message's RNG stream for `label`.
    fn rng_stream(&self, trial: &Trial, label: StreamLabel) -> RngStream {
        label
            .nth(self.parent_stream, self.tier() as u16)
            .substream(trial.streams.location(self.to))
    }

    /// Returns true if the configured purge loss drops this message. Ignores faults.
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

    /// Returns the network delay, ignoring faults.
    fn network_delay(&self, trial: &Trial) -> Duration {
        let rng_stream = self.rng_stream(trial, StreamLabel::PurgeTransit);
        let hop = trial.hop(Leg::Request, self.write.coordinator, self.to, rng_stream);
        hop.unwrap_or_default()
    }

    /// Returns the arrival time, ignoring faults and message loss.
    fn arrives_at(&self, trial: &Trial) -> Time {
        let arrives_at = self.sent_at + self.network_delay(trial);
        match &self.rules.delay {
            Some(delay) => {
                arrives_at + delay.sample_once(self.rng_stream(trial, StreamLabel::PurgeDelay))
            }
            None => arrives_at,
        }
    }

    /// Returns the extra delay caused by faults, or `Dropped` if a fault or ordinary purge loss
    /// drops the message.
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

    fn arrival_event(&self) -> CacheEvent {
        CacheEvent::Purge(self.caches, self.write.key)
    }
}

impl CacheHandler<'_, '_> {
    /// Sends or schedules the purges for a newly committed write.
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
            for message in PurgeMessage::all(self.context.trial, self.groups, caches, write) {
                if is_measured && message.tier() == Tier::Edge {
                    self.meter
                        .counters
                        .record(write.at, |counters| counters.edge_purges += weight);
                }

                // A deferred purge needs its own event at send time only if faults or tracing are
                // enabled. Otherwise, process it now and save an event.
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

    /// Sends a batched or repeated purge that is now due.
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

    /// Sends one purge, subject to the currently active faults.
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
        // When writes and reads run in separate passes, `schedule_logged_purges` delivers the purge
        // during the read pass instead.
        if self.context.scope == OpScope::Everything {
            let at = message.arrives_at(trial) + fault_delay;
            self.schedule(at, priority::PURGE, message.arrival_event());
        }
    }

    /// Replays the purges for logged `writes`. Appends an arrival event to `events` for each purge
    /// that reaches a cache serving one of `locations`.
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
                for message in PurgeMessage::all(trial, self.groups, caches, write) {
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

    /// Invalidates the entries in `caches` that are covered by a purge for `written_key`.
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
                let warm_start = self
                    .context
                    .trial
                    .warm_start(cache, key, self.context.now());
                if self.apply(cache, key, CacheInput::Purged(warm_start)).entry
                    == Some(EntryChange::Removed)
                {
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
