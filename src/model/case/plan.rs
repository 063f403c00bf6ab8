//! Says how to simulate a case: for how long, from which state, and how much of its traffic. The
//! `plan` crate makes these choices.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use edgelag_base::{Duration, Probability, Time, nanos};

use super::{FastForward, Rounds, SamplingPlan, Stage, TrialLimits};
use crate::quota::ExhaustedLimits;

/// The planner's choices for one case.
#[derive(Clone, Debug)]
pub struct Plan {
    /// When the warm-up ends. Operations that start earlier aren't measured.
    pub warmup: Time,
    /// When the measurement window ends. Traffic continues through each
    /// [`NamespacePlan::cooldown`].
    pub duration: Time,
    /// When queueing starts, at or before time zero. Earlier requests warm the caches without
    /// waiting for servers or links.
    pub queues_start_at: Time,
    /// The choices for each namespace, indexed by [`NamespaceIx`](edgelag_base::NamespaceIx).
    pub namespaces: Vec<NamespacePlan>,
    /// The subset of traffic to simulate, or `None` to simulate everything.
    pub sample: Option<Arc<SamplingPlan>>,
    /// The shorter case to simulate instead of this one, if any. Never combined with a `sample`.
    pub fast_forward: Option<Arc<FastForward>>,
    /// How many independent trials to run.
    pub rounds: Rounds,
    /// The limits at which a trial is stopped.
    pub limits: TrialLimits,
    /// Whether the planner chose `duration`, as opposed to the scenario.
    pub is_auto_sized: bool,
    /// The time that was added after a shorter trial had proved too short. The other fields include
    /// it.
    pub extension: Extension,
}

/// Time added to a trial beyond the planner's first choice.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Extension {
    /// Unmeasured traffic before time zero.
    #[serde(with = "nanos")]
    pub lead: Duration,
    /// Measured time before the incidents.
    #[serde(with = "nanos")]
    pub baseline: Duration,
    /// Measured time at the end.
    #[serde(with = "nanos")]
    pub calm: Duration,
    /// How many times the trial has been extended.
    pub count: u8,
    /// How to simulate the traffic, if the planner's first choice left something undecided.
    pub method: Option<Method>,
}

/// A way to simulate every request.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Method {
    FastForward(Settling),
    Full,
}

/// How many times a fast-forwarded trial has been given longer to settle.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Settling {
    before: u8,
    during: u8,
    after: u8,
}

impl Settling {
    /// Returns the count for the plateaus in `stage`.
    pub fn steps(mut self, stage: Stage) -> u8 {
        *self.steps_mut(stage)
    }

    /// Gives the plateaus in `stage` longer once more.
    #[must_use]
    pub fn longer(mut self, stage: Stage) -> Settling {
        *self.steps_mut(stage) = self.steps(stage).saturating_add(1);
        self
    }

    /// Gives the plateaus in `stage` and all later ones longer than any trial, so none is skipped.
    #[must_use]
    pub fn never_from(mut self, stage: Stage) -> Settling {
        for later in [Stage::Before, Stage::During, Stage::After] {
            if later >= stage {
                *self.steps_mut(later) = u8::MAX;
            }
        }
        self
    }

    fn steps_mut(&mut self, stage: Stage) -> &mut u8 {
        match stage {
            Stage::Before => &mut self.before,
            Stage::During | Stage::BusiestHour => &mut self.during,
            Stage::Recovery | Stage::After => &mut self.after,
        }
    }
}

/// When a namespace's traffic runs, and which of its writes are observed.
#[derive(Clone, Debug)]
pub struct NamespacePlan {
    /// The client start time. It can precede time zero to let the caches reach steady state.
    pub starts_at: Time,
    /// The quota limits whose burst allowance is already spent when the clients start.
    pub exhausted: ExhaustedLimits,
    /// How long clients keep running after the measurement window, so that the last measured
    /// operations see the same load as the rest.
    pub cooldown: Duration,
    /// The writes to observe.
    pub observation: ObservationPlan,
}

/// Chooses the writes whose [`Visibility`](super::Visibility) a trial measures.
#[derive(Clone, Debug)]
pub struct ObservationPlan {
    /// The probe delays, measured from the commit, in ascending order.
    pub delays: Vec<Duration>,
    /// The fraction of writes to probe.
    pub probed_fraction: Probability,
    /// The fraction of writes to track until they have fully propagated.
    pub tracked_fraction: Probability,
    /// The start time cutoff for writes that reports use as propagation examples. Later writes
    /// would be a biased sample, because only the fast ones finish propagating before the trial
    /// ends (right-censoring).
    pub examples_until: Time,
}
