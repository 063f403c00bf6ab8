//! Attributes a namespace's events to the right point in time, for the timeline, the health time
//! series, and the per-phase counters.
//!
//! Requests are normally attributed by start time. The exception is a request that is in flight
//! when an incident starts and then fails or stalls. If a read starts at 9.9 s and times out
//! because of a fault at 10 s, it's charged to the fault. Charging it to the preceding healthy
//! period would make that period's error rate depend on the period's length.

use std::sync::Arc;

use edgelag_base::{Duration, Failure, LocationIx, NamespaceIx, Time};
use edgelag_model::case::{Case, TimeGrid};
use edgelag_model::workload::OpKind;

use super::{
    CompletedRead, Disruption, FinishedOperation, HealthBin, HealthSeries, NamespaceCounters,
    STALL_TIME, Segmented, SpreadWrite, TierOutcome,
};
use crate::oracle::UpdateConflict;

impl Segmented<NamespaceCounters> {
    /// Creates empty counters. `active_locations` appear in the report even without traffic.
    pub fn for_namespace(
        case: &Case,
        index: NamespaceIx,
        grid: &Arc<TimeGrid>,
        active_locations: impl Iterator<Item = LocationIx>,
    ) -> Self {
        let mut total =
            NamespaceCounters::new(case.locations.len(), active_locations, case.plan.duration);
        if !grid.episodes().is_empty() {
            let cohorts = case.namespaces[index].groups.cohort_fractions().len();
            total.health = Some(Box::new(HealthSeries::new(
                grid.bin_count(),
                cohorts * case.locations.len(),
            )));
        }
        Segmented::new(total, grid)
    }

    /// Returns true if the operation is unmeasured and started at or after the end of the timeline.
    #[inline]
    fn is_after_end(&self, started_at: Time, measured: bool) -> bool {
        !measured && started_at >= self.timeline.end()
    }

    fn ignores(&self, operation: FinishedOperation) -> bool {
        operation.weight == 0
            || operation.started_at < Time::ZERO
            || self.is_after_end(operation.started_at, operation.measured)
    }

    /// Records a successful read, either standalone or within an update.
    #[inline]
    pub(crate) fn count_read(&mut self, location: LocationIx, read: &CompletedRead) {
        if read.weight == 0
            || read.attempt_started_at < Time::ZERO
            || self.is_after_end(read.started_at, read.measured)
        {
            return;
        }

        // Zero latencies skip the histogram for speed, and `finish` adds them in bulk.
        let slice = self.timeline.index(read.attempt_started_at);
        if let Some(latency) = read.latency.filter(|&latency| latency != Duration::ZERO) {
            let latencies = &mut self.total.timeline.slice_mut(slice).latency;
            latencies.record_times(latency.as_nanos(), read.weight);
        }
        self.total.location(location).timeline[slice].count_read(read);

        if read.measured {
            self.total.count_measured_read(location, read);
            if !self.segments.is_empty() {
                self.count_read_in_segment(location, read);
            }
        }
    }

    #[inline(never)]
    fn count_read_in_segment(&mut self, location: LocationIx, read: &CompletedRead) {
        let request = FinishedOperation {
            location,
            series: read.series,
            kind: read.kind,
            started_at: read.started_at,
            commit_wait: Duration::ZERO,
            measured: true,
            weight: read.weight,
        };
        // A read within an update has no latency of its own. The update's latency is recorded when
        // its put completes.
        let time = match read.latency {
            Some(latency) => self.track_request(request, read.started_at + latency, None),
            None => read.started_at,
        };

        self.record_in_segment(time, |counters| {
            counters.count_measured_read(location, read);
        });
        if let Some(bin) = self.health_at(time) {
            bin.stale += u64::from(read.cause.is_some_and(|cause| !cause.is_loss())) * read.weight;
            bin.not_found += u64::from(read.is_absent) * read.weight;
        }
    }

    /// Records a write, update, or delete that succeeded at `now`.
    pub(crate) fn count_write(&mut self, write: FinishedOperation, now: Time) {
        if self.ignores(write) {
            return;
        }

        self.total.timeline.slice_at_mut(write.started_at).writes += write.weight;
        if write.measured {
            let time = self.track_request(write, now, None);
            self.record(time, |counters| counters.count_latency(write, now));
        }
    }

    /// Records an operation that failed at `now` and won't be retried. If `is_cached_read` is set,
    /// the failure also counts as a cache miss.
    pub(crate) fn count_failure(
        &mut self,
        operation: FinishedOperation,
        failure: Failure,
        is_cached_read: bool,
        now: Time,
    ) {
        if self.ignores(operation) {
            return;
        }

        let FinishedOperation {
            location,
            kind,
            weight,
            ..
        } = operation;
        let misses = u64::from(is_cached_read) * weight;
        let slice = self.timeline.index(operation.started_at);
        self.total
            .timeline
            .slice_mut(slice)
            .count_failure(kind, weight);
        self.total.location(location).timeline[slice]
            .cached
            .count_weighted(false, misses);

        if operation.measured {
            let time = self.track_request(operation, now, Some(failure));
            self.record(time, |counters| {
                let counts = counters.location(location);
                counts.op_mut(kind).failed[failure as usize] += weight;
                counts.first.count(TierOutcome::Miss, misses);
            });
        }
    }

    /// Records a finished request in the health time series. Returns the time to attribute the
    /// request to: its start time, or the start of the incident that disrupted it.
    fn track_request(
        &mut self,
        request: FinishedOperation,
        now: Time,
        failure: Option<Failure>,
    ) -> Time {
        let started_at = request.started_at;
        let Some(health) = &mut self.total.health else {
            return started_at;
        };
        if failure.is_none() && now.since(started_at) <= STALL_TIME + request.commit_wait {
            health.count_request(self.grid.bin_at(started_at), request, None);
            return started_at;
        }

        // Charge the request to the incident that interrupted it, if any. If an earlier incident
        // had already stalled the request, the downtime still belongs to the earlier incident.
        let time = self
            .grid
            .interruption(started_at..now)
            .unwrap_or(started_at);
        let was_stalled = time > started_at + STALL_TIME && self.grid.follows_incident(started_at);
        let from = if was_stalled { started_at } else { time };

        let failed = u64::from(failure.is_some()) * request.weight;
        let disruption = Disruption {
            failed,
            stalled: request.weight - failed,
            from,
            until: now.min(started_at + STALL_TIME).max(from),
            ended: now,
        };
        health.count_request(self.grid.bin_at(from), request, Some(disruption));
        time
    }

    #[inline]
    fn health_at(&mut self, time: Time) -> Option<&mut HealthBin> {
        let health = self.total.health.as_mut()?;
        Some(&mut health.bins[self.grid.bin_at(time)])
    }

    /// Records a read sent to the replicas at `now`. Pass `None` for `measured_location` if the
    /// read isn't measured, such as during the warm-up.
    #[inline]
    pub(crate) fn count_origin_request(
        &mut self,
        measured_location: Option<LocationIx>,
        now: Time,
        weight: u64,
    ) {
        // Retries continue after the trial ends, and must not pile up in the last slice.
        if (Time::ZERO..self.timeline.end()).contains(&now) {
            self.total.timeline.slice_at_mut(now).origin += weight;
            if let Some(bin) = self.health_at(now) {
                bin.origin_requests += weight;
            }
        }
        if let Some(location) = measured_location {
            self.record(now, |counters| {
                counters.location(location).origin_requests += weight;
            });
        }
    }

    /// Records a commit and any updates it overwrites. Each lost update is attributed to its own
    /// commit time, so a phase never loses more updates than it committed.
    pub(crate) fn count_update_conflict(
        &mut self,
        location: LocationIx,
        conflict: &UpdateConflict,
        now: Time,
        weight: u64,
    ) {
        self.record(now, |counters| {
            let updates = &mut counters.location(location).updates;
            if conflict.is_update {
                updates.committed += weight;
                updates.blind += u64::from(conflict.has_outdated_base) * weight;
            }
        });

        for lost in &conflict.lost {
            self.record(lost.committed_at, |counters| {
                counters.location(lost.location).updates.overwritten += lost.weight;
            });
        }
    }

    pub(crate) fn count_retry(&mut self, request: FinishedOperation, now: Time) {
        let time = self
            .grid
            .interruption(request.started_at..now)
            .unwrap_or(request.started_at);
        self.record(time, |counters| {
            counters
                .location(request.location)
                .op_mut(request.kind)
                .retries += request.weight;
        });
    }

    pub(crate) fn count_hedge(
        &mut self,
        location: LocationIx,
        kind: OpKind,
        now: Time,
        weight: u64,
    ) {
        self.record(now, |counters| {
            counters.location(location).op_mut(kind).hedges += weight;
        });
    }

    pub(crate) fn count_lost_write(&mut self, committed: Time, weight: u64) {
        self.total.lost_writes += weight;
        if let Some(bin) = self.health_at(committed) {
            bin.lost_writes += weight;
        }
    }

    /// Records a tracked write's staleness windows per time segment, right-censored at `until`.
    ///
    /// Incidents can prolong staleness. If any start during a window, the window is recorded twice:
    /// in the commit's segment, censored when the first incident starts, and in full in the last
    /// incident's segment.
    pub(crate) fn count_windows_by_segment(
        &mut self,
        readers: &[LocationIx],
        write: &SpreadWrite,
        until: Time,
        weight: u64,
    ) {
        let closes_at = write.since.iter().copied().fold(write.committed, Time::max);
        let onsets = self.grid.onsets_in(write.committed..closes_at.min(until));
        let [first, last] = [onsets.first(), onsets.last()].map(|onset| Some(onset?.start));

        self.record_in_segment(last.unwrap_or(write.committed), |counters| {
            counters.count_windows(readers, write, until, weight);
        });
        if let Some(start) = first {
            self.record_in_segment(write.committed, |counters| {
                counters.count_windows(readers, write, start, weight);
            });
        }
    }

    /// Computes the cross-location totals when a trial or partition finishes.
    pub(crate) fn finish(&mut self) {
        self.total.aggregate_locations();
        self.total.timeline.finish(&self.total.all.timeline);
        for segment in self.segments.iter_mut().flatten() {
            segment.aggregate_locations();
        }
    }
}
