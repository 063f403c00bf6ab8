//! Bundles the state that every subsystem needs: the trial, clock, event queue, active faults,
//! tracer, and event count.

pub(crate) mod budget;
mod daily_limits;
pub(crate) mod effect;
pub(crate) mod network;

use std::ops::Range;

use edgelag_base::{ClientGroupIx, Duration, KeyId, NamespaceIx, RngStream, Time, Version};
use edgelag_model::price::DailyLimits;

use crate::context::budget::Budget;
use crate::context::daily_limits::DailyUsage;
use crate::counters::{TokenFlow, Transient, Transients};
use crate::event::{Event, GroupId};
use crate::event_queue::{EventQueue, EventRank, Priority};
use crate::faults::Faults;
use crate::request::message::{Endpoints, MessageTag};
use crate::trace::{Payload, StepKind, TraceStep, Tracer};
use crate::trial::{OpScope, Trial};

/// State shared by all subsystems in a world.
pub(crate) struct Context<'a> {
    pub(crate) trial: &'a Trial<'a>,
    /// The subset of the trial's operations that this world simulates.
    pub(crate) scope: OpScope,
    pub(crate) pending: EventQueue<Event>,
    /// Fault state, or `None` if the case has no faults.
    pub(crate) faults: Option<Box<Faults<'a>>>,
    /// The tracer for a single key, or `None` if tracing is off.
    pub(crate) tracer: Option<Box<Tracer>>,
    /// An order-independent checksum for verifying that two runs produced the same responses. It
    /// sums a hash of each operation's RNG stream, finish time, and returned version.
    pub(crate) fingerprint: u64,
    /// The number of events so far that count toward simulation cost.
    pub(crate) events: u64,
    pub(crate) budget: Budget,
    pub(crate) transients: Transients,
    /// The account's requests, indexed like [`DailyLimits::KINDS`].
    pub(crate) daily_usage: [DailyUsage; DailyLimits::KINDS.len()],
    /// When the event loop last handled an event at `READ_RESPONSE` priority or later. Remaining
    /// arrivals with this timestamp get read priority, so that a replayed write can't overtake the
    /// read before it in the trace.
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
            transients: Transients::default(),
            daily_usage: Default::default(),
            reads_started_at: Time::MIN,
        }
    }

    #[inline]
    pub(crate) fn now(&self) -> Time {
        self.pending.now()
    }

    /// Notes state that is changing during `times`, which a fast-forwarded trial must not skip.
    pub(crate) fn note_transient(&mut self, transient: Transient, times: Range<Time>) {
        self.transients.note(self.trial.plateaus, transient, times);
    }

    /// Counts a change to one of `group`'s retry budgets, which may be draining.
    pub(crate) fn count_retry_tokens(&mut self, group: ClientGroupIx, flow: TokenFlow) {
        let now = self.now();
        self.transients
            .count_retry_tokens(self.trial.plateaus, group, flow, now);
    }

    /// Returns the fault state, or `None` if no fault is currently active.
    #[inline]
    pub(crate) fn active_faults(&self) -> Option<&Faults<'a>> {
        self.faults
            .as_deref()
            .filter(|faults| !faults.active.is_empty())
    }

    /// Schedules `event` at an absolute time.
    #[inline(always)]
    pub(crate) fn schedule_at(&mut self, at: Time, priority: Priority, event: impl Into<Event>) {
        // Count the event now instead of when it fires, since inlining makes its variant a
        // compile-time constant here.
        let event = event.into();
        self.events += u64::from(event.is_counted());
        self.pending.schedule_at(at, priority, event);
    }

    /// Schedules `event` like `schedule_at`, using `rank` to break ties between events with the
    /// same time and priority.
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

    /// Schedules `event` to fire after `delay`.
    #[inline(always)]
    pub(crate) fn schedule_after(
        &mut self,
        delay: Duration,
        priority: Priority,
        event: impl Into<Event>,
    ) {
        self.schedule_at(self.now() + delay, priority, event);
    }

    /// Returns the current sampling weight for `key`: how many events in the unsampled workload
    /// each simulated event represents.
    #[inline]
    pub(crate) fn weight_now(&self, namespace: NamespaceIx, key: KeyId) -> u64 {
        self.trial.weight(namespace, key, self.now())
    }

    /// Folds an operation's response into the fingerprint.
    #[inline]
    pub(crate) fn fingerprint_response(
        &mut self,
        rng_stream: RngStream,
        at: Time,
        version: Version,
    ) {
        let label = at.label() ^ u64::from(version.number()).rotate_right(20);
        let hash = rng_stream.substream(label).bits();
        // Addition commutes, so the fingerprint doesn't depend on execution order.
        self.fingerprint = self.fingerprint.wrapping_add(hash);
    }

    /// Records a trace step for `key`. Calls `make_step` only if the key is being traced.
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

    /// Records a trace step for a request, unless the request is a probe (a synthetic read that
    /// measures freshness).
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

    /// Records a namespace-wide trace step if the traced key belongs to `namespace`.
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

    /// Records a trace step that concerns all keys in `group`, if the traced key is one of them.
    pub(crate) fn record_group_step(&mut self, group: GroupId, kind: StepKind) {
        if let Some(tracer) = &self.tracer
            && GroupId::for_key(self.trial.case, tracer.namespace, tracer.key) == group
        {
            self.record_namespace_step(group.namespace, kind);
        }
    }

    /// Records a message send in the trace. A `delay` of `None` means the sender and receiver are
    /// colocated, so there is no message to record.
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

    /// Records in the trace that a fault dropped a message.
    #[cold]
    pub(crate) fn record_lost(&mut self, tag: MessageTag, Endpoints { from, to }: Endpoints) {
        self.record_request_step(tag, || StepKind::Lost {
            trace_id: tag.trace_id(),
            from,
            to,
        });
    }
}
