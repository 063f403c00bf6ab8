//! Turns tracked writes into metrics: per-location staleness windows and time to visibility.

use edgelag_base::{Duration, LocationIx, NamespaceIx, ReplicaIx, RngStream, Time};
use edgelag_model::case::Namespace;
use edgelag_model::network::Leg;
use edgelag_model::replication::{ReadPath, ReplicaOpKind, ReplicaRoundTrip, Requester};

use super::selection::ObservationWeight;
use super::time_to_visibility::VisibilityCalculator;
use super::tracked_writes::TrackedWrite;
use crate::counters::{NamespaceCounters, Segmented, SpreadWrite, TimeToVisibility};
use crate::trial::Trial;
use crate::trial::streams::StreamLabel;

impl Trial<'_> {
    /// Adds a tracked write's results to `counters`. `since` gives the time each reader location
    /// stopped returning older versions, or [`Time::NEVER`] if it never did.
    pub(crate) fn record_tracked_write(
        &self,
        index: NamespaceIx,
        tracked: &TrackedWrite,
        since: Vec<Time>,
        counters: &mut Segmented<NamespaceCounters>,
    ) {
        let namespace = &self.case.namespaces[index];
        let ObservationWeight { weight, until } = tracked.observed;
        if tracked.committed >= until {
            return;
        }

        let write = SpreadWrite {
            order: tracked.write.stream.bits() / weight,
            key: tracked.write.key,
            version: tracked.write.version,
            from: tracked.write.from,
            began: tracked.write.started_at,
            committed: tracked.committed,
            since,
        };
        let readers = &namespace.visibility.readers;
        counters.total.count_windows(readers, &write, until, weight);

        // A disk loss reopens the staleness windows of earlier writes. The trial totals use the
        // reopened windows, so the maximum reflects the loss. Per-phase percentiles use the
        // pre-fault windows, because a reopened window's length just reflects how long the trial
        // had run.
        if !counters.segments.is_empty() {
            let mut pre_fault_write = write.clone();
            for (since, reader) in pre_fault_write.since.iter_mut().zip(&tracked.readers) {
                *since = reader.closed_before_fault.min(*since);
            }
            counters.count_windows_by_segment(readers, &pre_fault_write, until, weight);
        }

        let has_propagated = write.since.iter().all(|&since| since <= until);
        let observation = &self.case.plan.namespaces[index].observation;
        if has_propagated && write.began < observation.examples_until {
            counters.total.spread.insert(write);
        }

        if samples_visibility_times(namespace) {
            counters.record(tracked.committed, |counters| {
                self.draw_visibility_times(index, tracked, &mut counters.time_to_visibility);
            });
        }
    }

    /// Samples one read per probe location and records its time to visibility, so every write
    /// contributes to the entire t-visibility curve.
    fn draw_visibility_times(
        &self,
        index: NamespaceIx,
        tracked: &TrackedWrite,
        visibility_times: &mut TimeToVisibility,
    ) {
        let namespace = &self.case.namespaces[index];
        let Namespace {
            policy,
            placement,
            visibility,
            ..
        } = namespace;
        let mut calculator = VisibilityCalculator::new(namespace);

        for &location in &visibility.from {
            let stream = StreamLabel::TimeToVisibility
                .stream(tracked.write.stream)
                .substream(self.streams.location(location));
            let requester = Requester::new(location, StreamLabel::Policy.stream(stream));
            let route = policy.route(ReplicaOpKind::Read, tracked.write.key, requester, placement);

            let coordinator = route.coordinator();
            let request_stream = StreamLabel::CoordinatorUp.stream(stream);
            let hop = self.hop(Leg::Request, location, coordinator, request_stream);
            let at_coordinator = tracked.committed + hop.unwrap_or(Duration::ZERO);

            let time_to_visibility = calculator.time_to_visibility(
                &route,
                at_coordinator,
                &tracked.applied,
                |replica| self.draw_read_round_trip(namespace, coordinator, replica, stream),
            );
            // A write that never reaches the queried replicas has no time to visibility. Its
            // staleness window is right-censored instead.
            if let Some(time_to_visibility) = time_to_visibility {
                visibility_times.record(
                    time_to_visibility,
                    &self.case.plan.namespaces[index].observation.delays,
                    tracked.observed.weight,
                );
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
            outbound: out,
            total: out + back,
        }
    }
}

/// Returns `true` if a namespace's time to visibility is sampled from its tracked writes.
///
/// Reads must go directly to the replicas, read results must depend only on delays, and replicas
/// must never lose a write. Isolated writes take precedence if configured.
fn samples_visibility_times(namespace: &Namespace) -> bool {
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
