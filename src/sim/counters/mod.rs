//! Measurements of one trial. All counts are integers, so sums do not depend on the order of
//! additions.
//!
//! A *tally* is a set of counts. Operations that begin before [`Time::ZERO`](edgelag_base::Time)
//! are not counted at all. Operations that begin during the warm-up appear only in timelines. All
//! later operations are *measured*: they appear in all counts. Only the steps of flows can begin
//! after the end of the trial. They count for their flow, and for nothing else.
//!
//! In a sampled trial, an operation stands for several, or for none. That number is its *weight*:
//! all counts are as if it had happened that often. So the weight 0 does not even change a maximum.
//!
//! Code that combines trials relies on their tallies having equal dimensions. Tallies that were
//! read from a journal may be damaged or forged, so the methods `is_valid…` and
//! `is_compatible_with` check them first.

mod bins;
mod caches;
mod even;
mod fine_timeline;
mod flows;
mod responses;

mod location;
mod merge;
mod namespace;
mod operation;
mod phases;
mod routing;
mod sessions;
mod spread;
mod station;
mod timeline;
mod unanswered;
mod visibility;

use std::ops::Range;

use serde::{Deserialize, Serialize};

use edgelag_model::case::UnknownQueue;

pub use bins::{AgeBins, Fraction, LogHistogram};
pub(crate) use caches::TierOutcome;
pub use caches::{BoundedCacheTally, TierTally};
pub use fine_timeline::{FaultPeriod, FineSlice, FineTimeline};
pub use flows::{FlowOutcomes, FlowTally, StepTally};
pub use location::{LocationTally, OpTally, ProbeOrigin, UpdateTally, VerdictTally};
pub use merge::Merge;
use merge::merge_fields;
pub use namespace::{FurtherUnits, NamespaceTally};
pub(crate) use operation::{CompletedRead, EndedOperation};
pub use phases::{IncidentTally, PhaseOutcomes, PhaseTally};
pub use responses::SiblingTally;
pub use routing::RoutingTally;
pub use sessions::{GuaranteeTally, SessionTally};
pub use spread::{SpreadSample, SpreadWrite};
pub use station::{StationPhase, StationSlice, StationTally};
pub use timeline::{LocationSlice, NamespaceSlice, TimedSlice, Timeline};
pub use unanswered::{ThinTraffic, UnansweredTally, UnansweredTime};
pub use visibility::{StaleTimes, Thresholds, WeightSums};

/// All measurements of one trial.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Observations {
    /// Per namespace, in the order of the case.
    pub namespaces: Vec<NamespaceTally>,
    /// Per flow, in the order of the case. Nothing is counted for those that are not reported.
    pub flows: Vec<FlowTally>,
    /// Per station, in the order of the case.
    pub stations: Vec<StationTally>,
    /// Per location: bytes of values sent to other locations and to clients in the measured time.
    /// Empty without stations and links.
    pub egress: Vec<u128>,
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
    /// The queue that a sample can't reproduce. No request has waited in it.
    pub unknown_queue: Option<UnknownQueue>,
}

impl Observations {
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

    /// Reads what [`Observations::to_bytes`] has written; `None` if the bytes are invalid.
    pub fn from_bytes(bytes: &[u8]) -> Option<Observations> {
        postcard::from_bytes(bytes).ok()
    }

    /// Whether these measurements have the same dimensions as `other`, so that both can be
    /// combined. `fault_count` is the number of faults in their case.
    pub fn is_compatible_with(&self, other: &Observations, fault_count: usize) -> bool {
        if self.namespaces.len() != other.namespaces.len()
            || self.stations.len() != other.stations.len()
            || self.egress.len() != other.egress.len()
        {
            return false;
        }

        let namespaces_are_valid = self
            .namespaces
            .iter()
            .zip(&other.namespaces)
            .all(|(tally, other)| tally.is_compatible_with(other));

        let mut stations = self.stations.iter().zip(&other.stations);
        let stations_are_valid = stations.all(|(tally, other)| tally.is_compatible_with(other));

        let mut flows = self.flows.iter().zip(&other.flows);
        let flows_are_valid = self.flows.len() == other.flows.len()
            && flows.all(|(tally, other)| tally.is_compatible_with(other));

        let faults_are_valid = self
            .faults
            .iter()
            .all(|period| period.is_valid_for(fault_count));
        namespaces_are_valid && stations_are_valid && flows_are_valid && faults_are_valid
    }

    /// Adds the measurements of another part of the same trial. All parts have the same fault
    /// periods, so `faults` stays as it is.
    pub fn add_part(&mut self, part: &Observations) {
        let Observations {
            namespaces,
            flows,
            stations,
            egress,
            fingerprint,
            events,
            faults: _,
            stopped_by: _,
            unknown_queue: _,
        } = part;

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
    pub(crate) fn even_out(&mut self, slices: &Range<usize>, draw: u64) {
        for namespace in &mut self.namespaces {
            namespace.even_out(slices, draw);
        }
        for station in &mut self.stations {
            station.even_out(slices, draw);
        }
    }

    /// Ends the trial, after all its parts have been added: computes what needs all of them.
    pub(crate) fn conclude(&mut self) {
        for namespace in &mut self.namespaces {
            if let Some(incidents) = &mut namespace.incidents {
                incidents.conclude();
            }
        }
    }
}

/// An amount, such as bytes or nanoseconds, as often as an operation of this weight counts.
#[inline]
pub(crate) fn weighted(amount: u64, weight: u64) -> u128 {
    u128::from(amount) * u128::from(weight)
}
