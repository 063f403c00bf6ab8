//! Counters for flow outcomes, durations, and retries.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use edgelag_base::{Duration, LocationIx};
use edgelag_model::case::{Case, Flow, FlowFailure, TimeGrid};
use edgelag_stats::{Histogram, Resolution};

use super::{Merge, Segmentable, Segmented, WeightSums, merge_fields};

/// Counters for one flow definition. Covers every run that started during the measurement period,
/// even if it ended later.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct FlowCounters {
    /// Outcomes, indexed by the flow's starting location.
    pub locations: Vec<FlowOutcomes>,
    /// Failure counts, indexed by step.
    pub steps: Vec<StepCounters>,
    /// End-to-end durations of successful flows in nanoseconds, from arrival until the last step
    /// completes.
    pub time: Histogram,
    /// `retries[n]` counts the flows that succeeded after `n` step retries. The vector has no
    /// trailing zeros.
    pub retries: Vec<u64>,
    /// The number of flows in which at least one read used its fallback.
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

/// Success and failure counts for a set of flows.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct FlowOutcomes {
    /// Flows that completed every step successfully.
    pub succeeded: u64,
    /// Failed flows by cause, indexed like [`FlowFailure::ALL`].
    pub failed: [u64; FlowFailure::ALL.len()],
}

merge_fields!(FlowOutcomes { succeeded, failed });

impl FlowOutcomes {
    /// Returns the number of failed flows across all causes.
    pub fn total_failed(&self) -> u64 {
        self.failed.iter().sum()
    }

    /// Returns the total number of flows, successful or not.
    pub fn count(&self) -> u64 {
        self.succeeded + self.total_failed()
    }
}

/// Failure counts for one flow step.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct StepCounters {
    /// Flows that failed at this step, by cause. Indexed like [`FlowFailure::ALL`].
    pub failed: [u64; FlowFailure::ALL.len()],
}

merge_fields!(StepCounters { failed });

impl FlowCounters {
    /// Creates zeroed counters for each flow in `case`.
    pub fn per_flow(case: &Case, grid: &Arc<TimeGrid>) -> Vec<Segmented<FlowCounters>> {
        let counters_for = |flow: &Flow| {
            Segmented::new(
                FlowCounters::new(case.locations.len(), flow.steps.len()),
                grid,
            )
        };
        case.flows.iter().map(counters_for).collect()
    }

    /// Creates zeroed counters with the given dimensions.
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

    /// Records a successful flow that started at `location`.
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

    /// Records a flow that started at `location` and failed at step index `step`.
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

    /// Returns the outcomes summed over all locations.
    pub fn outcomes(&self) -> FlowOutcomes {
        let mut total = FlowOutcomes::default();
        for location in &self.locations {
            total.merge(location);
        }
        total
    }

    /// Returns `true` if these counters have the same dimensions as `other`, so the two can be
    /// merged.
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
