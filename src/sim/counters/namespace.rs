//! Per-namespace counters. See `recording.rs` for how events are attributed to time slices and
//! segments.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use edgelag_base::{Duration, LocationIx, Time};
use edgelag_model::case::SLICES;
use edgelag_model::workload::OpKind;
use edgelag_stats::{Histogram, Resolution};

use super::smoothing::even_out;
use super::stretch::Stretch;
use super::{
    BoundedCacheCounters, CompletedRead, FinishedOperation, Fraction, HealthSeries,
    LocationCounters, LocationSlice, Segmentable, SiblingCounters, SpreadSample, SpreadWrite,
    TimeToVisibility, Timeline, WeightSums, merge_fields,
};
use crate::oracle::KeptUpdates;

/// Everything a trial measures for one namespace.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct NamespaceCounters {
    /// Totals across locations, incomplete until the trial ends. These latency histograms are finer
    /// than the per-location ones.
    pub all: LocationCounters,
    /// Counters indexed by location. An entry is `None` if the location has no clients or probes.
    pub locations: Vec<Option<Box<LocationCounters>>>,
    /// Staleness distribution for stale reads, in nanoseconds.
    pub stale_by: Histogram,
    /// Successful client reads that found no value, across all locations.
    pub not_found: u64,
    /// Time to visibility: the delay after a commit until a random read sees the write. Measured on
    /// writes that are either sampled from the traffic or simulated in isolation.
    pub time_to_visibility: TimeToVisibility,
    /// A small random sample of writes and their propagation times.
    pub spread: SpreadSample,
    pub tracked_weights: WeightSums,
    pub probe_weights: WeightSums,
    /// Reads and writes over time, including the warm-up.
    pub timeline: Timeline,
    /// Writes committed after the warm-up.
    pub commits: u64,
    /// The fraction of `commits` discarded by last-writer-wins. Applies only when timestamps order
    /// writes.
    pub superseded: Fraction,
    /// Committed writes that were discarded by last-writer-wins, or destroyed by a disk loss before
    /// reaching another replica.
    pub lost_writes: u64,
    /// Sibling counts for plain reads (index 0) and for gets within updates (index 1).
    pub siblings: [SiblingCounters; 2],
    /// Committed updates whose changes are still present in their keys' latest values. Includes
    /// updates from the warm-up.
    pub updates_kept: KeptUpdates,
    /// Purges sent to edge caches after the warm-up, including lost ones.
    pub edge_purges: u64,
    /// Successful local cache fetches triggered by reads, for both misses and refreshes.
    pub local_fetches: u64,
    /// Timer-driven replica requests after the warm-up, including those that got no response.
    pub polls: u128,
    /// Counters for capacity-bounded caches, indexed by tier and then location. Empty if no cache
    /// is bounded.
    pub bounded_caches: [Vec<BoundedCacheCounters>; 2],
    /// Value bytes returned by reads, including gets within updates, after the warm-up. Recorded
    /// only if these bytes are billed.
    ///
    /// All byte totals use `u128` because a single value can be `u64::MAX` bytes.
    pub served_bytes: u128,
    /// Value bytes in acknowledged writes. Recorded only if pricing is configured.
    pub written_bytes: u128,
    /// Request units billed on top of the client and cache request counts.
    pub extra_units: ExtraUnits,
    /// Total value bytes at the start of the trial. Recorded only if storage is billed.
    pub stored_bytes: u128,
    /// The health time series. `None` in per-segment counters, or if the case has no incidents.
    pub health: Option<Box<HealthSeries>>,
}

merge_fields!(NamespaceCounters {
    all,
    locations,
    stale_by,
    not_found,
    time_to_visibility,
    spread,
    tracked_weights,
    probe_weights,
    timeline,
    commits,
    superseded,
    lost_writes,
    siblings,
    updates_kept,
    edge_purges,
    local_fetches,
    polls,
    bounded_caches,
    served_bytes,
    written_bytes,
    extra_units,
    stored_bytes,
    health
});

merge_fields!(KeptUpdates {
    included,
    committed
});

/// Billing units in excess of one per request. Some providers bill a large value as multiple
/// requests.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct ExtraUnits {
    /// Extra billing units for replica reads, plus one per follower poll.
    pub origin_requests: u128,
    /// Extra billing units for writes and updates.
    pub writes: u128,
    /// Extra billing units for deletes.
    pub deletes: u128,
}

merge_fields!(ExtraUnits {
    origin_requests,
    writes,
    deletes
});

impl NamespaceCounters {
    /// Creates empty counters for a trial that ends at `duration`. Preallocates `active_locations`
    /// so that they appear in the report even without traffic.
    pub fn new(
        location_count: usize,
        active_locations: impl Iterator<Item = LocationIx>,
        duration: Time,
    ) -> NamespaceCounters {
        let mut locations = vec![None; location_count];
        for location in active_locations {
            locations[location] = Some(new_location_counters(SLICES));
        }

        let mut all = LocationCounters::default();
        all.timeline = vec![LocationSlice::default(); SLICES];
        NamespaceCounters {
            all,
            locations,
            timeline: Timeline::new(duration),
            ..NamespaceCounters::default()
        }
    }

    /// Returns the counters for `location`, allocating them on first use.
    #[inline]
    pub(crate) fn location(&mut self, location: LocationIx) -> &mut LocationCounters {
        self.locations[location]
            .get_or_insert_with(|| new_location_counters(self.all.timeline.len()))
    }

    /// Returns the bounded-cache counters for `tier` at `location`.
    #[inline]
    pub(crate) fn bounded_cache(
        &mut self,
        tier: usize,
        location: LocationIx,
    ) -> &mut BoundedCacheCounters {
        let caches = &mut self.bounded_caches[tier];
        if caches.len() < self.locations.len() {
            caches.resize(self.locations.len(), BoundedCacheCounters::default());
        }
        &mut caches[location]
    }

    /// Records a read, or an update's get, that started during the measurement period.
    #[inline(always)]
    pub(super) fn count_measured_read(&mut self, location: LocationIx, read: &CompletedRead) {
        self.location(location).count_read(read);

        // `aggregate_locations` adds zero latencies to the totals later.
        if let Some(latency) = read.latency.filter(|&latency| latency != Duration::ZERO) {
            self.all
                .op_mut(read.kind)
                .count_response(latency, read.weight);
        }
        if read.kind != OpKind::Read {
            return;
        }

        self.not_found += u64::from(read.is_absent) * read.weight;
        if read.cause.is_some() {
            let stale_by = read.check.stale_by(read.attempt_started_at);
            self.stale_by.record_times(stale_by.as_nanos(), read.weight);
        }
    }

    /// Records how many siblings a measured read, or an update's get, returned.
    pub(crate) fn count_siblings(&mut self, kind: OpKind, sibling_count: u32, weight: u64) {
        let [reads, updates] = &mut self.siblings;
        if kind == OpKind::Read {
            reads.count(sibling_count, weight);
        } else {
            updates.count(sibling_count, weight);
        }
    }

    pub(super) fn count_latency(&mut self, operation: FinishedOperation, responded_at: Time) {
        let latency = responded_at.since(operation.started_at);
        let counters = self.location(operation.location);
        counters
            .op_mut(operation.kind)
            .count_response(latency, operation.weight);

        // `aggregate_locations` adds zero latencies to the totals later.
        if latency != Duration::ZERO {
            self.all
                .op_mut(operation.kind)
                .count_response(latency, operation.weight);
        }
    }

    /// Records a tracked write's staleness windows, right-censored at `until`. The write must
    /// commit before `until`, and `write.since[i]` must correspond to `readers[i]`.
    pub(crate) fn count_windows(
        &mut self,
        readers: &[LocationIx],
        write: &SpreadWrite,
        until: Time,
        weight: u64,
    ) {
        self.tracked_weights.count(weight);

        let mut visible_everywhere_at = write.committed;
        for (&reader, &since) in readers.iter().zip(&write.since) {
            let times = &mut self.location(reader).stale_times;
            times.count(write.committed, since, until, weight);
            visible_everywhere_at = visible_everywhere_at.max(since);
        }

        let times = &mut self.all.stale_times;
        times.count(write.committed, visible_everywhere_at, until, weight);
    }

    /// Records a lost write that was never overwritten, leaving all `readers` stale indefinitely.
    /// `age` is the write's age when traffic ends.
    pub(crate) fn record_permanent_loss(&mut self, readers: &[LocationIx], age: Duration) {
        for &reader in readers {
            let times = &mut self.location(reader).stale_times;
            times.record_open_window(age, Duration::MAX);
        }
        self.all.stale_times.record_open_window(age, Duration::MAX);
    }

    pub(super) fn aggregate_locations(&mut self) {
        for counters in self.locations.iter_mut().flatten() {
            counters.finish(&mut self.all);
            self.all.add_counts(counters);
        }
    }

    /// Redistributes each timeline's counts evenly across `slices`. If a count doesn't divide
    /// evenly, the random `draw` picks the slices that get the remainder.
    pub(super) fn even_out(&mut self, slices: &Range<usize>, draw: u64) {
        self.timeline.even_out(slices, draw);

        even_out(&mut self.all.timeline[slices.clone()], draw);
        for counters in self.locations.iter_mut().flatten() {
            even_out(&mut counters.timeline[slices.clone()], draw);
        }
    }

    pub(super) fn stretch_series(&mut self, stretch: &Stretch) {
        self.timeline = self.timeline.stretched(stretch);

        let locations = self
            .locations
            .iter_mut()
            .flatten()
            .map(|counters| &mut **counters);
        for counters in locations.chain([&mut self.all]) {
            counters.timeline = stretch.slices(&counters.timeline, &LocationSlice::default());
        }

        if let Some(health) = &mut self.health {
            **health = health.stretched(stretch);
        }
    }

    /// Returns true if these counters have the same shape as `other`, so that the two can be
    /// merged.
    pub(super) fn is_compatible_with(&self, other: &NamespaceCounters) -> bool {
        let slices = other.all.timeline.len();
        let location_count = other.locations.len();

        let mut locations = self.locations.iter().flatten();
        let locations_are_valid = self.locations.len() == location_count
            && locations.all(|counters| counters.is_valid_for(Resolution::Coarse, slices));
        let caches_are_valid = self
            .bounded_caches
            .iter()
            .all(|caches| caches.len() <= location_count);
        let health_is_valid = match (&self.health, &other.health) {
            (Some(health), Some(other)) => health.is_compatible_with(other),
            (None, None) => true,
            _ => false,
        };

        locations_are_valid
            && health_is_valid
            && caches_are_valid
            && self.all.is_valid_for(Resolution::Fine, slices)
            && self.stale_by.is_valid_for(Resolution::Fine)
            && self.time_to_visibility.later.is_valid_for(Resolution::Fine)
            && self.spread.is_valid_for(location_count)
            && self.timeline.is_compatible_with(&other.timeline)
    }
}

impl Segmentable for NamespaceCounters {
    fn blank(&self) -> NamespaceCounters {
        NamespaceCounters {
            locations: vec![None; self.locations.len()],
            ..NamespaceCounters::default()
        }
    }
}

/// Allocates empty counters for one location.
///
/// The struct is large and gets built on the stack before it's boxed. Inlining this function would
/// make hot callers reserve that stack space on every call.
#[cold]
#[inline(never)]
fn new_location_counters(slices: usize) -> Box<LocationCounters> {
    let mut counters = Box::new(LocationCounters::new(Resolution::Coarse));
    counters.timeline = vec![LocationSlice::default(); slices];
    counters
}
