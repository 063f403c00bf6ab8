//! Per-trial counters. They are all integers, so merging gives the same result in any order.
//!
//! An operation's start time determines where it is counted:
//!
//! - Before [`Time::ZERO`]: nowhere.
//! - During warm-up: only in timelines.
//! - Between warm-up and cooldown: everywhere. These operations are *measured*.
//! - During cooldown: only toward its flow, if it is a flow step.
//!
//! In a sampled trial, each operation has a *weight*. An operation with weight 100 counts as 100
//! identical operations, and one with weight 0 affects nothing, not even a maximum.
//!
//! Combining trials requires counters with matching dimensions. A journal may be corrupt or
//! tampered with, so counters loaded from one must first pass the `is_valid*` and
//! `is_compatible_with` checks.

mod bins;
mod caches;
mod flows;
mod health;
mod responses;
mod smoothing;

mod location;
mod merge;
mod namespace;
mod operation;
mod recording;
mod routing;
mod segmented;
mod sessions;
mod spread;
mod station;
mod stretch;
mod timeline;
mod transients;
mod visibility;

use std::ops::Range;

use serde::{Deserialize, Serialize};

use edgelag_base::{LocationIx, Time};
use edgelag_model::case::UnmodeledQueue;

pub use bins::{AgeBins, Fraction, LogHistogram};
pub(crate) use caches::TierOutcome;
pub use caches::{BoundedCacheCounters, TierCounters};
pub use flows::{FlowCounters, FlowOutcomes, StepCounters};
pub use health::{Disruption, HealthBin, HealthSeries, Periods, RequestSeries, STALL_TIME};
pub use location::{LocationCounters, OpCounters, ProbeOrigin, ReadCheckCounters, UpdateCounters};
pub use merge::Merge;
use merge::merge_fields;
pub use namespace::{ExtraUnits, NamespaceCounters};
pub(crate) use operation::{CompletedRead, FinishedOperation};
pub use responses::SiblingCounters;
pub use routing::RoutingCounters;
pub use segmented::{Segmentable, Segmented};
pub use sessions::{GuaranteeCounters, SessionCounters};
pub use spread::{SpreadSample, SpreadWrite};
pub use station::{LoadBin, StationCounters};
pub(crate) use station::{LoadWeight, MachineRange};
pub use timeline::{LocationSlice, NamespaceSlice, TimedSlice, Timeline};
pub(crate) use transients::TokenFlow;
pub use transients::{Transient, Transients};
pub use visibility::{StaleTimes, TimeToVisibility, WeightSums};

/// Everything measured during one trial.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct TrialResult {
    /// Per-namespace counters, indexed like the case's namespaces.
    pub namespaces: Vec<Segmented<NamespaceCounters>>,
    /// Per-flow counters, indexed like the case's flows. Counters for unreported flows stay at
    /// zero.
    pub flows: Vec<Segmented<FlowCounters>>,
    /// Per-station counters, indexed like the case's stations.
    pub stations: Vec<Segmented<StationCounters>>,
    /// Payload bytes that each location sent to clients and other locations during the measurement
    /// period. Empty if the case has no stations or links.
    pub egress: Vec<Segmented<u128>>,
    /// The measured time in nanoseconds. With time sampling, each simulated window contributes the
    /// length of the whole period it represents.
    pub exposure: Segmented<u128>,
    /// An order-independent checksum, computed by hashing each operation's response and completion
    /// time and summing the hashes. Compare fingerprints to check that two runs produced the same
    /// responses at the same times.
    pub fingerprint: u64,
    /// The number of operations started and messages received, including probe traffic. This
    /// measures simulator work, so it is unweighted.
    pub events: u64,
    /// The periods when faults were active, sorted by start time.
    pub faults: Vec<FaultPeriod>,
    /// Names the overloaded servers if an overload aborted the trial. An aborted trial has no
    /// measurements.
    pub stopped_by: Option<String>,
    /// A queue, link, or quota whose behavior sampling can't reproduce, if any.
    pub unknown_queue: Option<UnmodeledQueue>,
    /// What was still changing where a fast-forwarded trial skipped ahead.
    pub transients: Transients,
    /// The measured nanoseconds during which a daily limit blocked reads, writes, and deletes.
    pub blocked_nanos: [u64; 3],
}

impl TrialResult {
    /// Serializes the result with `postcard`.
    ///
    /// This wrapper keeps monomorphization in this crate. Calling `postcard` directly would
    /// instantiate it in the caller's crate, which is unoptimized in `dev` builds and therefore
    /// slow on histograms with thousands of buckets.
    #[expect(
        clippy::missing_panics_doc,
        reason = "postcard accepts all these types, and a vector does not run full"
    )]
    pub fn to_bytes(&self) -> Vec<u8> {
        postcard::to_vec(self).expect("counts can be written into memory")
    }

    /// Deserializes the output of [`TrialResult::to_bytes`]. Returns `None` if `bytes` is
    /// malformed.
    pub fn from_bytes(bytes: &[u8]) -> Option<TrialResult> {
        postcard::from_bytes(bytes).ok()
    }

    /// Returns `true` if this result has the same dimensions as `other`, so the two can be
    /// combined. Also validates the fault periods against the case's `fault_count`.
    pub fn is_compatible_with(&self, other: &TrialResult, fault_count: usize) -> bool {
        all_match(
            &self.namespaces,
            &other.namespaces,
            NamespaceCounters::is_compatible_with,
        ) && all_match(
            &self.stations,
            &other.stations,
            StationCounters::is_compatible_with,
        ) && all_match(&self.flows, &other.flows, FlowCounters::is_compatible_with)
            && all_match(&self.egress, &other.egress, |_, _| true)
            && self.exposure.matches(&other.exposure, |_, _| true)
            && self
                .faults
                .iter()
                .all(|period| period.is_valid_for(fault_count))
    }

    /// Merges in another partition of the same trial. Leaves `faults` unchanged, since every
    /// partition sees the same faults.
    pub fn merge_partition(&mut self, partition: &TrialResult) {
        let TrialResult {
            namespaces,
            flows,
            stations,
            egress,
            fingerprint,
            events,
            transients,
            exposure: _,
            faults: _,
            stopped_by: _,
            unknown_queue: _,
            // Daily limits need all requests in one partition.
            blocked_nanos: _,
        } = partition;

        self.fingerprint = self.fingerprint.wrapping_add(*fingerprint);
        self.events += events;
        self.transients.merge(transients);
        self.flows.merge(flows);
        self.stations.merge(stations);
        self.egress.merge(egress);
        self.namespaces.merge(namespaces);
    }

    /// Spreads timeline counts evenly across `slices`, and station load across `times`, preserving
    /// totals and overall ratios. If a count doesn't divide evenly, `random_offset` picks the
    /// slices that get the remainder.
    ///
    /// # Panics
    /// Panics if `slices` is out of bounds.
    pub(crate) fn even_out(
        &mut self,
        slices: &Range<usize>,
        times: &Range<Time>,
        random_offset: u64,
    ) {
        for namespace in &mut self.namespaces {
            namespace.total.even_out(slices, random_offset);
        }
        for station in &mut self.stations {
            station.even_out(times.clone());
        }
    }

    /// Returns a standalone result that covers only `segments` and omits time series.
    #[must_use]
    pub fn restricted_to(&self, segments: &[usize]) -> TrialResult {
        let mut namespaces = restrict_all(&self.namespaces, segments);
        for (part, whole) in namespaces.iter_mut().zip(&self.namespaces) {
            // Estimators expect each location to appear in every trial, even if it was idle.
            for (index, counts) in whole.locations.iter().enumerate() {
                if counts.is_some() {
                    part.total.location(LocationIx::from_position(index));
                }
            }
            part.total.stored_bytes = whole.stored_bytes;
        }

        TrialResult {
            namespaces,
            flows: restrict_all(&self.flows, segments),
            stations: restrict_all(&self.stations, segments),
            egress: restrict_all(&self.egress, segments),
            exposure: self.exposure.restricted_to(segments),
            faults: Vec::new(),
            stopped_by: self.stopped_by.clone(),
            unknown_queue: self.unknown_queue.clone(),
            transients: self.transients.clone(),
            ..*self
        }
    }
}

fn restrict_all<T: Segmentable>(
    counters: &[Segmented<T>],
    segments: &[usize],
) -> Vec<Segmented<T>> {
    counters
        .iter()
        .map(|counts| counts.restricted_to(segments))
        .collect()
}

fn all_match<T: Segmentable>(
    counters: &[Segmented<T>],
    expected: &[Segmented<T>],
    is_compatible: fn(&T, &T) -> bool,
) -> bool {
    counters.len() == expected.len()
        && counters
            .iter()
            .zip(expected)
            .all(|(counts, expected)| counts.matches(expected, is_compatible))
}

/// Scales `amount` (such as bytes or nanoseconds) by an operation's weight, widening to avoid
/// overflow.
#[inline]
pub(crate) fn weighted(amount: u64, weight: u64) -> u128 {
    u128::from(amount) * u128::from(weight)
}

/// A time interval during which a fault was active.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct FaultPeriod {
    /// Index into the case's faults.
    pub fault: u16,
    /// The start time, in simulated nanoseconds.
    pub from: u64,
    /// The end time, in simulated nanoseconds.
    pub until: u64,
}

impl FaultPeriod {
    /// Returns `true` if the fault index is in bounds and the period doesn't end before it starts.
    pub(super) fn is_valid_for(&self, fault_count: usize) -> bool {
        usize::from(self.fault) < fault_count && self.from <= self.until
    }
}
