//! State that all subsystems use: the trial, the clock with its pending events, the active faults,
//! the trace, and the number of events.

use edgelag_base::{Duration, KeyId, NamespaceIx, RngStream, Time, Version};

use crate::budget::Budget;
use crate::event::Event;
use crate::event_queue::{EventQueue, EventRank, Priority};
use crate::faults::Faults;
use crate::message::{Endpoints, MessageTag};
use crate::trace::{Payload, StepKind, TraceStep, Tracer};
use crate::trial::{OpScope, Trial};

/// The shared state of a trial.
pub(crate) struct Context<'a> {
    pub(crate) trial: &'a Trial<'a>,
    /// Which operations of the trial this world simulates.
    pub(crate) scope: OpScope,
    pub(crate) pending: EventQueue<Event>,
    /// `None` if the case has no faults.
    pub(crate) faults: Option<Box<Faults<'a>>>,
    /// Records everything that happens to one key; `None` if no key is traced.
    pub(crate) tracer: Option<Box<Tracer>>,
    /// The sum over all operations of a hash of random stream, finish time and returned version.
    /// Equal fingerprints mean equal responses.
    pub(crate) fingerprint: u64,
    /// Number of events so far.
    pub(crate) events: u64,
    pub(crate) budget: Budget,
    /// The last instant at which an event with the priority of reads was handled. Writes come first
    /// within an instant, so one that is handled at this time comes out of order.
    pub(crate) reads_started_at: Time,
}

impl<'a> Context<'a> {
    pub(crate) fn new(trial: &'a Trial<'a>, scope: OpScope) -> Context<'a> {
        Context {
            trial,
            scope,
            pending: EventQueue::default(),
            faults: None,
            tracer: None,
            fingerprint: 0,
            events: 0,
            budget: Budget::default(),
            reads_started_at: Time::MIN,
        }
    }

    #[inline]
    pub(crate) fn now(&self) -> Time {
        self.pending.now()
    }

    /// The faults, if any is active now.
    #[inline]
    pub(crate) fn active_faults(&self) -> Option<&Faults<'a>> {
        self.faults
            .as_deref()
            .filter(|faults| !faults.active.is_empty())
    }

    /// Schedules an event at a time.
    #[inline(always)]
    pub(crate) fn schedule_at(&mut self, at: Time, priority: Priority, event: impl Into<Event>) {
        // Counted here, where the kind of event is known at compile time.
        let event = event.into();
        self.events += u64::from(event.is_counted());
        self.pending.schedule_at(at, priority, event);
    }

    /// Like [`Context::at`], but `rank` decides the order within the instant.
    #[inline(always)]
    pub(crate) fn schedule_ranked(
        &mut self,
        at: Time,
        priority: Priority,
        rank: EventRank,
        event: impl Into<Event>,
    ) {
        let event = event.into();
        self.events += u64::from(event.is_counted());
        self.pending.schedule_ranked(at, priority, rank, event);
    }

    /// Schedules an event `delay` from now.
    #[inline(always)]
    pub(crate) fn schedule_after(
        &mut self,
        delay: Duration,
        priority: Priority,
        event: impl Into<Event>,
    ) {
        self.schedule_at(self.now() + delay, priority, event);
    }

    /// For how many events of the full traffic an event of a key counts that happens now.
    #[inline]
    pub(crate) fn weight_now(&self, namespace: NamespaceIx, key: KeyId) -> u64 {
        self.trial.weight(namespace, key, self.now())
    }

    /// Adds the response to an operation to the fingerprint.
    #[inline]
    pub(crate) fn fingerprint_response(
        &mut self,
        rng_stream: RngStream,
        at: Time,
        version: Version,
    ) {
        let label = at.label() ^ u64::from(version.number()).rotate_right(20);
        let hash = rng_stream.substream(label).bits();
        // A sum does not depend on the order in which an execution finds the responses.
        self.fingerprint = self.fingerprint.wrapping_add(hash);
    }

    /// Records a step of a key if the key is traced. Calls `what` only in this case.
    #[inline]
    pub(crate) fn record_step(
        &mut self,
        namespace: NamespaceIx,
        key: KeyId,
        make_step: impl FnOnce() -> StepKind,
    ) {
        if let Some(tracer) = &mut self.tracer
            && tracer.traces_key(namespace, key)
        {
            tracer.record(TraceStep {
                at: self.pending.now(),
                kind: make_step(),
            });
        }
    }

    /// Like [`Context::note`], for a step of a request that may be a probe.
    #[inline]
    pub(crate) fn record_request_step(
        &mut self,
        tag: MessageTag,
        make_step: impl FnOnce() -> StepKind,
    ) {
        if !tag.is_probe {
            self.record_step(tag.namespace, tag.key, make_step);
        }
    }

    /// Records a step that concerns all keys of a namespace, if one of them is traced.
    pub(crate) fn record_namespace_step(&mut self, namespace: NamespaceIx, kind: StepKind) {
        if let Some(tracer) = &mut self.tracer
            && tracer.traces_namespace(namespace)
        {
            tracer.record(TraceStep {
                at: self.pending.now(),
                kind,
            });
        }
    }

    /// Records that a message is sent. Without a delay, sender and receiver share a location and no
    /// message is needed.
    #[inline]
    pub(crate) fn record_sent(
        &mut self,
        tag: MessageTag,
        Endpoints { from, to }: Endpoints,
        delay: Option<Duration>,
        payload: Payload,
    ) {
        if self.tracer.is_some()
            && let Some(delay) = delay
        {
            let arrives = Some(self.now() + delay);
            self.record_request_step(tag, || StepKind::Sent {
                trace_id: tag.trace_id(),
                from,
                to,
                arrives,
                payload,
            });
        }
    }

    /// Records that a fault drops a message.
    #[cold]
    pub(crate) fn record_lost(&mut self, tag: MessageTag, Endpoints { from, to }: Endpoints) {
        self.record_request_step(tag, || StepKind::Lost {
            trace_id: tag.trace_id(),
            from,
            to,
        });
    }
}
