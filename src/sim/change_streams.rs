//! Streams of changes: a write that commits in one namespace is then written to those that have it
//! as their source.

use rustc_hash::FxHashMap;

use edgelag_base::dist::{Dist, Lag, LagCycles, wait_for_batch};
use edgelag_base::{Duration, KeyId, NamespaceIx, RngStream, Time, Version};
use edgelag_model::cache::Snapshot;

use crate::context::Context;
use crate::effect::Commit;
use crate::event::{ChangeId, Event};
use crate::group::ReplicaGroup;
use crate::id_slab::IdSlab;
use crate::priority;
use crate::requests::Request;
use crate::trial::streams::Purpose;

/// Time after which a change that could not be written is sent again.
const RESENT_AFTER: Duration = Duration::from_secs(1);

/// A committed write on its way to another namespace.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Change {
    pub(crate) request: Request,
    pub(crate) version: Version,
}

/// The changes on their way to all namespaces.
#[derive(Default)]
pub(crate) struct ChangeStreams {
    waiting: IdSlab<ChangeId, Change>,
    /// The last change of each key to each namespace.
    last: FxHashMap<(NamespaceIx, KeyId), LastChange>,
    /// The random lag of the ordered stream into each namespace.
    lags: FxHashMap<NamespaceIx, (Lag, LagCycles)>,
}

/// The maxima over all changes of a key so far.
#[derive(Clone, Copy, Debug)]
struct LastChange {
    version: Version,
    /// When the last one is sent. An ordered stream does not send later changes earlier.
    due: Time,
}

impl ChangeStreams {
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

    /// Sends a write that has committed in a namespace to those that have it as their source.
    pub(crate) fn send(&mut self, context: &mut Context, groups: &[ReplicaGroup], commit: &Commit) {
        let Commit {
            namespace: source,
            write,
            version,
            ..
        } = *commit;
        for (to, stream) in context.trial.case.receivers_of_changes(source) {
            let rng_stream = stream_of_change(&groups[to], write.rng_stream);
            let batch_phase = Purpose::ChangeBatch.of(groups[to].stream);
            let batched = write.at + wait_for_batch(stream.batch, write.at, batch_phase);
            let lag = match &stream.lag {
                Some(lag) if stream.unordered => lag.first_of(Purpose::ChangeLag.of(rng_stream)),
                Some(lag) => self.ordered_lag(&groups[to], lag, batched),
                None => Duration::ZERO,
            };

            let mut due = batched + lag;
            if let Some(faults) = &context.faults {
                due = faults.sends_change(to, due);
            }

            let last = self.record(to, write.key, version, due);
            if !stream.unordered {
                due = last.due;
            }

            let request = Request::new(to, write.coordinator, write.key, rng_stream);
            let change = self.waiting.insert(Change { request, version });
            context.at(due, priority::WRITE_BEGINS, Event::ChangeDue(change));
        }
    }

    /// The lag of a change that enters an ordered stream at `at`. These times must not decrease.
    fn ordered_lag(
        &mut self,
        to: &ReplicaGroup,
        distribution: &Dist<Duration>,
        at: Time,
    ) -> Duration {
        if let Some(constant) = distribution.as_constant() {
            return constant;
        }

        let (lag, cycles) = self.lags.entry(to.index).or_insert_with(|| {
            let stream = to.stream.named("lag of changes");
            (
                Lag::new(stream),
                LagCycles::new(distribution, stream.named("cycles")),
            )
        });
        lag.at(at, cycles)
    }

    pub(crate) fn get(&self, id: ChangeId) -> Change {
        self.waiting[id]
    }

    /// A change has been written. If that has failed, it is sent again later, unless the stream has
    /// a newer change of the key by then.
    pub(crate) fn end(&mut self, context: &mut Context, id: ChangeId, result: Snapshot) {
        let is_resent = result.failure.is_some()
            && self.is_newest(id)
            && context.now() < context.trial.case.traffic_end();
        if !is_resent {
            self.waiting.remove(id);
            return;
        }

        let request = &mut self.waiting[id].request;
        request.rng_stream = Purpose::Retry.of(request.rng_stream);
        context.after(RESENT_AFTER, priority::WRITE_BEGINS, Event::ChangeDue(id));
    }
}

/// The random stream of the change that brings a write to a replica group.
pub(crate) fn stream_of_change(to: &ReplicaGroup, write: RngStream) -> RngStream {
    to.stream.substream(write.bits())
}
