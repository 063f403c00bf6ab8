//! Generates periodic traffic, such as polls and heartbeats, that accesses each key at a fixed
//! interval.
//!
//! Each key gets a random phase per location, like devices that booted at different times. Evenly
//! spaced phases would hide all queueing.

use std::ops::Range;

use rand::RngExt;

use edgelag_base::{Duration, KeyId, NamespaceIx, RngStream, Time};
use edgelag_model::case::TrafficStream;
use edgelag_model::workload::OpKind;

use crate::client::selection::OpFilter;
use crate::trial::Trial;
use crate::trial::arrival::{Arrival, sub_cache};

/// One location's scheduled reads or writes, in time order.
pub(super) struct Schedule {
    namespace: NamespaceIx,
    kind: OpKind,
    interval: Duration,
    rng_stream: RngStream,
    /// A ring buffer of each key's next due time, in ascending order starting at `cursor`.
    due: Vec<(Time, KeyId)>,
    cursor: usize,
    until: Time,
}

impl Schedule {
    /// Draws a phase for each key that matches `filter`. Returns `None` if `stream` isn't periodic.
    pub(super) fn new(
        trial: &Trial,
        namespace: NamespaceIx,
        stream: &TrafficStream,
        parent: RngStream,
        filter: OpFilter,
    ) -> Option<Schedule> {
        let interval = stream.process.interval_per_key()?;
        let kind = OpKind::ALL
            .into_iter()
            .find(|&kind| stream.mix.fraction(kind) > 0.0)?;
        let rng_stream = parent.named("schedule").named(kind.name());
        let Range { start, end } = trial.case.traffic_times(namespace);

        // Each key's offset is relative to time zero, so starting traffic earlier doesn't shift it.
        let first_operation = |key: KeyId| {
            let mut rng = rng_stream.substream(key.0.into()).rng();
            let phase = Duration::from_nanos(rng.random_range(0..interval.as_nanos()));
            let at = start + start.earlier_by(phase).next_period(interval).starts_in;
            (at < end && filter.includes(namespace, kind, key)).then_some((at, key))
        };
        let key_count = trial.case.namespaces[namespace].catalog.count() as u32;
        let mut due: Vec<_> = match &trial.sample {
            Some(sample) => sample.keys(namespace).filter_map(first_operation).collect(),
            None => (0..key_count)
                .map(KeyId)
                .filter_map(first_operation)
                .collect(),
        };
        due.sort_unstable();

        Some(Schedule {
            namespace,
            kind,
            interval,
            rng_stream,
            due,
            cursor: 0,
            until: end,
        })
    }

    /// Returns the next operation, or `None` once the traffic has ended.
    pub(super) fn next(&mut self, trial: &Trial) -> Option<Arrival> {
        let &(at, key) = self
            .due
            .get(self.cursor)
            .filter(|(at, _)| *at < self.until)?;
        self.due[self.cursor] = (at + self.interval, key);
        self.cursor = (self.cursor + 1) % self.due.len();

        let rng_stream = self
            .rng_stream
            .substream(key.0.into())
            .substream(at.label());
        Some(Arrival {
            at,
            rng_stream,
            key,
            sub_cache: sub_cache(&trial.case.namespaces[self.namespace], rng_stream),
            kind: self.kind,
        })
    }
}
