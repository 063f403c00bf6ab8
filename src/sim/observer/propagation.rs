//! Records the results of followed writes: when each location serves them, and from when on reads
//! are fresh.

use edgelag_base::{Duration, LocationIx, ReplicaIx, RngStream, Time};
use edgelag_model::case::Namespace;
use edgelag_model::network::Leg;
use edgelag_model::replication::{ExchangeKind, ReadPath, ReplicaRoundTrip, Requester};

use super::followed_writes::FollowedWrite;
use super::selection::Observed;
use super::threshold::ThresholdCalculator;
use crate::counters::{NamespaceTally, Segmented, SpreadWrite, Thresholds};
use crate::trial::Trial;
use crate::trial::streams::Purpose;

impl Trial<'_> {
    /// Records the results of a followed write. `since` has, for each reading location, the time
    /// from which it returns no older version; [`Time::NEVER`] if there is none.
    pub(crate) fn count_followed(
        &self,
        namespace: &Namespace,
        followed: &FollowedWrite,
        since: Vec<Time>,
        tally: &mut Segmented<NamespaceTally>,
    ) {
        let Observed { weight, until } = followed.observed;
        if followed.committed >= until {
            return;
        }

        let write = SpreadWrite {
            order: followed.write.stream.bits() / weight,
            key: followed.write.key,
            version: followed.write.version,
            from: followed.write.from,
            began: followed.write.began,
            committed: followed.committed,
            since,
        };
        let readers = &namespace.visibility.readers;
        tally.total.count_windows(readers, &write, until, weight);

        // A lost disk reopens the windows of all earlier writes. That counts toward the maximum,
        // but in a phase's percentiles it would only measure how long the trial had run.
        if !tally.segments.is_empty() {
            let mut first_spread = write.clone();
            for (since, reader) in first_spread.since.iter_mut().zip(&followed.readers) {
                *since = reader.closed_before_fault.min(*since);
            }
            tally.count_windows_by_segment(readers, &first_spread, until, weight);
        }

        let has_spread = write.since.iter().all(|&since| since <= until);
        if has_spread && write.began < namespace.visibility.examples_until {
            tally.total.spread.insert(write);
        }

        if draws_thresholds(namespace) {
            tally.record(followed.committed, |tally| {
                self.draw_thresholds(namespace, followed, &mut tally.thresholds);
            });
        }
    }

    /// Draws one read from each probing location, and records the time after the commit from which
    /// it is fresh. So each write contributes to the whole t-visibility curve.
    fn draw_thresholds(
        &self,
        namespace: &Namespace,
        followed: &FollowedWrite,
        thresholds: &mut Thresholds,
    ) {
        let Namespace {
            policy,
            placement,
            visibility,
            ..
        } = namespace;
        let mut calculator = ThresholdCalculator::new(namespace);

        for &location in &visibility.from {
            let stream = Purpose::Threshold
                .of(followed.write.stream)
                .substream(self.streams.location(location));
            let requester = Requester::new(location, Purpose::Policy.of(stream));
            let route = policy.route(ExchangeKind::Read, followed.write.key, requester, placement);

            let coordinator = route.coordinator();
            let request_stream = Purpose::CoordinatorUp.of(stream);
            let hop = self.hop(Leg::Request, location, coordinator, request_stream);
            let at_coordinator = followed.committed + hop.unwrap_or(Duration::ZERO);

            let threshold =
                calculator.threshold(&route, at_coordinator, &followed.applied, |replica| {
                    self.draw_read_round_trip(namespace, coordinator, replica, stream)
                });
            // A write that never reaches the queried replicas has no time to visibility. Its
            // staleness window is right-censored instead.
            if let Some(threshold) = threshold {
                thresholds.record(threshold, &visibility.delays, followed.observed.weight);
            }
        }
    }

    fn draw_read_round_trip(
        &self,
        namespace: &Namespace,
        coordinator: LocationIx,
        replica: ReplicaIx,
        stream: RngStream,
    ) -> ReplicaRoundTrip {
        let out = self.delay_to_replica(namespace, Leg::ReadRequest, coordinator, replica, stream);
        let back =
            self.delay_from_replica(namespace, Leg::ReadResponse, replica, coordinator, stream);

        ReplicaRoundTrip {
            out,
            total: out + back,
        }
    }
}

/// Whether the followed writes of a namespace yield thresholds. Its reads must go straight to the
/// replicas and depend on delays alone, and replicas must keep a write once they have it. If it has
/// isolated writes, only those yield thresholds.
fn draws_thresholds(namespace: &Namespace) -> bool {
    let reads_in_one_step = matches!(
        namespace.policy.read_path(),
        ReadPath::Collected | ReadPath::Local
    );

    let stream = namespace.change_stream.as_ref();
    let may_lose_writes = namespace.has_faults
        || namespace.policy.forgets_deletes()
        || stream.is_some_and(|stream| stream.overwrites);

    reads_in_one_step
        && !namespace.policy.uses_log()
        && !namespace.has_caches()
        && !may_lose_writes
        && namespace.visibility.isolated_writes == 0
}
