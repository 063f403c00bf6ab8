//! Measurements of one trial. All counts are integers, so sums do not depend on the order of
//! additions.
//!
//! A *tally* is a set of counts. Operations that begin before [`Time::ZERO`]
//! are not counted at all. Operations that begin during the warm-up appear only in timelines. Later
//! ones are *measured*, and appear in all counts, until the cooldown starts. A step in the cooldown
//! counts only for its flow.
//!
//! In a sampled trial, an operation stands for several, or for none. That number is its *weight*:
//! all counts are as if it had happened that often. So the weight 0 does not even change a maximum.
//!
//! Code that combines trials relies on their tallies having equal dimensions. Tallies that were
//! read from a journal may be damaged or forged, so the methods `is_valid…` and
//! `is_compatible_with` check them first.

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
mod timeline;
mod visibility;

use std::ops::Range;

use serde::{Deserialize, Serialize};

use edgelag_base::{LocationIx, Time};
use edgelag_model::case::UnmodeledQueue;

pub use bins::{AgeBins, Fraction, LogHistogram};
pub(crate) use caches::TierOutcome;
pub use caches::{BoundedCacheCounters, TierCounters};
pub use flows::{FlowCounters, FlowOutcomes, StepCounters};
pub use health::{Disruption, HealthBin, HealthSeries, RequestSeries, STALL_TIME};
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
pub(crate) use station::LoadWeight;
pub use station::{LoadBin, StationCounters};
pub use timeline::{LocationSlice, NamespaceSlice, TimedSlice, Timeline};
pub use visibility::{StaleTimes, TimeToVisibility, WeightSums};

/// All measurements of one trial.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct TrialResult {
    /// Per namespace, in the order of the case.
    pub namespaces: Vec<Segmented<NamespaceCounters>>,
    /// Per flow, in the order of the case. Nothing is counted for those that are not reported.
    pub flows: Vec<Segmented<FlowCounters>>,
    /// Per station, in the order of the case.
    pub stations: Vec<Segmented<StationCounters>>,
    /// Per location: bytes of values sent to other locations and to clients in the measured time.
    /// Empty without stations and links.
    pub egress: Vec<Segmented<u128>>,
    /// The measured nanoseconds. A sampling window counts as the whole period that it represents.
    pub exposure: Segmented<u128>,
    /// The sum of one hash for each operation, over its response and its completion time. It shows
    /// whether two runs gave the same responses at the same times, in whatever order they simulated
    /// them.
    pub fingerprint: u64,
    /// Started operations and received messages, including those of probes. They measure the work
    /// of the simulation, so they have no weights.
    pub events: u64,
    /// Active times of faults, sorted by start.
    pub faults: Vec<FaultPeriod>,
    /// The servers whose overload stopped the trial, which has then measured nothing.
    pub stopped_by: Option<String>,
    /// The queue that a sample can't reproduce.
    pub unknown_queue: Option<UnmodeledQueue>,
}

impl TrialResult {
    /// The measurements in the format of `postcard`.
    ///
    /// This function exists for speed. If callers used `postcard` themselves, its generic code
    /// would be compiled in their package, which the profile `dev` does not optimize. That is slow
    /// for histograms with thousands of counts.
    #[expect(
        clippy::missing_panics_doc,
        reason = "postcard accepts all these types, and a vector does not run full"
    )]
    pub fn to_bytes(&self) -> Vec<u8> {
        postcard::to_stdvec(self).expect("counts can be written into memory")
    }

    /// Reads what [`TrialResult::to_bytes`] has written; `None` if the bytes are invalid.
    pub fn from_bytes(bytes: &[u8]) -> Option<TrialResult> {
        postcard::from_bytes(bytes).ok()
    }

    /// Whether these measurements have the same dimensions as `other`, so that both can be
    /// combined. `fault_count` is the number of faults in their case.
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

    /// Adds the measurements of another part of the same trial. All parts have the same fault
    /// periods, so `faults` stays as it is.
    pub fn merge_partition(&mut self, partition: &TrialResult) {
        let TrialResult {
            namespaces,
            flows,
            stations,
            egress,
            fingerprint,
            events,
            exposure: _,
            faults: _,
            stopped_by: _,
            unknown_queue: _,
        } = partition;

        self.fingerprint = self.fingerprint.wrapping_add(*fingerprint);
        self.events += events;
        self.flows.merge(flows);
        self.stations.merge(stations);
        self.egress.merge(egress);
        self.namespaces.merge(namespaces);
    }

    /// Spreads the counts of these slices evenly over them, in all timelines. Sums and shares stay
    /// as they are. `draw` is a random number, which chooses the slices that get what cannot be
    /// divided.
    ///
    /// # Panics
    /// If the timeline has fewer slices.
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

    /// Returns the measurements of some segments as if they were a whole trial, without time
    /// series.
    #[must_use]
    pub fn restricted_to(&self, segments: &[usize]) -> TrialResult {
        let mut namespaces = restrict_all(&self.namespaces, segments);
        for (part, whole) in namespaces.iter_mut().zip(&self.namespaces) {
            // Estimates need a location in every trial, even in those where it was idle.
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

/// An amount, such as bytes or nanoseconds, as often as an operation of this weight counts.
#[inline]
pub(crate) fn weighted(amount: u64, weight: u64) -> u128 {
    u128::from(amount) * u128::from(weight)
}

/// An active period of a fault.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct FaultPeriod {
    /// Index of the fault in the case's list.
    pub fault: u16,
    /// Start in nanoseconds of simulated time.
    pub from: u64,
    /// End in nanoseconds of simulated time.
    pub until: u64,
}

impl FaultPeriod {
    /// Whether it is valid in a case with this many faults.
    pub(super) fn is_valid_for(&self, fault_count: usize) -> bool {
        usize::from(self.fault) < fault_count && self.from <= self.until
    }
}
