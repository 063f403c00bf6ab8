//! How the flows of one client ended.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use edgelag_base::{Duration, LocationIx};
use edgelag_model::case::{Case, Flow, FlowFailure, TimeGrid};
use edgelag_stats::{Histogram, Resolution};

use super::{Merge, Segmentable, Segmented, WeightSums, merge_fields};

/// The measured flows of one client: those that began in the measured time. Each is followed to its
/// end.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct FlowCounters {
    /// By the location at which they began.
    pub locations: Vec<FlowOutcomes>,
    /// In the order of the steps.
    pub steps: Vec<StepCounters>,
    /// The time of successful flows in nanoseconds, from their arrival to the end of their last
    /// step.
    pub time: Histogram,
    /// The number of successful flows, by how often they repeated a step. The list ends with the
    /// greatest number that occurred.
    pub retries: Vec<u64>,
    /// The number of flows in which a read went to its fallback.
    pub fallbacks: u64,
    pub weights: WeightSums,
}

merge_fields!(FlowCounters {
    locations,
    steps,
    time,
    retries,
    fallbacks,
    weights
});

/// How some flows ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct FlowOutcomes {
    /// Flows whose steps all succeeded.
    pub succeeded: u64,
    /// The others, in the order of [`FlowFailure::ALL`].
    pub failed: [u64; FlowFailure::ALL.len()],
}

merge_fields!(FlowOutcomes { succeeded, failed });

impl FlowOutcomes {
    /// The number of failed flows, for any cause.
    pub fn total_failed(&self) -> u64 {
        self.failed.iter().sum()
    }

    /// The number of flows.
    pub fn count(&self) -> u64 {
        self.succeeded + self.total_failed()
    }
}

/// What happened to flows at one of their steps.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct StepCounters {
    /// Flows that failed at this step, in the order of [`FlowFailure::ALL`].
    pub failed: [u64; FlowFailure::ALL.len()],
}

merge_fields!(StepCounters { failed });

impl FlowCounters {
    /// An empty tally for each flow of a case.
    pub fn per_flow(case: &Case, grid: &Arc<TimeGrid>) -> Vec<Segmented<FlowCounters>> {
        let counters_for = |flow: &Flow| {
            Segmented::new(
                FlowCounters::new(case.locations.len(), flow.steps.len()),
                grid,
            )
        };
        case.flows.iter().map(counters_for).collect()
    }

    /// Creates an empty tally for these numbers of locations and steps.
    pub fn new(location_count: usize, step_count: usize) -> FlowCounters {
        FlowCounters {
            locations: vec![FlowOutcomes::default(); location_count],
            steps: vec![StepCounters::default(); step_count],
            time: Histogram::new(Resolution::Fine),
            retries: Vec::new(),
            fallbacks: 0,
            weights: WeightSums::default(),
        }
    }

    /// Counts a flow that began at `location` and succeeded after this time and this many retries.
    pub(crate) fn count_success(
        &mut self,
        location: LocationIx,
        duration: Duration,
        retries: usize,
        weight: u64,
    ) {
        if weight == 0 {
            return;
        }

        self.locations[location].succeeded += weight;
        self.time.record_times(duration.as_nanos(), weight);

        if self.retries.len() <= retries {
            self.retries.resize(retries + 1, 0);
        }
        self.retries[retries] += weight;
    }

    /// Counts a flow that began at `location` and failed at the step with this position.
    pub(crate) fn count_failure(
        &mut self,
        location: LocationIx,
        step: usize,
        cause: FlowFailure,
        weight: u64,
    ) {
        self.locations[location].failed[cause as usize] += weight;
        self.steps[step].failed[cause as usize] += weight;
    }

    /// The outcomes at all locations together.
    pub fn outcomes(&self) -> FlowOutcomes {
        let mut total = FlowOutcomes::default();
        for location in &self.locations {
            total.merge(location);
        }
        total
    }

    /// Whether `other` has the same dimensions, so that both tallies can be combined.
    pub(super) fn is_compatible_with(&self, other: &FlowCounters) -> bool {
        self.locations.len() == other.locations.len()
            && self.steps.len() == other.steps.len()
            && self.time.is_valid_for(Resolution::Fine)
    }
}

impl Segmentable for FlowCounters {
    fn blank(&self) -> FlowCounters {
        FlowCounters::new(self.locations.len(), self.steps.len())
    }
}
