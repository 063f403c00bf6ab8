//! State that all subsystems use: the trial, the clock with its pending events, the active faults,
//! the trace, and the number of events.

use edgelag_base::{Duration, KeyId, NamespaceIx, RngStream, Time, Version};

use crate::budget::Budget;
use crate::event::Event;
use crate::event_queue::{EventRank, Pending, Priority};
use crate::faults::Faults;
use crate::message::{Endpoints, Subject};
use crate::trace::{Payload, Step, StepKind, Tracer};
use crate::trial::{Part, Trial};

/// The shared state of a trial.
pub(crate) struct Context<'a> {
    pub(crate) trial: &'a Trial<'a>,
    /// Which operations of the trial this world simulates.
    pub(crate) part: Part,
    pub(crate) pending: Pending<Event>,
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
    pub(crate) reads_begun: Time,
}

impl<'a> Context<'a> {
    pub(crate) fn new(trial: &'a Trial<'a>, part: Part) -> Context<'a> {
        Context {
            trial,
            part,
            pending: Pending::default(),
            faults: None,
            tracer: None,
            fingerprint: 0,
            events: 0,
            budget: Budget::default(),
            reads_begun: Time::MIN,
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
    pub(crate) fn at(&mut self, at: Time, priority: Priority, event: impl Into<Event>) {
        // Counted here, where the kind of event is known at compile time.
        let event = event.into();
        self.events += u64::from(event.is_counted());
        self.pending.schedule_at(at, priority, event);
    }

    /// Like [`Context::at`], but `rank` decides the order within the instant.
    #[inline(always)]
    pub(crate) fn at_ranked(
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
    pub(crate) fn after(&mut self, delay: Duration, priority: Priority, event: impl Into<Event>) {
        self.at(self.now() + delay, priority, event);
    }

    /// For how many events of the full traffic an event of a key counts that happens now.
    #[inline]
    pub(crate) fn weight_now(&self, namespace: NamespaceIx, key: KeyId) -> u64 {
        self.trial.weight(namespace, key, self.now())
    }

    /// Adds the response to an operation to the fingerprint.
    #[inline]
    pub(crate) fn count_response(&mut self, rng_stream: RngStream, at: Time, version: Version) {
        let label = at.label() ^ u64::from(version.number()).rotate_right(20);
        let hash = rng_stream.substream(label).bits();
        // A sum does not depend on the order in which an execution finds the responses.
        self.fingerprint = self.fingerprint.wrapping_add(hash);
    }

    /// Records a step of a key if the key is traced. Calls `what` only in this case.
    #[inline]
    pub(crate) fn note(
        &mut self,
        namespace: NamespaceIx,
        key: KeyId,
        what: impl FnOnce() -> StepKind,
    ) {
        if let Some(tracer) = &mut self.tracer
            && tracer.watches(namespace, key)
        {
            tracer.note(Step {
                at: self.pending.now(),
                what: what(),
            });
        }
    }

    /// Like [`Context::note`], for a step of a request that may be a probe.
    #[inline]
    pub(crate) fn note_request(&mut self, subject: Subject, what: impl FnOnce() -> StepKind) {
        if !subject.is_probe {
            self.note(subject.namespace, subject.key, what);
        }
    }

    /// Records a step that concerns all keys of a namespace, if one of them is traced.
    pub(crate) fn note_for_all_keys(&mut self, namespace: NamespaceIx, what: StepKind) {
        if let Some(tracer) = &mut self.tracer
            && tracer.is_in(namespace)
        {
            tracer.note(Step {
                at: self.pending.now(),
                what,
            });
        }
    }

    /// Records that a message is sent. Without a delay, sender and receiver share a location and no
    /// message is needed.
    #[inline]
    pub(crate) fn note_sent(
        &mut self,
        subject: Subject,
        Endpoints { from, to }: Endpoints,
        delay: Option<Duration>,
        payload: Payload,
    ) {
        if self.tracer.is_some()
            && let Some(delay) = delay
        {
            let arrives = Some(self.now() + delay);
            self.note_request(subject, || StepKind::Sent {
                trace_id: subject.trace_id(),
                from,
                to,
                arrives,
                payload,
            });
        }
    }

    /// Records that a fault drops a message.
    #[cold]
    pub(crate) fn note_lost(&mut self, subject: Subject, Endpoints { from, to }: Endpoints) {
        self.note_request(subject, || StepKind::Lost {
            trace_id: subject.trace_id(),
            from,
            to,
        });
    }
}
