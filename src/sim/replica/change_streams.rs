//! Models change data capture (CDC), which forwards a source namespace's committed writes to its
//! downstream namespaces.

use rustc_hash::FxHashMap;

use edgelag_base::dist::{Dist, Lag, LagCycles, wait_for_batch};
use edgelag_base::{Duration, KeyId, NamespaceIx, RngStream, Time, Version};
use edgelag_model::cache::ReadResponse;

use crate::context::Context;
use crate::context::effect::Commit;
use crate::event::id_slab::IdSlab;
use crate::event::priority;
use crate::event::{ChangeId, Event};
use crate::group::ReplicaGroups;
use crate::request::Request;
use crate::trial::streams::StreamLabel;

/// Delay before retrying a change whose write failed.
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// A committed write in flight to a downstream namespace.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Change {
    pub(crate) request: Request,
    pub(crate) version: Version,
}

/// The state of every change stream in a world.
#[derive(Default)]
pub(crate) struct ChangeStreams {
    in_flight: IdSlab<ChangeId, Change>,
    /// High-water marks per destination namespace and key.
    high_water_marks: FxHashMap<(NamespaceIx, KeyId), HighWaterMark>,
    /// The random lag process for each ordered stream, keyed by destination namespace.
    lags: FxHashMap<NamespaceIx, (Lag, LagCycles)>,
}

/// The highest version and latest send time among a key's changes so far.
#[derive(Clone, Copy, Debug)]
struct HighWaterMark {
    version: Version,
    /// The latest send time. An ordered stream holds the key's subsequent changes until at least
    /// this time.
    due: Time,
}

impl ChangeStreams {
    /// Records a change and returns the key's updated high-water mark.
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

    /// Returns `true` if the stream hasn't seen a newer version of this change's key.
    fn is_newest(&self, id: ChangeId) -> bool {
        let Change { request, version } = self.in_flight[id];
        let mark = self.high_water_marks.get(&(request.namespace, request.key));
        mark.is_some_and(|mark| mark.version == version)
    }

    /// Schedules a committed write for delivery to each downstream namespace.
    pub(crate) fn send(
        &mut self,
        context: &mut Context,
        groups: &[ReplicaGroups],
        commit: &Commit,
    ) {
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

    /// Samples the lag for a change that enters an ordered stream at time `at`. For a given stream,
    /// `at` must never decrease between calls.
    fn ordered_lag(
        &mut self,
        to: &ReplicaGroups,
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

    /// Handles the result of writing a change downstream. Schedules a retry on failure, unless a
    /// newer change has superseded this one or traffic has ended.
    pub(crate) fn complete(&mut self, context: &mut Context, id: ChangeId, result: ReadResponse) {
        let should_retry = result.failure.is_some()
            && self.is_newest(id)
            && context.now() < context.trial.traffic_end;
        if !should_retry {
            self.in_flight.remove(id);
            return;
        }

        let request = &mut self.in_flight[id].request;
        request.rng_stream = StreamLabel::Retry.stream(request.rng_stream);
        context.schedule_after(RETRY_DELAY, priority::WRITE_STARTS, Event::ChangeDue(id));
    }
}

/// Derives the RNG stream for the change that forwards `write` to namespace `to`.
pub(crate) fn change_rng_stream(to: &ReplicaGroups, write: RngStream) -> RngStream {
    to.stream.substream(write.bits())
}
