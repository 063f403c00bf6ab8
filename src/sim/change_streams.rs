//! Streams of changes: a write that commits in one namespace is then written to those that have it
//! as their source.

use rustc_hash::FxHashMap;

use edgelag_base::dist::{Dist, Lag, LagCycles, wait_for_batch};
use edgelag_base::{Duration, KeyId, NamespaceIx, RngStream, Time, Version};
use edgelag_model::cache::ReadResponse;

use crate::context::Context;
use crate::effect::Commit;
use crate::event::{ChangeId, Event};
use crate::group::ReplicaGroup;
use crate::id_slab::IdSlab;
use crate::priority;
use crate::requests::Request;
use crate::trial::streams::StreamLabel;

/// Time after which a change that could not be written is sent again.
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// A committed write on its way to another namespace.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Change {
    pub(crate) request: Request,
    pub(crate) version: Version,
}

/// The changes on their way to all namespaces.
#[derive(Default)]
pub(crate) struct ChangeStreams {
    in_flight: IdSlab<ChangeId, Change>,
    /// The last change of each key to each namespace.
    high_water_marks: FxHashMap<(NamespaceIx, KeyId), HighWaterMark>,
    /// The random lag of the ordered stream into each namespace.
    lags: FxHashMap<NamespaceIx, (Lag, LagCycles)>,
}

/// The maxima over all changes of a key so far.
#[derive(Clone, Copy, Debug)]
struct HighWaterMark {
    version: Version,
    /// When the last one is sent. An ordered stream does not send later changes earlier.
    due: Time,
}

impl ChangeStreams {
    /// Records a change of a key, and returns the maxima that include it.
    fn record(
        &mut self,
        to: NamespaceIx,
        key: KeyId,
        version: Version,
        due: Time,
    ) -> HighWaterMark {
        let mark = self
            .high_water_marks
            .entry((to, key))
            .or_insert(HighWaterMark { version, due });
        mark.version = mark.version.max(version);
        mark.due = mark.due.max(due);
        *mark
    }

    /// Whether the stream has had no newer change of the same key.
    fn is_newest(&self, id: ChangeId) -> bool {
        let Change { request, version } = self.in_flight[id];
        let mark = self.high_water_marks.get(&(request.namespace, request.key));
        mark.is_some_and(|mark| mark.version == version)
    }

    /// Sends a write that has committed in a namespace to those that have it as their source.
    pub(crate) fn send(&mut self, context: &mut Context, groups: &[ReplicaGroup], commit: &Commit) {
        let Commit {
            namespace: source,
            write,
            version,
            ..
        } = *commit;
        for (to, stream) in context.trial.case.change_receivers(source) {
            let rng_stream = change_rng_stream(&groups[to], write.rng_stream);
            let batch_phase = StreamLabel::ChangeBatch.stream(groups[to].stream);
            let flushed_at = write.at + wait_for_batch(stream.batch, write.at, batch_phase);
            let lag = match &stream.lag {
                Some(lag) if stream.unordered => {
                    lag.sample_once(StreamLabel::ChangeLag.stream(rng_stream))
                }
                Some(lag) => self.ordered_lag(&groups[to], lag, flushed_at),
                None => Duration::ZERO,
            };

            let mut due = flushed_at + lag;
            if let Some(faults) = &context.faults {
                due = faults.change_send_time(to, due);
            }

            let mark = self.record(to, write.key, version, due);
            if !stream.unordered {
                due = mark.due;
            }

            let request = Request::new(to, write.coordinator, write.key, rng_stream);
            let change = self.in_flight.insert(Change { request, version });
            context.schedule_at(due, priority::WRITE_STARTS, Event::ChangeDue(change));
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
        self.in_flight[id]
    }

    /// A change has been written. If that has failed, it is sent again later, unless the stream has
    /// a newer change of the key by then.
    pub(crate) fn complete(&mut self, context: &mut Context, id: ChangeId, result: ReadResponse) {
        let should_retry = result.failure.is_some()
            && self.is_newest(id)
            && context.now() < context.trial.case.traffic_end();
        if !should_retry {
            self.in_flight.remove(id);
            return;
        }

        let request = &mut self.in_flight[id].request;
        request.rng_stream = StreamLabel::Retry.stream(request.rng_stream);
        context.schedule_after(RETRY_DELAY, priority::WRITE_STARTS, Event::ChangeDue(id));
    }
}

/// The random stream of the change that brings a write to a replica group.
pub(crate) fn change_rng_stream(to: &ReplicaGroup, write: RngStream) -> RngStream {
    to.stream.substream(write.bits())
}
