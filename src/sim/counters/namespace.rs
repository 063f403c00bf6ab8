//! The measurements of one namespace. `recording.rs` decides which time they belong to.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use edgelag_base::{Duration, LocationIx, Time};
use edgelag_model::case::SLICES;
use edgelag_model::workload::OpKind;
use edgelag_stats::{Histogram, Resolution};

use super::smoothing::even_out;
use super::{
    BoundedCacheCounters, CompletedRead, FinishedOperation, Fraction, HealthSeries,
    LocationCounters, LocationSlice, Segmentable, SiblingCounters, SpreadSample, SpreadWrite,
    TimeToVisibility, Timeline, WeightSums, merge_fields,
};
use crate::oracle::KeptUpdates;

/// All measurements of one namespace in one trial.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct NamespaceCounters {
    /// Totals over all locations, complete after the trial ends. Latencies have a finer
    /// resolution here than per location.
    pub all: LocationCounters,
    /// Per location of the case; `None` if it has neither clients nor probes.
    pub locations: Vec<Option<Box<LocationCounters>>>,
    /// Time by which stale reads were overdue, in nanoseconds.
    pub overdue: Histogram,
    /// Answered reads of clients that found no value, over all locations.
    pub not_found: u64,
    /// For sampled or isolated writes: the time after the commit from which a random read is fresh.
    pub thresholds: TimeToVisibility,
    /// A few of the followed writes.
    pub spread: SpreadSample,
    pub followed_weights: WeightSums,
    pub probe_weights: WeightSums,
    /// Reads and writes over time, including the warm-up.
    pub timeline: Timeline,
    /// Writes committed after the warm-up.
    pub commits: u64,
    /// If clocks order writes: how many of `commits` they have discarded.
    pub superseded: Fraction,
    /// How many of `commits` were lost with a disk before any other replica had them.
    pub lost_writes: u64,
    /// Concurrent versions returned by reads (index 0) and by the gets of updates (index 1).
    pub siblings: [SiblingCounters; 2],
    /// How many committed updates the newest values include. Updates during the warm-up count, too.
    pub updates_kept: KeptUpdates,
    /// Purges sent to edge caches after the warm-up, including lost ones.
    pub edge_purges: u64,
    /// With local caches: the answered requests that reads have made the application send, for
    /// misses and for refreshes.
    pub local_fetches: u64,
    /// Requests that timers sent to the replicas after the warm-up, including unanswered ones.
    pub polls: u128,
    /// Counts of caches with limited capacity, by tier and location; empty if there are none.
    pub bounded_caches: [Vec<BoundedCacheCounters>; 2],
    /// Bytes of values in responses to reads and gets of updates after the warm-up. Counted only if
    /// they have a price.
    ///
    /// Like all sums of bytes, it has 128 bits, because a single value can have `u64::MAX` bytes.
    pub answered_bytes: u128,
    /// Bytes of values in answered writes. Counted only if there are prices.
    pub written_bytes: u128,
    /// The additional requests that are billed besides those of clients and caches.
    pub further_units: ExtraUnits,
    /// Bytes of all values at the start of the trial. Counted only if they have a price.
    pub stored_bytes: u128,
    /// Present if the case has incidents, and never in a segment.
    pub health: Option<Box<HealthSeries>>,
}

merge_fields!(NamespaceCounters {
    all,
    locations,
    overdue,
    not_found,
    thresholds,
    spread,
    followed_weights,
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
    answered_bytes,
    written_bytes,
    further_units,
    stored_bytes,
    health
});

merge_fields!(KeptUpdates {
    included,
    committed
});

/// Billed units beyond one for each request. Some price lists bill a large value as several
/// requests.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct ExtraUnits {
    /// Of reads that reached the replicas; also one for each poll of a follower.
    pub origin_requests: u128,
    /// Of writes and updates.
    pub writes: u128,
    /// Of deletes.
    pub deletes: u128,
}

merge_fields!(ExtraUnits {
    origin_requests,
    writes,
    deletes
});

impl NamespaceCounters {
    /// Creates empty counts for a trial up to `duration`. The locations `used` get their counts
    /// now, so that they are reported even if nothing happens there.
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

    /// The counts of a location, which are created if it has none yet.
    #[inline]
    pub(crate) fn location(&mut self, location: LocationIx) -> &mut LocationCounters {
        self.locations[location]
            .get_or_insert_with(|| new_location_counters(self.all.timeline.len()))
    }

    /// The counts of the limited caches of a tier at a location.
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

    /// Counts a measured read, or the get of a measured update.
    #[inline(always)]
    pub(super) fn count_measured_read(&mut self, location: LocationIx, read: &CompletedRead) {
        self.location(location).count_read(read);

        // Zero latencies reach the totals only in `add_up_locations`.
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
            self.overdue.record_times(stale_by.as_nanos(), read.weight);
        }
    }

    /// Counts the versions returned by a measured read or by the get of an update.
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

        // Immediate responses reach the totals only in `add_up_locations`.
        if latency != Duration::ZERO {
            self.all
                .op_mut(operation.kind)
                .count_response(latency, operation.weight);
        }
    }

    /// Counts a followed write that commits before the `duration`. `write.since` has the same order
    /// as `readers`.
    pub(crate) fn count_windows(
        &mut self,
        readers: &[LocationIx],
        write: &SpreadWrite,
        until: Time,
        weight: u64,
    ) {
        self.followed_weights.count(weight);

        let mut visible_everywhere_at = write.committed;
        for (&reader, &since) in readers.iter().zip(&write.since) {
            let times = &mut self.location(reader).stale_times;
            times.count(write.committed, since, until, weight);
            visible_everywhere_at = visible_everywhere_at.max(since);
        }

        let times = &mut self.all.stale_times;
        times.count(write.committed, visible_everywhere_at, until, weight);
    }

    /// Notes a lost write that nothing has replaced, with its `age` at the end of the trial. All
    /// `readers` would return an older value for ever.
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

    /// See [`Observations::even_out`](super::Observations::even_out).
    pub(super) fn even_out(&mut self, slices: &Range<usize>, draw: u64) {
        self.timeline.even_out(slices, draw);

        even_out(&mut self.all.timeline[slices.clone()], draw);
        for counters in self.locations.iter_mut().flatten() {
            even_out(&mut counters.timeline[slices.clone()], draw);
        }
    }

    /// Whether `other` has the same dimensions, so that both tallies can be combined.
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
            && self.overdue.is_valid_for(Resolution::Fine)
            && self.thresholds.later.is_valid_for(Resolution::Fine)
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

/// Creates the empty tally of a location.
///
/// It is never inlined, because the large struct is built on the stack before it is boxed. Hot
/// callers would otherwise reserve that stack space on each call.
#[cold]
#[inline(never)]
fn new_location_counters(slices: usize) -> Box<LocationCounters> {
    let mut counters = Box::new(LocationCounters::new(Resolution::Coarse));
    counters.timeline = vec![LocationSlice::default(); slices];
    counters
}
