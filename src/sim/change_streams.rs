//! Streams of changes: a write that commits in one namespace is then written to those that have it
//! as their source.

use rustc_hash::FxHashMap;

use edgelag_base::dist::wait_for_batch;
use edgelag_base::{KeyId, LocationIx, NamespaceIx, RngStream, Span, Time, Version};
use edgelag_model::cache::Snapshot;
use edgelag_model::replication::ExchangeKind;

use crate::event::{ChangeId, Event, Requester};
use crate::id_slab::IdSlab;
use crate::message::Subject;
use crate::observer::followed_writes::StartedWrite;
use crate::requests::{CommittedWrite, Request};
use crate::session::history::Record;
use crate::trace::{RequestTrace, StepKind};
use crate::trial::streams::Purpose;
use crate::{World, priority};

/// Time after which a change that could not be written is sent again.
const RESENT_AFTER: Span = Span::from_nanos(1_000_000_000);

/// A committed write on its way to another namespace.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Change {
    pub(crate) request: Request,
    pub(crate) version: Version,
}

/// The changes on their way to all namespaces.
#[derive(Default)]
pub(crate) struct Changes {
    pub(crate) waiting: IdSlab<ChangeId, Change>,
    /// The last change of each key to each namespace.
    last: FxHashMap<(NamespaceIx, KeyId), LastChange>,
}

/// The maxima over all changes of a key so far.
#[derive(Clone, Copy, Debug)]
struct LastChange {
    version: Version,
    /// When the last one is sent. An ordered stream does not send later changes earlier.
    due: Time,
}

impl Changes {
    /// Records a change of a key, and returns the maxima that include it.
    fn record(&mut self, to: NamespaceIx, key: KeyId, version: Version, due: Time) -> LastChange {
        let last = self
            .last
            .entry((to, key))
            .or_insert(LastChange { version, due });
        last.version = last.version.max(version);
        last.due = last.due.max(due);
        *last
    }

    /// Whether the stream has had no newer change of the same key.
    fn is_newest(&self, id: ChangeId) -> bool {
        let Change { request, version } = self.waiting[id];
        let last = self.last.get(&(request.namespace, request.key));
        last.is_some_and(|last| last.version == version)
    }
}

impl World<'_> {
    /// From its commit on, a write to the original source is the newest one in all namespaces that
    /// receive it later. `from` is the location that sent it, and `record` belongs to the history,
    /// if there is one.
    pub(crate) fn announce(
        &mut self,
        source: NamespaceIx,
        version: Version,
        write: CommittedWrite,
        from: LocationIx,
        record: Option<Record>,
    ) {
        let key = write.key;
        for (to, _) in self.context.trial.case.receivers_of_changes(source) {
            let expires = self.namespaces[source].expiry(key, version);
            let place = self.namespaces[source].place(key, version);
            let receiver = &mut self.namespaces[to];
            let ledger = receiver.ledger();
            ledger.issue_at(key, place);
            ledger.commit(key, version, write.at);
            if expires != Time::NEVER {
                receiver.replicas.set_expiry(key, version, expires);
            }

            self.notify_observers(|observers, world| {
                let started = StartedWrite {
                    key,
                    version,
                    stream: write.rng_stream,
                    from,
                    began: write.at,
                };
                observers.follow(world, to, started);
                observers.committed(
                    world,
                    Subject::new(to, key, write.rng_stream),
                    version,
                    from,
                );
            });
            if let Some(recorder) = &mut self.recorder
                && let Some(record) = record
            {
                recorder.announced(record, to, write.at);
            }

            let change = CommittedWrite {
                rng_stream: self.stream_of_change(to, write.rng_stream),
                ..write
            };
            self.context.note(to, key, || StepKind::Issued {
                trace_id: RequestTrace::of(change.rng_stream),
                at: write.coordinator,
                version,
            });

            // The receiver can be the source of further namespaces.
            self.announce(to, version, change, from, record);
        }
    }

    /// The random stream of the change that brings a write to a namespace.
    fn stream_of_change(&self, to: NamespaceIx, write: RngStream) -> RngStream {
        self.namespaces[to].stream.substream(write.bits())
    }

    /// Sends a write that has committed in a namespace to those that have it as their source.
    pub(crate) fn send_changes(
        &mut self,
        source: NamespaceIx,
        version: Version,
        write: CommittedWrite,
    ) {
        for (to, stream) in self.context.trial.case.receivers_of_changes(source) {
            let rng_stream = self.stream_of_change(to, write.rng_stream);
            let batch_phase = Purpose::ChangeBatch.of(self.namespaces[to].stream);
            let batched = write.at + wait_for_batch(stream.batch, write.at, batch_phase);
            let lag = match &stream.lag {
                Some(lag) if stream.unordered => lag.first_of(Purpose::ChangeLag.of(rng_stream)),
                _ => self.namespaces[to].lag_of_changes(batched),
            };

            let mut due = batched + lag;
            if let Some(faults) = &self.context.faults {
                due = faults.sends_change(to, due);
            }

            let last = self.changes.record(to, write.key, version, due);
            if !stream.unordered {
                due = last.due;
            }

            let request = Request {
                namespace: to,
                from: write.coordinator,
                key: write.key,
                rng_stream,
                thinning: 1,
            };
            let change = self.changes.waiting.insert(Change { request, version });
            self.context
                .at(due, priority::WRITE_BEGINS, Event::ChangeDue(change));
        }
    }

    /// Writes a change to its namespace.
    pub(crate) fn write_change(&mut self, id: ChangeId) {
        let request = self.changes.waiting[id].request;
        self.request(Requester::Change(id), ExchangeKind::Write, request);
    }

    /// A change has been written. If that has failed, it is sent again later, unless the stream has
    /// a newer change of the key by then.
    pub(crate) fn end_change(&mut self, id: ChangeId, result: Snapshot) {
        let is_resent = result.failure.is_some()
            && self.changes.is_newest(id)
            && self.context.now() < self.context.trial.case.horizon;
        if !is_resent {
            self.changes.waiting.remove(id);
            return;
        }

        let request = &mut self.changes.waiting[id].request;
        request.rng_stream = Purpose::Retry.of(request.rng_stream);
        self.context
            .after(RESENT_AFTER, priority::WRITE_BEGINS, Event::ChangeDue(id));
    }
}
