//! Purges: when a write commits, messages invalidate its key, or all keys of its tag, in caches.

use edgelag_base::dist::wait_for_batch;
use edgelag_base::{LocationIx, NamespaceIx, RngStream, Span, Time};
use edgelag_model::cache::{PurgeSpec, Tier};
use edgelag_model::case::{CacheGroup, Namespace};
use edgelag_model::network::Leg;

use crate::cache::capacity::CachePlace;
use crate::context::Context;
use crate::event::{CacheId, Event, Purge, WaitingPurgeId};
use crate::faults::connections::patience;
use crate::faults::{Dropped, Transmission};
use crate::group::NamespaceState;
use crate::requests::{CommittedWrite, WaitingPurge};
use crate::trace::{Payload, RequestTrace, Step, StepKind};
use crate::trial::streams::Purpose;
use crate::trial::{Part, Trial};
use crate::write_log::ScheduledEvent;
use crate::{World, priority};

/// A purge message that is about to be sent.
#[derive(Clone, Copy)]
struct PurgeMessage<'a> {
    caches: CacheGroup,
    /// The location of the caches.
    to: LocationIx,
    rules: &'a PurgeSpec,
    write: CommittedWrite,
    /// When it is sent.
    leaves: Time,
    /// The parent of its random streams. All purges of a batch have the same.
    draws: RngStream,
}

impl<'a> PurgeMessage<'a> {
    /// The messages of a write to some caches: none if they are not purged, two if purges are
    /// repeated.
    fn all(
        trial: &Trial,
        state: &NamespaceState<'a>,
        caches: CacheGroup,
        write: CommittedWrite,
    ) -> impl Iterator<Item = PurgeMessage<'a>> + use<'a> {
        let first = caches.purge(state.spec).map(|(to, rules)| {
            let message = PurgeMessage {
                caches,
                to,
                rules,
                write,
                leaves: write.at,
                draws: write.rng_stream,
            };
            message.in_next_batch(trial, state.stream)
        });
        let repeated = first.and_then(PurgeMessage::repetition);
        first.into_iter().chain(repeated)
    }

    /// Makes it a part of the next batch of its sender, if purges are collected.
    fn in_next_batch(mut self, trial: &Trial, namespace_stream: RngStream) -> PurgeMessage<'a> {
        if self.rules.batch == Span::ZERO {
            return self;
        }

        let timer = Purpose::PurgeBatch.of(namespace_stream);
        self.leaves = self.leaves + wait_for_batch(self.rules.batch, self.leaves, timer);
        self.draws = timer
            .substream(self.leaves.label())
            .substream(trial.streams.location(self.write.coordinator));
        self
    }

    fn repetition(mut self) -> Option<PurgeMessage<'a>> {
        self.leaves = self.leaves + self.rules.repeat_after?;
        self.draws = Purpose::RepeatedPurge.of(self.draws);
        Some(self)
    }

    fn tier(&self) -> Tier {
        self.caches.tier()
    }

    /// The random stream of this message for a purpose.
    fn rng_stream(&self, trial: &Trial, purpose: Purpose) -> RngStream {
        purpose
            .nth(self.draws, self.tier() as u16)
            .substream(trial.streams.location(self.to))
    }

    /// Whether the message is lost even without faults.
    fn is_lost(&self, trial: &Trial) -> bool {
        let draw = self.rng_stream(trial, Purpose::PurgeLoss);
        self.rules.loss.occurs(draw.bits())
    }

    /// The network delay without faults.
    fn transit(&self, trial: &Trial) -> Span {
        let rng_stream = self.rng_stream(trial, Purpose::PurgeTransit);
        let hop = trial.hop(Leg::Request, self.write.coordinator, self.to, rng_stream);
        hop.unwrap_or_default()
    }

    /// The arrival time without faults, if the message is not lost.
    fn arrives(&self, trial: &Trial) -> Time {
        let arrives = self.leaves + self.transit(trial);
        match &self.rules.delay {
            Some(delay) => arrives + delay.first_of(self.rng_stream(trial, Purpose::PurgeDelay)),
            None => arrives,
        }
    }

    /// The delay that faults add, unless the message is lost, with or without their help.
    fn fault_delay(&self, context: &Context, namespace: &Namespace) -> Result<Span, Dropped> {
        let trial = context.trial;
        if self.is_lost(trial) {
            return Err(Dropped);
        }
        let Some(faults) = &context.faults else {
            return Ok(Span::ZERO);
        };

        let rng_stream = self.rng_stream(trial, Purpose::Loss);
        faults.extra_delay(Transmission {
            from: self.write.coordinator,
            to: self.to,
            at: self.leaves,
            delay: self.transit(trial),
            rng_stream,
            patience: patience(namespace),
        })
    }

    fn waiting(&self) -> WaitingPurge {
        WaitingPurge {
            caches: self.caches,
            write: self.write,
            draws: self.draws,
        }
    }

    /// The event of its arrival.
    fn event(&self, namespace: NamespaceIx) -> Event {
        Event::PurgeAtCaches(Purge {
            namespace,
            caches: self.caches,
            key: self.write.key,
        })
    }
}

impl NamespaceState<'_> {
    /// Sends the purges of a write that has just committed.
    pub(crate) fn send_purges(&mut self, context: &mut Context, write: CommittedWrite) {
        let is_measured = write.at >= context.trial.case.warmup;
        let weight = context.trial.weight(self.index, write.key, write.at);
        for &caches in &self.purged_caches {
            for message in PurgeMessage::all(context.trial, self, caches, write) {
                if is_measured && message.tier() == Tier::Edge {
                    self.tally.edge_purges += weight;
                }

                // Only faults and traces depend on the time at which a message is handled.
                let is_timed = context.faults.is_some() || context.tracer.is_some();
                if is_timed && message.leaves > write.at {
                    let id = self.waiting_purges.insert(message.waiting());
                    let event = Event::PurgeDue(self.index, id);
                    context.at(message.leaves, priority::PURGE, event);
                } else {
                    self.send_purge(context, &message);
                }
            }
        }

        if context.part == Part::Writes && !self.purged_caches.is_empty() {
            self.log.purges.push(write);
        }
    }

    /// Sends a purge that has waited for its batch, or for the time of its repetition.
    pub(crate) fn send_waiting_purge(&mut self, context: &mut Context, id: WaitingPurgeId) {
        let waiting = self.waiting_purges.remove(id);
        let Some((to, rules)) = waiting.caches.purge(self.spec) else {
            return;
        };

        let message = PurgeMessage {
            caches: waiting.caches,
            to,
            rules,
            write: waiting.write,
            leaves: context.now(),
            draws: waiting.draws,
        };
        self.send_purge(context, &message);
    }

    /// Sends one message, through the faults that are active now.
    fn send_purge(&self, context: &mut Context, message: &PurgeMessage) {
        let trial = context.trial;
        let write = message.write;
        let fault_delay = message.fault_delay(context, self.spec);

        if let Some(tracer) = &mut context.tracer
            && tracer.watches(self.index, write.key)
        {
            let what = StepKind::Sent {
                trace_id: RequestTrace::of(write.rng_stream),
                from: write.coordinator,
                to: message.to,
                arrives: fault_delay.ok().map(|delay| message.arrives(trial) + delay),
                payload: Payload::Purge(message.tier()),
            };
            tracer.note(Step {
                at: message.leaves,
                what,
            });
        }

        let Ok(fault_delay) = fault_delay else { return };
        context.events += 1;
        // Otherwise, `schedule_past_purges` delivers it when the reads are simulated.
        if context.part == Part::Everything {
            let at = message.arrives(trial) + fault_delay;
            context.at(at, priority::PURGE, message.event(self.index));
        }
    }

    /// Adds to `scheduled` the purges that recorded writes send to the caches of a group of
    /// locations.
    pub(crate) fn schedule_past_purges(
        &self,
        trial: &Trial,
        writes: &[CommittedWrite],
        group: &[LocationIx],
        scheduled: &mut Vec<ScheduledEvent>,
    ) {
        let mut purged = self.purged_caches.clone();
        purged.retain(|caches| {
            group
                .iter()
                .any(|&location| caches.serves(self.spec, location))
        });

        for &write in writes {
            for &caches in &purged {
                for message in PurgeMessage::all(trial, self, caches, write) {
                    if message.is_lost(trial) {
                        continue;
                    }
                    scheduled.push(ScheduledEvent {
                        namespace: self.index,
                        key: write.key,
                        at: message.arrives(trial),
                        priority: priority::PURGE,
                        event: message.event(self.index),
                    });
                }
            }
        }
    }
}

impl World<'_> {
    /// A purge reaches its caches, which no longer serve the written key or all keys of its tag as
    /// fresh.
    pub(crate) fn apply_purge(&mut self, purge: Purge) {
        let Purge {
            namespace,
            caches,
            key,
        } = purge;
        let state = &mut self.namespaces[namespace];
        let spec = state.spec;
        let Some((at, rules)) = caches.purge(spec) else {
            return;
        };
        let now = self.context.now();
        let tier = caches.tier();

        let mut purged = Vec::new();
        for (sub_cache, cache) in (0..=u16::MAX).zip(state.caches_mut(caches)) {
            let before = purged.len();
            cache.purge(rules, key, spec.catalogue.count(), now, &mut purged);

            let id = CacheId {
                namespace,
                tier,
                location: at,
                sub_cache,
            };
            for &key in &purged[before..] {
                self.context.entry_changes(id, key);
            }

            // A soft purge keeps the entries, so they still take room.
            if !rules.soft
                && let Some(bounded_caches) = &mut self.tiers.bounded_caches
            {
                let place = CachePlace {
                    namespace,
                    tier,
                    at,
                    sub_cache,
                };
                for &key in &purged[before..] {
                    bounded_caches.remove(place, key);
                }
            }
        }

        for key in purged {
            if !rules.soft {
                self.context
                    .note(namespace, key, || StepKind::Dropped { tier, at });
            }
            self.serving_changed(namespace, key, |reader| caches.serves(spec, reader));
        }
    }
}
